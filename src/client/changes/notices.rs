//! What a panel says about a change beside its verdicts (`ledger-spec/version-2.md`, "Panels").
//! A notice is a comment, which no rule reads.

use crate::client::excerpt::start_of;
use crate::client::session::Session;
use crate::id::EntryId;

/// How a notice begins that says that no program takes a change further.
pub(crate) const NEEDS_PERSON: &str = "needs the person: ";

/// How a notice begins that says that a reviewer program had no result.
pub(crate) const COULD_NOT_REVIEW: &str = "could not review: ";

/// How many characters of a notice a status shows.
const SHOWN_CHARS: usize = 200;

impl Session {
    /// Returns why a change waits for the person, and who says so. A later review ends that.
    pub(crate) fn needs_person(&self, id: EntryId) -> Option<String> {
        let (tally, dag) = (&self.loaded.tally, self.loaded.tally.dag());
        let author = &tally.proposal(id)?.proposer;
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
