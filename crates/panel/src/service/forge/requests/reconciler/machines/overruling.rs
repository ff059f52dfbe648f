//! Carries a maintainers' command out against a machine that does not do so itself (section 4).

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Overrule, Review, Statement, Verdict};
use git_quorum_team::changes::discussion::findings::latest_reviews;
use git_quorum_team::changes::messages::notice_format::{Notice, OverrulingReason};
use git_quorum_team::changes::messages::relayed::{Relayed, RelayedAct};
use git_quorum_team::changes::versions::request_versions::{
    carried_rejections, rejections_of_version,
};

use super::waiting::{self, Verdicts};
use crate::service::forge::requests::reconciler::input::Input;
use crate::service::forge::requests::reconciler::maintainers::{Maintainers, Ruling};
use crate::service::forge::requests::reconciler::plan::Planning;
use crate::service::forge::requests::reconciler::untrusted;
use crate::service::forge::requests::verb::Verb;
use crate::service::forge::requests::waits::Awaited;

/// How often a voter overrules one member on one proposal. A liar could otherwise reject without
/// end.
const MOST: usize = 5;

/// Returns the members of other machines that object without having rejected this version, also
/// once they are overruled. There are none while their verdicts may still come.
pub(crate) fn earlier_objectors(
    input: &Input<'_>,
    id: EntryId,
    verdicts: &Verdicts<'_>,
) -> BTreeSet<MemberName> {
    let tally = input.tally;
    if !verdicts.are_settled() {
        return BTreeSet::new();
    }
    let reasons = OverrulingReason::believed_on(tally, id).into_iter();
    let overruled = reasons
        .map(|it| it.ruling.member)
        .filter(|it| tally.opinion(it, id).is_none());
    let mut members = BTreeSet::from_iter(overruled);
    members.extend(tally.objections(id).into_iter().map(|it| it.member));
    members.retain(|it| input.peer_with(it).is_some() && input.answers_to_maintainers(it));
    for rejection in rejections_of_version(tally, id) {
        members.remove(&rejection.entry.member);
    }
    members
}

/// Returns the members of other machines for whose objections the panel holds a proposal back,
/// whatever the ledger says of them. `maintainers` is `None` while the posts cannot be read.
pub(crate) fn unanswered(
    input: &Input<'_>,
    id: EntryId,
    maintainers: Option<&Maintainers<'_>>,
) -> BTreeSet<MemberName> {
    let tally = input.tally;
    let mut members = BTreeSet::new();
    if !tally.overriders(tally.charter_in_force(), id).is_empty() {
        return members;
    }
    let mut rejections = carried_rejections(tally, id);
    match maintainers {
        Some(known) => members.extend(
            known
                .objectors()
                .filter(|it| known.ruling_on(it).is_none())
                .cloned(),
        ),
        // The panel had seen the commands when it signed its tip.
        None if input.has_own_tip(id) => {}
        None => rejections = rejections_of_version(tally, id),
    }
    members.extend(rejections.iter().map(|it| it.entry.member.clone()));
    members.retain(|it| input.peer_with(it).is_some());
    members
}

/// Plans the overrulings that are due.
pub(crate) fn advance(planning: &mut Planning<'_>, maintainers: &Maintainers<'_>) {
    let input = planning.input;
    let id = maintainers.people.id;
    for member in maintainers.objectors() {
        let (Some(machine), Some(ruling)) =
            (input.peer_with(member), maintainers.ruling_on(member))
        else {
            continue;
        };
        let still_objects = input.tally.opinion(member, id) != Some(Verdict::Approve)
            || input
                .tally
                .objections(id)
                .iter()
                .any(|it| it.member == *member);
        if !still_objects {
            continue;
        }
        if !maintainers.earlier_objectors.contains(member) {
            let awaited = Awaited::Objector(waiting::version_of(input, id), member.clone());
            if waiting::keep_waiting_for(planning, &[machine], awaited) {
                continue;
            }
        }
        let reason = reason_for(member, &ruling);
        for voter in input.voters {
            if let Some(entry) = due_entry(input, voter, id, &reason) {
                planning
                    .plan
                    .entries
                    .entry(voter.clone())
                    .or_default()
                    .push(entry);
            }
        }
    }
}

fn reason_for(member: &MemberName, ruling: &Ruling) -> OverrulingReason {
    OverrulingReason {
        ruling: Relayed {
            act: match ruling.verb {
                Verb::Dismiss => RelayedAct::Dismissed,
                _ => RelayedAct::Accepted,
            },
            maintainers: ruling.acts.iter().map(|it| it.login.clone()).collect(),
            member: member.clone(),
        },
        reason: untrusted::evidence(&ruling.why),
    }
}

/// Returns `None` if the voter does not approve, or if its overruling would add nothing.
fn due_entry(
    input: &Input<'_>,
    voter: &MemberName,
    proposal: EntryId,
    reason: &OverrulingReason,
) -> Option<Vec<Statement>> {
    let tally = input.tally;
    let member = reason.ruling.member.clone();
    let (_, approval) = latest_reviews(tally, proposal)
        .into_iter()
        .find(|(signer, it)| signer == voter && it.verdict == Verdict::Approve)?;
    let mut earlier = tally.overrulings(proposal);
    earlier.retain(|it| it.by == *voter && it.member == member);
    let notice = Notice::Overrules(reason.clone()).on(proposal);
    let rejections = rejections_of_version(tally, proposal);
    let rejection = rejections.iter().find(|it| it.entry.member == member);
    let dag = tally.dag();
    let rejected = rejection.and_then(|it| dag.find(it.entry.id));
    let is_recorded = earlier.iter().any(|it| {
        dag.entry(it.place.entry).statements.contains(&notice)
            && rejected.is_none_or(|entry| dag.reaches(entry, it.place.entry))
    });
    let would_count = tally
        .objections(proposal)
        .iter()
        .any(|it| it.member == member && it.may_overrule.contains(voter));
    if earlier.len() >= MOST || (is_recorded && !would_count) {
        return None;
    }
    Some(vec![
        Statement::Review(Review {
            proposal,
            ..approval.clone()
        }),
        Statement::Overrule(Overrule { member, proposal }),
        notice,
    ])
}
