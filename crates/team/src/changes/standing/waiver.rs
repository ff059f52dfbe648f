//! When a check needs the owner, who can pass it by hand (`ledger-spec/steps.md`, "Passes by hand").

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ConditionKind, Need, Proposal, State, Tally};

use super::status::Status;
use super::turn::Waiver;
use super::value::Standing;
use crate::changes::checks::no_result::could_not_check;
use crate::changes::versions::clearance::present_report;
use crate::changes::versions::notices::is_disputed;
use crate::session::witnesses::is_witness_name;

/// Returns the check that no program settles, and that this owner can waive.
pub(super) fn waiver(
    tally: &Tally,
    proposal: &Proposal,
    status: &Status,
    owner: &MemberName,
) -> Option<Waiver> {
    let id = proposal.id;
    // The parts of a batch have this turn, because their authors know them.
    if proposal.slot.subject.is_charter() || !tally.parts(id).is_empty() {
        return None;
    }
    // A report must name the version that would land.
    let tested = present_report(tally, status.open_batch.unwrap_or(id))?;
    let has_failed = matches!(status.standing, Standing::FailedCheck { .. });
    // A version that has lost its slot goes on as a renewal, once its failure is waived.
    if tested.state != State::Open && !(has_failed && status.state.is_open()) {
        return None;
    }
    let results = tally.versions(id).flat_map(|own| tally.check_results(own));
    let mut failures = Vec::from_iter(results.filter(|result| !result.passed));
    let waivable = tested.conditions.iter().filter(|condition| {
        condition.kind == ConditionKind::Check
            && !condition.satisfied
            && condition.missing.contains(owner)
    });
    // A check that has failed comes first.
    let check = waivable
        .filter_map(|condition| condition.name.clone())
        .min_by_key(|name| failures.iter().all(|failure| failure.check != *name))?;
    failures.retain(|failure| failure.check == check);
    let change = tally.first_version(id);
    let mut reports = failures.iter().map(|failure| failure.entry);
    let reason = if let Some(notice) = could_not_check(tally, id, &tested) {
        notice
    } else if let Some(why) = status.standing.needs_person()
        && status.request.is_some()
        && tested.needs == Need::Checks
    {
        // A pull request lacks nothing but checks, such as late CI.
        why.clone()
    } else if !has_failed {
        return None;
    } else if is_witness_name(&proposal.author) && !status.is_for_forge {
        // Nobody revises what the forge has.
        format!("{check} fails on commits that the forge has already")
    } else if reports.any(|report| is_disputed(tally, change, report)) {
        format!("{check} fails, and the author disputes that")
    } else {
        return None;
    };
    Some(Waiver {
        check,
        version: tested.id,
        reason,
    })
}
