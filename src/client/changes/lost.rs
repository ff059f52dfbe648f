//! Finds proposals that can no longer be decided, and that their author has not given up. Only the
//! author is notified, because nobody else has to act.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::Serialize;

use super::proposal::{ProposalState, RefStanding};
use super::renewable::next_move;
use crate::charter::MemberName;
use crate::client::error::Result;
use crate::client::list::Bounded;
use crate::client::next_step::{NextStep, Repeat, Replacement};
use crate::client::session::Session;
use crate::consensus::{Proposal, Subject};
use crate::id::EntryId;
use crate::ledger::{Statement, Verdict};
use crate::quote;

/// For how many lost proposals an answer tries the merge. Each costs some milliseconds.
const MERGES_TRIED: usize = 4;

/// How many places of conflicts a lost proposal names.
const PLACES_SHOWN: usize = 12;

/// A proposal that lost.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct LostProposal {
    /// The id.
    pub id: EntryId,
    /// The id of its first version. Renewals keep it.
    pub change_id: EntryId,
    /// The ref that it should have moved, or `charter`.
    pub subject: Subject,
    /// The title.
    pub title: String,
    /// Why it cannot be decided: superseded, rejected or stale.
    pub state: ProposalState,
    /// What was decided instead. `None` unless the proposal is superseded.
    pub winner: Option<Winner>,
    /// Members whose latest review rejects it.
    pub rejections: BTreeSet<MemberName>,
    /// Who rejects the proposal or reports a failed check, and the start of the latest reason.
    /// Empty if nobody does.
    pub reason: String,
    /// The files that conflict with the value that the ref will have. Empty unless the next step is
    /// to merge both.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(default)]
    pub conflicts: Vec<String>,
    /// The lines that a later decision has changed too. Absent unless lines conflict in a file that the
    /// charter merges line by line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub conflicting_lines: Option<Bounded<ConflictingLines>>,
    /// The requirement that asks for a cited answer, if the proposal cites none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lacks_answer_for: Option<MemberName>,
    /// How to propose it again. `None` for a charter, whose file only its author has.
    #[serde(skip)]
    pub repeat: Option<Repeat>,
}

/// Lines of a file as its author proposed it. For removed lines, the line that follows them.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ConflictingLines {
    /// The file.
    pub path: String,
    /// The first line, counted from 1.
    pub first: usize,
    /// The last line.
    pub last: usize,
}

impl LostProposal {
    /// What its author must mend, as words that follow "the proposal". `None` if nothing is known.
    pub fn obstacle(&self) -> Option<String> {
        match &self.lacks_answer_for {
            Some(name) => Some(format!(
                "must cite an answer for {name} (add --because QUESTION)"
            )),
            None => Some(format!("conflicts in {}", self.conflict_places()?)),
        }
    }

    /// The files and lines that conflict, quoted and in a row. `None` if none is known.
    fn conflict_places(&self) -> Option<String> {
        let lines = self.conflicting_lines.clone().unwrap_or_default();
        let mut places = Vec::new();
        for ConflictingLines { path, first, last } in &lines.shown {
            let file = quote::path(path);
            places.push(if first == last {
                format!("{file}:{first}")
            } else {
                format!("{file}:{first}-{last}")
            });
        }
        for path in &self.conflicts {
            if !lines.shown.iter().any(|place| place.path == *path) {
                places.push(quote::path(path));
            }
        }
        if lines.more > 0 {
            places.push(format!("and {} more places", lines.more));
        }
        if places.is_empty() {
            None
        } else {
            Some(places.join(", "))
        }
    }

    /// What its author can do about it.
    pub fn next(&self) -> NextStep {
        match &self.repeat {
            Some(repeat) => NextStep::Repeat(*repeat),
            None => NextStep::Withdraw(self.change_id),
        }
    }
}

/// A proposal that was decided in place of another one.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Winner {
    /// The id.
    pub id: EntryId,
    /// The id of its first version. Renewals keep it.
    pub change_id: EntryId,
    /// The title.
    pub title: String,
    /// Who made it.
    pub proposer: MemberName,
}

impl Session {
    /// Proposals of a member that lost, until the member withdraws them or proposes again.
    ///
    /// Each new proposal takes one lost proposal off the list: the one that it replaces, if it
    /// replaces one. Otherwise it is the one with the same title or the same change. If there is no
    /// such proposal, it is the oldest one that the author knew to be lost.
    pub fn lost_proposals(
        &self,
        author: &MemberName,
        limit: usize,
    ) -> Result<Bounded<LostProposal>> {
        let (tally, dag) = (&self.loaded.tally, self.loaded.tally.dag());
        // An answer is never lost work: its question is answered, whoever proposed the winner.
        // Nor is a batch: its parts go on without it.
        let is_own = |p: &&Proposal| {
            p.proposer == *author
                && !matches!(p.slot.subject, Subject::Question(_))
                && tally.parts(p.id).is_empty()
        };
        let unsettled: Vec<_> = tally.unsettled().filter(is_own).collect();
        let standing = self.ref_standing(unsettled.iter().map(|p| p.id))?;
        let mut losses = BTreeMap::new();
        for proposal in &unsettled {
            let Some(in_ledger) = tally.state(proposal.id) else {
                continue;
            };
            let state = self.proposal_state(proposal.id, in_ledger, &standing);
            let is_lost = state.is_lost()
                && !tally.is_withdrawn(proposal.id)
                && !self.will_be_renewed(proposal.id, standing.value(proposal));
            if is_lost {
                losses.insert(proposal.id, state);
            }
        }
        let of_losses = unsettled.iter().filter(|p| losses.contains_key(&p.id));
        // Older proposals than the first lost one cannot replace any of them.
        let Some(first) = of_losses.map(|p| dag.entry(p.place.entry).seq).min() else {
            return Ok(Bounded::default());
        };
        let mut lost: Vec<(&Proposal, ProposalState)> = Vec::new();
        for proposal in tally.proposals_by(author, first).filter(is_own) {
            let same = lost
                .iter()
                .position(|(old, _)| self.is_same_work(old, proposal));
            // An explicitly replaced proposal is withdrawn, so it is not in the list.
            let replaced_index = if self.replaced_by(proposal).is_some() {
                None
            } else if tally.first_version(proposal.id) != proposal.id {
                // A tool made the renewal. That says nothing about the author's other work.
                let renewed = tally.first_version(proposal.id);
                lost.iter()
                    .position(|(old, _)| tally.first_version(old.id) == renewed)
            } else if same.is_some() {
                same
            } else {
                lost.iter()
                    .position(|(old, state)| self.knew_of_loss(proposal, old, *state))
            };
            if let Some(replaced) = replaced_index {
                lost.remove(replaced);
            }
            if let Some(state) = losses.get(&proposal.id) {
                lost.push((proposal, *state));
            }
        }
        let lost = lost.into_iter();
        let views = lost.map(|(proposal, state)| self.lost_proposal(proposal, state));
        let mut found = Bounded::first(views.collect(), limit);
        for lost in &mut found.shown {
            if !self.builds_on_last_decision(lost) {
                lost.conflicting_lines = self.conflicting_lines(lost.id);
            }
        }
        for lost in found.shown.iter_mut().take(MERGES_TRIED) {
            self.find_conflicts(lost, &standing);
        }
        Ok(found)
    }

    /// Whether the author built on a change that was decided later. Then the proposal has the lines
    /// of that change too, but there is nothing to resolve.
    fn builds_on_last_decision(&self, lost: &LostProposal) -> bool {
        let tally = &self.loaded.tally;
        if let Some(slot) = tally.next_slot(&lost.subject)
            && let Some(decided) = tally.ref_change(slot.base).and_then(|change| change.to)
            && let Some(proposed) = tally.ref_change(lost.id).and_then(|change| change.to)
        {
            return self
                .loaded
                .objects()
                .is_ancestor(decided, proposed)
                .unwrap_or(false);
        }
        false
    }

    fn conflicting_lines(&self, id: EntryId) -> Option<Bounded<ConflictingLines>> {
        let mut places = Vec::new();
        for file in self.conflicts_since(id)? {
            for piece in file.pieces {
                places.push(ConflictingLines {
                    path: String::from_utf8_lossy(&file.path).into_owned(),
                    first: piece.lines.start,
                    last: piece.lines.start.max(piece.lines.end.saturating_sub(1)),
                });
            }
        }
        if places.is_empty() {
            None
        } else {
            Some(Bounded::first(places, PLACES_SHOWN))
        }
    }

    /// Tries the merge that would be the next step. If files conflict, the author has to merge by
    /// hand. Commits that are not here count as free of conflicts.
    fn find_conflicts(&self, lost: &mut LostProposal, standing: &RefStanding<'_>) {
        let tally = &self.loaded.tally;
        let Some(Repeat {
            proposal,
            with: Replacement::Merged(commit),
        }) = lost.repeat
        else {
            return;
        };
        let value = tally.proposal(proposal).and_then(|p| standing.value(p));
        let Some(name) = lost.subject.ref_name() else {
            return;
        };
        let Some(onto) = next_move(tally, name, value).and_then(|next| next.from) else {
            return;
        };
        let conflicts = self.repo.merge_conflicts(onto, commit).unwrap_or_default();
        if !conflicts.is_empty() {
            let with = Replacement::MergedByHand { commit, onto };
            lost.repeat = Some(Repeat { proposal, with });
            lost.conflicts = conflicts;
        }
    }

    /// The proposal that the entry of another one withdraws, and so replaces.
    pub(crate) fn replaced_by(&self, proposal: &Proposal) -> Option<EntryId> {
        let entry = self.loaded.tally.dag().entry(proposal.place.entry);
        entry
            .statements
            .iter()
            .find_map(|statement| match statement {
                Statement::Withdraw(withdraw) => Some(withdraw.proposal),
                _ => None,
            })
    }

    /// Whether a later proposal asks for the same as an earlier one.
    fn is_same_work(&self, old: &Proposal, new: &Proposal) -> bool {
        let tally = &self.loaded.tally;
        let same_change = match (tally.ref_change(old.id), tally.ref_change(new.id)) {
            (Some(before), Some(after)) => before.change == after.change,
            _ => false,
        };
        let same_title = tally.content(old).title() == tally.content(new).title();
        old.slot.subject == new.slot.subject && (same_change || same_title)
    }

    /// Whether the author of a proposal knew by then that an earlier one had lost.
    fn knew_of_loss(&self, new: &Proposal, old: &Proposal, state: ProposalState) -> bool {
        let (tally, dag) = (&self.loaded.tally, self.loaded.tally.dag());
        let is_among_ancestors = |entry| match (dag.find(entry), dag.find(new.id)) {
            (Some(entry), Some(new)) => dag.reaches(entry, new),
            _ => false,
        };
        let opinions = tally.opinions(old.id);
        let mut rejections = opinions.iter().filter(|o| o.verdict == Verdict::Reject);
        let results = tally.check_results(old.id);
        let mut failures = results.iter().filter(|result| !result.passed);
        let knew = new.slot != old.slot
            || state == ProposalState::Stale
            || failures.any(|failure| is_among_ancestors(failure.entry))
            || rejections.any(|rejection| is_among_ancestors(rejection.entry));
        old.slot.subject == new.slot.subject && knew
    }

    fn lost_proposal(&self, proposal: &Proposal, state: ProposalState) -> LostProposal {
        let tally = &self.loaded.tally;
        let decided = tally.decided_in(&proposal.slot).into_iter().next();
        let winner = decided.and_then(|id| tally.proposal(id)).map(|won| Winner {
            id: won.id,
            change_id: self.change_id(won.id),
            title: tally.content(won).title().to_owned(),
            proposer: won.proposer.clone(),
        });
        let reason = self.objection(proposal.id);
        LostProposal {
            id: proposal.id,
            change_id: self.change_id(proposal.id),
            subject: proposal.slot.subject.clone(),
            title: tally.content(proposal).title().to_owned(),
            state,
            winner,
            repeat: self.repeat(proposal, !reason.is_empty()),
            reason,
            conflicts: Vec::new(),
            conflicting_lines: None,
            lacks_answer_for: self.lacks_answer_for(proposal.id).cloned(),
            rejections: self.rejections(proposal.id),
        }
    }

    /// The members whose latest review rejects a proposal.
    fn rejections(&self, id: EntryId) -> BTreeSet<MemberName> {
        let opinions = self.loaded.tally.opinions(id).into_iter();
        let against = opinions.filter(|opinion| opinion.verdict == Verdict::Reject);
        against.map(|opinion| opinion.member).collect()
    }

    /// How to propose a lost proposal again. What members object to must be mended first, whatever
    /// else became of it.
    fn repeat(&self, proposal: &Proposal, has_objection: bool) -> Option<Repeat> {
        let change = self.loaded.tally.ref_change(proposal.id)?;
        let with = match change.to {
            _ if has_objection => Replacement::Revised,
            None => Replacement::Delete,
            Some(to) if change.rewrite => Replacement::Rewrite(to),
            Some(to) => Replacement::Merged(to),
        };
        Some(Repeat {
            proposal: self.change_id(proposal.id),
            with,
        })
    }
}
