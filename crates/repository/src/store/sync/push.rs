//! Pushes entries and protected refs to a remote, and records what the remote shows afterwards.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::{LaneRef, LedgerRefs};
use tracing::info;

use super::exchange::ExchangeError;
use super::host_refusal::{confirming_refusal, unless_server_error};
use super::lacking::{fit_to_upgrades, others_refs_to_push, own_refs_to_push};
use super::push_outcome::{Detour, PushOutcome};
use super::ref_update::RefUpdate;
use super::refill::first_half;
use crate::repo::{
    Expect, PushReport, RefEdit, RefPush, Repo, RepoError, TransportError, public_address,
    remote_label,
};
use crate::store::read::loaded::Loaded;
use crate::store::refs::kept_refs::update_kept;
use crate::store::refs::upgrade::lane_of;

/// The pauses before a remote is asked whether it shows a push.
const PAUSES: [Duration; 4] = [
    Duration::ZERO,
    Duration::from_millis(200),
    Duration::from_millis(600),
    Duration::from_millis(1500),
];

/// Pushes the genesis, the member's lane and its proposals if the remote lacks them, together with
/// `updates`. The remote gets all of these refs or none. Updates `remote_refs` to what it shows
/// then.
pub fn push_own(
    repo: &Repo,
    loaded: &mut Loaded,
    remote: &str,
    remote_refs: &mut BTreeMap<String, Oid>,
    member: Option<&MemberName>,
    updates: &[RefUpdate],
) -> Result<PushOutcome, ExchangeError> {
    let wanted = own_refs(loaded, remote_refs, member);
    confirming_refusal(repo, remote, || {
        push_together(repo, loaded, remote, remote_refs, wanted.clone(), updates)
    })
}

/// Pushes only `updates`, and does not repeat the push after a refusal.
pub fn try_updates(
    repo: &Repo,
    loaded: &mut Loaded,
    remote: &str,
    remote_refs: &mut BTreeMap<String, Oid>,
    updates: &[RefUpdate],
) -> Result<PushOutcome, ExchangeError> {
    let outcome = push_together(repo, loaded, remote, remote_refs, BTreeMap::new(), updates)?;
    unless_server_error(remote, outcome)
}

/// Returns the member's refs that the remote lacks, with the entries that it must get first.
pub(super) fn own_refs(
    loaded: &Loaded,
    remote_refs: &BTreeMap<String, Oid>,
    member: Option<&MemberName>,
) -> BTreeMap<String, Oid> {
    let mut wanted = own_refs_to_push(loaded, remote_refs, member);
    let dag = loaded.tally.dag();
    if member.is_some()
        && let Some(end) = loaded.unshown
        && let Some(index) = dag.find_oid(end)
    {
        wanted.insert(lane_of(dag, index), end);
    }
    wanted
}

/// Pushes entries of other members that the remote lacks. So entries reach another server through
/// anyone who syncs with both servers. This is a push of its own, because a refused lane must not
/// block the member's own lane.
pub fn push_others(
    repo: &Repo,
    loaded: &mut Loaded,
    remote: &str,
    remote_refs: &mut BTreeMap<String, Oid>,
    member: &MemberName,
) -> Result<PushOutcome, ExchangeError> {
    if others_refs_to_push(loaded, remote_refs, member)?.is_empty() {
        return Ok(PushOutcome::Done);
    }
    // On a busy remote, lanes can grow between the listing and the fetch. The fetched values are
    // the newer ones.
    let fetched = repo.list(&[&loaded.refs.incoming_prefix(remote)])?;
    for (name, oid) in remote_refs.iter_mut() {
        if let Some(newer) = fetched.get(&loaded.refs.incoming(remote, name)) {
            *oid = *newer;
        }
    }
    let wanted = others_refs_to_push(loaded, remote_refs, member)?;
    let mut lanes = wanted.clone();
    lanes.retain(|name, _| !matches!(loaded.refs.read(name), Some(LaneRef::Proposal(_))));
    let has_proposals = lanes.len() < wanted.len();
    let outcome = push_together(repo, loaded, remote, remote_refs, wanted, &[])?;
    if has_proposals && outcome.is_refused_by_host() {
        // A commit that the host refuses must not block the lanes. The outcome still reports it.
        push_together(repo, loaded, remote, remote_refs, lanes, &[])?;
    }
    Ok(outcome)
}

/// Pushes the links that the `kept/` refs of a remote lack. This is a push of its own, so that no
/// state of these refs can block a lane. Returns the refs that cannot move, each with the reason.
pub fn push_kept(
    repo: &Repo,
    loaded: &mut Loaded,
    remote: &str,
    remote_refs: &mut BTreeMap<String, Oid>,
) -> Result<BTreeMap<String, String>, ExchangeError> {
    let update = update_kept(repo, loaded, remote_refs);
    let mut stuck = update.broken;
    for (name, tip) in update.lacking {
        let alone = BTreeMap::from([(name, tip)]);
        let outcome = push_together(repo, loaded, remote, remote_refs, alone, &[])?;
        if let PushOutcome::Refused { reasons, .. } = outcome {
            stuck.extend(reasons);
        }
    }
    Ok(stuck)
}

/// Pushes refs of the ledger and updates of protected refs, all or none. If that is too much for
/// a gate, earlier entries and decisions go first, in pushes of their own.
pub(super) fn push_together(
    repo: &Repo,
    loaded: &mut Loaded,
    remote: &str,
    remote_refs: &mut BTreeMap<String, Oid>,
    mut wanted: BTreeMap<String, Oid>,
    updates: &[RefUpdate],
) -> Result<PushOutcome, ExchangeError> {
    loop {
        let whole = push_once(repo, loaded, remote, remote_refs, wanted.clone(), updates)?;
        if !whole.is_too_much() {
            return Ok(whole);
        }
        let Some(half) = first_half(loaded, remote_refs, &wanted, updates)? else {
            return Ok(whole);
        };
        let before = remote_refs.clone();
        match push_together(
            repo,
            loaded,
            remote,
            remote_refs,
            half.refs,
            half.update.as_slice(),
        )? {
            PushOutcome::Done if *remote_refs != before => {}
            behind @ PushOutcome::Behind { .. } => return Ok(behind),
            _ => return Ok(whole),
        }
        wanted.retain(|name, value| remote_refs.get(name) != Some(value));
    }
}

fn push_once(
    repo: &Repo,
    loaded: &mut Loaded,
    remote: &str,
    remote_refs: &mut BTreeMap<String, Oid>,
    mut wanted: BTreeMap<String, Oid>,
    updates: &[RefUpdate],
) -> Result<PushOutcome, ExchangeError> {
    fit_to_upgrades(loaded, remote_refs, &mut wanted)?;
    let old = |name: &str| match remote_refs.get(name) {
        Some(oid) => Expect::Is(*oid),
        None => Expect::Absent,
    };
    let of_ledger = wanted.into_iter().map(|(name, oid)| RefPush {
        old: old(&name),
        name,
        new: Some(oid),
        rewrite: false,
    });
    let protected = updates.iter().map(|update| RefPush {
        old: old(&update.name),
        name: update.name.clone(),
        new: update.value,
        rewrite: update.rewrite,
    });
    let mut pushed: Vec<_> = of_ledger.chain(protected).collect();
    if pushed.is_empty() {
        return Ok(PushOutcome::Done);
    }
    let report = logged_push(repo, remote, &pushed)?;
    if !report.is_ok() {
        return Ok(PushOutcome::of_failure(&report.refs, report.remote_lines));
    }
    if let Some(detour) = detour(repo, remote)? {
        if !shows_push(repo, &loaded.refs, remote, remote_refs, &pushed)? {
            return Ok(PushOutcome::Elsewhere(detour));
        }
        pushed.retain(|push| remote_refs.get(&push.name) == push.new.as_ref());
    }
    let edits: Vec<_> = pushed
        .iter()
        .flat_map(|push| as_fetched(&loaded.refs, remote, push))
        .collect();
    for RefPush { name, new, .. } in pushed {
        match new {
            Some(oid) => remote_refs.insert(name, oid),
            None => remote_refs.remove(&name),
        };
    }
    loaded.move_refs(repo, edits)?;
    Ok(PushOutcome::Done)
}

fn logged_push(repo: &Repo, remote: &str, refs: &[RefPush]) -> Result<PushReport, TransportError> {
    let start = Instant::now();
    let mut lander = None;
    if refs
        .iter()
        .any(|push| !push.name.starts_with("refs/quorum/"))
    {
        lander = repo.with_landing_key(remote)?;
    }
    let result = lander.as_ref().unwrap_or(repo).push(remote, refs, true);
    let outcome = match &result {
        Ok(report) if report.is_ok() => "pushed",
        Ok(_) => "push refused",
        Err(_) => "push failed",
    };
    info!(
        remote = remote_label(remote),
        ms = start.elapsed().as_millis(),
        refs = ?refs.iter().map(|push| &push.name).collect::<Vec<_>>(),
        "{outcome}"
    );
    result
}

/// Returns where pushes go, if git is set to push to other addresses than it fetches from. Several
/// addresses can still lead to one repository.
fn detour(repo: &Repo, remote: &str) -> Result<Option<Detour>, RepoError> {
    let fetched_from = repo.fetch_address(remote)?;
    let pushed_to = repo.push_addresses(remote)?;
    if pushed_to.contains(&fetched_from) {
        return Ok(None);
    }
    Ok(Some(Detour {
        pushed_to: pushed_to.iter().map(|to| public_address(to)).collect(),
        fetched_from: public_address(&fetched_from),
    }))
}

/// Asks the remote whether it shows what was pushed. If it does, updates `remote_refs` to what it
/// shows. Waits a little, because hosts can answer from a copy that is some moments old.
fn shows_push(
    repo: &Repo,
    refs: &LedgerRefs,
    remote: &str,
    remote_refs: &mut BTreeMap<String, Oid>,
    pushed: &[RefPush],
) -> Result<bool, TransportError> {
    let names: Vec<_> = pushed.iter().map(|push| push.name.as_str()).collect();
    for pause in PAUSES {
        repo.pause(pause);
        let listed = repo.ls_remote(remote, &names)?;
        // A gate removes a proposal's ref that has no more use. Any other ref has the pushed value,
        // or somebody moved it on.
        let have_all_arrived = pushed.iter().all(|push| {
            let now = listed.get(&push.name);
            let is_proposal = matches!(refs.read(&push.name), Some(LaneRef::Proposal(_)));
            is_proposal || now == push.new.as_ref() || now != remote_refs.get(&push.name)
        });
        if !have_all_arrived {
            continue;
        }
        for name in names {
            match listed.get(name) {
                Some(oid) => remote_refs.insert(name.to_owned(), *oid),
                None => remote_refs.remove(name),
            };
        }
        return Ok(true);
    }
    Ok(false)
}

/// Returns edits that record a pushed ref here, as the next fetch would.
fn as_fetched(refs: &LedgerRefs, remote: &str, push: &RefPush) -> Vec<RefEdit> {
    let edit = |name| RefEdit::force(name, push.new);
    let incoming = refs.incoming(remote, &push.name);
    match refs.read(&push.name) {
        Some(LaneRef::Genesis) => Vec::new(),
        Some(LaneRef::Lane(member)) => vec![
            edit(refs.admitted(remote, &push.name, &member)),
            edit(incoming),
        ],
        _ => vec![edit(incoming)],
    }
}
