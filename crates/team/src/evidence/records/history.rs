//! Lists the changes of a ledger, each once (`ledger-spec/records.md`, section 5).

use std::collections::{BTreeSet, HashMap};

use git_quorum_audit::account::starts::Values;
use git_quorum_audit::{DECISIONS_AT_ONCE, RefAudit, decisions_about, in_parts};
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::parallel;

use super::commits::Commits;
use super::landings::all_landings;
use super::record::{ChangeRecord, ChangeState, ForgeCommit};
use super::recorder::Recorder;
use super::rejected::last_rejected_versions;
use crate::Result;

/// A ledger, with the known values of its refs in direct mode.
pub struct LedgerFacts<'a> {
    pub tally: &'a Tally,
    pub values: Vec<RefAudit>,
    /// The value of each ref's account, also if the ref is no longer protected.
    pub ends: Values,
}

/// One period of a branch that a forge merges.
pub struct BranchFacts {
    /// The ledger that has walked it.
    pub ledger: EntryId,
    pub name: RefName,
    pub value: Option<Oid>,
    /// The earliest first.
    pub commits: Vec<ForgeCommit>,
}

/// All changes. Those of a ref are in the order in which they happened.
#[derive(Debug, Clone, Default)]
pub struct Records {
    /// What came into the refs in direct mode, and then the merges and gaps.
    pub records: Vec<ChangeRecord>,
    /// The decided changes that have yet to land in direct mode.
    pub waiting: Vec<ChangeRecord>,
    /// The changes that a member has rejected, and that came in in no version.
    pub rejected: Vec<ChangeRecord>,
}

impl Records {
    /// Each of the `ledgers` continues the one before it.
    pub fn of(
        ledgers: &[LedgerFacts<'_>],
        branches: Vec<BranchFacts>,
        commits: &dyn Commits,
    ) -> Result<Self> {
        let mut all = Self::default();
        for ledger in ledgers {
            for name in ledger.tally.proposed_refs() {
                let value = newest_value(ledgers, &branches, name);
                all.add_decisions(ledger, commits, name, value)?;
            }
        }
        for branch in branches {
            let recorders = Vec::from_iter(
                ledgers
                    .iter()
                    .map(|it| Recorder::new(it.tally, commits, &branch.name, branch.value)),
            );
            let own = recorders
                .iter()
                .find(|it| it.tally.dag().ledger() == branch.ledger);
            for commit in branch.commits {
                let informed = recorders.iter().find(|it| it.knows(&commit));
                if let Some(recorder) = informed.or(own) {
                    all.records.push(recorder.of_commit(commit)?);
                }
            }
        }
        for ledger in ledgers {
            for proposal in last_rejected_versions(ledger.tally, &all.records) {
                if let Some(name) = proposal.slot.subject.ref_name() {
                    let recorder = Recorder::new(ledger.tally, commits, name, None);
                    all.rejected
                        .push(recorder.of_proposal(proposal.id, ChangeState::Rejected)?);
                }
            }
        }
        Ok(all)
    }

    fn add_decisions(
        &mut self,
        ledger: &LedgerFacts<'_>,
        commits: &dyn Commits,
        name: &RefName,
        value: Option<Oid>,
    ) -> Result<()> {
        let tally = ledger.tally;
        let states = all_landings(
            tally,
            commits,
            name,
            &ledger.values,
            ledger.ends.get(name).copied(),
        );
        let mut listed = BTreeSet::new();
        let mut changes = Vec::new();
        for decision in decisions_about(tally, &Subject::Ref(name.clone())) {
            let state = states
                .get(&decision)
                .copied()
                .unwrap_or(ChangeState::Unknown);
            for id in tally.parts_or_itself(decision) {
                if listed.insert(id) {
                    changes.push((id, state));
                }
            }
        }
        in_parts(tally, &changes, DECISIONS_AT_ONCE, |tally, part| {
            let recorder = Recorder::new(tally, commits, name, value);
            for made in parallel::map(part, |_, (id, state)| recorder.of_proposal(*id, *state)) {
                let record = made?;
                match record.state {
                    ChangeState::Decided => self.waiting.push(record),
                    _ => self.records.push(record),
                }
            }
            Ok(())
        })
    }

    /// Returns the record of each proposal. Its merge takes precedence over a gap that names it.
    pub fn by_proposal(&self) -> HashMap<EntryId, &ChangeRecord> {
        let (gaps, merges): (Vec<_>, Vec<_>) =
            self.records.iter().partition(|it| it.gap().is_some());
        gaps.into_iter()
            .chain(merges)
            .filter_map(|it| Some((it.proposal?, it)))
            .collect()
    }

    pub fn retain(&mut self, is_wanted: impl Fn(&ChangeRecord) -> bool) {
        for list in [&mut self.records, &mut self.waiting, &mut self.rejected] {
            list.retain(&is_wanted);
        }
    }
}

fn newest_value(
    ledgers: &[LedgerFacts<'_>],
    branches: &[BranchFacts],
    name: &RefName,
) -> Option<Oid> {
    if let Some(branch) = branches.iter().rfind(|it| it.name == *name) {
        return branch.value;
    }
    let values = ledgers.last()?.values.iter().filter(|it| it.name == *name);
    values.max_by_key(|it| it.landed)?.value
}
