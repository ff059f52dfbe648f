//! Says what to do about CI that has not started.

use std::time::Duration;

use git_quorum_forge_ci::workflows::{Basis, Expectation};

use super::input::Input;
use super::settings_steps;

/// After how long a run that has not started is named with the cure.
const START_TIMEOUT: Duration = Duration::from_secs(300);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Cure {
    /// Nothing is awaited, and nothing has succeeded.
    AnyRun,
    RunOf(String, Basis),
}

impl Cure {
    /// Returns `None` while CI may still come by itself.
    pub(crate) fn of(
        expectation: &Expectation,
        missing: &[String],
        awaits_any: bool,
        quiet_for: Duration,
    ) -> Option<Self> {
        let mut bases = expectation
            .awaited
            .iter()
            .filter(|(name, _)| missing.contains(name));
        let unreadable = bases
            .clone()
            .find(|(_, it)| matches!(it, Basis::Unreadable(_)));
        let (name, basis) = match unreadable {
            Some(first) => first,
            None if quiet_for < START_TIMEOUT => return None,
            None if !awaits_any => return Some(Self::AnyRun),
            None => bases.next()?,
        };
        Some(Self::RunOf(name.clone(), basis.clone()))
    }

    /// The result can hold untrusted text.
    pub(crate) fn text(&self, input: &Input<'_>) -> String {
        let mut text = match self {
            Self::AnyRun => format!(
                "No CI has succeeded for this commit. Push a commit that starts it. If the project \
                 has no CI, the owner can {}.",
                settings_steps::expect_no_ci(input)
            ),
            Self::RunOf(name, basis) => format!(
                "{name} has not started. {} {}",
                advice_on(basis),
                way_to_ignore(input, name)
            ),
        };
        if input.has_peers() {
            text += " CI must not use the account of a machine, whose passes do not count.";
        }
        text
    }
}

fn advice_on(basis: &Basis) -> &str {
    match basis {
        Basis::Unreadable(text) => text,
        Basis::Trigger => {
            "Check that the workflow is enabled and valid, that the request has no conflict, and \
             that the commit's message does not skip CI. Then push again."
        }
        Basis::PathsOfPush => {
            "It runs only if the last push changes one of its paths. Give it the trigger \
             `pull_request`."
        }
        Basis::NewOnTarget => {
            "Its triggers are newer than this branch, so update the branch from its target."
        }
        Basis::NameOnly => "Start it, if it still exists.",
    }
}

pub(super) fn way_to_ignore(input: &Input<'_>, name: &str) -> String {
    let step = settings_steps::ignore_ci(input, name);
    format!("If no request needs it, the owner can {step}.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_run_gets_its_cure_after_five_minutes_and_a_broken_file_at_once() {
        let names = ["a.yml".to_owned(), "b.yml".to_owned()];
        let bases = [Basis::NewOnTarget, Basis::Unreadable(String::new())];
        let expectation = Expectation {
            awaited: names.iter().cloned().zip(bases.clone()).collect(),
            ..Expectation::default()
        };
        let after = |seconds, missing: &[String], awaits_any| {
            Cure::of(
                &expectation,
                missing,
                awaits_any,
                Duration::from_secs(seconds),
            )
        };
        let run_of = |index: usize| Some(Cure::RunOf(names[index].clone(), bases[index].clone()));
        assert_eq!(after(0, &names, true), run_of(1));
        assert_eq!(after(299, &names[..1], true), None);
        assert_eq!(after(300, &names[..1], true), run_of(0));
        assert_eq!(after(300, &[], true), None, "it is running");
        assert_eq!(after(299, &[], false), None);
        assert_eq!(after(300, &[], false), Some(Cure::AnyRun));
    }
}
