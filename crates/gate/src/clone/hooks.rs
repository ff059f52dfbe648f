//! The three hooks of a clone: a ref transaction is prepared, a merge is about to be committed, a
//! push is about to be sent.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_forge_types::GitAddress;
use git_quorum_repository::repo::Repo;

use super::forge;
use super::forge_branch;
use super::keeper;
use super::merge::Merge;
use super::protected_list;
use super::recovery::{
    Stopped, for_merged_proposal, is_amend, with_merge_abort, with_proposal, with_way_back,
};
use super::rule;
use super::state::{
    CloneState, Protected, is_from_remote, ledger_remote, may_be_protected, read_and_update_list,
    read_values, tracking, unreadable,
};
use super::tags;
use super::transaction::{NewValue, Update};
use crate::commands::PushedRef;
use crate::forge_branch::refuse_push;
use crate::names::misleading;
use crate::protected::{backing_decisions, not_backed, steps};
use crate::purge::explain_purge;
use crate::refusal::{Refusal, RefusalCode};
use crate::scene::{Scene, proposed, proposed_again, short_value};

/// The repository that a push goes to, as Git names it to `pre-push`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PushTarget {
    /// The remote's name, or the URL again if the push names none.
    pub remote: String,
    /// The URL.
    pub url: String,
}

/// Does the slow work for [`judge_transaction`] before Git locks the refs: it verifies new entries,
/// and asks the panel for missing ones. Refuses nothing, because Git has not resolved the updates yet.
pub fn prepare_judgement(repo: &Repo, updates: &[Update]) {
    // The judgement under the lock reports whatever is wrong.
    let _ = judge_updates(repo, updates, None, true);
}

/// Judges a transaction that Git has prepared. Returns the first reason against it.
///
/// `reflog_action` is the value of `GIT_REFLOG_ACTION`, which names the Git command that runs.
pub fn judge_transaction(
    repo: &Repo,
    updates: &[Update],
    reflog_action: Option<&str>,
) -> Result<(), Refusal> {
    // With reftable, Git holds one lock for all refs now.
    let may_fetch = repo.refs_are_files().map_err(unreadable)?;
    judge_updates(repo, updates, reflog_action, may_fetch)
}

fn judge_updates(
    repo: &Repo,
    updates: &[Update],
    reflog_action: Option<&str>,
    may_fetch: bool,
) -> Result<(), Refusal> {
    let candidates: Vec<&Update> = updates
        .iter()
        .filter(|update| may_be_protected(&update.name))
        .collect();
    let remote = ledger_remote(repo)?;
    let mut names = BTreeSet::new();
    for update in &candidates {
        names.insert(update.name.clone());
        if let Some(tracking_ref) = tracking(&remote, &update.name) {
            names.insert(tracking_ref);
        }
    }
    let mut values = read_values(repo, &names)?;
    let mut moves = Vec::new();
    for update in candidates {
        let current = values.get(&update.name).copied();
        if !leaves_as_is(repo, update, current)? && !drops_copy_of_tag(repo, update)? {
            moves.push(update);
        }
    }
    let arriving = arriving_refs(updates);
    // Packing refs moves nothing, so it needs no ledger, unless the list must be brought up to
    // date.
    if moves.is_empty() && arriving.is_empty() && protected_list::is_current(repo) {
        return Ok(());
    }
    let repo = &repo.with_pending_refs(arriving.clone());
    let state = read_and_update_list(repo);
    let protected = Protected::find(repo, &state);
    moves.retain(|update| protected.covers(&update.name));
    if moves.is_empty() {
        return Ok(());
    }
    let state = state?;
    values.extend(
        arriving
            .into_iter()
            .filter(|(name, _)| !protected.covers(name)),
    );
    let stopped = Stopped::of(repo, reflog_action.unwrap_or_default());
    for update in moves {
        let mut judged = judge_update(repo, &state, update, &remote, &values, stopped);
        if judged.is_err() && forge::is_pulled(repo, update)? {
            judged = if may_fetch {
                forge::judge_pull(repo, &update.name, |state| {
                    judge_update(repo, state, update, &remote, &values, stopped)
                })
            } else {
                judged.map_err(|refusal| forge::without_fetch(refusal, &update.name))
            };
        } else if let Err(refusal) = &judged
            && matches!(
                refusal.code,
                RefusalCode::NoProposal | RefusalCode::NotDecided | RefusalCode::Superseded
            )
            && !state.is_forge_branch(&update.name)
            && let Some(explained) = state.with_scene(&[], &values, |it| {
                for_merged_proposal(repo, it, update, stopped)
            })
        {
            return Err(explained);
        }
        judged.map_err(|refusal| with_way_back(repo, refusal, update, stopped))?;
    }
    Ok(())
}

/// Returns whether a clone with a remote deletes a tag. A fetch prunes tags before it brings the
/// decisions, and the next one restores a tag that the remote still has.
fn drops_copy_of_tag(repo: &Repo, update: &Update) -> Result<bool, Refusal> {
    Ok(update.new == NewValue::Nothing
        && update.name.starts_with("refs/tags/")
        && repo.ledger_remote().map_err(unreadable)?.is_some())
}

/// Returns the refs of a transaction that say what is decided, or what a remote holds.
fn arriving_refs(updates: &[Update]) -> BTreeMap<String, Oid> {
    let mut arriving = BTreeMap::new();
    for update in updates {
        if let NewValue::Object(value) = update.new
            && is_from_remote(&update.name)
        {
            arriving.insert(update.name.clone(), value);
        }
    }
    arriving
}

/// Whether the ref will be what it was, as when Git packs refs or resets a branch to itself.
pub(crate) fn leaves_as_is(
    repo: &Repo,
    update: &Update,
    current: Option<Oid>,
) -> Result<bool, Refusal> {
    match (update.new, current) {
        (NewValue::Object(new), current) if current == Some(new) => Ok(true),
        (NewValue::Object(new), _) => repo
            .packs_former_value(&update.name, new)
            .map_err(unreadable),
        (NewValue::Symbolic, _) => Ok(false),
        (NewValue::Nothing, None) => Ok(true),
        // Git shows a deletion when it packs refs: it writes the value to `packed-refs`, and then
        // deletes the ref's own file.
        (NewValue::Nothing, Some(current)) if update.old == Some(current) => {
            repo.stays_packed(&update.name, current).map_err(unreadable)
        }
        (NewValue::Nothing, Some(_)) => Ok(false),
    }
}

fn judge_update(
    repo: &Repo,
    state: &CloneState,
    update: &Update,
    remote: &str,
    values: &BTreeMap<String, Oid>,
    stopped: Stopped,
) -> Result<(), Refusal> {
    let name = &update.name;
    let new = match update.new {
        NewValue::Object(oid) => Some(oid),
        NewValue::Nothing => None,
        NewValue::Symbolic => {
            let reason = format!("{name} is protected, so it cannot become a symbolic ref");
            let help = "choose another name for the symbolic ref";
            return Err(Refusal::new(RefusalCode::NoProposal, reason, help));
        }
    };
    let moved = PushedRef {
        name: name.clone(),
        old: values.get(name).copied(),
        new,
    };
    let seen = state.seen(remote, name, values);
    state.with_scene(std::slice::from_ref(&moved), values, |scene| {
        if state.is_forge_branch(name) {
            return forge_branch::judge_move(repo, scene, &moved, &seen, stopped);
        }
        let rules = keeper::rules(repo)?;
        judge_move(repo, scene, &moved, &seen, stopped)
            .map_err(|refusal| rules.explain(repo, refusal, &moved))
    })
}

/// Judges a move of a protected ref by its chain of decisions.
fn judge_move(
    repo: &Repo,
    scene: &Scene<'_>,
    moved: &PushedRef,
    seen: &[Oid],
    stopped: Stopped,
) -> Result<(), Refusal> {
    let PushedRef { name, old, new } = moved;
    let parsed = name.parse::<RefName>().ok();
    // A pull moves forward by a few decisions, and needs no look at the whole chain.
    if let Some(ahead) = parsed
        .as_ref()
        .and_then(|it| scene.decisions_after(it, *old))
        && ahead.proposals.iter().any(|it| it.to == *new)
    {
        return Ok(());
    }
    let chain = parsed.as_ref().and_then(|parsed| scene.chain(parsed));
    let (Some(parsed), Some(ref_chain)) = (&parsed, chain) else {
        let reason = format!("{name} is protected, and no decision can name it");
        return Err(Refusal::bad_name(RefusalCode::NoProposal, reason));
    };
    let steps = steps(&ref_chain.proposals);
    if rule::allows(&steps, seen, *old, *new) {
        return Ok(());
    }
    let goes_to_start = steps.first().is_some_and(|first| first.from == *new);
    if goes_to_start && ref_chain.chain.rivals.is_empty() {
        let reason = format!(
            "{name} only moves forward, and changes have landed since {}",
            short_value(*new)
        );
        let help = "to return to that value and drop what has landed since, propose it again";
        let propose = scene.propose_command(name, &proposed_again(*new));
        return Err(Refusal::new(RefusalCode::WentBack, reason, help).then(propose));
    }
    let refusal = not_backed(scene, parsed, &ref_chain, *old, *new);
    Err(for_a_clone(repo, scene, refusal, moved, stopped)?)
}

/// Replaces help that is meant for somebody who pushes with help for somebody who works here.
fn for_a_clone(
    repo: &Repo,
    scene: &Scene<'_>,
    refusal: Refusal,
    moved: &PushedRef,
    stopped: Stopped,
) -> Result<Refusal, Refusal> {
    let PushedRef { name, new, .. } = moved;
    let refusal = match (refusal.code, new) {
        (RefusalCode::NoProposal, None) => refusal
            .with_help("propose the deletion")
            .then(scene.propose_command(name, "--delete")),
        (RefusalCode::NoProposal, _) if matches!(is_amend(repo, moved), Ok(true)) => refusal
            .with_help("its commits cannot be amended; make a new one on a branch, and propose it")
            .then("git switch -c NAME"),
        // A pull that names its refs brings tags without the lanes.
        (RefusalCode::NoProposal, _)
            if stopped == Stopped::Merge && name.starts_with("refs/tags/") =>
        {
            refusal
                .with_help("this clone may lack the decision on that tag; fetch it, and pull again")
                .then("git quorum sync")
        }
        (RefusalCode::NoProposal, Some(commit)) => {
            let help = "if this commit has been approved, `git quorum sync` fetches the approvals";
            with_proposal(repo, scene, refusal.with_help(help), name, *commit, stopped)?
        }
        _ => refusal,
    };
    Ok(refusal.about(name))
}

/// Refuses a merge commit on a protected branch before Git makes it: nobody can have decided on a
/// commit that does not exist yet. `merged` has the commits that are merged, if they are known.
pub fn judge_merge(repo: &Repo, merged: &[Oid]) -> Result<(), Refusal> {
    let Some(branch) = repo.head().map_err(unreadable)? else {
        return Ok(());
    };
    let state = read_and_update_list(repo);
    if !Protected::find(repo, &state).covers(&branch) {
        return Ok(());
    }
    let state = state?;
    if state.is_forge_branch(&branch) {
        let forge = forge_branch::forge_of(repo, &branch)?.unwrap_or(ledger_remote(repo)?);
        return state.with_scene(&[], &BTreeMap::new(), |scene| {
            Err(forge_branch::merge_refusal(scene, &branch, &forge))
        });
    }
    let reason = format!(
        "{branch} is protected, and a merge made here is a commit that nobody has approved"
    );
    let help = "if the other branch is proposed already, `git quorum sync` fetches that\n\
                to ask for approval, propose it";
    state.with_scene(&[], &BTreeMap::new(), |scene| {
        let mut other = "BRANCH".to_owned();
        if let [commit] = merged {
            if let Some(merge) = Merge::before_commit(repo, *commit)
                && let Some(found) = merge.recognize(scene)
            {
                return Err(found.after(with_merge_abort).about(&branch));
            }
            other = commit.short();
        }
        let propose = scene.propose_command(&branch, &format!("{other} --merge"));
        let refusal = Refusal::new(RefusalCode::NoProposal, reason, help).then(propose);
        Err(with_merge_abort(refusal))
    })
}

/// Refuses a push that the server's gate would refuse, by what is known here. In the clone of a
/// panel, also refuses an undecided value for the forge. Refuses a forge branch for its forge. Allows
/// every other push.
pub fn judge_push(repo: &Repo, target: &PushTarget, pushed: &[PushedRef]) -> Result<(), Refusal> {
    let home = ledger_remote(repo)?;
    if !goes_to(repo, target, &home)? {
        for remote in keeper::rules(repo)?.guarded_remotes(repo, pushed)? {
            if goes_to(repo, target, &remote)? {
                return forge::judge_push(repo, pushed);
            }
        }
        return refuse_forge_branches(repo, target, pushed);
    }
    let state = read_and_update_list(repo);
    if let Ok(state) = &state {
        refuse_misleading(state, target, pushed)?;
    }
    let protected = Protected::find(repo, &state);
    tags::refuse_unlanded(repo, &home, &protected, pushed)?;
    let mut moves = pushed.to_vec();
    moves.retain(|pushed| pushed.old != pushed.new && protected.covers(&pushed.name));
    if moves.is_empty() {
        return Ok(());
    }
    let state = state?;
    let mut values = BTreeMap::new();
    for moved in &moves {
        if let Some(old) = moved.old {
            values.insert(moved.name.clone(), old);
        }
    }
    state.with_scene(&moves, &values, |scene| {
        for moved in &moves {
            refuse_push(scene, moved).map_err(|refusal| refusal.about(&moved.name))?;
            let backed = backing_decisions(scene, moved);
            backed.map_err(|it| explain_purge(repo, moved, with_sync_hint(scene, it, moved)))?;
        }
        Ok(())
    })
}

/// Refuses to push a forge branch to its forge, in a clone that syncs the ledger elsewhere.
fn refuse_forge_branches(
    repo: &Repo,
    target: &PushTarget,
    pushed: &[PushedRef],
) -> Result<(), Refusal> {
    // Only the ledger says that this remote matters. Without it, the push is like any other.
    let Ok(state) = read_and_update_list(repo) else {
        return Ok(());
    };
    for moved in pushed {
        if moved.old != moved.new
            && state.is_forge_branch(&moved.name)
            && let Some(forge) = forge_branch::forge_of(repo, &moved.name)?
            && goes_to(repo, target, &forge)?
        {
            let judged = state.with_scene(&[], &BTreeMap::new(), |it| refuse_push(it, moved));
            return judged.map_err(|refusal| refusal.about(&moved.name));
        }
    }
    Ok(())
}

/// Refuses a ref that Git could take for a guarded one. The pusher may have named the guarded ref,
/// and Git found this one on the remote.
fn refuse_misleading(
    state: &CloneState,
    target: &PushTarget,
    pushed: &[PushedRef],
) -> Result<(), Refusal> {
    for PushedRef { name, old, new } in pushed {
        if new.is_some()
            && let Some(other) = state.mistaken_for(name)
        {
            let refusal = misleading(name, &other, old.is_none(), &target.remote);
            return Err(refusal.about(name));
        }
    }
    Ok(())
}

/// Adds that other members may know more than this clone does.
fn with_sync_hint(scene: &Scene<'_>, refusal: Refusal, moved: &PushedRef) -> Refusal {
    let name = &moved.name;
    let refusal = refusal.about(name);
    if refusal.code == RefusalCode::NoProposal {
        let help =
            "propose the change; if somebody has done so already, `git quorum sync` fetches that";
        return refusal
            .with_help(help)
            .then(scene.propose_command(name, &proposed(moved.new)));
    }
    Refusal {
        help: format!(
            "{}\nthis clone may be behind; `git quorum sync` fetches the newest approvals",
            refusal.help
        ),
        ..refusal
    }
}

/// Whether a push goes to a remote, by its name or by one of its URLs.
fn goes_to(repo: &Repo, target: &PushTarget, remote: &str) -> Result<bool, Refusal> {
    if target.remote == remote {
        return Ok(true);
    }
    // Git passes the URL after `insteadOf` has changed it.
    let mut addresses = repo.push_addresses(remote).map_err(unreadable)?;
    for key in ["url", "pushurl"] {
        let setting = format!("remote.{remote}.{key}");
        addresses.extend(repo.config_all(&setting).map_err(unreadable)?);
    }
    let wanted = place_of(repo, &target.url);
    Ok(addresses.iter().any(|it| place_of(repo, it) == wanted))
}

/// Returns the host and the path of an address, in one spelling.
fn place_of(repo: &Repo, text: &str) -> String {
    let address = GitAddress::parse(text);
    if let Some(path) = address.local_path()
        && let Ok(directory) = repo.work_dir().join(path).canonicalize()
    {
        return directory.display().to_string();
    }
    let place = match address.server_and_path() {
        Some((server, path)) => format!("{server}/{}", path.trim_start_matches('/')),
        None => text.to_owned(),
    };
    place
        .trim_end_matches('/')
        .trim_end_matches(".git")
        .replace(':', "/")
        .replace("//", "/")
}
