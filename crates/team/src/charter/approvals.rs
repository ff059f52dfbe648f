//! What `--approvals` writes into a charter, and what such a team must know
//! (`ledger-spec/approvals.md`, "The table for approvers").

use std::collections::BTreeSet;
use std::str::FromStr;

use git_quorum_core::charter::{Approval, ApprovalRule, Charter, Holders, Member, limits};
use git_quorum_repository::wording::{counted, with_and};

use crate::approver::APPROVER;

/// How many approvals a change needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Approvals {
    /// Those of a quorum of the voters.
    Quorum,
    /// This many: of approvers if the team has some, and otherwise of voters.
    Count(usize),
}

impl FromStr for Approvals {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.parse() {
            Ok(count @ 1..=limits::MEMBERS) => Ok(Self::Count(count)),
            _ if text == "quorum" => Ok(Self::Quorum),
            _ => Err(format!(
                "write a number from 1 to {}, or `quorum`",
                limits::MEMBERS
            )),
        }
    }
}

impl Approvals {
    /// Returns the number for which the table gives the rules of a charter. `None` if it has the
    /// quorum, or rules of its own.
    pub(super) fn of(charter: &Charter) -> Option<Self> {
        let approval = &charter.policy().approval;
        let count = Self::Count(approval.changes.as_ref()?.count);
        (count.rules_for(charter.members()) == *approval).then_some(count)
    }

    /// Returns the rules for a team of these members. A charter refuses them if too few can approve.
    pub(super) fn rules_for(self, members: &[Member]) -> Approval {
        let Self::Count(count) = self else {
            return Approval::default();
        };
        let mut roles = members.iter().flat_map(|it| &it.roles);
        let Some(role) = roles.find(|it| it.as_str() == APPROVER) else {
            return Approval::new(Some(ApprovalRule::new(None, count, true)), None);
        };
        let by = Holders::Role(role.clone());
        let holders = members.iter().filter(|it| by.include(it));
        let approvers = BTreeSet::from_iter(holders.map(|it| &it.domain)).len();
        let for_charter = if approvers > count + 1 {
            count + 1
        } else {
            count
        };
        Approval::new(
            Some(ApprovalRule::new(
                Some(by.clone()),
                count,
                approvers > count,
            )),
            Some(ApprovalRule::new(Some(by), for_charter, false)),
        )
    }
}

/// Returns whether approvers take the place of the quorum for changes.
pub(super) fn is_by_approvers(approval: &Approval) -> bool {
    let by = approval.changes.as_ref().and_then(|it| it.by.as_ref());
    matches!(by, Some(Holders::Role(role)) if role.as_str() == APPROVER)
}

/// Says what a team with approval rules trusts. Empty if a quorum must approve everything.
pub(super) fn limits_of_rules(charter: &Charter) -> Vec<String> {
    let mut limits = Vec::new();
    if charter.policy().approval.is_quorum() {
        return limits;
    }
    let changes = charter.approval_of_changes();
    let charters = charter.approval_of_charters();
    let holders = Vec::from_iter(charters.holders().map(|it| &it.name));
    if charters.is_quorum() {
        limits.push(format!(
            "{} can land whatever another member proposes, however many voters are honest. A quorum \
             of the voters can change every rule.",
            counted(changes.needed(), "faulty reviewer")
        ));
    } else if charters.weight(holders.iter().copied()) == charters.needed() {
        limits.push(format!(
            "Nothing changes without {}. So a holiday stops everything, and a lost key means a \
             recovery with a new ledger. One more approver ends that.",
            with_and(holders)
        ));
    } else {
        limits.push(format!(
            "Any {} of {} can change every rule. That is how you replace a lost key, and it is also \
             what a thief needs.",
            charters.needed(),
            with_and(holders)
        ));
    }
    if let [voter] = Vec::from_iter(charter.voters()).as_slice() {
        limits.push(format!(
            "{} is the only voter, so back up its key. Without it, the team needs a new ledger.",
            voter.name
        ));
    }
    limits
}
