//! Syncs with a remote. Lanes of the remote are fetched into refs of their own, checked,
//! and only then adopted. No known entry is ever overwritten, and a bad lane does not block other
//! lanes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use git_quorum_core::charter::{Charter, RefPattern};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{LaneRef, LedgerRefs};
use tracing::info;

use super::fetch::PatientFetch;
use super::kept::{Resettled, resettle};
use super::lane_events::{FetchedLane, LaneEvent, adopt_lane, lost_lanes};
use super::set_back::keep_set_back;
use super::tracking::{Untracked, track};
use crate::repo::{
    RefEdit, RefError, Repo, RepoError, TransportError, full_names_that_find, remote_label,
};
use crate::store::read::load::find_ledgers;
use crate::store::read::loaded::{Loaded, note_moves};
use crate::store::refs::kept_refs::update_kept;

/// The reason why a sync or a push failed.
#[derive(Debug, thiserror::Error)]
pub enum ExchangeError {
    /// The remote could not be reached, or Git failed.
    #[error(transparent)]
    Transport(#[from] TransportError),
    /// The repository could not be read or written.
    #[error(transparent)]
    Repo(#[from] RepoError),
    /// Refs here could not be moved.
    #[error(transparent)]
    Ref(#[from] RefError),
}

/// The result of a sync with a remote.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Exchange {
    /// The refs of the remote: the ledger's, and protected ones.
    pub remote_refs: BTreeMap<String, Oid>,
    /// Irregularities to report.
    pub events: Vec<LaneEvent>,
    /// Former remotes whose refs were renamed or forgotten.
    pub resettled: Vec<Resettled>,
    /// Remote-tracking refs that could not be moved.
    pub untracked: Vec<Untracked>,
}

impl Exchange {
    /// Returns the result of two syncs in a row.
    pub fn followed_by(mut self, second: Self) -> Self {
        self.remote_refs = second.remote_refs;
        self.untracked = second.untracked;
        for event in second.events {
            if !self.events.contains(&event) {
                self.events.push(event);
            }
        }
        self
    }
}

/// Fetches the genesis entries that a remote has, and returns the ids of the ledgers here.
pub fn fetch_genesis(repo: &Repo, remote: &str) -> Result<Vec<EntryId>, ExchangeError> {
    let listed = repo.ls_remote(remote, &["refs/quorum/*/genesis"])?;
    let here = repo.list(&["refs/quorum/"])?;
    // Git's `*` also matches slashes, so the list can contain a lane of a member named `genesis`.
    let new = listed
        .keys()
        .filter(|name| is_genesis_name(name) && !here.contains_key(*name));
    let refspecs: Vec<_> = new.map(|name| format!("{name}:{name}")).collect();
    repo.fetch(remote, &refspecs)?;
    Ok(find_ledgers(repo)?)
}

/// Returns whether this is the name of a genesis ref, of any ledger.
pub fn is_genesis_name(name: &str) -> bool {
    let parts: Vec<_> = name.split('/').collect();
    matches!(parts.as_slice(), ["refs", "quorum", _, "genesis"])
}

/// Fetches lanes that are new on the remote, checks them, and adopts well-formed entries.
pub fn exchange(repo: &Repo, loaded: &mut Loaded, remote: &str) -> Result<Exchange, ExchangeError> {
    let start = Instant::now();
    let result = fetch_consistently(repo, loaded, remote);
    let ms = start.elapsed().as_millis();
    match &result {
        Ok(found) => info!(
            remote = remote_label(remote),
            ms,
            refs = found.remote_refs.len(),
            "synced"
        ),
        Err(_) => info!(remote = remote_label(remote), ms, "sync failed"),
    }
    result
}

/// Fetches a second time if the fetched lanes name something that the listing of refs could not
/// have: a charter that protects further refs, or a decision that was made after the listing.
/// Otherwise the remote would seem to lack those refs, or the decided commit.
fn fetch_consistently(
    repo: &Repo,
    loaded: &mut Loaded,
    remote: &str,
) -> Result<Exchange, ExchangeError> {
    let listed = protected_patterns(loaded).to_vec();
    let found = fetch_and_adopt(repo, loaded, remote)?;
    let protects_more = protected_patterns(loaded)
        .iter()
        .any(|it| !listed.contains(it));
    let has_missed_a_commit =
        has_newer_lane(loaded, remote, &found) && lacks_decided_commit(loaded)?;
    if !protects_more && !has_missed_a_commit {
        return Ok(found);
    }
    Ok(found.followed_by(fetch_and_adopt(repo, loaded, remote)?))
}

/// Returns whether a lane has moved between the listing and the fetch.
fn has_newer_lane(loaded: &Loaded, remote: &str, found: &Exchange) -> bool {
    found.remote_refs.iter().any(|(name, listed)| {
        let fetched = loaded.tips.get(&loaded.refs.incoming(remote, name));
        matches!(loaded.refs.read(name), Some(LaneRef::Lane(_)))
            && fetched.is_some_and(|it| it != listed)
    })
}

/// Returns whether this repository lacks the commit of a ref's latest decision.
fn lacks_decided_commit(loaded: &Loaded) -> Result<bool, RepoError> {
    let tally = &loaded.tally;
    for slot in tally.next_ref_slots() {
        if let Some(commit) = tally.ref_change(slot.base).and_then(|change| change.to)
            && !loaded.objects().contains(commit)?
        {
            return Ok(true);
        }
    }
    Ok(false)
}

fn fetch_and_adopt(
    repo: &Repo,
    loaded: &mut Loaded,
    remote: &str,
) -> Result<Exchange, ExchangeError> {
    let mut found = list_remote(repo, loaded, remote)?;
    // Only a remote that answers can take the place of a former one.
    let mut before = repo.list(&[loaded.refs.prefix()])?;
    found.resettled = resettle(repo, loaded, Some(remote), &mut before)?;
    let (deletions, gone) = find_gone(&loaded.refs, remote, &found.remote_refs, &before);
    // A new ref may need the place of an old one, but never that of a proposal. Those refs stay
    // until the end, because they hold the commits that have just landed.
    let proposals = format!("{}proposal/", loaded.refs.incoming_prefix(remote));
    let (mut last_edits, in_the_way): (Vec<_>, Vec<_>) = deletions
        .into_iter()
        .partition(|it| it.name.starts_with(&proposals));
    repo.transaction(&in_the_way)?;
    let landings = known_landings(loaded, remote, &before, &found.remote_refs);
    if landings.is_none() {
        fetch_changed(repo, &loaded.refs, remote, &before, &mut found)?;
    }
    let incoming = loaded.refs.incoming_prefix(remote);
    let mut fetched = repo.list(&[&incoming])?;

    let mut edits = loaded.with_spilling(|it| adopt_lanes(it, remote, &fetched, &mut found))?;
    let moves =
        landings.unwrap_or_else(|| unstage(&loaded.refs, remote, &fetched, &found.remote_refs));
    // Git moves the refs one by one, so no reader sees a new value before the votes that decided it.
    last_edits.extend(moves);
    note_moves(&mut fetched, &last_edits);
    edits.extend(last_edits);
    let lost = lost_lanes(loaded, remote, &found.remote_refs);
    found.events.extend(lost);
    loaded.move_refs(repo, edits)?;
    loaded.tips.retain(|name, _| !name.starts_with(&incoming));
    loaded.tips.extend(fetched.clone());
    update_kept(repo, loaded, &found.remote_refs);

    let set_back = keep_set_back(repo, loaded, remote, &before, &found.remote_refs)?;
    found.events.extend(set_back);
    loaded.save_cache();

    let values = fetched_values(&loaded.refs, remote, &fetched, &found.remote_refs);
    found.untracked = track(repo, loaded.objects(), remote, &values, &gone)?;
    Ok(found)
}

/// Returns the patterns of refs that the charter in force protects.
fn protected_patterns(loaded: &Loaded) -> &[RefPattern] {
    loaded.charter().map_or(&[], Charter::protected)
}

/// Adopts the fetched lanes of all members. Returns edits of refs that keep the new entries.
fn adopt_lanes(
    loaded: &mut Loaded,
    remote: &str,
    fetched: &BTreeMap<String, Oid>,
    found: &mut Exchange,
) -> Result<Vec<RefEdit>, RepoError> {
    let mut edits = Vec::new();
    for name in found.remote_refs.keys() {
        let Some(LaneRef::Lane(member)) = loaded.refs.read(name) else {
            continue;
        };
        let Some(oid) = fetched.get(&loaded.refs.incoming(remote, name)) else {
            continue;
        };
        let lane = FetchedLane {
            remote,
            member: &member,
            name,
            oid: *oid,
        };
        edits.extend(adopt_lane(loaded, &lane, &mut found.events)?);
    }
    Ok(edits)
}

/// Returns edits that move the staged values of protected refs to where readers look for them.
fn unstage(
    refs: &LedgerRefs,
    remote: &str,
    fetched: &BTreeMap<String, Oid>,
    remote_refs: &BTreeMap<String, Oid>,
) -> Vec<RefEdit> {
    let mut edits = Vec::new();
    for name in remote_refs.keys() {
        let (staged, incoming) = (refs.staged(remote, name), refs.incoming(remote, name));
        let Some(value) = fetched.get(&staged) else {
            continue;
        };
        let old = fetched.get(&incoming).copied();
        edits.push(RefEdit::change(incoming, old, Some(*value)));
        edits.push(RefEdit::delete(staged, *value));
    }
    edits
}

/// Returns the protected refs of a remote whose present values were fetched.
fn fetched_values(
    refs: &LedgerRefs,
    remote: &str,
    fetched: &BTreeMap<String, Oid>,
    remote_refs: &BTreeMap<String, Oid>,
) -> BTreeMap<String, Oid> {
    let protected = remote_refs
        .iter()
        .filter(|(name, _)| refs.read(name).is_none());
    let present =
        protected.filter(|(name, oid)| fetched.get(&refs.incoming(remote, name)) == Some(*oid));
    present.map(|(name, oid)| (name.clone(), *oid)).collect()
}

/// Returns the refs of a remote that a sync looks at: those of the ledger, protected refs, and refs
/// whose names end like theirs. Fetches nothing.
pub fn shown_refs(
    repo: &Repo,
    loaded: &Loaded,
    remote: &str,
) -> Result<BTreeMap<String, Oid>, TransportError> {
    // Git's patterns match the end of a name, so they also find `refs/heads/refs/heads/main`. It
    // can take `refs/remotes/refs/heads/main/HEAD` for main too.
    let mut patterns = vec![format!("{}*", loaded.refs.prefix())];
    for protected in protected_patterns(loaded) {
        patterns.push(protected.to_string());
        patterns.push(format!("{protected}/HEAD"));
    }
    let patterns: Vec<_> = patterns.iter().map(String::as_str).collect();
    repo.poll_remote(remote, &patterns)
}

/// Lists the refs of the ledger and protected refs, and reports refs that Git can take for them.
fn list_remote(repo: &Repo, loaded: &Loaded, remote: &str) -> Result<Exchange, ExchangeError> {
    let (refs, protect) = (&loaded.refs, protected_patterns(loaded));
    let is_wanted =
        |name: &str| refs.read(name).is_some() || protect.iter().any(|p| p.matches(name));
    let mut found = Exchange::default();
    for (name, oid) in shown_refs(repo, loaded, remote)? {
        if is_wanted(&name) {
            found.remote_refs.insert(name, oid);
            continue;
        }
        let meant = full_names_that_find(&name).find(|meant| is_wanted(meant));
        if let Some(meant) = meant.map(str::to_owned) {
            found.events.push(LaneEvent::Misleading { name, meant });
        }
    }
    Ok(found)
}

/// Returns the deletions of refs in `incoming/` that are gone from the remote, except lanes, and the
/// remote's names of the protected refs among them. `here` are the ledger's refs in this clone.
fn find_gone(
    refs: &LedgerRefs,
    remote: &str,
    remote_refs: &BTreeMap<String, Oid>,
    here: &BTreeMap<String, Oid>,
) -> (Vec<RefEdit>, Vec<String>) {
    let incoming = refs.incoming_prefix(remote);
    let lanes: Vec<_> = LedgerRefs::lane_directories()
        .map(|directory| format!("{incoming}{directory}/"))
        .collect();
    let shown: BTreeSet<_> = remote_refs
        .keys()
        .map(|name| refs.incoming(remote, name))
        .collect();
    let mut edits = Vec::new();
    let mut gone = Vec::new();
    for (name, oid) in here {
        let always_stays = lanes.iter().any(|directory| name.starts_with(directory))
            || *name == refs.address(remote)
            || refs.read_landed(name).is_some();
        if !name.starts_with(&incoming) || always_stays || shown.contains(name) {
            continue;
        }
        edits.push(RefEdit::delete(name.clone(), *oid));
        if let Some(fetched) = refs.read_incoming(name) {
            gone.push(fetched.name);
        }
    }
    (edits, gone)
}

/// Returns the edits that replace a fetch if the only news is that decisions have landed whose votes
/// and commits are here. That is so for the member whose push has brought the last vote.
fn known_landings(
    loaded: &Loaded,
    remote: &str,
    here: &BTreeMap<String, Oid>,
    remote_refs: &BTreeMap<String, Oid>,
) -> Option<Vec<RefEdit>> {
    let refs = &loaded.refs;
    let mut edits = Vec::new();
    for (name, oid) in remote_refs {
        let incoming = refs.incoming(remote, name);
        let old = here.get(&incoming).copied();
        if old == Some(*oid) || *name == refs.genesis() {
            continue;
        }
        let protected = loaded
            .tally
            .proposed_refs()
            .find(|it| it.as_str() == name)?;
        let decision = loaded
            .tally
            .ref_progress(protected, Some(*oid))?
            .last_landed?;
        // Only a ref proves that all objects of a commit are here.
        if here.get(&refs.incoming(remote, &refs.proposal(decision))) != Some(oid) {
            return None;
        }
        edits.push(RefEdit::change(incoming, old, Some(*oid)));
    }
    Some(edits)
}

/// Fetches the refs into `incoming/` whose values differ from those here.
fn fetch_changed(
    repo: &Repo,
    refs: &LedgerRefs,
    remote: &str,
    here: &BTreeMap<String, Oid>,
    found: &mut Exchange,
) -> Result<(), ExchangeError> {
    let has_changed = |name: &str, oid| here.get(&refs.incoming(remote, name)) != Some(oid);
    // A protected ref can move again before the fetch. Then any lane may have the votes for that.
    let mut listed = found.remote_refs.iter();
    let needs_all_lanes =
        listed.any(|(name, oid)| refs.read(name).is_none() && has_changed(name, oid));
    let mut refspecs = Vec::new();
    for (name, oid) in &found.remote_refs {
        let target = match refs.read(name) {
            Some(LaneRef::Lane(_)) if needs_all_lanes => refs.incoming(remote, name),
            _ if !has_changed(name, oid) => continue,
            Some(LaneRef::Lane(_) | LaneRef::Proposal(_) | LaneRef::Kept(_)) => {
                refs.incoming(remote, name)
            }
            Some(LaneRef::Genesis | LaneRef::Remote(..) | LaneRef::Fork(..)) => continue,
            // A ref without a meaning in the ledger is a protected one.
            None => refs.staged(remote, name),
        };
        refspecs.push(format!("+{name}:{target}"));
    }
    PatientFetch::new(repo, remote, &mut found.events).run(&refspecs)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lane_of_a_member_called_genesis_is_not_a_genesis() {
        assert!(is_genesis_name("refs/quorum/0707070707070707/genesis"));
        for name in [
            "refs/quorum/0707070707070707/lane/genesis",
            "refs/quorum/0707070707070707/remote/origin/genesis",
            "refs/quorum/0707070707070707/x/genesis",
            "refs/heads/refs/quorum/07/genesis",
            "refs/quorum/genesis",
        ] {
            assert!(!is_genesis_name(name), "{name}");
        }
    }
}
