//! Small files in which a clone remembers what its commands have printed or left undone.

use std::fs;
use std::path::PathBuf;

use git_quorum_repository::repo::Repo;

/// How many lines a file keeps.
const LINES_KEPT: usize = 1024;

/// A file with the latest lines that were added to it. It may be lost at any time.
pub(crate) struct Memo<'a> {
    repo: &'a Repo,
    pub path: PathBuf,
}

impl<'a> Memo<'a> {
    pub(crate) fn named(name: &str, repo: &'a Repo) -> Self {
        let path = repo.quorum_dir().join(name);
        Self { repo, path }
    }

    /// Returns the lines, the oldest first.
    pub(crate) fn lines(&self) -> Vec<String> {
        // A file that cannot be read is the same as one that was lost.
        let text = fs::read_to_string(&self.path).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }

    /// Makes these lines the latest ones.
    pub(crate) fn add(&self, new: impl IntoIterator<Item = String>) {
        let before = self.lines();
        let mut lines = before.clone();
        for line in new {
            lines.retain(|it| *it != line);
            lines.push(line);
        }
        if lines != before {
            lines.drain(..lines.len().saturating_sub(LINES_KEPT));
            self.repo
                .write_cache(&self.path, lines.join("\n").as_bytes());
        }
    }
}
