//! The rejected changes that came before a change. They make loops of revisions end.

use std::collections::BTreeSet;

use crate::charter::MemberName;
use crate::client::Result;
use crate::client::session::Session;
use crate::id::EntryId;
use crate::ledger::Verdict;
use crate::service::state::memory::{Memory, Rejection};

/// How many replacements back earlier versions are looked for.
const REPLACEMENTS: usize = 32;

/// How many paths of a change are remembered.
const PATHS: usize = 200;

/// How many other recent rejections a prompt quotes.
const RELATED: usize = 4;

/// What came before a change.
pub(super) struct History {
    change: EntryId,
    paths: BTreeSet<String>,
    /// The rejected versions of the same work, the newest first.
    versions: Vec<EntryId>,
    /// Other recently rejected changes that share a file with it.
    related: Vec<EntryId>,
}

impl History {
    /// A version is a change that this one replaces. So is a recent one of the same author, with the
    /// same title and a common file: leaving out `--replaces` starts no new count.
    pub fn of(session: &Session, memory: &Memory, change: EntryId, now: i64) -> Result<Self> {
        let tally = &session.loaded.tally;
        let replaced = std::iter::successors(Some(change), |id| {
            let old = session.replaced_by(tally.proposal(*id)?)?;
            Some(session.change_id(old))
        });
        let mut versions: Vec<_> = replaced.skip(1).take(REPLACEMENTS).collect();
        versions.retain(|old| rejecters(session, *old).next().is_some());
        let (paths, mut related) = (paths_of(session, change)?, Vec::new());
        for old in memory.rejections(now) {
            if old.change == change
                || versions.contains(&old.change)
                || old.paths.is_disjoint(&paths)
            {
                continue;
            }
            if is_same_work(session, old.change, change) && !has_landed(session, old.change) {
                versions.push(old.change);
            } else if related.len() < RELATED {
                related.push(old.change);
            }
        }
        Ok(Self {
            change,
            paths,
            versions,
            related,
        })
    }

    pub fn rejected_versions(&self) -> usize {
        self.versions.len()
    }

    /// Returns the changes whose findings a reviewer gets.
    pub fn earlier(&self) -> Vec<EntryId> {
        [&self.versions[..], &self.related].concat()
    }

    pub fn into_rejection(self, now: i64) -> Rejection {
        Rejection {
            change: self.change,
            paths: self.paths,
            versions: self.versions.len() + 1,
            time: now,
        }
    }
}

fn paths_of(session: &Session, id: EntryId) -> Result<BTreeSet<String>> {
    let Some(change) = session.loaded.tally.ref_change(id) else {
        return Ok(BTreeSet::new());
    };
    let paths = session
        .loaded
        .objects()
        .changed_paths(change.from, change.to)?;
    let first = paths.iter().take(PATHS);
    Ok(first.map(|it| String::from_utf8_lossy(it).into()).collect())
}

fn is_same_work(session: &Session, old: EntryId, new: EntryId) -> bool {
    let tally = &session.loaded.tally;
    let [old, new] = [old, new].map(|id| {
        let proposal = tally.proposal(id)?;
        Some((&proposal.author, tally.content(proposal).title()))
    });
    old == new
}

/// Returns whether the work of a rejected change was decided after all, in any later version.
fn has_landed(session: &Session, old: EntryId) -> bool {
    let tally = &session.loaded.tally;
    let last = session.successor(old).unwrap_or(old);
    let Some(proposal) = tally.proposal(tally.first_version(last)) else {
        return false;
    };
    let seq = tally.dag().entry(proposal.place.entry).seq;
    tally.proposals_by(&proposal.author, seq).any(|later| {
        is_same_work(session, proposal.id, later.id)
            && tally.is_decided(tally.current_version(later.id))
    })
}

/// Returns the members whose latest review rejects a change, each with that entry.
pub(super) fn rejecters(
    session: &Session,
    change: EntryId,
) -> impl Iterator<Item = (MemberName, EntryId)> {
    let opinions = session.loaded.tally.opinions(change).into_iter();
    opinions
        .filter(|opinion| opinion.verdict == Verdict::Reject)
        .map(|opinion| (opinion.member, opinion.entry))
}
