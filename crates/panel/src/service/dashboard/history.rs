//! What has landed, the newest first.

use std::cmp::Reverse;
use std::collections::HashMap;

use git_quorum_audit::reverts::reverts;
use git_quorum_core::consensus::{State, Subject};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_team::Result;
use git_quorum_team::changes::discussion::finding_state::{TrackedFinding, findings_of};
use git_quorum_team::changes::forge::request::RequestView;
use git_quorum_team::changes::refs::ref_standing::ref_standing;
use git_quorum_team::changes::standing::rules::request_in_ledger;
use git_quorum_team::changes::standing::status::ProposalState;
use git_quorum_team::changes::versions::clearance::last_merges;
use git_quorum_team::changes::versions::notices::{claimed_branch, is_disputed};
use git_quorum_team::evidence::facts::{ProposalFacts, proposal_facts};
use git_quorum_team::evidence::records::defects::{KnownDefect, may_have_defects};
use git_quorum_team::evidence::records::record::ChangeState;
use git_quorum_team::evidence::records::recorder::Recorder;

use super::Reader;
use crate::reviewer::finding_likeness::latest_forms;

/// A part of the history.
pub struct History {
    pub landed: Vec<Landed>,
    pub has_older: bool,
}

/// A change that its ref holds, or a decided charter.
pub struct Landed {
    pub change_id: EntryId,
    pub record: ProposalFacts,
    /// The branch that its author has named.
    pub branch: Option<String>,
    pub request: Option<RequestView>,
    /// Whether its author has disputed a rejection of it.
    pub is_disputed: bool,
    /// Whether it reverts an earlier change.
    pub is_revert: bool,
    /// The later change that reverts it.
    pub reverted_by: Option<EntryId>,
}

/// Among how many landed changes notes are looked for.
const NOTED: usize = 50;

/// The same for known defects. The audit has all of them.
pub const SEARCHED_FOR_DEFECTS: usize = 200;

impl Reader {
    /// Returns the known defects of the last landed changes, the newest first.
    pub fn known_defects(&self) -> Result<Vec<KnownDefect>> {
        let tally = &self.session.loaded.tally;
        let objects = self.session.loaded.objects();
        let values = self.session.protected_values()?;
        let mut defects = Vec::new();
        for id in self
            .landed(SEARCHED_FOR_DEFECTS)?
            .into_iter()
            .take(SEARCHED_FOR_DEFECTS)
        {
            if may_have_defects(tally, id, |_| true)
                && let Some(change) = tally.ref_change(id)
                && let Some(value) = values.get(&change.name)
            {
                let recorder = Recorder::new(tally, objects, &change.name, Some(*value));
                defects.extend(recorder.of_proposal(id, ChangeState::Landed)?.known_defects);
            }
        }
        Ok(defects)
    }

    /// Returns the open notes of the last landed changes, if their branch still has those lines.
    pub fn open_notes(&self) -> Result<Vec<TrackedFinding>> {
        let (session, tally) = (&self.session, &self.session.loaded.tally);
        let (charter, values) = (session.charter()?.1, session.protected_values()?);
        let mut notes = Vec::new();
        for id in self.landed(NOTED)?.into_iter().take(NOTED) {
            let Some(commit) = tally.ref_change(id).and_then(|it| values.get(&it.name)) else {
                continue;
            };
            for note in findings_of(tally, charter, id) {
                if note.is_open_note() && note.has_lines_in(session, *commit)? {
                    notes.push(note);
                }
            }
        }
        Ok(latest_forms(&notes))
    }

    /// Returns `count` landed changes after the `skip` newest ones. Reads no older decision.
    pub fn history(&self, skip: usize, count: usize) -> Result<History> {
        let tally = &self.session.loaded.tally;
        let objects = self.session.loaded.objects();
        let end = skip.saturating_add(count);
        let ids = self.landed(end)?;
        let read = ids.iter().take(end.saturating_add(1)).rev();
        let mut decisions = Vec::from_iter(read.map(|id| tally.deciding_batch(*id).unwrap_or(*id)));
        decisions.dedup();
        let reverts = reverts(tally, objects, decisions.into_iter());
        let shown = ids.iter().take(end).skip(skip);
        Ok(History {
            landed: Vec::from_iter(shown.filter_map(|id| self.landing(*id, &reverts))),
            has_older: ids.len() > end,
        })
    }

    fn landing(&self, id: EntryId, reverts: &HashMap<EntryId, EntryId>) -> Option<Landed> {
        let tally = &self.session.loaded.tally;
        let objects = self.session.loaded.objects();
        let change_id = self.session.change_id(id);
        let record = proposal_facts(tally, objects, id)?;
        // What it reverts may be older than the decisions that were read.
        let commit = tally.ref_change(change_id).and_then(|it| it.to);
        let claims_revert =
            commit.is_some_and(|it| objects.reverted_by(it).is_ok_and(|named| !named.is_empty()));
        Some(Landed {
            branch: claimed_branch(tally, change_id),
            change_id,
            request: match tally.proposal(id) {
                Some(it) if it.is_for_forge() => request_in_ledger(tally, it),
                _ => None,
            },
            is_disputed: record.reviews.iter().any(|review| {
                review.verdict == Verdict::Reject && is_disputed(tally, change_id, review.entry)
            }),
            is_revert: claims_revert || reverts.values().any(|it| *it == change_id),
            reverted_by: reverts.get(&change_id).copied(),
            record,
        })
    }

    /// Returns landed changes, the newest first: more than `end`, if there are more.
    fn landed(&self, end: usize) -> Result<Vec<EntryId>> {
        let (session, tally) = (&self.session, &self.session.loaded.tally);
        let refs = tally.proposed_refs().cloned().map(Subject::Ref);
        let chains = Vec::from_iter(refs.chain([Subject::Charter]));
        let decisions = |subject| tally.decisions_back(subject).into_iter().flatten();
        let newest = chains.iter().filter_map(|it| decisions(it).next());
        let standing = ref_standing(session, newest.map(|decision| decision.id))?;
        let mut timed = Vec::new();
        for subject in &chains {
            let changes = decisions(subject)
                .skip_while(|it| {
                    let state = session.proposal_state(it.id, State::Decided, &standing);
                    state != ProposalState::Landed && !subject.is_charter()
                })
                .flat_map(|it| {
                    let newest_first = tally.parts_or_itself(it.id).into_iter().rev();
                    newest_first.map(|change| (session.time_of(it.id), change))
                });
            // Times only interleave the chains. A wrong clock must not reorder one.
            let mut latest = u64::MAX;
            for (time, change) in changes.take(end.saturating_add(1)) {
                latest = latest.min(time.unwrap_or(latest));
                timed.push((latest, change));
            }
        }
        timed.extend(self.landed_on_ended_chains(end.saturating_add(1))?);
        timed.extend(last_merges(tally, end.saturating_add(1)));
        timed.sort_by_key(|(time, _)| Reverse(*time));
        Ok(timed.into_iter().map(|(_, id)| id).collect())
    }

    /// Returns the last `count` changes that landed before their ref changed its mode or lost its
    /// protection, each with its time.
    fn landed_on_ended_chains(&self, count: usize) -> Result<Vec<(u64, EntryId)>> {
        let session = &self.session;
        let tally = &session.loaded.tally;
        let mut decisions = tally.decided_elsewhere();
        decisions.sort_by_key(|id| Reverse(session.time_of(*id)));
        let standing = ref_standing(session, decisions.iter().copied())?;
        let mut timed = Vec::new();
        for id in decisions {
            if timed.len() >= count {
                break;
            }
            if session.proposal_state(id, State::Decided, &standing) == ProposalState::Landed
                && let Some(time) = session.time_of(id)
            {
                let newest_first = tally.parts_or_itself(id).into_iter().rev();
                timed.extend(newest_first.map(|change| (time, change)));
            }
        }
        Ok(timed)
    }
}
