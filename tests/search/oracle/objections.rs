//! The oracle's reading of the duties from format version 3 on: who has withdrawn, which amendments
//! stand, and who objects.

use std::collections::BTreeSet;
use std::slice::from_ref;

use git_quorum_core::charter::{MemberName, Threshold};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{Statement, Verdict};

use super::{Oracle, Place};

impl Oracle {
    fn amendment_stands(&self, at: Place, proposal: EntryId) -> bool {
        self.approval_stands(&self.said[&at.0].member, proposal)
            && self.knows_own_doubts(at, proposal)
            && self.knows_withdrawal(at, proposal)
    }

    /// Returns the members whose overrides stand.
    fn overriders(&self, charter: EntryId, proposal: EntryId) -> BTreeSet<MemberName> {
        let overrides = self.overrides(charter, proposal, &self.all()).into_iter();
        overrides
            .filter(|at| self.amendment_stands(*at, proposal))
            .map(|at| self.said[&at.0].member.clone())
            .collect()
    }

    fn is_abandoned(&self, renewal: EntryId) -> bool {
        self.withdrawals()
            .any(|(at, named)| named == renewal && self.said[&at.0].member != *self.author(renewal))
    }

    /// Returns a first version, and the first versions that are the same change.
    pub(super) fn same_change(&self, first: EntryId) -> BTreeSet<EntryId> {
        let key = |id| {
            let change = self.change(id)?;
            let counts = change.carries.is_empty() && change.change != Digest::of(b"");
            counts.then_some((&change.name, change.change))
        };
        let mut same = BTreeSet::from([first]);
        for ((id, n), verdict) in &self.verdicts {
            if *n == 0 && verdict.is_ok() && key(first).is_some() && key(*id) == key(first) {
                same.insert(self.first_version(*id));
            }
        }
        same
    }

    /// Returns the first versions that a first version replaces, directly or through others.
    fn replaced(&self, first: EntryId) -> BTreeSet<EntryId> {
        let mut replaced = BTreeSet::new();
        let mut pending = vec![first];
        while let Some(new) = pending.pop() {
            let in_entry = self.withdrawals().filter(|(at, _)| at.0 == new);
            let withdrawn = in_entry.map(|(_, named)| self.first_version(named));
            for old in withdrawn.chain(self.same_request(new)) {
                if old != first && self.author(old) == self.author(first) && replaced.insert(old) {
                    pending.push(old);
                }
            }
        }
        replaced
    }

    /// Returns the names that count for a member's objection. Under an approval rule, these are all
    /// that it has had since its first rejection.
    pub(super) fn objecting_names(
        &self,
        member: &MemberName,
        charter: EntryId,
        proposal: EntryId,
    ) -> Vec<MemberName> {
        if self.rule(charter, proposal).is_none() {
            return vec![member.clone()];
        }
        let mut names = self.names(member, charter);
        while let [_, .., oldest] = &names[..]
            && self.rejections(from_ref(oldest), self.first_version(proposal)) == [[], []]
        {
            names.pop();
        }
        names
    }

    fn reviews_by_any(&self, names: &[MemberName], proposal: EntryId) -> Vec<(Place, Verdict)> {
        let reviews = names.iter().flat_map(|it| self.reviews(it, proposal));
        reviews.collect()
    }

    /// Returns a member's direct rejections, and those that pass on. Each has the first version that
    /// it is about.
    fn rejections(&self, names: &[MemberName], first: EntryId) -> [Vec<(EntryId, Place)>; 2] {
        let same = self.same_change(first);
        let mut bearing = same.clone();
        for old in self.replaced(first) {
            bearing.extend(self.same_change(old));
        }
        bearing.extend(self.same_request(first));
        let mut kinds = [vec![], vec![]];
        for id in bearing {
            let is_direct = same.contains(&id) && self.author(id) == self.author(first);
            for (at, verdict) in self.reviews_by_any(names, id) {
                if verdict == Verdict::Reject {
                    kinds[usize::from(!is_direct)].push((id, at));
                }
            }
        }
        kinds
    }

    fn objects(&self, names: &[MemberName], first: EntryId) -> bool {
        let is_open = |rejections: &[(EntryId, Place)], also_on: &BTreeSet<EntryId>| {
            let is_answered = |(rejected, rejection): &(EntryId, Place)| {
                let proposals = also_on.iter().chain([&first, rejected]);
                proposals
                    .flat_map(|id| self.reviews_by_any(names, *id))
                    .any(|(at, verdict)| verdict != Verdict::Reject && self.knows(at, *rejection))
            };
            rejections.len() >= 5 || !rejections.iter().all(is_answered)
        };
        let [direct, passed_on] = self.rejections(names, first);
        is_open(&direct, &BTreeSet::new())
            || self.reviews_by_any(names, first).is_empty()
                && is_open(&passed_on, &self.replaced(first))
    }

    /// Returns whether a statement knows a rejection that an overruling must know.
    fn knows_rejection(&self, at: Place, names: &[MemberName], first: EntryId) -> bool {
        let [direct, passed_on] = self.rejections(names, first);
        let rejections = if direct.is_empty() { passed_on } else { direct };
        rejections
            .iter()
            .any(|(_, rejection)| self.knows(at, *rejection))
    }

    /// Returns the members whose overrulings of an objector count.
    fn may_overrule(
        &self,
        objector: &MemberName,
        charter: EntryId,
        proposal: EntryId,
    ) -> BTreeSet<MemberName> {
        let mut authors = BTreeSet::new();
        if !self.is_charter(proposal) || self.rule(charter, proposal).is_none() {
            authors.insert(self.author_domain(proposal));
            for at in self.verdicts.keys() {
                if self.is_earlier_proposal(*at, proposal) {
                    authors.insert(self.author_domain(at.0));
                }
            }
        }
        let members = self.charter(charter).members().iter();
        members
            .filter(|it| it.name != *objector && !authors.contains(&it.domain))
            .map(|it| it.name.clone())
            .filter(|it| self.holds_rule(it, charter, proposal))
            .collect()
    }

    pub(super) fn is_overruled(
        &self,
        member: &MemberName,
        charter: EntryId,
        proposal: EntryId,
    ) -> bool {
        if self.holds_override(member, charter) {
            return false;
        }
        let first = self.first_version(proposal);
        let names = self.objecting_names(member, charter, proposal);
        let others = self.may_overrule(member, charter, proposal);
        let mut overruling = BTreeSet::new();
        for (at, verdict) in &self.verdicts {
            let by = &self.said[&at.0].member;
            if let Statement::Overrule(said) = self.statement(*at)
                && verdict.is_ok()
                && names.contains(&said.member)
                && self.first_version(said.proposal) == first
                && others.contains(by)
                && self.amendment_stands(*at, proposal)
                && self.knows_rejection(*at, &names, first)
            {
                overruling.insert(by.clone());
            }
        }
        let f = Threshold::of(self.charter(charter).voters().count()).f;
        let Some(rule) = self.rule(charter, proposal) else {
            return overruling.len() > f;
        };
        let domains = self.count_domains(&overruling, charter);
        let are_all = domains > 0 && domains == self.count_domains(&others, charter);
        (domains >= rule.count || are_all) && (rule.by.is_some() || domains > f)
    }

    /// Returns the members that may object and do, whether or not their objections stand.
    pub(super) fn objectors(&self, charter: EntryId, proposal: EntryId) -> BTreeSet<MemberName> {
        let (in_force, touched) = (self.charter(charter), self.touched(charter, proposal));
        if !in_force.policy().objections {
            return BTreeSet::new();
        }
        let may_object = |member: &MemberName| {
            let mut requirements = in_force.rules().requirements.iter();
            self.holds_rule(member, charter, proposal)
                || self.holds_override(member, charter)
                || requirements
                    .any(|c| touched.contains(&c.name) && self.is_named(member, charter, c))
        };
        let members = in_force.members().iter().map(|m| m.name.clone());
        members
            .filter(may_object)
            .filter(|m| {
                let names = self.objecting_names(m, charter, proposal);
                self.objects(&names, self.first_version(proposal))
            })
            .collect()
    }

    fn opinions(&self, charter: EntryId, proposal: EntryId) -> Opinions {
        let overriders = self.overriders(charter, proposal);
        let mut objectors = self.objectors(charter, proposal);
        objectors.retain(|member| {
            overriders.is_empty() && !self.is_overruled(member, charter, proposal)
        });
        Opinions {
            objectors,
            overriders,
            is_withdrawn: !self.withdrawals_by_author(proposal).is_empty(),
            is_abandoned: self.is_abandoned(proposal),
        }
    }
}

/// What stands about a proposal under the charter in force.
#[derive(Debug, PartialEq)]
pub struct Opinions {
    objectors: BTreeSet<MemberName>,
    overriders: BTreeSet<MemberName>,
    is_withdrawn: bool,
    is_abandoned: bool,
}

/// Returns what the tally reports about a proposal.
pub fn reported(tally: &Tally, id: EntryId) -> Opinions {
    let overriders = tally.overriders(tally.charter_in_force(), id);
    Opinions {
        objectors: tally.objections(id).into_iter().map(|o| o.member).collect(),
        overriders: overriders.into_keys().cloned().collect(),
        is_withdrawn: tally.is_withdrawn(id),
        is_abandoned: tally.is_abandoned(id),
    }
}

/// Returns the forge proposals, and the undecided proposals that are no batches, if the charter in
/// force has a policy.
fn compared(tally: &Tally) -> Vec<EntryId> {
    if !tally.dag().version(tally.charter_in_force()).has_policy {
        return vec![];
    }
    let ids = tally.proposals().map(|p| p.id);
    ids.filter(|id| {
        tally.is_for_forge(*id) || !tally.is_decided(*id) && tally.parts(*id).is_empty()
    })
    .collect()
}

/// Returns the first difference between the oracle and the tally, or `None` if they agree.
pub(super) fn disagreement(tally: &Tally, oracle: &Oracle) -> Option<String> {
    compared(tally).into_iter().find_map(|id| {
        let (found, expected) = (
            reported(tally, id),
            oracle.opinions(tally.charter_in_force(), id),
        );
        (found != expected).then(|| format!("{id} has {found:?}, oracle {expected:?}"))
    })
}

/// What the random ledgers must show. [`cases`] has the conditions, in this order.
pub const CASES: [&str; 12] = [
    "a renewal by another member",
    "a renewal whose charter does not list the author",
    "a proposal from before the upgrade",
    "an abandoned renewal",
    "a prevote that only an override supports",
    "an override that does not stand",
    "an objection that stands",
    "an objection that an override ends",
    "an overruled objection",
    "an objection from the same change",
    "an objection from a replaced proposal",
    "a direct rejection of another proposal",
];

/// Returns the cases that occur in a ledger.
pub(super) fn cases(tally: &Tally, oracle: &Oracle) -> BTreeSet<&'static str> {
    let charter = tally.charter_in_force();
    let all = oracle.all();
    let prevotes = oracle.valid_votes(&all);
    let mut found = BTreeSet::new();
    for id in compared(tally) {
        let (said, opinions) = (&oracle.said[&id], oracle.opinions(charter, id));
        let (first, objectors) = (oracle.first_version(id), oracle.objectors(charter, id));
        let mut silent = objectors.clone();
        silent.retain(|member| oracle.reviews(member, id).is_empty());
        let lacks_approvals = |charter, at| {
            oracle.approvals(charter, id, &oracle.known(at)).len() < oracle.quorum(charter)
        };
        let occurs = [
            said.member != *oracle.author(id),
            oracle
                .charter(said.charter)
                .member(oracle.author(id))
                .is_none(),
            oracle.version(said.charter) < 3,
            opinions.is_abandoned,
            prevotes
                .iter()
                .any(|v| (v.proposal, v.round) == (id, 0) && lacks_approvals(v.charter, v.place)),
            opinions.overriders.is_empty() && !oracle.overrides(charter, id, &all).is_empty(),
            !opinions.objectors.is_empty(),
            !objectors.is_empty() && !opinions.overriders.is_empty(),
            objectors
                .iter()
                .any(|m| oracle.is_overruled(m, charter, id)),
            !silent.is_empty() && oracle.replaced(first).is_empty(),
            silent.iter().any(|m| {
                let [_, passed_on] = oracle.rejections(from_ref(m), first);
                passed_on
                    .iter()
                    .any(|(old, _)| !oracle.same_change(first).contains(old))
            }),
            objectors.iter().any(|m| {
                oracle.rejections(from_ref(m), first)[0]
                    .iter()
                    .any(|(other, _)| *other != first)
            }),
        ];
        found.extend(
            CASES
                .into_iter()
                .zip(occurs)
                .filter(|(_, occurs)| *occurs)
                .map(|(case, _)| case),
        );
    }
    found
}
