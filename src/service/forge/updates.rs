//! Compares a publication with the refs of the forge, which any writer there can change.
//!
//! One rule decides each ref: a push may replace anything, except evidence that the panel lacks.

use std::collections::BTreeMap;

use super::condition::MirrorCondition;
use super::publish::{LedgerCopy, Publication};
use super::remote::{ForgeRemote, ForgeResult, forward};
use crate::charter::MemberName;
use crate::id::Oid;
use crate::ledger::LaneRef;
use crate::repo::{Expect, RefPush, RepoError};
use crate::store::{Budget, KeptChain, KeptError, Loaded, load};

/// Below how many commits of rubbish the panel still looks for an entry.
pub(super) const SEARCHED_COMMITS: usize = 100;

/// A ref whose value on the forge is not an ancestor of the panel's.
struct Divergence<'a> {
    name: &'a str,
    ours: Oid,
    theirs: Oid,
}

impl Publication {
    /// Returns the updates that a forge with these refs needs. Fetches the values that it must judge.
    pub fn updates(
        &self,
        forge: &ForgeRemote,
        listed: &BTreeMap<String, Oid>,
    ) -> ForgeResult<Vec<RefPush>> {
        let mut updates = Vec::new();
        for copy in &self.0 {
            updates.extend(copy.updates(forge, listed)?);
        }
        // Two refs can have the same one in their way.
        updates.sort_by(|one, other| (one.new, &one.name).cmp(&(other.new, &other.name)));
        updates.dedup();
        Ok(updates)
    }
}

impl LedgerCopy {
    fn updates(
        &self,
        forge: &ForgeRemote,
        listed: &BTreeMap<String, Oid>,
    ) -> ForgeResult<Vec<RefPush>> {
        let objects = forge.repo.objects()?;
        let mut updates = Vec::new();
        let mut diverged = Vec::new();
        for (name, &ours) in &self.refs {
            match listed.get(name) {
                Some(&theirs) if theirs == ours => {}
                // A value that is unknown, or is no commit, is no ancestor either.
                Some(&theirs) if !matches!(objects.is_ancestor(theirs, ours), Ok(true)) => {
                    diverged.push(Divergence { name, ours, theirs });
                }
                Some(_) => updates.push(forward(name, ours)),
                None => {
                    let in_the_way = listed.iter().filter(|it| is_in_the_way(it.0, name));
                    updates.extend(in_the_way.map(|(other, value)| replace(other, *value, None)));
                    updates.push(forward(name, ours));
                }
            }
        }
        if !diverged.is_empty() {
            updates.extend(self.settle(forge, diverged)?);
        }
        Ok(updates)
    }

    fn settle(
        &self,
        forge: &ForgeRemote,
        mut diverged: Vec<Divergence<'_>>,
    ) -> ForgeResult<Vec<RefPush>> {
        let names = Vec::from_iter(diverged.iter().map(|it| it.name.to_owned()));
        let unfetched = forge.fetch_each(&names);
        // The next visit tries these again. They must not hold the others up.
        diverged.retain(|it| !unfetched.contains_key(it.name));
        let loaded = load(&forge.repo, self.ledger, self.trust);
        let mut loaded = loaded.map_err(|error| MirrorCondition::Failed {
            words: error.to_string(),
        })?;
        // Lanes come first, because they may hold the decisions that the links of `kept/` name.
        diverged.sort_by_key(|it| loaded.refs.owner(it.name).is_none());
        let mut updates = Vec::new();
        for found in diverged {
            // The ref has moved since it was listed.
            if !loaded.objects().contains(found.theirs)? {
                continue;
            }
            let wanted = match loaded.refs.read(found.name) {
                Some(LaneRef::Lane(member)) => lane_value(&mut loaded, &member, &found)?,
                Some(LaneRef::Kept(member)) => kept_value(&loaded, &member, &found)?,
                _ => found.ours,
            };
            if wanted != found.theirs {
                updates.push(replace(found.name, found.theirs, Some(wanted)));
            }
        }
        Ok(updates)
    }
}

/// Returns the forge's last well-formed entry of a lane if the panel's lane lacks it, and otherwise
/// the panel's. A member may be ahead there, and a fork is proof against its member.
fn lane_value(
    loaded: &mut Loaded,
    member: &MemberName,
    found: &Divergence<'_>,
) -> Result<Oid, RepoError> {
    let mut commit = found.theirs;
    for _ in 0..SEARCHED_COMMITS {
        if let Ok(theirs) = loaded.load_lane(found.name, commit, member)? {
            let dag = loaded.tally.dag();
            return Ok(match dag.find_oid(found.ours) {
                Some(ours) if !dag.reaches(theirs, ours) => commit,
                _ => found.ours,
            });
        }
        // A reader stops at rubbish, so entries below it are unknown. Other objects have no parents.
        let parents = loaded.objects().parents(commit).unwrap_or_default();
        match parents.first() {
            Some(first) => commit = *first,
            None => break,
        }
    }
    Ok(found.ours)
}

/// Returns the forge's chain with the panel's links added, or the panel's chain if the forge has
/// something else than links.
fn kept_value(
    loaded: &Loaded,
    member: &MemberName,
    found: &Divergence<'_>,
) -> Result<Oid, RepoError> {
    let mut budget = Budget::default();
    let mut chain = KeptChain::new(loaded, member, &mut budget);
    match chain.join(Some(found.theirs), Some(found.ours)) {
        Ok(joined) => Ok(joined.unwrap_or(found.ours)),
        Err(KeptError::Repo(error @ RepoError::Io { .. })) => Err(error),
        Err(_) => Ok(found.ours),
    }
}

/// Returns whether Git cannot have both refs, because one would be a directory of the other.
fn is_in_the_way(other: &str, name: &str) -> bool {
    is_below(other, name) || is_below(name, other)
}

fn is_below(name: &str, directory: &str) -> bool {
    let rest = name.strip_prefix(directory);
    rest.is_some_and(|rest| rest.starts_with('/'))
}

/// Returns an update that fails if the ref no longer has the value that was judged.
fn replace(name: &str, old: Oid, new: Option<Oid>) -> RefPush {
    RefPush {
        name: name.to_owned(),
        old: Expect::Is(old),
        new,
        rewrite: true,
    }
}
