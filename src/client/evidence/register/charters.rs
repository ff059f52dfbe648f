//! The charters that were in force, and what each of them allowed.

use std::collections::HashMap;

use super::model::{CharterMember, CharterPeriod};
use crate::audit::account::dates::date_of;
use crate::audit::weakening::weakenings;
use crate::charter::{Charter, Member, MemberName};
use crate::consensus::{ConditionKind, Tally};
use crate::id::EntryId;
use crate::time::rfc3339;
use crate::wording::{charter_changes, describe_policy};

/// The members that can approve in place of a quorum, by charter.
pub(crate) type Overriders = HashMap<EntryId, Vec<MemberName>>;

pub(super) fn overriders(tally: &Tally) -> Overriders {
    let mut all = HashMap::new();
    for (id, node) in tally.dag().lineage(tally.charter_in_force()) {
        let members = node.charter.members().iter().map(|it| it.name.clone());
        all.insert(
            id,
            members.filter(|it| node.charter.may_override(it)).collect(),
        );
    }
    all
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
            .filter(|it| !it.is_dropped && !it.is_new_key)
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
