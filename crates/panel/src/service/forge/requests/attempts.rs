//! Keeps a panel from repeating a write to the forge at once.
//!
//! The reconciler plans an action until the forge shows its effect. If the forge refuses it, or
//! shows the effect late, each further attempt waits twice as long as the one before.

use std::time::Duration;

use git_quorum_repository::backoff::Backoff;
use git_quorum_team::{Code, Error};

use super::reconciler::Action;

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
    pub(crate) fn record(
        &mut self,
        action: Action,
        failure: Option<Error>,
        now: i64,
        first: Duration,
    ) {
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
    pub(crate) fn keep(&mut self, planned: &[Action]) {
        self.0.retain(|it| planned.contains(&it.action));
    }

    /// Returns how long an action must still wait.
    pub(crate) fn pause_before(&self, action: &Action, now: i64) -> Duration {
        let attempt = self.0.iter().find(|it| it.action == *action);
        attempt.map_or(Duration::ZERO, |it| it.backoff.left(now))
    }

    /// Returns the failure of a status that the token may not post. GitHub can answer 404 in
    /// place of 403.
    pub(crate) fn denied_status(&self) -> Option<&Error> {
        self.0
            .iter()
            .filter(|it| matches!(it.action, Action::SetStatus(..)))
            .filter_map(|it| it.failure.as_ref())
            .find(|it| matches!(it.code, Code::AccessDenied | Code::NoRemoteRepository))
    }

    /// Returns why planned actions have failed.
    pub(crate) fn failures(&self) -> impl Iterator<Item = &Error> {
        self.0.iter().filter_map(|it| it.failure.as_ref())
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_core::id::Oid;
    use git_quorum_forge::{CheckState, Error as ApiError, Status};

    use super::super::failures::failed_call;
    use super::*;

    #[test]
    fn a_status_is_denied_by_a_404_but_not_by_a_server_error() {
        let status = Status {
            context: String::new(),
            state: CheckState::Pending,
            description: String::new(),
            url: None,
        };
        let action = Action::SetStatus(Oid::new([1; 20]), status);
        let bad_gateway = ApiError::Server {
            status: 502,
            message: String::new(),
        };
        for (error, is_denied) in [(ApiError::NotFound, true), (bad_gateway, false)] {
            let mut attempts = Attempts::default();
            attempts.record(
                action.clone(),
                Some(failed_call("post", &error)),
                0,
                LONGEST,
            );
            assert_eq!(attempts.denied_status().is_some(), is_denied);
        }
    }
}
