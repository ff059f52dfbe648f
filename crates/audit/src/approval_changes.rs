//! Compares the approval rules of two charters (`ledger-spec/accounts.md`, section 8).

use git_quorum_core::charter::{ApprovalThreshold, Charter, Member};
use git_quorum_repository::wording::required_approvers;

use super::people_changes::{former_name, is_person};

/// What an approval rule is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Approved {
    Changes,
    Charters,
}

/// An approval rule that asks for fewer or other members than under the charter before.
#[derive(Debug, Clone)]
pub struct ApprovalChange {
    pub subject: Approved,
    /// Who had to approve, in words.
    pub old: String,
    /// Who must approve now, in words.
    pub new: String,
    /// Whether it is easier to meet. Otherwise it only follows the people of the team.
    pub is_lower: bool,
}

impl Approved {
    fn threshold(self, charter: &Charter) -> ApprovalThreshold<'_> {
        match self {
            Self::Changes => charter.approval_of_changes(),
            Self::Charters => charter.approval_of_charters(),
        }
    }
}

/// Leaves out a rule that is the quorum in both charters.
pub(super) fn approval_changes(before: &Charter, after: &Charter) -> Vec<ApprovalChange> {
    let mut changes = Vec::new();
    for subject in [Approved::Changes, Approved::Charters] {
        let old = subject.threshold(before);
        let new = subject.threshold(after);
        if old.is_quorum() && new.is_quorum() {
            continue;
        }
        let mut newcomers = Vec::from_iter(new.holders());
        newcomers.retain(|it| is_newcomer(it, old, before, after));
        if is_for_voters(old) && is_for_voters(new) {
            newcomers.clear();
        }
        let needs_fewer = new.needed() < old.needed() || others_needed(new) < others_needed(old);
        let follows_departure = subject == Approved::Charters
            && !old.is_quorum()
            && domains(new) + old.needed() <= domains(old) + new.needed()
            && new.needed() >= before.approval_of_changes().needed();
        let is_lower =
            (needs_fewer && !follows_departure) || !newcomers.iter().copied().all(is_person);
        // Where only people held the rule, their consent judges a newcomer.
        let passes_to_people = !newcomers.is_empty() && !old.holders().all(is_person);
        if is_lower || needs_fewer || passes_to_people {
            changes.push(ApprovalChange {
                subject,
                old: required_approvers(old),
                new: required_approvers(new),
                is_lower,
            });
        }
    }
    changes
}

/// A holder's new key makes no newcomer.
fn is_newcomer(
    member: &Member,
    old: ApprovalThreshold<'_>,
    before: &Charter,
    after: &Charter,
) -> bool {
    !old.has_holder(former_name(before, after, &member.name).unwrap_or(&member.name))
}

fn is_for_voters(threshold: ApprovalThreshold<'_>) -> bool {
    threshold.rule().is_none_or(|it| it.by.is_none())
}

/// Returns how many approvals a holder needs for her own proposal.
fn others_needed(threshold: ApprovalThreshold<'_>) -> usize {
    let own = usize::from(!threshold.leaves_out_author());
    threshold.needed().saturating_sub(own)
}

fn domains(threshold: ApprovalThreshold<'_>) -> usize {
    threshold.weight(threshold.holders().map(|it| &it.name))
}
