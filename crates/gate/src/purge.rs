//! The help for a push that would drop history, as after the removal of a secret. Changes no ruling.

use git_quorum_repository::repo::Repo;

use super::commands::PushedRef;
use super::refusal::{Refusal, RefusalCode};
use super::ruling::Ruling;

/// For how many refused refs of one push the history is read.
const REFS_COMPARED: usize = 4;

/// The next command stays as it is, because most forced pushes come from a clone that is behind.
const HELP: &str = "the commit lacks commits that have landed; to remove those, as for a secret, \
                    propose it with --rewrite, which DROPS them";

/// Adds that help to the refusals of a push.
pub(super) fn explain_purges(repo: &Repo, pushed: &[PushedRef], rulings: &mut [Ruling]) {
    let refused = pushed.iter().zip(rulings).filter(|it| it.1.is_refusal());
    for (pushed, ruling) in refused.take(REFS_COMPARED) {
        if let Ruling::Refuse(refusal) = ruling {
            *refusal = explain_purge(repo, pushed, refusal.clone());
        }
    }
}

/// The same for one ref.
pub(super) fn explain_purge(repo: &Repo, pushed: &PushedRef, mut refusal: Refusal) -> Refusal {
    // The push is refused anyway, so commits that cannot be read only cost this line.
    if refusal.code == RefusalCode::NoProposal
        && let (Some(old), Some(new)) = (pushed.old, pushed.new)
        && let Ok(objects) = repo.objects()
        && let Ok(false) = objects.is_ancestor(old, new)
    {
        refusal.help = format!("{}\n{HELP}", refusal.help);
    }
    refusal
}
