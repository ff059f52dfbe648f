//! Judges pushes to the forge that a panel mirrors to, and pulls from there (spec, "Clones"). The
//! forge has no gate, so a hook may be all that stops a push.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;

use super::keeper;
use super::rule;
use super::state::{
    CloneState, Protected, is_from_remote, ledger_remote, read_and_update_list, read_values,
    tracking, unreadable,
};
use super::transaction::{NewValue, Update};
use crate::commands::PushedRef;
use crate::forge_branch::refuse_push;
use crate::protected::steps;
use crate::refusal::{Refusal, RefusalCode};
use crate::scene::{Scene, proposed, short_value};

/// The header of HTTP with which a clone asks its panel to poll the forge.
pub const POLL_HEADER: &str = "quorum-poll-forge";

/// Returns whether a ref is to get the value that the forge was seen to hold.
pub(super) fn is_pulled(repo: &Repo, update: &Update) -> Result<bool, Refusal> {
    let Some(name) = keeper::rules(repo)?
        .forge(repo)?
        .and_then(|forge| tracking(&forge, &update.name))
    else {
        return Ok(false);
    };
    let seen = repo.read(&name).map_err(unreadable)?;
    Ok(seen.map(NewValue::Object) == Some(update.new))
}

/// Judges a pull again with the entries of the panel, because the forge has brought none.
pub(super) fn judge_pull(
    repo: &Repo,
    name: &str,
    judge: impl FnOnce(&CloneState) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    let panel = ledger_remote(repo)?;
    let mut refspecs = repo
        .config_all(&format!("remote.{panel}.fetch"))
        .map_err(unreadable)?;
    // A fetch into the branch itself would start this hook again.
    refspecs.retain(|it| it.split_once(':').is_none_or(|(_, to)| is_from_remote(to)));
    let fetched = repo.expecting_quick_listing().fetch(&panel, &refspecs);
    if fetched.is_err() {
        return Err(no_decision_known(name, "ask the panel"));
    }
    match judge(&read_and_update_list(repo)?) {
        Err(refusal) if refusal.code != RefusalCode::WentBack => {
            let reason = format!("{name} on the forge has commits that did not land");
            // The panel also polls, so a request that fails only delays the merge.
            let help = match repo.ask_service(&panel, &format!("{POLL_HEADER}: now")) {
                Ok(_) => "the panel proposes their merge now; pull when that has landed",
                Err(_) => "the panel proposes their merge soon; pull when that has landed",
            };
            Err(Refusal::new(refusal.code, reason, help))
        }
        judged => judged,
    }
}

/// Words the refusal of a pull where the panel cannot be asked.
pub(super) fn without_fetch(refusal: Refusal, name: &str) -> Refusal {
    if refusal.code == RefusalCode::WentBack {
        return refusal;
    }
    let help = "if the forge has commits that did not land, the panel proposes their merge; \
                pull when that has landed";
    no_decision_known(name, help)
}

fn no_decision_known(name: &str, help: &str) -> Refusal {
    let reason = format!("{name}: this clone knows no decision for what the forge holds");
    Refusal::new(RefusalCode::NoProposal, reason, help).then("git quorum sync")
}

/// Allows a protected ref of the forge the values that it allows in the clone. So the owner can
/// restore a branch that somebody has deleted or rewritten there.
pub(super) fn judge_push(repo: &Repo, pushed: &[PushedRef]) -> Result<(), Refusal> {
    let state = read_and_update_list(repo);
    let protected = Protected::find(repo, &state);
    let mut moves = pushed.to_vec();
    moves.retain(|pushed| pushed.old != pushed.new && protected.covers(&pushed.name));
    if moves.is_empty() {
        return Ok(());
    }
    let (state, remote) = (state?, ledger_remote(repo)?);
    let tracked = moves.iter().filter_map(|it| tracking(&remote, &it.name));
    let values = read_values(repo, &BTreeSet::from_iter(tracked))?;
    let head = repo.resolve("HEAD").map_err(unreadable)?;
    state.with_scene(&moves, &BTreeMap::new(), |scene| {
        moves.iter().try_for_each(|moved| {
            judge_move(
                scene,
                moved,
                &state.seen(&remote, &moved.name, &values),
                head,
            )
        })
    })
}

fn judge_move(
    scene: &Scene<'_>,
    moved: &PushedRef,
    seen: &[Oid],
    head: Option<Oid>,
) -> Result<(), Refusal> {
    let PushedRef { name, old, new } = moved;
    refuse_push(scene, moved).map_err(|refusal| refusal.about(name))?;
    let chain = name.parse().ok().and_then(|parsed| scene.chain(&parsed));
    let decisions = chain.map_or(Vec::new(), |chain| steps(&chain.proposals));
    if rule::allows(&decisions, seen, *old, *new) {
        return Ok(());
    }
    let what = match new {
        Some(_) => format!("no decision moves it to {}", short_value(*new)),
        None => "no decision deletes it".to_owned(),
    };
    let reason = format!("{name} is protected, also on the forge, and {what}");
    if new.is_none() || decisions.iter().any(|it| it.from == *new) {
        let help = "the forge keeps what has landed; to undo a change, propose its revert";
        return Err(Refusal::new(RefusalCode::NoProposal, reason, help));
    }
    let help = "propose it; the panel pushes to the forge what has landed";
    let refusal = Refusal::new(RefusalCode::NoProposal, reason, help);
    // Without a commit, the command also moves her branch after the landing.
    let target = if *new == head {
        String::new()
    } else {
        proposed(*new)
    };
    Err(refusal.then(scene.propose_command(name, &target)))
}
