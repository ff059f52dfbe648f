//! Takes one live proposal of an open request towards its clearance.

use std::collections::BTreeSet;

use git_quorum_core::id::{EntryId, Oid};

use super::cause::Cause;
use super::checks::Ci;
use super::input::{HeadFacts, Input};
use super::machines::overruling;
use super::machines::waiting::{self, Verdicts};
use super::maintainers::Maintainers;
use super::people::People;
use super::plan::{Candidate, CheckedHead, LiveProposal, LiveVersion, Planning};
use super::{checks, live, local, merging, revoking, status, tips, witness};
use crate::service::forge::requests::view::SeenRequest;
use crate::service::state::request::HeadState;

/// Plans the reports and tips of a proposal. `base` is the merge base of the head.
///
/// Returns `None` while the act of a maintainer is about to be signed. Nothing may rest on an act
/// that has just ended, and the next plan sees the new entries.
pub(super) fn advance<'a>(
    planning: &mut Planning<'a>,
    seen: &'a SeenRequest,
    facts: &HeadFacts,
    id: EntryId,
    base: Oid,
) -> Option<LiveVersion<'a>> {
    let input = planning.input;
    let head = seen.head;
    let mut live = LiveProposal {
        checked: CheckedHead { head, base },
        is_from_fork: seen.request.is_fork,
        has_failed_ci: false,
        is_verdict_owed: input.owes_verdict(id),
    };
    planning.plan.live.insert(id, live);
    let report = input.believed_report(id, head)?;
    local::bind(planning, seen, id);
    let mut maintainers = People::of(input, seen, id).map(|it| Maintainers::of(it, &report));
    if input.is_handled(id)
        && let Some(maintainers) = &maintainers
    {
        let is_recorded = witness::advance(planning, maintainers, &report);
        if !is_recorded {
            return None;
        }
    }
    live::ask_owner_again(planning, &report);
    let ci = checks::advance(planning, seen, &report);
    live.has_failed_ci = matches!(ci, Ci::Failed { .. });
    planning.plan.live.insert(id, live);

    // No review starts while CI is red, so that time must not count.
    let verdicts = if live.has_failed_ci {
        Verdicts::TooFew
    } else {
        waiting::for_verdicts(planning, id)
    };
    if let Some(maintainers) = &mut maintainers {
        maintainers.earlier_objectors = overruling::earlier_objectors(input, id, &verdicts);
        overruling::advance(planning, maintainers);
    }
    let mut version = LiveVersion {
        state: HeadState::Deciding,
        held_for: overruling::unanswered(input, id, maintainers.as_ref()),
        report,
        ci,
        maintainers,
        is_from_fork: seen.request.is_fork,
        is_automatic: merging::is_automatic(input, seen, id),
        awaits_verdicts: matches!(verdicts, Verdicts::Awaited),
    };
    version.state = clear_or_end(planning, &version, facts, &verdicts);
    if version.is_automatic {
        planning.candidates.push(Candidate {
            seen,
            id,
            base,
            facts: facts.clone(),
            state: version.state.clone(),
        });
    }
    Some(version)
}

/// Has the voters vote for a proposal that is ready, or ends a clearance that no longer is. Returns
/// where the proposal stands.
fn clear_or_end(
    planning: &mut Planning<'_>,
    version: &LiveVersion<'_>,
    facts: &HeadFacts,
    verdicts: &Verdicts<'_>,
) -> HeadState {
    let input = planning.input;
    let report = &version.report;
    let id = report.id;
    let is_ready = live::is_ready(input, report)
        && version.ci.is_satisfied()
        && verdicts.are_settled()
        && version.held_for.is_empty();
    if is_ready {
        planning.plan.ready.insert(id);
        waiting::go_on(planning, id, verdicts);
        tips::sign_for(planning, id, &facts.head);
    } else {
        end_if_lost(planning, version);
    }
    let good_tips = tips::good_for(input, id, &facts.head);
    let mut done = BTreeSet::from_iter(good_tips.iter().map(|it| it.member));
    if input.tally.are_from_quorum(good_tips) {
        let has_signed = input.voters.iter().any(|it| done.contains(it));
        let agrees = is_ready || (!has_signed && may_follow_quorum(input, version, facts));
        if agrees && input.tally.is_decided(id) {
            return status::of_cleared(input, report, facts);
        }
        done.retain(|it| !report.missing.contains(*it));
    }
    match (status::of_undecided(input, version), verdicts) {
        (HeadState::Deciding, _) if is_ready => {
            waiting::for_tips(planning, facts.head.commit, &done)
        }
        (HeadState::Deciding, Verdicts::Settled { without }) => {
            waiting::state_without(input, without)
        }
        (state, _) => state,
    }
}

/// Ends a proposal that is not ready, if it cannot become so or has lost what its tips rest on.
fn end_if_lost(planning: &mut Planning<'_>, version: &LiveVersion<'_>) {
    let input = planning.input;
    let report = &version.report;
    let id = report.id;
    let is_opposed = !input.is_reviewed(report) || !version.held_for.is_empty();
    if checks::is_ci_over(input, report) {
        revoking::end(planning, id, Cause::CheckFailed);
    } else if is_stranded(input, id) {
        revoking::end(planning, id, Cause::Objection);
    } else if !checks::can_pass(input, report) {
        planning.ended.insert(id, Cause::CheckFailed);
    } else if is_opposed && input.has_own_tip(id) {
        planning.ended.insert(id, Cause::Objection);
    }
}

/// Returns whether a clearance has lost an approval before it got its tips. Nobody would revoke it,
/// and no reviewer looks at it again.
fn is_stranded(input: &Input<'_>, id: EntryId) -> bool {
    let tally = input.tally;
    tally.is_decided(id)
        && !tally.is_reviewed(id)
        && !tally.are_from_more_than_f(tally.tips_for(id))
}

/// Returns whether the panel sees nothing against what the other machines have cleared without it.
fn may_follow_quorum(input: &Input<'_>, version: &LiveVersion<'_>, facts: &HeadFacts) -> bool {
    input.has_peers()
        && !matches!(version.ci, Ci::Failed { .. })
        && version.held_for.is_empty()
        && input
            .tally
            .report_on_head(version.report.id, facts.head.commit)
            .is_some_and(|it| live::is_ready(input, &it))
}
