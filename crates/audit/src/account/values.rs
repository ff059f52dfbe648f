//! The values that a ref has had, the latest first (`ledger-spec/accounts.md`, section 3, "Lines").

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Ancestry, RepoError};

use super::books::Books;
use super::cause::{Cause, CommitStatus, Way};
use super::moves::{Move, MoveKind, Moves};
use crate::arrivals::latest_first;

/// A commit at which a ref has stood.
#[derive(Debug, Clone)]
pub struct PastValue {
    pub commit: Oid,
    /// How the ref got there. `None` if the status of the commit says that.
    pub cause: Option<Cause>,
}

/// The latest values of a ref.
#[derive(Debug)]
pub struct PastValues {
    pub values: Vec<PastValue>,
    /// Whether the limit has left out earlier ones.
    pub is_cut: bool,
}

impl PastValues {
    /// Goes back to where the first decision of one ledger starts. That needs no notice of any member.
    pub fn since_first_decision(
        tally: &Tally,
        ancestry: Ancestry<'_>,
        name: &RefName,
        value: Oid,
        limit: usize,
    ) -> Result<Self, RepoError> {
        let mut list = List::new(ancestry, name, limit);
        let last = list.add_moves(Moves::to(value, Box::new(latest_first(tally, name))))?;
        list.values.extend(last.map(by_status));
        Ok(list.finish())
    }

    /// Goes back through all ledgers, to the first start of the ref or else to its first commit.
    pub fn all(
        books: &Books<'_>,
        name: &RefName,
        value: Oid,
        limit: usize,
    ) -> Result<Self, RepoError> {
        let mut list = List::new(Ancestry::new(books.objects), name, limit);
        if let Some(last) = list.add_moves(Moves::to(value, books.decisions(name)))? {
            let starts = books.starts(name);
            let start = starts.first().and_then(|it| it.as_ref()?.value);
            // Nothing is known about the history of a start that is not here.
            let start = start.and_then(|it| list.ancestry.peel(it).ok());
            list.add_first_parents(last, start)?;
            list.values.extend(start.map(by_status));
        }
        Ok(list.finish())
    }
}

struct List<'a> {
    ancestry: Ancestry<'a>,
    is_branch: bool,
    values: Vec<PastValue>,
    limit: usize,
}

impl<'a> List<'a> {
    fn new(ancestry: Ancestry<'a>, name: &RefName, limit: usize) -> Self {
        Self {
            ancestry,
            is_branch: name.as_str().starts_with("refs/heads/"),
            values: Vec::new(),
            limit,
        }
    }

    fn is_full(&self) -> bool {
        self.values.len() >= self.limit
    }

    /// Returns `None` if a value is not here, as after a rewrite. That of a branch need not be read.
    fn commit_of(&mut self, value: Oid) -> Result<Option<Oid>, RepoError> {
        if self.is_branch {
            return Ok(self.ancestry.objects().contains(value)?.then_some(value));
        }
        Ok(self.ancestry.peel(value).ok())
    }

    /// Adds the values to which moves have led. Returns the commit at which the ref first appeared,
    /// and leaves it out. `None` if the list is full before that, or if that commit is missing.
    fn add_moves(&mut self, moves: Moves<'_>) -> Result<Option<Oid>, RepoError> {
        for Move { from, to, kind } in moves {
            if self.is_full() {
                break;
            }
            let Some(commit) = self.commit_of(to)? else {
                continue;
            };
            let Some(from) = from else {
                return Ok(Some(commit));
            };
            let cause = match kind {
                MoveKind::Decided(it) => Some(decided(it.proposal.id)),
                MoveKind::Undecided(between) => match self.commit_of(from)? {
                    Some(from) if self.ancestry.contains(from, commit)? => {
                        Some(set_back(between.after.map(|it| it.proposal.id)))
                    }
                    Some(from) => {
                        self.add_first_parents(commit, Some(from))?;
                        continue;
                    }
                    None => None,
                },
            };
            self.values.push(PastValue { commit, cause });
        }
        Ok(None)
    }

    /// Adds a commit and its first parents, as far as `from` lacks them.
    fn add_first_parents(&mut self, commit: Oid, from: Option<Oid>) -> Result<(), RepoError> {
        for step in self.ancestry.objects().first_parent_line(commit) {
            let (commit, _) = step?;
            if self.is_full() {
                break;
            }
            if let Some(from) = from
                && self.ancestry.contains(from, commit)?
            {
                break;
            }
            self.values.push(by_status(commit));
        }
        Ok(())
    }

    fn finish(mut self) -> PastValues {
        let is_cut = self.is_full();
        self.values.truncate(self.limit);
        PastValues {
            values: self.values,
            is_cut,
        }
    }
}

fn by_status(commit: Oid) -> PastValue {
    PastValue {
        commit,
        cause: None,
    }
}

fn decided(decision: EntryId) -> Cause {
    Cause::new(CommitStatus::Approved, Way::Decision, Some(decision))
}

/// Returns the cause of an undecided move that brings no commit. `next` is the decision after it.
fn set_back(next: Option<EntryId>) -> Cause {
    let way = next.map_or(Way::Undecided, |_| Way::Accepted);
    Cause::new(CommitStatus::Bypass, way, next)
}
