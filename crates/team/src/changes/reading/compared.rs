//! Compares the decisions of a chain with their commits, and remembers the result in the clone
//! (`ledger-spec/view.md`, "Where a view starts").
//!
//! Each chain has a file, which can be deleted at any time. `verify` does not read it.

use std::fs;
use std::iter::successors;
use std::path::{Path, PathBuf};

use git_quorum_audit::differing_field;
use git_quorum_audit::doubts::{DoubtKind, leaves_commits_behind};
use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::{Digest, EntryId};
use serde::{Deserialize, Serialize};

use crate::Result;
use crate::session::Session;

/// A decision that is not known to match its commits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Flawed {
    pub decision: EntryId,
    pub kind: DoubtKind,
    height: usize,
}

/// What a clone has found in the first decisions of a chain.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Compared {
    /// The last of them. `None` if there are none.
    last: Option<EntryId>,
    /// The height of the last rewrite or deletion. Unread decisions up to there are not listed.
    excused_up_to: usize,
    /// The earliest first.
    flawed: Vec<Flawed>,
}

/// Returns the flawed decisions of a chain up to `last`, the earliest first. Leaves out the unread ones
/// that a rewrite or a deletion follows.
pub(super) fn flawed_up_to(session: &Session, last: &Proposal) -> Result<Vec<Flawed>> {
    let tally = &session.loaded.tally;
    // Where a slot has two decisions, a height does not say which one was compared.
    let path = tally
        .broken_slots()
        .next()
        .is_none()
        .then(|| path_of(session, last));
    let remembered = path.as_ref().and_then(|it| read(tally, it));
    let remembered = remembered.unwrap_or_default();
    if last.height < remembered.excused_up_to {
        return Ok(Compared::default().extended(session, last)?.flawed);
    }
    let mut compared = remembered.clone().extended(session, last)?;
    if compared != remembered
        && let Some(path) = path
        && let Ok(bytes) = serde_json::to_vec(&compared)
    {
        session.repo.write_cache(&path, &bytes);
    }
    compared.flawed.retain(|it| it.height <= last.height);
    Ok(compared.flawed)
}

impl Compared {
    /// Compares the unread decisions again, and then the new ones up to `last`.
    fn extended(mut self, session: &Session, last: &Proposal) -> Result<Self> {
        let tally = &session.loaded.tally;
        let mut flawed = Vec::new();
        for known in self.flawed {
            let kind = match known.kind {
                DoubtKind::Unread => compare(session, known.decision)?,
                kind => Some(kind),
            };
            flawed.extend(kind.map(|kind| Flawed { kind, ..known }));
        }

        let done = self.last.and_then(|it| tally.proposal(it));
        let chain = successors(Some(last), |it| decision_before(tally, it));
        let new = Vec::from_iter(chain.take_while(|it| done.is_none_or(|d| d.height < it.height)));
        for decision in new.into_iter().rev() {
            flawed.extend(compare(session, decision.id)?.map(|kind| Flawed {
                decision: decision.id,
                kind,
                height: decision.height,
            }));
            if tally
                .ref_change(decision.id)
                .is_some_and(leaves_commits_behind)
            {
                flawed.retain(|it| it.kind != DoubtKind::Unread);
                self.excused_up_to = decision.height;
            }
            self.last = Some(decision.id);
        }
        Ok(Self { flawed, ..self })
    }
}

/// Returns `None` if a decision matches its commits. Fails if a file of this clone is damaged, because
/// that says nothing about the decision, and the error names the file.
fn compare(session: &Session, decision: EntryId) -> Result<Option<DoubtKind>> {
    match differing_field(&session.loaded.tally, session.loaded.objects(), decision) {
        Ok(None) => Ok(None),
        Ok(Some(_)) => Ok(Some(DoubtKind::Mismatch)),
        Err(error) if error.is_about_storage() => Err(error.into()),
        Err(_) => Ok(Some(DoubtKind::Unread)),
    }
}

/// Returns the last decision on which a proposal builds. `None` in the first slot of a chain.
pub(super) fn decision_before<'a>(tally: &'a Tally, proposal: &Proposal) -> Option<&'a Proposal> {
    if proposal.height == 0 || proposal.is_for_forge() {
        return None;
    }
    tally.proposal(proposal.first_slot().base)
}

fn path_of(session: &Session, decision: &Proposal) -> PathBuf {
    // Another version of the program may find something else.
    let directory = concat!("compared-", env!("CARGO_PKG_VERSION"));
    let chain = format!("{} {}", decision.root, decision.slot.subject);
    let name = Digest::of(chain.as_bytes()).to_string();
    session.repo.trusted_caches().join(directory).join(name)
}

/// A file that cannot be read, or that is ahead of a restored ledger, only costs the comparisons again.
fn read(tally: &Tally, path: &Path) -> Option<Compared> {
    let compared: Compared = serde_json::from_slice(&fs::read(path).ok()?).ok()?;
    tally.is_decided(compared.last?).then_some(compared)
}
