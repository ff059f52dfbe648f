//! The charters that were in force, and what each of them allowed.

use std::collections::HashMap;

use super::period::Moments;
use super::report::{CharterMember, CharterPeriod};
use crate::audit::weakening::weakenings;
use crate::charter::{Charter, Member, MemberName};
use crate::consensus::{ConditionKind, Tally};
use crate::id::EntryId;
use crate::time::rfc3339;
use crate::wording::{charter_changes, describe_policy};

/// What a [`CharterPeriod`] has only in words.
#[derive(Debug, Clone)]
pub(crate) struct Powers {
    /// The members that can approve in place of a quorum.
    pub overriders: Vec<MemberName>,
    /// The requirements and checks that the charter dropped or weakened.
    pub weakened: Vec<MemberName>,
}

pub(super) fn powers(tally: &Tally) -> HashMap<EntryId, Powers> {
    let mut all = HashMap::new();
    for (id, node) in tally.dag().lineage(tally.charter_in_force()) {
        let members = node.charter.members().iter().map(|it| it.name.clone());
        let overriders = members.filter(|it| node.charter.may_override(it)).collect();
        let weakened = weakenings(tally, id)
            .into_iter()
            .map(|it| it.name)
            .collect();
        all.insert(
            id,
            Powers {
                overriders,
                weakened,
            },
        );
    }
    all
}

/// Lists the charters that were in force, the first one first.
pub(crate) fn charter_periods(tally: &Tally) -> Vec<CharterPeriod> {
    let moments = Moments::new(tally);
    let mut lineage: Vec<_> = tally.dag().lineage(tally.charter_in_force()).collect();
    lineage.reverse();
    let mut before: Option<&Charter> = None;
    let mut found = Vec::new();
    for (id, node) in lineage {
        let charter = &node.charter;
        let since = moments.of_decision_or_entry(id);
        let change = tally.charter_change(id);
        let mut changes = before.map_or(Vec::new(), |before| charter_changes(before, charter));
        for weakening in weakenings(tally, id).iter().filter(|it| !it.is_dropped) {
            let kind = match weakening.kind {
                ConditionKind::Check => "check",
                _ => "requirement",
            };
            changes.push(format!("so it WEAKENS the {kind} {}", weakening.name));
        }
        found.push(CharterPeriod {
            charter: id,
            since: since.map_or(String::new(), |moment| rfc3339(moment.time)),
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
