//! One visit to the forge: looks at its branch, and pushes if that moves the branch forward.
//!
//! A visit runs in a thread of its own, so a silent forge delays nothing else. Nobody waits for that
//! thread: it writes no state, and a push that ends late does no harm.

use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, channel};

use super::landed::LandedBranch;
use super::removal::{BranchView, Course, ForgeMemory, ForgeTip, course};
use crate::client::runtime::jobs::Alarm;
use crate::id::Oid;
use crate::repo::{Objects, Repo, RepoError};
use crate::service::forge::condition::MirrorCondition;
use crate::service::forge::publish::Publication;
use crate::service::forge::remote::{ForgeRemote, ForgeResult, forward};

/// What a visit needs to know.
pub(crate) struct Visit {
    pub forge: ForgeRemote,
    pub landed: LandedBranch,
    pub publication: Publication,
    pub memory: ForgeMemory,
    /// The last landed commit that the panel may have pushed.
    pub maybe_pushed: Oid,
    /// The foreign commit that the last visit found, and fetched.
    pub fetched: Option<Oid>,
    pub may_push: bool,
    /// Whether the forge has refused the last push. It may have refused only the lanes, so the
    /// branch now goes first and alone.
    pub was_refused: bool,
}

/// What came of a visit.
pub(crate) struct VisitReport {
    /// The commit that had landed when the visit began.
    pub landed: Oid,
    /// The commit of the forge after the visit, if that commit has landed.
    pub mirrored: Option<Oid>,
    /// What the mirror remembers after the visit.
    pub memory: ForgeMemory,
    pub has_pushed: bool,
    pub result: SyncResult,
}

/// Where the forge stands after a visit.
pub(crate) enum SyncResult {
    /// It has everything.
    Current,
    /// It lacks something that this visit was not to push.
    Behind,
    /// It has accepted the branch after a refusal, and still lacks refs of the ledger.
    AcceptsAgain,
    /// Its branch is at this commit, which has not landed.
    Foreign(Oid),
    /// Nothing can be pushed.
    Stuck(MirrorCondition),
}

impl From<RepoError> for MirrorCondition {
    fn from(error: RepoError) -> Self {
        let words = error.to_string();
        Self::Failed { words }
    }
}

impl Visit {
    /// Starts the visit. `alarm` is called when the report is there.
    pub fn start(self, alarm: Alarm) -> Receiver<VisitReport> {
        let (sender, receiver) = channel();
        std::thread::spawn(move || {
            let mut report = VisitReport {
                landed: self.landed.commit,
                mirrored: None,
                memory: self.memory,
                has_pushed: false,
                result: SyncResult::Current,
            };
            report.result = self.run(&mut report).unwrap_or_else(SyncResult::Stuck);
            // Only a panel that has ended no longer listens.
            let _ = sender.send(report);
            alarm();
        });
        receiver
    }

    /// Looks before it pushes. A push alone would undo a deletion or a reset, with which somebody may
    /// have removed a secret.
    fn run(&self, report: &mut VisitReport) -> ForgeResult<SyncResult> {
        let LandedBranch { branch, commit, .. } = &self.landed;
        let (listed, view) = match self.forge.list(branch) {
            Ok(listed) => {
                let view = self.compare(listed.get(branch.as_str()), &mut report.memory)?;
                (listed, view)
            }
            Err(why) => (BTreeMap::new(), BranchView::Away(why)),
        };
        let (course, memory) = course(report.memory, view);
        report.memory = memory;
        match course {
            Course::Push => report.mirrored = listed.get(branch.as_str()).copied(),
            Course::Merge(forge) => return Ok(SyncResult::Foreign(forge)),
            Course::Wait(why) => return Err(why),
        }
        let mut due = self.publication.updates(&self.forge, &listed)?;
        let lacks_branch = report.mirrored != Some(*commit);
        if due.is_empty() && !lacks_branch {
            return Ok(SyncResult::Current);
        }
        if !self.may_push {
            return Ok(SyncResult::Behind);
        }
        let mut result = SyncResult::Current;
        if lacks_branch {
            if self.was_refused && !due.is_empty() {
                due.clear();
                result = SyncResult::AcceptsAgain;
            }
            due.push(forward(branch.as_str(), *commit));
        }
        report.has_pushed = true;
        self.forge
            .push_lfs_files(branch, report.mirrored, *commit)?;
        let pushed = self.forge.push(&due);
        // A forge that refuses some refs may have accepted the branch.
        if pushed.is_ok() || (due.len() > 1 && self.has_landed_commit()) {
            report.mirrored = Some(*commit);
            report.memory = ForgeMemory::Held(*commit);
        }
        pushed.map(|()| result)
    }

    /// Returns `false` also if the forge cannot be read. The next visit asks again.
    fn has_landed_commit(&self) -> bool {
        let branch = &self.landed.branch;
        let listed = self.forge.list(branch);
        listed.is_ok_and(|refs| refs.get(branch.as_str()) == Some(&self.landed.commit))
    }

    /// Compares the commit of the forge with what has landed, and fetches it if it has not landed.
    /// A memory is lost if this clone no longer has its commit.
    fn compare(&self, forge: Option<&Oid>, memory: &mut ForgeMemory) -> ForgeResult<BranchView> {
        let (repo, landed) = (&self.forge.repo, self.landed.commit);
        let Some(&commit) = forge else {
            return Ok(BranchView::NoBranch);
        };
        let before = repo.objects()?;
        let is_ahead = !contains(&before, landed, commit)?;
        // A fetch that was killed can leave a commit without its files.
        if is_ahead && (self.fetched != Some(commit) || !before.contains(commit)?) {
            self.forge.fetch(&self.landed.branch)?;
        }
        let objects = repo.objects()?;
        let mut has_shrunk = false;
        if let ForgeMemory::Held(held) | ForgeMemory::HeldElsewhere(held) = *memory {
            if !objects.contains(held)? {
                *memory = ForgeMemory::Lost;
            } else if !objects.is_ancestor(held, commit)? {
                has_shrunk = restores(repo, landed, (held, commit))?;
            }
        }
        Ok(BranchView::Branch(ForgeTip {
            commit,
            is_ahead,
            is_behind: !objects.is_ancestor(landed, commit)?
                && !contains(&objects, commit, self.maybe_pushed)?,
            has_shrunk,
        }))
    }
}

/// Returns whether `commit` has commits that a branch lost when it moved from `old` to `new`.
pub(crate) fn restores(
    repo: &Repo,
    commit: Oid,
    (old, new): (Oid, Oid),
) -> Result<bool, RepoError> {
    Ok(repo.commits_between(&[new], old)? != repo.commits_between(&[new, commit], old)?)
}

/// Returns whether a commit of this clone contains another one, which may not be here.
pub(crate) fn contains(objects: &Objects, commit: Oid, other: Oid) -> Result<bool, RepoError> {
    Ok(objects.contains(other)? && objects.is_ancestor(other, commit)?)
}
