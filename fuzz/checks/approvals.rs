//! The approval rules of format version 5, for the targets `charter` and `lanes`.

use std::collections::BTreeSet;

use git_quorum_core::charter::{Approval, ApprovalRule, Charter, Holders, Member};
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::{Statement, Verdict};

/// Checks that the rules of an accepted charter can be met, whoever the author is.
pub fn check_charter(charter: &Charter) {
    let approval = &charter.policy().approval;
    if !charter.version().has_approval || !charter.forge().branches.is_empty() {
        assert_eq!(*approval, Approval::default());
    }
    assert!(approval.charter.as_ref().is_none_or(|it| !it.not_author));
    for rule in approval.changes.iter().chain(&approval.charter) {
        let holds = |member: &&Member| match &rule.by {
            Some(holders) => holders.include(member),
            None => member.vote,
        };
        for author in charter.members() {
            let holders = charter.members().iter().filter(holds);
            let mut domains = BTreeSet::from_iter(holders.map(|it| &it.domain));
            if rule.not_author {
                domains.remove(&author.domain);
            }
            assert!((1..=domains.len()).contains(&rule.count), "{rule:?}");
        }
    }
}

/// Returns a charter of version 3 or 4 in version 5. `choice` is 0 for the quorum, 1 or 2 for so many
/// voters, and 3 for the last member. Returns `None` if the rule cannot be met.
pub fn with_rules(mut charter: Charter, choice: u8) -> Option<Charter> {
    while !charter.version().has_approval {
        charter = charter.next_upgrade()?;
    }
    let (by, count) = match choice {
        0 => return Some(charter),
        1 | 2 => (None, usize::from(choice)),
        _ => (
            Some(Holders::Member(charter.members().last()?.name.clone())),
            1,
        ),
    };
    let not_author = by.is_none() && charter.voters().count() > count;
    let mut policy = charter.policy().clone();
    policy.approval = Approval::new(
        Some(ApprovalRule::new(by.clone(), count, not_author)),
        Some(ApprovalRule::new(by, count, false)),
    );
    charter.with_policy(policy).ok()
}

/// Checks that each decision has an override, or approvals by enough holders of some charter of its
/// lineage. This holds however many members lie.
pub fn check_decisions(tally: &Tally) {
    for decision in tally.proposals().filter_map(|it| tally.decision(it.id)) {
        let first = tally.first_version(decision.proposal);
        let (mut approvers, mut is_overridden) = (BTreeSet::new(), false);
        for (_, entry) in tally.dag().entries() {
            let is_about_it = |it: &&Statement| {
                it.proposal()
                    .is_some_and(|id| tally.first_version(id) == first)
            };
            for statement in entry.statements.iter().filter(is_about_it) {
                is_overridden |= matches!(statement, Statement::Override(_));
                if matches!(statement, Statement::Review(it) if it.verdict == Verdict::Approve) {
                    approvers.insert(&entry.member);
                }
            }
        }
        let lineage = tally.dag().lineage(decision.charter);
        let mut thresholds = lineage.filter_map(|(id, _)| tally.approval_threshold(id, first));
        assert!(
            is_overridden || thresholds.any(|it| it.is_met_by(approvers.iter().copied())),
            "a decision lacks its approvals"
        );
    }
}
