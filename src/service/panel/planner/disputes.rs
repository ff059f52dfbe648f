//! The hearing of a disputed rejection (`ledger-spec/steps.md`, "Disputes").

use super::attempts::{Attempts, hearing_key};
use super::history::{History, rejecters};
use super::load::Priority;
use super::plan::{Planning, ReviewId, ReviewKind, Work};
use crate::audit::provenance::Provenance;
use crate::charter::MemberName;
use crate::client::changes::finding_state::{Mark, TrackedFinding, findings_of};
use crate::client::changes::findings::{Finding, latest_reviews};
use crate::client::changes::notices::{is_disputed, needs_person, replies};
use crate::consensus::Opinion;
use crate::id::EntryId;
use crate::ledger::{Comment, Statement, Verdict};
use crate::service::reviewer::is_cut;
use crate::service::reviewer::prompt::{Dispute, verdict_key};
use crate::service::reviewer::reading::Reading;
use crate::service::state::memory::Rejection;

const DISPUTED: &str = "the author disputes a finding";

/// The most findings of one hearing. So many lines fit into a comment.
const FINDINGS: usize = 10;

/// Takes a dispute a step further. Returns why it needs the owner, if it does.
pub(super) fn hear(
    planning: &mut Planning<'_>,
    attempts: &mut Attempts,
    rejection: &Rejection,
    objection: &Opinion,
) -> Option<String> {
    let (tally, change, now) = (planning.tally, rejection.change, planning.situation.now);
    if needs_person(tally, change).is_some() {
        return None;
    }
    let author = &tally.proposal(change)?.author;
    let reviewers = planning.reviewers_for(author);
    let findings = objections_of(planning, change, &objection.member);
    if reviewers.len() < 2 || !may_hear(planning, change, &findings) {
        return Some(DISPUTED.to_owned());
    }
    if was_disputed(planning, rejection, &findings) {
        return Some(format!("{DISPUTED} again"));
    }
    let (mut obstacle, mut is_complete, mut own) = (None, true, None);
    for name in reviewers {
        let id = ReviewId {
            content: hearing_key(objection),
            reviewer: name.clone(),
        };
        let mut marks = findings.iter().flat_map(|it| &it.marks);
        let attempt = attempts.get(&id);
        let failure = attempts.failures(&id).next();
        let retry = failure.filter(|it| it.is_first_of_provider());
        // The ledger remembers this after a restart.
        if marks.any(|it| it.member == *name && it.mark == Mark::Upheld) {
            obstacle = Some(format!("{name} upholds it"));
        } else if let Some(reading) = attempt.and_then(|it| it.reading.as_ref()) {
            let (proposal, text) = (change, reading.text.trim_end().to_owned());
            planning.sign(name, Statement::Comment(Comment { proposal, text }));
            if let Some(new) = reading.text.lines().find_map(Finding::parse) {
                obstacle = Some(format!("{name} reports this as {new}"));
            } else if reading.rejects() {
                obstacle = Some(format!("{name} upholds it"));
            } else if *name == objection.member {
                own = Some(reading.clone());
            }
        } else if attempt.is_some_and(|it| it.is_running) {
            is_complete = false;
        } else if planning.situation.paused.contains(name) {
            obstacle.get_or_insert(format!("{name} is paused"));
        } else if attempt.is_some() && retry.is_none() {
            let cause = failure.map_or(String::new(), |it| format!(" ({})", it.last.cause));
            obstacle.get_or_insert(format!("{name} gave no judgement{cause}"));
        } else if retry.is_some_and(|it| planning.waits_for(it.backoff.left(now))) {
            is_complete = false;
        } else {
            is_complete = false;
            let mut reply = String::new();
            if *name == objection.member {
                reply = replies(tally, change, objection.entry).join("\n");
            }
            let findings = findings.clone();
            let work = Work::Review {
                id: id.clone(),
                change,
                author: author.clone(),
                earlier: Vec::new(),
                kind: ReviewKind::Dispute(Dispute { findings, reply }),
            };
            if planning.start(work, Priority::Review) {
                attempts.begin(&id, planning.situation.uptime).is_running = true;
            }
        }
    }
    match (is_complete, obstacle, own) {
        (true, Some(obstacle), _) => return Some(format!("{DISPUTED}, and {obstacle}")),
        (true, None, Some(reading)) => {
            retract(planning, attempts, (change, &objection.member), reading)
        }
        _ => {}
    }
    None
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
        && !is_cut(&review.text)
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
    let Some(content) = planning.tally.ref_change(change).map(verdict_key) else {
        return;
    };
    let marks = reading.text.lines().filter_map(Mark::parse);
    reading.text = marks
        .map(|(_, id, why)| Mark::Retracted.line(id, why))
        .collect();
    planning.sign(objector, Statement::Review(reading.review(change, &[])));
    let reviewer = objector.clone();
    let id = ReviewId { content, reviewer };
    attempts.begin(&id, planning.situation.uptime).reading = Some(reading.clone());
    planning.plan.verdicts.push((id, reading));
}
