//! The oracle's reading of `ledger-spec/approvals.md`, and the search for a decision that breaks the
//! promise of its section 3.

use std::collections::BTreeSet;

use git_quorum_core::charter::{ApprovalRule, MemberName};
use git_quorum_core::consensus::{Slot, Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Statement;

use super::{Oracle, Place, decisions};

impl Oracle {
    /// Returns the rule that a charter has for a proposal. `None` is the quorum.
    pub(super) fn rule(&self, charter: EntryId, proposal: EntryId) -> Option<&ApprovalRule> {
        let approval = &self.charter(charter).policy().approval;
        if self.is_charter(proposal) {
            approval.charter.as_ref()
        } else {
            approval.changes.as_ref()
        }
    }

    pub(super) fn is_charter(&self, proposal: EntryId) -> bool {
        matches!(self.statement((proposal, 0)), Statement::ProposeCharter(_))
    }

    pub(super) fn holds_rule(&self, m: &MemberName, charter: EntryId, proposal: EntryId) -> bool {
        match self.rule(charter, proposal).and_then(|it| it.by.as_ref()) {
            Some(by) => self.is_among(m, charter, by),
            None => self.charter(charter).votes(m),
        }
    }

    /// Returns whether the member's approval counts for the rule.
    pub(super) fn is_elector(&self, m: &MemberName, charter: EntryId, proposal: EntryId) -> bool {
        let leaves_out_author = match self.rule(charter, proposal) {
            Some(rule) => rule.not_author,
            None => !self.charter(charter).rules().own_approval_counts,
        };
        self.holds_rule(m, charter, proposal)
            && !(leaves_out_author && self.domain(m, charter) == self.author_domain(proposal))
    }

    /// Returns the members whose known approvals count for the rule.
    pub(super) fn electors(
        &self,
        charter: EntryId,
        proposal: EntryId,
        known: &BTreeSet<Place>,
    ) -> BTreeSet<MemberName> {
        let approvals = match self.rule(charter, proposal) {
            Some(rule) if rule.not_author => {
                let heard = self.without_earlier_authors(charter, proposal, known);
                self.approvals(charter, proposal, &heard)
            }
            _ => self.approvals(charter, proposal, known),
        };
        approvals
            .into_iter()
            .filter(|(member, under)| self.holds_rule(member, *under, proposal))
            .map(|(member, _)| member)
            .filter(|member| self.is_elector(member, charter, proposal))
            .collect()
    }

    /// Returns whether the known approvals meet the rule.
    pub(super) fn meets_rule(
        &self,
        charter: EntryId,
        proposal: EntryId,
        known: &BTreeSet<Place>,
    ) -> bool {
        let electors = self.electors(charter, proposal, known);
        match self.rule(charter, proposal) {
            Some(rule) => self.count_domains(&electors, charter) >= rule.count,
            None => electors.len() >= self.quorum(charter),
        }
    }

    pub(super) fn domain(&self, member: &MemberName, charter: EntryId) -> &MemberName {
        &self.charter(charter).member(member).unwrap().domain
    }

    pub(super) fn count_domains(&self, members: &BTreeSet<MemberName>, charter: EntryId) -> usize {
        BTreeSet::from_iter(members.iter().map(|it| self.domain(it, charter))).len()
    }

    /// Returns the names that a member of a charter has had, the present one first.
    pub(super) fn names(&self, member: &MemberName, charter: EntryId) -> Vec<MemberName> {
        let mut names = vec![member.clone()];
        for step in self.lineage(charter).windows(2) {
            let [after, before] = [step[0], step[1]].map(|id| self.charter(id));
            let mut former = before.members().iter().map(|it| &it.name);
            let old = former.find(|old| after.renamed(before, old) == names.last());
            names.extend(old.cloned());
        }
        names
    }
}

/// Returns a decision of the tally that no charter of its lineage has the approvals for.
pub(super) fn unapproved_decision(tally: &Tally, oracle: &Oracle) -> Option<EntryId> {
    let all = oracle.all();
    let found = decisions(tally).into_values().find(|decision| {
        let changes = oracle.brought_by(decision.proposal);
        !oracle.lineage(decision.charter).into_iter().any(|charter| {
            changes
                .iter()
                .all(|change| oracle.is_reviewed(charter, *change, &all))
        })
    });
    found.map(|decision| decision.proposal)
}

/// What the random ledgers must show.
pub const CASES: [&str; 14] = [
    "two decisions in one slot",
    "an upgrade from version 3 to version 5",
    "a decision without an approval by a voter",
    "a decision with fewer approvals than a quorum of the voters",
    "a charter that a rule accepted",
    "a batch that a rule accepted",
    "a decision under a charter that is no longer in force",
    "the approvals of q voters, and a rule that is not met",
    "enough holders, but too few fault domains",
    "an approval by an earlier author",
    "an approval by a member that became a holder later",
    "an objection by a holder without a vote",
    "an objection that followed a new key",
    "an objection that holders overruled",
];

/// Returns the cases that occur in a ledger.
pub(super) fn cases(tally: &Tally, oracle: &Oracle) -> BTreeSet<&'static str> {
    let mut found = BTreeSet::new();
    if tally.broken_slots().next().is_some() {
        found.insert("two decisions in one slot");
    }
    if oracle.version(oracle.ledger) == 3 && oracle.version(tally.charter_in_force()) == 5 {
        found.insert("an upgrade from version 3 to version 5");
    }
    for proposal in tally.proposals() {
        let occurring = match tally.decision(proposal.id) {
            Some(decision) => cases_of_decision(tally, oracle, decision.charter, proposal.id),
            None => cases_of_proposal(oracle, tally.charter_in_force(), proposal.id),
        };
        found.extend(occurring.into_iter().filter(|it| it.1).map(|it| it.0));
    }
    found
}

type Cases = Vec<(&'static str, bool)>;

fn cases_of_decision(tally: &Tally, oracle: &Oracle, charter: EntryId, id: EntryId) -> Cases {
    let Some(rule) = oracle.rule(charter, id) else {
        return vec![];
    };
    let change = oracle.brought_by(id)[0];
    let electors = oracle.electors(charter, change, &oracle.all());
    let has_voter = electors.iter().any(|it| oracle.charter(charter).votes(it));
    let is_old = oracle.lineage(tally.charter_in_force())[1..].contains(&charter);
    let successors = tally.decided_in(&Slot {
        subject: Subject::Charter,
        base: charter,
    });
    let index = |id| tally.dag().find(id);
    vec![
        (
            "a decision without an approval by a voter",
            !electors.is_empty() && !has_voter,
        ),
        (
            "a decision with fewer approvals than a quorum of the voters",
            rule.by.is_none() && (rule.count..oracle.quorum(charter)).contains(&electors.len()),
        ),
        ("a charter that a rule accepted", oracle.is_charter(id)),
        ("a batch that a rule accepted", change != id),
        (
            "a decision under a charter that is no longer in force",
            is_old && successors.iter().all(|next| index(*next) < index(id)),
        ),
    ]
}

fn cases_of_proposal(oracle: &Oracle, charter: EntryId, id: EntryId) -> Cases {
    let Some(rule) = oracle.rule(charter, id) else {
        return vec![];
    };
    let all = oracle.all();
    let is_met = oracle.meets_rule(charter, id, &all);
    let electors = oracle.electors(charter, id, &all);
    let approvals = oracle.approvals(charter, id, &all);
    let voters = approvals
        .iter()
        .filter(|(member, under)| *under == charter && oracle.charter(charter).votes(member));
    let mut left_out = approvals.clone();
    left_out.retain(|(it, _)| oracle.is_elector(it, charter, id) && !electors.contains(it));
    let held_rule = |(it, under): &(MemberName, EntryId)| oracle.holds_rule(it, *under, id);
    let objectors = oracle.objectors(charter, id);
    vec![
        (
            "the approvals of q voters, and a rule that is not met",
            !is_met && voters.count() >= oracle.quorum(charter),
        ),
        (
            "enough holders, but too few fault domains",
            !is_met && electors.len() >= rule.count,
        ),
        (
            "an approval by an earlier author",
            left_out.iter().any(held_rule),
        ),
        (
            "an approval by a member that became a holder later",
            !left_out.iter().all(held_rule),
        ),
        (
            "an objection by a holder without a vote",
            objectors
                .iter()
                .any(|it| !oracle.charter(charter).votes(it)),
        ),
        (
            "an objection that followed a new key",
            objectors
                .iter()
                .any(|it| oracle.objecting_names(it, charter, id).len() > 1),
        ),
        (
            "an objection that holders overruled",
            objectors
                .iter()
                .any(|it| oracle.is_overruled(it, charter, id)),
        ),
    ]
}
