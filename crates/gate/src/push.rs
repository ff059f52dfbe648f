//! Receives a push on a server: judges it under the gate's lock, and moves what may move.
//!
//! Refuses whatever cannot be read or checked. Knows nothing of the conversation with Git.

use std::path::PathBuf;

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::LedgerRefs;
use git_quorum_repository::failpoint;
use git_quorum_repository::repo::{RefEdit, RefError, Repo};
use git_quorum_repository::store::Trust;
use git_quorum_repository::wording::with_commas;

use super::checked_proposals::{CheckFailure, CheckedProposals};
use super::commands::Push;
use super::handover::{HandOver, Outcome};
use super::judge::{Judgement, check_current, judge};
use super::links::Links;
use super::lock::GateLock;
use super::messages;
use super::no_genesis::judge_without_genesis;
use super::ordinary;
use super::plan::{UpdatePlan, plan_updates};
use super::proc_receive::{ReceiveReport, RefReport};
use super::refusal::{Refusal, RefusalCode, unreadable};
use super::ruling::{Ruling, refuse_all_if_any, refuse_allowed};
use super::scene::{Scene, short_value};
use super::server_state::{
    ServerState, check_repository, ever_had_genesis, links_among, with_guarded_links,
};
use super::settings::{AUTO_LAND_KEY, FOUNDED_KEY};

/// The repository that Git runs a server hook in.
#[derive(Debug, Clone)]
pub struct ServerRepository {
    /// The git directory.
    pub git_dir: PathBuf,
    /// The value of `GIT_NAMESPACE`, if it is set. The gate refuses pushes into a namespace.
    pub namespace: Option<String>,
    /// The process that receives the push. Both hooks of a push have the same one. With `None`,
    /// `proc-receive` judges the push without what `pre-receive` found out.
    pub receiver: Option<u32>,
}

/// How often a push is judged again because other pushes moved the ledger in the meantime.
const ATTEMPTS: u32 = 5;

/// The largest amount of entries by other pushes that is judged under the lock, in bytes. The limit
/// doubles with each further attempt.
///
/// A megabyte is about a thousand entries. Honest members sign fewer while a push is judged.
const MAX_BYTES_UNDER_LOCK: usize = if cfg!(debug_assertions) {
    1 << 16
} else {
    1 << 20
};

/// Judges a push, moves what the gate moves, and reports what happened to each ref.
pub fn receive(server: &ServerRepository, push: &Push) -> ReceiveReport {
    try_receive(server, push).unwrap_or_else(|refusal| refuse_all(push, &refusal))
}
/// Ends a push as `pre-receive` foresaw it.
///
/// Returns `None` if something that the outcome depends on has changed since, or if another push
/// holds the lock and is about to change it. Then nothing has moved.
fn end_as_foreseen(
    repo: &Repo,
    ledger: EntryId,
    push: &Push,
    links: &Links,
    foreseen: &Outcome,
) -> Option<ReceiveReport> {
    let refs = LedgerRefs::of(ledger);
    let Some(moves) = &foreseen.moves else {
        if !still_holds(repo, &refs, links, foreseen) {
            return None;
        }
        let rulings = vec![Ruling::FallThrough; push.refs.len()];
        return Some(report(push, &rulings, Vec::new()));
    };
    failpoint::point("gate.unlocked");
    let _lock = GateLock::take_if_free(repo)?;
    failpoint::point("gate.locked");
    if !still_holds(repo, &refs, links, foreseen) {
        return None;
    }
    failpoint::point("gate.judged");
    failpoint::point("gate.marked");
    // The caller then judges the push again, and reports a failure that lasts.
    transact(repo, &moves.edits).ok()?;
    let rulings = vec![Ruling::Allow; push.refs.len()];
    Some(ReceiveReport {
        landed: moves.landed.clone(),
        ..report(push, &rulings, moves.messages.clone())
    })
}

/// Reads again everything on the server that can change and that an outcome depends on. Returns
/// whether all of it is the same.
fn still_holds(repo: &Repo, refs: &LedgerRefs, links: &Links, foreseen: &Outcome) -> bool {
    let patterns = foreseen.protected.iter().map(|text| text.parse());
    let Ok(protected) = patterns.collect::<Result<Vec<_>, _>>() else {
        return false;
    };
    let links = with_guarded_links(repo, refs, &protected, links.clone());
    let are_links_the_same = links.is_ok_and(|links| links == foreseen.links);
    are_links_the_same
        && foreseen
            .refs
            .read_again(repo)
            .is_ok_and(|refs| refs == foreseen.refs)
}

fn try_receive(server: &ServerRepository, push: &Push) -> Result<ReceiveReport, Refusal> {
    let handed = server
        .receiver
        .and_then(|receiver| HandOver::take(&server.git_dir, receiver, push));
    let (opened, foreseen) = match handed {
        Some(HandOver {
            repository,
            outcome,
        }) => (Repo::reopen(repository, &server.git_dir), outcome),
        None => (None, None),
    };
    let repo = &match opened {
        Some(repo) => repo,
        None => Repo::open_in_hook(&server.git_dir).map_err(unreadable)?,
    };
    let ledger = check_repository(repo, server.namespace.as_deref())?;
    let links = links_among(repo, push)?;
    if let Some(foreseen) = foreseen
        && let Some(report) = end_as_foreseen(repo, ledger, push, &links, &foreseen)
    {
        return Ok(report);
    }
    let mut checked = CheckedProposals::default();
    for attempt in 0..ATTEMPTS {
        // The slow work happens before the lock: signatures are verified, and proposals are
        // compared with their objects. Otherwise one member could make all others wait, with a
        // long lane, or with trees that take long to walk.
        let before_lock = ServerState::read(repo, ledger, push, &links, Trust::Cache)?;
        if let Some(state) = &before_lock {
            state.save_cache();
            check_objects_before_lock(repo, state, &mut checked);
            let judgement = judge(&state.scene(&checked));
            if !needs_lock(state, &judgement) {
                failpoint::point("gate.judged");
                return Ok(report_without_moves(push, judgement.rulings));
            }
        }
        failpoint::point("gate.unlocked");
        let lock = GateLock::take(repo)?;
        failpoint::point("gate.locked");
        let max_bytes = MAX_BYTES_UNDER_LOCK << attempt;
        let under_lock = match before_lock {
            Some(state) => state.catch_up(repo, &links, max_bytes)?,
            None if ever_had_genesis(repo, &LedgerRefs::of(ledger))? => None,
            None => {
                let rulings = judge_without_genesis(push, ledger, &links);
                return Ok(report_without_moves(push, rulings));
            }
        };
        // Other pushes brought too much to judge while everybody waits. The lock is released, and
        // all is read again.
        let Some(mut state) = under_lock else {
            continue;
        };
        let Some(report) = judge_and_move(repo, push, &state, &checked) else {
            continue;
        };
        drop(lock);
        if report.refs.contains(&RefReport::Moved) {
            state.save_snapshot_if_large();
        }
        return Ok(report);
    }
    Err(Refusal::new(
        RefusalCode::Busy,
        "other pushes changed the ledger each time this push was judged",
        "push again",
    ))
}

/// Looks at the objects of every proposal that judging and landing under the lock will depend on.
pub(super) fn check_objects_before_lock(
    repo: &Repo,
    state: &ServerState<'_>,
    checked: &mut CheckedProposals,
) {
    // If the setting cannot be read now, it may be readable under the lock.
    let auto_land = lands_automatically(repo).unwrap_or(true);
    let has_bad_entries = state.has_bad_entries();
    checked.kept = state.look_at_kept_refs();
    check_objects(state, checked, |scene| {
        let Judgement {
            rulings,
            mut unchecked,
        } = judge(scene);
        // A push with a malformed entry lands nothing.
        if !has_bad_entries {
            unchecked.extend(plan_updates(scene, &rulings, auto_land).unchecked);
        }
        unchecked
    });
}

/// Looks at objects until `unchecked` names no further proposal, and records the findings.
///
/// A mismatch can settle the outcome, so `unchecked` is asked again after each one. That spares the
/// objects of proposals that no longer matter.
fn check_objects(
    state: &ServerState<'_>,
    checked: &mut CheckedProposals,
    unchecked: impl Fn(&Scene<'_>) -> Vec<EntryId>,
) {
    let mut budget = state.budget();
    loop {
        let proposals = unchecked(&state.scene(checked));
        if proposals.is_empty() {
            return;
        }
        for id in proposals {
            if let Err(mut failure) = state.look_at_objects(id, &mut budget) {
                if budget.is_exceeded() {
                    failure = CheckFailure::OverBudget;
                }
                checked.record_failure(id, failure);
                break;
            }
            checked.record(id, Ok(()));
        }
    }
}

/// Whether the gate might move a ref, so that the push must be judged under the lock.
fn needs_lock(state: &ServerState<'_>, judgement: &Judgement) -> bool {
    // A malformed entry stays malformed whatever others push, and the gate then refuses all lanes.
    if state.has_bad_entries() {
        return judgement.rulings.contains(&Ruling::Allow);
    }
    let mut rulings = judgement.rulings.iter();
    rulings.any(|ruling| *ruling != Ruling::FallThrough)
}

fn report_without_moves(push: &Push, mut rulings: Vec<Ruling>) -> ReceiveReport {
    if push.atomic {
        refuse_all_if_any(&push.refs, &mut rulings);
    }
    report(push, &rulings, Vec::new())
}

/// Judges the push and moves what may move. The caller holds the lock.
///
/// Returns `None` if the outcome depends on proposals whose objects nobody has looked at. Then
/// nothing has moved.
fn judge_and_move(
    repo: &Repo,
    push: &Push,
    state: &ServerState<'_>,
    checked: &CheckedProposals,
) -> Option<ReceiveReport> {
    let scene = &state.scene(checked);
    let Judgement {
        mut rulings,
        unchecked,
    } = judge(scene);
    failpoint::point("gate.judged");
    let concerns_gate = rulings.iter().any(|ruling| *ruling != Ruling::FallThrough);
    if push.atomic && concerns_gate {
        allow_ordinary_refs(repo, push, state, scene, &mut rulings);
        refuse_all_if_any(&push.refs, &mut rulings);
    }
    if !rulings.contains(&Ruling::Allow) {
        return Some(report(push, &rulings, Vec::new()));
    }
    let auto_land = lands_automatically(repo);
    let plan = match &auto_land {
        Ok(auto_land) => plan_updates(scene, &rulings, *auto_land),
        Err(_) => UpdatePlan::default(),
    };
    if !unchecked.is_empty() || !plan.unchecked.is_empty() {
        return None;
    }
    let moved = auto_land.and_then(|_| carry_out(repo, push, scene, &rulings, &plan));
    Some(moved.unwrap_or_else(|refusal| {
        refuse_allowed(&mut rulings, &refusal);
        report(push, &rulings, Vec::new())
    }))
}

/// Lets the gate move the ordinary refs of an atomic push too, where Git itself would move them.
fn allow_ordinary_refs(
    repo: &Repo,
    push: &Push,
    state: &ServerState<'_>,
    scene: &Scene<'_>,
    rulings: &mut [Ruling],
) {
    if rulings.iter().any(Ruling::is_refusal) {
        return;
    }
    for (place, (pushed, ruling)) in push.refs.iter().zip(rulings).enumerate() {
        if *ruling != Ruling::FallThrough {
            continue;
        }
        let checked = if !push.is_text(place) {
            Err(push_by_itself("the name is not valid UTF-8"))
        } else if scene.links.contains(&pushed.name) {
            // Git would move the ref that it leads to.
            Err(push_by_itself("the ref is a symbolic ref on this server"))
        } else {
            check_current(scene, pushed)
                .and_then(|()| ordinary::check_like_git(repo, state.objects(), scene.held, pushed))
        };
        *ruling = checked.map_or_else(Ruling::Refuse, |()| Ruling::Allow);
    }
}

fn push_by_itself(reason: &str) -> Refusal {
    Refusal::new(
        RefusalCode::ServerSetting,
        reason,
        "push this ref by itself",
    )
}

pub(super) fn lands_automatically(repo: &Repo) -> Result<bool, Refusal> {
    let value = repo.config(AUTO_LAND_KEY).map_err(unreadable)?;
    Ok(value.is_some_and(|value| value == "true"))
}

/// Moves everything in one transaction.
fn carry_out(
    repo: &Repo,
    push: &Push,
    scene: &Scene<'_>,
    rulings: &[Ruling],
    plan: &UpdatePlan,
) -> Result<ReceiveReport, Refusal> {
    record_genesis_seen(repo)?;
    failpoint::point("gate.marked");
    let Err(failed) = transact(repo, &plan.edits) else {
        return Ok(ReceiveReport {
            landed: plan.landed(),
            ..report(push, rulings, landing_messages(plan))
        });
    };
    if plan.landings.is_empty() {
        return Err(failed);
    }
    // A landing that fails must not hold up the entries that decided it.
    transact(repo, &plan_updates(scene, rulings, false).edits)?;
    let names = with_commas(plan.landings.iter().map(|it| it.name.as_str()));
    let message = format!("decided, but could not move {names}: {}", failed.reason);
    Ok(report(push, rulings, vec![messages::fitted(&message)]))
}

/// Records that this server holds a ledger, before it does. So a genesis that is lost later is
/// noticed.
fn record_genesis_seen(repo: &Repo) -> Result<(), Refusal> {
    if repo.config(FOUNDED_KEY).map_err(unreadable)?.is_some() {
        return Ok(());
    }
    repo.set_config(FOUNDED_KEY, "true").map_err(unreadable)
}

fn transact(repo: &Repo, edits: &[RefEdit]) -> Result<(), Refusal> {
    repo.transaction(edits).map_err(|error| match error {
        RefError::Conflict { .. } => Refusal::stale(error.to_string()),
        RefError::Locked { .. } => {
            let help =
                "push again; if that does not help, the server's operator must remove the file";
            Refusal::new(RefusalCode::Conflict, error.to_string(), help)
                .then_on_server("git quorum doctor")
        }
        RefError::Blocked { .. } => {
            let help = "choose another name, or delete the ref that is in the way";
            Refusal::new(RefusalCode::NameTaken, error.to_string(), help)
        }
        RefError::Refused { .. } => Refusal::new(RefusalCode::Conflict, error.to_string(), ""),
        RefError::Other(error) => unreadable(error),
    })
}

pub(super) fn landing_messages(plan: &UpdatePlan) -> Vec<String> {
    let mut texts = Vec::new();
    for landing in &plan.landings {
        let name = &landing.name;
        let (to, decision) = (short_value(landing.to), landing.decision.short());
        texts.push(format!("landed {name} at {to}, by decision {decision}"));
    }
    for why in &plan.held_up {
        texts.push(format!("decided, but {why}"));
    }
    texts.iter().map(|text| messages::fitted(text)).collect()
}

fn refuse_all(push: &Push, refusal: &Refusal) -> ReceiveReport {
    ReceiveReport {
        refs: push.refs.iter().map(|_| refused(refusal)).collect(),
        messages: vec![messages::whole_push(refusal)],
        landed: Vec::new(),
    }
}

/// Git shows this beside the ref. It is the code alone, because the messages explain the rest.
fn refused(refusal: &Refusal) -> RefReport {
    RefReport::Refused(format!("gate: {}", refusal.code))
}

fn report(push: &Push, rulings: &[Ruling], mut messages: Vec<String>) -> ReceiveReport {
    let refs = rulings.iter().map(|ruling| match ruling {
        Ruling::Allow => RefReport::Moved,
        Ruling::FallThrough => RefReport::FallThrough,
        Ruling::Refuse(refusal) => refused(refusal),
    });
    messages.extend(messages::refusals(push, rulings));
    ReceiveReport {
        refs: refs.collect(),
        messages,
        landed: Vec::new(),
    }
}
