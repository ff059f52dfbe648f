//! `git quorum reject`: the short form of a rejecting review.

pub(crate) use super::approve::DATA;
use git_quorum_core::ledger::Verdict;
use git_quorum_team::changes::discussion::remark::Place;

use super::review::{ApprovalArgs, JudgementArgs, judge};
use crate::cli::CommandResult;
use crate::cli::table::Examples;

/// Reject a proposal, and push.
///
/// Short for `git quorum review ID --reject`.
///
/// For a pull request, this also rejects its other proposals that you have approved. If you are an
/// owner, it then signs a veto, also after the decision: a later merge is a gap, unless an owner
/// approves first. Before the veto, it waits up to 30 seconds for the status on the forge to turn red.
#[derive(Debug, clap::Args)]
pub(crate) struct RejectArgs {
    /// The proposal's id; the first digits are enough.
    id: String,
    #[command(flatten)]
    judgement: JudgementArgs,
    /// Point the reasons at a place, which is written as for --remark.
    #[arg(long, value_name = "FILE:LINE")]
    at: Option<Place>,
    /// Say that the change is not wanted, with the reason in -m. Its author is told to stop, and the
    /// change is withdrawn. Only where your rejection stops the change.
    #[arg(long, conflicts_with = "at")]
    close: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum reject 1f3a -m 'It panics without arguments.'",
        "Reject it, and say why.",
    ),
    (
        "git quorum reject 1f3a -m 'See my remarks.' --remarks notes.txt",
        "Add remarks from a file with lines such as 'src/main.rs:12: Can this be empty?'.",
    ),
];

pub(crate) fn run(args: RejectArgs) -> CommandResult {
    judge(
        &[args.id],
        args.judgement.pointing_at(args.at).closing(args.close),
        Verdict::Reject,
        ApprovalArgs::default(),
    )
}
