//! The levels of a revised stack that a member has approved before, and that have not changed.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::objects::patch::Pathspecs;

use super::diff::patch_of;
use crate::Result;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::turn::Duty;
use crate::changes::versions::replacements::judged_before;
use crate::session::Session;

/// Returns whether a change waits for a member's review, and shows her nothing beyond a version that
/// she has approved.
pub fn is_unchanged(session: &Session, change: &ProposalView, member: &MemberName) -> bool {
    let tally = &session.loaded.tally;
    let Some(old) = judged_before(tally, change.id, member) else {
        return false;
    };
    // If the two cannot be compared, she reads the change by itself, and learns the cause.
    change.status.due_from(&Duty::Review).any(|it| it == member)
        && change.rejections.is_empty()
        && tally.opinion(member, old) == Some(Verdict::Approve)
        && patch_of(session, change, Some(old), Pathspecs::default())
            .is_ok_and(|patch| patch.paths().is_empty())
}

/// Returns the step that shows a change together with the other unchanged levels of its stack, from
/// the bottom up. `None` unless it is one of several.
pub(crate) fn step_to_unchanged_levels(
    session: &Session,
    id: EntryId,
    member: &MemberName,
) -> Result<Option<Hint>> {
    if !is_unchanged(session, &session.view_without_rivals(id)?, member) {
        return Ok(None);
    }
    let mut levels = levels_of_stack(session, id)?;
    levels.retain(|it| is_unchanged(session, it, member));
    if levels.len() < 2 {
        return Ok(None);
    }
    let ids = Vec::from_iter(levels.iter().map(|it| it.change_id.short()));
    let command = format!("git quorum show {}", ids.join(" "));
    Ok(Some(Hint::after("", &command)))
}

/// Returns the open changes of the stack that a change belongs to, from the bottom up. Empty unless
/// there are several.
pub fn levels_of_stack(session: &Session, id: EntryId) -> Result<Vec<ProposalView>> {
    let tally = &session.loaded.tally;
    let bottom_of = |id| {
        tally
            .changes_below(id)
            .last()
            .unwrap_or(tally.first_version(id))
    };
    let mut levels = session.open_without_rivals()?;
    levels.retain(|it| bottom_of(it.id) == bottom_of(id));
    levels.sort_by_key(|it| tally.changes_below(it.id).count());
    if levels.len() < 2 {
        levels.clear();
    }
    Ok(levels)
}
