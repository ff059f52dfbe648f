//! Hands an exempt change to its approvers as soon as a tester knows that it needs them
//! (`ledger-spec/trust.md`, "Doubts").

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Statement;
use git_quorum_repository::hint::Hint;

use super::services::Services;
use crate::changes::messages::notice_format::Notice;
use crate::changes::reviewing::doubts::doubts_to_sign;
use crate::changes::versions::open::can_go_on;
use crate::session::test_settings::{WatcherTests, tests_unapproved_here};
use crate::{Code, Error, Result, Session};

/// Why an exempt change needs approvals if its tester runs only approved code.
const TESTS_WAIT: &str = "its tests run only after an approval here";

/// Returns the open changes that would land without an approval after a check of this member.
pub(super) fn exempt_changes(
    tally: &Tally,
    charter: &Charter,
    tester: &MemberName,
) -> Vec<EntryId> {
    let mut checks = charter.rules().checks.iter();
    if charter.trust().is_empty()
        || !checks.any(|check| {
            charter
                .holders_of(check)
                .any(|holder| holder.name == *tester)
        })
    {
        return Vec::new();
    }
    let mut versions = Vec::from_iter(tally.unsettled().map(|proposal| proposal.id));
    versions.retain(|id| {
        tally.parts(*id).is_empty() && tally.relies_on_trust(*id) && can_go_on(tally, *id)
    });
    versions.sort_by_key(|id| tally.first_version(*id));
    versions.dedup_by_key(|id| tally.first_version(*id));
    versions
}

/// The changes in whose files a tester has found no reason to doubt.
#[derive(Default)]
pub(super) struct Examined(BTreeSet<EntryId>);

impl Examined {
    /// Returns the doubts about these changes. `waits` says whether the tests of one wait for approvals.
    pub(super) fn doubts(
        &mut self,
        session: &Session,
        changes: &[EntryId],
        waits: impl Fn(EntryId) -> bool,
    ) -> Vec<Statement> {
        let tally = &session.loaded.tally;
        self.0.retain(|id| changes.contains(id));
        let mut notices = Vec::new();
        for &id in changes {
            let first = tally.first_version(id);
            if waits(first) {
                notices.push(Notice::NeedsApproval(TESTS_WAIT).on(first));
            } else if !self.0.contains(&id)
                // Missing objects may yet arrive, and no pass is signed without this search.
                && let Ok(found) = doubts_to_sign(session, id)
            {
                if found.is_empty() {
                    self.0.insert(id);
                }
                notices.extend(found);
            }
        }
        notices
    }
}

/// Fails if this clone knows that a check would wait for an approval, so that trust would spare nobody.
pub fn check_tests_run_early(session: &Session) -> Result<()> {
    let (_, charter) = session.charter()?;
    for check in &charter.rules().checks {
        let name = &check.name;
        let mut testers = charter.holders_of(check).map(|tester| &tester.name);
        let cause = if charter.ci_of(name).is_some() {
            "runs on the forge's CI"
        } else if Services::are_needed(&session.repo, name)? {
            "needs a service of this machine, such as a database"
        } else if testers.any(|tester| {
            WatcherTests::read(&session.repo, tester).is_some()
                && !tests_unapproved_here(&session.repo, tester)
        }) {
            "gets variables that may be secrets, or runs without full confinement"
        } else {
            continue;
        };
        let message = format!(
            "The check {name} {cause}. Only code that a person has approved may run so, and trust \
             would spare no approval. Nothing was signed."
        );
        let hint = Hint::after("to see how the tests run here", "git quorum doctor");
        return Err(Error::new(Code::BadCharter, message).hint(hint));
    }
    Ok(())
}
