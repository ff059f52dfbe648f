//! Recognises a team that this user has created in another clone, by its ledger and its public keys.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use git_quorum_core::charter::{MemberName, PublicKey};
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::{Trust, fetch_genesis, load};

use crate::file::directory_of;
use crate::session::own_key::OwnKey;
use crate::{Context, Result, choose_remote};

pub(super) struct OwnTeam {
    pub ledger: EntryId,
    /// The directory of the members' keys.
    pub keys: PathBuf,
}

/// Returns the remote's team, if one directory has keys with all these names, and the key that has
/// signed the genesis. Anybody could list the public keys in a ledger, so that alone shows nothing.
pub(super) fn find_own_team(
    repo: &Repo,
    context: &Context,
    names: &[MemberName],
) -> Result<Option<OwnTeam>> {
    let mut candidates: BTreeMap<PathBuf, Vec<PublicKey>> = BTreeMap::new();
    for key in OwnKey::all(context) {
        let directory = directory_of(&key.file);
        if has_keys_of(directory, names) {
            candidates
                .entry(directory.to_owned())
                .or_default()
                .push(key.public);
        }
    }
    // A single key is that of a member who works in her own clone.
    candidates.retain(|_, keys| keys.len() > 1);
    if candidates.is_empty() {
        return Ok(None);
    }
    let Some(remote) = choose_remote(repo, None)? else {
        return Ok(None);
    };
    // The later steps report a remote that cannot be reached.
    for ledger in fetch_genesis(repo, &remote).unwrap_or_default() {
        let creator = creator_of(repo, ledger)?;
        let mut all = candidates.iter();
        if let Some((keys, _)) = all.find(|(_, keys)| creator.is_some_and(|it| keys.contains(&it)))
        {
            let keys = keys.clone();
            return Ok(Some(OwnTeam { ledger, keys }));
        }
    }
    Ok(None)
}

fn has_keys_of(directory: &Path, names: &[MemberName]) -> bool {
    !names.is_empty()
        && names
            .iter()
            .all(|name| directory.join(name.as_str()).exists())
}

fn creator_of(repo: &Repo, ledger: EntryId) -> Result<Option<PublicKey>> {
    let loaded = load(repo, ledger, Trust::Cache)?;
    Ok(loaded.creator().map(|it| it.key))
}
