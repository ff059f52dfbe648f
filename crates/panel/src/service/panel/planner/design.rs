//! The order in which design decisions are judged, and what they mean for the reviews of changes
//! (`ledger-spec/design-decisions.md`, "Panels").

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::status::ProposalState;
use git_quorum_team::changes::versions::replacements::replaced_changes;
use git_quorum_team::design::is_design_decision;

use super::plan::Planning;
use super::situation::OpenChange;
use crate::reviewer::reading::Reading;

/// Returns whether the reviews of a proposal wait for a design decision that is being judged.
pub(super) fn waits_for_design(planning: &Planning<'_>, change: &OpenChange) -> bool {
    let tally = planning.tally;
    let is_design = is_design_decision(tally, change.id);
    let mut others = planning.situation.changes.iter();
    others.any(|other| {
        if other.id == change.id
            || other.kind_for_person.is_some()
            || !is_design_decision(tally, other.id)
        {
            return false;
        }
        let (Some(theirs), Some(own)) = (tally.dag().find(other.id), tally.dag().find(change.id))
        else {
            return false;
        };
        let is_stopped = matches!(other.blocker, Some(Blocker::Objection | Blocker::Person));
        if is_design {
            is_approved(planning, other) || (!is_stopped && theirs < own)
        } else {
            // Later ones do not count, or a stream of them could hold a change for ever.
            !is_stopped && tally.dag().reaches(theirs, own)
        }
    })
}

/// Returns whether a proposal lacks only votes, or gets its approvals with this plan.
fn is_approved(planning: &Planning<'_>, change: &OpenChange) -> bool {
    let mut planned = planning.plan.statements.values().flatten();
    change.state == ProposalState::Approved
        || planned.any(|statement| {
            matches!(statement, Statement::Review(it)
                if it.proposal == change.id && it.verdict == Verdict::Approve)
        })
}

/// Returns whether an approval is void, because a design decision came into force after its prompt
/// was written. A rejection always stays.
pub(super) fn is_outdated(planning: &Planning<'_>, change: &OpenChange, reading: &Reading) -> bool {
    !reading.rejects()
        && reading.design != planning.design_digest()
        && !was_approved_in_full(planning, change.id)
}

/// Returns whether a quorum has signed approvals of this very change, perhaps on another base.
fn was_approved_in_full(planning: &Planning<'_>, id: EntryId) -> bool {
    let tally = planning.tally;
    let charter = planning.situation.charter;
    let replaced = replaced_changes(tally, id).filter(|old| tally.is_same_change(*old, id));
    let mut same = replaced
        .chain(tally.forge_proposals_of_same_change(id))
        .chain([id]);
    same.any(|proposal| {
        let mut opinions = tally.opinions(proposal);
        opinions.retain(|it| charter.votes(&it.member));
        opinions.len() >= charter.threshold().q
            && opinions.iter().all(|it| it.verdict == Verdict::Approve)
    })
}
