//! The notice about a reviewer that the owner sets aside again and again. One reviewer can get no
//! change in, but its objection holds each change until she acts.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Verdict};

use crate::changes::discussion::comments::statements_of_owners;
use crate::changes::discussion::finding_state::Mark;
use crate::changes::versions::replacements::replaced_changes;
use crate::changes::versions::request_versions::reviews_of_version;

/// On how many changes the owner sets a reviewer aside before she is offered to pause it.
const CHANGES: usize = 3;

/// Returns the reviewers that the owner may want to pause, each with the reason and the cost.
pub(super) fn lone_objectors<'a>(
    tally: &'a Tally,
    charter: &Charter,
    paused: &BTreeSet<MemberName>,
) -> BTreeMap<&'a MemberName, String> {
    let mut changes: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for (_, statement) in statements_of_owners(tally, charter) {
        if sets_aside(statement)
            && let Some(id) = statement.proposal().map(|it| tally.first_version(it))
            && let Some(reviewer) = only_objector(tally, charter, id)
            && !paused.contains(reviewer)
        {
            let oldest = replaced_changes(tally, id).last().unwrap_or(id);
            changes.entry(reviewer).or_default().insert(oldest);
        }
    }
    let threshold = charter.threshold();
    let others = threshold.n.saturating_sub(paused.len() + 1);
    let cost = if others < threshold.q {
        "too few are left for a quorum, so every change comes to you".to_owned()
    } else {
        format!("each change needs {} of the other {others}", threshold.q)
    };
    let mut reasons = BTreeMap::new();
    for (reviewer, ids) in changes {
        if ids.len() >= CHANGES && others > 0 {
            let reason = format!(
                "you have set it aside on {} changes, and it can hold each further one\n\
                 If you pause it, you lose what only it would find, and {cost}.",
                ids.len()
            );
            reasons.insert(reviewer, reason);
        }
    }
    reasons
}

fn sets_aside(statement: &Statement) -> bool {
    let dismisses = |text: &str| {
        text.lines()
            .filter_map(Mark::parse)
            .any(|(mark, ..)| mark == Mark::Dismiss)
    };
    match statement {
        Statement::Comment(comment) => dismisses(&comment.text),
        Statement::Review(review) => dismisses(&review.text),
        other => matches!(other, Statement::Override(_) | Statement::Overrule(_)),
    }
}

/// Returns the voter that has rejected the last reviewed version of a change, if no other one has.
fn only_objector<'a>(tally: &'a Tally, charter: &Charter, id: EntryId) -> Option<&'a MemberName> {
    for version in [id].into_iter().chain(replaced_changes(tally, id)) {
        let mut reviews = reviews_of_version(tally, version);
        reviews.retain(|it| charter.votes(&it.entry.member));
        if !reviews.is_empty() {
            reviews.retain(|it| it.review.verdict == Verdict::Reject);
            let first = &reviews.first()?.entry.member;
            return reviews
                .iter()
                .all(|it| it.entry.member == *first)
                .then_some(first);
        }
    }
    None
}
