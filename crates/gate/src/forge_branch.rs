//! Refuses moves of a branch in pull-request mode (`ledger-spec/pull-requests.md`, section 11).
//! Pure.

use git_quorum_core::consensus::Tally;

use super::commands::PushedRef;
use super::refusal::{Refusal, RefusalCode};
use super::scene::{Scene, proposed};

/// Why nobody else may move such a branch.
pub(super) const REASON: &str = "only the forge moves this branch, by merging pull requests";

/// Returns whether the charter in force lists a ref as a forge branch.
pub(super) fn is_forge_branch(tally: &Tally, name: &str) -> bool {
    name.parse().is_ok_and(|name| tally.period(&name).is_some())
}

/// Refuses a push that changes a forge branch. A clearance allows no push either: its commit is
/// synthetic, and must never become the branch's value.
pub(super) fn refuse_push(scene: &Scene<'_>, pushed: &PushedRef) -> Result<(), Refusal> {
    if !is_forge_branch(scene.tally, &pushed.name) {
        return Ok(());
    }
    if pushed.new.is_none() {
        let help = "to delete it, first propose a charter that puts it in direct mode";
        return Err(Refusal::new(RefusalCode::NoProposal, REASON, help));
    }
    let help = "push the commit to another branch and open a pull request, or propose it";
    let propose = scene.propose_command(&pushed.name, &proposed(pushed.new));
    Err(Refusal::new(RefusalCode::NoProposal, REASON, help).then(propose))
}
