//! Compares commits for users of the library, as text of a limited length. The commands of this
//! program use `patch/`, which also reports what a text leaves out.
//!
//! Knows nothing of what the commits are for.

use std::io::Read as _;
use std::ops::Range;

use git_quorum_core::id::Oid;

use super::patch::{PatchText, Pathspecs, TextOptions};
use crate::repo::process::git::{self, GitCommand};
use crate::repo::{Repo, RepoError};

/// How many commits of each version are compared one by one. The work grows with their product.
const MOST_COMMITS: usize = 100;

/// The start of what git printed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Printed {
    /// Whole lines.
    pub text: String,
    /// Whether lines were left out.
    pub is_cut: bool,
}

impl Repo {
    /// Compares two ranges of commits, as `git range-diff` does. `limit` bounds the text, in bytes.
    ///
    /// Returns `None` if that would not show everything that differs: if a commit has no
    /// counterpart in the other range, if there are merges, or if there are too many commits.
    /// Settings and `info/attributes` of the clone affect the text, and can hide lines.
    pub fn range_diff(
        &self,
        old: Range<Oid>,
        new: Range<Oid>,
        limit: usize,
    ) -> Result<Option<Printed>, RepoError> {
        let [old, new] = [old, new].map(|range| format!("{}..{}", range.start, range.end));
        for range in [&old, &new] {
            let most = format!("--max-count={}", MOST_COMMITS + 1);
            let command = self.git("rev-list").args(["--parents", &most, range, "--"]);
            let listed = command.run()?.text();
            // A line names a commit and its parents.
            let has_merge = listed.lines().any(|line| line.split(' ').count() > 2);
            if has_merge || !(1..=MOST_COMMITS).contains(&listed.lines().count()) {
                return Ok(None);
            }
        }
        // The commits are versions of one change, so even very different ones belong together.
        let options = ["--no-color", "--no-notes", "--creation-factor=999"];
        let command = self
            .git("range-diff")
            .config("core.quotePath", "false")
            .without_attributes(self.object_format())
            .args(options)
            .args([old, new]);
        let printed = start_of_output(command, limit)?;
        let signs: Vec<_> = printed.text.lines().filter_map(sign_of_pair).collect();
        let shows_all = signs.contains(&"!") && signs.iter().all(|sign| ["=", "!"].contains(sign));
        if shows_all {
            Ok(Some(printed))
        } else {
            Ok(None)
        }
    }

    /// Compares the files of two commits at these paths. `limit` bounds the text, in bytes.
    pub fn diff_text(
        &self,
        old: Oid,
        new: Oid,
        paths: &[String],
        limit: usize,
    ) -> Result<Printed, RepoError> {
        let literal: Vec<_> = paths.iter().map(|it| format!(":(literal){it}")).collect();
        let pathspecs = Pathspecs {
            patterns: &literal,
            directory: "",
        };
        let patch = self.patch(Some(old), Some(new), pathspecs)?;
        let PatchText { text, is_cut, .. } = patch.text(TextOptions::up_to(limit))?;
        Ok(Printed { text, is_cut })
    }
}

/// Returns how a line of `git range-diff` compares two commits: `=` if they are the same, `!` if
/// they differ, `<` or `>` if one of them has no counterpart. Returns `None` for a line of a
/// difference, which is indented further. The form is `1:  0123456 ! 1:  89abcde Title`.
fn sign_of_pair(line: &str) -> Option<&str> {
    let mut words = line.split_whitespace();
    let is_head = !line.starts_with("    ") && words.next()?.ends_with(':');
    if is_head { words.nth(1) } else { None }
}

/// Runs `git range-diff`, and returns the whole lines at the start of its output.
fn start_of_output(command: GitCommand, limit: usize) -> Result<Printed, RepoError> {
    let mut child = command.start()?;
    drop(child.stdin.take());
    let most = u64::try_from(limit).unwrap_or(u64::MAX).saturating_add(1);
    let mut bytes = Vec::new();
    let read = match child.stdout.take() {
        // This closes the pipe after reading, which stops a command that has more output.
        Some(stdout) => stdout.take(most).read_to_end(&mut bytes),
        None => Ok(0),
    };
    let is_cut = bytes.len() > limit;
    let waited = child.wait_with_output();
    let output = read.and(waited).map_err(|source| git::GitError::Start {
        command: "range-diff",
        source,
    })?;
    if !is_cut && !output.status.success() {
        return Err(git::failed("range-diff", &git::Output::of(output, None)).into());
    }
    if is_cut {
        let line_end = bytes.iter().rposition(|byte| *byte == b'\n');
        bytes.truncate(line_end.map_or(limit, |end| end + 1));
    }
    Ok(Printed {
        text: String::from_utf8_lossy(&bytes).into_owned(),
        is_cut,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn headers_of_commits_are_recognised_among_the_lines_of_a_difference() {
        assert_eq!(sign_of_pair("1:  0123456 ! 1:  89abcde Title"), Some("!"));
        assert_eq!(sign_of_pair(" 2:  0123456 = 12:  89abcde Title"), Some("="));
        assert_eq!(sign_of_pair("1:  0123456 < -:  ------- Title"), Some("<"));
        assert_eq!(sign_of_pair("    a: b = c"), None);
        assert_eq!(sign_of_pair(""), None);
    }

    #[test]
    fn ranges_are_compared_only_if_the_comparison_shows_everything() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let base = sandbox.commit_text(&repo, &[], &[("a", "a\n")]);
        let old = sandbox.commit_text(&repo, &[base], &[("a", "b\n")]);
        let amended = sandbox.commit_text(&repo, &[base], &[("a", "c\n")]);
        let added = sandbox.commit_text(&repo, &[old], &[("a", "c\n")]);
        let merge = sandbox.commit_text(&repo, &[old, amended], &[("a", "hidden\n")]);
        let compare = |new| repo.range_diff(base..old, base..new, 1000).unwrap();
        assert!(compare(amended).unwrap().text.contains("+c"));
        for new in [old, added, merge, base] {
            assert_eq!(compare(new), None);
        }
    }

    #[test]
    fn a_long_difference_is_cut_at_the_end_of_a_line() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let long = "a line\n".repeat(10_000);
        let old = sandbox.commit_text(&repo, &[], &[("a", "a\n"), ("b", "b\n")]);
        let new = sandbox.commit_text(&repo, &[old], &[("a", &long), ("b", "c\n")]);
        let cut = repo.diff_text(old, new, &["a".to_owned()], 1000).unwrap();
        assert!(cut.is_cut && cut.text.len() <= 1000 && cut.text.ends_with("+a line\n"));
        let whole = repo.diff_text(old, new, &["b".to_owned()], 1000).unwrap();
        assert!(
            !whole.is_cut && whole.text.ends_with("-b\n+c\n"),
            "{whole:?}"
        );
        assert!(!whole.text.contains("a line"));
    }
}
