//! What the user reads about a trial that has passed, in a team and under a panel.

use super::summary::{Shown, Summary};
use crate::session::settings_record::NEED_SERVICE_KEY;

/// What a trial has found out.
#[derive(Debug, Default)]
pub struct PassedTrial {
    summary: Option<Summary>,
    pub(super) early: EarlyRun,
}

/// How a run before the approvals compares with one after them.
#[derive(Debug, Default)]
pub(super) enum EarlyRun {
    /// Nothing shows a difference.
    #[default]
    Same,
    HidesSkips,
    Counts(Summary),
    PrintsOtherLines,
    /// Two runs with open ports differ too.
    Varies,
    Fails,
}

impl EarlyRun {
    pub(super) fn of_one_run(shown: &Shown) -> Self {
        if shown.hides_skips {
            Self::HidesSkips
        } else {
            Self::Same
        }
    }

    /// Describes a run with closed ports that differs. `None` stands for one that has failed.
    pub(super) fn of_other_run(closed: Option<&Shown>) -> Self {
        match closed.map(|shown| shown.summary) {
            Some(Some(summary)) => Self::Counts(summary),
            Some(None) => Self::PrintsOtherLines,
            None => Self::Fails,
        }
    }
}

impl PassedTrial {
    pub(super) fn of(shown: &Shown) -> Self {
        Self {
            summary: shown.summary,
            early: EarlyRun::Same,
        }
    }

    /// Returns the counts of the tests, and what the user must know about services. Empty if the trial
    /// has only passed.
    pub fn sentences(&self) -> Vec<String> {
        let mut sentences =
            Vec::from_iter(self.summary.map(|summary| format!("Tests: {summary}.")));
        let closed = "The tests need a service of this machine. With its ports closed,";
        let finding = match self.early {
            EarlyRun::Same => return sentences,
            EarlyRun::HidesSkips => {
                "The output does not say which tests were skipped, as that of `go \
                                     test -v` does, so they may need a service of this machine."
                    .to_owned()
            }
            EarlyRun::Varies => String::from(
                "The output has no counts of tests, and differs from run to run. So the trial \
                 cannot tell whether they need a service of this machine.",
            ),
            EarlyRun::Counts(summary) => format!("{closed} they end with {summary}."),
            EarlyRun::PrintsOtherLines => format!("{closed} they print other lines."),
            EarlyRun::Fails => format!("{closed} they fail."),
        };
        sentences.push(format!(
            "{finding} Only approved changes reach those ports, so the pass that lands comes from a run \
             after the approvals. If the tests need no service: git config {NEED_SERVICE_KEY} false"
        ));
        sentences
    }
}
