//! Tells the line which changes overlap, and remembers that until the next decision.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use git_quorum_core::consensus::{Slot, Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_repository::store::{ChangedPaths, overlap};
use git_quorum_team::{Result, Session};

#[derive(Default)]
pub(super) struct Overlaps {
    /// The charter and the open slots for which the answers hold.
    basis: Option<(EntryId, Vec<Slot>)>,
    files: BTreeMap<EntryId, ChangedPaths>,
    answers: BTreeMap<(EntryId, EntryId), bool>,
}

impl Overlaps {
    pub(crate) fn forget_outdated(&mut self, tally: &Tally) {
        let basis = Some((tally.charter_in_force(), tally.next_ref_slots().collect()));
        if self.basis != basis {
            *self = Self {
                basis,
                ..Self::default()
            };
        }
    }

    pub(crate) fn between(&mut self, session: &Session, one: EntryId, other: EntryId) -> bool {
        if let Some(known) = self.answers.get(&(one, other)) {
            return *known;
        }
        // The survey reports a change that cannot be read. Nobody waits for it.
        let Ok(found) = self.compare(session, one, other) else {
            return false;
        };
        self.answers.insert((one, other), found);
        found
    }

    fn compare(&mut self, session: &Session, one: EntryId, other: EntryId) -> Result<bool> {
        let tally = &session.loaded.tally;
        let objects = session.loaded.objects();
        for id in [one, other] {
            if let Entry::Vacant(unread) = self.files.entry(id)
                && let Some(change) = tally.ref_change(id)
            {
                unread.insert(ChangedPaths::between(objects, change.from, change.to)?);
            }
        }
        if let (Some(ours), Some(theirs)) = (self.files.get(&one), self.files.get(&other))
            && ours.meets_any(theirs)
            && let Some(change) = tally.ref_change(one)
            && tally
                .ref_change(other)
                .is_some_and(|it| it.name == change.name)
            && let Some(slot) = tally.next_slot(&Subject::Ref(change.name.clone()))
            && let Some(onto) = tally.ref_change(slot.base).map_or(change.from, |it| it.to)
        {
            let (_, charter) = session.charter()?;
            let merging_of = |path: &[u8]| charter.merging_of(path);
            return Ok(overlap(objects, merging_of, onto, ours, theirs).is_some());
        }
        Ok(false)
    }
}
