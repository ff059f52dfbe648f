//! Automatic merges.

use std::time::Duration;

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_forge::{Answer, MergeMethod};
use git_quorum_repository::backoff::time_between;
use git_quorum_repository::repo::lock_command;
use git_quorum_team::Result;
use git_quorum_team::changes::versions::inherited::last_without_history;
use git_quorum_team::changes::versions::notices::needs_person;

use super::input::Input;
use super::people::People;
use super::plan::{Action, Candidate, Planning};
use super::{status, untrusted};
use crate::service::forge::requests::view::{Refusal, SeenCi, SeenRequest};
use crate::service::forge::requests::waits::Awaited;
use crate::service::state::request::{HeadState, NotMerged};

/// After how long the owner hears that the forge refuses a merge. A forge also refuses while it is
/// still looking for conflicts.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(300);

/// Returns whether the panel merges a request by itself.
pub(super) fn is_automatic(input: &Input<'_>, seen: &SeenRequest, id: EntryId) -> bool {
    !seen.request.is_draft && (input.is_local_change(id) || input.merges(seen))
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
        let Some(people) = People::of(input, seen, candidate.id) else {
            continue;
        };
        match obstacle(people, candidate) {
            Ok(None) if input.view.ci.get(&seen.head).is_some_and(SeenCi::is_green) => {}
            Ok(None) => continue,
            Ok(Some(NotMerged::Paused)) if input.has_peers() => {
                // Nobody is called only because the machines see a merge at different times.
                let may_pass = planning.keep_waiting(
                    Awaited::Record(input.value),
                    input.settings.wait_for_machine(),
                );
                if !may_pass {
                    hold(planning, candidate, NotMerged::Paused);
                }
                continue;
            }
            Ok(Some(why)) => {
                hold(planning, candidate, why);
                continue;
            }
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
            let message = untrusted::evidence(message);
            hold(planning, candidate, NotMerged::Refused { message });
        }
        match method(input, candidate) {
            Some(method) => planning.plan.actions.push(Action::Merge {
                number,
                head: seen.head,
                method,
                state: (input.value, seen.request.updated.clone()),
            }),
            None => {
                let message = "it allows no way to merge this head".to_owned();
                hold(planning, candidate, NotMerged::Refused { message });
            }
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
        HeadState::WaitsForCi { hold: None, .. } | HeadState::Deciding | HeadState::Cleared { .. }
    );
    is_under_way
        && candidate.base == input.value
        && candidate.seen.refusal.is_none()
        && input.view.ci.contains_key(&candidate.seen.head)
        && input.tally.is_decided(candidate.id)
        && needs_person(input.tally, candidate.id).is_none()
        && People::of(input, candidate.seen, candidate.id)
            .is_some_and(|it| persons_obstacle(it).is_none())
}

/// Returns what keeps a green candidate from being merged, apart from the forge.
fn obstacle(people: People<'_>, candidate: &Candidate<'_>) -> Result<Option<NotMerged>> {
    let People {
        input, seen, id, ..
    } = people;
    if let Some(why) = persons_obstacle(people) {
        return Ok(Some(why));
    }
    if input.history.pauses_merges()? {
        return Ok(Some(NotMerged::Paused));
    }
    if input.history.merged_onto(id, input.value)?.is_none() {
        return Ok(Some(NotMerged::Conflict));
    }
    if let Some(path) = input
        .history
        .unsafe_merges(candidate.base, seen.head)?
        .first()
    {
        let command = lock_command(path.as_bytes()).map(str::to_owned);
        let path = untrusted::title(path);
        return Ok(Some(match command {
            Some(command) => NotMerged::LockFileBehind { path, command },
            None => NotMerged::GitConflict { path },
        }));
    }
    let mut opinions = input.tally.opinions(id).into_iter();
    let is_approved_by_owner =
        opinions.any(|it| it.verdict == Verdict::Approve && input.charter.may_override(&it.member));
    if !is_approved_by_owner && Some(seen.request.number) <= last_without_history(input.tally) {
        return Ok(Some(NotMerged::LostHistory));
    }
    if !input.is_local_change(id) && !is_approved_by_owner && input.history.adds_packages(id)? {
        return Ok(Some(NotMerged::NewPackages));
    }
    Ok(None)
}

/// See `ledger-spec/request-page.md`, "Automatic merges".
fn persons_obstacle(people: People<'_>) -> Option<NotMerged> {
    if let Some(account) = people.conversation.objector() {
        let by = untrusted::title(&account.login);
        return Some(NotMerged::ChangesRequested { by });
    }
    if people.input.is_local_change(people.id)
        || people.approvals().any(|it| it.may_write == Answer::Yes)
    {
        return None;
    }
    if let Some(account) = people.pusher(|it| it.id != people.seen.request.author.id) {
        let by = untrusted::title(&account.login);
        return Some(NotMerged::ForeignPush { by });
    }
    // The record of an old branch may not reach back to its start.
    let has_hole = people
        .conversation
        .pushes
        .iter()
        .skip(1)
        .any(|it| it.by.is_none());
    (has_hole || people.lacks_last_push()).then_some(NotMerged::UnrecordedPush)
}

/// Notes why a candidate is not merged. Clones learn of it only through a notice in the ledger.
fn hold(planning: &mut Planning<'_>, candidate: &Candidate<'_>, why: NotMerged) {
    let branch = planning.input.period.name.short();
    let notice = match &why {
        NotMerged::Conflict | NotMerged::GitConflict { .. } => Some(format!(
            "it conflicts with {branch}, so its author must update it"
        )),
        NotMerged::LockFileBehind { command, .. } => Some(format!(
            "{branch} has changed a lock file too, so its author must merge {branch} and run \
             `{command}`"
        )),
        NotMerged::LostHistory => Some("its reviews in the earlier ledger are lost".to_owned()),
        NotMerged::NewPackages => Some("it adds packages to a lock file".to_owned()),
        NotMerged::Refused { message } => Some(format!("the forge does not merge it: {message}")),
        // Its author waits in a clone, and does not see the page.
        NotMerged::ChangesRequested { by } if planning.input.is_local_change(candidate.id) => {
            Some(format!("{by} has requested changes on the forge"))
        }
        NotMerged::ChangesRequested { .. }
        | NotMerged::ForeignPush { .. }
        | NotMerged::UnrecordedPush
        | NotMerged::Paused => None,
    };
    if let Some(notice) = notice {
        planning.leave_to_owner(candidate.id, &notice);
    }
    let mut requests = planning.plan.open.iter_mut();
    if let Some(request) = requests.find(|it| it.number == candidate.seen.request.number) {
        request.not_merged = Some(why);
    }
}

fn method(input: &Input<'_>, candidate: &Candidate<'_>) -> Option<MergeMethod> {
    let allowed = input.view.merge_methods.iter().copied();
    let mut methods = input.settings.merge_method.into_iter().chain(allowed);
    methods.find(|it| status::unprovable(*it, &candidate.facts).is_none())
}
