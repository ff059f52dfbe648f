//! All that a record needs to know from Git. The simulators answer these questions without it.

use std::collections::BTreeSet;

use git_quorum_audit::cherry_picks::cherry_picks;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::repo::{
    Ancestry, CommitHead, FileLines, ObjectKind, Objects, RepoError,
};

use crate::client::Result;
use crate::client::changes::checks::earlier_failures::tests_edited_after_failure;

/// How many commits of a change are searched for trailers.
const MESSAGES: usize = 100;

/// Plain facts about commits.
pub trait Commits: Sync {
    fn head(&self, commit: Oid) -> Result<CommitHead>;

    /// Returns the time that a commit claims, in seconds since 1970. `None` if it is malformed.
    fn time(&self, commit: Oid) -> Result<Option<u64>>;

    /// Returns the messages of the commits that `to` adds to `from`, or else to its first parent.
    /// Empty if they cannot be read.
    fn messages(&self, from: Option<Oid>, to: Oid) -> Vec<String>;

    /// Returns the commit that a renewal or a batch has cherry-picked for a change.
    fn cherry_pick(&self, tally: &Tally, decision: EntryId, change: EntryId) -> Option<Oid>;

    /// Returns the wanted commits that a value contains. `None` if its history cannot be read.
    fn contained(&self, wanted: &BTreeSet<Oid>, value: Oid) -> Option<BTreeSet<Oid>>;

    /// Returns a text file, or no bytes if the path has none. `None` if the commit is missing.
    fn text(&self, commit: Oid, path: &str) -> Result<Option<Vec<u8>>>;

    /// Says which existing tests a change has edited after a failed check.
    fn edited_tests(&self, _: &Tally, _change: EntryId) -> Vec<String> {
        Vec::new()
    }
}

impl Commits for Objects {
    fn edited_tests(&self, tally: &Tally, change: EntryId) -> Vec<String> {
        tests_edited_after_failure(tally, self, change)
    }

    fn head(&self, commit: Oid) -> Result<CommitHead> {
        Ok(self.commit_head(commit)?)
    }

    fn time(&self, commit: Oid) -> Result<Option<u64>> {
        match self.commit_time(commit) {
            Err(RepoError::Malformed { .. }) => Ok(None),
            time => Ok(Some(time?)),
        }
    }

    fn messages(&self, from: Option<Oid>, to: Oid) -> Vec<String> {
        // Servers drop rejected commits. The verification reports those that must be here.
        read_messages(self, from, to).unwrap_or_default()
    }

    fn cherry_pick(&self, tally: &Tally, decision: EntryId, change: EntryId) -> Option<Oid> {
        Some(cherry_picks(tally, self, decision).get(&change)?.commit)
    }

    fn contained(&self, wanted: &BTreeSet<Oid>, value: Oid) -> Option<BTreeSet<Oid>> {
        Ancestry::new(self).new_among(wanted, value, None).ok()
    }

    fn text(&self, commit: Oid, path: &str) -> Result<Option<Vec<u8>>> {
        if !self.contains(commit)? {
            return Ok(None);
        }
        let file = self.entry_at(commit, path.as_bytes())?;
        Ok(Some(match (self.file_lines(commit, path)?, file) {
            (FileLines::Lines(_), Some(file)) => self.expect(file.oid, ObjectKind::Blob)?,
            _ => Vec::new(),
        }))
    }
}

fn read_messages(objects: &Objects, from: Option<Oid>, to: Oid) -> Result<Vec<String>> {
    let parents = objects.parents(to)?;
    let base = from.or(parents.first().copied());
    let commits = if parents == base.as_slice() {
        vec![to]
    } else {
        Ancestry::new(objects).latest_new(to, base, MESSAGES)?.0
    };
    commits
        .into_iter()
        .map(|it| Ok(CommitText::read(objects, it)?.message))
        .collect()
}
