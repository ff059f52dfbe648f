//! `decide --wait`: ticks until another agent has code to build on.

use std::ops::ControlFlow;
use std::time::Duration;

use git_quorum_repository::repo::Repo;

use super::member_loop::{CloneNode, LoopOptions};
use super::wait::INTERVAL;
use super::waiting::following_new_key;
use crate::changes::proposing::parallel_work::ParallelWork;
use crate::{Context, Result, WriteOptions};

/// Returns when there is code that `HEAD` lacks and can merge, or when the time is over.
pub fn wait_for_code(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
    timeout: Duration,
) -> Result<()> {
    following_new_key(repo, context, options, |repo, spent| {
        let plan = LoopOptions {
            interval: INTERVAL,
            timeout: Some(timeout.saturating_sub(spent)),
            ..LoopOptions::default()
        };
        CloneNode::open_waiting(repo, context, options, plan)?.run_and_confirm(|step| {
            if step.is_last || ParallelWork::latest(&step.member.session)?.has_new_code() {
                return Ok(ControlFlow::Break(()));
            }
            Ok(ControlFlow::Continue(()))
        })
    })
}
