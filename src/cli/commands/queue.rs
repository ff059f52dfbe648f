//! `git quorum queue`: the changes in line for each protected ref.

use crate::cli::reply::{never, reply};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell, texts};
use crate::client::SHOWN;
use crate::client::changes::proposal::{ProposalState, ProposalView};
use crate::client::changes::queue::{Conflict, Queue, QueuedChange, queue};
use crate::quote;

/// Show which changes are in line for each protected ref, and which of them conflict.
///
/// Approved changes on other files wait while one is decided. Then they go in together, as one
/// batch, and nobody reviews them again. If two changes touch the same file, the author of the
/// later one proposes it again. Reads only this clone; `git quorum sync` fetches first.
#[derive(Debug, clap::Args)]
pub struct QueueArgs {
    /// List all changes, not only fifty.
    #[arg(long)]
    all: bool,
}

pub const EXAMPLES: Examples = &[(
    "git quorum queue",
    "What goes into main next, and what waits for what.",
)];

pub const DATA: Data = Data::of::<Queue>();

pub fn run(args: QueueArgs) -> CommandResult {
    let session = shell::open_session_to_read(&shell::context())?;
    let limit = if args.all { usize::MAX } else { SHOWN };
    reply(queue(&session, limit)?, text, never)
}

fn text(queue: &Queue) -> Text {
    if queue.refs.is_empty() {
        return Text::from("nothing is in line");
    }
    let mut lines = Vec::new();
    for line in &queue.refs {
        lines.push(Text::from(line.name.to_string()));
        lines.extend(line.changes.iter().map(change_text));
        if !line.batch.is_empty() {
            let parts: Vec<_> = line.batch.iter().map(|id| id.short()).collect();
            let text = format!("the next batch takes {}", parts.join(", "));
            lines.push(Text::from(text));
        }
    }
    if queue.more > 0 {
        let more = format!("… and {} more: git quorum queue --all", queue.more);
        lines.push(Text::of(Role::Faint, more));
    }
    Text::lines(lines)
}

fn change_text(change: &QueuedChange) -> Text {
    let proposal = &change.proposal;
    let state = proposal.state;
    let mut text = Text::of(Role::Id, proposal.change_id.short())
        .with(Role::Plain, "  ")
        .with(Role::of_state(state.as_str()), format!("{state:<10}"))
        .with(Role::Plain, format!(" {}", proposal.title));
    text.push_str(&format!(
        "\n    by {}; {}",
        proposal.proposer,
        waits_for(proposal)
    ));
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

fn waits_for(proposal: &ProposalView) -> String {
    match proposal.state {
        ProposalState::Decided => "decided: `git quorum land` moves the ref".to_owned(),
        ProposalState::Approved => "members vote on it".to_owned(),
        ProposalState::Queued => format!(
            "goes on after the vote, with the next command of {}",
            proposal.proposer
        ),
        _ => format!(
            "needs {} from {}",
            proposal.needs,
            texts::proposal::names(&proposal.missing)
        ),
    }
}

fn conflict_text(conflict: &Conflict) -> String {
    let more = match conflict.paths.more {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    format!(
        "\n    CONFLICTS with {} in {}{more}",
        conflict.change_id.short(),
        quote::paths(&conflict.paths.shown)
    )
}
