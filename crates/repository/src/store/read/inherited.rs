//! Reads the entries that a successor inherits from its old ledger
//! (`ledger-spec/pull-requests.md`, section 9).

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{ParsedEntry, parse};

use crate::repo::{ObjectKind, Objects, RepoError};

/// Judges one entry of a ledger and its ancestors as a ledger of their own. Returns `None` if the
/// ledger lacks that entry.
pub fn inherited_entries(
    old: &Tally,
    objects: &Objects,
    last: EntryId,
) -> Result<Option<Tally>, RepoError> {
    let dag = old.dag();
    let Some(last) = dag.find(last) else {
        return Ok(None);
    };
    // Several commits can hold one entry, and a child may name any of them. So the list comes from
    // the commits, and not from the entries.
    let commits = objects.repo().parents_first(&[dag.entry(last).oid])?;
    let Some((genesis, others)) = commits.split_first() else {
        return Ok(None);
    };
    let found = Tally::found(read(objects, *genesis)?, *genesis);
    let mut tally = found.map_err(|_| not_an_entry(*genesis))?;
    for commit in others {
        let index = dag.find_oid(*commit).ok_or(not_an_entry(*commit))?;
        let entry = read(objects, *commit)?;
        let inserted = if old.has_bad_agreement_signature(index) {
            tally.insert(entry, *commit)
        } else {
            tally.insert_checked(entry, *commit)
        };
        inserted.map_err(|_| not_an_entry(*commit))?;
    }
    Ok(Some(tally))
}

fn read(objects: &Objects, commit: Oid) -> Result<ParsedEntry, RepoError> {
    let raw = objects.expect(commit, ObjectKind::Commit)?;
    parse(&raw).map_err(|_| not_an_entry(commit))
}

fn not_an_entry(oid: Oid) -> RepoError {
    RepoError::Malformed {
        oid,
        why: "it is not an entry of the old ledger",
    }
}
