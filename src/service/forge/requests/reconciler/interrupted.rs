//! Merges that the forge has made and does not report.
//!
//! If a panel dies during its call, Gitea can move the branch and still leave the request open.

use super::input::Input;
use super::plan::{Action, Planning};
use super::{merged, merging};
use crate::client::Result;
use crate::id::{EntryId, Oid};
use crate::service::forge::requests::view::SeenRequest;

/// How many of the newest gaps may be such a merge.
const GAPS: usize = 4;

/// Records such a merge of an open request, and then closes the request. Returns `false` if the
/// branch does not have its clearance.
pub(super) fn advance(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    proposals: &[EntryId],
) -> Result<bool> {
    let input = planning.input;
    for id in proposals.iter().copied() {
        let tips = input.tally.tips_for(id);
        let mut heads = tips.iter().filter_map(|tip| tip.statement.head.as_ref());
        if !merging::is_automatic(input, seen, id) || !heads.any(|it| it.commit == seen.head) {
            continue;
        }
        let is_unfinished = input.tally.is_unfinished(id);
        let after = match input.history.merged_at(id) {
            Some(_) if !is_unfinished => {
                let closing = Action::Close(seen.request.number);
                planning.plan.actions.push(closing);
                return Ok(true);
            }
            // Some voters have signed their receipts, and others must still revoke.
            Some(position) => {
                let receipts = input.tally.receipts_for(id).into_iter();
                let mut ends = receipts.map(|it| it.statement.after);
                ends.find(|it| input.history.position(*it) == Some(position))
            }
            None if is_unfinished => gap_that_merges(input, id)?,
            None => None,
        };
        if let Some(after) = after {
            merged::advance(planning, seen, proposals, after)?;
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns a gap that came after the tips for a proposal, and is exactly its merge.
fn gap_that_merges(input: &Input<'_>, id: EntryId) -> Result<Option<Oid>> {
    let history = input.history;
    for gap in history.newest_gaps(GAPS) {
        let mut requests = input.view.requests.values();
        if requests.any(|it| it.merge_commit() == Some(gap)) {
            continue;
        }
        let mut early = input.tally.tips_for(id);
        early.retain(|tip| history.position(tip.statement.commit) < history.position(gap));
        if input.tally.are_from_quorum(early)
            && let Some(before) = history.before_merge(id, gap)?
            && history.merged_onto(id, before)? == Some(history.tree_of(gap)?)
        {
            return Ok(Some(gap));
        }
    }
    Ok(None)
}
