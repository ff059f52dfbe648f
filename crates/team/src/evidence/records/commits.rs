//! All that a record needs to know from Git. The simulators answer these questions without it.

use std::collections::BTreeSet;

use git_quorum_audit::authors::sources;
use git_quorum_audit::cherry_picks::cherry_picks;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::repo::{
    Ancestry, CommitHead, FileLines, ObjectKind, Objects, RepoError, if_usable,
};

use crate::Result;
use crate::changes::checks::earlier_failures::tests_edited_after_failure;

/// How many commits of a change are searched for trailers and authors.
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

    /// Returns the authors that the same commits name as [`Self::messages`] reads, merges aside.
    fn authors(&self, _from: Option<Oid>, _to: Oid) -> Result<BTreeSet<String>> {
        Ok(BTreeSet::new())
    }

    /// Returns the earlier proposals of other members whose commits a change lets in.
    fn sources(&self, _: &Tally, _change: EntryId) -> Result<Vec<EntryId>> {
        Ok(Vec::new())
    }

    /// Says which existing tests a change has edited after a failed check.
    fn edited_tests(&self, _: &Tally, _change: EntryId) -> Vec<String> {
        Vec::new()
    }
}

impl Commits for Objects {
    fn authors(&self, from: Option<Oid>, to: Oid) -> Result<BTreeSet<String>> {
        Ok(if_usable(read_authors(self, from, to))?.unwrap_or_default())
    }

    fn sources(&self, tally: &Tally, change: EntryId) -> Result<Vec<EntryId>> {
        Ok(sources(tally, self, change)?)
    }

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
    latest_commits(objects, from, to)?
        .into_iter()
        .map(|it| Ok(CommitText::read(objects, it)?.message))
        .collect()
}

fn read_authors(
    objects: &Objects,
    from: Option<Oid>,
    to: Oid,
) -> std::result::Result<BTreeSet<String>, RepoError> {
    let mut authors = BTreeSet::new();
    for commit in latest_commits(objects, from, to)? {
        if objects.parents(commit)?.len() < 2 {
            authors.insert(objects.commit_head(commit)?.author);
        }
    }
    Ok(authors)
}

fn latest_commits(
    objects: &Objects,
    from: Option<Oid>,
    to: Oid,
) -> std::result::Result<Vec<Oid>, RepoError> {
    let parents = objects.parents(to)?;
    let base = from.or(parents.first().copied());
    if parents == base.as_slice() {
        return Ok(vec![to]);
    }
    Ok(Ancestry::new(objects).latest_new(to, base, MESSAGES)?.0)
}
