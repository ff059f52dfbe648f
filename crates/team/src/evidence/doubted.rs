//! Takes the word "approved" from the commits and the records of decisions in doubt
//! (`ledger-spec/comparison.md`, section 2). `why`, `verify` and `audit` all do that here.

use std::collections::HashMap;
use std::sync::Arc;

use git_quorum_audit::account::{Cause, CommitStatus, Way};
use git_quorum_audit::doubts::{Doubt, doubts};
use git_quorum_audit::{Location, audit_decision, audit_ref};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Objects, Repo, RepoError};
use git_quorum_repository::store::determined_commit;

use super::records::Approvers;
use super::records::record::{ChangeRecord, ExceptionKind};
use crate::session::Session;

/// The doubts, by their decisions and by the parts of those.
#[derive(Default)]
pub(super) struct Doubted(HashMap<EntryId, Arc<Doubt>>);

impl Doubted {
    pub(crate) fn add(&mut self, tally: &Tally, doubts: impl IntoIterator<Item = Doubt>) {
        for doubt in doubts.into_iter().map(Arc::new) {
            for id in tally.parts(doubt.decision).iter().chain([&doubt.decision]) {
                self.0.insert(*id, Arc::clone(&doubt));
            }
        }
    }

    /// Compares the decisions that bring a change or a batch. `value` is the value of the ref that the
    /// reader checks, which for an earlier ledger is that of its handover.
    pub(crate) fn examine(&mut self, ledger: &Session, id: EntryId, value: Option<Oid>) {
        let tally = &ledger.loaded.tally;
        let objects = ledger.loaded.objects();
        let Some(change) = tally.ref_change(id) else {
            return;
        };
        let decisions = tally.decisions_bringing(tally.first_version(id));
        let audits = Vec::from_iter(decisions.map(|it| audit_decision(tally, objects, it)));
        let checked = audit_ref(tally, &change.name, Location::Here, value);
        self.add(tally, doubts(tally, objects, &audits, checked.as_slice()));
    }

    /// Returns the doubt about a decision, or about the batch that carries a change.
    pub(crate) fn about(&self, id: EntryId) -> Option<&Arc<Doubt>> {
        self.0.get(&id)
    }

    /// Returns the doubt about the decision that has brought a commit.
    pub(crate) fn behind(&self, cause: &Cause) -> Option<&Arc<Doubt>> {
        match cause.way {
            Way::Decision => self.about(cause.decision?),
            _ => None,
        }
    }

    pub(crate) fn mark_cause(&self, cause: &mut Cause) {
        if self.behind(cause).is_some() {
            cause.status = CommitStatus::Unknown;
        }
    }

    /// The approvals were given to the proposed commits, which need not be those that came in.
    pub(crate) fn mark_records(&self, records: &mut [ChangeRecord]) {
        for record in records {
            if let Some(doubt) = record.proposal.and_then(|it| self.about(it)) {
                record.doubt = Some(doubt.kind());
                record.approvers = Approvers::default();
                record.other_people.clear();
                record.own_approval_counted = false;
                let exceptions = &mut record.exceptions;
                exceptions.retain(|it| it.kind != ExceptionKind::SelfApproval);
            }
        }
    }
}

/// The files with which a decision in doubt is compared.
pub(super) struct Expected {
    /// The repository, with the commits that the rules determine.
    pub repo: Repo,
    pub objects: Objects,
    /// The commit that the rules determine. If they determine none, the value before the decision.
    pub commit: Option<Oid>,
}

impl Expected {
    /// Makes the merges of a decision in a temporary directory.
    pub(crate) fn of(session: &Session, decision: EntryId) -> Result<Self, RepoError> {
        let tally = &session.loaded.tally;
        let repo = session.repo.with_scratch_objects()?;
        let objects = repo.objects()?;
        let before = tally.ref_change(decision).and_then(|it| it.from);
        // If the merges cannot be made, nothing vouches for any line of the decision.
        let determined = determined_commit(tally, &objects, decision).unwrap_or(None);
        Ok(Self {
            repo,
            objects,
            commit: determined.or(before),
        })
    }
}
