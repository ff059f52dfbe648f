//! What a panel says about a change beside its verdicts (`ledger-spec/steps.md`, "Panels").
//! A notice is a comment, which no rule reads.

use super::proposal::ProposalView;
use super::status::Blocker;
use crate::audit::provenance::Provenance;
use crate::client::excerpt::start_of;
use crate::client::session::Session;
use crate::id::EntryId;
use crate::ledger::Verdict;

/// How a notice begins that says that no program takes a change further.
pub(crate) const NEEDS_PERSON: &str = "needs the person: ";

/// How a notice begins that says that a reviewer program had no result.
pub(crate) const COULD_NOT_REVIEW: &str = "could not review: ";

/// How many characters of a notice a status shows.
const SHOWN_CHARS: usize = 200;

/// Returns what a proposal is if only a person may judge it.
pub(crate) fn kind_for_person(session: &Session, view: &ProposalView) -> Option<&'static str> {
    let Some(change) = session.loaded.tally.ref_change(view.id) else {
        let is_charter = view.subject.is_charter();
        return Some(if is_charter { "a charter" } else { "an answer" });
    };
    if view.accepts.is_some() {
        Some("a ratification")
    } else if change.to.is_none() {
        Some("a deletion")
    } else if change.rewrite {
        Some("a rewrite")
    } else {
        None
    }
}

/// Returns whether the author of a change has commented on it after the entry with a rejection or failure.
pub(crate) fn is_disputed(session: &Session, change: EntryId, rejection: EntryId) -> bool {
    let (tally, dag) = (&session.loaded.tally, session.loaded.tally.dag());
    let (Some(proposal), Some(rejection)) = (tally.proposal(change), dag.find(rejection)) else {
        return false;
    };
    session
        .comments_on(change)
        .iter()
        .filter(|comment| comment.entry.member == proposal.author)
        .filter_map(|comment| dag.find(comment.entry.id))
        .any(|comment| dag.reaches(rejection, comment))
}

impl Session {
    /// Returns why a change waits for the person, and who says so. A later review ends that.
    pub(crate) fn needs_person(&self, id: EntryId) -> Option<String> {
        let (tally, dag) = (&self.loaded.tally, self.loaded.tally.dag());
        let author = &tally.proposal(id)?.author;
        let mut latest = None;
        for (entry, comment) in tally.versions(id).flat_map(|it| tally.comments(it)) {
            if let Some(why) = comment.text.strip_prefix(NEEDS_PERSON)
                && entry.member != *author
                && let Some(notice) = dag.find(entry.id)
                && !tally
                    .opinions(id)
                    .iter()
                    .filter_map(|opinion| dag.find(opinion.entry))
                    .any(|review| review != notice && dag.reaches(notice, review))
            {
                latest = latest.max(Some((entry.seq, &entry.member, why)));
            }
        }
        let (_, member, why) = latest?;
        Some(format!("{member}: {}", start_of(why, SHOWN_CHARS)))
    }

    /// Returns whether an open change goes no further without its author.
    pub(crate) fn is_stopped(&self, proposal: &ProposalView) -> bool {
        let mut objections = proposal.status.objections.iter();
        objections.any(|it| it.is_about_this_change) || self.is_held_by_panel(proposal)
    }

    /// Returns whether a panel takes an open change of files no further: one of its programs rejects
    /// the change, or it waits for the person.
    fn is_held_by_panel(&self, view: &ProposalView) -> bool {
        match view.status.blocker {
            Some(Blocker::Person) => kind_for_person(self, view).is_none(),
            Some(Blocker::Objection) => self.latest_reviews(view.id).iter().any(|(_, review)| {
                review.verdict == Verdict::Reject && Provenance::of(&review.evidence).is_some()
            }),
            _ => false,
        }
    }

    /// Returns the last notice of a reviewer program that has still not reviewed a change.
    pub(super) fn could_not_review(&self, id: EntryId) -> Option<String> {
        let tally = &self.loaded.tally;
        let (entry, notice) = tally
            .versions(id)
            .flat_map(|it| tally.comments(it))
            .filter(|(_, comment)| comment.text.starts_with(COULD_NOT_REVIEW))
            .filter(|(entry, _)| tally.opinion(&entry.member, id).is_none())
            .max_by_key(|(entry, _)| (&entry.member, entry.seq))?;
        let text = start_of(&notice.text, SHOWN_CHARS);
        Some(format!("{} {text}", entry.member))
    }
}
