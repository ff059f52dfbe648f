//! Automatic merges.

use std::time::Duration;

use git_quorum_forge::MergeMethod;

use super::input::Input;
use super::plan::{Action, Candidate, Planning};
use super::untrusted;
use crate::backoff::time_between;
use crate::charter::wildcard;
use crate::client::Result;
use crate::client::changes::notices::needs_person;
use crate::id::EntryId;
use crate::ledger::Verdict;
use crate::repo::lock_command;
use crate::service::forge::requests::view::{Refusal, SeenCi, SeenRequest};
use crate::service::state::request::HeadState;

/// After how long the owner hears that the forge refuses a merge. A forge also refuses while it is
/// still looking for conflicts.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(300);

/// Returns whether the panel merges a request by itself.
pub(super) fn is_automatic(input: &Input<'_>, seen: &SeenRequest, id: EntryId) -> bool {
    !seen.request.is_draft && (input.is_local_change(id) || matches_pattern(input, seen))
}

/// Returns whether a request is from a branch of this repository that `auto_merge` names. A `*`
/// stands for any text, even with slashes.
pub(super) fn matches_pattern(input: &Input<'_>, seen: &SeenRequest) -> bool {
    let branch = seen.request.branch.as_bytes();
    let matches = |pattern: &String| wildcard(pattern.as_bytes(), branch, |it| *it == b'*', u8::eq);
    !seen.request.is_fork && input.settings.auto_merge.iter().any(matches)
}

/// Plans the merges of the green candidates, the oldest request first.
pub(super) fn advance(planning: &mut Planning<'_>) {
    let input = planning.input;
    let candidates = std::mem::take(&mut planning.candidates);
    // Each merge puts all other heads behind again, so only one at a time is updated and tested.
    let mut is_one_updated = candidates.iter().any(|it| is_next(input, it));
    for candidate in candidates.iter().filter(|it| it.state.is_green()) {
        let seen = candidate.seen;
        let number = seen.request.number;
        match may_merge(planning, candidate) {
            Ok(true) => {}
            Ok(false) => continue,
            Err(error) => {
                planning.plan.errors.push(error);
                continue;
            }
        }
        let is_behind = seen.refusal == Some(Refusal::Behind) && candidate.base != input.value;
        if is_behind && is_one_updated {
            continue;
        }
        if let Some(Refusal::Because { message, since }) = &seen.refusal
            && time_between(*since, input.now) >= REFUSAL_TIMEOUT
        {
            let why = format!("the forge does not merge it: {message}");
            planning.leave_to_owner(candidate.id, &untrusted::title(&why));
        }
        match method(input, candidate) {
            Some(method) => planning.plan.actions.push(Action::Merge {
                number,
                head: seen.head,
                method,
                state: (input.value, seen.request.updated.clone()),
            }),
            None => planning.leave_to_owner(candidate.id, "the forge allows no way to merge it"),
        }
        // The merge stays in the plan, so its pauses grow if the forge refuses the update too.
        if is_behind {
            let update = Action::Update(number, seen.head);
            planning.plan.actions.push(update);
            is_one_updated = true;
        }
    }
}

/// Returns whether a clearance is up to date, and will be merged without anybody's help.
fn is_next(input: &Input<'_>, candidate: &Candidate<'_>) -> bool {
    let is_under_way = matches!(
        candidate.state,
        HeadState::WaitsForCi { .. } | HeadState::Deciding | HeadState::Cleared { .. }
    );
    is_under_way
        && candidate.base == input.value
        && candidate.seen.refusal.is_none()
        && input.tally.is_decided(candidate.id)
        && needs_person(input.tally, candidate.id).is_none()
}

/// Returns whether nothing but the forge can keep a green candidate from being merged.
fn may_merge(planning: &mut Planning<'_>, candidate: &Candidate<'_>) -> Result<bool> {
    let input = planning.input;
    let id = candidate.id;
    let ci = input.view.ci.get(&candidate.seen.head);
    if !ci.is_some_and(SeenCi::is_green) || input.history.pauses_merges()? {
        return Ok(false);
    }
    if input.history.merged_onto(id, input.value)?.is_none() {
        let branch = input.period.name.short();
        let why = format!("it conflicts with {branch}, so its author must update it");
        planning.leave_to_owner(id, &why);
        return Ok(false);
    }
    let head = candidate.seen.head;
    if let Some(path) = input
        .history
        .diverged_lock_files(candidate.base, head)?
        .first()
    {
        let branch = input.period.name.short();
        let command = lock_command(path.as_bytes()).unwrap_or_default();
        let why = format!(
            "{branch} has changed a lock file too, so its author must merge {branch} and run `{command}`"
        );
        planning.leave_to_owner(id, &why);
        return Ok(false);
    }
    let mut opinions = input.tally.opinions(id).into_iter();
    let is_approved_by_owner =
        opinions.any(|it| it.verdict == Verdict::Approve && input.charter.may_override(&it.member));
    if !input.is_local_change(id) && !is_approved_by_owner && input.history.adds_packages(id)? {
        planning.leave_to_owner(id, "it adds packages to a lock file");
        return Ok(false);
    }
    Ok(true)
}

fn method(input: &Input<'_>, candidate: &Candidate<'_>) -> Option<MergeMethod> {
    let allowed = input.view.merge_methods.iter().copied();
    let mut methods = input.settings.merge_method.into_iter().chain(allowed);
    // A fast-forward to a merge commit would take earlier merges off the first-parent line.
    methods.find(|it| *it != MergeMethod::FastForward || !candidate.brings_merge)
}
