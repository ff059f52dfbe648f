//! Prints what others have written to an author, at the end of her wait.

use git_quorum_core::ledger::Verdict;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::agenda::feedback::{Feedback, Message};
use schemars::JsonSchema;
use serde::Serialize;

use super::CommandResult;
use super::output::after_delivery;
use super::style::{Role, Text};
use super::texts::patch::cited_line;

/// The view of a wait, and what was written to its member.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "{V}")]
pub(crate) struct WithFeedback<V> {
    #[serde(flatten)]
    pub view: V,
    #[serde(flatten)]
    pub feedback: Feedback,
}

/// Returns the messages, each below the name of its member. Empty if there are none.
pub(crate) fn lines(feedback: &Feedback) -> Vec<Text> {
    let messages = &feedback.feedback;
    let mut lines = Vec::from_iter(messages.shown.iter().map(message_text));
    if messages
        .shown
        .iter()
        .filter(|it| it.thread.is_some())
        .count()
        > 1
    {
        lines.push(Text::from(
            "repeat --reply to answer several remarks with one command",
        ));
    }
    if messages.more > 0
        && let Some(last) = messages.shown.last()
    {
        lines.push(Text::from(format!(
            "and {}: git quorum show {} --full",
            counted(messages.more, "more comment"),
            last.present_change().short()
        )));
    }
    lines
}

fn message_text(message: &Message) -> Text {
    let (role, verb) = match message.verdict {
        None if message.is_reply => (Role::Heading, "replies on"),
        None if message.comes_with_approval => (Role::Good, "approves, and comments on"),
        None => (Role::Heading, "comments on"),
        Some(Verdict::Approve) => (Role::Good, "approves"),
        Some(Verdict::Reject) => (Role::Bad, "rejects"),
        Some(Verdict::Abstain) => (Role::Heading, "abstains on"),
    };
    let version = match message.replaced_by {
        Some(_) => "the earlier version ",
        None => "",
    };
    let id = message.change_id.short();
    let mut heading = format!("{} {verb} {version}{id}", message.member);
    if message.is_repeated {
        heading += " (not done yet)";
    } else if !message.is_new {
        heading += " (shown before)";
    }
    if let Some(place) = &message.place {
        heading += &format!(" at {place:#}");
    }
    if let Some(other) = message.place_in {
        heading += &format!(" of the version {}", other.short());
    }
    let mut text = Text::of(role, heading).with(Role::Plain, Untrusted(&message.text).barred());
    if let Some(lines) = message.place.as_ref().and_then(|it| it.lines)
        && let Some(source) = &message.source
    {
        let sources = std::iter::once(source).chain(&message.further_lines);
        for (number, source) in (lines.first.get()..=lines.last.get()).zip(sources) {
            text.push_str(&cited_line(number, lines.are_removed, source));
        }
    }
    if let Some(log) = &message.log {
        text.push_str(&format!("\n{}", log.way(&message.member)));
    }
    if let Some(thread) = &message.thread {
        let change = message.present_change().short();
        text.push_str(&format!(
            "\n    to reply: git quorum comment {change} --reply {thread} TEXT"
        ));
    }
    text
}

/// Returns the step after a comment has ended a wait early. `None` if none has.
pub(crate) fn reply_step(feedback: &Feedback) -> Option<Hint> {
    let id = feedback.interruption()?.present_change().short();
    Some(Hint::after(
        "if it asks for a fix, commit that and wait again; otherwise reply",
        format!("git quorum comment {id} -m TEXT"),
    ))
}

/// Makes the clone remember the messages of a result, once that result is printed.
pub(crate) fn delivering(result: CommandResult, feedback: Feedback, repo: &Repo) -> CommandResult {
    let repo = repo.clone();
    after_delivery(result, move || feedback.mark_as_shown(&repo))
}
