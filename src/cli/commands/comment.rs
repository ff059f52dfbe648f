//! `git quorum comment`: says something about a proposal, without a verdict.

use std::path::PathBuf;

use git_quorum_core::ledger::Comment;
use git_quorum_repository::quote::Untrusted;
use git_quorum_team::client::NextStep;
use git_quorum_team::client::Writer;
use git_quorum_team::client::changes::reviewing::cited_lines::Location;
use git_quorum_team::client::changes::reviewing::comment::comment;
use git_quorum_team::client::changes::reviewing::response::ProposalAnswer;

use super::next_task::{NextInLoop, waits_for_others};
use crate::cli::CommandResult;
use crate::cli::reply::{never, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::{parse_text, text_input};

/// Comment on a proposal without a verdict, and push.
///
/// While the proposal is open, `git quorum next` shows the comment to its author. A comment of the
/// author goes to those who reviewed or commented. Needs a ledger of format version 2.
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("words").required(true).args(["text", "file"]))]
pub struct CommentArgs {
    /// The proposal's id; the first digits are enough.
    id: String,
    /// The comment, at most 16384 bytes.
    #[arg(short = 'm', long = "message", value_name = "TEXT", value_parser = parse_text)]
    text: Option<String>,
    /// Read the comment from a file, or from standard input if it is -.
    #[arg(short = 'F', long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Point at a line of the proposed commit. The path starts at the top of the repository.
    #[arg(long, value_name = "FILE:LINE")]
    at: Option<Location>,
    #[command(flatten)]
    write: WriteArgs,
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum comment 1f3a -m 'Why not a map?'",
        "Ask the author before you judge.",
    ),
    (
        "git quorum comment 1f3a --at src/main.rs:12 -m 'Can this be empty?'",
        "The same about one line.",
    ),
];

pub const DATA: Data = Data::of::<ProposalAnswer>();

pub fn run(args: CommentArgs) -> CommandResult {
    let words = text_input(args.text, args.file.as_deref())?;
    let context = shell::context();
    let session = shell::open_session(&context)?;
    let mut writer = Writer::open(session, &context, &args.write.into())?;
    let proposal = writer.session().change(&args.id)?;
    let text = match &args.at {
        Some(location) => location.text_for(writer.session(), proposal, &words)?,
        None => words,
    };
    let answer = comment(&mut writer, Comment { proposal, text })?;
    // Whoever has asked the author waits for the reply, and does not read the change again.
    let in_loop = match answer.next.as_ref() {
        step if waits_for_others(step) || matches!(step, Some(NextStep::Review(_))) => {
            NextInLoop::of(writer.session(), writer.member())
        }
        _ => NextInLoop::default(),
    };
    Ok(in_loop.end(reply(answer, commented_text, never)?))
}

fn commented_text(answer: &ProposalAnswer) -> Text {
    let id = answer.proposal.change_id.short();
    let title = Untrusted(&answer.proposal.title).quoted();
    Text::from(format!("commented on {id} {title}"))
}
