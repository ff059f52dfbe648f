//! `git quorum compare`: compares this clone's ledger with another copy.

use std::collections::BTreeSet;
use std::path::Path;

use git_quorum_audit::checkpoint::RefSetBack;
use git_quorum_audit::{ForkEntry, LaneComparison, Relation};
use git_quorum_core::charter::MemberName;
use git_quorum_repository::quote;
use git_quorum_repository::wording::{broken_slot, with_commas};
use git_quorum_team::SHOWN;
use git_quorum_team::evidence::compare::{CheckpointView, Compare, Comparison, compare};

use crate::cli::reply::reply;
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell, texts};

/// Compare this clone's copy of the ledger with another copy.
///
/// Checks every signature of both copies, and changes nothing in this clone.
///
/// Entries need time to travel, so a copy that is behind or ahead is not a contradiction. A lane is
/// forked if each copy has entries of it that the other lacks. The member's key signed both. Two
/// machines of one member can cause that, and so can a member that shows different people different
/// things.
///
/// A checkpoint is a file that names what a clone had seen. It shows entries that a server hides
/// now, and protected refs that were moved back.
///
/// Exit status 7: a lane is forked, a protected ref was moved back, or a lane of the other copy is
/// damaged. The same holds if the other copy shows that members broke the rules.
#[derive(Debug, clap::Args)]
pub(crate) struct CompareArgs {
    /// A configured remote; the path or address of another clone, a bare repository or a bundle; or
    /// a file from `git quorum checkpoint`.
    other: String,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum compare origin",
        "Check that the server shows what this clone knows.",
    ),
    (
        "git quorum compare ../bob",
        "Check that the server showed another clone the same entries.",
    ),
    (
        "git quorum compare seen.json",
        "Check that the server still shows what a checkpoint names.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Comparison>();

pub(crate) fn run(args: CompareArgs) -> CommandResult {
    let request = Compare {
        other: args.other,
        folder: shell::absolute(Path::new("."))?,
        limit: SHOWN,
    };
    let repo = shell::open_repo()?;
    let answer = compare(repo, &shell::context(), &request)?;
    reply(answer, compared_text, refusal)
}

/// Why the result is negative.
fn refusal(comparison: &Comparison) -> String {
    if comparison.relation == Relation::Forked {
        let forked = comparison.lanes.iter().filter(|lane| lane.fork.is_some());
        let members = with_commas(BTreeSet::from_iter(forked.map(|lane| &lane.member)));
        return format!(
            "The two copies contradict each other: each has entries of {members} that the other \
             lacks."
        );
    }
    if let Some(moved) = comparison.set_back.first() {
        return format!(
            "{} is at an earlier decision than when the checkpoint was written. Somebody moved it back.",
            moved.name
        );
    }
    let other = quote::path(&comparison.other);
    if comparison.faults.shown.is_empty() && comparison.broken.shown.is_empty() {
        return format!("A lane of {other} does not lead to an entry of its owner.");
    }
    format!("{other} has entries that convict members, and that are missing here.")
}

fn compared_text(comparison: &Comparison) -> Text {
    let (role, summary) = match comparison.relation {
        Relation::Same => (Role::Good, "both copies have the same entries"),
        Relation::Behind => (Role::Pending, "entries of the other copy are missing here"),
        Relation::Ahead => (Role::Pending, "entries of this copy are missing there"),
        Relation::Mixed => (
            Role::Pending,
            "each copy lacks entries of the other, without a contradiction",
        ),
        Relation::Forked => (Role::Bad, "the copies CONTRADICT each other"),
    };
    let ledger = format!("ledger {}: ", comparison.ledger);
    let mut lines = vec![Text::from(ledger).with(role, summary)];
    if let Some(CheckpointView { signed_by, time }) = &comparison.checkpoint {
        let signer = signed_by.as_ref().map_or("nobody", MemberName::as_str);
        lines.push(Text::from(format!(
            "the other copy is a checkpoint of {time}, signed by {signer}"
        )));
    }
    lines.extend(comparison.lanes.iter().map(lane_text));
    let broken = comparison.broken.shown.iter().map(broken_slot);
    lines.extend(broken.map(|line| Text::of(Role::Bad, line)));
    lines.extend(comparison.faults.shown.iter().map(texts::fault::line));
    for RefSetBack { name, seen, now } in &comparison.set_back {
        let now = now.map_or("before its first decision".to_owned(), |id| id.short());
        let line = format!(
            "MOVED BACK: {name} had {}, and is now at {now}",
            seen.short()
        );
        lines.push(Text::of(Role::Bad, line));
    }
    for lane in &comparison.damaged {
        let line = format!(
            "damaged there: {}: {}",
            quote::line(&lane.name),
            quote::continued(&lane.message)
        );
        lines.push(Text::of(Role::Bad, line));
    }
    Text::lines(lines)
}

fn lane_text(lane: &LaneComparison) -> Text {
    let (here, there) = (lane.only_here, lane.only_there);
    let (role, words) = match lane.relation {
        Relation::Same => (Role::Plain, "same".to_owned()),
        Relation::Behind => (Role::Pending, format!("behind: {there} missing here")),
        Relation::Ahead => (Role::Pending, format!("ahead: {here} missing there")),
        Relation::Mixed | Relation::Forked => (Role::Bad, "FORKED".to_owned()),
    };
    let mut text = Text::from(format!("  {:<16} ", lane.member)).with(role, words);
    if let Some(fork) = &lane.fork {
        text.push_str(&fork_line("here", &fork.here));
        text.push_str(&fork_line("there", &fork.there));
    }
    text
}

fn fork_line(side: &str, fork: &ForkEntry) -> String {
    let commit = match fork.commit {
        Some(commit) => format!("commit {commit}"),
        None => "as the checkpoint says".to_owned(),
    };
    let (entry, seq) = (fork.entry, fork.seq);
    format!("\n    only {side}: entry {entry}, number {seq}, {commit}")
}
