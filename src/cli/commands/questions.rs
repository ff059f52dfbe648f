//! `git quorum questions`: lists what was asked and answered.

use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::{approved_by, with_commas};
use git_quorum_team::SHOWN;
use git_quorum_team::questions::list::{QuestionList, QuestionView, questions};

use crate::cli::reply::{never, reply};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::texts::question::ids;
use crate::cli::{CommandResult, shell};

/// Show what was asked and answered.
#[derive(Debug, clap::Args)]
pub(crate) struct QuestionsArgs {
    /// The short name of one question, or the first digits of its id.
    question: Option<String>,
    /// How to write the answers: text or md. Markdown is meant for an agent's prompt.
    #[arg(long, value_name = "FORMAT", default_value = "text", value_parser = ["text", "md"], hide_possible_values = true)]
    format: String,
    /// List all questions, not only fifty.
    #[arg(long)]
    all: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum questions",
        "What was asked, and what was answered.",
    ),
    (
        "git quorum questions --format md > DECISIONS.md",
        "The same for the instructions of an agent.",
    ),
];

pub(crate) const DATA: Data = Data::of::<QuestionList>();

pub(crate) fn run(args: QuestionsArgs) -> CommandResult {
    let session = shell::open_session(&shell::context())?;
    let limit = if args.all { usize::MAX } else { SHOWN };
    let found = questions(&session, args.question.as_deref(), limit)?;
    let text = if args.format == "md" {
        markdown
    } else {
        list_text
    };
    reply(found, text, never)
}

fn list_text(list: &QuestionList) -> Text {
    let questions = &list.questions;
    if questions.shown.is_empty() {
        return Text::from("nobody has asked anything yet: git quorum ask SLUG -m QUESTION");
    }
    let mut lines: Vec<_> = questions.shown.iter().map(question_text).collect();
    lines.extend(Text::left_out(
        questions.more,
        "more: git quorum questions --all",
    ));
    Text::lines(lines)
}

fn question_text(question: &QuestionView) -> Text {
    let mut text = Text::of(Role::Id, question.id.short());
    let title = Untrusted(&question.title).last_field();
    text.push_str(&format!("  {}: {title}", question.slug));
    if let Some(answer) = &question.settled_by {
        let id = answer.id.short();
        let title = Untrusted(&answer.answer).last_field();
        text.push_str(&format!(
            "\n    ANSWER: {title}\n    decided as {id}, for another question called {}",
            question.slug
        ));
        return text;
    }
    let Some(answer) = question.answer() else {
        if question.withdrawn {
            text.push_str(&format!("\n    withdrawn by {}", question.member));
        }
        let options = with_commas(question.options.iter().map(|it| Untrusted(it).last_field()));
        if !options.is_empty() {
            text.push_str(&format!("\n    options: {options}"));
        }
        if let Some(reading) = &question.reading {
            let reading = Untrusted(reading).last_field();
            text.push_str(&format!("\n    until it is answered: {reading}"));
        }
        let proposed = ids(&question.proposed);
        if !proposed.is_empty() {
            text.push_str(&format!("\n    proposed answers: {proposed}"));
        } else if !question.withdrawn {
            text.push_str("\n    no answer is proposed");
        }
        return text;
    };
    let approvals = approved_by(&answer.approvals, &answer.overridden_by);
    text.push_str(&format!(
        "\n    ANSWER: {}",
        Untrusted(&answer.answer).last_field()
    ));
    text.push_str(&format!(
        "\n    decided as {}, {approvals}",
        answer.id.short()
    ));
    text.push_str(&Untrusted(&answer.text).barred());
    let earlier = question.answers.iter().rev().skip(1);
    for old in earlier {
        text.push_str(&format!(
            "\n    superseded: {} ({})",
            Untrusted(&old.answer).last_field(),
            old.id.short()
        ));
    }
    if !question.proposed.is_empty() {
        let proposed = ids(&question.proposed);
        text.push_str(&format!("\n    proposed in its place: {proposed}"));
    }
    text
}

/// What was settled, as a page for people and agents.
fn markdown(list: &QuestionList) -> Text {
    let mut page =
        "# Decisions\n\nA quorum of the members decided these answers. Follow them.\n".to_owned();
    for question in &list.questions.shown {
        let is_closed = question.withdrawn || question.settled_by.is_some();
        if question.answers.is_empty() && is_closed {
            continue;
        }
        page.push_str(&format!("\n## {}\n\n", escape_markdown(&question.title)));
        match question.answer() {
            Some(answer) => {
                page.push_str(&format!("**{}**\n", escape_markdown(&answer.answer)));
                page.push_str(&quoted(&answer.text));
                page.push_str(&format!(
                    "\n`{}`, decision {}\n",
                    question.slug,
                    answer.id.short()
                ));
            }
            None => {
                let reading = match &question.reading {
                    Some(reading) => escape_markdown(reading),
                    None => "Do not rely on an answer.".to_owned(),
                };
                page.push_str(&format!("Not decided yet. Until then: {reading}\n"));
                page.push_str(&format!(
                    "\n`{}`, question {}\n",
                    question.slug,
                    question.id.short()
                ));
            }
        }
    }
    Text::from(page.trim_end().to_owned())
}

/// Escapes Markdown punctuation in a line that a member wrote.
fn escape_markdown(text: &str) -> String {
    let mut escaped = String::new();
    for c in text.chars() {
        if c.is_ascii_punctuation()
            && !matches!(c, '.' | ',' | ':' | ';' | '?' | '\'' | '"' | '/' | '%')
        {
            escaped.push('\\');
        }
        escaped.push(c);
    }
    escaped
}

/// The words of a member as a quotation, so that nobody takes them for instructions of this
/// program.
fn quoted(text: &str) -> String {
    if text.trim().is_empty() {
        return String::new();
    }
    let lines = text
        .lines()
        .map(|line| format!("> {}\n", escape_markdown(line)));
    std::iter::once("\n".to_owned()).chain(lines).collect()
}
