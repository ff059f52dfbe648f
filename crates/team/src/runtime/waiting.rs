//! What all commands that wait have in common: they stay out of the way of the member's watcher and of
//! her `git pull`, and they follow her to a new key (ADR 0058).

use std::ops::ControlFlow;
use std::time::Duration;

use git_quorum_repository::backoff::time_between;
use git_quorum_repository::repo::Repo;

use super::member_loop::{AfterTick, CloneNode, LoopOptions};
use super::own_watcher::{OwnWatcher, Syncer};
use crate::session::backend;
use crate::session::settings::configured_member;
use crate::session::wait_mark::WaitMark;
use crate::setup::join::join_with_requested_key;
use crate::{Code, Context, Identity, Result, WriteOptions};

impl<'a> CloneNode<'a> {
    /// Opens the loop of a command that waits.
    pub(super) fn open_waiting(
        repo: &Repo,
        context: &'a Context,
        options: &WriteOptions,
        plan: LoopOptions,
    ) -> Result<Self> {
        let repo = &backend::of(repo)?.for_waiting(repo);
        let mut node = Self::open(repo, context, options, plan)?;
        node.wait_mark = WaitMark::set(repo, context.clock.clone());
        // A watcher stands in only for syncs with the default remote. An observer has no name, and the
        // first sync reports any other failure.
        if !options.local
            && options.remote.is_none()
            && let Ok(identity) = Identity::resolve(repo, options)
        {
            node.name = Some(identity.member.clone());
            node.plan.own_watcher = Some(OwnWatcher::of(identity.member));
        }
        Ok(node)
    }

    /// The same as [`CloneNode::run`], but a result counts only after a sync of this command. So it
    /// is never older than the remote, however far the watcher has come.
    ///
    /// `after_tick` must bear being called again after it has returned a result.
    pub(super) fn run_and_confirm<T>(
        self,
        mut after_tick: impl FnMut(AfterTick<'_, 'a>) -> Result<ControlFlow<T>>,
    ) -> Result<T> {
        self.run(|step| {
            let node = step.member;
            let result = after_tick(AfterTick {
                member: &mut *node,
                ..step
            });
            let is_ending = !matches!(result, Ok(ControlFlow::Continue(())));
            match &mut node.plan.own_watcher {
                Some(watcher) if is_ending && watcher.last == Syncer::Watcher => {
                    watcher.is_passed_over = true;
                    node.plan.ticks_at_once = true;
                    Ok(ControlFlow::Continue(()))
                }
                _ => result,
            }
        })
    }
}

/// Runs `work`, and runs it again if the member of the working tree gets a new key meanwhile. `work`
/// gets the repository with the present settings, and the time that is spent.
pub(super) fn following_new_key<T>(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
    mut work: impl FnMut(&Repo, Duration) -> Result<T>,
) -> Result<T> {
    let started = context.clock.now();
    let names_signer = options.member.is_some() || options.key.is_some();
    let mut repo = repo.clone();
    let mut spent = Duration::ZERO;
    loop {
        let removal = match work(&repo, spent) {
            Err(error) if error.code == Code::MemberRemoved && !names_signer => error,
            result => return result,
        };
        let former = configured_member(&repo)?;
        // Her watcher may be joining too. The settings show whether either has succeeded.
        let _ = join_with_requested_key(&repo.with_present_settings(), context);
        repo = repo.with_present_settings();
        if configured_member(&repo)? == former {
            return Err(removal);
        }
        spent = time_between(started, context.clock.now());
    }
}
