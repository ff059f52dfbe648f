//! Keeps a change from taking along the unproposed work of another working tree
//! (`ledger-spec/duties.md`, "Authors that share a key").

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::quote::{self, Untrusted};

use crate::change_step::ChangeStep;
use crate::changes::planning::branch_change::Head;
use crate::changes::planning::own_commits::commits_made_here;
use crate::{Code, Error, Result, Session};

/// Fails if another working tree has one of the `commits` on its branch, unless this one has made it,
/// or it is public. `commits` begins with the oldest. `proposed` has the tips of what was proposed before.
pub(super) fn check_not_shared(
    session: &Session,
    head: &Head,
    commits: &[Oid],
    proposed: &[Oid],
) -> Result<()> {
    let repo = &session.repo;
    let Some(&oldest) = commits.first() else {
        return Ok(());
    };
    if !repo.git_dir().join("worktrees").exists() {
        return Ok(());
    }
    let own_branch = repo.head()?;
    let branches = repo.checked_out()?;
    let tips = repo.list_at_least(branches.keys().map(String::as_str))?;
    for (branch, top) in &branches {
        // An author who names another branch has said that she wants it.
        if Some(branch) == own_branch.as_ref() || branch == head.name() {
            continue;
        }
        let Some(&tip) = tips.get(branch) else {
            continue;
        };
        if !session.has_ancestor(tip, oldest)? {
            continue;
        }
        let mut public = Vec::from_iter(repo.list(&["refs/remotes/"])?.into_values());
        public.extend(session.protected_branches()?.into_values());
        public.extend(proposed);
        let mut shared = repo.commits_between(&public, tip)?;
        let made_here = commits_made_here(session)?;
        shared.retain(|commit| commits.contains(commit) && !made_here.contains(commit));
        if let Some(&last) = shared.first() {
            let title = session.loaded.objects().commit_head(last)?.title;
            let message = format!(
                "Your commit {} {} comes from the branch {} in {}, where nobody has proposed it. \
                 Nothing was proposed. To propose it too, add --revive.",
                last.short(),
                Untrusted(&title).quoted(),
                quote::line(RefName::shorten(branch)),
                quote::path(top)
            );
            let error = Error::new(Code::NotDescendant, message);
            return Err(with_way_out(session, error, head, &shared)?);
        }
    }
    Ok(())
}

/// Adds the rebase that drops the `shared` commits, which begin with the latest.
fn with_way_out(session: &Session, error: Error, head: &Head, shared: &[Oid]) -> Result<Error> {
    let (Some(&last), Some(&first)) = (shared.first(), shared.last()) else {
        return Ok(error);
    };
    if last == head.tip {
        return Ok(error.hint("commit your own work first"));
    }
    let parents = session.loaded.objects().parents(first)?;
    Ok(error.with_step(ChangeStep::Rebase {
        commit: head.tip,
        place: session.repo.workplace(head.tip),
        after: last,
        onto: parents.first().copied().unwrap_or(first),
        replaces: None,
    }))
}
