//! Finds the edits of a stacked change that others touched before its lower change landed
//! (`ledger-spec/stacks.md`, "Edits of others").
//!
//! The merge starts at the lower change, and cannot see an edit that was made and taken back earlier.

use git_quorum_core::charter::Charter;
use git_quorum_core::lines;

use super::changed_paths::ChangedPaths;
use super::file_merge::FileMerger;
use super::file_plan::FilePlan;
use crate::repo::{ChangedFile, RepoError, TreeFile};

/// Adds a conflict for each file that a plan alters, and whose pieces one of the `moves` has edited
/// too. `own` are the files of the stacked change.
pub(super) fn add_conflicts(
    plan: &mut FilePlan,
    own: &[ChangedFile],
    moves: &[&ChangedPaths],
    charter: &Charter,
    merger: &mut FileMerger<'_>,
) -> Result<(), RepoError> {
    for file in own {
        let altered = plan.files.binary_search_by_key(&&file.path, |it| &it.path);
        if altered.is_err() {
            continue;
        }
        for other in moves.iter().filter(|it| it.meets_path(&file.path)) {
            if let Some(pieces) = conflict(file, other, charter, merger, &mut plan.cost)? {
                plan.add_conflict(file.path.clone(), pieces);
                break;
            }
        }
    }
    Ok(())
}

/// Returns the pieces of a file that a move edits too, or `None` if the two do not conflict. The list
/// is empty if their lines cannot be compared.
fn conflict(
    file: &ChangedFile,
    other: &ChangedPaths,
    charter: &Charter,
    merger: &mut FileMerger<'_>,
    cost: &mut usize,
) -> Result<Option<Vec<lines::Conflict>>, RepoError> {
    if let Some(merging) = charter.merging_of(&file.path)
        && let Some(versions) = versions(file, other)
        && let Some([old, new, before, after]) = merger.read_four(versions, cost)?
    {
        let pieces = lines::edited_by_both(merging, [&old, &new, &before, &after]);
        return Ok((!pieces.is_empty()).then_some(pieces));
    }
    Ok(Some(Vec::new()))
}

/// Returns a file before and after its change, and before and after a move. Returns `None` if one is
/// absent, if another path of the move meets it, or if both change its mode.
fn versions(file: &ChangedFile, other: &ChangedPaths) -> Option<[TreeFile; 4]> {
    let theirs = other.sole_file(&file.path)?;
    let versions @ [old, new, before, after] = [file.old?, file.new?, theirs.old?, theirs.new?];
    (old.mode == new.mode || before.mode == after.mode).then_some(versions)
}
