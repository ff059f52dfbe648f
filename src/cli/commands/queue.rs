//! `git quorum queue`: the queued changes for each protected ref.

use git_quorum_core::charter::MemberName;
use git_quorum_repository::quote;
use git_quorum_repository::wording::and_more;
use git_quorum_team::SHOWN;
use git_quorum_team::changes::landing::queue::{Conflict, Queue, QueuedChange, queue};
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::proposal::ProposalView;

use crate::cli::reply::{never, reply};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, panel, presentation, shell, texts};

/// Show the queued changes of each protected ref, and which of them conflict.
///
/// While one change is being decided, other approved changes wait. Then they go in together, as one
/// batch, and nobody reviews them again. If two changes conflict, the author of the later one
/// proposes it again. Reads only this clone; `git quorum sync` fetches first.
///
/// In a clone of `git quorum start`, the command fetches from the panel first. It also shows the
/// conflict queue, in which changes of the same lines take turns.
#[derive(Debug, clap::Args)]
pub(crate) struct QueueArgs {
    /// List all changes, not only fifty.
    #[arg(long)]
    all: bool,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum queue",
    "What goes into main next, and what waits for what.",
)];

pub(crate) const DATA: Data = Data::of::<Queue>();

pub(crate) fn run(args: QueueArgs) -> CommandResult {
    let mut session = shell::open_session_to_read()?;
    let panel = panel::of_clone(&session.repo);
    presentation::of(&session.repo)?.catch_up(&mut session, panel.as_deref(), None)?;
    let limit = if args.all { usize::MAX } else { SHOWN };
    reply(queue(&session, limit)?, text, never)
}

fn text(queue: &Queue) -> Text {
    let mut lines = Vec::new();
    let has_conflict_queue = queue
        .waiting_for_authors
        .shown
        .iter()
        .any(|it| it.status.line.is_some());
    if queue.refs.is_empty() && !has_conflict_queue {
        lines.push(Text::from("the queue is empty"));
    }
    for of_ref in &queue.refs {
        lines.push(Text::from(of_ref.name.to_string()));
        lines.extend(of_ref.changes.iter().map(change_text));
        if !of_ref.batch.is_empty() {
            let text = format!(
                "the next batch takes {}",
                texts::question::ids(&of_ref.batch)
            );
            lines.push(Text::from(text));
        }
    }
    lines.extend(queue.waiting_for_authors.shown.iter().map(proposal_text));
    let more = queue.more + queue.waiting_for_authors.more;
    lines.extend(Text::left_out(more, "more: git quorum queue --all"));
    Text::lines(lines)
}

fn change_text(change: &QueuedChange) -> Text {
    let proposal = &change.proposal;
    let mut text = proposal_text(proposal);
    match &change.conflicts {
        Some(conflicts) => {
            for conflict in conflicts {
                text.push_str(&conflict_text(conflict));
            }
        }
        None => text.push_str("\n    its files are not in this clone: git quorum sync"),
    }
    if change.more_conflicts > 0 {
        text.push_str(&format!("\n    … and with {} more", change.more_conflicts));
    }
    text
}

fn proposal_text(proposal: &ProposalView) -> Text {
    let waits_for = match proposal.status.blocker() {
        Some(Blocker::Landing) => "decided: `git quorum land` moves the ref".to_owned(),
        Some(Blocker::Votes) => "members vote on it".to_owned(),
        Some(Blocker::Queue) => format!(
            "goes on after the vote, with the next command of {}",
            Vec::from_iter(proposal.missing.iter().map(MemberName::as_str)).join(" or ")
        ),
        _ => texts::proposal::waits_for(proposal).unwrap_or("nobody is left to ask".to_owned()),
    };
    let title = texts::proposal::title(proposal);
    let maker = texts::proposal::maker(proposal);
    let mut text = texts::proposal::heading(proposal);
    text.push_str(&format!(" {title}\n    {maker}; {waits_for}"));
    text.push_str(&texts::request::line(proposal));
    for objection in &proposal.status.objections {
        text.push_str(&texts::proposal::objection_line(objection));
    }
    text
}

fn conflict_text(conflict: &Conflict) -> String {
    let more = and_more(conflict.paths.more);
    format!(
        "\n    CONFLICTS with {} in {}{more}",
        conflict.change_id.short(),
        quote::paths(&conflict.paths.shown)
    )
}
