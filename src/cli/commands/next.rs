//! `git quorum next`: what waits for one member. Does no network.

use schemars::JsonSchema;
use serde::Serialize;

use crate::charter::MemberName;
use crate::cli::output::Printer;
use crate::cli::reply::{never, reply};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, hints, shell};
use crate::client::views::next::{Agenda, TASKS_SHOWN, Task, TaskKind, next, start_of};
use crate::client::{Answer, Bounded, NextStep};

/// How many characters the lines of the tasks may have. With the other lines, the whole answer has
/// at most 500.
const ROOM: usize = 400;

/// The longest title in a line, in characters.
const TITLE: usize = 30;

/// The longest reason in a line, in characters.
const REASON: usize = 60;

/// Show what waits for you in this clone; run `git quorum sync` first.
///
/// Each task comes with its command. These are proposals to review, checks to run, your own
/// proposals that lost, votes to cast and decisions to land. This command does no network.
#[derive(Debug, clap::Args)]
pub struct NextArgs {
    /// The member [default: quorum.member of this clone].
    #[arg(long, value_name = "NAME", env = "GIT_QUORUM_MEMBER")]
    member: Option<String>,
    /// List everything, not only the first few.
    #[arg(long)]
    all: bool,
}

/// What waits for a member, with each next step as a command line.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Listed {
    /// The member.
    member: MemberName,
    /// What the member can do now, in the order in which to do it.
    tasks: Bounded<ListedTask>,
    /// How many open proposals wait for other members only.
    waiting: usize,
}

/// Something that a member can do now, and how.
#[derive(Debug, Clone, Serialize, JsonSchema)]
struct ListedTask {
    #[serde(flatten)]
    task: Task,
    /// The exact command. Words in capitals are yours to fill in.
    command: String,
}

impl Listed {
    fn of(agenda: Agenda) -> Self {
        let Bounded { shown, more } = agenda.tasks;
        Self {
            member: agenda.member,
            tasks: Bounded {
                shown: shown.into_iter().map(with_command).collect(),
                more,
            },
            waiting: agenda.waiting,
        }
    }
}

fn with_command(task: Task) -> ListedTask {
    let hint = hints::step(&task.step);
    let command = hint.command.unwrap_or(hint.text);
    ListedTask { task, command }
}

pub const EXAMPLES: Examples = &[
    ("git quorum next", "What you can do now."),
    (
        "git quorum next --member bob --all",
        "Everything that waits for bob.",
    ),
];

pub const DATA: Data = Data::of::<Listed>();

pub fn run(args: NextArgs) -> CommandResult {
    let context = shell::context();
    let session = shell::open_session_to_read(&context)?;
    let (limit, room) = if args.all {
        (usize::MAX, usize::MAX)
    } else {
        (TASKS_SHOWN, ROOM)
    };
    let found = next(&session, args.member.as_deref(), limit)?;
    let answer = Answer {
        view: Listed::of(found.view),
        outcome: found.outcome,
        next: match shell::printer() {
            Printer::Silent => found.next,
            // People see the command beside each task.
            _ => None,
        },
        notes: found.notes,
    };
    reply(answer, |listed| text(listed, room), never)
}

/// The tasks that have room, then how many more there are, and how much waits for others.
fn text(listed: &Listed, room: usize) -> Text {
    let waiting = match listed.waiting {
        0 => None,
        1 => Some("1 proposal waits for others".to_owned()),
        more => Some(format!("{more} proposals wait for others")),
    };
    let tasks = &listed.tasks;
    if tasks.shown.is_empty() {
        let others = waiting.map_or(String::new(), |waiting| format!("; {waiting}"));
        return Text::from(format!(
            "nothing waits for {} here{others}; to fetch what is new: git quorum sync",
            listed.member
        ));
    }
    let mut used = 0_usize;
    let mut lines = Vec::new();
    for task in &tasks.shown {
        let shown = line(task);
        used = used.saturating_add(shown.chars().count() + 1);
        // The first task is shown even if it does not fit.
        if used > room && !lines.is_empty() {
            break;
        }
        lines.push(Text::from(shown));
    }
    let more = tasks.shown.len() - lines.len() + tasks.more;
    if more > 0 {
        let more = format!("… and {more} more: git quorum next --all");
        lines.push(Text::of(Role::Faint, more));
    }
    lines.extend(waiting.map(Text::from));
    Text::lines(lines)
}

/// A task in one line: what, why, and the command.
fn line(ListedTask { task, command }: &ListedTask) -> String {
    let title = format!("\"{}\"", start_of(&task.title, TITLE));
    let what = match task.kind {
        TaskKind::Review => format!("review {title} by {}", task.proposer),
        TaskKind::Check => format!("check {title}"),
        TaskKind::Answer => format!("answer {title}"),
        TaskKind::Revise => format!("mend {title}"),
        TaskKind::ProposeAgain => format!("propose {title} again"),
        TaskKind::Vote => format!("vote for {title}"),
        TaskKind::Land => format!("land {title}"),
    };
    let reason = if task.reason.is_empty() {
        String::new()
    } else {
        format!(" ({})", start_of(&task.reason, REASON))
    };
    let advice = match &task.step {
        NextStep::Repeat(repeat) => hints::repeat_advice(*repeat),
        _ => command.clone(),
    };
    format!("{what}{reason}: {advice}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::EntryId;

    fn listed(count: usize, waiting: usize) -> Listed {
        let task = |number| Task {
            kind: TaskKind::Review,
            proposal: EntryId::new([number; 32]),
            change_id: EntryId::new([number; 32]),
            title: "A title that is as long as a title may be ".repeat(4),
            proposer: "a-member-with-a-name-of-32-bytes".parse().unwrap(),
            reason: "a reason that goes on and on ".repeat(9),
            step: NextStep::Review(EntryId::new([number; 32])),
        };
        let tasks = (0..count).map(|number| task(u8::try_from(number).unwrap()));
        Listed::of(Agenda {
            member: "bob".parse().unwrap(),
            tasks: Bounded::first(tasks.collect(), TASKS_SHOWN),
            waiting,
        })
    }

    #[test]
    fn the_answer_has_at_most_500_characters() {
        let listed = listed(10, 100);
        let text = text(&listed, ROOM).plain();
        assert!(text.chars().count() < 500, "{text}");
        assert!(text.contains("more: git quorum next --all"), "{text}");
        assert!(text.ends_with("100 proposals wait for others"), "{text}");
    }

    #[test]
    fn an_answer_without_tasks_has_one_line() {
        let text = |waiting| text(&listed(0, waiting), ROOM).plain();
        assert_eq!(
            text(0),
            "nothing waits for bob here; to fetch what is new: git quorum sync"
        );
        assert_eq!(
            text(2),
            "nothing waits for bob here; 2 proposals wait for others; to fetch what is \
             new: git quorum sync"
        );
    }
}
