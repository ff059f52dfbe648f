//! `decide --wait`: ticks until another agent has code to build on.

use std::ops::ControlFlow;
use std::time::Duration;

use super::member_loop::{CloneNode, LoopOptions};
use super::wait::INTERVAL;
use crate::client::changes::proposing::parallel_work::ParallelWork;
use crate::client::{Context, Result, WriteOptions};
use crate::repo::Repo;

/// Returns when there is code that `HEAD` lacks and can merge, or when the time is over.
pub fn wait_for_code(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
    timeout: Duration,
) -> Result<()> {
    let plan = LoopOptions {
        interval: INTERVAL,
        timeout: Some(timeout),
        ..LoopOptions::default()
    };
    CloneNode::open(repo, context, options, plan)?.run(|step| {
        if step.is_last || ParallelWork::latest(&step.member.session)?.has_new_code() {
            return Ok(ControlFlow::Break(()));
        }
        Ok(ControlFlow::Continue(()))
    })
}
