//! Walks the history of commits, and reads what a commit says about itself.
//!
//! Reads raw objects only. Knows nothing of what the history is for.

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

impl Objects {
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

/// Returns whether Git reads trailers in this paragraph, if it is the last one of a message.
pub fn is_trailer_block(paragraph: &str) -> bool {
    // Only a NUL makes this fail, and no message has one.
    git2::message_trailers_bytes(format!("Subject\n\n{paragraph}\n"))
        .is_ok_and(|trailers| !trailers.is_empty())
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
