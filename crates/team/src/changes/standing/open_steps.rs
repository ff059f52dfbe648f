//! The reviews and checks that the rules still ask for.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;

use super::status::Status;
use super::turn::{Due, Duty};

/// The open steps of a proposal that are not satisfied.
#[derive(Debug, Clone, Default)]
pub struct OpenSteps {
    /// The members whose review is due. Leaves out those that rejected or abstained.
    pub reviewers: BTreeSet<MemberName>,
    /// The checks that are due.
    pub checks: Vec<OpenCheck>,
}

/// A check that is due.
#[derive(Debug, Clone)]
pub struct OpenCheck {
    /// The name of the check.
    pub name: MemberName,
    /// The members that can report it. Leaves out those that reported a failure.
    pub reporters: BTreeSet<MemberName>,
    /// Whether the charter names its command.
    pub has_command: bool,
}

impl OpenSteps {
    pub(crate) fn of(status: &Status) -> Self {
        let mut checks = Vec::new();
        for dues in status.dues.chunk_by(|a, b| a.duty == b.duty) {
            if let Some(Due {
                duty: Duty::Check { name, has_command },
                ..
            }) = dues.first()
            {
                checks.push(OpenCheck {
                    name: name.clone(),
                    reporters: dues.iter().map(|due| due.member.clone()).collect(),
                    has_command: *has_command,
                });
            }
        }
        let reviewers = status.due_from(&Duty::Review).cloned().collect();
        Self { reviewers, checks }
    }

    /// Returns the checks that are due from a member.
    pub(crate) fn checks_of(&self, member: &MemberName) -> impl Iterator<Item = &OpenCheck> {
        self.checks
            .iter()
            .filter(move |check| check.reporters.contains(member))
    }
}
