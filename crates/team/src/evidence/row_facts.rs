//! Attaches doubts, acceptances, sightings and rejections to the rows of accounts. `why`, `verify` and
//! `audit` all get them here, so they cannot disagree.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use git_quorum_audit::account::sightings::Sighted;
use git_quorum_audit::account::{
    Acceptance, Books, Cause, CommitStatus, FirstMove, MIRROR_MERGE, Row, Way,
};
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Verdict;

use super::doubted::Doubted;
use super::facts::signed_facts;
use super::records::earlier_verdicts::of_undecided_commit;
use crate::Result;
use crate::session::Session;

/// What members have signed about commits, beside their decisions.
pub(super) struct RowFacts<'a> {
    pub ledgers: Vec<&'a Session>,
    pub first_moves: BTreeMap<RefName, FirstMove<'a>>,
    pub sightings: Vec<Arc<Sighted>>,
    pub doubted: &'a Doubted,
    established: HashMap<Oid, Vec<Arc<Sighted>>>,
}

impl<'a> RowFacts<'a> {
    pub(crate) fn read(ledgers: Vec<&'a Session>, doubted: &'a Doubted) -> Result<Self> {
        let mut sightings = Vec::new();
        for ledger in &ledgers {
            sightings.extend(ledger.sighted()?.into_iter().map(Arc::new));
        }
        let mut established: HashMap<_, Vec<_>> = HashMap::new();
        for sighted in sightings.iter().filter(|it| it.is_established) {
            for commit in &sighted.commits {
                established
                    .entry(*commit)
                    .or_default()
                    .push(Arc::clone(sighted));
            }
        }
        Ok(Self {
            ledgers,
            first_moves: BTreeMap::new(),
            sightings,
            doubted,
            established,
        })
    }

    /// Reads the first move of a ref. The rows of its bypasses need that, and no others do.
    pub(crate) fn read_first_move(&mut self, books: &'a Books<'a>, name: &RefName) {
        if let Some(first) = FirstMove::of(books, name) {
            self.first_moves.insert(name.clone(), first);
        }
    }

    /// Completes a row in the account of a ref.
    pub(crate) fn attach(&self, name: &RefName, row: &mut Row) -> Result<()> {
        self.doubted.mark_cause(&mut row.cause);
        row.doubt = self.doubted.behind(&row.cause).cloned();
        row.accepted = self.acceptance(name, &row.cause)?;
        for sighted in self.established.get(&row.commit).into_iter().flatten() {
            if [name, row.cause.origin(name)].contains(&&sighted.name) {
                row.sightings.push(Arc::clone(sighted));
            }
        }
        for ledger in &self.ledgers {
            let tally = &ledger.loaded.tally;
            row.rejections
                .extend(of_undecided_commit(tally, name, row.commit, &row.cause));
        }
        Ok(())
    }

    /// Returns `None` unless a cause in the account of a ref is a bypass that was accepted.
    pub(crate) fn acceptance(&self, name: &RefName, cause: &Cause) -> Result<Option<Acceptance>> {
        if let Some(id) = cause.accepted_in() {
            return self.acceptance_in(id);
        }
        if cause.status == CommitStatus::Bypass
            && matches!(cause.way, Way::Undecided | Way::ByDate)
            && let Some(first) = self.first_moves.get(cause.origin(name))
            && first.next == cause.decision
        {
            return Ok(first.acceptance());
        }
        Ok(None)
    }

    /// Returns who has accepted the move before a decision. `None` if that puts the ref back.
    pub(crate) fn acceptance_in(&self, id: EntryId) -> Result<Option<Acceptance>> {
        for ledger in &self.ledgers {
            let tally = &ledger.loaded.tally;
            if let Some(change) = tally.ref_change(id)
                && ledger.forced_move(&change.name, change.base, change.from)? != Some(change.to)
            {
                return Ok(approved(tally, id));
            }
        }
        Ok(None)
    }
}

/// Returns `None` unless the proposal is decided.
fn approved(tally: &Tally, id: EntryId) -> Option<Acceptance> {
    let facts = signed_facts(tally, id)?;
    let approvals = facts
        .reviews
        .iter()
        .filter(|review| review.verdict == Verdict::Approve);
    let texts = approvals
        .map(|review| review.text.trim())
        .filter(|text| !text.is_empty());
    let reasons = Vec::from_iter(texts).join("; ").replace('\n', " ");
    let mut by = facts.decision?.overridden_by;
    by.extend(facts.approved_by.into_iter().map(|it| it.name));
    let reason = match facts.text.split("\n\n").next().unwrap_or_default().trim() {
        _ if !reasons.is_empty() => reasons,
        "" | MIRROR_MERGE => facts.title,
        text => format!("{}: {}", facts.title, text.replace('\n', " ")),
    };
    Some(Acceptance::new(tally, id, Vec::from_iter(by), reason))
}
