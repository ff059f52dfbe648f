//! When the run of a check is still due. `watch --checks` and panels share this rule, and both get
//! the checks to start from [`Tally::due_checks`].

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};

use crate::changes::checks::retry::requested_runs;

/// One member's run of a check on a proposal.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct CheckId {
    pub proposal: EntryId,
    pub check: MemberName,
    pub member: MemberName,
    /// The head of a pull request on which it runs. `None` in direct mode.
    pub head: Option<Oid>,
    /// Whether it is the one more run that the author has asked for.
    pub is_retry: bool,
    /// Another charter may name another command.
    charter: EntryId,
}

impl CheckId {
    /// Names a run under the charter in force.
    pub fn new(tally: &Tally, proposal: EntryId, check: &MemberName, member: &MemberName) -> Self {
        Self {
            proposal,
            check: check.clone(),
            member: member.clone(),
            head: None,
            is_retry: is_retry_due(tally, proposal, check, member),
            charter: tally.charter_in_force(),
        }
    }

    /// Returns whether the report of this run can still matter, if its proposal is open.
    pub fn is_wanted(&self, tally: &Tally) -> bool {
        let is_reported = match self.head {
            _ if self.is_retry => !is_retry_due(tally, self.proposal, &self.check, &self.member),
            Some(head) => {
                tally.last_reported_head(self.proposal, &self.check, &self.member) == Some(head)
            }
            None => has_reported(tally, self.proposal, &self.check, &self.member),
        };
        self.charter == tally.charter_in_force() && !is_reported
    }
}

fn is_retry_due(tally: &Tally, version: EntryId, check: &MemberName, tester: &MemberName) -> bool {
    let mut due = requested_runs(tally, version).into_iter();
    due.any(|it| it.version == version && it.check == *check && it.tester == *tester)
}

/// Returns whether the ledger has a member's report, and asks for no other. A new charter ends a
/// pass, so a report alone does not show that.
pub fn has_reported(
    tally: &Tally,
    proposal: EntryId,
    check: &MemberName,
    member: &MemberName,
) -> bool {
    let mut results = tally.check_results(proposal).into_iter();
    if !results.any(|it| it.check == *check && it.member == *member) {
        return false;
    }
    tally.report(proposal).is_none_or(|report| {
        let mut due = tally.due_checks(&report).into_iter();
        !due.any(|it| it.name == *check && it.holders.contains(member))
    })
}
