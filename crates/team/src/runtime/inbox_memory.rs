//! What `next --wait` remembers of a member between two calls, in a file of the clone.
//!
//! The file may be lost at any time. A landing then goes unmentioned, or a task is shown again.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use serde::{Deserialize, Serialize};

use crate::changes::standing::origins::Origins;
use crate::list::SHOWN;
use crate::session::Session;
use crate::{Result, SeenTasks};

pub(super) struct InboxMemory {
    member: MemberName,
    stored: Stored,
    /// Tells which of the member's changes belong to other working trees.
    pub origins: Origins,
}

#[derive(Serialize, Deserialize)]
struct Stored {
    /// The token with which the last wait ended.
    seen: String,
    /// The member's changes that had not ended by then.
    open: BTreeSet<EntryId>,
    /// The number of the member's first entry after that wait.
    next_seq: u64,
}

impl InboxMemory {
    pub(crate) fn read(session: &Session, member: &MemberName) -> Result<Self> {
        let bytes = fs::read(path(session, member)).unwrap_or_default();
        let stored = serde_json::from_slice(&bytes).unwrap_or_else(|_| Stored {
            seen: String::new(),
            open: BTreeSet::new(),
            next_seq: session.loaded.tally.dag().next_seq(member),
        });
        Ok(Self {
            member: member.clone(),
            stored,
            origins: Origins::of(session)?,
        })
    }

    /// Returns the tasks that the last wait knew as shown.
    pub(crate) fn seen(&self) -> SeenTasks {
        self.stored.seen.parse().unwrap_or_default()
    }

    /// Notes the member's changes among these proposals. Returns whether there is one.
    pub(crate) fn track(&mut self, session: &Session, proposals: &[EntryId]) -> bool {
        let own = self.own_changes(session, proposals.iter().copied());
        self.stored.open.extend(&own);
        !own.is_empty()
    }

    /// Returns the member's changes that were open at the end of the last wait, or are newer.
    pub(crate) fn changes_since_last_wait(&self, session: &Session) -> BTreeSet<EntryId> {
        let tally = &session.loaded.tally;
        let since = tally.proposals_by(&self.member, self.stored.next_seq);
        let known = self.stored.open.iter().copied();
        self.own_changes(session, known.chain(since.map(|it| it.id)))
    }

    /// Saves the end of a wait. Returns the member's changes that have ended since the one before.
    pub(crate) fn finish_wait(
        &mut self,
        session: &Session,
        open: &[EntryId],
        seen: &str,
    ) -> Vec<EntryId> {
        let tally = &session.loaded.tally;
        let all = self.changes_since_last_wait(session);
        self.stored = Stored {
            seen: seen.to_owned(),
            open: self.own_changes(session, open.iter().copied()),
            next_seq: tally.dag().next_seq(&self.member),
        };
        if let Ok(bytes) = serde_json::to_vec(&self.stored) {
            session
                .repo
                .write_cache(&path(session, &self.member), &bytes);
        }
        let mut ended = Vec::from_iter(&all - &self.stored.open);
        ended.sort_by_key(|id| tally.dag().find(*id));
        ended.split_off(ended.len().saturating_sub(SHOWN))
    }

    /// Returns the first versions of the proposals that the member wrote, unless another working tree
    /// has them. A batch is nobody's work.
    pub(crate) fn own_changes(
        &self,
        session: &Session,
        proposals: impl Iterator<Item = EntryId>,
    ) -> BTreeSet<EntryId> {
        let tally = &session.loaded.tally;
        proposals
            .filter_map(|id| tally.proposal(id))
            .filter(|it| it.author == self.member && tally.parts(it.id).is_empty())
            .map(|it| tally.first_version(it.id))
            .filter(|it| !self.origins.is_elsewhere(*it))
            .collect()
    }
}

fn path(session: &Session, member: &MemberName) -> PathBuf {
    let repo = &session.repo;
    // The agents in several worktrees can be one member, and each has an inbox of its own.
    let name = match repo.worktree_git_dir().file_name() {
        Some(worktree) if repo.is_linked_worktree() => {
            format!("inbox-{member}@{}", worktree.display())
        }
        _ => format!("inbox-{member}"),
    };
    repo.quorum_dir().join(name)
}
