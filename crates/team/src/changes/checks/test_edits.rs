//! What a change takes away from the tests that its branch has. These are facts for reviewers and
//! auditors, and stop nothing.

use std::fmt;

use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Objects;
use git_quorum_repository::repo::objects::changed_lines::LineCounts;
use git_quorum_repository::repo::objects::patch::{FileChange, Pathspecs};
use git_quorum_repository::wording::counted;

use super::test_files::{TestFile, is_skip};
use crate::Result;

/// An edit of an existing test file that can make the tests easier to pass.
#[derive(Debug)]
pub(crate) struct TestEdit {
    /// The path before the change.
    path: String,
    kind: EditKind,
}

#[derive(Debug, PartialEq, Eq)]
enum EditKind {
    Deletes,
    /// The file gets this path, at which it looks less like a test.
    Renames(String),
    AddsSkips(Vec<String>),
    RemovesLines(Vec<String>),
}

/// Returns the edits of existing tests between two commits. Moving or indenting a line is none.
pub(crate) fn test_edits(
    objects: &Objects,
    from: Option<Oid>,
    to: Option<Oid>,
) -> Result<Vec<TestEdit>> {
    let is_test = |path: &[u8]| TestFile::of(&String::from_utf8_lossy(path)).is_some();
    let mut edits = Vec::new();
    // Looking for renames can cost a process.
    if objects
        .changed_paths(from, to)?
        .iter()
        .any(|it| is_test(it))
    {
        for file in objects
            .repo()
            .patch(from, to, Pathspecs::default())?
            .files()
        {
            if file.old.is_some() && is_test(file.old_path()) {
                edits.extend(edits_of(objects, file)?);
            }
        }
    }
    // A long list is cut, so the most common kind comes last.
    edits.sort_by_key(|it| matches!(it.kind, EditKind::RemovesLines(_)));
    Ok(edits)
}

fn edits_of(objects: &Objects, file: &FileChange) -> Result<Vec<TestEdit>> {
    let path = String::from_utf8_lossy(file.old_path());
    let new_path = String::from_utf8_lossy(&file.path);
    let edit = |kind| TestEdit {
        path: path.to_string(),
        kind,
    };
    if file.new.is_none() {
        return Ok(vec![edit(EditKind::Deletes)]);
    }
    let mut edits = Vec::new();
    if TestFile::of(&new_path) < TestFile::of(&path) {
        edits.push(edit(EditKind::Renames(new_path.to_string())));
    }
    let old = objects.small_text(file.old)?;
    let new = objects.small_text(file.new)?;
    let mut skips = lines_beyond(&new, &old);
    skips.retain(|line| is_skip(&path, line));
    if !skips.is_empty() {
        edits.push(edit(EditKind::AddsSkips(skips)));
    }
    let removed = lines_beyond(&old, &new);
    if !removed.is_empty() {
        edits.push(edit(EditKind::RemovesLines(removed)));
    }
    Ok(edits)
}

/// Returns the lines that one text has more often than another.
fn lines_beyond(text: &str, other: &str) -> Vec<String> {
    let mut counts = LineCounts::of(other.lines());
    text.lines()
        .filter(|line| !counts.take(line))
        .map(str::to_owned)
        .collect()
}

impl TestEdit {
    /// Returns whether an edit of another version takes away all that this one does.
    pub(super) fn is_part_of(&self, other: &Self) -> bool {
        use EditKind::{AddsSkips, RemovesLines};
        self.path == other.path
            && match (&self.kind, &other.kind) {
                (AddsSkips(own), AddsSkips(theirs)) | (RemovesLines(own), RemovesLines(theirs)) => {
                    lines_beyond(&own.join("\n"), &theirs.join("\n")).is_empty()
                }
                (own, theirs) => own == theirs,
            }
    }
}

/// Gives words that follow "the change".
impl fmt::Display for TestEdit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = quote::path(&self.path);
        match &self.kind {
            EditKind::Deletes => write!(f, "deletes {path}"),
            EditKind::Renames(new) => write!(f, "renames {path} to {}", quote::path(new)),
            EditKind::AddsSkips(lines) => {
                write!(f, "adds {} to {path}", counted(lines.len(), "skip"))
            }
            EditKind::RemovesLines(lines) => {
                write!(
                    f,
                    "removes or rewrites {} of {path}",
                    counted(lines.len(), "line")
                )
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_repository::repo::testing::Sandbox;

    use super::*;

    const PATH: &str = "tests/test_a.py";
    const TEXT: &str = "one\n\ntwo\ntwo\n";

    fn edits(path: &str, text: &str) -> Vec<TestEdit> {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let from = sandbox.commit_text(&repo, &[], &[(PATH, TEXT), ("code.py", "gone\n")]);
        let to = sandbox.commit_text(&repo, &[], &[(path, text), ("test_new.py", "@skip\n")]);
        test_edits(&repo.objects().unwrap(), Some(from), Some(to)).unwrap()
    }

    #[test]
    fn only_what_existing_tests_lose_is_an_edit() {
        for (path, text, expected) in [
            ("other", "", "deletes tests/test_a.py"),
            ("tests/a.py", TEXT, "renames tests/test_a.py to tests/a.py"),
            (
                PATH,
                "one\ntwo\n# two\n",
                "removes or rewrites 1 line of tests/test_a.py",
            ),
            (
                PATH,
                "@skip\none\ntwo\ntwo\n",
                "adds 1 skip to tests/test_a.py",
            ),
            (PATH, "two\r\n  two\nthree\none", ""),
            ("unit/test_b.py", TEXT, ""),
        ] {
            assert_eq!(
                String::from_iter(edits(path, text).iter().map(TestEdit::to_string)),
                expected
            );
        }
    }

    #[test]
    fn a_further_removal_is_no_part_of_an_earlier_one() {
        let [less, more] = ["one\ntwo\n", "one\n"].map(|text| edits(PATH, text).remove(0));
        assert!(less.is_part_of(&more) && !more.is_part_of(&less));
    }
}

#[cfg(test)]
mod on_demand {
    use std::collections::{BTreeMap, BTreeSet};

    use git_quorum_repository::repo::Repo;
    use git_quorum_repository::repo::testing::Sandbox;

    use super::*;

    /// Counts edits of tests and conflict markers in the last 200 commits on a first-parent line.
    #[test]
    #[ignore = "needs a repository in GIT_QUORUM_HISTORY"]
    fn the_facts_of_a_real_history_are_counted() {
        let sandbox = Sandbox::new();
        let path = std::env::var("GIT_QUORUM_HISTORY").unwrap();
        let repo = Repo::discover_with(path.as_ref(), sandbox.env()).unwrap();
        let objects = repo.objects().unwrap();
        let mut counts = BTreeMap::<_, usize>::new();
        for step in objects
            .first_parent_line(repo.resolve("HEAD").unwrap().unwrap())
            .take(200)
        {
            let (commit, parents) = step.unwrap();
            let mut facts = BTreeSet::from(["commits"]);
            for edit in test_edits(&objects, Some(parents[0]), Some(commit)).unwrap() {
                facts.insert("any edit");
                facts.insert(match edit.kind {
                    EditKind::Deletes => "deletes",
                    EditKind::Renames(_) => "renames",
                    EditKind::AddsSkips(_) => "adds skips",
                    EditKind::RemovesLines(_) => "removes lines",
                });
            }
            for place in objects.new_conflict_markers(parents[0], commit).unwrap() {
                println!("{commit} {place:?}");
                facts.insert("conflict markers");
            }
            for fact in facts {
                *counts.entry(fact).or_default() += 1;
            }
        }
        println!("{counts:?}");
    }
}
