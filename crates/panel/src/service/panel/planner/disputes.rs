//! The hearing of a disputed rejection (`ledger-spec/steps.md`, "Disputes").

use std::time::Duration;

use git_quorum_audit::provenance::Provenance;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Opinion;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Comment, Statement, Verdict};
use git_quorum_team::changes::discussion::finding_state::{Mark, TrackedFinding, findings_of};
use git_quorum_team::changes::discussion::findings::latest_reviews;
use git_quorum_team::changes::versions::notices::{is_disputed, needs_person, replies};

use super::attempts::{Attempts, hearing_key};
use super::history::{History, rejecters};
use super::load::Priority;
use super::plan::{Planning, ReviewId, ReviewKind, Work};
use super::referral::{Obstacle, Referral};
use super::review_text::{HearingVerdict, Remarks, retraction};
use super::situation::budget_holder;
use crate::reviewer::prompt::{Dispute, review_key};
use crate::reviewer::reading::Reading;
use crate::service::state::memory::Rejection;

/// The most findings of one hearing. So many lines fit into a comment.
const FINDINGS: usize = 10;

/// A dispute that the panel hears.
struct Hearing<'a> {
    change: EntryId,
    author: &'a MemberName,
    objection: &'a Opinion,
    /// The objector's blocking findings.
    findings: Vec<TrackedFinding>,
}

/// Where one reviewer stands in a hearing.
enum Stance {
    /// It reads, or will start soon.
    Pending,
    /// It refutes all findings, with this reading.
    Refutes(Box<Reading>),
    Blocks(Obstacle),
}

/// Takes a dispute a step further. Returns why it needs the owner, if it does.
pub(super) fn hear(
    planning: &mut Planning<'_>,
    attempts: &mut Attempts,
    rejection: &Rejection,
    objection: &Opinion,
) -> Option<Referral> {
    let change = rejection.change;
    if needs_person(planning.tally, change).is_some() {
        return None;
    }
    let author = &planning.tally.proposal(change)?.author;
    let reviewers = planning.reviewers_for(author);
    let findings = objections_of(planning, change, &objection.member);
    if reviewers.len() < 2 || !may_hear(planning, change, &findings) {
        return Some(Referral::Disputed);
    }
    if was_disputed(planning, rejection, &findings) {
        return Some(Referral::DisputedAgain);
    }
    let hearing = Hearing {
        change,
        author,
        objection,
        findings,
    };
    let mut is_complete = true;
    let mut of_objector = None;
    let mut referral = None;
    for name in reviewers {
        match hearing.advance(planning, attempts, name) {
            Stance::Pending => is_complete = false,
            Stance::Refutes(reading) if *name == objection.member => of_objector = Some(*reading),
            Stance::Refutes(_) => {}
            // The notice names one reviewer, and a judgement tells the owner more than an absence.
            Stance::Blocks(Obstacle::IsPaused | Obstacle::NoJudgement(_)) if referral.is_some() => {
            }
            Stance::Blocks(obstacle) => {
                referral = Some(Referral::Unsettled(name.clone(), obstacle))
            }
        }
    }
    if !is_complete {
        return None;
    }
    if referral.is_none()
        && let Some(reading) = of_objector
    {
        retract(planning, attempts, (change, &objection.member), reading);
    }
    referral
}

impl Hearing<'_> {
    /// Signs a reviewer's judgement, or starts its run if one is due.
    fn advance(
        &self,
        planning: &mut Planning<'_>,
        attempts: &mut Attempts,
        name: &MemberName,
    ) -> Stance {
        // The ledger remembers this after a restart.
        let mut marks = self.findings.iter().flat_map(|it| &it.marks);
        if marks.any(|it| it.member == *name && it.mark == Mark::Upheld) {
            return Stance::Blocks(Obstacle::Upholds);
        }
        let id = ReviewId {
            content: hearing_key(self.objection),
            reviewer: name.clone(),
        };
        let attempt = attempts.get(&id);
        if let Some(reading) = attempt.and_then(|it| it.reading.as_ref()) {
            let comment = Comment {
                proposal: self.change,
                text: reading.text.trim_end().to_owned(),
            };
            planning.sign(name, Statement::Comment(comment));
            return match HearingVerdict::parse(reading.verdict, &reading.text) {
                HearingVerdict::Refutes => Stance::Refutes(Box::new(reading.clone())),
                HearingVerdict::Upholds => Stance::Blocks(Obstacle::Upholds),
                HearingVerdict::Reports(finding) => Stance::Blocks(Obstacle::Reports(finding)),
            };
        }
        if attempt.is_some_and(|it| it.is_running) {
            return Stance::Pending;
        }
        if planning.situation.paused.contains(name) {
            return Stance::Blocks(Obstacle::IsPaused);
        }
        let failure = attempts.failures(&id).next();
        let retry = failure.filter(|it| it.is_first_of_provider());
        if attempt.is_some() && retry.is_none() {
            let cause = failure.map(|it| it.last.cause.clone());
            return Stance::Blocks(Obstacle::NoJudgement(cause));
        }
        let pause = retry.map_or(Duration::ZERO, |it| it.backoff.left(planning.situation.now));
        if !planning.waits_for(pause) {
            self.start(planning, attempts, &id);
        }
        Stance::Pending
    }

    /// Starts a reviewer's run if there is room. Only the objector gets the author's reply.
    fn start(&self, planning: &mut Planning<'_>, attempts: &mut Attempts, id: &ReviewId) {
        let mut reply = String::new();
        if id.reviewer == self.objection.member {
            reply = replies(planning.tally, self.change, self.objection.entry).join("\n");
        }
        let findings = self.findings.clone();
        let work = Work::Review {
            id: id.clone(),
            change: self.change,
            author: budget_holder(planning.tally, self.change, self.author),
            earlier: Vec::new(),
            kind: ReviewKind::Dispute(Dispute { findings, reply }),
        };
        if planning.start(work, Priority::Review) {
            attempts.begin(id, planning.situation.uptime).is_running = true;
        }
    }
}

/// Returns a member's blocking findings in a change, whatever their state.
fn objections_of(
    planning: &Planning<'_>,
    change: EntryId,
    member: &MemberName,
) -> Vec<TrackedFinding> {
    let mut findings = findings_of(planning.tally, planning.situation.charter, change);
    findings.retain(|it| it.member == *member && it.finding.blocking);
    findings
}

/// Returns whether one reviewer's own program rejects a change, for exactly these findings.
fn may_hear(planning: &Planning<'_>, change: EntryId, findings: &[TrackedFinding]) -> bool {
    let mut reviews = latest_reviews(planning.tally, change);
    reviews.retain(|(_, it)| it.verdict == Verdict::Reject);
    let [(_, review)] = reviews.as_slice() else {
        return false;
    };
    planning.roster.hears_disputes
        && Provenance::of(&review.evidence).is_some_and(|it| it.stands_in_for.is_none())
        && (1..=FINDINGS).contains(&findings.len())
        && !Remarks::parse(&review.text).omits_findings
}

/// Returns whether the author has disputed such a finding in an earlier version.
fn was_disputed(
    planning: &Planning<'_>,
    rejection: &Rejection,
    findings: &[TrackedFinding],
) -> bool {
    let (tally, situation) = (planning.tally, planning.situation);
    let work = (&rejection.paths, rejection.fingerprint);
    let history = History::of(
        tally,
        rejection.change,
        work,
        (&situation.rejections, situation.now),
    );
    for old in history.versions {
        for review in rejecters(tally, old).filter(|it| is_disputed(tally, old, it.entry)) {
            for earlier in objections_of(planning, old, &review.member) {
                let is_same = |it: &TrackedFinding| {
                    it.member == earlier.member && it.finding.file == earlier.finding.file
                };
                if findings.iter().any(is_same) {
                    return true;
                }
            }
        }
    }
    false
}

/// Signs the objector's approval, and lets it take the place of the remembered rejection.
fn retract(
    planning: &mut Planning<'_>,
    attempts: &mut Attempts,
    (change, objector): (EntryId, &MemberName),
    mut reading: Reading,
) {
    let Some(content) = review_key(planning.tally, change) else {
        return;
    };
    reading.text = retraction(&reading.text);
    planning.sign(objector, Statement::Review(reading.review(change, &[])));
    let reviewer = objector.clone();
    let id = ReviewId { content, reviewer };
    attempts.begin(&id, planning.situation.uptime).reading = Some(reading.clone());
    planning.plan.verdicts.push((id, reading));
}
