//! Limits how long a repository waits for a remote: by a deadline of the caller, and by the setting
//! `quorum.syncTimeout`.

use std::time::{Duration, Instant};

use super::configured::remote_label;
use crate::failpoint;
use crate::repo::process::time_limit::{Deadline, TimeLimit};
use crate::repo::{BadSetting, GitError, Repo, RepoError};

/// The setting for how long a remote may stay silent.
const SYNC_TIMEOUT: &str = "quorum.syncTimeout";

const DEFAULT_SYNC_TIMEOUT: Duration = Duration::from_secs(120);

/// The default for a listing of refs that is expected to be quick.
const QUICK_LISTING_TIMEOUT: Duration = Duration::from_secs(10);

impl Repo {
    /// Moves the deadline by the time that `wait` takes. The deadline is for the remote, which is not
    /// to blame for a busy lock.
    pub fn off_the_clock<T>(&self, wait: impl FnOnce() -> T) -> T {
        let started = Instant::now();
        let result = wait();
        if let Some(deadline) = &self.deadline {
            deadline.postpone(started.elapsed());
        }
        result
    }

    fn end(&self) -> Option<Instant> {
        self.deadline.as_ref().map(Deadline::end)
    }

    /// Returns the same repository, whose network processes and waits end at `deadline`. Replaces
    /// an earlier deadline.
    ///
    /// After the deadline no network process starts. Local work goes on.
    #[must_use]
    pub fn with_deadline(&self, deadline: Instant) -> Repo {
        Repo {
            deadline: Some(Deadline::at(deadline)),
            ..self.with_lock_deadline(deadline)
        }
    }

    /// Returns the same repository, in which waits for the key and for a shared fetch end at `deadline`.
    #[must_use]
    pub fn with_lock_deadline(&self, deadline: Instant) -> Repo {
        Repo {
            lock_deadline: Some(Deadline::at(deadline)),
            ..self.clone()
        }
    }

    pub fn lock_deadline(&self) -> Option<Instant> {
        self.lock_deadline.as_ref().map(Deadline::end)
    }

    /// Returns the same repository for a remote on this machine, which lists its refs at once if it
    /// works. Fetches and pushes keep their limit, because they wait for packing and for hooks.
    #[must_use]
    pub fn expecting_quick_listing(&self) -> Repo {
        Repo {
            expects_quick_listing: true,
            ..self.clone()
        }
    }

    /// Returns `wait`, or the time until the deadline if that is shorter.
    pub(crate) fn capped_wait(&self, wait: Duration) -> Duration {
        match self.end() {
            Some(deadline) => wait.min(deadline.saturating_duration_since(Instant::now())),
            None => wait,
        }
    }

    /// Sleeps before a retry, but not beyond the deadline.
    pub fn pause(&self, pause: Duration) {
        std::thread::sleep(self.capped_wait(pause));
    }

    /// Returns the limits for a git process that talks to a remote.
    pub(in crate::repo) fn time_limit(&self, remote: &str) -> Result<TimeLimit, RepoError> {
        self.time_limit_or(remote, DEFAULT_SYNC_TIMEOUT)
    }

    /// Returns the limits for a git process that only lists the refs of a remote.
    pub(super) fn listing_limit(&self, remote: &str) -> Result<TimeLimit, RepoError> {
        if self.expects_quick_listing {
            return self.time_limit_or(remote, failpoint::deadline(QUICK_LISTING_TIMEOUT));
        }
        self.time_limit(remote)
    }

    /// `default` is the longest silence if no setting names one.
    fn time_limit_or(&self, remote: &str, default: Duration) -> Result<TimeLimit, RepoError> {
        let silence = match self.config(SYNC_TIMEOUT)? {
            Some(text) => parse_timeout(&text).ok_or_else(|| GitError::Setting {
                setting: BadSetting::Key(SYNC_TIMEOUT.to_owned()),
                message: format!("{SYNC_TIMEOUT} is {text:?}, which is not a number of seconds"),
            })?,
            None => default,
        };
        Ok(TimeLimit {
            remote: remote_label(remote),
            deadline: self.end(),
            silence: (!silence.is_zero()).then_some(silence),
        })
    }
}

/// Parses `90`, `90s` or `500ms`. Returns `None` for every other form.
fn parse_timeout(text: &str) -> Option<Duration> {
    let (digits, unit) = match text.strip_suffix("ms") {
        Some(digits) => (digits, Duration::from_millis(1)),
        None => (
            text.strip_suffix('s').unwrap_or(text),
            Duration::from_secs(1),
        ),
    };
    unit.checked_mul(digits.parse().ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::{Sandbox, executable};
    use crate::repo::{BranchPush, Expect, RefPush, Timeout, TransportError};

    /// Far more than a deadline takes on a busy machine, and less than the remote stays silent.
    const LONG: Duration = Duration::from_secs(50);

    #[test]
    fn a_timeout_is_given_in_seconds_or_milliseconds() {
        for (text, millis) in [("90", 90_000), ("2s", 2000), ("500ms", 500), ("0", 0)] {
            assert_eq!(parse_timeout(text), Some(Duration::from_millis(millis)));
        }
        for text in ["", "-1", "1.5", "5m", "18446744073709551615"] {
            assert_eq!(parse_timeout(text), None, "{text}");
        }
    }

    #[test]
    fn only_a_quick_listing_has_the_short_limit_and_the_setting_replaces_it() {
        let sandbox = Sandbox::new();
        let usual = sandbox.with_worktree("here");
        let quick = usual.expecting_quick_listing();
        let seconds = |limit: Result<TimeLimit, _>| limit.unwrap().silence.unwrap().as_secs();
        assert_eq!(seconds(usual.listing_limit("origin")), 120);
        assert_eq!(seconds(quick.time_limit("origin")), 120);
        assert_eq!(seconds(quick.listing_limit("origin")), 10);
        quick.set_config(SYNC_TIMEOUT, "60").unwrap();
        assert_eq!(seconds(quick.listing_limit("origin")), 60);
    }

    #[test]
    fn the_time_of_each_hook_moves_the_deadline_of_all_copies() {
        const SLEEP: Duration = Duration::from_millis(200);
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("here");
        repo.set_config("remote.origin.url", "../there").unwrap();
        let hooks = repo.git_dir().join("hooks");
        std::fs::create_dir_all(&hooks).unwrap();
        for name in ["pre-push", "commit-msg"] {
            std::fs::write(hooks.join(name), "#!/bin/sh\nsleep 0.2\n").unwrap();
            executable(&hooks.join(name));
        }
        let commit = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let deadline = Instant::now();
        let limited = repo.with_deadline(deadline);
        let copy = limited.clone();
        let refusal = limited.refusal_of_push(&BranchPush {
            remote: "origin",
            source: "refs/heads/a",
            commit,
            branch: "refs/heads/a",
        });
        assert_eq!(refusal.unwrap(), None);
        let after_push = copy.end().unwrap();
        assert!(after_push >= deadline + SLEEP);
        limited.message_after_hooks("Title\n").unwrap().unwrap();
        assert!(copy.end().unwrap() >= after_push + SLEEP);
    }

    #[test]
    fn a_listing_a_fetch_and_a_push_end_at_the_deadline() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("here");
        sandbox.bare("there");
        repo.set_config("remote.origin.url", "../there").unwrap();
        for key in ["remote.origin.uploadpack", "remote.origin.receivepack"] {
            repo.set_config(key, "sleep 60; :").unwrap();
        }
        let push = [RefPush {
            name: "refs/heads/a".to_owned(),
            old: Expect::Any,
            new: Some(sandbox.commit_text(&repo, &[], &[("f", "1")])),
            rewrite: false,
        }];
        let start = Instant::now();
        let soon = || repo.with_deadline(Instant::now() + Duration::from_millis(200));
        for error in [
            soon().ls_remote("origin", &[]).unwrap_err(),
            soon().fetch("origin", &["a:b".into()]).unwrap_err(),
            soon().push("origin", &push, true).unwrap_err(),
        ] {
            let TransportError::Other(RepoError::Git(GitError::TimedOut { timeout, .. })) = error
            else {
                panic!("{error}");
            };
            assert_eq!(timeout, Timeout::Deadline);
        }
        soon().pause(LONG);
        assert!(start.elapsed() < LONG);
    }
}
