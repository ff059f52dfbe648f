//! Judges a push to the forge that a panel mirrors to (spec, "Clones", section 2). The forge has no
//! gate, so this hook may be all that stops the push.

use std::collections::{BTreeMap, BTreeSet};

use super::rule;
use super::state::{Protected, ledger_remote, read_and_update_list, read_values, tracking};
use crate::gate::commands::PushedRef;
use crate::gate::protected::steps;
use crate::gate::refusal::{Refusal, RefusalCode};
use crate::gate::scene::{Scene, proposed, short_value};
use crate::id::Oid;
use crate::repo::Repo;

/// The setting that marks a clone whose ledger a panel of the user holds.
pub(crate) const PANEL_KEY: &str = "quorum.panel";

/// The remote that is the forge in such a clone.
pub(super) const FORGE: &str = "origin";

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
    state.with_scene(&moves, &BTreeMap::new(), |scene| {
        moves.iter().try_for_each(|moved| {
            judge_move(scene, moved, &state.seen(&remote, &moved.name, &values))
        })
    })
}

fn judge_move(scene: &Scene<'_>, moved: &PushedRef, seen: &[Oid]) -> Result<(), Refusal> {
    let PushedRef { name, old, new } = moved;
    let chain = name.parse().ok().and_then(|parsed| scene.chain(&parsed));
    let decisions = chain.map_or(Vec::new(), |chain| steps(&chain.proposals));
    if rule::allows(&decisions, seen, *old, *new) {
        return Ok(());
    }
    let what = match new {
        Some(_) => format!("no decision moves it to {}", short_value(*new)),
        None => "no decision deletes it".to_owned(),
    };
    let reason = format!("{name} is protected, also on {FORGE}, and {what}");
    let help = format!("propose it; the panel pushes to {FORGE} what has landed");
    let refusal = Refusal::new(RefusalCode::NoProposal, reason, help);
    Err(refusal.then(scene.propose_command(name, &proposed(*new))))
}
