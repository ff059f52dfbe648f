//! `git quorum show`: an entry or a proposal with everything that is known. Does no network.

use crate::cli::reply::{never, reply};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell, texts};
use crate::client::Bounded;
use crate::client::views::proposal::ProposalView;
use crate::client::views::show::{AboutProposal, JudgementView, Shown, show};
use crate::client::views::since::{Since, since};
use crate::id::Oid;
use crate::ledger::RefProposal;
use crate::quote;

/// Show everything that is known about a proposal or an entry.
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
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum show 1f3a",
        "A proposal with its description, reviews and votes.",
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
        None => reply(show(&session, &args.id)?, shown_text, never),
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

fn changed_files(files: &Bounded<String>) -> String {
    let lines = files
        .shown
        .iter()
        .map(|file| format!("\n    changes {}", quote::path(file)));
    let mut text: String = lines.collect();
    if files.more > 0 {
        text.push_str(&format!("\n    and {} more files", files.more));
    }
    text
}

fn shown_text(shown: &Shown) -> Text {
    let mut text = Text::from(texts::entry::lines(&shown.entry));
    if let Some(about) = &shown.about {
        text.push_str("\n\n");
        text.append(proposed_text(shown, &about.proposal));
        text.push_str(&details(about));
        text.push_str(&texts::proposal::conditions(&about.proposal.conditions));
        text.push_str(&texts::proposal::votes(shown.entry.id, &about.rounds));
    }
    text
}

/// What a proposal changes, and what members said about it.
fn details(about: &AboutProposal) -> String {
    let mut text = String::new();
    for change in &about.charter_changes {
        text.push_str(&format!("\n    {change}"));
    }
    text.push_str(&texts::question::cited(&about.because));
    for part in &about.parts {
        let (id, title, by) = (part.id.short(), &part.title, &part.proposer);
        text.push_str(&format!("\n    carries {id} \"{title}\" by {by}"));
    }
    text.push_str(&changed_files(&about.files));
    for JudgementView {
        member,
        statement,
        is_taken_back,
        ..
    } in &about.judgements.shown
    {
        let mark = if *is_taken_back { "taken back: " } else { "" };
        let said = texts::entry::statement_text(statement);
        text.push_str(&format!("\n    {mark}{member} {said}"));
    }
    if about.judgements.more > 0 {
        text.push_str(&format!(
            "\n    {} earlier judgements",
            about.judgements.more
        ));
    }
    text
}

fn proposed_text(shown: &Shown, proposal: &ProposalView) -> Text {
    let mut text = texts::proposal::lines(proposal);
    for statement in &shown.entry.statements {
        let Some(content) = statement.content() else {
            continue;
        };
        if let Some(change) = content.as_ref_change() {
            text.push_str(&change_text(change));
        }
        text.push_str(&texts::entry::indented(content.text()));
    }
    text
}

/// The values of a change, and how to look at it.
fn change_text(change: &RefProposal) -> String {
    let rewrite = if change.rewrite {
        " (REWRITES HISTORY)"
    } else {
        ""
    };
    let mut text = format!(
        "\n    from {}\n    to   {}{rewrite}",
        value_or_absent(change.from),
        value_or_absent(change.to)
    );
    if let (Some(from), Some(to)) = (change.from, change.to) {
        // Whole ids: Git would take a short one for a tag of that name, which anyone can push.
        text.push_str(&format!("\n    look at it: git diff {from} {to}"));
    }
    text
}

fn value_or_absent(oid: Option<Oid>) -> String {
    oid.map_or("absent".to_owned(), |oid| oid.to_string())
}
