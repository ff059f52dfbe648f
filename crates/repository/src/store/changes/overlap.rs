//! Whether two changes edit the same lines of a branch, even if they conflict with that branch
//! (`ledger-spec/steps.md`, "The conflict queue"). Stores nothing.

use git_quorum_core::id::Oid;
use git_quorum_core::lines::{self, Merging};

use super::changed_paths::{ChangedPaths, folded};
use crate::repo::objects::text_merge::merge_preferring_ours;
use crate::repo::{ChangedFile, ObjectKind, Objects, RepoError, TreeFile, lock_command};

/// The first place at which two changes conflict.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Overlap {
    pub path: Vec<u8>,
    /// The line in the first change's file, counted from 1. `None` if its lines are not merged.
    pub line: Option<usize>,
}

/// Returns where one change would conflict with the other, once both are merged onto the commit
/// `onto`. `merging_of` says how the charter merges a path. Lines that cannot be read overlap.
pub fn overlap(
    objects: &Objects,
    merging_of: impl Fn(&[u8]) -> Option<Merging>,
    onto: Oid,
    one: &ChangedPaths,
    other: &ChangedPaths,
) -> Option<Overlap> {
    for ours in &one.files {
        let path = &ours.path;
        if !other.meets(&folded(path)) {
            continue;
        }
        let mut line = None;
        if let Some(theirs) = other.sole_file(path)
            && let Some(merging) = merging_of(path)
            && lock_command(path).is_none()
            && let Ok(file) = objects.entry_at(onto, path)
            && let Ok(Some(latest)) = text_of(objects, file)
            && let Ok(Some(first)) = merged_onto(objects, merging, ours, &latest)
            && let Ok(Some(second)) = merged_onto(objects, merging, theirs, &latest)
        {
            if lines::merge_as(merging, &latest, &second, &[&first]).is_err() {
                line = first_conflict(merging, &latest, &first, &second);
            } else if objects
                .unmergeable_in(onto, &[path])
                .is_ok_and(|it| it.is_empty())
            {
                continue;
            }
        }
        let path = path.clone();
        return Some(Overlap { path, line });
    }
    None
}

/// Returns the first line of `ours` that conflicts with `theirs`.
fn first_conflict(merging: Merging, old: &[u8], ours: &[u8], theirs: &[u8]) -> Option<usize> {
    let conflicts = lines::merge_as(merging, old, ours, &[theirs]).err()?;
    Some(conflicts.first()?.lines.start)
}

/// Applies the edits of a file to its `latest` text. They win where they conflict.
fn merged_onto(
    objects: &Objects,
    merging: Merging,
    file: &ChangedFile,
    latest: &[u8],
) -> Result<Option<Vec<u8>>, RepoError> {
    let (Some(old), Some(new)) = (text_of(objects, file.old)?, text_of(objects, file.new)?) else {
        return Ok(None);
    };
    Ok(match lines::merge_as(merging, &old, &new, &[latest]) {
        Ok(merged) => Some(merged),
        Err(_) => merge_preferring_ours(&old, &new, latest),
    })
}

/// Returns `None` if the file is absent, or cannot be merged line by line.
pub fn text_of(objects: &Objects, file: Option<TreeFile>) -> Result<Option<Vec<u8>>, RepoError> {
    if let Some(file) = file
        && file.is_regular()
        && objects.size_of(file.oid)? <= lines::FILE_BYTES as u64
        && let content = objects.expect(file.oid, ObjectKind::Blob)?
        && lines::is_mergeable(&content)
    {
        return Ok(Some(content));
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn changes_overlap_in_their_lines_or_in_a_path_whose_lines_are_not_merged() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let merging_of = |path: &[u8]| match path {
            b"list" => Some(Merging::List),
            b"whole" => None,
            _ => Some(Merging::EqualEdits),
        };
        // Each letter is a line. Both changes start at `abcdefg`.
        for (path, main, one, other, expected) in [
            ("code", "abcdefg", "aXcdefg", "abcdeYg", false),
            ("code", "abcdefg", "aXcdefg", "abYdefg", true),
            ("code", "aMcdeNg", "aXcdefg", "abcdeYg", false),
            ("code", "aMcdeNg", "aXcdefg", "aYcdefg", true),
            ("code", "aMcdefg", "aXcdeXg", "abcdeYg", true),
            ("code", "aMbcdefg", "aXbcdefg", "aYbcdefg", true),
            ("code", "aMcdefg", "", "abcdeYg", true),
            ("code", "abcdefg", "a\0cdefg", "abcdeYg", true),
            ("list", "aMbcdefg", "aXbcdefg", "aYbcdefg", false),
            ("whole", "abcdefg", "aXcdefg", "abcdeYg", true),
            ("Cargo.lock", "abcdefg", "aXcdefg", "abcdeYg", true),
        ] {
            let commit = |letters: &str| {
                let text = String::from_iter(letters.chars().flat_map(|it| [it, '\n']));
                sandbox.commit_text(&repo, &[], &[(path, text.as_str())])
            };
            let base = Some(commit("abcdefg"));
            let change = |to| ChangedPaths::between(&objects, base, Some(commit(to))).unwrap();
            let found = overlap(
                &objects,
                merging_of,
                commit(main),
                &change(one),
                &change(other),
            );
            assert_eq!(found.is_some(), expected, "{path} {main} {one} {other}");
        }
    }

    #[test]
    fn only_a_shared_path_counts_where_the_lines_cannot_be_read() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let commit =
            |code, notes| sandbox.commit_text(&repo, &[], &[("code", code), ("notes", notes)]);
        let base = commit("a\nb\nc\n", "");
        let change = |to| ChangedPaths::between(&objects, Some(base), Some(to)).unwrap();
        let top = change(commit("X\nb\nc\n", ""));
        let end = change(commit("a\nb\nY\n", ""));
        let notes = change(commit("a\nb\nc\n", "Z\n"));
        let missing = sandbox.commit_text(&sandbox.bare("other"), &[], &[]);
        let found = [(base, &end), (missing, &end), (missing, &notes)].map(|(onto, other)| {
            overlap(&objects, |_| Some(Merging::EqualEdits), onto, &top, other).is_some()
        });
        assert_eq!(found, [false, true, false]);
    }
}
