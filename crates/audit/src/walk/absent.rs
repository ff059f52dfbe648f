//! What a walk looked for and did not find.

use std::cell::OnceCell;
use std::collections::{BTreeMap, HashSet};

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::LedgerRefs;
use git_quorum_repository::repo::{Objects, RepoError};
use serde::{Deserialize, Serialize};

/// Something whose arrival can change a result, although no entry and no commit is new.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) enum Absent {
    /// An object of a proposal.
    Object(Oid),
    /// The inherited entries of an old ledger, whose refs had these values.
    Entries(EntryId, BTreeMap<String, Oid>),
}

impl Absent {
    /// Notes that an old ledger lacks entries.
    pub(crate) fn entries_of(objects: &Objects, ledger: EntryId) -> Result<Self, RepoError> {
        Ok(Self::Entries(ledger, refs_of(objects, ledger)?))
    }

    /// Returns whether it is worth looking again.
    pub(crate) fn may_have_arrived(&self, objects: &Objects) -> bool {
        match self {
            Self::Object(oid) => matches!(objects.read(*oid), Ok(Some(_))),
            // If the refs cannot be listed, the next walk reports why.
            Self::Entries(ledger, refs) => !refs_of(objects, *ledger).is_ok_and(|it| it == *refs),
        }
    }
}

/// Returns whether it is worth looking again for one of these.
pub(super) fn may_any_have_arrived(absent: &[Absent], objects: &Objects) -> bool {
    absent.iter().any(|it| it.may_have_arrived(objects))
}

fn refs_of(objects: &Objects, ledger: EntryId) -> Result<BTreeMap<String, Oid>, RepoError> {
    objects.repo().list(&[LedgerRefs::of(ledger).prefix()])
}

/// The objects that the value of the branch reaches. They are listed only if an object is missing.
pub(super) struct Reach<'a> {
    objects: &'a Objects,
    value: Option<Oid>,
    commits: OnceCell<HashSet<Oid>>,
    contents: OnceCell<HashSet<Oid>>,
}

impl<'a> Reach<'a> {
    pub(crate) fn of(objects: &'a Objects, value: Option<Oid>) -> Self {
        Self {
            objects,
            value,
            commits: OnceCell::new(),
            contents: OnceCell::new(),
        }
    }

    /// Takes an error from reading the objects of a proposal whose commit is `to`. Returns the
    /// unreadable object if only the proposal needs it.
    ///
    /// # Errors
    /// The same error, if the branch itself is damaged. That must not look like a false proposal.
    pub(crate) fn excuse(&self, error: RepoError, to: Option<Oid>) -> Result<Absent, RepoError> {
        let (Some(oid), Some(value)) = (error.unreadable_object(), self.value) else {
            return Err(error);
        };
        let commits = self
            .commits
            .get_or_init(|| self.objects.reached_commits(value));
        let contents = || self.objects.reached_contents(commits);
        // Usually the whole proposal is missing. Then no tree of the branch is read.
        let is_reached = commits.contains(&oid)
            || (Some(oid) != to && self.contents.get_or_init(contents).contains(&oid));
        if is_reached {
            return Err(error);
        }
        Ok(Absent::Object(oid))
    }
}
