//! `git quorum certificate`: writes a decision as one file.

use std::path::PathBuf;

use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::{override_clause, trust_clause};
use git_quorum_team::evidence::certificate::{Certified, write_certificate};

use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};

/// Write the certificate of a decision: one file that anybody can check without the ledger.
///
/// The file is a DSSE envelope with an in-toto statement and the signatures of a quorum. It also
/// holds the charter, which says whose signatures count. Other tools need the keys of the members:
/// --json lists them in hexadecimal and as PEM. They must count keys, not signatures.
///
/// The signatures are votes. The file does not show who approved, or whether a member overrode.
#[derive(Debug, clap::Args)]
pub(crate) struct CertificateArgs {
    /// The id of a decided proposal, or of a part of a decided batch; the first digits are enough.
    id: String,
    /// The file. It must not exist yet.
    #[arg(short = 'o', long, value_name = "FILE")]
    output: PathBuf,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum certificate 1f3a -o release.cert",
    "Save proof that the proposal was decided, and by whom.",
)];

pub(crate) const DATA: Data = Data::of::<Certified>();

pub(crate) fn run(args: CertificateArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let answer = write_certificate(repo, &shell::context(), &args.id, &args.output)?;
    reply(answer, written_text, never)
}

fn written_text(written: &Certified) -> String {
    let asked = if written.asked == written.proposal {
        String::new()
    } else {
        format!("\n    it brought the change of {}", written.asked.short())
    };
    format!(
        "{}: {} was decided, signed by at least {} of {} members{}\n    {:#}  {}{asked}\ncharter {}",
        quote::path(&written.file),
        written.proposal.short(),
        written.quorum,
        written.keys.len(),
        override_clause(&written.overridden_by) + &trust_clause(written.trusted),
        written.subject,
        Untrusted(&written.title).last_field(),
        written.charter
    )
}
