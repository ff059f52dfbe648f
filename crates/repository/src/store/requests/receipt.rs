//! Finds the range of a branch that a merge has added
//! (`ledger-spec/pull-requests.md`, "After a merge").

use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Receipt;

use super::clearance::{MergedOnto, merged_onto};
use super::copies::Originals;
use super::request_head::{lists_authors, supported_heads};
use crate::repo::{Objects, RepoError};

/// Returns the receipt for a proposal whose request the forge has merged. `after` is the commit
/// that the merge left on the branch. Returns `None` if the proposal is no forge proposal, or if
/// `after` has no parent.
///
/// A squash or a merge commit adds one commit. A rebase adds several, and forges do not say how
/// many. So the range grows backwards over copies of the commits of a cleared head, as far as its
/// tree is exact. If no range is exact, it takes all copies. Without the objects of such a head,
/// the range is one commit.
pub fn receipt_for(
    tally: &Tally,
    objects: &Objects,
    proposal: EntryId,
    after: Oid,
) -> Result<Option<Receipt>, RepoError> {
    let (Some(period), Some(change)) = (tally.period_of(proposal), tally.ref_change(proposal))
    else {
        return Ok(None);
    };
    let receipt = |before| Receipt {
        after,
        before,
        proposal,
    };
    let candidates = possible_befores(tally, objects, &period, proposal, after)?;
    if candidates.len() > 1 {
        let tree = objects.outline(after)?.tree;
        for before in candidates.iter().rev() {
            if merged_onto(objects, change, *before)? == MergedOnto::Tree(tree) {
                return Ok(Some(receipt(*before)));
            }
        }
    }
    Ok(candidates.last().copied().map(receipt))
}

/// Returns the commits at which a merge that ends at `after` can have begun, the latest first.
///
/// A range of several commits is possible if an honest voter's tip lists their authors, and each
/// commit inside it is a copy that is not seen.
fn possible_befores(
    tally: &Tally,
    objects: &Objects,
    period: &Period,
    proposal: EntryId,
    after: Oid,
) -> Result<Vec<Oid>, RepoError> {
    let from = tally.ref_change(proposal).and_then(|change| change.from);
    let mut tips = tally.tips_for(proposal);
    let last = objects.outline(after)?;
    let mut befores = Vec::from_iter(last.parents.first().copied());
    let (Some(from), Some(author)) = (from, last.author) else {
        return Ok(befores);
    };
    let mut authors = vec![author];
    while let Some(&commit) = befores.last() {
        if commit == from || commit == period.start || tally.is_seen(period, commit) {
            break;
        }
        let outline = objects.outline(commit)?;
        let Some(author) = outline.author else {
            break;
        };
        authors.push(author);
        authors.sort();
        tips.retain(|tip| lists_authors(tip.statement, &authors));
        if !tally.are_from_more_than_f(tips.iter().copied()) {
            break;
        }
        befores.extend(outline.parents);
    }
    if befores.len() > 1 {
        // Anybody can copy an author line, so the changes must agree too.
        let mut originals = Originals::of(objects, from, supported_heads(tally, proposal))?;
        for (index, commit) in befores.iter().enumerate() {
            if !originals.take(*commit)? {
                befores.truncate(index + 1);
                break;
            }
        }
    }
    Ok(befores)
}
