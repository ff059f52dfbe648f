//! `git quorum charter set`: proposes other rules.

use super::edit_args::{EditArgs, propose_with_lines};
pub(crate) use super::propose::DATA;
use git_quorum_core::charter::History;
use git_quorum_team::charter::approvals::Approvals;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::policy::parse_holders;
use git_quorum_team::charter::workflow::{parse_names, parse_paths};

use crate::cli::CommandResult;
use crate::cli::commands::policy_args::parse_history;
use crate::cli::table::Examples;

/// Propose to change rules.
///
/// --history linear, --merge-lines, --lines-except, --lists, --objections and --override need format
/// version 3, and --approvals needs version 5.
#[derive(Debug, clap::Args)]
#[group(id = "rules", required = true, multiple = true, args = ["approvals", "own_approval", "carry_over", "concentrated_domains", "round_timeout", "quorum", "merge_lines", "lines", "review_after", "history", "lines_except", "lists", "objections", "overriders", "no_override"])]
pub(crate) struct SetArgs {
    /// How many approvals a change needs, as in `git quorum team new`.
    #[arg(long, value_name = "N|quorum")]
    approvals: Option<Approvals>,
    /// Whether approvals from the author's own fault domain count.
    #[arg(long, value_name = "true|false", hide_possible_values = true)]
    own_approval: Option<bool>,
    /// Whether approvals stay valid when another proposal is decided first.
    #[arg(long, value_name = "true|false", hide_possible_values = true)]
    carry_over: Option<bool>,
    /// Whether one fault domain may hold more votes than may fail together.
    #[arg(long, value_name = "true|false", hide_possible_values = true)]
    concentrated_domains: Option<bool>,
    /// How long members wait for each other in the first round of votes, in seconds.
    #[arg(long, visible_alias = "patience", value_name = "S")]
    round_timeout: Option<u64>,
    /// Merge lines as a new team does: everywhere, except in the files that steer CI, agents and
    /// reviews.
    #[arg(long, conflicts_with_all = ["lines", "lines_except"])]
    merge_lines: bool,
    /// All paths whose changes keep their approvals when lines are merged, as in .gitignore.
    /// Without a pattern: none.
    #[arg(long, value_name = "PATTERN", num_args = 0..)]
    lines: Option<Vec<String>>,
    /// All requirements and checks that come before the reviews. Without a name: none.
    #[arg(long, value_name = "NAME", num_args = 0..)]
    review_after: Option<Vec<String>>,
    /// With linear, each change lands as one commit.
    #[arg(long, value_name = "linear|merges", value_parser = parse_history)]
    history: Option<History>,
    /// All paths whose lines are never merged, although --lines covers them. Without a pattern: none.
    #[arg(long, value_name = "PATTERN", num_args = 0..)]
    lines_except: Option<Vec<String>>,
    /// All paths in which two insertions at one place both stay, such as CHANGELOG.md. They are
    /// added to --lines. Without a pattern: none.
    #[arg(long, value_name = "PATTERN", num_args = 0..)]
    lists: Option<Vec<String>>,
    /// Whether one rejection stops a change, until it is answered or overruled. Without a value: true.
    #[arg(long, value_name = "true|false", hide_possible_values = true, num_args = 0..=1, default_missing_value = "true")]
    objections: Option<bool>,
    /// Who can replace the approvals of a quorum alone: a member, role=ROLE or kind=KIND.
    #[arg(long = "override", value_name = "WHO")]
    overriders: Option<String>,
    /// Let nobody replace the approvals of a quorum.
    #[arg(long, conflicts_with = "overriders")]
    no_override: bool,
    #[command(flatten)]
    edit: EditArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum charter set --approvals 1",
        "One approval is enough for a change: an approver's, or without approvers a voter's.",
    ),
    (
        "git quorum charter set --own-approval false --round-timeout 30",
        "Change two rules at once.",
    ),
    (
        "git quorum charter set --history linear --objections --override role=lead",
        "One commit for each change. One rejection stops a change, and leads have the last word.",
    ),
];

pub(crate) fn run(args: SetArgs) -> CommandResult {
    let mut edits = vec![CharterEdit::Set {
        own_approval_counts: args.own_approval,
        carry_over: args.carry_over,
        allow_concentrated_domains: args.concentrated_domains,
        patience_seconds: args.round_timeout,
    }];
    if let Some(patterns) = &args.lines {
        edits.push(CharterEdit::Lines(parse_paths(patterns)?));
    }
    if let Some(names) = &args.review_after {
        edits.push(CharterEdit::ReviewAfter(parse_names(names)?));
    }
    edits.extend(args.history.map(CharterEdit::History));
    if let Some(patterns) = &args.lines_except {
        edits.push(CharterEdit::LinesExcept(parse_paths(patterns)?));
    }
    if let Some(patterns) = &args.lists {
        edits.push(CharterEdit::Lists(parse_paths(patterns)?));
    }
    edits.extend(args.objections.map(CharterEdit::Objections));
    if let Some(who) = &args.overriders {
        edits.push(CharterEdit::Override(Some(parse_holders(who)?)));
    } else if args.no_override {
        edits.push(CharterEdit::Override(None));
    }
    propose_with_lines(
        edits,
        args.merge_lines,
        args.edit.with_approvals(args.approvals),
    )
}
