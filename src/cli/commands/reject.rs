//! `git quorum reject`: the short form of a rejecting review.

pub use super::approve::DATA;
use git_quorum_core::ledger::Verdict;
use git_quorum_team::client::changes::reviewing::cited_lines::Location;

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
// Only an approval of a charter reads this flag. A rejection takes it, and does not offer it.
#[command(mut_arg("seen", |seen| seen.hide(true)))]
pub struct RejectArgs {
    #[command(flatten)]
    judgement: JudgementArgs,
    /// Point at a line of the proposed commit. The path starts at the top of the repository.
    #[arg(long, value_name = "FILE:LINE")]
    at: Option<Location>,
}

pub const EXAMPLES: Examples = &[(
    "git quorum reject 1f3a -m 'It panics without arguments.'",
    "Reject it, and say why.",
)];

pub fn run(args: RejectArgs) -> CommandResult {
    judge(
        args.judgement.pointing_at(args.at),
        Verdict::Reject,
        ApprovalArgs::default(),
    )
}
