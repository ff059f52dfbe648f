//! Finds the merge or the gap that brought a commit into a forge branch.

use git_quorum_audit::walk::{CommitResult, Merge, Walk, WalkCache, WalkedCommit, earlier_walks};
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::Objects;
use git_quorum_repository::store::Trust;
use schemars::JsonSchema;
use serde::Serialize;

use super::branch::{forge_branch_names, walk_failed};
use super::commits::{GapView, MergeView, view_gaps};
use crate::Result;
use crate::session::Session;

/// How a commit came into a branch that a forge merges.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ForgeOrigin {
    /// The commit that was asked about, or that the lines come from.
    pub commit: Oid,
    /// Its result. It is `intermediate` for each commit of a merged request but the merge itself.
    pub result: CommitResult,
    /// The merge that brought it. Absent for a gap.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub merge: Option<MergeView>,
    /// The gap that brought it. Absent for a merge.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gap: Option<GapView>,
}

impl ForgeOrigin {
    /// Returns the commit of its merge or its gap.
    pub(crate) fn carrier(&self) -> Option<Oid> {
        let merged = self.merge.as_ref().map(|it| it.commit);
        merged.or(self.gap.as_ref().map(|it| it.commit))
    }
}

/// The walks of all periods of one ref, the latest first. Empty if no forge has ever merged it.
pub(crate) struct Periods<'a> {
    session: &'a Session,
    /// Each walk, with the highest position that its period answers for.
    walks: Vec<(Walk, usize)>,
}

impl<'a> Periods<'a> {
    pub(crate) fn of(session: &'a Session, name: &RefName, value: Option<Oid>) -> Result<Self> {
        let tally = &session.loaded.tally;
        let objects = session.loaded.objects();
        let failed = |error| walk_failed(name, error);
        let mut walks = Vec::new();
        for earlier in earlier_walks(tally, objects, name, value).map_err(failed)? {
            let last = earlier.commits().count();
            walks.push((earlier.walk, last));
        }
        if let Some(period) = tally.period(name) {
            let mut cache = WalkCache::new(Trust::Cache);
            let walk = cache.walk(tally, objects, &period, value).map_err(failed)?;
            walks.push((walk.clone(), usize::MAX));
        }
        walks.reverse();
        // A renamed branch has merges under its former name. That name answers only as far as its
        // voters have seen the branch.
        for former in forge_branch_names(tally) {
            if former != name && value.is_some() && !session.covers(former.as_str())? {
                for earlier in earlier_walks(tally, objects, former, value).map_err(failed)? {
                    let last = earlier
                        .walk
                        .commits()
                        .rfind(|it| {
                            it.merge.is_some() || tally.is_seen(earlier.walk.period(), it.commit)
                        })
                        .map_or(0, |it| it.position);
                    walks.push((earlier.walk, last));
                }
            }
        }
        Ok(Self { session, walks })
    }

    /// Returns `None` if the commit did not come into the ref during one of the periods.
    pub(crate) fn origin_of(&self, commit: Oid) -> Result<Option<ForgeOrigin>> {
        for (walk, last) in &self.walks {
            let Some(carrier) = carrier_of(self.session.loaded.objects(), walk, commit)? else {
                continue;
            };
            if carrier.position > *last {
                continue;
            }
            return Ok(Some(match carrier.merge {
                Some(merge) => self.merged(walk, merge, commit),
                None => ForgeOrigin {
                    commit,
                    result: CommitResult::Gap,
                    merge: None,
                    gap: view_gaps(self.session, walk, &[carrier])?.pop(),
                },
            }));
        }
        Ok(None)
    }

    /// Returns the commits of all periods, each with its clearance. A gap has none.
    pub(crate) fn commits(&self) -> impl Iterator<Item = (Oid, Option<EntryId>)> {
        let all = self
            .walks
            .iter()
            .flat_map(|(walk, last)| walk.commits().take(*last));
        all.map(|walked| {
            let clearance = walked
                .merge
                .map(|it| it.follow_up.unwrap_or(it.receipt.proposal));
            (walked.commit, clearance)
        })
    }

    /// Finds the merge that squashed or rebased a head, or a proposed commit.
    pub(crate) fn origin_of_head(&self, commit: Oid) -> Option<ForgeOrigin> {
        let tally = &self.session.loaded.tally;
        let (walk, merge) = self.find_merge(|merge| {
            let id = merge.receipt.proposal;
            let mut tips = tally.tips_for(id);
            tips.retain(|tip| tip.statement.head.as_ref().map(|it| it.commit) == Some(commit));
            tally.are_from_quorum(tips) || tally.ref_change(id).and_then(|it| it.to) == Some(commit)
        })?;
        Some(self.merged(walk, merge, commit))
    }

    /// Finds the last merge that a clearance explains.
    pub(crate) fn origin_of_clearance(&self, id: EntryId) -> Option<ForgeOrigin> {
        let (walk, merge) =
            self.find_merge(|merge| merge.receipt.proposal == id || merge.follow_up == Some(id))?;
        Some(self.merged(walk, merge, merge.receipt.after))
    }

    fn find_merge(&self, is_wanted: impl Fn(&Merge) -> bool) -> Option<(&Walk, &Merge)> {
        self.walks.iter().find_map(|(walk, _)| {
            let merge = walk.merges().iter().rfind(|merge| is_wanted(merge))?;
            Some((walk, merge))
        })
    }

    fn merged(&self, walk: &Walk, merge: &Merge, commit: Oid) -> ForgeOrigin {
        let view = MergeView::of(self.session, walk, merge);
        ForgeOrigin {
            commit,
            result: if commit == view.commit {
                view.result
            } else {
                CommitResult::Intermediate
            },
            merge: Some(view),
            gap: None,
        }
    }
}

/// Returns the first commit of a walk that contains a commit. Returns `None` if the start contains
/// it too, or if no commit does.
fn carrier_of<'a>(
    objects: &Objects,
    walk: &'a Walk,
    commit: Oid,
) -> Result<Option<WalkedCommit<'a>>> {
    if walk.position(commit).is_some() {
        return Ok(walk.commit(commit));
    }
    // Each commit contains the one before it, so a binary search works.
    let mut low = 0;
    let mut high = walk.commits().len() + 1;
    while low < high {
        let middle = low + (high - low) / 2;
        match walk.commit_at(middle) {
            Some(later) if objects.is_ancestor(commit, later)? => high = middle,
            _ => low = middle + 1,
        }
    }
    Ok(walk.commit_at(low).and_then(|found| walk.commit(found)))
}
