//! `git quorum show`: an entry or a proposal with everything that is known. Does no network.

use crate::cli::reply::{never, reply};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::texts::shown::{changed_files, shown_text};
use crate::cli::{CommandResult, shell, texts};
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
    let context = shell::context();
    let session = shell::open_session_to_read(&context)?;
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
    reply(answer, |view| since_text(view, args.full), never)
}

/// The changed files, then the diff. A bar marks each line of the diff, because others wrote it.
fn since_text(view: &Since, is_full: bool) -> Text {
    let (id, mut old) = (view.id.short(), view.since.short());
    if let Some(value) = view.merged_with {
        old.push_str(&format!(" merged with {}", value.short()));
    }
    if view.files.shown.is_empty() {
        return Text::from(format!("{id} proposes the same contents as {old}"));
    }
    let mut text = format!("{id} proposes other contents than {old}:");
    text.push_str(&changed_files(&view.files));
    if let Some(difference) = &view.difference {
        text.push_str(&texts::entry::indented(&difference.text));
        if difference.is_cut {
            text.push_str("\n    … and more, which is left out");
            if !is_full {
                text.push_str(" without --full");
            }
        }
    }
    Text::from(text)
}
