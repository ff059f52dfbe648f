//! `git quorum faults`: what members did against the rules, what remotes showed that they should
//! not have shown, and files that prove faults to strangers.

use std::path::PathBuf;

use git_quorum_repository::quote;
use git_quorum_repository::wording::{broken_slot, with_commas};
use git_quorum_team::evidence::faults::{Faults, FaultsView, faults};
use git_quorum_team::evidence::proof::{Prove, Proved, write_proof};
use git_quorum_team::{Bounded, SHOWN};

use crate::cli::reply::{never, reply};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell, texts};

/// List violations that members committed, and prove them to others.
///
/// Reads this clone and checks every signature. Lists broken slots first, then members with their
/// faults, and for each fault the entries that convict and the broken rule. An honest member is
/// never listed, whatever others do. Lanes that moved back or vanished on a remote are listed too;
/// they name the remote, not the member. Exit status 7: something was found.
#[derive(Debug, clap::Args)]
pub(crate) struct FaultsArgs {
    /// Only faults of this member.
    #[arg(long, value_name = "NAME")]
    member: Option<String>,
    /// Sync with this remote first, and list where it contradicts what it showed before.
    #[arg(long, value_name = "NAME")]
    remote: Option<String>,
    /// Write a proof of the fault with this id, for `git quorum check-proof`; its first digits are
    /// enough.
    #[arg(long, value_name = "ID", requires = "output", conflicts_with_all = ["member", "remote"])]
    prove: Option<String>,
    /// The file for the proof. It must not exist yet.
    #[arg(short = 'o', long, value_name = "FILE", requires = "prove")]
    output: Option<PathBuf>,
    /// List everything, not only fifty of each kind.
    #[arg(long, conflicts_with = "prove")]
    all: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum faults",
        "Who broke the rules, as far as this clone knows, and by which entries.",
    ),
    (
        "git quorum faults --remote origin",
        "Sync first, and also list lanes that the remote moved back or dropped.",
    ),
    (
        "git quorum faults --prove 1f3a -o dave.proof",
        "Save a proof of one fault, for others to check.",
    ),
];

pub(crate) const DATA: Data = Data::either::<FaultsView, Proved>();

pub(crate) fn run(args: FaultsArgs) -> CommandResult {
    let context = shell::context();
    let repo = shell::open_repo()?;
    if let (Some(fault), Some(file)) = (args.prove, args.output) {
        let request = Prove { fault, file };
        return reply(write_proof(repo, &context, &request)?, proved_text, never);
    }
    let request = Faults {
        member: args.member,
        remote: args.remote,
        limit: if args.all { usize::MAX } else { SHOWN },
    };
    reply(faults(repo, &context, &request)?, faults_text, refusal)
}

/// Why the result is negative.
fn refusal(found: &FaultsView) -> String {
    if found.is_incomplete && found.convicted.is_empty() {
        return "No member is convicted, but some lanes could not be fetched.".to_owned();
    }
    if found.convicted.is_empty() {
        return "No member is convicted, but a remote or a lane is not as it should be.".to_owned();
    }
    let convicted = with_commas(&found.convicted);
    format!("Members are convicted by their own votes: {convicted}.")
}

fn faults_text(found: &FaultsView) -> Text {
    let broken = found.broken.shown.iter().map(broken_slot);
    let mut lines: Vec<_> = broken.map(|line| Text::of(Role::Bad, line)).collect();
    push_more(&mut lines, &found.broken, "broken slots");
    for fault in &found.faults.shown {
        lines.push(texts::fault::line(fault));
        lines.extend(texts::fault::votes(fault));
    }
    push_more(&mut lines, &found.faults, "faults");
    for seen in &found.observed.shown {
        lines.push(Text::of(Role::Bad, "seen  ").with(Role::Plain, quote::line(&seen.text)));
    }
    push_more(&mut lines, &found.observed, "observations");
    for fork in &found.forks {
        lines.push(Text::from(format!(
            "the lane of {} is forked, which is not a fault: it ends in {}",
            fork.member,
            texts::question::ids(&fork.ends)
        )));
    }
    if found.faults.shown.is_empty() {
        lines.push(Text::from("no member is convicted of anything"));
    }
    if found.asked.is_none() {
        let unasked = "no remote was asked what it shows now: git quorum faults --remote NAME";
        lines.push(Text::of(Role::Faint, unasked));
    }
    Text::lines(lines)
}

/// If items were left out, adds a line that says how many, and how to see them.
fn push_more<T>(lines: &mut Vec<Text>, list: &Bounded<T>, what: &str) {
    let rest = format!("more {what}: git quorum faults --all");
    lines.extend(Text::left_out(list.more, &rest));
}

fn proved_text(proved: &Proved) -> Text {
    let written = format!("\nproof written to {}", quote::path(&proved.file));
    texts::fault::line(&proved.fault).with(Role::Plain, written)
}
