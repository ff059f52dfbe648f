//! Keeps a panel from repeating a write to the forge at once.
//!
//! The reconciler plans an action until the forge shows its effect. If the forge refuses it, or
//! shows the effect late, each further attempt waits twice as long as the one before.

use std::time::Duration;

use super::reconciler::Action;
use crate::backoff::Backoff;
use crate::client::{Code, Error};

/// The longest pause before an action is tried again.
const LONGEST: Duration = Duration::from_secs(3600);

/// The planned actions that have been tried.
#[derive(Default)]
pub(super) struct Attempts(Vec<Attempt>);

struct Attempt {
    action: Action,
    backoff: Backoff,
    failure: Option<Error>,
}

impl Attempts {
    /// Records an attempt. `first` is the pause after the first one.
    pub fn record(&mut self, action: Action, failure: Option<Error>, now: i64, first: Duration) {
        let earlier = self.0.iter().position(|it| it.action == action);
        let mut backoff =
            earlier.map_or_else(Backoff::default, |at| self.0.swap_remove(at).backoff);
        backoff.fail(now, first, LONGEST);
        self.0.push(Attempt {
            action,
            backoff,
            failure,
        });
    }

    /// Forgets the actions that are no longer planned.
    pub fn keep(&mut self, planned: &[Action]) {
        self.0.retain(|it| planned.contains(&it.action));
    }

    /// Returns how long an action must still wait.
    pub fn pause_before(&self, action: &Action, now: i64) -> Duration {
        let attempt = self.0.iter().find(|it| it.action == *action);
        attempt.map_or(Duration::ZERO, |it| it.backoff.left(now))
    }

    /// Returns the failure of a status that the token may not post.
    pub fn denied_status(&self) -> Option<&Error> {
        self.0
            .iter()
            .filter(|it| matches!(it.action, Action::SetStatus(..)))
            .filter_map(|it| it.failure.as_ref())
            .find(|it| it.code == Code::AccessDenied)
    }

    /// Returns why planned actions have failed.
    pub fn failures(&self) -> impl Iterator<Item = &Error> {
        self.0.iter().filter_map(|it| it.failure.as_ref())
    }
}
