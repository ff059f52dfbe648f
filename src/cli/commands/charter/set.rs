//! `git quorum charter set`: proposes other rules.

use super::change::{EditArgs, propose};
use crate::cli::CommandResult;
use crate::cli::table::{Data, Examples};
use crate::client::changes::propose::Proposed;
use crate::client::charter::edit::CharterEdit;
use crate::client::charter::propose::CharterPlan;
use crate::client::charter::workflow::{parse_names, parse_paths};

/// Propose to change rules.
#[derive(Debug, clap::Args)]
#[group(id = "rules", required = true, multiple = true, args = ["own_approval", "carry_over", "concentrated_domains", "patience", "quorum", "lines", "review_after"])]
pub struct SetArgs {
    /// Whether approvals from the author's own fault domain count.
    #[arg(long, value_name = "true|false", hide_possible_values = true)]
    own_approval: Option<bool>,
    /// Whether approvals stay valid when another proposal is decided first.
    #[arg(long, value_name = "true|false", hide_possible_values = true)]
    carry_over: Option<bool>,
    /// Whether one fault domain may hold more votes than may fail together.
    #[arg(long, value_name = "true|false", hide_possible_values = true)]
    concentrated_domains: Option<bool>,
    /// How long tools wait for others in the first round of votes, in seconds.
    #[arg(long, value_name = "S")]
    patience: Option<u64>,
    /// All paths whose changes keep their approvals when lines are merged, as in .gitignore.
    /// Without a pattern: none.
    #[arg(long, value_name = "PATTERN", num_args = 0..)]
    lines: Option<Vec<String>>,
    /// All requirements and checks that come before the reviews. Without a name: none.
    #[arg(long, value_name = "NAME", num_args = 0..)]
    review_after: Option<Vec<String>>,
    #[command(flatten)]
    edit: EditArgs,
}

pub const EXAMPLES: Examples = &[(
    "git quorum charter set --own-approval false --patience 30",
    "Change two rules at once.",
)];

pub const DATA: Data = Data::either::<Proposed, CharterPlan>();

pub fn run(args: SetArgs) -> CommandResult {
    let mut edits = vec![CharterEdit::Set {
        own_approval_counts: args.own_approval,
        carry_over: args.carry_over,
        allow_concentrated_domains: args.concentrated_domains,
        patience_seconds: args.patience,
    }];
    if let Some(patterns) = &args.lines {
        edits.push(CharterEdit::Lines(parse_paths(patterns)?));
    }
    if let Some(names) = &args.review_after {
        edits.push(CharterEdit::ReviewAfter(parse_names(names)?));
    }
    propose(CharterEdit::Several(edits), args.edit)
}
