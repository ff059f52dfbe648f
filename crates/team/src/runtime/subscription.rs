//! Waits for news on one request to the user's service (ADR 0035).
//!
//! The service has a *stamp* for the ledger and one for each change. It holds a request while the stamp
//! is the one that the client has seen. A new stamp only says that a fetch is worthwhile.
//!
//! A waiter also fetches once a minute, and when its time is over. So a wrong stamp costs only a
//! fetch, or a minute.

use std::task::Poll;
use std::time::{Duration, Instant};

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{HeldRequest, Repo};

/// The header of the request. Its value is the last stamp, and then the change if there is one.
pub const WAIT_HEADER: &str = "quorum-wait";

/// The response has one ref, whose name is this prefix and the present stamp.
pub const STAMP_PREFIX: &str = "refs/quorum-stamp/";

/// The stamp of a change that needs nothing from its author. Clients begin with it.
pub const FIRST_STAMP: &str = "0-0";

/// The time from one request to the next if they fail, or end without news.
const POLL: Duration = Duration::from_secs(2);

/// The requests of one waiting command.
pub(super) struct Subscription {
    change: Option<EntryId>,
    stamp: String,
    request: Option<HeldRequest>,
    not_before: Instant,
}

impl Subscription {
    pub(crate) fn new() -> Self {
        Self {
            change: None,
            stamp: FIRST_STAMP.to_owned(),
            request: None,
            not_before: Instant::now(),
        }
    }

    /// Asks only for news about one change from now on. `None` asks for every entry.
    pub(crate) fn follow(&mut self, change: Option<EntryId>) {
        if self.change != change {
            *self = Self::new();
            self.change = change;
        }
    }

    /// Keeps a request open, and returns whether a fetch is due. Never blocks.
    pub(crate) fn poll(&mut self, repo: &Repo, remote: &str) -> bool {
        let response = match &mut self.request {
            Some(request) => request.response(),
            None if Instant::now() < self.not_before => Poll::Pending,
            None => {
                self.not_before = Instant::now() + POLL;
                // The fetch reports why Git cannot start.
                self.request = repo
                    .start_request(remote, &self.header(), &format!("{STAMP_PREFIX}*"))
                    .ok();
                return self.request.is_none();
            }
        };
        let Poll::Ready(response) = response else {
            return false;
        };
        self.request = None;
        let mut names = response.iter().flat_map(|refs| refs.keys());
        let Some(stamp) = names.find_map(|name| name.strip_prefix(STAMP_PREFIX)) else {
            // The fetch reports what is wrong.
            return true;
        };
        if stamp == self.stamp {
            return false;
        }
        stamp.clone_into(&mut self.stamp);
        self.not_before = Instant::now();
        true
    }

    fn header(&self) -> String {
        match self.change {
            Some(change) => format!("{WAIT_HEADER}: {} {change}", self.stamp),
            None => format!("{WAIT_HEADER}: {}", self.stamp),
        }
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_repository::repo::testing::Sandbox;

    use super::*;

    /// Sends one request, and returns whether a fetch is due after it.
    fn ask(subscription: &mut Subscription, repo: &Repo) -> bool {
        subscription.not_before = Instant::now();
        loop {
            let is_due = subscription.poll(repo, "origin");
            if subscription.request.is_none() {
                return is_due;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }

    #[test]
    fn only_the_known_stamp_spares_a_fetch() {
        let sandbox = Sandbox::new();
        let here = sandbox.bare("here");
        here.set_config("remote.origin.url", "../there").unwrap();
        let mut subscription = Subscription::new();
        assert!(ask(&mut subscription, &here), "the request fails");

        let there = sandbox.bare("there");
        let commit = sandbox.commit_text(&there, &[], &[]).to_string();
        let stamp = format!("{STAMP_PREFIX}7-0");
        sandbox.git(there.git_dir(), &["update-ref", &stamp, &commit]);
        assert!(ask(&mut subscription, &here));
        assert!(!ask(&mut subscription, &here));

        sandbox.git(there.git_dir(), &["update-ref", "-d", &stamp]);
        assert!(ask(&mut subscription, &here));
    }
}
