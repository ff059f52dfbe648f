//! Requests on top of other requests (`ledger-spec/pull-requests.md`, "Several branches").

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;
use git_quorum_forge::{CheckState, Status};

use super::input::Input;
use super::plan::{Action, Planning};
use crate::service::forge::requests::settings::STATUS;
use crate::service::forge::requests::view::SeenRequest;

/// Says on each stacked head why it has no review, unless it has a status already.
pub(super) fn post_all(planning: &mut Planning<'_>) {
    let input = planning.input;
    for head in stacked_heads(input) {
        if planning.heads.contains_key(&head) {
            continue;
        }
        planning.plan.commits.insert(head);
        if input
            .view
            .ci
            .get(&head)
            .is_some_and(|it| it.status.is_none())
        {
            let status = Status {
                context: STATUS.to_owned(),
                state: CheckState::Pending,
                description: "The review begins when this request targets a protected branch."
                    .to_owned(),
                url: None,
            };
            planning.plan.actions.push(Action::SetStatus(head, status));
        }
    }
}

/// Returns the heads of the requests that reach a protected branch only through other requests.
fn stacked_heads(input: &Input<'_>) -> BTreeSet<Oid> {
    let mut lower = Vec::new();
    let mut by_target: BTreeMap<&str, Vec<&SeenRequest>> = BTreeMap::new();
    for seen in input.view.requests.values() {
        if !seen.is_open() || seen.request.is_fork {
            continue;
        }
        if input.protects(&seen.request.target) {
            lower.push(seen);
        } else {
            by_target
                .entry(&seen.request.target)
                .or_default()
                .push(seen);
        }
    }
    let mut heads = BTreeSet::new();
    while let Some(seen) = lower.pop() {
        let above = by_target
            .remove(seen.request.branch.as_str())
            .unwrap_or_default();
        heads.extend(above.iter().map(|it| it.head));
        lower.extend(above);
    }
    heads
}
