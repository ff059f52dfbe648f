//! Automatic merges.

use std::time::Duration;

use git_quorum_forge::{CheckState, MergeMethod};

use super::plan::{Action, Candidate, Planning};
use super::scene::Scene;
use super::standing::Standing;
use super::untrusted;
use crate::backoff::time_between;
use crate::charter::wildcard;
use crate::client::Result;
use crate::client::changes::notices::needs_person;
use crate::id::EntryId;
use crate::ledger::Verdict;
use crate::repo::lock_command;
use crate::service::forge::requests::sighting::{Refusal, SightedRequest};

/// After how long the owner hears that the forge refuses a merge. A forge also refuses while it is
/// still looking for conflicts.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(300);

/// Returns whether the panel merges a request by itself.
pub(super) fn is_automatic(scene: &Scene<'_>, sighted: &SightedRequest, id: EntryId) -> bool {
    !sighted.request.is_draft && (scene.is_local_change(id) || matches_pattern(scene, sighted))
}

/// Returns whether a request is from a branch of this repository that `auto_merge` names. A `*`
/// stands for any text, even with slashes.
pub(super) fn matches_pattern(scene: &Scene<'_>, sighted: &SightedRequest) -> bool {
    let branch = sighted.request.branch.as_bytes();
    let matches = |pattern: &String| wildcard(pattern.as_bytes(), branch, |it| *it == b'*', u8::eq);
    !sighted.request.is_fork && scene.settings.auto_merge.iter().any(matches)
}

/// Plans the merges of the green candidates, the oldest request first.
pub(super) fn advance(planning: &mut Planning<'_>) {
    let scene = planning.scene;
    let candidates = std::mem::take(&mut planning.candidates);
    // Each merge puts all other heads behind again, so only one at a time is updated and tested.
    let mut is_one_updated = candidates.iter().any(|it| is_next(scene, it));
    for candidate in candidates.iter().filter(|it| it.standing.is_green()) {
        let sighted = candidate.sighted;
        let number = sighted.request.number;
        match may_merge(planning, candidate) {
            Ok(true) => {}
            Ok(false) => continue,
            Err(error) => {
                planning.plan.errors.push(error);
                continue;
            }
        }
        let is_behind = sighted.refusal == Some(Refusal::Behind) && candidate.base != scene.value;
        if is_behind && is_one_updated {
            continue;
        }
        if let Some(Refusal::Because { message, since }) = &sighted.refusal
            && time_between(*since, scene.now) >= REFUSAL_TIMEOUT
        {
            let why = format!("the forge does not merge it: {message}");
            planning.leave_to_owner(candidate.id, &untrusted::title(&why));
        }
        match method(scene, candidate) {
            Some(method) => planning.plan.actions.push(Action::Merge {
                number,
                head: sighted.head,
                method,
                state: (scene.value, sighted.request.updated.clone()),
            }),
            None => planning.leave_to_owner(candidate.id, "the forge allows no way to merge it"),
        }
        // The merge stays in the plan, so its pauses grow if the forge refuses the update too.
        if is_behind {
            let update = Action::Update(number, sighted.head);
            planning.plan.actions.push(update);
            is_one_updated = true;
        }
    }
}

/// Returns whether a clearance is up to date, and will be merged without anybody's help.
fn is_next(scene: &Scene<'_>, candidate: &Candidate<'_>) -> bool {
    let is_under_way = matches!(
        candidate.standing,
        Standing::WaitsForCi(_) | Standing::Deciding | Standing::Cleared { .. }
    );
    is_under_way
        && candidate.base == scene.value
        && candidate.sighted.refusal.is_none()
        && scene.tally.is_decided(candidate.id)
        && needs_person(scene.tally, candidate.id).is_none()
}

/// Returns whether nothing but the forge can keep a green candidate from being merged.
fn may_merge(planning: &mut Planning<'_>, candidate: &Candidate<'_>) -> Result<bool> {
    let scene = planning.scene;
    let id = candidate.id;
    let ci = scene.sighting.ci.get(&candidate.sighted.head);
    let posted = ci.and_then(|it| it.status.as_ref());
    if posted.is_none_or(|it| it.state != CheckState::Success) || scene.history.pauses_merges()? {
        return Ok(false);
    }
    if scene.history.merged_onto(id, scene.value)?.is_none() {
        let branch = scene.period.name.short();
        let why = format!("it conflicts with {branch}, so its author must update it");
        planning.leave_to_owner(id, &why);
        return Ok(false);
    }
    let head = candidate.sighted.head;
    if let Some(path) = scene
        .history
        .diverged_lock_files(candidate.base, head)?
        .first()
    {
        let branch = scene.period.name.short();
        let command = lock_command(path.as_bytes()).unwrap_or_default();
        let why = format!(
            "{branch} has changed a lock file too, so its author must merge {branch} and run `{command}`"
        );
        planning.leave_to_owner(id, &why);
        return Ok(false);
    }
    let mut opinions = scene.tally.opinions(id).into_iter();
    let is_approved_by_owner =
        opinions.any(|it| it.verdict == Verdict::Approve && scene.charter.may_override(&it.member));
    if !scene.is_local_change(id) && !is_approved_by_owner && scene.history.adds_packages(id)? {
        planning.leave_to_owner(id, "it adds packages to a lock file");
        return Ok(false);
    }
    Ok(true)
}

fn method(scene: &Scene<'_>, candidate: &Candidate<'_>) -> Option<MergeMethod> {
    let allowed = scene.sighting.merge_methods.iter().copied();
    let mut methods = scene.settings.merge_method.into_iter().chain(allowed);
    // A fast-forward to a merge commit would take earlier merges off the first-parent line.
    methods.find(|it| *it != MergeMethod::FastForward || !candidate.brings_merge)
}
