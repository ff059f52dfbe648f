//! Counts the notices with which members accept a move that no approval covers: a first move
//! (`ledger-spec/accounts.md`, section 7), or a decision in doubt (`ledger-spec/comparison.md`).

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, MemberName, RefName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Entry;
use git_quorum_repository::repo::Objects;
use git_quorum_repository::time::rfc3339;
use schemars::JsonSchema;
use serde::Serialize;

use super::dates::date_of;
use super::notices::came_before;

/// Who accepted a bypass afterwards, and why.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Acceptance {
    /// The owner, or the members that acknowledged it or approved the next decision.
    pub by: Vec<MemberName>,
    /// Their reasons. If they gave none, the title and the first paragraph of that decision.
    pub reason: String,
    /// When, as they claim. Absent if only an earlier ledger knows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    /// That decision, or the entry that has completed the acknowledgement.
    #[serde(skip)]
    pub entry: EntryId,
}

impl Acceptance {
    pub fn new(tally: &Tally, entry: EntryId, by: Vec<MemberName>, reason: String) -> Self {
        let date = date_of(tally, tally.deciding_batch(entry).unwrap_or(entry));
        Self {
            by,
            reason,
            time: date.map(rfc3339),
            entry,
        }
    }
}

/// The members that have accepted a move.
#[derive(Debug, Clone, Default)]
pub struct Acknowledgement {
    /// Each with its reason.
    pub reasons: BTreeMap<MemberName, String>,
    /// The notice that has made them enough. `None` if they are not.
    completed_in: Option<EntryId>,
}

impl Acknowledgement {
    /// Returns whether they could approve a change, with the holders of each requirement that the
    /// move touches.
    pub fn counts(&self) -> bool {
        self.completed_in.is_some()
    }

    /// Returns `None` unless they are enough.
    pub(crate) fn acceptance(&self, tally: &Tally) -> Option<Acceptance> {
        let reasons = BTreeSet::from_iter(self.reasons.values().map(String::as_str));
        Some(Acceptance::new(
            tally,
            self.completed_in?,
            self.reasons.keys().cloned().collect(),
            Vec::from_iter(reasons).join("; "),
        ))
    }
}

/// A move of a ref that members can accept.
#[derive(Clone, Copy)]
pub struct UnapprovedMove<'a> {
    pub tally: &'a Tally,
    pub objects: &'a Objects,
    pub name: &'a RefName,
    pub from: Option<Oid>,
    pub to: Option<Oid>,
}

impl UnapprovedMove<'_> {
    /// Counts the notices that name this move, each with its reason.
    pub(crate) fn acknowledged_by(&self, mut notices: Vec<(&Entry, String)>) -> Acknowledgement {
        notices.sort_by_key(|(entry, _)| entry.time);
        let mut later = None;
        for (id, node) in self.tally.dag().lineage(self.tally.charter_in_force()) {
            let signed = self.count_under(&node.charter, &notices, later);
            if signed.counts() {
                return signed;
            }
            later = Some(id);
        }
        let reasons = notices
            .into_iter()
            .map(|(entry, reason)| (entry.member.clone(), reason));
        Acknowledgement {
            reasons: reasons.collect(),
            completed_in: None,
        }
    }

    /// Returns the requirements for which these members lack holders.
    pub fn unmet_requirements(
        &self,
        charter: &Charter,
        signed: &Acknowledgement,
    ) -> Vec<MemberName> {
        // A move that cannot be read may touch any path.
        let paths = self.objects.changed_paths(self.from, self.to).ok();
        let mut unmet = Vec::new();
        for rule in &charter.rules().requirements {
            let is_touched = rule.paths.is_empty()
                || paths
                    .as_ref()
                    .is_none_or(|all| all.iter().any(|it| rule.covers(it)));
            let members = signed.reasons.keys().filter_map(|it| charter.member(it));
            let holders = members.filter(|it| rule.by.include(it));
            let domains = BTreeSet::from_iter(holders.map(|it| &it.domain));
            if rule.is_for(self.name) && is_touched && domains.len() < rule.count {
                unmet.push(rule.name.clone());
            }
        }
        unmet
    }

    /// Counts notices under a charter. Former members must not sign after the decision `later` has
    /// ended it.
    fn count_under(
        &self,
        charter: &Charter,
        notices: &[(&Entry, String)],
        later: Option<EntryId>,
    ) -> Acknowledgement {
        let mut signed = Acknowledgement::default();
        for (entry, reason) in notices {
            if later.is_some_and(|it| !came_before(self.tally, entry, it)) {
                continue;
            }
            signed.reasons.insert(entry.member.clone(), reason.clone());
            if !signed.counts()
                && charter
                    .approval_of_changes()
                    .is_met_by(signed.reasons.keys())
                && self.unmet_requirements(charter, &signed).is_empty()
            {
                signed.completed_in = Some(entry.id);
            }
        }
        signed
    }
}
