//! What a clone knows of its ledger, including what a plain `git fetch` brought. The hooks of the
//! clone judge by this.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, RefPattern};
use git_quorum_core::consensus::Admission;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{CheckedOut, Repo, RepoError};
use git_quorum_repository::store::{LoadError, Loaded, load_with_incoming};

use super::protected_list;
use crate::checked_proposals::CheckedProposals;
use crate::commands::PushedRef;
use crate::forge_branch::is_forge_branch;
use crate::links::Links;
use crate::names::mistaken_for;
use crate::refusal::{Refusal, RefusalCode};
use crate::scene::Scene;
use crate::settings::LEDGER_KEY;

/// The ledger as the clone knows it.
pub(super) struct CloneState {
    loaded: Loaded,
    charter: Charter,
}

/// Reads the ledger, and brings the list of protected patterns up to date with it.
pub(super) fn read_and_update_list(repo: &Repo) -> Result<CloneState, Refusal> {
    let stale_since = protected_list::stale_since(repo);
    let state = CloneState::read(repo)?;
    let updated = protected_list::update(repo, &state.charter, stale_since);
    updated.map_err(|error| {
        let reason = format!("the list of protected refs cannot be written: {error}");
        Refusal::unavailable(reason, "try again")
    })?;
    Ok(state)
}

impl CloneState {
    fn read(repo: &Repo) -> Result<Self, Refusal> {
        let loaded =
            load_with_incoming(repo, pinned_ledger(repo)?).map_err(|error| unusable(&error))?;
        let charter = loaded.charter().cloned().ok_or_else(|| {
            Refusal::unavailable("the charter in force is not known", "git quorum sync")
        })?;
        Ok(Self { loaded, charter })
    }

    /// Returns the values that the remote was seen to hold under this name, by a plain fetch or by
    /// a sync.
    pub(super) fn seen(
        &self,
        remote: &str,
        name: &str,
        values: &BTreeMap<String, Oid>,
    ) -> Vec<Oid> {
        let fetched = tracking(remote, name).and_then(|name| values.get(&name));
        let incoming = self.loaded.refs.incoming(remote, name);
        let exchanged = self.loaded.tips.get(&incoming);
        fetched.into_iter().chain(exchanged).copied().collect()
    }

    /// Returns whether a ref is in pull-request mode.
    pub(super) fn is_forge_branch(&self, name: &str) -> bool {
        is_forge_branch(&self.loaded.tally, name)
    }

    /// Returns the guarded name for which Git could take a ref of this name.
    pub(super) fn mistaken_for(&self, name: &str) -> Option<String> {
        mistaken_for(&self.charter, name)
    }

    /// Calls `ask` with the scene that the gate's rules need to judge these moves.
    ///
    /// No hook of a clone looks at the objects of proposals, so that hooks work in shallow and
    /// partial clones too.
    pub(super) fn with_scene<T>(
        &self,
        moves: &[PushedRef],
        values: &BTreeMap<String, Oid>,
        ask: impl FnOnce(&Scene<'_>) -> T,
    ) -> T {
        ask(&Scene {
            charter_before: None,
            broken_before: &BTreeSet::new(),
            tally: &self.loaded.tally,
            admission: Admission::of(&self.loaded.tally),
            refs: &self.loaded.refs,
            values,
            pushed: moves,
            links: &Links::default(),
            held: &CheckedOut::new(),
            named_twice: &BTreeSet::new(),
            lane_tips: &BTreeMap::new(),
            checked: &CheckedProposals::default(),
        })
    }
}

/// Which refs may be protected.
pub(super) enum Protected {
    /// Refs that these patterns cover.
    Patterns(Vec<RefPattern>),
    /// Nobody knows, so any ref may be.
    Unknown,
}

impl Protected {
    /// Takes the patterns from the charter in force, or from the list if the ledger cannot be read.
    pub(super) fn find(repo: &Repo, state: &Result<CloneState, Refusal>) -> Self {
        let patterns = match state {
            Ok(state) => Some(state.charter.protected().to_vec()),
            Err(_) => protected_list::read(repo),
        };
        patterns.map_or(Self::Unknown, Self::Patterns)
    }

    pub(super) fn covers(&self, name: &str) -> bool {
        match self {
            Self::Patterns(patterns) => patterns.iter().any(|pattern| pattern.matches(name)),
            Self::Unknown => may_be_protected(name),
        }
    }
}

/// Whether a charter could protect a ref of this name.
pub(super) fn may_be_protected(name: &str) -> bool {
    name.starts_with("refs/") && !name.starts_with("refs/quorum/")
}

/// Whether a ref belongs to a ledger, or tracks the branch of a remote.
pub(super) fn is_from_remote(name: &str) -> bool {
    name.starts_with("refs/quorum/") || name.starts_with("refs/remotes/")
}

/// Returns the remote that the ledger is synced with.
pub(super) fn ledger_remote(repo: &Repo) -> Result<String, Refusal> {
    let remote = repo.ledger_remote().map_err(unreadable)?;
    Ok(remote.unwrap_or_else(|| "origin".to_owned()))
}

/// Returns the ref in which a fetch from a remote puts a branch. `None` if it is not a branch.
pub(super) fn tracking(remote: &str, name: &str) -> Option<String> {
    name.strip_prefix("refs/heads/")
        .map(|branch| format!("refs/remotes/{remote}/{branch}"))
}

/// Returns the present values of these refs, and possibly of others.
pub(super) fn read_values(
    repo: &Repo,
    names: &BTreeSet<String>,
) -> Result<BTreeMap<String, Oid>, Refusal> {
    repo.list_at_least(names.iter().map(String::as_str))
        .map_err(unreadable)
}

fn pinned_ledger(repo: &Repo) -> Result<EntryId, Refusal> {
    let text = repo.config(LEDGER_KEY).map_err(unreadable)?;
    let pinned = text.and_then(|text| text.parse().ok());
    pinned.ok_or_else(|| {
        let reason = format!("no ledger is pinned here ({LEDGER_KEY})");
        Refusal::unavailable(reason, "git quorum join --genesis ID")
    })
}

fn unusable(error: &LoadError) -> Refusal {
    match error {
        LoadError::UpgradeNeeded(_) => Refusal::new(
            RefusalCode::UpgradeNeeded,
            error.to_string(),
            "install a newer git-quorum",
        ),
        LoadError::NoLedger => Refusal::unavailable(
            "this clone does not hold the pinned ledger",
            "git quorum join",
        ),
        _ => Refusal::unavailable(
            error.to_string(),
            "`git quorum status` shows more, and `git quorum sync` fetches what is missing",
        ),
    }
}

/// The refusal where the clone's repository cannot be read.
pub(super) fn unreadable(error: RepoError) -> Refusal {
    let help = error
        .remedy()
        .unwrap_or_else(|| "`git fsck` shows whether the repository is damaged".to_owned());
    Refusal::unavailable(error.to_string(), help)
}
