//! `git quorum attest`: an auditor's signature under the value of a protected ref.

use std::path::PathBuf;

use git_quorum_repository::quote;
use git_quorum_repository::wording::counted;
use git_quorum_team::evidence::attest::{Attest, Attestation, Attested, ForReaders, Since, attest};
use git_quorum_team::evidence::attest_merges::AttestedMerges;
use git_quorum_team::evidence::wording::phrases::day;

use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, other_ledger, shell, texts};

/// Attest that a protected ref holds what was decided.
///
/// Verifies the present value of the ref, as `git quorum verify --backed` does. Then the auditor's
/// key signs a Source Verification Summary Attestation of SLSA v1.2: an in-toto statement in a DSSE
/// envelope. Build systems can check it without the ledger, with the PEM key that is printed last.
///
/// Its property ORG_SOURCE_QUORUM_3_OF_4 says that 3 of 4 members had to agree to the decision.
/// Under an approval rule it is ORG_SOURCE_APPROVALS_1_OF_2, for one of two holders. A decision
/// that rests on an override has ORG_SOURCE_OVERRIDE instead, and one that needed no approval has
/// ORG_SOURCE_TRUSTED_PATHS.
///
/// For a branch in pull-request mode, the statement has the type urn:git-quorum:merges:v1 instead. It
/// counts backed changes and acknowledged gaps, and claims no level.
///
/// It prints since when the level has held. It warns if another protected ref fails `verify`, and
/// if you claim level 4 although the rules let a change land with one person.
///
/// The key must not belong to a member. An attestation says what an auditor has seen. It is not
/// a vote.
#[derive(Debug, clap::Args)]
pub(crate) struct AttestArgs {
    /// The protected ref, in full or as a branch.
    #[arg(value_name = "REF")]
    name: String,
    /// The auditor's private key file: an ed25519 key in OpenSSH form.
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// The file for the attestation. It must not exist yet.
    #[arg(short = 'o', long, value_name = "FILE")]
    output: PathBuf,
    /// The SLSA source level that you claim, from 1 to 4. Levels 2 and 3 also depend on how the
    /// server is run, which no clone shows. Level 4 needs two persons for each decision; the
    /// charter says who is one.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=4))]
    level: u8,
    /// The URI of the repository [default: the address of the remote].
    #[arg(long, value_name = "URI")]
    resource_uri: Option<String>,
    /// The URI by which readers know you [default: one that names your key].
    #[arg(long, value_name = "URI")]
    verifier: Option<String>,
    /// Do not fetch first: attest the value that this clone knows.
    #[arg(long)]
    offline: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum attest main --key ../keys/auditor -o main.vsa.json",
        "Sign that main holds what was decided.",
    ),
    (
        "git quorum attest main --key ../keys/auditor -o main.vsa.json --level 3 --verifier https://example.org/audit",
        "Claim level 3, as an auditor who has also examined the server.",
    ),
];

pub(crate) const DATA: Data = Data::either::<ForReaders<Attested>, ForReaders<AttestedMerges>>();

pub(crate) fn run(args: AttestArgs) -> CommandResult {
    let request = Attest {
        name: args.name,
        key: args.key,
        file: args.output,
        level: args.level,
        resource: args.resource_uri,
        verifier: args.verifier,
        is_offline: args.offline,
    };
    let repo = shell::open_repo()?;
    let context = shell::context();
    other_ledger::refuse(&repo, &context)?;
    let answer = attest(repo, &context, &request)?;
    let text = |view: &ForReaders<Attestation>| {
        let mut text = match &view.attestation {
            Attestation::Summary(attested) => attested_text(attested),
            Attestation::Merges(attested) => merges_text(attested),
        };
        text.extend(view.since.iter().map(since_text));
        text.extend(view.caveat.iter().map(|it| format!("\n    WARNING: {it}")));
        format!("{text}\n{}", view.pem.trim_end())
    };
    reply(answer, text, never)
}

fn since_text(since: &Since) -> String {
    format!(
        "\n    the level has held since decision {} of {}, for the last {} of {}",
        since.decision.short(),
        day(&since.time),
        since.decisions,
        counted(since.of, "decision")
    )
}

fn merges_text(attested: &AttestedMerges) -> String {
    format!(
        "{}: {} is {}, verified since {}\n    {}\n    this is no SLSA summary, because a forge merges the branch\n    key: {}",
        quote::path(&attested.file),
        attested.name,
        attested.commit.short(),
        attested.start.short(),
        texts::merges::counts(&attested.counts),
        attested.keyid
    )
}

fn attested_text(attested: &Attested) -> String {
    format!(
        "{}: {} is {}, as decided in {}\n    levels: {}\n    repository: {}\n    verifier: {}\n    key: {}",
        quote::path(&attested.file),
        attested.name,
        attested.commit.short(),
        attested.decision.short(),
        attested.levels.join(", "),
        quote::line(&attested.resource),
        quote::line(&attested.verifier),
        attested.keyid
    )
}
