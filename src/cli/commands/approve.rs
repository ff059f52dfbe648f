//! `git quorum approve`: the short form of an approving review.

use git_quorum_core::ledger::Verdict;

use super::review::{ApprovalArgs, JudgementArgs, Reviewed, judge};
use crate::cli::CommandResult;
use crate::cli::table::{Data, Examples};

/// Approve one proposal or several, and push.
///
/// Short for `git quorum review ID --approve`. Several proposals take one passphrase and one push.
/// If one of them cannot be approved, nothing is signed.
///
/// If its author has withdrawn or replaced the proposal, nothing is signed, and the exit status
/// is 6. The same holds if you have retracted your approval twice, and if a member objects: then
/// the output shows the objection.
#[derive(Debug, clap::Args)]
pub(crate) struct ApproveArgs {
    /// The ids of the proposals; the first digits are enough.
    #[arg(value_name = "ID", required = true)]
    ids: Vec<String>,
    #[command(flatten)]
    approval: ApprovalArgs,
    #[command(flatten)]
    judgement: JudgementArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum approve 1f3a -m 'It says hello.'",
        "Approve what you have checked, and say why.",
    ),
    (
        "git quorum approve 1f3a 77c0 9e41",
        "Approve three levels of a stack at once.",
    ),
    (
        "git quorum approve 1f3a --overrule dave -m 'The list is never empty: see line 12.'",
        "Approve it, and overrule an objection that you have checked.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Reviewed>();

pub(crate) fn run(args: ApproveArgs) -> CommandResult {
    judge(&args.ids, args.judgement, Verdict::Approve, args.approval)
}
