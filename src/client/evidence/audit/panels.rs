//! How many panels signed the decisions of a report (`ledger-spec/records.md`, section 2).

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use super::report::DecisionRow;
use crate::audit::provenance::panel_of;
use crate::consensus::Tally;

/// What the reviews of voters say about the machines that hold their keys.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub(crate) struct PanelCounts {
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
    pub(super) fn of(tally: &Tally, rows: &[DecisionRow]) -> Self {
        let mut counts = Self::default();
        for dossier in rows.iter().map(|row| &row.dossier) {
            let decision = dossier.decision.as_ref();
            let Some(node) = decision.and_then(|it| tally.dag().charter(it.charter)) else {
                continue;
            };
            let voters = BTreeSet::from_iter(node.charter.voters().map(|it| it.name.as_str()));
            let mut reviews = Vec::from_iter(&dossier.reviews);
            reviews.retain(|it| voters.contains(it.member.name.as_str()));
            if reviews.is_empty() {
                continue;
            }
            let panels = distinct(reviews.iter().filter_map(|it| panel_of(&it.evidence)));
            counts.decisions += 1;
            counts.most = counts.most.max(panels.len());
            match panels
                .iter()
                .map(|it| it.intersection(&voters).count())
                .max()
            {
                None => counts.unknown += 1,
                Some(keys) if keys == voters.len() => counts.all_keys += 1,
                Some(keys) if keys >= node.charter.threshold().q => counts.quorum_of_keys += 1,
                Some(_) => {}
            }
        }
        counts
    }
}

/// Joins the lists of members that share a name.
fn distinct<'a>(lists: impl Iterator<Item = BTreeSet<&'a str>>) -> Vec<BTreeSet<&'a str>> {
    let mut panels: Vec<BTreeSet<&str>> = Vec::new();
    for mut members in lists {
        let (others, same): (Vec<_>, Vec<_>) =
            panels.into_iter().partition(|it| it.is_disjoint(&members));
        members.extend(same.into_iter().flatten());
        panels = others;
        panels.push(members);
    }
    panels
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn panels_that_share_a_key_are_one() {
        let count = |lists: &[&str]| distinct(lists.iter().map(|it| it.split(' ').collect())).len();
        assert_eq!(count(&["a b", "a b", "a b c"]), 1);
        assert_eq!(count(&["a b", "c d"]), 2);
        assert_eq!(count(&["a b", "c d", "b c"]), 1);
    }
}
