//! `git quorum show`: an entry or a proposal with everything that is known. Does no network.

use crate::cli::reply::{never, reply};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::texts::shown::{changed_files, shown_text};
use crate::cli::{CommandResult, shell, texts};
use crate::client::views::show::{Shown, show};
use crate::client::views::since::{Since, since};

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
    /// Also print the entry, the votes, and all texts uncut. JSON always has them.
    #[arg(long, conflicts_with = "since")]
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
    match args.since {
        Some(old) => reply(since(&session, &args.id, &old)?, since_text, never),
        None => reply(
            show(&session, &args.id)?,
            |shown| shown_text(shown, args.full),
            never,
        ),
    }
}

/// The files, and then what git says about them, behind bars: its lines quote what others wrote.
fn since_text(view: &Since) -> Text {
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
        }
    }
    Text::from(text)
}
