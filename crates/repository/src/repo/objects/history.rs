//! Walks the history of commits, and reads what a commit says about itself.
//!
//! Reads raw objects only. Knows nothing of what the history is for.

use std::collections::HashSet;

use git_quorum_core::id::Oid;

use super::database::{ObjectKind, Objects};
use crate::repo::RepoError;

/// The author and the title that a commit claims. Neither is verified.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CommitHead {
    /// The name and address of the author.
    pub author: String,
    /// The first line of the message.
    pub title: String,
}

/// The commits that a walk found.
#[derive(Debug, Default)]
pub struct Walked {
    /// The commits that were not seen before. The first one is the start of the walk.
    pub commits: Vec<Oid>,
    /// Why some commits could not be read. `None` if all could.
    pub unread: Option<RepoError>,
}

impl Objects {
    /// Returns the commit at `start` and its ancestors, without those in `seen`, and adds them to
    /// `seen`. An annotated tag stands for its commit.
    ///
    /// The walk ends at commits in `seen`. So several walks with one `seen` read each commit once.
    pub fn walk_new(&self, start: Oid, seen: &mut HashSet<Oid>) -> Walked {
        let mut found = Walked::default();
        let mut open = match self.peel(start) {
            Ok(commit) => vec![commit],
            Err(error) => {
                found.unread = Some(error);
                Vec::new()
            }
        };
        while let Some(commit) = open.pop() {
            if !seen.insert(commit) {
                continue;
            }
            found.commits.push(commit);
            match self.parents(commit) {
                Ok(parents) => open.extend(parents),
                Err(error) => found.unread = found.unread.or(Some(error)),
            }
        }
        found
    }

    /// Returns the time of a commit, in seconds since 1970, as its committer claims it.
    pub fn commit_time(&self, commit: Oid) -> Result<u64, RepoError> {
        let time = self.links(commit)?.time;
        time.ok_or(RepoError::Malformed {
            oid: commit,
            why: "its committer line has no time",
        })
    }

    /// Returns the author and the title of a commit.
    pub fn commit_head(&self, commit: Oid) -> Result<CommitHead, RepoError> {
        let text = CommitText::read(self, commit)?;
        let title = text.message.lines().find(|line| !line.trim().is_empty());
        Ok(CommitHead {
            author: text.author(),
            title: title.unwrap_or_default().to_owned(),
        })
    }

    /// Returns the commits that a commit claims to revert, in the words of `git revert`.
    pub fn reverted_by(&self, commit: Oid) -> Result<Vec<Oid>, RepoError> {
        let text = CommitText::read(self, commit)?;
        let claims = text.message.split("This reverts commit ").skip(1);
        let ids = claims.filter_map(|rest| rest.split(|c: char| !c.is_ascii_hexdigit()).next());
        Ok(ids.filter_map(|id| id.parse().ok()).collect())
    }
}

/// A commit in UTF-8, split into its headers and its message.
pub struct CommitText {
    headers: String,
    pub message: String,
}

impl CommitText {
    pub fn read(objects: &Objects, commit: Oid) -> Result<Self, RepoError> {
        let stored = Self::as_stored(objects, commit)?;
        Ok(stored.decoded(objects, commit)?.unwrap_or(stored))
    }

    /// Reads a commit without decoding it.
    pub fn as_stored(objects: &Objects, commit: Oid) -> Result<Self, RepoError> {
        Ok(Self::parse(&objects.expect(commit, ObjectKind::Commit)?))
    }

    /// Returns how Git decodes this stored text of `commit`. `None` if it names no encoding.
    pub fn decoded(&self, objects: &Objects, commit: Oid) -> Result<Option<Self>, RepoError> {
        if self.header("encoding").is_none() {
            return Ok(None);
        }
        // Git knows every encoding that it can show.
        let format = "--format=author %an <%ae> %ad%ncommitter %cn <%ce> %cd%n%n%B";
        let command = objects.repo().git("rev-list");
        let output = command
            .args(["--max-count=1", "--encoding=UTF-8", "--date=raw", format])
            .arg(commit.to_string())
            .run()?;
        Ok(Some(Self::parse(&output.stdout)))
    }

    /// Splits a commit or a tag, without decoding it.
    pub fn parse(raw: &[u8]) -> Self {
        let text = String::from_utf8_lossy(raw);
        let (headers, message) = text.split_once("\n\n").unwrap_or((&text, ""));
        Self {
            headers: headers.to_owned(),
            message: message.to_owned(),
        }
    }

    /// Returns the name and address of the author.
    pub fn author(&self) -> String {
        // The time and the time zone follow the address.
        match self.header("author").unwrap_or_default().rsplit_once('>') {
            Some((person, _time)) => format!("{person}>"),
            None => String::new(),
        }
    }

    /// Returns the value of the first header of this name.
    pub fn header(&self, name: &str) -> Option<&str> {
        let mut lines = self.headers.lines();
        lines.find_map(|line| line.strip_prefix(name)?.strip_prefix(' '))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn several_walks_find_each_commit_once() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let two = sandbox.commit_text(&repo, &[one], &[("f", "2")]);
        let side = sandbox.commit_text(&repo, &[one], &[("f", "3")]);
        let merge = sandbox.commit_text(&repo, &[two, side], &[("f", "4")]);
        let (objects, mut seen) = (repo.objects().unwrap(), HashSet::new());
        let mut walk = |start| {
            let walked = objects.walk_new(start, &mut seen);
            (walked.commits, walked.unread.is_some())
        };
        assert_eq!(walk(two), (vec![two, one], false));
        assert_eq!(walk(merge), (vec![merge, side], false));
        assert_eq!(walk(one), (vec![], false));
        assert_eq!(walk(Oid::new([7; 20])), (vec![], true));
        assert!(!objects.commit_head(one).unwrap().author.is_empty());
    }
}
