//! Which other change a change conflicts with, and where.

use super::lost_to::LostTo;
use super::proposal::ProposalView;
use super::status::Blocker;
use crate::client::changes::landing::renewable::next_move;
use crate::client::{Result, Session};
use crate::id::EntryId;
use crate::ledger::RefProposal;
use crate::lines::Merging;
use crate::quote;
use crate::store::{ChangedPaths, FileConflict, overlap};
use crate::wording::how_to_merge_lines;

/// How many open changes, and how many places of one conflict, are named.
const NAMED: usize = 4;

impl Session {
    /// Returns a sentence for each open change that could not land together with this one.
    pub(crate) fn conflicts_with_open_changes(&self, new: &ProposalView) -> Result<Vec<String>> {
        let tally = &self.loaded.tally;
        let objects = self.loaded.objects();
        let (_, charter) = self.charter()?;
        let Some(change) = tally.ref_change(new.id) else {
            return Ok(Vec::new());
        };
        let value = self.ref_value(change.name.as_str())?;
        let onto = next_move(tally, &change.name, value).and_then(|it| it.from);
        let (Some(onto), Some(_)) = (onto, change.to) else {
            return Ok(Vec::new());
        };
        // A forge merges by lines whatever the charter says, and reports its own conflicts.
        if new.status.is_for_forge || !new.state.is_open() {
            return Ok(Vec::new());
        }
        let ours = ChangedPaths::between(objects, change.from, change.to)?;
        let mut sentences = Vec::new();
        for id in self.open_ids()? {
            if sentences.len() == NAMED {
                break;
            }
            if self.change_id(id) != new.change_id
                && !tally.is_decided(id)
                && let Some(other) = tally.ref_change(id)
                && other.name == change.name
                && !other.is_batch()
                // Commits that are not here show no conflict.
                && let Ok(theirs) = ChangedPaths::between(objects, other.from, other.to)
                && let Some(at) = overlap(objects, |it| charter.merging_of(it), onto, &ours, &theirs)
                && !self.loaded.stacks([new.id, id].into_iter()).are_stacked(&new.id, &id)
            {
                sentences.push(format!(
                    "It conflicts with the open change {}, in {}. The one that comes second goes \
                     back to its author.",
                    self.describe_change(id),
                    location(&at.path, at.line)
                ));
            }
        }
        Ok(sentences)
    }

    /// Explains the conflict that keeps a change from being renewed. `None` if it has none, or if
    /// commits are not here.
    pub(super) fn lost_to(&self, view: &ProposalView) -> Option<LostTo> {
        if view.status.blocker != Some(Blocker::Conflict) || view.status.is_for_forge {
            return None;
        }
        let tally = &self.loaded.tally;
        let change = tally.ref_change(view.change_id)?;
        let files = self.conflicts_since(view.id)?;
        let decision = self.first_conflicting_decision(view, change, &files)?;
        let mut parts = tally.parts_or_itself(decision);
        parts.retain(|id| self.touches(*id, &files));
        let overlaps = |id: &&EntryId| self.overlaps(change, **id);
        let overlapping = parts.iter().find(overlaps);
        let other = *overlapping.or(parts.first())?;
        let standing = self.ref_standing([decision]).ok()?;
        Some(LostTo {
            other: self.describe_change(other),
            has_landed: self.has_landed(decision, &standing),
            places: quote::first_few(files.iter().flat_map(locations), NAMED),
            cure: match overlapping {
                Some(_) => None,
                None => how_to_merge_lines(self.charter().ok()?.1),
            },
        })
    }

    /// Returns the first decision since a change began on which it no longer fits.
    fn first_conflicting_decision(
        &self,
        view: &ProposalView,
        change: &RefProposal,
        files: &[FileConflict],
    ) -> Option<EntryId> {
        let latest_first = self.loaded.tally.decisions_back(&view.subject)?;
        let since = latest_first
            .map(|it| it.id)
            .take_while(|id| *id != change.base);
        let candidates = Vec::from_iter(since.filter(|id| self.touches(*id, files)));
        let (last, earlier) = candidates.split_first()?;
        let conflicts = |id: &&EntryId| {
            let found = self.carrier(**id).map(|it| it.conflicts(change));
            matches!(found, Ok(Ok(files)) if !files.is_empty())
        };
        Some(*earlier.iter().rev().find(conflicts).unwrap_or(last))
    }

    fn touches(&self, id: EntryId, files: &[FileConflict]) -> bool {
        self.paths_of(id)
            .is_some_and(|paths| files.iter().any(|it| paths.meets_path(&it.path)))
    }

    /// Returns whether two changes would conflict even if all lines were merged.
    fn overlaps(&self, change: &RefProposal, other: EntryId) -> bool {
        let objects = self.loaded.objects();
        let ours = ChangedPaths::between(objects, change.from, change.to);
        match (change.from, ours, self.paths_of(other)) {
            (Some(from), Ok(ours), Some(theirs)) => {
                overlap(objects, |_| Some(Merging::EqualEdits), from, &ours, &theirs).is_some()
            }
            _ => true,
        }
    }

    /// `None` if the commits of the proposal are not here.
    fn paths_of(&self, id: EntryId) -> Option<ChangedPaths> {
        let change = self.loaded.tally.ref_change(id)?;
        ChangedPaths::between(self.loaded.objects(), change.from, change.to).ok()
    }

    fn describe_change(&self, id: EntryId) -> String {
        let tally = &self.loaded.tally;
        let short = self.change_id(id).short();
        let Some(proposal) = tally.proposal(id) else {
            return short;
        };
        let title = quote::line(tally.content(proposal).title());
        format!("{short} \"{title}\" by {}", proposal.author)
    }
}

fn locations(file: &FileConflict) -> Vec<String> {
    if file.pieces.is_empty() {
        return vec![location(&file.path, None)];
    }
    let starts = file.pieces.iter().map(|it| Some(it.lines.start));
    starts.map(|line| location(&file.path, line)).collect()
}

fn location(path: &[u8], line: Option<usize>) -> String {
    let path = quote::path(&*String::from_utf8_lossy(path));
    match line {
        Some(line) => format!("{path}:{line}"),
        None => path,
    }
}
