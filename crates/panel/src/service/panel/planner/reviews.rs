//! Which reviewers run on a change, and what the panel signs for them.

use std::collections::BTreeSet;

use git_quorum_core::charter::{MemberKind, MemberName};
use git_quorum_core::consensus::{ConditionKind, ConditionReport};
use git_quorum_core::id::Digest;
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_team::changes::messages::notice_format::{CallReason, Notice};
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::status::ProposalState;
use git_quorum_team::changes::versions::notices::call_for_person;
use git_quorum_team::changes::versions::replacements::replaced_changes;
use git_quorum_team::changes::versions::request_versions::{
    VERSIONS, carried_rejections, rejections_of_version, standing_verdict,
};
use git_quorum_team::session::witnesses::Witnesses;

use super::attempts::{Attempts, StandInRun};
use super::checks::Tests;
use super::design::{is_outdated, waits_for_design};
use super::history::History;
use super::load::Priority;
use super::plan::{Planning, ReviewId, ReviewKind, Work};
use super::referral::Referral;
use super::situation::{Guard, OpenChange, budget_holder};
use crate::reviewer::inherited_findings::open_findings;
use crate::reviewer::no_result::Reaction;
use crate::reviewer::prompt::review_key;
use crate::reviewer::reading::Reading;
use crate::service::forge::requests::MAINTAINER_REQUIREMENT;
use crate::service::state::memory::Rejection;

/// Where the reviewers of a panel stand on one change.
struct Standing<'a> {
    change: &'a OpenChange,
    /// The key of its verdicts.
    content: Digest,
    /// The reviewers that may judge it.
    reviewers: Vec<&'a MemberName>,
    /// Its conditions on approvals that are not satisfied.
    lacking: Vec<ConditionReport>,
    /// The members whose review the ledger asks for now.
    due: BTreeSet<MemberName>,
    objectors: BTreeSet<MemberName>,
    /// The verdicts that are not signed yet.
    unsigned: Vec<(&'a MemberName, Reading)>,
    /// The reviewers without a verdict.
    unread: Vec<&'a MemberName>,
    /// Those of them in whose place a stand-in may read now.
    for_stand_in: Vec<&'a MemberName>,
    is_rejected: bool,
}

/// Takes one open change a step further.
pub(super) fn advance<'a>(
    planning: &mut Planning<'a>,
    attempts: &mut Attempts,
    change: &'a OpenChange,
    tests: Tests,
) {
    let reviewers = planning.reviewers_for(&change.author);
    let Some(&first) = reviewers.first() else {
        return;
    };
    if !planning.is_for_reviewers(change.id) {
        return;
    }
    if has_budget(planning, change)
        && let Some((caller, CallReason::DailyLimit { .. })) =
            call_for_person(planning.tally, change.id)
        && reviewers.contains(&caller)
    {
        let notice = Notice::NeedsNoPerson("the daily limit allows more reviews");
        planning.sign(caller, notice.on(change.id));
    }
    if let Some(kind) = change.kind_for_person {
        if change.blocker == Some(Blocker::Reviews) {
            planning.leave_to_owner(first, change.id, Referral::KindForPerson(kind));
        }
        return;
    }
    if let Some(old) = change.repeats
        && !knows_owners_word(planning, change)
    {
        planning.leave_to_owner(first, change.id, Referral::RepeatsRejected(old));
        return;
    }
    if change.guard != Guard::Clear && !is_allowed(planning, change) {
        if let Guard::Held(hazard) = &change.guard {
            planning.leave_to_owner(first, change.id, Referral::Hazard(hazard.clone()));
        }
        return;
    }
    let Some(standing) = Standing::of(planning, attempts, change, reviewers) else {
        return;
    };
    if standing.is_rejected {
        standing.sign_rejections(planning);
        return;
    }
    let is_signed = standing.unread.is_empty() && standing.unsigned.is_empty();
    if !is_signed
        && !planning.tally.is_reviewed(change.version)
        && (waits_for_design(planning, change) || planning.held.contains(&change.id))
    {
        return;
    }
    let speaker = standing.unread.first().copied().unwrap_or(first);
    let absent = standing.absent(planning, attempts);
    if absent.len() == standing.unread.len() {
        if !absent.is_empty() && standing.needs_the_unread() {
            planning.leave_to_owner(speaker, change.id, Referral::NoQuorumWithout(absent));
        } else if !standing.unsigned.is_empty() {
            for (name, reading) in &standing.unsigned {
                planning.sign(name, Statement::Review(reading.review(change.id, &absent)));
            }
            return;
        } else if let Some(why) = standing.only_for_owner(planning) {
            planning.leave_to_owner(speaker, change.id, why);
        }
    }
    if standing.is_review_due(planning, tests)
        && let Some(why) = standing.start(planning, attempts)
    {
        planning.leave_to_owner(speaker, change.id, why);
    }
}

/// The same for the models of a team. The change's standing says when they read, and people settle
/// whatever they cannot.
pub(super) fn advance_for_team<'a>(
    planning: &mut Planning<'a>,
    attempts: &mut Attempts,
    change: &'a OpenChange,
) {
    // A rejection after her verdict would stop nothing, and be an exception in the audit.
    if !planning.is_for_reviewers(change.id) {
        return;
    }
    let models = planning.reviewers_for(&change.author);
    let Some(mut standing) = Standing::of(planning, attempts, change, models) else {
        return;
    };
    for (model, reading) in &standing.unsigned {
        planning.sign(model, Statement::Review(reading.review(change.id, &[])));
    }
    if standing.is_rejected {
        return standing.remember_rejection(planning);
    }
    standing
        .unread
        .retain(|model| change.due_models.contains(model));
    if let Some(why) = standing.start(planning, attempts) {
        // Unlike a call for a person, this lets the author go on waiting.
        let cause = why.to_string();
        for model in &standing.unread {
            if !attempts.is_running(&standing.review_by(model)) {
                planning.sign(model, Notice::CouldNotReview(&cause).on(change.id));
            }
        }
    }
}

/// Returns whether the author of a change has reviews left today.
fn has_budget(planning: &Planning<'_>, change: &OpenChange) -> bool {
    let author = budget_holder(planning.tally, change.id, &change.author);
    change.runs_of_author + planning.reviews_of(&author) < planning.roster.reviews_per_day
}

/// Returns whether a holder of `override` approves a change. In a ledger without one, any person but
/// its author takes that place.
fn is_allowed(planning: &Planning<'_>, change: &OpenChange) -> bool {
    let charter = planning.situation.charter;
    let has_holder = charter
        .members()
        .iter()
        .any(|it| charter.may_override(&it.name));
    charter.members().iter().any(|member| {
        let is_other_person = member.kind == MemberKind::Human && member.name != change.author;
        let may_allow = charter.may_override(&member.name) || (!has_holder && is_other_person);
        may_allow && planning.tally.opinion(&member.name, change.id) == Some(Verdict::Approve)
    })
}

/// Returns whether an owner has reviewed a change, or the ledger has passed her objection on to it.
fn knows_owners_word(planning: &Planning<'_>, change: &OpenChange) -> bool {
    let (tally, charter) = (planning.tally, planning.situation.charter);
    let reviewers = tally.opinions(change.id).into_iter().map(|it| it.member);
    let objectors = tally
        .objections(change.version)
        .into_iter()
        .map(|it| it.member);
    reviewers
        .chain(objectors)
        .any(|name| charter.is_owner(&name))
}

/// Starts the further runs of reviewers. They come after all first runs and tests, because a reviewer
/// that hangs on old changes would otherwise take every job for ever.
pub(super) fn retry(planning: &mut Planning<'_>, attempts: &mut Attempts) {
    for (id, work) in std::mem::take(&mut planning.retries) {
        if planning.start(work, Priority::Early) {
            attempts.begin(&id, planning.situation.uptime).is_running = true;
        }
    }
}

impl<'a> Standing<'a> {
    /// Returns `None` for a batch, which nobody reviews.
    ///
    /// A review in the ledger comes before a remembered verdict. So the owner can sign with the key
    /// of a reviewer in its place.
    fn of(
        planning: &Planning<'a>,
        attempts: &Attempts,
        change: &'a OpenChange,
        reviewers: Vec<&'a MemberName>,
    ) -> Option<Self> {
        let tally = planning.tally;
        if tally.ref_change(change.id).is_some_and(|it| it.is_batch()) {
            return None;
        }
        let report = tally.report(change.version)?;
        let mut lacking = report.conditions.clone();
        lacking.retain(|it| it.kind != ConditionKind::Check && !it.satisfied);
        for condition in &mut lacking {
            let name = condition.name.as_ref().map(MemberName::as_str);
            // A witness only reports the approval of a person, so nobody waits for its own.
            if tally.is_for_forge(change.id) && name == Some(MAINTAINER_REQUIREMENT) {
                let witnesses = Witnesses::for_proposal(tally, change.id);
                condition.missing.retain(|it| !witnesses.include(it));
            }
        }
        let objections = tally.objections(change.version).into_iter();
        let mut standing = Self {
            change,
            content: review_key(tally, change.id)?,
            reviewers: reviewers.clone(),
            lacking,
            due: match change.state {
                ProposalState::Open => tally.due_reviewers(&report),
                _ => BTreeSet::new(),
            },
            objectors: objections.map(|it| it.member).collect(),
            unsigned: Vec::new(),
            unread: Vec::new(),
            for_stand_in: Vec::new(),
            is_rejected: false,
        };
        let has_objections = planning.situation.charter.policy().objections;
        let carried = carried_rejections(tally, change.id);
        for name in reviewers {
            let signed = tally.opinion(name, change.id);
            // It has rejected an equal proposal. Signing that five times would make it final.
            if signed.is_none() && standing_verdict(tally, change.id, name).is_some() {
                standing.is_rejected |= carried.iter().any(|it| it.entry.member == *name);
                continue;
            }
            // An approval is due again if a new charter has ended it. The objection of another
            // member is not a reason: a program neither reads nor overrules one.
            let is_due = standing.due.contains(name) && !report.approvals.contains(name);
            if signed.is_some() && !is_due {
                let is_answered = has_objections && !standing.objectors.contains(name);
                standing.is_rejected |= signed == Some(Verdict::Reject) && !is_answered;
                continue;
            }
            let attempt = attempts.get(&standing.review_by(name));
            let known = attempt.and_then(|it| it.reading.as_ref());
            let mut readings = known.into_iter().chain(change.verdicts.get(name));
            match readings
                .find(|it| !is_outdated(planning, change, it) && !change.has_lost_exemption(it))
            {
                Some(reading)
                    if reading.rejects()
                        || reading.stands_in_for.is_none()
                        || !standing.has_objected(planning, name) =>
                {
                    let kept = change.kept_findings.iter().filter(|it| it.member == *name);
                    let charter = planning.situation.charter;
                    let inherited = open_findings(tally, charter, change.id, name, &reading.text);
                    let complete = reading
                        .keeping(&Vec::from_iter(kept))
                        .inheriting(&inherited);
                    standing.is_rejected |= complete.rejects();
                    standing.unsigned.push((name, complete));
                }
                _ => {
                    standing.unread.push(name);
                    if standing.may_stand_in(planning, attempts, name) {
                        standing.for_stand_in.push(name);
                    }
                }
            }
        }
        Some(standing)
    }

    fn may_stand_in(
        &self,
        planning: &Planning<'_>,
        attempts: &Attempts,
        name: &MemberName,
    ) -> bool {
        let (situation, attempt) = (planning.situation, attempts.get(&self.review_by(name)));
        planning.roster.with_stand_in.contains(name)
            && (situation.paused.contains(name) || attempts.has_outage(name, situation.now))
            && attempt.is_none_or(|it| it.stand_in == StandInRun::NotStarted && !it.is_running)
            && !self.has_objected(planning, name)
    }

    /// Returns whether a reviewer objects to the change, or to a recent one of the same files.
    fn has_objected(&self, planning: &Planning<'_>, name: &MemberName) -> bool {
        let rejects = |id| {
            let rejections = rejections_of_version(planning.tally, id);
            rejections.iter().any(|it| it.entry.member == *name)
        };
        self.objectors.contains(name) || self.history(planning).earlier().into_iter().any(rejects)
    }

    /// Returns whether a reviewer still reads a version that the change replaces.
    fn reads_older(&self, planning: &Planning<'_>, attempts: &Attempts, name: &MemberName) -> bool {
        let older = replaced_changes(planning.tally, self.change.id);
        let mut keys = older.filter_map(|it| review_key(planning.tally, it));
        keys.any(|content| {
            let reviewer = name.clone();
            attempts.is_running(&ReviewId { content, reviewer })
        })
    }

    fn review_by(&self, reviewer: &MemberName) -> ReviewId {
        ReviewId {
            content: self.content,
            reviewer: reviewer.clone(),
        }
    }

    fn history(&self, planning: &Planning<'_>) -> History {
        let OpenChange {
            id,
            paths,
            fingerprint,
            ..
        } = self.change;
        History::of(
            planning.tally,
            *id,
            (paths, *fingerprint),
            (&planning.situation.rejections, planning.situation.now),
        )
    }

    fn sign_rejections(&self, planning: &mut Planning<'_>) {
        for (name, reading) in &self.unsigned {
            planning.sign_on_rejected(name, self.change.id, reading);
        }
        self.remember_rejection(planning);
    }

    fn remember_rejection(&self, planning: &mut Planning<'_>) {
        let id = self.change.id;
        let situation = planning.situation;
        if situation.rejections.iter().all(|it| it.change != id) {
            planning.plan.rejections.push(Rejection {
                change: id,
                paths: self.change.paths.clone(),
                fingerprint: self.change.fingerprint,
                versions: self.history(planning).rejected_versions() + 1,
                time: situation.now,
            });
        }
    }

    /// Returns the reviewers without a verdict that are paused, or have had no result for too long.
    /// Each comes with the cause.
    fn absent(&self, planning: &mut Planning<'_>, attempts: &Attempts) -> Vec<String> {
        let (situation, wait) = (planning.situation, planning.roster.wait_for_reviewer);
        let mut absent = Vec::new();
        for name in &self.unread {
            let id = self.review_by(name);
            if attempts.is_running(&id) || self.for_stand_in.contains(name) {
                continue;
            }
            if situation.paused.contains(name) {
                absent.push(format!("{name} (paused by the owner)"));
            } else if let Some(attempt) = attempts.get(&id)
                && let Some(failure) = attempts.failures(&id).next_back()
                && failure.last.reaction != Reaction::LeaveToPerson
                && !planning.waits_for(wait.saturating_sub(situation.uptime - attempt.since))
            {
                absent.push(format!("{name} ({})", failure.last.cause));
            }
        }
        absent
    }

    /// Returns whether a reviewer without a verdict objects, or the others cannot give all approvals.
    fn needs_the_unread(&self) -> bool {
        let keepers = self.change.kept_findings.iter().map(|it| &it.member);
        keepers
            .chain(&self.objectors)
            .any(|name| self.unread.contains(&name))
            || self.lacking.iter().any(|condition| {
                let missing = condition.missing.iter();
                let others = missing.filter(|it| !self.unread.contains(it));
                condition.by.len() + others.count() < condition.needed
            })
    }

    /// Returns the members whose approval the change lacks, or that object to it.
    fn awaited(&self) -> BTreeSet<&MemberName> {
        let missing = self.lacking.iter().flat_map(|condition| &condition.missing);
        missing.chain(&self.objectors).collect()
    }

    /// Says what a change waits for, if only owners can give the approvals that it lacks.
    fn only_for_owner(&self, planning: &Planning<'_>) -> Option<Referral> {
        let (awaited, charter) = (self.awaited(), planning.situation.charter);
        if awaited.is_empty() || !awaited.iter().all(|name| charter.is_owner(name)) {
            return None;
        }
        let owners = awaited.into_iter().cloned().collect();
        Some(Referral::NeedsApprovalOf(owners))
    }

    /// Returns whether paying for reviews of the change can take it further.
    fn is_review_due(&self, planning: &Planning<'_>, tests: Tests) -> bool {
        let live = planning.situation.live.get(&self.change.id);
        match tests {
            _ if live.is_some_and(|it| it.has_failed_ci) => false,
            _ if live.is_some_and(|it| it.is_verdict_owed) => true,
            _ if self.change.blocker == Some(Blocker::FailedCheck) => false,
            Tests::Pending => false,
            // The charter's order of steps is about the latest version, which may not be tested yet.
            Tests::Passed => self.awaited().iter().any(|it| self.reviewers.contains(it)),
            Tests::Later => self.due.iter().any(|it| self.reviewers.contains(&it)),
        }
    }

    /// Starts the reviewers without a verdict that may run now. Returns why the change needs the
    /// owner, if it does.
    fn start(&self, planning: &mut Planning<'_>, attempts: &mut Attempts) -> Option<Referral> {
        let (change, situation) = (self.change, planning.situation);
        let (mut ready, mut is_begun) = (Vec::new(), self.unread.len() < self.reviewers.len());
        for name in &self.unread {
            let id = self.review_by(name);
            if attempts.is_running(&id) {
                is_begun = true;
                continue;
            }
            if self.reads_older(planning, attempts, name) {
                continue;
            }
            if self.for_stand_in.contains(name) {
                ready.push((id, Priority::Review));
                continue;
            }
            if situation.paused.contains(name) {
                continue;
            }
            let own = attempts.get(&id).and_then(|it| it.failure.as_ref());
            if let Some(own) = own.filter(|it| it.last.reaction == Reaction::LeaveToPerson) {
                return Some(Referral::Unreadable(own.last.cause.clone()));
            }
            let pause = attempts
                .failures(&id)
                .find(|it| planning.waits_for(it.backoff.left(situation.now)));
            match (pause, own) {
                (Some(pause), _) => {
                    let notice = Notice::CouldNotReview(&pause.last.cause);
                    planning.sign(name, notice.on(change.id));
                    attempts.begin(&id, situation.uptime);
                }
                (None, Some(_)) => ready.push((id, Priority::Early)),
                (None, None) => ready.push((id, Priority::Review)),
            }
        }
        if ready.is_empty() {
            return None;
        }
        let history = self.history(planning);
        let is_request = planning.tally.named_request(change.id).is_some();
        if history.rejected_versions() >= VERSIONS && !is_request {
            return Some(Referral::TooManyVersions);
        }
        let author = &budget_holder(planning.tally, change.id, &change.author);
        let limit = planning.roster.reviews_per_day;
        if !has_budget(planning, change) {
            if !is_begun {
                let author = author.clone();
                return Some(Referral::DailyLimit { author, limit });
            }
            // Some verdicts alone are worth nothing, so each other reviewer still gets one run.
            ready.retain(|(_, priority)| *priority == Priority::Review);
        }
        for (id, priority) in ready {
            let is_stand_in = self.for_stand_in.contains(&&id.reviewer);
            let work = Work::Review {
                kind: if is_stand_in {
                    ReviewKind::StandIn
                } else {
                    ReviewKind::Own
                },
                id: id.clone(),
                change: change.id,
                author: author.clone(),
                earlier: history.earlier(),
            };
            if priority == Priority::Early {
                planning.retries.push((id, work));
            } else if planning.start(work, priority) {
                let attempt = attempts.begin(&id, situation.uptime);
                attempt.is_running = true;
                if is_stand_in {
                    attempt.stand_in = StandInRun::Running;
                }
            }
        }
        None
    }
}
