//! The gate in `pre-receive` alone (`ledger-spec/single-hook.md`), for servers whose `proc-receive`
//! belongs to a forge.
//!
//! Git moves the refs afterwards, without the gate's lock, and may move only some of them. So each
//! allowed move must be safe without the others.

use std::collections::BTreeSet;

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{LaneRef, LedgerRefs};
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::Trust;

use super::checked_proposals::CheckedProposals;
use super::clone::{NewValue, Update, leaves_as_is};
use super::commands::{Push, PushedRef};
use super::judge::{check_current, judge};
use super::messages;
use super::names::{is_ledger_name, is_protected};
use super::plan::plan_updates;
use super::purge::explain_purges;
use super::push::{ServerRepository, check_objects_before_lock};
use super::refusal::{Refusal, RefusalCode, unreadable};
use super::ruling::Ruling;
use super::scene::Scene;
use super::server_state::{ServerState, check_usable, links_among};

/// Judges a push. Returns messages for the pusher if any ref is refused.
pub fn judge_push(
    server: &ServerRepository,
    ledger: EntryId,
    push: &Push,
) -> Result<(), Vec<String>> {
    let repo = open(server).map_err(explain)?;
    all_or_nothing(push, &rulings(&repo, ledger, push).map_err(explain)?)
}

/// Judges the protected refs of a transaction that Git has prepared. A forge deletes and renames
/// branches without a push.
pub fn judge_transaction(
    server: &ServerRepository,
    ledger: EntryId,
    updates: &[Update],
) -> Result<(), Vec<String>> {
    let outside_ledger: Vec<_> = updates
        .iter()
        .filter(|update| update.name.starts_with("refs/") && !is_ledger_name(&update.name))
        .collect();
    if outside_ledger.is_empty() {
        return Ok(());
    }
    let repo = open(server).map_err(explain)?;
    let push = as_push(&repo, &outside_ledger).map_err(explain)?;
    if push.refs.is_empty() {
        return Ok(());
    }
    let judged = with_scene(&repo, ledger, &push, protected_rulings).map_err(explain)?;
    all_or_nothing(&push, &judged)
}

pub(super) fn open(server: &ServerRepository) -> Result<Repo, Refusal> {
    let repo = Repo::open_in_hook(&server.git_dir).map_err(unreadable)?;
    check_usable(&repo, server.namespace.as_deref())?;
    Ok(repo)
}

/// Returns a ruling on each ref of a push.
pub(super) fn rulings(repo: &Repo, ledger: EntryId, push: &Push) -> Result<Vec<Ruling>, Refusal> {
    let mut rulings = with_scene(repo, ledger, push, separate_rulings)?;
    explain_purges(repo, &push.refs, &mut rulings);
    let refs = LedgerRefs::of(ledger);
    let adds_to_ledger = |pushed: &PushedRef| {
        // A `kept/` ref rests on decisions, as a protected ref does.
        let is_kept = matches!(refs.read(&pushed.name), Some(LaneRef::Kept(_)));
        is_ledger_name(&pushed.name) && pushed.new.is_some() && !is_kept
    };
    if rulings.iter().any(Ruling::is_refusal) || !push.refs.iter().any(adds_to_ledger) {
        return Ok(rulings);
    }
    // The entries of this push may never arrive. So the other refs are judged again without them.
    let judged = push.refs.iter().cloned().zip(&mut rulings);
    let (dependent, their_rulings): (Vec<_>, Vec<_>) = judged
        .filter(|(pushed, ruling)| **ruling == Ruling::Allow && !adds_to_ledger(pushed))
        .unzip();
    if dependent.is_empty() {
        return Ok(rulings);
    }
    let alone = with_scene(repo, ledger, &Push::new(dependent, false), separate_rulings)?;
    for (ruling, without_entries) in their_rulings.into_iter().zip(alone) {
        if without_entries.is_refusal() {
            *ruling = Ruling::Refuse(entries_first());
        }
    }
    Ok(rulings)
}

/// Reads what a push is judged by, and applies `rules` to it.
fn with_scene(
    repo: &Repo,
    ledger: EntryId,
    push: &Push,
    rules: fn(&Scene<'_>) -> Vec<Ruling>,
) -> Result<Vec<Ruling>, Refusal> {
    let links = links_among(repo, push)?;
    let Some(state) = ServerState::read(repo, ledger, push, &links, Trust::Cache)? else {
        let reason = format!("this server lacks the genesis of ledger {}", ledger.short());
        return Err(Refusal::unavailable(reason, "a member must push it").then("git quorum sync"));
    };
    let mut checked = CheckedProposals::default();
    check_objects_before_lock(repo, &state, &mut checked);
    let rulings = rules(&state.scene(&checked));
    if !rulings.iter().any(Ruling::is_refusal) {
        state.save_cache();
    }
    Ok(rulings)
}

/// Applies the gate's rules to each ref by itself. Allows the deletions that a gate with
/// `proc-receive` would make.
fn separate_rulings(scene: &Scene<'_>) -> Vec<Ruling> {
    let deletions = plan_updates(scene, &[], false).edits;
    let spent: BTreeSet<_> = deletions.iter().map(|edit| &edit.name).collect();
    let mut rulings = judge(scene).rulings;
    for (pushed, ruling) in scene.pushed.iter().zip(&mut rulings) {
        let is_allowed = match &*ruling {
            Ruling::Allow => true,
            Ruling::FallThrough => false,
            Ruling::Refuse(refusal) => match refusal.code {
                RefusalCode::OtherRefRefused => true,
                RefusalCode::Immutable => pushed.new.is_none() && spent.contains(&pushed.name),
                _ => false,
            },
        };
        if is_allowed {
            *ruling = check_compared(scene, pushed).map_or_else(Ruling::Refuse, |()| Ruling::Allow);
        }
    }
    rulings
}

/// Refuses unless Git will compare the ref with the value that was judged. That comparison takes
/// the place of the lock: a command that changes nothing now could otherwise undo another push.
fn check_compared(scene: &Scene<'_>, pushed: &PushedRef) -> Result<(), Refusal> {
    // `charter upgrade` deletes a nonexistent lane, to find out whether the gate knows a version.
    let owner = scene.refs.owner(&pushed.name);
    let is_probe = scene.refs.is_after_upgrade(&pushed.name)
        && owner.is_some_and(|owner| owner.as_str() == "upgrade-probe");
    if pushed.old.is_none() && pushed.new.is_none() && !is_probe {
        let reason = "the push deletes a ref without naming its value";
        return Err(Refusal::stale(reason));
    }
    check_current(scene, pushed)
}

/// Applies the gate's rules to protected refs only.
fn protected_rulings(scene: &Scene<'_>) -> Vec<Ruling> {
    let mut rulings = judge(scene).rulings;
    for (pushed, ruling) in scene.pushed.iter().zip(&mut rulings) {
        if let Some(charter) = scene.charter_in_force()
            && !is_protected(charter, &pushed.name)
        {
            *ruling = Ruling::FallThrough;
        }
    }
    rulings
}

/// Returns the push that would have the effect of these updates.
fn as_push(repo: &Repo, updates: &[&Update]) -> Result<Push, Refusal> {
    let names: Vec<_> = updates.iter().map(|update| update.name.as_str()).collect();
    // Packing names every ref, and a command line has a limit.
    let asked = if names.len() == 1 {
        names.as_slice()
    } else {
        &[]
    };
    let values = repo.list(asked).map_err(unreadable)?;
    let mut moves = Vec::new();
    for update in updates {
        let old = values.get(&update.name).copied();
        if leaves_as_is(repo, update, old)? {
            continue;
        }
        let new = match update.new {
            NewValue::Object(oid) => Some(oid),
            NewValue::Nothing => None,
            // No decision leads to this value, so no protected ref becomes symbolic.
            NewValue::Symbolic => Some(repo.object_format().zero()),
        };
        let name = update.name.clone();
        moves.push(PushedRef { name, old, new });
    }
    Ok(Push::new(moves, true))
}

fn entries_first() -> Refusal {
    let reason =
        "only the entries of this push allow the move, and this server must hold them first";
    Refusal::new(
        RefusalCode::EntriesFirst,
        reason,
        "push the entries, then the ref",
    )
    .then("git quorum land")
}

fn all_or_nothing(push: &Push, rulings: &[Ruling]) -> Result<(), Vec<String>> {
    if !rulings.iter().any(Ruling::is_refusal) {
        return Ok(());
    }
    let mut texts = messages::refusals(push, rulings);
    if rulings.contains(&Ruling::FallThrough) {
        texts.push("no ref has moved; push the other refs by themselves".to_owned());
    }
    Err(texts)
}

fn explain(refusal: Refusal) -> Vec<String> {
    vec![messages::whole_push(&refusal)]
}
