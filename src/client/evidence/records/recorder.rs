//! Makes the record of a merge, a gap or a landed change.

use std::cell::OnceCell;

use super::approvers::Approvers;
use super::checks::checks_of;
use super::defects::{blocking_findings, known_defects};
use super::exceptions;
use super::observations::{Observations, observations_on};
use super::record::{MergeRecord, Route};
use crate::charter::RefName;
use crate::client::Result;
use crate::client::changes::forge::request::is_web_address;
use crate::client::changes::notice_format::Observation;
use crate::client::evidence::decision_record::{Dossier, dossier};
use crate::client::evidence::merges::commits::{GapView, MergeView, RequestFact};
use crate::client::session::Session;
use crate::client::session::witnesses::Witnesses;
use crate::id::{EntryId, Oid};
use crate::repo::RepoError;
use crate::time::rfc3339;

/// Makes the records of one ref.
pub(crate) struct Recorder<'a> {
    pub(super) session: &'a Session,
    pub(super) name: &'a RefName,
    /// The value of the ref, in which the lines of known defects are looked for.
    value: Option<Oid>,
    /// Nothing leads from a gap to its proposal, so the first gap reads all observations.
    observations: OnceCell<Observations>,
}

impl<'a> Recorder<'a> {
    pub fn new(session: &'a Session, name: &'a RefName, value: Option<Oid>) -> Self {
        Self {
            session,
            name,
            value,
            observations: OnceCell::new(),
        }
    }

    pub fn merge(&self, merge: &MergeView) -> Result<MergeRecord> {
        let tally = &self.session.loaded.tally;
        let observations = observations_on(tally, tally.proposals_of_same_request(merge.proposal));
        self.of_commit(
            merge.commit,
            Route::Merged(Box::new(merge.clone())),
            Some(merge.follow_up.unwrap_or(merge.proposal)),
            observations.get(&merge.commit).map(|(_, it)| it),
        )
    }

    pub fn gap(&self, gap: &GapView) -> Result<MergeRecord> {
        let observed = self.observed(gap.commit);
        self.of_commit(
            gap.commit,
            Route::Gap(Box::new(gap.clone())),
            observed.map(|(id, _)| *id).or(gap.proposal),
            observed.map(|(_, it)| it),
        )
    }

    /// Makes the record of a change that was decided in direct mode.
    pub fn landing(&self, dossier: &Dossier) -> Result<MergeRecord> {
        let mut record = self.empty(dossier.cherry_pick.or(dossier.to), Route::Landed);
        if let Some(decision) = &dossier.decision {
            record.time.clone_from(&decision.time);
        }
        self.add_proposal(&mut record, dossier, None)?;
        record.exceptions.sort_by_key(|it| it.kind);
        Ok(record)
    }

    /// Returns the observation of the merge that made a commit, with its proposal.
    pub(super) fn observed(&self, commit: Oid) -> Option<&(EntryId, Observation)> {
        let tally = &self.session.loaded.tally;
        let all = self.observations.get_or_init(|| {
            let own = tally
                .proposals()
                .filter(|it| it.slot.subject.ref_name() == Some(self.name));
            observations_on(tally, own.map(|it| it.id))
        });
        all.get(&commit)
    }

    fn of_commit(
        &self,
        commit: Oid,
        route: Route,
        proposal: Option<EntryId>,
        observation: Option<&Observation>,
    ) -> Result<MergeRecord> {
        let objects = self.session.loaded.objects();
        let mut record = self.empty(Some(commit), route);
        record.time = match objects.commit_time(commit) {
            Err(RepoError::Malformed { .. }) => String::new(),
            time => rfc3339(time?),
        };
        if let Some(seen) = observation {
            record.merged_by = seen.merged_by.as_ref().map(|it| it.login.clone());
            record.has_forge_reviews = seen.reviews.is_some() && seen.omitted == 0;
        }
        match proposal.and_then(|id| dossier(&self.session.loaded.tally, objects, id)) {
            Some(dossier) => self.add_proposal(&mut record, &dossier, observation)?,
            None => {
                let head = objects.commit_head(commit)?;
                record.title = head.title;
                record.author = head.author;
            }
        }
        record
            .exceptions
            .extend(exceptions::of_merge(&record, observation));
        record.exceptions.sort_by_key(|it| it.kind);
        Ok(record)
    }

    fn add_proposal(
        &self,
        record: &mut MergeRecord,
        dossier: &Dossier,
        observation: Option<&Observation>,
    ) -> Result<()> {
        let tally = &self.session.loaded.tally;
        record.proposal = Some(dossier.proposal);
        record.title.clone_from(&dossier.title);
        record.author = self.author(dossier, observation);
        // Any member can bind a local change to a request, so the observation comes first.
        record.request = match observation {
            Some(seen) => Some(RequestFact {
                number: seen.number,
                author: record.author.clone(),
                url: is_web_address(&seen.url).then(|| seen.url.clone()),
            }),
            None => RequestFact::of(tally, dossier.proposal),
        };
        record.approvers = Approvers::of(tally, dossier, observation);
        record.checks = checks_of(tally, dossier, observation.map(|it| it.head));
        let findings = blocking_findings(self.session, dossier)?;
        record.known_defects = known_defects(tally, dossier, &findings);
        for defect in &mut record.known_defects {
            defect.commits.extend(record.commit);
            if let Some(value) = self.value {
                defect.now =
                    defect.line_in(self.session.loaded.objects(), value, &defect.finding.file)?;
            }
        }
        record.exceptions = exceptions::of_proposal(tally, record, dossier, &findings);
        Ok(())
    }

    fn author(&self, dossier: &Dossier, observation: Option<&Observation>) -> String {
        let proposer = &dossier.proposer.name;
        let tally = &self.session.loaded.tally;
        let is_believed = Witnesses::for_proposal(tally, dossier.proposal).confirm(&[proposer]);
        match (tally.named_request(dossier.proposal), observation) {
            (None, _) => proposer.to_string(),
            (Some(_), Some(seen)) => seen.author.login.clone(),
            (Some(named), None) if is_believed => named.login.clone(),
            (Some(named), None) => format!("{} (according to {proposer})", named.login),
        }
    }

    fn empty(&self, commit: Option<Oid>, route: Route) -> MergeRecord {
        MergeRecord {
            name: self.name.clone(),
            commit,
            time: String::new(),
            title: String::new(),
            proposal: None,
            request: None,
            author: String::new(),
            merged_by: None,
            has_forge_reviews: false,
            approvers: Approvers::default(),
            checks: Vec::new(),
            exceptions: Vec::new(),
            known_defects: Vec::new(),
            route,
        }
    }
}
