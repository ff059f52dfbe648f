//! What follows a rejection, which may have closed its change: late verdicts, and the end of loops.

use git_quorum_team::changes::discussion::finding_state::{FindingState, findings_of};
use git_quorum_team::changes::discussion::findings::latest_reviews;
use git_quorum_team::changes::versions::notices::is_disputed;
use git_quorum_team::changes::versions::request_versions::{
    VERSIONS, is_answered_by_maintainer, standing_verdict,
};

use super::attempts::Attempts;
use super::disputes;
use super::history::rejecters;
use super::plan::{Planning, ReviewId};
use super::referral::Referral;
use super::review_text::Remarks;
use super::situation::Situation;
use crate::reviewer::prompt::review_key;
use crate::service::state::memory::Rejection;

/// Returns the rejections whose changes are not withdrawn, approved after all, or rejected by the owner.
pub(super) fn unsettled<'a>(planning: &Planning<'a>) -> Vec<&'a Rejection> {
    let tally = planning.tally;
    let mut all = planning.situation.rejections.clone();
    all.retain(|Rejection { change, .. }| {
        !tally.is_withdrawn(*change)
            && !tally.is_reviewed(*change)
            && planning.is_for_reviewers(*change)
    });
    all
}

pub(super) fn advance(planning: &mut Planning<'_>, attempts: &mut Attempts, rejection: &Rejection) {
    let (tally, id) = (planning.tally, rejection.change);
    let mut own = Vec::from_iter(rejecters(tally, id));
    own.retain(|it| planning.roster.reviewers.contains(&it.member));
    // The reconciler either repeats the maintainer's answer on this proposal, or rejects again.
    own.retain(|it| !is_answered_by_maintainer(tally, id, &it.member));
    let (Some(first), Some(proposal)) = (own.first(), tally.proposal(id)) else {
        return;
    };
    let Some(content) = review_key(tally, id) else {
        return;
    };
    let is_open = planning.situation.changes.iter().any(|it| it.id == id);
    let mut is_reading = false;
    for name in planning.reviewers_for(&proposal.author) {
        let reviewer = name.clone();
        let Some(attempt) = attempts.get(&ReviewId { content, reviewer }) else {
            continue;
        };
        is_reading |= attempt.is_running;
        if let (Some(reading), None) = (&attempt.reading, standing_verdict(tally, id, name)) {
            is_reading |= reading.rejects();
            if !is_open {
                planning.sign_on_rejected(name, id, reading);
            }
        }
    }
    if rejection.versions >= VERSIONS {
        planning.leave_to_owner(&first.member, id, Referral::TooManyVersions);
    } else if is_dismissed(planning.situation, rejection) {
        planning.leave_to_owner(&first.member, id, Referral::FindingsDismissed);
    } else if let Some(review) = own.iter().find(|it| is_disputed(tally, id, it.entry))
        // A further rejection would make a hearing useless.
        && !(is_reading && planning.roster.hears_disputes)
        && let Some(why) = disputes::hear(planning, attempts, rejection, review)
    {
        planning.leave_to_owner(&review.member, id, why);
    }
}

/// Returns whether a change has blocking findings, and each is dismissed or repeats a dismissed one.
fn is_dismissed(situation: &Situation<'_>, rejection: &Rejection) -> bool {
    let mut findings = findings_of(situation.tally, situation.charter, rejection.change);
    findings.retain(|it| it.finding.blocking);
    let has_any = !findings.is_empty();
    findings.retain(|it| it.state != FindingState::Dismissed);
    for (member, review) in latest_reviews(situation.tally, rejection.change) {
        if Remarks::parse(&review.text).repeats_dismissed {
            findings.retain(|it| it.member != member);
        }
    }
    has_any && findings.is_empty()
}
