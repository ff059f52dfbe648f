//! How many panels signed the decisions of a report (`ledger-spec/records.md`, section 2).

use std::collections::BTreeSet;

use git_quorum_core::consensus::Tally;
use schemars::JsonSchema;
use serde::Serialize;

use super::model::ListedDecision;
use crate::evidence::records::testimony::Testimony;

/// What the reviews of voters say about the machines that hold their keys. Under an approval rule,
/// its holders take the place of the voters.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct PanelCounts {
    /// The most panels that signed reviews for one decision. It is 0 if no review names a panel.
    pub most: usize,
    /// How many listed decisions a voter has reviewed.
    pub decisions: usize,
    /// For how many of them one panel held the keys of all voters.
    pub all_keys: usize,
    /// For how many others one panel held the keys of a quorum.
    pub quorum_of_keys: usize,
    /// For how many no review names a panel.
    pub unknown: usize,
}

impl PanelCounts {
    pub(super) fn of(tally: &Tally, rows: &[ListedDecision]) -> Self {
        let mut counts = Self::default();
        for facts in rows.iter().map(|row| &row.facts) {
            let Some(testimony) = Testimony::of(tally, facts) else {
                continue;
            };
            let threshold = testimony.threshold;
            let holders = BTreeSet::from_iter(threshold.holders().map(|it| &it.name));
            if facts
                .reviews
                .iter()
                .all(|it| !holders.contains(&it.member.name))
            {
                continue;
            }
            let panels = testimony.panels();
            counts.decisions += 1;
            counts.most = counts.most.max(panels.len());
            if panels.is_empty() {
                counts.unknown += 1;
            } else if panels.iter().any(|it| it.is_superset(&holders)) {
                counts.all_keys += 1;
            } else if panels
                .iter()
                .any(|it| threshold.is_met_by(it.iter().copied()))
            {
                counts.quorum_of_keys += 1;
            }
        }
        counts
    }
}
