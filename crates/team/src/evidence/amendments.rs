//! Overrides, overrulings and standing objections, as the record of a decision names them.

use std::cell::OnceCell;

use git_quorum_audit::grounds::{DecidingVotes, approval_in, overrides};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Entry, Verdict};
use git_quorum_repository::time::rfc3339;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::discussion::objection::reasons_of;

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

/// Finds these facts about one change.
pub(super) struct Amendments<'a> {
    tally: &'a Tally,
    id: EntryId,
    /// Most changes have no such fact, so the votes are looked up on first use.
    votes: OnceCell<DecidingVotes<'a>>,
}

impl<'a> Amendments<'a> {
    pub(super) fn of(tally: &'a Tally, id: EntryId) -> Self {
        let votes = OnceCell::new();
        Self { tally, id, votes }
    }

    fn votes(&self) -> &DecidingVotes<'a> {
        self.votes
            .get_or_init(|| DecidingVotes::of(self.tally, self.id))
    }

    pub(super) fn overrides(&self, charter: EntryId) -> Vec<AmendmentFact> {
        let Self { tally, id, .. } = *self;
        let mut facts = Vec::new();
        for entry in overrides(tally, charter, id) {
            let mut opinions = tally.opinions(id);
            opinions.retain(|it| it.verdict == Verdict::Reject && it.member != entry.member);
            let over = opinions.into_iter().map(|it| it.member).collect();
            facts.push(self.amendment(entry, over));
        }
        facts
    }

    pub(super) fn overrulings(&self) -> Vec<AmendmentFact> {
        let Self { tally, id, .. } = *self;
        let mut facts = Vec::new();
        for overruling in tally.overrulings(id) {
            let entry = tally.dag().entry(overruling.place.entry);
            facts.push(self.amendment(entry, vec![overruling.member]));
        }
        // The tally has them in the order of their arrival, which differs between clones.
        facts.sort_by(|a, b| (&a.member, &a.over, a.entry).cmp(&(&b.member, &b.over, b.entry)));
        facts
    }

    fn amendment(&self, entry: &Entry, over: Vec<MemberName>) -> AmendmentFact {
        AmendmentFact {
            member: entry.member.clone(),
            over,
            reason: approval_in(self.tally, entry, self.id)
                .map_or(String::new(), |it| it.text.clone()),
            known_to_votes: self.votes().know(entry),
            time: rfc3339(entry.time),
            entry: entry.id,
        }
    }

    /// `charter` is the one of the decision, so that a later charter hides no objection.
    pub(super) fn objections(&self, charter: EntryId) -> Vec<ObjectionFact> {
        let Self { tally, id, .. } = *self;
        let mut facts = Vec::new();
        for objection in tally.objections_under(charter, id) {
            let entry = tally.dag().entry(objection.place.entry);
            facts.push(ObjectionFact {
                reason: reasons_of(tally, &objection).to_owned(),
                member: objection.member,
                rejected: objection.rejected,
                known_to_votes: self.votes().know(entry),
                time: rfc3339(entry.time),
                entry: entry.id,
            });
        }
        facts
    }
}
