//! `git quorum diff`: prints what a proposal changes. Does no network.

use crate::cli::reply::{never, reply};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};
use crate::client::changes::diff::{ProposalDiff, diff};
use crate::quote;

/// How much of a patch is shown without `--full`, in bytes.
const SHOWN_BYTES: usize = 24_000;

/// Show what a proposal changes, as a patch.
///
/// A bar stands before each line of the patch, and invisible characters are escaped. No file
/// attribute can hide a change.
#[derive(Debug, clap::Args)]
pub struct DiffArgs {
    /// The proposal's id; the first digits are enough.
    id: String,
    /// Only these files and folders, from the top of the repository.
    #[arg(value_name = "PATH")]
    paths: Vec<String>,
    /// Show the whole patch, and not only its first 24000 bytes.
    #[arg(long)]
    full: bool,
}

pub const EXAMPLES: Examples = &[
    ("git quorum diff 1f3a", "Read a change before you judge it."),
    ("git quorum diff 1f3a src", "Only what it changes in src."),
];

pub const DATA: Data = Data::of::<ProposalDiff>();

pub fn run(args: DiffArgs) -> CommandResult {
    let session = shell::open_session_to_read(&shell::context())?;
    let limit = if args.full { usize::MAX } else { SHOWN_BYTES };
    reply(
        diff(&session, &args.id, &args.paths, limit)?,
        text_of,
        never,
    )
}

fn text_of(view: &ProposalDiff) -> Text {
    let what = match (view.from, view.to) {
        (None, None) => "changes the charter",
        (Some(_), None) => "DELETES its ref",
        _ if view.rewrite => "REWRITES HISTORY",
        _ if view.text.is_empty() => "changes no file here",
        _ => "changes",
    };
    let mut text = format!(
        "{} {what}{}",
        view.change_id.short(),
        quote::indented(&view.text)
    );
    if view.is_cut {
        text.push_str("\n    … and more, which is left out");
    }
    Text::from(text)
}
