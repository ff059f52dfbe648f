//! One visit in direct mode: looks at the forge's branch, and pushes if that moves it forward.

use git_quorum_core::id::Oid;

use super::landed::LandedBranch;
use super::removal::{BranchView, Course, ForgeMemory, ForgeTip, course};
use crate::service::forge::condition::{ForgeResult, MirrorCondition};
use crate::service::forge::connection::{Connection, Listing};
use crate::service::forge::publication::{Offer, Updates};
use crate::service::forge::publishing::Reception;
use crate::service::forge::remote::{LEDGERS, forward};
use crate::service::forge::schedule::Contact;

/// What a visit needs to know.
pub(crate) struct MirrorVisit {
    pub landed: LandedBranch,
    pub offer: Offer,
    pub memory: ForgeMemory,
    /// The last landed commit that the panel may have pushed.
    pub maybe_pushed: Oid,
    /// The foreign commit that the last visit found, and fetched.
    pub fetched: Option<Oid>,
    /// Whether the forge has refused the last push. It may have refused only the lanes, so the
    /// branch now goes first and alone.
    pub was_refused: bool,
}

/// What came of a visit.
pub(crate) struct MirrorReport {
    /// The commit that had landed when the visit began.
    pub landed: Oid,
    /// The commit of the forge after the visit, if that commit has landed.
    pub mirrored: Option<Oid>,
    /// What the mirror remembers after the visit.
    pub memory: ForgeMemory,
    pub contact: Contact,
    /// `None` if the forge has neither taken nor refused the offer.
    pub reception: Option<Reception>,
    pub result: SyncResult,
}

/// Where the forge stands after a visit.
pub(crate) enum SyncResult {
    /// It has everything.
    Current,
    /// It lacks something that the next push brings.
    Behind,
    /// Its branch is at this commit, which has not landed.
    Foreign(Oid),
    /// The visit could not go on.
    Stuck(MirrorCondition),
}

impl MirrorVisit {
    pub(crate) fn run(self, forge: &dyn Connection) -> MirrorReport {
        let mut report = MirrorReport {
            landed: self.landed.commit,
            mirrored: None,
            memory: self.memory,
            contact: Contact::default(),
            reception: None,
            result: SyncResult::Current,
        };
        report.result = self
            .sync(forge, &mut report)
            .unwrap_or_else(SyncResult::Stuck);
        match &report.result {
            SyncResult::Current => report.reception = Some(Reception::Complete),
            SyncResult::Stuck(refusal @ MirrorCondition::Refused { .. }) => {
                report.reception = Some(Reception::Failed(refusal.clone()));
            }
            SyncResult::Stuck(other) => report.contact.has_failed = other.words().is_some(),
            SyncResult::Behind | SyncResult::Foreign(_) => {}
        }
        report
    }

    /// Looks before it pushes. A push alone would undo a deletion or a reset, with which somebody may
    /// have removed a secret.
    fn sync(&self, forge: &dyn Connection, report: &mut MirrorReport) -> ForgeResult<SyncResult> {
        let branch = self.landed.branch.as_str();
        let (listed, view) = match forge.list(&[branch, LEDGERS]) {
            Ok(listed) => {
                let view = self.compare(forge, listed.get(branch), &mut report.memory)?;
                (listed, view)
            }
            Err(why) => (Listing::new(), BranchView::Away(why)),
        };
        let (course, memory) = course(report.memory, view);
        report.memory = memory;
        match course {
            Course::Push => report.mirrored = listed.get(branch).copied(),
            Course::Merge(commit) => return Ok(SyncResult::Foreign(commit)),
            Course::Wait(why) => return Err(why),
        }
        let updates = forge.updates(&self.offer, &listed)?;
        let lacks_branch = report.mirrored != Some(self.landed.commit);
        if updates.refs.is_empty() && !lacks_branch {
            Ok(SyncResult::Current)
        } else if !self.offer.may_push {
            Ok(SyncResult::Behind)
        } else if lacks_branch && self.was_refused && !updates.refs.is_empty() {
            self.push(forge, Updates::default(), report)?;
            Err(MirrorCondition::Pending)
        } else {
            self.push(forge, updates, report)
        }
    }

    /// Pushes the updates of the ledger, and the branch if the forge lacks it.
    fn push(
        &self,
        forge: &dyn Connection,
        updates: Updates,
        report: &mut MirrorReport,
    ) -> ForgeResult<SyncResult> {
        let LandedBranch { branch, commit, .. } = &self.landed;
        let mut refs = updates.refs;
        if report.mirrored != Some(*commit) {
            refs.push(forward(branch.as_str(), *commit));
        }
        report.contact.has_pushed = true;
        forge.push_lfs_files(branch, report.mirrored, *commit)?;
        let pushed = forge.push(&refs);
        // A forge that refuses some refs may have accepted the branch.
        if pushed.is_ok() || (refs.len() > 1 && self.has_landed_commit(forge)) {
            report.mirrored = Some(*commit);
            report.memory = ForgeMemory::Held(*commit);
        }
        match Reception::of_push(pushed.clone(), updates.proposals) {
            refusal @ Reception::CommitsRefused { .. } if report.mirrored == Some(*commit) => {
                report.reception = Some(refusal);
                Ok(SyncResult::Behind)
            }
            _ => pushed.map(|()| SyncResult::Current),
        }
    }

    /// Returns `false` also if the forge cannot be read. The next visit asks again.
    fn has_landed_commit(&self, forge: &dyn Connection) -> bool {
        let branch = self.landed.branch.as_str();
        let listed = forge.list(&[branch]);
        listed.is_ok_and(|refs| refs.get(branch) == Some(&self.landed.commit))
    }

    /// Compares the commit of the forge with what has landed, and fetches it if it has not landed.
    /// A memory is lost if this clone no longer has its commit.
    fn compare(
        &self,
        forge: &dyn Connection,
        value: Option<&Oid>,
        memory: &mut ForgeMemory,
    ) -> ForgeResult<BranchView> {
        let landed = self.landed.commit;
        let Some(&commit) = value else {
            return Ok(BranchView::NoBranch);
        };
        let before = forge.commits()?;
        let is_ahead = !before.includes(landed, commit)?;
        // A fetch that was killed can leave a commit without its files.
        if is_ahead && (self.fetched != Some(commit) || !before.has(commit)?) {
            forge.fetch(&[self.landed.branch.to_string()])?;
        }
        let commits = forge.commits()?;
        let mut has_shrunk = false;
        if let ForgeMemory::Held(held) | ForgeMemory::HeldElsewhere(held) = *memory {
            if !commits.has(held)? {
                *memory = ForgeMemory::Lost;
            } else if !commits.includes(commit, held)? {
                has_shrunk = commits.restores(landed, held, commit)?;
            }
        }
        Ok(BranchView::Branch(ForgeTip {
            commit,
            is_ahead,
            is_behind: !commits.includes(commit, landed)?
                && !commits.includes(commit, self.maybe_pushed)?,
            has_shrunk,
        }))
    }
}
