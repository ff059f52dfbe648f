//! Verifies the ledgers that a successor continues, each up to its handover
//! (`ledger-spec/succession.md`).
//!
//! The genesis of a successor names its old ledger and the values at the handover. So the id of the
//! latest ledger vouches for all earlier ones. Their results never change the verdict on the latest
//! one, because a broken or lost ledger is a reason to create a successor.

use std::collections::BTreeSet;

use git_quorum_audit::cherry_picks::missing_first_version;
use git_quorum_audit::doubts::{Doubt, doubts};
use git_quorum_audit::{Location, RefAudit, Strictness, Violation, audit_ref};
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Fault, NotASuccessor, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Succession;
use git_quorum_repository::store::{LoadError, Trust, load};

use super::consent::Consent;
use super::unexplained::{UnexplainedMove, unexplained_moves};
use super::violation::verify_with_progress;
use crate::session::{Session, backend, find_id};
use crate::{Code, Error, Result};

/// What a verification of an earlier ledger found.
#[derive(Debug, Clone)]
pub struct EarlierLedger {
    pub ledger: EntryId,
    /// How many of its decisions were checked.
    pub decisions: usize,
    /// The values of the refs in direct mode at the handover.
    pub values: Vec<RefAudit>,
    pub problems: Vec<EarlierProblem>,
    /// The doubts about its decisions. A handover excuses none.
    pub doubts: Vec<Doubt>,
    /// `None` if this clone lacks the ledger.
    pub handover: Option<Consent>,
}

/// Why an earlier ledger does not pass.
#[derive(Debug, Clone)]
pub enum EarlierProblem {
    Absent,
    Succession(NotASuccessor),
    Violation(Violation),
    /// A value at the handover contains a decision that cannot be compared with its commits.
    Unread(Box<Doubt>),
    /// Of so many other decisions, only cherry-picks are here.
    FirstVersionsMissing(usize),
    Fault(Box<Fault>),
    Move(Box<UnexplainedMove>),
}

impl EarlierProblem {
    /// Returns whether this clone only lacks evidence. That says nothing against anybody.
    pub(crate) fn is_missing_evidence(&self) -> bool {
        matches!(
            self,
            Self::Absent
                | Self::Succession(NotASuccessor::UnknownDecision(_))
                | Self::Violation(Violation::DecisionUnreadable { .. })
                | Self::Unread(_)
                | Self::FirstVersionsMissing(_)
        )
    }
}

impl EarlierLedger {
    pub fn passes(&self) -> bool {
        self.problems.is_empty()
    }

    pub(crate) fn accuses_nobody(&self) -> bool {
        self.problems
            .iter()
            .all(EarlierProblem::is_missing_evidence)
    }

    fn unchecked(ledger: EntryId) -> Self {
        Self {
            ledger,
            decisions: 0,
            values: Vec::new(),
            problems: Vec::new(),
            doubts: Vec::new(),
            handover: None,
        }
    }
}

/// A ledger that another one continues.
pub(crate) struct Predecessor {
    pub session: Session,
    /// What the genesis of its successor says about it.
    succession: Succession,
}

impl Predecessor {
    /// Reads the ledger that `later` continues. Returns `None` if this clone lacks it.
    fn open(later: &Session, succession: Succession) -> Result<Option<Self>> {
        let loaded = match load(&later.repo, succession.ledger, Trust::Nothing) {
            Ok(loaded) => loaded,
            Err(LoadError::Repo(error)) => return Err(error.into()),
            Err(_) => return Ok(None),
        };
        let session = Session {
            reader: None,
            backend: backend::of(&later.repo)?,
            repo: later.repo.clone(),
            loaded,
            pinned: later.pinned,
            notes: Vec::new(),
            clock: later.clock.clone(),
        };
        Ok(Some(Self {
            session,
            succession,
        }))
    }

    /// Reads the ledgers before `latest` that this clone has, the latest first.
    pub(crate) fn all(latest: &Session) -> Result<Vec<Self>> {
        let mut all: Vec<Self> = Vec::new();
        loop {
            let later = all.last().map_or(latest, |it| &it.session);
            let Some(succession) = later.succession()? else {
                return Ok(all);
            };
            match Self::open(later, succession)? {
                Some(earlier) => all.push(earlier),
                None => return Ok(all),
            }
        }
    }

    /// Reads the ledger before `latest` whose id begins with these digits.
    pub(crate) fn find(latest: &Session, typed: &str) -> Result<Self> {
        let all = Self::all(latest)?;
        let ids = all.iter().map(|it| it.session.ledger());
        let ledger = find_id(typed, "earlier ledger", ids)?;
        let found = all.into_iter().find(|it| it.session.ledger() == ledger);
        found.ok_or_else(|| Error::new(Code::NotFound, "The earlier ledger is not here."))
    }

    /// Returns whether this clone lacks all entries of the members, although they have decided
    /// something. Such a copy cannot show that a commit had no decision.
    pub(crate) fn has_only_genesis(&self) -> bool {
        let entries = self.session.loaded.tally.dag().entries();
        entries.len() == 1 && !self.succession.decided.is_empty()
    }

    /// Returns the values that the successor has taken over.
    pub(crate) fn values(&self) -> Vec<RefAudit> {
        values_at_handover(&self.session.loaded.tally, &self.succession)
    }

    /// Returns the value of one ref at the handover.
    pub(crate) fn value(&self, name: &RefName) -> Option<Oid> {
        let mut decided = self.succession.decided.iter();
        decided.find(|it| it.name == *name)?.value
    }

    fn verify(&self, later: &Session) -> Result<EarlierLedger> {
        let session = &self.session;
        let tally = &session.loaded.tally;
        let mut view = EarlierLedger::unchecked(session.ledger());
        let first = later.loaded.tally.dag().charter(later.ledger());
        let first = first.ok_or_else(|| Error::internal("The first charter is not known."))?;
        if let Some(old) = session.loaded.charter()
            && let Some((_, genesis)) = later.loaded.tally.dag().entries().next()
        {
            view.handover = Some(Consent::of(old, &first.charter, &genesis.member));
        }
        if let Err(why) = tally.check_successor(&self.succession, &first.charter) {
            view.problems.push(EarlierProblem::Succession(why));
            if view.accuses_nobody() {
                return Ok(view);
            }
        }
        let found = verify_with_progress(session, self.values(), Strictness::default());
        let objects = session.loaded.objects();
        view.doubts = doubts(tally, objects, &found.decisions, &found.refs);
        let mut named = BTreeSet::from_iter(found.violations.iter().flat_map(Violation::decisions));
        let problems = &mut view.problems;
        problems.extend(found.violations.into_iter().map(EarlierProblem::Violation));
        for doubt in &view.doubts {
            if doubt.accepted.is_none() && named.insert(doubt.decision) {
                problems.push(EarlierProblem::Unread(Box::new(doubt.clone())));
            }
        }
        let others = found
            .decisions
            .iter()
            .filter(|it| !named.contains(&it.proposal));
        let lacking = others
            .filter_map(|it| missing_first_version(tally, objects, it))
            .count();
        if lacking > 0 {
            problems.push(EarlierProblem::FirstVersionsMissing(lacking));
        }
        for fault in found.faults {
            problems.push(EarlierProblem::Fault(Box::new(fault)));
        }
        for moved in unexplained_moves(session)? {
            problems.push(EarlierProblem::Move(Box::new(moved)));
        }
        view.decisions = found.decisions.len();
        view.values = found.refs;
        Ok(view)
    }
}

/// Returns the values of the refs in direct mode that a successor takes over from this ledger.
pub(crate) fn values_at_handover(tally: &Tally, succession: &Succession) -> Vec<RefAudit> {
    let mut values = Vec::new();
    for last in &succession.decided {
        if tally.period(&last.name).is_none() {
            let place = Location::Named("at the handover".to_owned());
            values.extend(audit_ref(tally, &last.name, place, last.value));
        }
    }
    values
}

/// Verifies the ledgers before this one, the latest first. The list is empty for most ledgers.
pub(super) fn earlier_ledgers(latest: &Session, all: &[Predecessor]) -> Result<Vec<EarlierLedger>> {
    let mut views = Vec::new();
    let mut later = latest;
    for earlier in all {
        views.push(earlier.verify(later)?);
        later = &earlier.session;
    }
    if let Some(succession) = later.succession()? {
        let mut absent = EarlierLedger::unchecked(succession.ledger);
        absent.problems.push(EarlierProblem::Absent);
        views.push(absent);
    }
    Ok(views)
}
