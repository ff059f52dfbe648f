//! The rejections that stood when a change came in, and who knew them (`ledger-spec/records.md`,
//! section 9).

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{EntryIndex, Verdict};

use super::defects::acceptance;
use super::record::{ChangeException, ChangeRecord, ExceptionKind as Kind, Weight};
use super::testimony::Testimony;

/// Returns the objections that nobody has accepted, overruled or overridden.
pub(super) fn objections(testimony: &Testimony<'_>, record: &ChangeRecord) -> Vec<ChangeException> {
    let mut direct = BTreeSet::from_iter(record.rejections.iter().map(|it| &it.member));
    direct.extend(record.known_defects.iter().map(|it| &it.member));
    // Where the charter has objections, no approval outvotes these.
    let standing = &testimony.facts.objections;
    let mut objectors = direct.clone();
    objectors.extend(standing.iter().map(|it| &it.member));
    objectors.retain(|it| acceptance(testimony, it).is_none());
    let mut found = Vec::new();
    for member in objectors {
        let ignored =
            ChangeException::new(Kind::OverObjection, format!("{member} had rejected it"));
        if objects_late(testimony, record, member) {
            let text = match record.gap() {
                Some(_) => format!("{member} rejected it after the merge"),
                None => format!("{member} rejected it, but no deciding vote knew that"),
            };
            found.push(ChangeException::new(Kind::LateObjection, text));
        } else if record.gap().is_some() {
            found.push(ignored.by(&record.merged_by));
        } else if let Some(objection) = standing.iter().find(|it| it.member == *member) {
            let mut knowing = who_knew(testimony, objection.entry);
            knowing.remove(member);
            if !knowing.is_empty() {
                found.push(ignored.by(knowing));
            } else if direct.contains(member) {
                let text = format!("{member} rejected it, but only after the vote had begun");
                found.push(ChangeException::new(Kind::LateObjection, text));
            }
        } else {
            found.push(ChangeException {
                weight: Weight::Outvoted,
                outvoted: Some(member.clone()),
                ..ignored
            });
        }
    }
    found
}

/// Returns whether a member rejected too late, or did so again after its objection was answered.
fn objects_late(testimony: &Testimony<'_>, record: &ChangeRecord, member: &MemberName) -> bool {
    let facts = testimony.facts;
    let was_answered = facts
        .overrides
        .iter()
        .chain(&facts.overrulings)
        .any(|it| it.over.contains(member));
    let last = facts.reviews.iter().rfind(|it| it.member.name == *member);
    record
        .rejections
        .iter()
        .any(|it| it.member == *member && it.is_late)
        || (was_answered && last.is_some_and(|it| testimony.is_late(it.entry)))
}

/// Returns the approvers and the voters that let a change in although they knew a rejection.
fn who_knew<'a>(testimony: &Testimony<'a>, rejection: EntryId) -> BTreeSet<&'a MemberName> {
    let Testimony { tally, facts, .. } = *testimony;
    let dag = tally.dag();
    let mut names = BTreeSet::new();
    let Some((decision, rejection)) = facts.decision.as_ref().zip(dag.find(rejection)) else {
        return names;
    };
    let knows = |entry: EntryIndex| dag.reaches(rejection, entry);
    for review in testimony.timely_reviews() {
        let member = &review.member.name;
        if review.verdict == Verdict::Approve
            && decision.approvals.iter().any(|it| it.name == *member)
            && dag.find(review.entry).is_some_and(knows)
        {
            names.insert(member);
        }
    }
    // A voter must precommit what a quorum has prevoted, and may repeat a prevote.
    let mut voters = BTreeMap::new();
    for prevote in tally.prevoting(decision.batch.unwrap_or(facts.proposal)) {
        let entry = dag.entry(prevote);
        if !testimony.is_late(entry.id) {
            *voters.entry(&entry.member).or_insert(true) &= knows(prevote);
        }
    }
    voters.retain(|_, has_known| *has_known);
    names.extend(voters.into_keys());
    names
}
