//! Finds the edits of open changes whose commits a change has without them (`ledger-spec/view.md`,
//! "Swallowed edits"). Once it lands, Git takes those edits for merged and reverted.

use std::collections::BTreeSet;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::objects::patch::FileChange;
use git_quorum_repository::repo::{Ancestry, ChangedFile, Objects, if_usable};
use git_quorum_repository::store::has_edits;

use super::edit::Edit;
use crate::Result;
use crate::changes::versions::open::open_changes;
use crate::session::Session;

/// Describes the swallowed edits in the first version `id`. A line for each file comes first, so that
/// a view which cuts the list still names them all. Then the lines of those files follow.
pub(super) fn swallowed_edits(session: &Session, id: EntryId) -> Result<Vec<String>> {
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    let Some((Some(from), Some(to))) = tally.ref_change(id).map(|it| (it.from, it.to)) else {
        return Ok(Vec::new());
    };
    let mut ancestry = Ancestry::new(objects);
    let mut inner = BTreeSet::from_iter(ancestry.latest_new(to, Some(from), usize::MAX)?.0);
    // The last commit has its own edits.
    inner.remove(&to);
    if inner.is_empty() {
        return Ok(Vec::new());
    }
    let mut files = BTreeSet::new();
    let mut lines = Vec::new();
    for other in BTreeSet::from_iter(open_changes(tally).map(|it| tally.first_version(it.id))) {
        if let Some(change) = tally.ref_change(other)
            && let Some(theirs) = change.to
            && other != id
            && !change.is_renewal_or_batch()
            && !tally.is_withdrawn(other)
        {
            let shared = if_usable(ancestry.new_among(&inner, theirs, change.from))?;
            let results = Results { ours: to, theirs };
            for commit in shared.unwrap_or_default() {
                for file in results.undone_in(objects, commit)? {
                    files.insert(format!("{} edits {}", other.short(), file.label));
                    lines.extend(file.lines);
                }
            }
        }
    }
    Ok(files.into_iter().chain(lines).collect())
}

/// The values of the change that is shown, and of an open one with which it shares commits.
struct Results {
    ours: Oid,
    theirs: Oid,
}

struct UndoneFile {
    label: String,
    lines: Vec<String>,
}

impl Results {
    /// Returns the edits of a shared commit that their result has, and ours lacks.
    fn undone_in(&self, objects: &Objects, commit: Oid) -> Result<Vec<UndoneFile>> {
        let mut undone = Vec::new();
        let [parent] = *objects.parents(commit)? else {
            return Ok(undone);
        };
        for file in objects.changed_files(Some(parent), Some(commit))? {
            let ours = objects.entry_at(self.ours, &file.path)?;
            let theirs = objects.entry_at(self.theirs, &file.path)?;
            if ours == theirs || has_edits(objects, ours, &file)? {
                continue;
            }
            let is_whole_edit = has_edits(objects, theirs, &file)?;
            let difference = FileChange::from(ChangedFile {
                path: file.path.clone(),
                old: theirs,
                new: ours,
            });
            let made = Edit::of(objects, &FileChange::from(file))?;
            let differing = Edit::of(objects, &difference)?;
            let label = difference.label();
            let mut lines = Vec::new();
            for line in made.removed.intersection(&differing.added) {
                lines.push(format!("{label} keeps: {line}"));
            }
            for line in made.added.intersection(&differing.removed) {
                lines.push(format!("{label} lacks: {line}"));
            }
            if is_whole_edit || !lines.is_empty() {
                undone.push(UndoneFile { label, lines });
            }
        }
        Ok(undone)
    }
}
