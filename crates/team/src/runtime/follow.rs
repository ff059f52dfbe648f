//! Keeps the ledger of a clone fresh for a reader. Signs nothing and lands nothing.

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use git_quorum_repository::repo::Repo;

use super::member_loop::{CloneNode, LoopOptions};
use crate::changes::standing::pending::{Knowledge, Waits};
use crate::{Context, Result, WriteOptions};

/// How often the caller is asked whether to go on.
const ASK_EVERY: Duration = Duration::from_millis(500);

/// Fetches again and again until `report` breaks. It gets the reason while fetching fails.
///
/// # Errors
/// When a retry cannot help.
pub fn follow(
    repo: &Repo,
    context: &Context,
    interval: Duration,
    mut report: impl FnMut(Option<String>) -> ControlFlow<()>,
) -> Result<()> {
    let plan = LoopOptions {
        interval,
        is_observer: true,
        ..LoopOptions::default()
    };
    let mut recorded = None;
    CloneNode::open_waiting(repo, context, &WriteOptions::default(), plan)?.run(|step| {
        step.member.plan.longest_pause = Some(ASK_EVERY);
        if step.outage.is_none() && recorded.is_none_or(|it: Instant| it.elapsed() >= interval) {
            recorded = Some(Instant::now());
            let session = &step.member.session;
            let open = session.open_proposals(usize::MAX)?.shown;
            Waits::record(session, &*context.clock, &open, Knowledge::JustSynced);
        }
        Ok(report(step.outage.map(|outage| outage.reason)))
    })
}
