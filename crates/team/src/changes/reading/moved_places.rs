//! Finds the lines that the place of a remark has in another version (`ledger-spec/view.md`, "Threads").

use std::collections::BTreeMap;
use std::num::NonZeroU64;

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::objects::patch::{LineKind, NumberedFile, Pathspecs};

use crate::changes::discussion::remark::{Lines, Place};
use crate::session::Session;

/// How many bytes of the difference between two versions are read.
const DIFFERENCE_BYTES: usize = 4 << 20;

/// Moves places to one version. Keep it for all remarks, because it compares each other version once.
pub(crate) struct MovedPlaces<'a> {
    session: &'a Session,
    version: EntryId,
    /// What differs from each other version. `None` if the two cannot be compared.
    differences: BTreeMap<EntryId, Option<Vec<NumberedFile>>>,
}

impl<'a> MovedPlaces<'a> {
    pub(crate) fn to(version: EntryId, session: &'a Session) -> Self {
        Self {
            session,
            version,
            differences: BTreeMap::new(),
        }
    }

    /// Returns where a place of the proposal `from` is now. `None` if its first or last line was
    /// edited, or if that is not known.
    pub(crate) fn find(&mut self, place: &Place, from: EntryId) -> Option<Place> {
        let Some(lines) = place.lines else {
            return Some(place.clone());
        };
        if from == self.version {
            return Some(place.clone());
        }
        // Their numbers are those of the commit at which the other version starts.
        if lines.are_removed {
            return None;
        }
        let entry = self.differences.entry(from);
        let files = entry.or_insert_with(|| difference(self.session, from, self.version));
        let changed = files
            .as_ref()?
            .iter()
            .find(|file| *file.stat.renamed_from.as_ref().unwrap_or(&file.stat.path) == place.file);
        let Some(file) = changed else {
            return Some(place.clone());
        };
        Some(Place {
            file: file.stat.path.clone(),
            lines: Some(Lines {
                first: line_after(file, lines.first)?,
                last: line_after(file, lines.last)?,
                are_removed: false,
            }),
        })
    }
}

fn difference(session: &Session, old: EntryId, new: EntryId) -> Option<Vec<NumberedFile>> {
    let tally = &session.loaded.tally;
    let old = tally.ref_change(old)?.to;
    let new = tally.ref_change(new)?.to;
    // Servers drop the commits of replaced changes. The caller then names the version of the remark.
    let patch = session.repo.patch(old, new, Pathspecs::default()).ok()?;
    patch.numbered(DIFFERENCE_BYTES).ok()
}

/// Returns the number that a line has after a patch. `None` if the patch removes it, or was cut.
fn line_after(file: &NumberedFile, line: NonZeroU64) -> Option<NonZeroU64> {
    if file.lines.is_empty() && file.stat.added + file.stat.removed > 0 {
        return None;
    }
    let line = line.get();
    let mut number = line;
    for patched in &file.lines {
        match patched.kind {
            // A hunk ends with kept lines, so a line below it moves as far as they do.
            LineKind::Kept { old, new } if old <= line => number = (line - old).checked_add(new)?,
            LineKind::Removed { old } if old == line => return None,
            _ => {}
        }
    }
    NonZeroU64::new(number)
}
