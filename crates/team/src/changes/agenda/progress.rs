//! How far a change has come, as its author needs to know it: landed, stopped, or still on its way.

use std::collections::BTreeSet;

use git_quorum_audit::cherry_picks::tool_commits;
use git_quorum_audit::provenance::Provenance;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Verdict;
use schemars::JsonSchema;
use serde::Serialize;

use crate::approver::is_approver;
use crate::change_step::ChangeStep;
use crate::changes::attention::{NeedKind, need_of_change, owner_of};
use crate::changes::checks::failures::{failed_version, failures, signed_report};
use crate::changes::checks::retry::{is_retried, may_retry};
use crate::changes::checks::test_result::{TestResult, test_results};
use crate::changes::discussion::comments::last_review;
use crate::changes::discussion::finding_state::{TrackedFinding, findings_of, held_approvals};
use crate::changes::discussion::findings::Finding;
use crate::changes::discussion::objection::failure_text;
use crate::changes::planning::proposal_step::next_step;
use crate::changes::reading::cited_lines::CitedLine;
use crate::changes::standing::blocker::Blocker;
use crate::changes::standing::lost::lost_proposal;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::outvotable::Outvotable;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::stopped::is_stopped;
use crate::changes::standing::value::Stage;
use crate::changes::versions::clearance::why_stale;
use crate::changes::workspace::commits::changes_below;
use crate::logs::{FailureLog, LogName};
use crate::session::Session;
use crate::{Result, hints};

/// A change, and what became of it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Progress {
    /// How far it has come.
    pub stage: Stage,
    /// The change as it is now.
    pub proposal: ProposalView,
    /// The change below a stacked one. `stage` and `complaints` are then about that change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub built_on: Option<ProposalView>,
    /// The commit that brought it. Absent until it has landed, and if another change brought it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit: Option<Oid>,
    /// The reviewer programs that gave no result, each with the cause.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub not_read_by: BTreeSet<String>,
    /// The reviewers in whose place a stand-in has read it.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub stood_in_for: BTreeSet<String>,
    /// The open findings that do not block. Absent while it is pending.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<TrackedFinding>,
    /// Whether a voter has said nothing yet about a change that another one rejects.
    #[serde(skip)]
    pub may_get_findings: bool,
    /// Whether it is pending, and all turns are those of approvers.
    #[serde(skip)]
    pub awaits_only_people: bool,
    /// Whether a tool may propose the same commits again without asking.
    #[serde(skip)]
    pub is_repeatable: bool,
    /// Whether advice may act on `HEAD`. Not if its author has proposed something else.
    #[serde(skip)]
    pub is_checked_out: bool,
    /// Where it conflicts if its author must resolve that now, in words that follow its id.
    #[serde(skip)]
    pub conflict: Option<String>,
    /// The rejections and the failed checks that stop it.
    pub complaints: Vec<Complaint>,
    /// A rejection that does not stop it. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outvotable: Option<Outvotable>,
    /// The latest result of each check, and what it is about.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub results: Vec<TestResult>,
    /// The commit of the protected branch on which a check has failed, if the author's commit lacks
    /// it. The check may then pass on the author's branch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub branch_lacks: Option<Oid>,
    /// Whether `propose --wait --retry` runs the failed checks once more. Absent if it does not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_retry: bool,
    /// Whether a check has failed, and the author has had her retry.
    #[serde(skip)]
    pub is_retry_used: bool,
    /// Why it needs the owner or its author's review, or why a change for a pull request is stale.
    /// Absent otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// A rejection, or the report of a failed check. Its texts are untrusted.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Complaint {
    /// Who signed it.
    pub member: MemberName,
    /// The check. Absent for a rejection.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub check: Option<MemberName>,
    /// The signed text, followed by the excerpt of its log.
    pub text: String,
    /// The log of the failed run. Absent if the member has named none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log: Option<FailureLog>,
    /// The blocking findings in the text of a rejection.
    pub findings: Vec<Finding>,
    /// The earlier version that the member rejected, if the member has not reviewed this one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub earlier_version: Option<EntryId>,
    /// The line at which a rejection points. Absent if there is none, or if it cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cited_line: Option<CitedLine>,
}

impl Progress {
    pub fn of(session: &Session, proposal: ProposalView) -> Result<Self> {
        let mut built_on = None;
        if let Some(lower) = change_waited_for(session, &proposal)? {
            built_on = Some(Origins::of(session)?.label(lower));
        }
        let deciding = built_on.as_ref().unwrap_or(&proposal);
        let stage = deciding.status.stage();
        let reason = why_person(session, deciding)?;
        let mut progress = Self {
            stage,
            reason,
            is_checked_out: true,
            conflict: None,
            complaints: Vec::new(),
            outvotable: session.outvotable(deciding),
            results: test_results(&session.loaded.tally, deciding.id),
            branch_lacks: None,
            may_retry: false,
            is_retry_used: stage == Stage::FailedCheck
                && is_retried(&session.loaded.tally, deciding.id),
            commit: None,
            not_read_by: BTreeSet::new(),
            stood_in_for: BTreeSet::new(),
            notes: Vec::new(),
            may_get_findings: stage == Stage::Objection
                && !deciding.is_elsewhere()
                && has_silent_reviewer(session, deciding)?,
            awaits_only_people: stage == Stage::Pending && awaits_only_people(session, deciding)?,
            is_repeatable: stage == Stage::Outdated && is_repeatable(session, &proposal),
            proposal: proposal.clone(),
            built_on: built_on.clone(),
        };
        match stage {
            Stage::Landed => progress.add_landing(session),
            Stage::Pending => return Ok(progress),
            Stage::Outdated if deciding.status.is_for_forge && deciding.state.is_lost() => {
                progress.reason = Some(why_stale(&session.loaded.tally, deciding.id));
            }
            _ => progress.complaints = complaints(session, deciding)?,
        }
        if stage == Stage::Outdated && deciding.status.blocker() == Some(Blocker::Conflict) {
            progress.conflict = lost_proposal(session, deciding, true).obstacle_in(deciding);
        }
        if stage == Stage::FailedCheck && built_on.is_none() {
            progress.branch_lacks = lacking_base(session, deciding, &progress.results)?;
            progress.may_retry = deciding.state.is_open() && may_retry(session, deciding.id);
        }
        progress.notes = findings_of(&session.loaded.tally, session.charter()?.1, deciding.id);
        progress.notes.retain(TrackedFinding::is_open_note);
        Ok(progress)
    }

    fn add_landing(&mut self, session: &Session) {
        let (tally, view) = (&session.loaded.tally, &self.proposal);
        let decision = tally.current_version(view.id);
        self.commit = session.decided_value(view.id);
        if self.commit.is_some() && !view.status.is_for_forge {
            let of_tools = tool_commits(tally, session.loaded.objects(), decision);
            let own = of_tools.get(&view.change_id).map(|it| it.commit);
            self.commit = own.or(self.commit);
        }
        for (_, review) in session.latest_reviews(view.id) {
            if let Some(provenance) = Provenance::of(&review.evidence) {
                self.not_read_by.extend(provenance.not_read_by);
                self.stood_in_for.extend(provenance.stands_in_for);
            }
        }
    }

    /// Returns whether the change is built on one that another agent must revise.
    pub fn waits_for_other_agent(&self) -> bool {
        self.built_on
            .as_ref()
            .is_some_and(ProposalView::is_elsewhere)
            && matches!(
                self.stage,
                Stage::Objection | Stage::FailedCheck | Stage::Outdated
            )
    }

    /// Returns whether the author must read the change, because it has another member's work.
    pub fn awaits_own_review(&self) -> bool {
        let deciding = self.built_on.as_ref().unwrap_or(&self.proposal);
        deciding.status.awaited_own_review().is_some()
    }

    /// Returns what the author does next. `None` after the landing.
    pub(crate) fn next(&self, session: &Session) -> Option<ChangeStep> {
        let view = &self.proposal;
        let lower = self.built_on.as_ref().map(|it| it.change_id);
        match (self.stage, lower) {
            (Stage::Landed, _) => None,
            _ if view.status.standing.closed_by().is_some() => Some(ChangeStep::words(
                "stop working on this change, and do not propose it again",
            )),
            (Stage::Pending, _) => Some(ChangeStep::ProposeAndWait),
            (Stage::NeedsPerson, _) if self.awaits_own_review() => {
                Some(ChangeStep::Review(lower.unwrap_or(view.change_id)))
            }
            (Stage::NeedsPerson, None) if view.state.is_decided() && !view.status.is_for_forge => {
                Some(ChangeStep::words(
                    "stop, and tell your user. Do not touch that working tree",
                ))
            }
            (Stage::NeedsPerson, _) => Some(ChangeStep::Other(hints::ask_owner(
                lower.unwrap_or(view.change_id),
            ))),
            (Stage::Objection | Stage::FailedCheck, None) => Some(ChangeStep::FixAndPropose),
            _ if self.waits_for_other_agent() => Some(ChangeStep::ProposeAndWait),
            (_, Some(_)) => {
                let lower = self.built_on.as_ref()?;
                let step = next_step(session, lower, Some(&view.proposer));
                Some(step.unwrap_or(ChangeStep::Other(hints::show(lower.change_id))))
            }
            (Stage::Outdated | Stage::Ended, None) => {
                let step = next_step(session, view, Some(&view.proposer));
                Some(step.map_or(
                    ChangeStep::Other(hints::show(view.change_id)),
                    ChangeStep::on_own_branch,
                ))
            }
        }
    }
}

/// Returns the proposal below a stacked change on which its progress depends: the lowest one that
/// needs its author, or else the lowest of all. `None` if the change itself needs its author.
fn change_waited_for(session: &Session, view: &ProposalView) -> Result<Option<ProposalView>> {
    let needs_author = |view: &ProposalView| {
        view.status.waits_for_author()
            || view.status.others_work.is_some()
            || is_stopped(session, view)
    };
    let Some(stack) = &view.status.stack else {
        return Ok(None);
    };
    if stack.gone.is_some() || (stack.is_public && needs_author(view)) {
        return Ok(None);
    }
    let mut lowest = None;
    for id in changes_below(session, view.id)?.into_iter().skip(1).rev() {
        if session.loaded.tally.proposal(id).is_none() {
            continue;
        }
        let lower = session.view(session.latest_version(id))?;
        if lower.status.standing.closed_by().is_some()
            || !(lower.state.is_open() || lower.state.is_lost())
        {
            return Ok(None);
        }
        if needs_author(&lower) {
            return Ok(Some(lower));
        }
        lowest.get_or_insert(lower);
    }
    Ok(lowest)
}

/// Voters also revoke a change because somebody has closed its pull request. Proposing it again
/// would reopen that request.
fn is_repeatable(session: &Session, view: &ProposalView) -> bool {
    if !view.status.is_for_forge {
        return view.state.is_lost();
    }
    let tally = &session.loaded.tally;
    let charter = tally.proposal(view.id).map(|it| it.charter);
    view.status.blocker() == Some(Blocker::Conflict) || charter != Some(tally.charter_in_force())
}

/// Returns the commit on which a check has failed, unless the author's own commit contains it.
fn lacking_base(
    session: &Session,
    view: &ProposalView,
    results: &[TestResult],
) -> Result<Option<Oid>> {
    let objects = session.loaded.objects();
    let failure = results.iter().find(|it| !it.passed);
    if let Some(base) = failure.and_then(|it| it.base)
        && let Some(&own) = session.commits_of(view.id)?.first()
        && objects.contains(own)?
        && objects.contains(base)?
        && !objects.is_ancestor(base, own)?
    {
        return Ok(Some(base));
    }
    Ok(None)
}

/// Returns why no program takes a change further. `None` if one does, or if it is the author's turn.
fn why_person(session: &Session, view: &ProposalView) -> Result<Option<String>> {
    let status = &view.status;
    // A panel only says that the owner is missing, and her need says what she must approve.
    if status.standing.needs_person().is_some()
        && status.awaited_own_review().is_none()
        && let Some(owner) = owner_of(session.charter()?.1)
        && let Some(need) = need_of_change(session, owner, view)?
        && need.kind == NeedKind::Approve
    {
        return Ok(Some(need.reason));
    }
    Ok(status.why_author_must_stop())
}

fn awaits_only_people(session: &Session, view: &ProposalView) -> Result<bool> {
    let (_, charter) = session.charter()?;
    let turns = &view.status.turns;
    Ok(!turns.is_empty() && turns.iter().all(|turn| is_approver(charter, &turn.member)))
}

fn has_silent_reviewer(session: &Session, view: &ProposalView) -> Result<bool> {
    let (tally, id) = (&session.loaded.tally, view.change_id);
    let held = held_approvals(tally, id);
    let threshold = session.charter()?.1.approval_of_changes();
    let mut holders = threshold.holders().map(|it| &it.name);
    Ok(holders
        .any(|it| *it != view.proposer && !held.contains(it) && tally.opinion(it, id).is_none()))
}

/// Returns the change id of `reviewed`, unless it changes the same files in the same way as `id`.
fn other_version(tally: &Tally, reviewed: EntryId, id: EntryId) -> Option<EntryId> {
    let versions = [reviewed, id].map(|it| tally.first_version(it));
    let [old, new] = versions.map(|it| tally.ref_change(it).map(|change| change.change));
    let [old_id, new_id] = versions;
    let is_same = old_id == new_id || (old.is_some() && old == new);
    (!is_same).then_some(old_id)
}

fn complaints(session: &Session, view: &ProposalView) -> Result<Vec<Complaint>> {
    let mut found = Vec::new();
    let mut reviews = session.latest_reviews(view.id);
    // An objection passes on to a replacement, which nobody reads if its files are the same.
    let held = held_approvals(&session.loaded.tally, view.change_id);
    for objection in session.loaded.tally.objections(view.id) {
        if !held.contains(&objection.member) && reviews.iter().all(|it| it.0 != objection.member) {
            let earlier = session.latest_reviews(objection.rejected).into_iter();
            reviews.extend(earlier.filter(|it| it.0 == objection.member));
        }
    }
    for (member, review) in reviews {
        if review.verdict == Verdict::Reject {
            let listed = Vec::from_iter(review.text.lines().filter_map(Finding::parse));
            let mut own = findings_of(&session.loaded.tally, session.charter()?.1, review.proposal);
            own.retain(|it| {
                it.member == member && it.finding.blocking && listed.contains(&it.finding)
            });
            let findings = own.into_iter().map(TrackedFinding::with_opinions).collect();
            let entry = last_review(session, review.proposal, &member);
            let log = LogName::in_review(review).map(|it| FailureLog::fetch(&session.repo, it));
            found.push(Complaint {
                cited_line: entry.and_then(|it| session.cited_lines(it).pop()),
                member,
                check: None,
                text: FailureLog::after_text(log.as_ref(), &review.text),
                log,
                findings,
                earlier_version: other_version(&session.loaded.tally, review.proposal, view.id),
            });
        }
    }
    if let Some(version) = failed_version(&session.loaded.tally, view.id) {
        let report = session.report(version)?;
        let mut failed = failures(&report);
        // Each holder of a check may have run it. One log is enough.
        failed.sort_by_key(|it| &it.check);
        failed.dedup_by_key(|it| it.check.clone());
        for failure in failed {
            let log = signed_report(&session.loaded.tally, version, failure)
                .and_then(LogName::in_report)
                .map(|it| FailureLog::fetch(&session.repo, it));
            found.push(Complaint {
                member: failure.member.clone(),
                check: Some(failure.check.clone()),
                text: FailureLog::after_text(log.as_ref(), failure_text(session, version, failure)),
                log,
                findings: Vec::new(),
                earlier_version: None,
                cited_line: None,
            });
        }
    }
    Ok(found)
}
