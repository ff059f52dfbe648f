//! The charters that were in force, and what each of them allowed.

use git_quorum_audit::account::dates::date_of;
use git_quorum_audit::weakening::weakenings;
use git_quorum_core::charter::{Charter, Member};
use git_quorum_core::consensus::{ConditionKind, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_repository::time::rfc3339;
use git_quorum_repository::wording::{charter_changes, describe_policy};

use super::model::{CharterMember, CharterPeriod};
use crate::evidence::records::maintainers::{MaintainerList, maintainer_lists};
use crate::evidence::selection::Selection;

/// The charters and the lists of maintainers that were in force during a period, the earliest first.
#[derive(Debug, Clone, Default)]
pub struct Authority {
    pub charters: Vec<(EntryId, Charter)>,
    pub maintainers: Vec<MaintainerList>,
}

impl Authority {
    pub(super) fn of(selection: &Selection<'_>) -> Self {
        let tally = &selection.session.loaded.tally;
        let mut authority = Self::default();
        let mut end = None;
        for (id, node) in tally.dag().lineage(tally.charter_in_force()) {
            if selection.has_term(id, end) {
                authority.charters.insert(0, (id, node.charter.clone()));
            }
            end = Some(id);
        }
        let mut end = None;
        for list in maintainer_lists(tally).into_iter().rev() {
            let entry = list.entry;
            if selection.has_term(entry, end) {
                authority.maintainers.insert(0, list);
            }
            end = Some(entry);
        }
        authority
    }

    /// Returns `None` unless the charter was in force during the period.
    pub fn charter(&self, id: EntryId) -> Option<&Charter> {
        let found = self.charters.iter().find(|(own, _)| *own == id);
        found.map(|(_, charter)| charter)
    }
}

/// Lists the charters that were in force, the first one first.
pub(crate) fn charter_periods(tally: &Tally) -> Vec<CharterPeriod> {
    let mut lineage: Vec<_> = tally.dag().lineage(tally.charter_in_force()).collect();
    lineage.reverse();
    let mut before: Option<&Charter> = None;
    let mut found = Vec::new();
    for (id, node) in lineage {
        let charter = &node.charter;

        let change = tally.charter_change(id);
        let mut changes = before.map_or(Vec::new(), |before| charter_changes(before, charter));
        for weakening in weakenings(tally, id)
            .iter()
            .filter(|it| !it.is_dropped && it.is_more_than_keys_or_people())
        {
            let kind = match weakening.kind {
                ConditionKind::Check => "check",
                _ => "requirement",
            };
            changes.push(format!("so it WEAKENS the {kind} {}", weakening.name));
        }
        found.push(CharterPeriod {
            charter: id,
            since: date_of(tally, id).map(rfc3339).unwrap_or_default(),
            title: change.map(|change| change.title.clone()),
            quorum: charter.threshold().q,
            voters: charter.threshold().n,
            members: charter.members().iter().map(view_member).collect(),
            protects: charter.protected().to_vec(),
            policy: describe_policy(charter),
            changes,
        });
        before = Some(charter);
    }
    found
}

fn view_member(member: &Member) -> CharterMember {
    CharterMember {
        name: member.name.clone(),
        kind: member.kind,
        domain: member.domain.clone(),
        vote: member.vote,
        roles: member.roles.clone(),
    }
}
