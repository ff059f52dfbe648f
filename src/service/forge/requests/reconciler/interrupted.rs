//! Merges that the forge has made and does not report.
//!
//! If a panel dies during its call, Gitea can move the branch and still leave the request open.

use super::plan::{Action, Planning};
use super::scene::Scene;
use super::{merged, merging};
use crate::client::Result;
use crate::id::{EntryId, Oid};
use crate::service::forge::requests::sighting::SightedRequest;

/// How many of the newest gaps may be such a merge.
const GAPS: usize = 4;

/// Records such a merge of an open request, and then closes the request. Returns `false` if the
/// branch does not have its clearance.
pub(super) fn advance(
    planning: &mut Planning<'_>,
    sighted: &SightedRequest,
    proposals: &[EntryId],
) -> Result<bool> {
    let scene = planning.scene;
    for id in proposals.iter().copied() {
        let tips = scene.tally.tips_for(id);
        let mut heads = tips.iter().filter_map(|tip| tip.statement.head.as_ref());
        if !merging::is_automatic(scene, sighted, id) || !heads.any(|it| it.commit == sighted.head)
        {
            continue;
        }
        let is_unfinished = scene.tally.is_unfinished(id);
        let after = match scene.history.merged_at(id) {
            Some(_) if !is_unfinished => {
                let closing = Action::Close(sighted.request.number);
                planning.plan.actions.push(closing);
                return Ok(true);
            }
            // Some voters have signed their receipts, and others must still revoke.
            Some(position) => {
                let receipts = scene.tally.receipts_for(id).into_iter();
                let mut ends = receipts.map(|it| it.statement.after);
                ends.find(|it| scene.history.position(*it) == Some(position))
            }
            None if is_unfinished => gap_that_merges(scene, id)?,
            None => None,
        };
        if let Some(after) = after {
            merged::advance(planning, sighted, proposals, after)?;
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns a gap that came after the tips for a proposal, and is exactly its merge.
fn gap_that_merges(scene: &Scene<'_>, id: EntryId) -> Result<Option<Oid>> {
    let history = scene.history;
    for gap in history.newest_gaps(GAPS) {
        let mut requests = scene.sighting.requests.values();
        if requests.any(|it| it.merge_commit() == Some(gap)) {
            continue;
        }
        let mut early = scene.tally.tips_for(id);
        early.retain(|tip| history.position(tip.statement.commit) < history.position(gap));
        if scene.tally.are_from_quorum(early)
            && let Some(before) = history.before_merge(id, gap)?
            && history.merged_onto(id, before)? == Some(history.tree_of(gap)?)
        {
            return Ok(Some(gap));
        }
    }
    Ok(None)
}
