//! Overrides, overrulings and standing objections, as the record of a decision names them.

use schemars::JsonSchema;
use serde::Serialize;

use crate::audit::grounds::{DecidingVotes, approval_in, overrides};
use crate::charter::MemberName;
use crate::client::changes::objection::reasons_of;
use crate::consensus::Tally;
use crate::id::EntryId;
use crate::ledger::{Entry, Verdict};
use crate::time::rfc3339;

/// An approval that overrides the quorum, or overrules an objection.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct AmendmentFact {
    /// The member that signed it.
    pub member: MemberName,
    /// The member that is overruled. For an override, the members whose last review is a rejection.
    pub over: Vec<MemberName>,
    /// The reasons of the approval.
    pub reason: String,
    /// Whether a vote that decided the change knew it.
    pub known_to_votes: bool,
    /// When it was made.
    pub time: String,
    /// The entry that contains it.
    pub entry: EntryId,
}

/// An objection to a decided change that nobody has answered, overruled or overridden.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ObjectionFact {
    /// The member that objects.
    pub member: MemberName,
    /// The change id of the rejected proposal. It is another one if the objection has passed on.
    pub rejected: EntryId,
    /// The reasons of the rejection.
    pub reason: String,
    /// Whether a vote that decided the change knew it.
    pub known_to_votes: bool,
    /// When it was made.
    pub time: String,
    /// The entry that contains it.
    pub entry: EntryId,
}

pub(super) fn override_facts(tally: &Tally, charter: EntryId, id: EntryId) -> Vec<AmendmentFact> {
    let mut facts = Vec::new();
    for entry in overrides(tally, charter, id) {
        let mut opinions = tally.opinions(id);
        opinions.retain(|it| it.verdict == Verdict::Reject && it.member != entry.member);
        let over = opinions.into_iter().map(|it| it.member).collect();
        facts.push(amendment(tally, id, entry, over));
    }
    facts
}

pub(super) fn overruling_facts(tally: &Tally, id: EntryId) -> Vec<AmendmentFact> {
    let mut facts = Vec::new();
    for overruling in tally.overrulings(id) {
        let entry = tally.dag().entry(overruling.place.entry);
        facts.push(amendment(tally, id, entry, vec![overruling.member]));
    }
    // The tally has them in the order of their arrival, which differs between clones.
    facts.sort_by(|a, b| (&a.member, &a.over, a.entry).cmp(&(&b.member, &b.over, b.entry)));
    facts
}

fn amendment(tally: &Tally, id: EntryId, entry: &Entry, over: Vec<MemberName>) -> AmendmentFact {
    AmendmentFact {
        member: entry.member.clone(),
        over,
        reason: approval_in(tally, entry, id).map_or(String::new(), |it| it.text.clone()),
        known_to_votes: DecidingVotes::of(tally, id).know(entry),
        time: rfc3339(entry.time),
        entry: entry.id,
    }
}

/// `charter` is the one of the decision, so that a later charter hides no objection.
pub(super) fn objection_facts(tally: &Tally, charter: EntryId, id: EntryId) -> Vec<ObjectionFact> {
    let mut facts = Vec::new();
    for objection in tally.objections_under(charter, id) {
        let entry = tally.dag().entry(objection.place.entry);
        facts.push(ObjectionFact {
            reason: reasons_of(tally, &objection).to_owned(),
            member: objection.member,
            rejected: objection.rejected,
            known_to_votes: DecidingVotes::of(tally, id).know(entry),
            time: rfc3339(entry.time),
            entry: entry.id,
        });
    }
    facts
}
