//! `git quorum decide`: records a design decision, or lists them.

use std::path::{Path, PathBuf};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::Untrusted;
use git_quorum_team::changes::proposing::parallel_work::{ParallelWork, merge_command};
use git_quorum_team::questions::decide::{Decide, DesignRecorded, decide};
use git_quorum_team::questions::design_list::{DesignList, DesignScope, list_design};
use git_quorum_team::questions::seen_design::SeenDesign;
use git_quorum_team::runtime::propose_wait::DEFAULT_TIMEOUT;
use git_quorum_team::runtime::wait_for_code::wait_for_code;
use git_quorum_team::{
    Answer, Code, Error, Outcome, Participant, Session, WriteOptions, Writer, parse_name,
};

use crate::cli::reply::{never, reply, with_hint};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::{parse_text, text_input};
use crate::cli::{CommandResult, Failure, texts};

const HOW_TO_WAIT: &str =
    "If you need code that another agent is writing: git quorum decide --wait";

/// Record a design decision before you write code that others may also need, or list them.
///
/// Decide a layout, a data model, an interface or a dependency. A small fix needs no decision.
/// Without arguments, the command lists what is in force, what is pending, and the open changes.
/// It says how to build on an open change, and how to wait for one.
///
/// If a design decision has arrived since this worktree last looked, the command records nothing,
/// prints that decision, and exits with 4. With a panel, your second attempt is recorded unless
/// somebody has taken its topic. The command returns at once, and others see your decision as
/// pending. Reviewers judge it, and a quorum decides it. From then on, reviewers reject changes that
/// contradict it.
///
/// Deciding a topic again replaces its decision. That needs a reason, and the owner is told. To
/// drop a decision, use `git quorum withdraw TOPIC -m WHY`.
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("chosen").args(["choice", "file"]))]
pub(crate) struct DecideArgs {
    /// A short name, such as storage: letters a to z, digits and hyphens. Without a choice, the
    /// command shows all that was decided on it.
    topic: Option<String>,
    /// What you choose. It may be long: its beginning becomes the title. If it is -, the command
    /// reads standard input.
    #[arg(allow_hyphen_values = true, value_parser = parse_choice)]
    choice: Option<String>,
    /// Read the choice from a file, or from standard input if it is -.
    #[arg(short = 'F', long, value_name = "FILE", requires = "topic")]
    file: Option<PathBuf>,
    /// Details, or the reason for a replacement. With the choice, at most 16 kB.
    #[arg(
        short = 'm',
        long = "message",
        value_name = "DETAILS",
        requires = "chosen"
    )]
    #[arg(value_parser = parse_text)]
    details: Option<String>,
    /// List all design decisions in full, not only the latest.
    #[arg(long, conflicts_with = "topic")]
    all: bool,
    /// Before listing, wait until there is code to build on that your branch lacks. Exits with 8 if
    /// the time is over.
    #[arg(long, conflicts_with_all = ["topic", "all", "local"])]
    wait: bool,
    /// With --wait: return after this many seconds [default: 90].
    #[arg(long, value_name = "S", requires = "wait")]
    timeout: Option<u64>,
    #[command(flatten)]
    write: WriteArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    ("git quorum decide", "What other agents have decided."),
    (
        "git quorum decide storage 'One SQLite file'",
        "Record a choice, and go on at once.",
    ),
    (
        "git quorum decide storage 'PostgreSQL' -m 'Two servers share the data.'",
        "Replace it, with a reason.",
    ),
];

pub(crate) const DATA: Data = Data::either::<DesignRecorded, DesignList>();

pub(crate) fn run(args: DecideArgs) -> CommandResult {
    let topic = args.topic.as_deref().map(parse_topic).transpose()?;
    let options = WriteOptions::from(args.write);
    let choice = match (args.choice, args.file) {
        (_, Some(file)) => Some(text_input(None, Some(&file))?),
        (Some(dash), None) if dash == "-" => Some(text_input(None, Some(Path::new("-")))?),
        (choice, None) => choice,
    };
    match (topic, choice) {
        (Some(topic), Some(choice)) => {
            let request = Decide {
                topic,
                choice,
                details: args.details.unwrap_or_default(),
            };
            record(&request, &options)
        }
        (Some(topic), None) => list(&DesignScope::Topic(topic), &options),
        (None, _) if args.wait => {
            let timeout = args.timeout.map_or(DEFAULT_TIMEOUT, Duration::from_secs);
            wait_and_list(timeout, &options)
        }
        (None, _) if args.all => list(&DesignScope::All, &options),
        (None, _) => list(&DesignScope::Latest, &options),
    }
}

fn parse_topic(text: &str) -> Result<MemberName, Error> {
    let advice = "give the topic a short name, such as storage or data-model";
    parse_name(text).map_err(|error| error.hint(advice))
}

/// Parses a choice. It may begin like a Markdown list, but a misspelled option must not become one.
fn parse_choice(text: &str) -> Result<String, &'static str> {
    let after_hyphens = text.trim_start_matches('-');
    if text.starts_with('-') && after_hyphens.starts_with(char::is_alphanumeric) {
        return Err("this looks like an option. If it is your choice, begin it with another word");
    }
    // `"$(cat FILE)"` keeps the byte-order mark of the file.
    let Ok(choice) = parse_text(text.trim_start_matches('\u{feff}'));
    Ok(choice)
}

fn record(request: &Decide, options: &WriteOptions) -> CommandResult {
    let context = shell::context();
    let repo = shell::open_repo()?;
    let seen = SeenDesign::read(&repo)?;
    let session = Session::open(repo, &context)?;
    let mut writer = Writer::open(session, &context, options)?;
    let answer = decide(&mut writer, seen, request)?;
    reply(answer, recorded_text, refusal).map_err(Failure::shown_as_result)
}

fn list(scope: &DesignScope, options: &WriteOptions) -> CommandResult {
    let answer = fetch_list(scope, options)?;
    let DesignList { decisions, work } = &answer.view;
    let is_overview = !matches!(scope, DesignScope::Topic(_));
    if is_overview && !decisions.shown.is_empty() && !work.has_new_code() {
        let hint = Hint::words(format!("write your part. {HOW_TO_WAIT}"));
        return with_hint(reply(answer, list_text, never), Some(hint));
    }
    reply(answer, list_text, never)
}

fn wait_and_list(timeout: Duration, options: &WriteOptions) -> CommandResult {
    wait_for_code(&shell::open_repo()?, &shell::context(), options, timeout)?;
    let mut answer = fetch_list(&DesignScope::Latest, options)?;
    let mut hint = None;
    if !answer.view.work.has_new_code() {
        let next = "no new code yet. If you recorded the design, write its shared code. Otherwise \
                    run the same command again, and write it yourself only if still nothing comes";
        answer.outcome = Outcome::No(Code::Pending);
        hint = Some(Hint::words(next));
    }
    let why = |_: &DesignList| "No other agent has new code yet.".to_owned();
    with_hint(reply(answer, list_text, why), hint).map_err(Failure::shown_as_result)
}

fn fetch_list(scope: &DesignScope, options: &WriteOptions) -> Result<Answer<DesignList>, Failure> {
    let session = shell::open_session(&shell::context())?;
    let session = Participant::observe(session, options)?.into_session();
    Ok(list_design(&session, scope)?)
}

fn refusal(view: &DesignRecorded) -> String {
    if view.topic_is_taken {
        return "Not recorded: somebody has taken this topic. Nothing was overwritten.".to_owned();
    }
    let what = match view.unseen.shown.len() + view.unseen.more {
        1 => "another decision",
        _ => "other decisions",
    };
    format!("Not recorded: {what} arrived since you last looked.")
}

fn recorded_text(view: &DesignRecorded) -> Text {
    let Some(decision) = &view.decision else {
        let mut lines = vec![Text::of(Role::Pending, refusal(view))];
        lines.extend(texts::design::list(&view.unseen));
        if let Some(work) = &view.work {
            lines.extend(work_lines(work));
            if !work.has_new_code() {
                lines.push(Text::from(HOW_TO_WAIT));
            }
        }
        return Text::lines(lines);
    };
    let verb = if view.existing {
        "Recorded before"
    } else {
        "Recorded"
    };
    let mut text = format!(
        "{verb}: {} ({}, {})",
        decision.topic,
        decision.id.short(),
        texts::design::state(decision.state)
    );
    if let Some(old) = decision.replaces {
        text += &format!(", in place of {}", old.short());
    }
    let mut lines = vec![Text::from(text)];
    if !view.also_arrived.shown.is_empty() {
        lines.push(Text::from(
            "Others have decided this meanwhile, so follow it too:",
        ));
        lines.extend(texts::design::list(&view.also_arrived));
    }
    Text::lines(lines)
}

fn list_text(list: &DesignList) -> Text {
    let mut lines = vec![Text::from(if list.decisions.shown.is_empty() {
        "No design decision yet. If you need one, record your whole design: git quorum decide TOPIC CHOICE"
    } else {
        "Design decisions:"
    })];
    lines.extend(texts::design::list(&list.decisions));
    lines.extend(work_lines(&list.work));
    Text::lines(lines)
}

/// Lists the code of other agents, and says how to build on it or wait for it.
fn work_lines(work: &ParallelWork) -> Vec<Text> {
    let changes = &work.changes.shown;
    let mut lines = Vec::new();
    if let Some(landed) = work.landed {
        lines.push(Text::from(format!(
            "Code has landed that your branch lacks. If you need it: {}",
            landed.command()
        )));
    }
    if changes.is_empty() {
        return lines;
    }
    lines.push(Text::from("Open changes:"));
    for change in changes {
        lines.push(Text::from(format!(
            "  {} ({}): {}",
            change.change_id.short(),
            texts::design::author(&change.member, change.branch.as_deref()),
            Untrusted(&change.title).last_field()
        )));
        if let Some(commit) = change.build_on {
            let merge = format!("    to build on it: {}", merge_command(commit));
            lines.push(Text::from(merge));
        }
    }
    lines.extend(Text::left_out(
        work.changes.more,
        "more: git quorum decide --all",
    ));
    if changes.iter().any(|it| it.build_on.is_some()) {
        lines.push(Text::from(
            "If you build on one, propose as usual. Your change lands after it.",
        ));
    }
    lines.push(Text::from(
        "To wait for one: git quorum wait ID --timeout 90",
    ));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_choice_may_be_a_list_or_the_text_of_a_file() {
        for (typed, choice) in [
            ("- one\n- two", "- one\n- two"),
            ("---\r\nstatus: accepted", "---\nstatus: accepted"),
            ("\u{feff}# Use SQLite", "# Use SQLite"),
        ] {
            assert_eq!(parse_choice(typed).unwrap(), choice);
        }
    }

    #[test]
    fn a_misspelled_option_is_no_choice() {
        for typed in ["--history", "-x", "-mTwo servers"] {
            assert!(parse_choice(typed).is_err(), "{typed}");
        }
    }
}
