//! `git quorum show`: an entry or a proposal with everything that is known. Does no network.

use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::texts::patch;
use crate::cli::texts::shown::{changed_files, shown_text};
use crate::cli::{CommandResult, shell};
use crate::client::NextStep;
use crate::client::changes::show::{Shown, show};
use crate::client::changes::since::{Since, since, since_up_to};

/// Show what a proposal changes and what members said about it, or show an entry.
///
/// With --since, show what changed between two versions of a proposal: the files with other
/// contents, and the difference.
#[derive(Debug, clap::Args)]
pub struct ShowArgs {
    /// The id of a proposal or entry; the first digits are enough.
    id: String,
    /// Compare the proposal with this earlier one; the first digits of its id are enough.
    #[arg(long, value_name = "ID")]
    since: Option<String>,
    /// Also print the entry, the votes, and all texts uncut. JSON always has them. With --since,
    /// do not cut a long difference.
    #[arg(long)]
    full: bool,
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum show 1f3a",
        "A proposal with its description, reviews and comments.",
    ),
    (
        "git quorum show 1f3a --since 77b2",
        "What is new in 1f3a, for a reviewer of 77b2.",
    ),
];

pub const DATA: Data = Data::either::<Shown, Since>();

pub fn run(args: ShowArgs) -> CommandResult {
    let session = shell::open_session_to_read()?;
    let Some(old) = args.since else {
        let answer = show(&session, &args.id)?;
        let is_diff_next = matches!(answer.next, Some(NextStep::ReadPatch(_)));
        return reply(
            answer,
            |shown| shown_text(shown, args.full, is_diff_next),
            never,
        );
    };
    let answer = if args.full {
        since_up_to(&session, &args.id, &old, usize::MAX)?
    } else {
        since(&session, &args.id, &old)?
    };
    let difference = answer.view.difference.as_ref();
    let warnings = difference.map_or(Vec::new(), |it| patch::warnings(&it.stat));
    let change = session.loaded.tally.ref_change(answer.view.id);
    let is_rewrite = change.is_some_and(|change| change.rewrite);
    Ok(reply(answer, |view| since_text(view, is_rewrite), never)?.with_notes(warnings))
}

/// The changed files, then the patch.
fn since_text(view: &Since, is_rewrite: bool) -> String {
    let (id, mut old) = (view.id.short(), view.since.short());
    if let Some(value) = view.merged_with {
        old.push_str(&format!(" merged with {}", value.short()));
    }
    let mut text = if view.files.shown.is_empty() {
        format!("{id} proposes the same contents as {old}")
    } else {
        format!("{id} differs from {old}:")
    };
    if is_rewrite {
        text += "\n    REWRITES HISTORY";
    }
    text += &patch::indented(&patch::background(&view.background));
    text += &changed_files(&view.files);
    if let Some(difference) = &view.difference {
        text += &patch::lines(&difference.text, &difference.stat);
    }
    text
}
