//! Pushes a member's lane although the host refuses a proposed commit for its content, such as a
//! secret or a large file (`ledger-spec/duties.md`, "Refused commits").
//!
//! Hosts give their reasons in words of their own. So smaller pushes find the refused commit.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::LaneRef;

use super::exchange::ExchangeError;
use super::host_refusal::confirming_refusal;
use super::lacking::{first_versions_to_push, others_refs_to_push};
use super::probe::accepts_pushes;
use super::push::{own_refs, push_together};
use super::push_outcome::PushOutcome;
use super::ref_update::RefUpdate;
use crate::repo::Repo;
use crate::store::read::loaded::Loaded;
use crate::store::refs::upgrade::lane_refs;

/// A proposal of the member whose commit a remote refuses.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct RefusedProposal {
    /// The proposal.
    pub id: EntryId,
    /// The remote's reason, and the output of its hooks.
    pub lines: Vec<String>,
    /// Whether the remote accepts a push without this commit, or the upload of its large files has
    /// failed. If not, the cause may be another one.
    pub is_confirmed: bool,
}

impl RefusedProposal {
    /// Returns whether a tool withdraws the proposal when the member's home remote refuses it.
    pub fn is_due_for_withdrawal(&self, tally: &Tally) -> bool {
        let Some(proposal) = tally.proposal(self.id) else {
            return false;
        };
        let mut others = tally.dag().authors().filter(|m| **m != proposal.author);
        let change = tally.ref_change(self.id);
        self.is_confirmed
            && change.is_some_and(|change| !change.is_renewal_or_batch())
            && !tally.is_decided(self.id)
            && !tally.is_withdrawn(self.id)
            && others.all(|member| tally.opinion(member, self.id).is_none())
    }
}

/// The push of a member's lane and proposals.
pub struct MemberPush<'a> {
    pub repo: &'a Repo,
    pub loaded: &'a mut Loaded,
    pub remote: &'a str,
    /// The refs of the remote. Each accepted push updates them.
    pub remote_refs: &'a mut BTreeMap<String, Oid>,
    pub member: &'a MemberName,
    /// Gets the proposals whose commits the remote refuses.
    pub refused: &'a mut Vec<RefusedProposal>,
}

/// The ref of a proposal that a push sends.
struct ProposalRef {
    id: EntryId,
    name: String,
    commit: Oid,
}

impl MemberPush<'_> {
    /// Pushes as [`push_own`](crate::store::push_own) does, but leaves out the commits that the host
    /// refuses. A gate refuses the lane then, until these proposals are withdrawn.
    pub fn run(mut self, updates: &[RefUpdate]) -> Result<PushOutcome, ExchangeError> {
        self.refused.clear();
        let mut lanes = self.lacking();
        if let Some(refusal) = self.upload_large_files(&lanes)? {
            return Ok(refusal);
        }
        let whole = self.push(lanes.clone(), updates)?;
        if whole.is_proposal_missing() {
            // A server that lags asks for the ref of a settled proposal, until it has the votes.
            let others = others_refs_to_push(self.loaded, self.remote_refs, self.member)?;
            if !others.is_empty() {
                lanes.extend(others);
                return self.push(lanes, updates);
            }
        }
        if !whole.is_refused_by_host() {
            return Ok(whole);
        }
        let proposals = self.take_proposals(&mut lanes);
        if proposals.is_empty() {
            return Ok(whole);
        }
        let has_other_refs = !lanes.is_empty() || !updates.is_empty();
        match self.push(lanes.clone(), updates)? {
            PushOutcome::Done => self.push_each(&proposals, &whole, has_other_refs),
            outcome if outcome.is_proposal_missing() => {
                // A gate does not ask for the refs of earlier first versions, or of stacked ones.
                let (asked, mut stacked): (Vec<_>, Vec<_>) = proposals
                    .into_iter()
                    .partition(|it| self.is_own_and_has_not_lost(it.id));
                stacked.retain(|it| self.loaded.tally.lower_change(it.id).is_some());
                match self.push_through_gate(&asked, &lanes, updates, whole.clone())? {
                    PushOutcome::Done => self.push_each(&stacked, &whole, true),
                    outcome => Ok(outcome),
                }
            }
            outcome @ PushOutcome::Behind { .. } => Ok(outcome),
            PushOutcome::Refused { .. } | PushOutcome::Elsewhere(_) => Ok(whole),
        }
    }

    /// Pushes each proposal alone, to a remote that has the lane.
    fn push_each(
        &mut self,
        proposals: &[ProposalRef],
        whole: &PushOutcome,
        has_accepted_a_push: bool,
    ) -> Result<PushOutcome, ExchangeError> {
        if let ([only], false) = (proposals, has_accepted_a_push) {
            // The first push had nothing but this proposal.
            self.record(only, whole, false);
            return Ok(PushOutcome::Done);
        }
        for proposal in proposals {
            let alone = BTreeMap::from([(proposal.name.clone(), proposal.commit)]);
            let outcome = self.push(alone, &[])?;
            if outcome.is_refused_by_host() {
                self.record(proposal, &outcome, has_accepted_a_push);
            } else if outcome != PushOutcome::Done {
                return Ok(outcome);
            }
        }
        Ok(PushOutcome::Done)
    }

    /// Pushes the proposals in their order, each with the lane up to its entry, because a gate
    /// accepts neither without the other. Stops at the first refusal.
    fn push_through_gate(
        &mut self,
        proposals: &[ProposalRef],
        lanes: &BTreeMap<String, Oid>,
        updates: &[RefUpdate],
        whole: PushOutcome,
    ) -> Result<PushOutcome, ExchangeError> {
        // The gate may have refused the lane before the host could refuse it too. The probe comes
        // before the refusal that it confirms, because an outage may end between the two.
        let is_open = accepts_pushes(self.repo, &self.loaded.refs, self.remote)?;
        for (index, proposal) in proposals.iter().enumerate() {
            let mut wanted = match self.loaded.tally.dag().find(proposal.id) {
                Some(entry) if index + 1 < proposals.len() => lane_refs(self.loaded, entry),
                _ => lanes.clone(),
            };
            wanted.insert(proposal.name.clone(), proposal.commit);
            wanted.extend(first_versions_to_push(
                self.loaded,
                self.remote_refs,
                proposal.id,
            ));
            let outcome = self.push(wanted, &[])?;
            if outcome.is_refused_by_host() {
                if is_open {
                    self.record(proposal, &outcome, true);
                }
                return Ok(outcome);
            }
            if outcome.is_proposal_missing() {
                // This part of the lane lacks the withdrawal of an earlier proposal.
                for suspect in proposals.iter().skip(index) {
                    self.record(suspect, &whole, false);
                }
                return Ok(whole);
            }
            if outcome != PushOutcome::Done {
                return Ok(outcome);
            }
        }
        let mut rest = self.lacking();
        self.take_proposals(&mut rest);
        self.push(rest, updates)
    }

    /// Returns whether a proposal is the member's, and has not lost its slot.
    fn is_own_and_has_not_lost(&self, id: EntryId) -> bool {
        let tally = &self.loaded.tally;
        tally.proposal(id).is_some_and(|proposal| {
            proposal.proposer == *self.member
                && (tally.is_decided(id) || !tally.has_lost_slot(proposal))
        })
    }

    fn lacking(&self) -> BTreeMap<String, Oid> {
        own_refs(self.loaded, self.remote_refs, Some(self.member))
    }

    /// Removes the proposals from the refs of a push. Returns them, the earliest first.
    fn take_proposals(&self, refs: &mut BTreeMap<String, Oid>) -> Vec<ProposalRef> {
        let mut proposals = Vec::new();
        for (name, commit) in std::mem::take(refs) {
            if let Some(LaneRef::Proposal(id)) = self.loaded.refs.read(&name) {
                proposals.push(ProposalRef { id, name, commit });
            } else {
                refs.insert(name, commit);
            }
        }
        let dag = self.loaded.tally.dag();
        proposals.sort_by_key(|proposal| dag.find(proposal.id).map(|entry| dag.entry(entry).seq));
        proposals
    }

    fn push(
        &mut self,
        wanted: BTreeMap<String, Oid>,
        updates: &[RefUpdate],
    ) -> Result<PushOutcome, ExchangeError> {
        confirming_refusal(self.repo, self.remote, || {
            push_together(
                self.repo,
                self.loaded,
                self.remote,
                self.remote_refs,
                wanted.clone(),
                updates,
            )
        })
    }

    fn record(&mut self, proposal: &ProposalRef, outcome: &PushOutcome, is_confirmed: bool) {
        let PushOutcome::Refused { reasons, lines } = outcome else {
            return;
        };
        let reason = reasons.get(&proposal.name);
        self.refused.push(RefusedProposal {
            id: proposal.id,
            lines: reason.into_iter().chain(lines).cloned().collect(),
            is_confirmed,
        });
    }
}
