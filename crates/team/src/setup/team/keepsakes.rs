//! Saves what only the ledger's refs hold, before a clone leaves its team (`ledger-spec/keys.md`,
//! "Leaving").

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::{RefEdit, Repo};

use crate::changes::standing::origins::TAKEN_OVER;
use crate::file::{create_private_directory, directory_of};
use crate::session::speaker::has_key_here;
use crate::{Context, Error, Result, Session};

/// Where the bundles are, in the directory of the sign state.
const BUNDLES: &str = "former-ledgers";

/// Gives a branch to each open change that would lose its last ref. Returns a line about each.
pub(super) fn keep_open_changes(session: &Session) -> Result<Vec<String>> {
    let repo = &session.repo;
    let has_remote = repo.ledger_remote()?.is_some();
    let mut branches = Vec::from_iter(repo.list(&["refs/heads/", "refs/remotes/"])?.into_values());
    let mut lines = Vec::new();
    for change in session.open_proposals(usize::MAX)?.shown {
        // The changes of others are in their own clones, and a batch has nothing but its parts.
        if (has_remote && !has_key_here(session, &change.proposer)) || !change.parts.is_empty() {
            continue;
        }
        let mut commits = session.commits_of(change.change_id)?;
        commits.retain(|commit| matches!(session.loaded.objects().contains(*commit), Ok(true)));
        let Some(&commit) = commits.first() else {
            continue;
        };
        if has_any(repo, &branches, &commits)? {
            continue;
        }
        let branch = free_branch(repo, &format!("{TAKEN_OVER}{}", change.change_id.short()))?;
        let creation = RefEdit::change(format!("refs/heads/{branch}"), None, Some(commit));
        repo.transaction(&[creation])?;
        branches.push(commit);
        let title = Untrusted(&change.title).quoted();
        lines.push(format!(
            "kept the open change {title} as the branch {branch}"
        ));
    }
    Ok(lines)
}

fn has_any(repo: &Repo, branches: &[Oid], commits: &[Oid]) -> Result<bool> {
    for &commit in commits {
        if repo.commits_between(branches, commit)?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns `wanted`, or a name like it if an agent has that branch for other commits.
fn free_branch(repo: &Repo, wanted: &str) -> Result<String> {
    let mut name = wanted.to_owned();
    while repo.read(&format!("refs/heads/{name}"))?.is_some() {
        name += "-kept";
    }
    Ok(name)
}

/// Writes a bundle of the ledger's refs, unless the remote has all its entries. Returns a line about the
/// bundle.
pub(super) fn keep_ledger(repo: &Repo, context: &Context) -> Result<Option<String>> {
    let (fetched, own): (BTreeMap<_, _>, BTreeMap<_, _>) = repo
        .list(&["refs/quorum/"])?
        .into_iter()
        .partition(|(name, _)| kind_of(name) == "incoming");
    let Some(unsent) = first_unsent(repo, &own, &fetched)? else {
        return Ok(None);
    };
    let file = context
        .sign_state_root()?
        .join(BUNDLES)
        .join(format!("{unsent}.bundle"));
    let directory = directory_of(&file);
    create_private_directory(directory)?;
    let scratch = tempfile::tempdir_in(directory).map_err(|error| Error::file(directory, error))?;
    let draft = scratch.path().join("bundle");
    repo.write_history_bundle(&own, &draft)?;
    std::fs::rename(draft, &file).map_err(|error| Error::file(&file, error))?;
    Ok(Some(format!(
        "kept the ledger in {}, because no remote was found to have all of it",
        quote::path(&file)
    )))
}

/// Returns the end of a lane, or the genesis, that the remote may lack.
fn first_unsent(
    repo: &Repo,
    own: &BTreeMap<String, Oid>,
    fetched: &BTreeMap<String, Oid>,
) -> Result<Option<Oid>> {
    let present = match repo.ledger_remote()? {
        // A remote that does not answer may be gone, and she must still be able to leave.
        Some(remote) => repo
            .ls_remote(&remote, &["refs/quorum/*"])
            .unwrap_or_default(),
        None => BTreeMap::new(),
    };
    let objects = repo.objects()?;
    for (name, end) in own {
        let is_entry = kind_of(name).starts_with("lane") || kind_of(name) == "genesis";
        if !is_entry || present.values().any(|value| value == end) {
            continue;
        }
        // Its member has gone on since the last fetch, which found this end there.
        let has_grown = match present.get(name) {
            Some(value) => !objects.contains(*value)? && fetched.values().any(|seen| seen == end),
            None => false,
        };
        if !has_grown {
            return Ok(Some(*end));
        }
    }
    Ok(None)
}

/// Returns the part of `refs/quorum/LEDGER/KIND/...` that says what the ref is for.
fn kind_of(name: &str) -> &str {
    name.split('/').nth(3).unwrap_or_default()
}
