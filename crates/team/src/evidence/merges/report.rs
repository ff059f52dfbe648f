//! The part of the audit report that is about forge branches.

use std::collections::{BTreeSet, HashMap};

use git_quorum_audit::walk::earlier_walks;
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;
use schemars::JsonSchema;
use serde::Serialize;

use super::branch::{BranchView, forge_branch_names, walk_afresh, walk_failed};
use super::commits::{MergeView, RequestFact};
use crate::Result;
use crate::session::Session;

/// What a forge has merged. Both lists are empty for a ledger in direct mode.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct ForgeReport {
    /// Each period in which a forge has merged a branch, the earliest first. Gaps are listed whatever
    /// dates the report is about. Absent if there is no such period.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub forge_branches: Vec<BranchView>,
    /// The listed decisions that are clearances. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub clearances: Vec<ClearanceView>,
}

/// A decision that allows the forge to merge a change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ClearanceView {
    /// The proposal.
    pub proposal: EntryId,
    /// Its pull request. Absent if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<RequestFact>,
    /// The commit that it backs. Absent if it backs none, as when its request was revised or closed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub merged_as: Option<Oid>,
}

impl ForgeReport {
    /// Walks each period of one ref, or of all refs.
    pub fn of(session: &Session, asked: Option<&RefName>) -> Result<Self> {
        Self::around(session, Vec::new(), |name| {
            asked.is_none_or(|it| it == name)
        })
    }

    /// Adds to the `present` periods that are walked already all other periods of the wanted refs.
    pub(crate) fn around(
        session: &Session,
        present: Vec<BranchView>,
        is_wanted: impl Fn(&RefName) -> bool,
    ) -> Result<Self> {
        let tally = &session.loaded.tally;
        let mut names = forge_branch_names(tally);
        names.retain(|name| is_wanted(name));
        let mut report = Self::default();
        for name in names {
            let found = session.forge_value(name)?;
            let earlier = earlier_walks(tally, session.loaded.objects(), name, found.value);
            for walk in earlier.map_err(|error| walk_failed(name, error))? {
                let view = BranchView::of_earlier(session, &walk, &found)?;
                report.forge_branches.push(view);
            }
            if let Some(period) = tally.period(name)
                && present.iter().all(|it| it.name != *name)
            {
                let walk = walk_afresh(session, &period, found.value)?;
                let view = BranchView::of(session, &walk, &found, None, usize::MAX)?;
                report.forge_branches.push(view);
            }
        }
        report.forge_branches.extend(present);
        Ok(report)
    }

    /// Returns the merges by their clearances. A follow-up counts as a clearance of its merge.
    pub fn merges_by_clearance(&self) -> HashMap<EntryId, &MergeView> {
        let mut merges = HashMap::new();
        for merge in self.forge_branches.iter().flat_map(|it| &it.merges.shown) {
            merges.insert(merge.proposal, merge);
            merges.extend(merge.follow_up.map(|id| (id, merge)));
        }
        merges
    }

    /// Returns the listed clearances by their ids.
    pub fn clearances_by_proposal(&self) -> HashMap<EntryId, &ClearanceView> {
        self.clearances.iter().map(|it| (it.proposal, it)).collect()
    }

    /// Lists the clearances among these decisions, and drops the merges of all others unless they are
    /// wanted.
    pub(crate) fn keep_decisions(
        &mut self,
        session: &Session,
        decisions: &[EntryId],
        is_wanted: impl Fn(&MergeView) -> bool,
    ) {
        let tally = &session.loaded.tally;
        let merges = self.merges_by_clearance();
        let clearances = decisions.iter().filter(|id| tally.is_for_forge(**id));
        self.clearances = clearances
            .map(|id| ClearanceView {
                proposal: *id,
                request: RequestFact::of(tally, *id),
                merged_as: merges.get(id).map(|merge| merge.commit),
            })
            .collect();
        let listed: BTreeSet<_> = decisions.iter().collect();
        for branch in &mut self.forge_branches {
            let merges = &mut branch.merges.shown;
            merges.retain(|it| {
                it.earlier_ledger.is_some() || listed.contains(&it.proposal) || is_wanted(it)
            });
        }
    }

    /// Returns how an owner goes on after she has read the report. Returns `None` if every branch
    /// passes.
    pub fn next_step(&self) -> Option<Hint> {
        let mut present = self.forge_branches.iter().filter(|it| !it.has_ended);
        let branch = present.find(|it| !it.passes && !it.lacks_only_objects())?;
        let name = shell_word(branch.name.short());
        Some(Hint::words(match branch.rewrite {
            Some(_) => format!(
                "if the rewrite was right, an owner accepts it: git quorum acknowledge --starting-point --ref {name}"
            ),
            None => format!(
                "revert what is wrong; an owner then accepts the gaps: git quorum acknowledge --all --ref {name}"
            ),
        }))
    }
}
