//! Keeps the agents of one person from pushing a tag of code that has not landed (spec, "Clones").

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;

use super::state::{Protected, unreadable};
use crate::commands::PushedRef;
use crate::refusal::{Refusal, RefusalCode};
use crate::settings::AUTHOR_KEY;

/// Refuses a tag whose commit is on no protected branch. The charter decides about protected tags.
pub(super) fn refuse_unlanded(
    repo: &Repo,
    remote: &str,
    protected: &Protected,
    pushed: &[PushedRef],
) -> Result<(), Refusal> {
    let mut tags = pushed.to_vec();
    tags.retain(|tag| {
        tag.name.starts_with("refs/tags/") && tag.old != tag.new && !protected.covers(&tag.name)
    });
    if tags.is_empty() || repo.config(AUTHOR_KEY).map_err(unreadable)?.is_none() {
        return Ok(());
    }
    let landed = protected_values(repo, remote, protected)?;
    let objects = repo.objects().map_err(unreadable)?;
    for PushedRef { name, new, .. } in tags {
        // A deletion, and the tag of a file such as a key, start no release.
        let Some(Ok(commit)) = new.map(|value| objects.peel(value)) else {
            continue;
        };
        let unlanded = repo.commits_between(&landed, commit).map_err(unreadable)?;
        if !unlanded.is_empty() {
            let reason = format!(
                "the tag {} is on {}, which has not landed, and a tag can start a release",
                RefName::shorten(&name),
                commit.short()
            );
            let help = "when the change has landed, fetch, and tag the commit that the protected \
                        branch has";
            return Err(Refusal::new(RefusalCode::NotDecided, reason, help).about(&name));
        }
    }
    Ok(())
}

/// Returns the values of the protected branches, here and as the remote last showed them.
fn protected_values(repo: &Repo, remote: &str, protected: &Protected) -> Result<Vec<Oid>, Refusal> {
    const BRANCHES: &str = "refs/heads/";
    let tracking = format!("refs/remotes/{remote}/");
    let mut values = Vec::new();
    for (name, value) in repo.list(&[BRANCHES, &tracking]).map_err(unreadable)? {
        if protected.covers(&name.replacen(&tracking, BRANCHES, 1)) {
            values.push(value);
        }
    }
    Ok(values)
}
