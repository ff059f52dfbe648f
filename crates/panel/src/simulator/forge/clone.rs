//! The clone of a simulated panel.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Period;
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::{LedgerRefs, RefProposal};
use git_quorum_repository::repo::RepoError;
use git_quorum_team::{Code, Error, Result};

use super::branch::Branch;
use super::git::Git;
use super::site::Site;
use crate::service::forge::connection::Commits;
use crate::service::forge::direct::landed::LandedBranch;
use crate::service::forge::direct::mirror::MirrorClone;
use crate::service::forge::driver::PanelClone;
use crate::service::forge::publication::{LedgerCopy, Publication};
use crate::service::forge::requests::reconciler::{History, NewProposal};
use crate::service::forge::requests::tracker::RequestClone;
use crate::service::forge::{MirrorCondition, MirrorState};
use crate::simulator::panel::{MAIN, Machine};

/// What a driver leaves on its machine.
#[derive(Default)]
pub(crate) struct Files {
    /// The commits that the clone has.
    pub fetched: BTreeSet<Oid>,
    pub mirror: Option<MirrorState>,
    /// Whether the gate's branch cannot follow the forge, as after a crash that has left a lock.
    pub is_branch_locked: bool,
    has_had_mirror: bool,
    /// The number of entries for which `publication` was made.
    entries: Option<usize>,
    publication: Publication,
}

/// The clone during one step.
pub(crate) struct ModelClone<'a> {
    pub machine: &'a Machine,
    pub files: &'a mut Files,
    pub site: &'a mut Site,
}

impl PanelClone for ModelClone<'_> {
    fn branch(&self) -> Result<RefName> {
        Ok(MAIN.parse().unwrap())
    }

    /// The `proposal/` ref of each decided commit stands for its link in `kept/`.
    fn publication(&mut self) -> Result<&Publication> {
        let ledger = &self.machine.disk.ledger;
        if self.files.entries.replace(ledger.len()) != Some(ledger.len()) {
            let tally = &ledger.tally;
            let names = LedgerRefs::of(tally.dag().ledger());
            let mut refs = BTreeMap::new();
            for member in ledger.charter().members() {
                for tip in tally.dag().tips(&member.name) {
                    refs.insert(names.lane(&member.name), tally.dag().entry(tip).oid);
                }
                for proposal in tally.proposals_by(&member.name, 0) {
                    if tally.is_decided(proposal.id)
                        && let Some(change) = tally.ref_change(proposal.id)
                    {
                        refs.insert(names.proposal(proposal.id), change.to.unwrap());
                    }
                }
            }
            self.files.publication = Publication(vec![LedgerCopy {
                ledger: tally.dag().ledger(),
                refs,
            }]);
        }
        Ok(&self.files.publication)
    }
}

impl RequestClone for ModelClone<'_> {
    fn follow(&mut self, _: &RefName, _: Oid) -> Result<()> {
        if self.files.is_branch_locked {
            return Err(Error::new(Code::Git, "The branch is locked."));
        }
        Ok(())
    }

    fn histories<'s>(&'s mut self, branches: &[(&'s Period, Oid)]) -> Result<Vec<impl History>> {
        let ledger = &self.machine.disk.ledger;
        let mut histories = Vec::new();
        for &(period, value) in branches {
            histories.push(Branch::walk(
                self.site,
                ledger,
                &self.files.fetched,
                period,
                value,
            ));
        }
        Ok(histories)
    }

    fn proposal(&mut self, new: &NewProposal) -> Result<RefProposal> {
        let rules = (self.machine.disk.ledger.charter(), &new.period);
        Ok(self
            .site
            .git
            .proposal(rules, (new.from, new.tree), &new.title))
    }
}

impl MirrorClone for ModelClone<'_> {
    fn commits(&self) -> &dyn Commits {
        &self.site.git
    }

    fn landed(&self) -> Result<LandedBranch> {
        let disk = &self.machine.disk;
        Ok(LandedBranch {
            branch: self.branch()?,
            commit: disk.main().commit,
            is_decided: disk.forced_main.is_none(),
            entries: disk.ledger.len(),
        })
    }

    fn has_news(&self, known: &LandedBranch) -> Result<bool> {
        Ok(self.landed()? != *known)
    }

    fn stored_state(&self) -> Result<Option<MirrorState>> {
        Ok(self.files.mirror.clone())
    }

    fn has_had_state(&self) -> Result<bool> {
        Ok(self.files.has_had_mirror)
    }

    fn store_state(&mut self, state: &MirrorState) -> Result<()> {
        if self.machine.is_full {
            return Err(Error::new(Code::CannotWrite, "The disk is full."));
        }
        self.files.mirror = Some(state.clone());
        self.files.has_had_mirror = true;
        Ok(())
    }

    fn announce(&mut self, _: &MirrorState) {}

    /// Every foreign commit conflicts with what has landed.
    fn advance_merge(&mut self, _: &LandedBranch, forge: Oid) -> Result<MirrorCondition> {
        let paths = Vec::new();
        Ok(MirrorCondition::Conflict { forge, paths })
    }

    fn withdraw_merge(&mut self) -> Result<()> {
        Ok(())
    }
}

impl Commits for Git {
    fn has(&self, commit: Oid) -> std::result::Result<bool, RepoError> {
        Ok(self.commits.contains_key(&commit))
    }

    fn first_parent(&self, commit: Oid) -> std::result::Result<Option<Oid>, RepoError> {
        Ok(self.commits[&commit].parents.first().copied())
    }

    fn includes(&self, commit: Oid, other: Oid) -> std::result::Result<bool, RepoError> {
        Ok(self.ancestors(commit).contains(&other))
    }

    fn restores(&self, commit: Oid, old: Oid, new: Oid) -> std::result::Result<bool, RepoError> {
        let lost = &self.ancestors(old) - &self.ancestors(new);
        Ok(!lost.is_disjoint(&self.ancestors(commit)))
    }
}
