//! Finds files among the refs that hold no ref.
//!
//! Cloud drives, file managers and virus scanners put files into every directory. Git takes each
//! file below `refs/` for a ref, and then stops when it fetches or receives anything.

use std::fs;
use std::path::{Path, PathBuf};

use git_quorum_core::id::Oid;

use super::list::valid_ref_name;
use crate::repo::Repo;

/// The most files that are listed.
const MOST_FILES: usize = 10;

impl Repo {
    /// Returns the files below `refs/` that Git mistakes for refs. The list is empty for a
    /// repository that keeps its refs in tables.
    pub fn stray_ref_files(&self) -> Vec<PathBuf> {
        let mut found = Vec::new();
        if self.refs_are_files().is_ok_and(|are_files| are_files) {
            add_stray(self.git_dir(), "refs", &mut found);
        }
        found
    }
}

/// Adds the stray files of a directory, in the order of their names.
fn add_stray(git_dir: &Path, directory: &str, found: &mut Vec<PathBuf>) {
    // Git also skips a directory that it cannot read.
    let Ok(listing) = fs::read_dir(git_dir.join(directory)) else {
        return;
    };
    let mut entries: Vec<_> = listing.flatten().collect();
    entries.sort_by_key(fs::DirEntry::file_name);
    for entry in entries {
        let part = entry.file_name().to_string_lossy().into_owned();
        // Git also skips hidden files and locks.
        if found.len() >= MOST_FILES || part.starts_with('.') || part.ends_with(".lock") {
            continue;
        }
        let name = format!("{directory}/{part}");
        match entry.file_type() {
            Ok(kind) if kind.is_dir() => add_stray(git_dir, &name, found),
            Ok(kind) if kind.is_file() && !is_ref(&name, &entry.path()) => found.push(entry.path()),
            _ => {}
        }
    }
}

/// Whether a file has the name and the form of a ref. A file that cannot be read counts as a ref.
fn is_ref(name: &str, path: &Path) -> bool {
    let Ok(bytes) = fs::read(path) else {
        return true;
    };
    let text = String::from_utf8_lossy(&bytes);
    let has_form = text.starts_with("ref:") || text.trim_end().parse::<Oid>().is_ok();
    has_form && valid_ref_name(name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn files_that_are_no_refs_are_found_and_refs_are_not() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let commit = sandbox.commit_text(&repo, &[], &[("f", "1")]).to_string();
        let refs = repo.git_dir().join("refs");
        sandbox.git(repo.git_dir(), &["update-ref", "refs/heads/a/b", &commit]);
        sandbox.git(
            repo.git_dir(),
            &["symbolic-ref", "refs/heads/c", "refs/heads/a/b"],
        );
        for ignored in [".DS_Store", "heads/a/x.lock"] {
            fs::write(refs.join(ignored), "x").unwrap();
        }
        assert!(repo.stray_ref_files().is_empty());
        fs::write(refs.join("desktop.ini"), "[.ShellClassInfo]\r\n").unwrap();
        fs::write(refs.join("heads/a/b (conflicted copy)"), &commit).unwrap();
        fs::write(refs.join("heads/empty"), "").unwrap();
        let expected = ["desktop.ini", "heads/a/b (conflicted copy)", "heads/empty"];
        assert_eq!(repo.stray_ref_files(), expected.map(|name| refs.join(name)));
    }
}
