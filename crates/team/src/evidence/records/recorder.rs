//! Makes the record of one change, from the tally and plain facts about commits.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use git_quorum_audit::people_changes::lists_person;
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::time::rfc3339;

use super::approvers::{ApprovalBasis, Approvers, OtherPerson, author_as_member, rejections};
use super::authors::{add_author, add_authors_of_commits, co_authors, git_author};
use super::checks::{AuthorsPass, checks_of};
use super::commits::Commits;
use super::defects::{blocking_findings, known_defects};
use super::exceptions;
use super::observations::{Observations, Observed, observations_on};
use super::other_people;
use super::record::{ChangeRecord, ChangeState, ForgeCommit, Quorum};
use super::testimony::Testimony;
use crate::evidence::applied_rule::AppliedRule;
use crate::evidence::facts::{ProposalFacts, signed_facts};
use crate::evidence::merges::cause::GapCause;
use crate::{Error, Result};

/// Makes the records of one ref in one ledger.
pub struct Recorder<'a> {
    pub(super) tally: &'a Tally,
    pub(super) commits: &'a dyn Commits,
    pub(super) name: &'a RefName,
    /// The value of the ref, in which the lines of known defects are looked for.
    pub(super) value: Option<Oid>,
    /// Nothing leads from a gap to its proposal, so the first gap reads all observations.
    observations: OnceLock<Observations>,
}

impl<'a> Recorder<'a> {
    pub fn new(
        tally: &'a Tally,
        commits: &'a dyn Commits,
        name: &'a RefName,
        value: Option<Oid>,
    ) -> Self {
        Self {
            tally,
            commits,
            name,
            value,
            observations: OnceLock::new(),
        }
    }

    /// Makes the record of a proposal for the ref, without regard to what a forge has merged.
    pub fn of_proposal(&self, id: EntryId, state: ChangeState) -> Result<ChangeRecord> {
        let facts = signed_facts(self.tally, id).ok_or_else(|| unknown(id))?;
        let mut record = self.empty(facts.to, state);
        record.time.clone_from(&facts.proposed);
        if let Some(decision) = &facts.decision {
            let pick = self.commits.cherry_pick(
                self.tally,
                decision.batch.unwrap_or(id),
                self.tally.first_version(id),
            );
            record.commit = pick.or(facts.to);
            record.time.clone_from(&decision.time);
            record.trusted = decision.trusted;
        }
        self.add_proposal(&mut record, &facts, None)?;
        Ok(self.finish(record))
    }

    /// Makes the record of a merge or a gap.
    pub(super) fn of_commit(&self, forge: ForgeCommit) -> Result<ChangeRecord> {
        let of_request;
        let (commit, state, proposal, observed) = match &forge {
            ForgeCommit::Merge(merge) => {
                of_request = observations_on(
                    self.tally,
                    self.tally.proposals_of_same_request(merge.proposal),
                );
                let proposal = merge.follow_up.unwrap_or(merge.proposal);
                (
                    merge.commit,
                    ChangeState::Merged,
                    Some(proposal),
                    of_request.get(&merge.commit),
                )
            }
            ForgeCommit::Gap(gap) => {
                let observed = self.observed(gap.commit);
                let proposal = observed.map(|it| it.proposal).or(gap.proposal);
                (gap.commit, ChangeState::Gap, proposal, observed)
            }
        };
        let mut record = self.empty(Some(commit), state);
        record.forge = Some(forge);
        record.time = self.commits.time(commit)?.map(rfc3339).unwrap_or_default();
        let observation = observed.map(|it| &it.seen);
        if let Some(seen) = observation {
            record.merged_by = seen.merged_by.as_ref().map(|it| it.login.clone());
            record.merger_account = seen.merged_by.as_ref().map(|it| it.id.clone());
            record.has_forge_reviews = seen.reviews.is_some() && seen.omitted == 0;
        }
        match proposal.and_then(|id| signed_facts(self.tally, id)) {
            Some(facts) => self.add_proposal(&mut record, &facts, observed)?,
            None => {
                let head = self.commits.head(commit)?;
                record.title = head.title;
                record.author = head.author;
            }
        }
        record
            .exceptions
            .extend(exceptions::of_merge(&record, observation));
        Ok(self.finish(record))
    }

    /// Returns whether this ledger has cleared a merge, or saw a gap before it was handed over. Its
    /// keys may be stolen, so it has no say about later gaps.
    pub(super) fn knows(&self, commit: &ForgeCommit) -> bool {
        match commit {
            ForgeCommit::Merge(merge) => self.tally.proposal(merge.proposal).is_some(),
            ForgeCommit::Gap(gap) if gap.cause == GapCause::Inherited => {
                let period = self.tally.period(self.name);
                period.is_some_and(|it| self.tally.is_seen(&it, gap.commit))
                    || self.observed(gap.commit).is_some()
            }
            ForgeCommit::Gap(_) => false,
        }
    }

    /// Returns the observation of the merge that made a commit.
    pub(super) fn observed(&self, commit: Oid) -> Option<&Observed> {
        let all = self.observations.get_or_init(|| {
            let own = self
                .tally
                .proposals()
                .filter(|it| it.slot.subject.ref_name() == Some(self.name));
            observations_on(self.tally, own.map(|it| it.id))
        });
        all.get(&commit)
    }

    fn add_proposal(
        &self,
        record: &mut ChangeRecord,
        facts: &ProposalFacts,
        observed: Option<&Observed>,
    ) -> Result<()> {
        let id = facts.proposal;
        let observation = observed.map(|it| &it.seen);
        let mut testimony = Testimony::of(self.tally, facts).ok_or_else(|| unknown(id))?;
        if matches!(record.state, ChangeState::Gap | ChangeState::Rejected) {
            // No vote has let it in, so only a merge can make a review late.
            testimony.set_deadline(observed.map_or(Vec::new(), |it| it.entries.clone()));
        }
        let threshold = testimony.threshold;
        record.name = facts.subject.ref_name().unwrap_or(self.name).clone();
        record.proposal = Some(id);
        record.change_id = Some(self.tally.first_version(id));
        record.decision = facts.decision.as_ref().map(|it| it.batch.unwrap_or(id));
        record.quorum = Some(Quorum {
            needed: threshold.needed(),
            voters: threshold.holders().count(),
            objections: testimony.charter.policy().objections,
        });
        record.approval_rule = AppliedRule::of(threshold);
        record.title.clone_from(&facts.title);
        record.description.clone_from(&facts.text);
        record.decided = facts.decision.as_ref().map(|it| it.time.clone());
        add_author(record, &testimony, observation);
        add_authors_of_commits(record, self.tally, self.commits, id)?;
        record.approvers = Approvers::of(&testimony, observation);
        record.other_people = self.other_people(record, id);
        let mut voters = facts.decision.iter().flat_map(|it| &it.approvals);
        record.own_approval_counted =
            voters.any(|it| Some(&it.name) == author_as_member(self.tally, facts));
        record.authors_pass =
            AuthorsPass::of(facts, |it| testimony.charter.command_of(&it.name).is_some());
        record.rejections = rejections(&testimony);
        record.checks = checks_of(&testimony, observation.map(|it| it.head));
        if matches!(record.state, ChangeState::Rejected | ChangeState::Undecided) {
            return Ok(());
        }
        record.edited_tests = self.commits.edited_tests(self.tally, id);
        let findings = blocking_findings(&testimony);
        record.known_defects = known_defects(&testimony, &findings);
        for defect in &mut record.known_defects {
            defect.commits.extend(record.commit);
            if let Some(value) = self.value {
                defect.now = defect.line_in(self.commits, value, &defect.finding.file)?;
            }
        }
        record.exceptions = exceptions::of_proposal(&testimony, record, &findings);
        let outvoted = record
            .exceptions
            .iter()
            .filter_map(|it| it.outvoted.clone());
        record.outvoted_people = outvoted
            .filter(|it| lists_person(testimony.charter, it))
            .collect();
        Ok(())
    }

    fn other_people(&self, record: &ChangeRecord, id: EntryId) -> Vec<OtherPerson> {
        let approvers = &record.approvers;
        // What came in may differ from the proposal, so only a review of the merged head counts.
        if record.state == ChangeState::Gap {
            return other_people::on_forge(approvers, &[ApprovalBasis::Observed]);
        }
        if record.decision.is_none() {
            return Vec::new();
        }
        let on_forge = [ApprovalBasis::Maintainer, ApprovalBasis::Observed];
        let mut found = other_people::signers(record, self.tally, id);
        found.extend(other_people::on_forge(approvers, &on_forge));
        found
    }

    fn finish(&self, mut record: ChangeRecord) -> ChangeRecord {
        record.git_author = git_author(self.tally, self.commits, &record);
        if record.git_authors.is_empty() {
            record.git_authors.extend(record.git_author.clone());
        }
        record.co_authors = co_authors(self.tally, self.commits, &record);
        record.exceptions.sort_by_key(|it| it.kind);
        record
    }

    fn empty(&self, commit: Option<Oid>, state: ChangeState) -> ChangeRecord {
        ChangeRecord {
            name: self.name.clone(),
            ledger: self.tally.dag().ledger(),
            state,
            commit,
            time: String::new(),
            title: String::new(),
            description: String::new(),
            decided: None,
            proposal: None,
            change_id: None,
            decision: None,
            request: None,
            author: String::new(),
            further_authors: BTreeSet::new(),
            sources: Vec::new(),
            git_authors: BTreeSet::new(),
            git_author: None,
            author_account: None,
            branch: None,
            program: None,
            co_authors: Vec::new(),
            merged_by: None,
            merger_account: None,
            has_forge_reviews: false,
            quorum: None,
            approval_rule: None,
            trusted: false,
            doubt: None,
            approvers: Approvers::default(),
            other_people: Vec::new(),
            outvoted_people: BTreeSet::new(),
            own_approval_counted: false,
            authors_pass: None,
            rejections: Vec::new(),
            earlier_verdicts: Vec::new(),
            checks: Vec::new(),
            edited_tests: Vec::new(),
            exceptions: Vec::new(),
            known_defects: Vec::new(),
            forge: None,
        }
    }
}

fn unknown(id: EntryId) -> Error {
    Error::internal(format!("Proposal {id} is not known."))
}
