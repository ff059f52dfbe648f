//! Step 4 of the walk: looks for a rewrite.

use std::collections::BTreeSet;

use git_quorum_core::consensus::{Period, Signed, Tally};
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::{Acknowledge, Tip};
use serde::{Deserialize, Serialize};

use super::coverage::describe;
use super::line::Line;
use super::model::{LostTip, Rewrite, RewriteCause, StartingPoint};

/// The commits that a branch has lost, and what owners have excused.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Losses {
    /// `None` unless the branch is rewritten.
    pub rewrite: Option<Rewrite>,
    pub starting_points: Vec<StartingPoint>,
}

impl Losses {
    /// Finds the losses that one ledger shows. `unplaced` has the commits of tips that have no
    /// position, and `read` the acknowledgements that the walk reads.
    pub(crate) fn find(
        tally: &Tally,
        period: &Period,
        line: &Line,
        unplaced: &BTreeSet<Oid>,
        read: &[Signed<'_, Acknowledge>],
    ) -> Self {
        let tips: Vec<_> = unplaced
            .iter()
            .flat_map(|commit| tally.tips_at(period, *commit))
            .collect();
        let mut lost = tips.clone();
        let mut starting_points = Vec::new();
        for point in read.iter().filter(|it| it.statement.is_starting_point()) {
            let is_known = |tip: &Signed<'_, Tip>| tally.dag().precedes(tip.place, point.place);
            lost.retain(|tip| !is_known(tip));
            starting_points.push(StartingPoint {
                acknowledgement: describe(tally, *point),
                excused: describe_tips(tally, tips.iter().copied().filter(is_known)),
            });
        }
        let mut causes = Vec::new();
        if tally.are_from_least_quorum(lost.iter().copied()) {
            causes.push(RewriteCause::TipsLost);
        }
        if !line.has_start() && starting_points.is_empty() {
            causes.push(RewriteCause::StartLost);
        }
        let mut losses = Self {
            rewrite: None,
            starting_points,
        };
        if !causes.is_empty() {
            let lost_tips = describe_tips(tally, lost.into_iter());
            losses.rewrite = Some(Rewrite { causes, lost_tips });
        }
        losses
    }

    /// Adds a reason why the branch is rewritten, and the tips that show it.
    pub(crate) fn add_cause(&mut self, cause: RewriteCause, lost_tips: &[LostTip]) {
        let rewrite = self.rewrite.get_or_insert(Rewrite {
            causes: Vec::new(),
            lost_tips: Vec::new(),
        });
        rewrite.causes.push(cause);
        rewrite.lost_tips.extend_from_slice(lost_tips);
        rewrite.lost_tips.sort();
    }
}

fn describe_tips<'a>(tally: &Tally, tips: impl Iterator<Item = Signed<'a, Tip>>) -> Vec<LostTip> {
    let described = tips.map(|tip| LostTip {
        commit: tip.statement.commit,
        member: tip.member.clone(),
        entry: tally.dag().entry(tip.place.entry).id,
    });
    described.collect::<BTreeSet<_>>().into_iter().collect()
}
