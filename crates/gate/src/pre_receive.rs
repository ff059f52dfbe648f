//! The early judgement, while the pushed objects are still in quarantine.
//!
//! A push of which nothing can move leaves no object behind. This hook refuses nothing that
//! `proc-receive` would allow, and the gate holds without it.

use git_quorum_repository::repo::{Repo, RepoError};
use git_quorum_repository::store::Trust;

use super::checked_proposals::CheckedProposals;
use super::commands::Push;
use super::handover::{HandOver, Moves, Outcome};
use super::judge::{Judgement, judge};
use super::messages;
use super::no_genesis::judge_without_genesis;
use super::plan::plan_updates;
use super::purge::explain_purges;
use super::push::{
    ServerRepository, check_objects_before_lock, landing_messages, lands_automatically,
};
use super::refusal::{Refusal, unreadable};
use super::ruling::Ruling;
use super::scene::Scene;
use super::server_state::{ServerState, check_repository, links_among};
use super::settings::{FOUNDED_KEY, REFS_KEY};

/// Judges a push before its objects leave quarantine. Returns messages for the pusher if no ref of
/// the push could move. Moves no ref.
pub fn judge_early(server: &ServerRepository, push: &Push) -> Result<(), Vec<String>> {
    if push.refs.is_empty() {
        return Ok(());
    }
    let rulings = foresee(server, push).map_err(|refusal| vec![messages::whole_push(&refusal)])?;
    // Git does not tell this hook whether the push is atomic. So the whole push goes on to
    // `proc-receive` if any ref could move.
    if rulings.iter().all(Ruling::is_refusal) {
        return Err(messages::refusals(push, &rulings));
    }
    Ok(())
}

/// Returns whether Git asks `proc-receive` about every ref.
pub(crate) fn asks_about_all_refs(repo: &Repo) -> Result<bool, RepoError> {
    Ok(repo.config_all(REFS_KEY)?.iter().any(|it| it == "refs"))
}

/// Returns the rulings that a push would get now. Takes no lock and moves nothing.
///
/// Hands the findings over to `proc-receive`, unless all refs are refused.
fn foresee(server: &ServerRepository, push: &Push) -> Result<Vec<Ruling>, Refusal> {
    let repo = Repo::open_in_hook(&server.git_dir).map_err(unreadable)?;
    let ledger = check_repository(&repo, server.namespace.as_deref())?;
    let links = links_among(&repo, push)?;
    let state = ServerState::read(&repo, ledger, push, &links, Trust::Cache)?;
    let (mut rulings, outcome) = match &state {
        Some(state) => {
            let mut checked = CheckedProposals::default();
            check_objects_before_lock(&repo, state, &mut checked);
            let scene = state.scene(&checked);
            let judgement = judge(&scene);
            let outcome = foresee_outcome(&repo, state, &scene, &judgement);
            (judgement.rulings, outcome)
        }
        None => (judge_without_genesis(push, ledger, &links), None),
    };
    explain_purges(&repo, &push.refs, &mut rulings);
    // Without the setting, Git would move the refused refs of this push along with the others.
    if rulings.iter().any(Ruling::is_refusal)
        && !rulings.iter().all(Ruling::is_refusal)
        && !asks_about_all_refs(&repo).map_err(unreadable)?
    {
        let reason = format!("the server's file config has lost the setting {REFS_KEY}");
        let refusal = Refusal::unavailable(reason, "the server's operator must install the gate");
        return Err(refusal.then_on_server("git quorum install --server"));
    }
    if let Some(receiver) = server.receiver
        && !rulings.iter().all(Ruling::is_refusal)
        && let Ok(opened) = repo.opened()
    {
        if let Some(state) = &state {
            state.save_cache();
        }
        let handed = HandOver {
            repository: opened,
            outcome,
        };
        handed.save(&repo, receiver, push);
    }
    Ok(rulings)
}

/// Returns how a push ends if nothing changes until it is received. Returns `None` if that depends
/// on more than the values of refs, or if it is not worth handing over.
fn foresee_outcome(
    repo: &Repo,
    state: &ServerState<'_>,
    scene: &Scene<'_>,
    judgement: &Judgement,
) -> Option<Outcome> {
    let rulings = &judgement.rulings;
    if rulings.iter().all(|ruling| *ruling == Ruling::FallThrough) {
        return Some(state.outcome(None));
    }
    let has_genesis = repo.config(FOUNDED_KEY).ok()?.is_some();
    let are_all_allowed = rulings.iter().all(|ruling| *ruling == Ruling::Allow);
    if !are_all_allowed || !has_genesis || state.is_large() {
        return None;
    }
    let plan = plan_updates(scene, rulings, lands_automatically(repo).ok()?);
    if !judgement.unchecked.is_empty() || !plan.unchecked.is_empty() {
        return None;
    }
    let moves = Moves {
        messages: landing_messages(&plan),
        landed: plan.landed(),
        edits: plan.edits,
    };
    Some(state.outcome(Some(moves)))
}
