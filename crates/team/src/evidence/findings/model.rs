//! Something that a reader of `verify` or `audit` must know, as typed facts.

use std::collections::BTreeSet;
use std::sync::Arc;

use git_quorum_audit::account::dates::date_of;
use git_quorum_audit::account::sightings::Sighted;
use git_quorum_audit::account::starts::StartValue;
use git_quorum_audit::doubts::Doubt;
use git_quorum_audit::weakening::RuleChange;
use git_quorum_audit::{Location, Violation};
use git_quorum_core::charter::{Charter, MemberName, RefName, RefPattern};
use git_quorum_core::consensus::{Fault, Tally};
use git_quorum_core::id::{EntryId, Oid};

use super::kind::{FindingKind, Severity};
use crate::evidence::amendments::AmendmentFact;
use crate::evidence::earlier::EarlierLedger;
use crate::evidence::incidents::{Incident, Key};
use crate::evidence::merges::branch::BranchProblem;
use crate::evidence::merges::commits::AcknowledgementView;
use crate::evidence::records::record::ChangeRecord;
use crate::evidence::unexplained::MoveContent;
use crate::evidence::violation::{Failure, Uncompared};
use crate::{Bounded, Note};

#[derive(Debug, Clone)]
pub struct AuditFinding {
    pub kind: FindingKind,
    pub severity: Severity,
    /// `None` unless `verify` fails because of it, even without `--strict`.
    pub failure: Option<Failure>,
    /// Whether it was settled outside the period, which makes it a note.
    pub is_old: bool,
    /// `None` if it is about the ledger or a member.
    pub name: Option<RefName>,
    /// The proposal that it is about, or the decision that followed it.
    pub proposal: Option<EntryId>,
    pub commits: Vec<Oid>,
    pub basis: Basis,
}

/// What a finding says about a decision in doubt.
#[derive(Debug, Clone)]
pub struct DoubtFacts {
    pub doubt: Doubt,
    pub head: DecisionHead,
    /// The members whose votes decided it.
    pub voters: Vec<MemberName>,
    /// The files that differ from what the rules determine. Empty unless it is a mismatch.
    pub differing: MoveContent,
}

/// What a finding rests on.
#[derive(Debug, Clone)]
pub enum Basis {
    /// An event without a decision, and what it brought.
    Incident(Key, Box<Incident>, MoveContent),
    /// Sightings that are the only trace of such an event.
    Sighting {
        sighted: Arc<Sighted>,
        content: MoveContent,
        /// `None` for a deletion, or if the present value was not checked.
        fate: Option<SightedFate>,
    },
    /// A decision that differs from its commits, or whose commits a ref needs and this clone lacks.
    Doubt(Box<DoubtFacts>),
    /// Any violation but a doubt, or a value that no decision backs, which is an incident.
    Violation(Violation),
    /// The commit that was asked about is approved, but its decision ends at a later one.
    InsideDecision {
        place: Location,
        commit: Oid,
        decision: EntryId,
        end: Oid,
        is_batch: bool,
    },
    Branch(Location, BranchProblem),
    /// What an owner has accepted for a whole branch, and the values that the branch had lost.
    Acknowledgement(AcknowledgementView, Bounded<Oid>),
    /// The start that counts, and a member that saw another value.
    OtherStart(StartValue, MemberName, Option<Oid>),
    /// The refs of these patterns no longer match the digests of their start.
    ChangedOldRefs(Vec<RefPattern>),
    Change(Box<ChangeRecord>, Option<Uncompared>),
    Uncompared(DecisionHead, Uncompared),
    RejectedChange {
        rejected: Box<ChangeRecord>,
        /// The approved change that has brought it in, if any did.
        carrier: Option<Box<ChangeRecord>>,
    },
    /// A change that was rejected for another ref than the finding's.
    RejectedElsewhere(Box<ChangeRecord>),
    /// So many decided changes have yet to land.
    Waiting(usize),
    /// So many changes have a routine pass by their author.
    TestedInBatch(usize),
    Charter(DecisionHead, Vec<RuleChange>, Option<Box<CharterOverride>>),
    /// The first charter of this successor.
    FirstCharter(EntryId, Vec<RuleChange>),
    Fault(Box<Fault>),
    EarlierLedger(EarlierLedger),
    /// The full name of the ref that Git prefers.
    Shadow(String),
    /// A branch has the name of the finding's tag, and an unprotected commit.
    BranchNamedLikeTag,
    /// The full name of the branch.
    DefaultBranch(String),
    /// The server's `HEAD` is this unprotected commit.
    DetachedHead(Oid),
    /// Nothing has the ref that was asked about.
    UnknownRef,
    /// What a fetch or this clone has noted.
    Note(Box<Note>),
    /// The notes about lost or invalid entries.
    Damage(Vec<Note>),
    /// The error of the fetch.
    FailedFetch(String),
    /// The counts of decisions do not add up.
    Miscount,
    /// The text and the details that a caller's `Report` has. No command makes this.
    Reported(String, Vec<String>),
}

/// What has become of the commits that members saw on a ref.
#[derive(Debug, Clone)]
pub enum SightedFate {
    Kept,
    Gone,
    /// The ref still has these commits, and no others.
    Partly(BTreeSet<Oid>),
}

/// The overrides that have decided a charter.
#[derive(Debug, Clone)]
pub struct CharterOverride {
    pub acts: Vec<AmendmentFact>,
    pub before: Charter,
    pub after: Charter,
}

impl CharterOverride {
    /// An owner has no vote, so overriding is how she decides. A voter takes more than her share,
    /// and so does a holder of the rule for charters.
    pub(crate) fn is_by_voter(&self) -> bool {
        let threshold = self.before.approval_of_charters();
        let mut members = self.acts.iter().map(|it| &it.member);
        members.any(|it| self.before.votes(it) || threshold.has_holder(it))
    }
}

/// What names a decision to a reader.
#[derive(Debug, Clone)]
pub struct DecisionHead {
    /// Untrusted.
    pub title: String,
    pub author: MemberName,
    /// In seconds since 1970.
    pub date: u64,
}

impl DecisionHead {
    /// Returns `None` if the ledger lacks the proposal.
    pub fn of(tally: &Tally, id: EntryId) -> Option<Self> {
        let proposal = tally.proposal(id)?;
        Some(Self {
            title: tally.content(proposal).title().to_owned(),
            author: proposal.author.clone(),
            date: date_of(tally, id)?,
        })
    }
}

impl AuditFinding {
    pub fn new(kind: FindingKind, basis: Basis) -> Self {
        Self {
            kind,
            severity: kind.severity(),
            failure: None,
            is_old: false,
            name: None,
            proposal: None,
            commits: Vec::new(),
            basis,
        }
    }

    pub fn on(kind: FindingKind, name: &RefName, basis: Basis) -> Self {
        Self {
            name: Some(name.clone()),
            ..Self::new(kind, basis)
        }
    }

    pub fn fails(&self) -> bool {
        self.failure.is_some()
    }

    pub fn is_failed_fetch(&self) -> bool {
        matches!(self.basis, Basis::FailedFetch(_))
    }

    pub fn fails_strictly(&self) -> bool {
        self.severity != Severity::Note
    }

    /// Returns the record of the change that it is about.
    pub fn record(&self) -> Option<&ChangeRecord> {
        match &self.basis {
            Basis::Change(record, _) => Some(record),
            Basis::RejectedChange { rejected, .. } => Some(rejected),
            _ => None,
        }
    }
}
