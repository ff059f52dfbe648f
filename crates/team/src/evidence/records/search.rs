//! Finds the records and the known defects that `why` shows.

use std::collections::BTreeSet;

use git_quorum_audit::{Location, audit_ref};
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Statement;

use super::defects::{KnownDefect, may_have_defects};
use super::landings::all_landings;
use super::record::{ChangeRecord, ChangeState, ForgeCommit};
use super::recorder::Recorder;

use crate::Result;
use crate::changes::discussion::comments::statements_of_owners;
use crate::changes::versions::request_versions::rejections_of_version;
use crate::evidence::earlier::Predecessor;
use crate::evidence::facts::{ProposalFacts, signed_facts};
use crate::evidence::merges::cause::GapCause;
use crate::evidence::merges::origins::{ForgeOrigin, Periods};
use crate::session::Session;

/// Makes single records, without reading the whole history.
pub(crate) struct Search<'a> {
    session: &'a Session,
    recorder: Recorder<'a>,
}

impl<'a> Search<'a> {
    /// `value` is the present value of the ref.
    pub(crate) fn new(session: &'a Session, name: &'a RefName, value: Option<Oid>) -> Self {
        let recorder = Recorder::new(&session.loaded.tally, session.loaded.objects(), name, value);
        Self { session, recorder }
    }

    /// Returns the records of these merges and gaps, and of these decisions in direct mode.
    pub(crate) fn records(
        &self,
        forge: &[ForgeOrigin],
        decisions: &[ProposalFacts],
    ) -> Result<Vec<ChangeRecord>> {
        let mut records = self.of_origins(forge)?;
        for facts in decisions {
            if facts.decision.is_some() && !self.recorder.tally.is_for_forge(facts.proposal) {
                records.extend(self.of_proposal(facts.proposal)?);
            }
        }
        Ok(records)
    }

    /// Returns the record of a proposal that no forge has merged. `None` unless it is about a ref.
    pub(crate) fn of_proposal(&self, id: EntryId) -> Result<Option<ChangeRecord>> {
        let tally = self.recorder.tally;
        if tally.ref_change(id).is_none() {
            return Ok(None);
        }
        let decision = tally.deciding_batch(id).unwrap_or(id);
        let state = if tally.is_decided(decision) {
            self.state_of(decision)
        } else if rejections_of_version(tally, id).is_empty() {
            ChangeState::Undecided
        } else {
            ChangeState::Rejected
        };
        self.recorder.of_proposal(id, state).map(Some)
    }

    fn state_of(&self, decision: EntryId) -> ChangeState {
        let Recorder {
            tally,
            commits,
            name,
            value,
            ..
        } = self.recorder;
        if tally.is_for_forge(decision) {
            return ChangeState::Decided;
        }
        let audit = audit_ref(tally, name, Location::Here, value);
        // The usual case must not cost a pass over the whole chain.
        if let Some(commit) = tally.ref_change(decision).and_then(|it| it.to)
            && let Some(unbroken) = tally.decision_with(name, commit)
            && audit.as_ref().is_some_and(|it| unbroken.height < it.landed)
        {
            return ChangeState::Landed;
        }
        all_landings(tally, commits, name, audit.as_slice(), value)
            .remove(&decision)
            .unwrap_or(ChangeState::Unknown)
    }

    fn of_origins(&self, origins: &[ForgeOrigin]) -> Result<Vec<ChangeRecord>> {
        let mut seen = BTreeSet::new();
        let mut found = Vec::new();
        for origin in origins {
            if seen.insert(origin.carrier()) {
                found.extend(origin.merge.clone().map(Box::new).map(ForgeCommit::Merge));
                found.extend(origin.gap.clone().map(Box::new).map(ForgeCommit::Gap));
            }
        }
        let mut predecessors = Vec::new();
        if found.iter().any(is_inherited) {
            predecessors = Predecessor::all(self.session)?;
        }
        let Recorder {
            commits,
            name,
            value,
            ..
        } = self.recorder;
        let earlier = Vec::from_iter(
            predecessors
                .iter()
                .map(|it| Recorder::new(&it.session.loaded.tally, commits, name, value)),
        );
        let mut records = Vec::new();
        for commit in found {
            let informed = earlier.iter().rfind(|it| it.knows(&commit));
            records.push(informed.unwrap_or(&self.recorder).of_commit(commit)?);
        }
        Ok(records)
    }

    /// Returns the known defects in a file that has had these paths. A finding can be at a line that
    /// its change did not write, so this looks at all merges and overrides, beside the `known` ones.
    pub(crate) fn defects_in(
        &self,
        paths: &BTreeSet<&str>,
        periods: &Periods<'_>,
        known: &[ChangeRecord],
    ) -> Result<Vec<KnownDefect>> {
        let tally = self.recorder.tally;
        let is_candidate = |id| may_have_defects(tally, id, |file| paths.contains(file));
        let mut forge = Vec::new();
        for (commit, clearance) in periods.commits() {
            let proposal = clearance.or_else(|| Some(self.recorder.observed(commit)?.proposal));
            if proposal.is_some_and(is_candidate) {
                forge.extend(periods.origin_of(commit)?);
            }
        }
        let mut overridden = Vec::new();
        for (_, statement) in statements_of_owners(tally, self.session.charter()?.1) {
            if let Statement::Override(it) = statement
                && tally
                    .ref_change(it.proposal)
                    .is_some_and(|change| change.name == *self.recorder.name)
                && is_candidate(it.proposal)
            {
                let decided = tally.versions(it.proposal).find(|id| tally.is_decided(*id));
                overridden.extend(signed_facts(tally, decided.unwrap_or(it.proposal)));
            }
        }
        let records = self.records(&forge, &overridden)?;
        let mut defects: Vec<KnownDefect> = Vec::new();
        for defect in known
            .iter()
            .chain(&records)
            .flat_map(|it| &it.known_defects)
        {
            if paths.contains(defect.finding.file.as_str())
                && defects.iter().all(|it| it.id != defect.id)
            {
                defects.push(defect.clone());
            }
        }
        Ok(defects)
    }
}

fn is_inherited(commit: &ForgeCommit) -> bool {
    match commit {
        ForgeCommit::Merge(merge) => merge.earlier_ledger.is_some(),
        ForgeCommit::Gap(gap) => gap.cause == GapCause::Inherited,
    }
}
