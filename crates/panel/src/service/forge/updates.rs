//! Compares a publication with the refs of the forge, which any writer there can change.
//!
//! One rule decides each ref: a push may replace anything, except evidence that the panel lacks.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{LaneRef, LedgerRefs};
use git_quorum_repository::repo::{Expect, RefPush, RepoError};
use git_quorum_repository::store::{
    Budget, KeptChain, KeptError, Loaded, Trust, is_exempt_from_ref, kept_versions, load,
};

use super::condition::{ForgeResult, MirrorCondition};
use super::publication::{LedgerCopy, Offer, Selection, Updates};
use super::remote::{ForgeRemote, deletion, forward};
use super::rival::{SEARCHED_COMMITS, key_of, load_lanes, unknown_lanes};

/// The most `proposal/` refs in one push. A member's flood of them must not make the push fail.
const MAX_PROPOSALS: usize = 500;

/// A ref whose value on the forge is not the panel's.
struct Difference<'a> {
    name: &'a str,
    kind: Option<LaneRef>,
    ours: Oid,
    theirs: Option<Oid>,
    /// Whether the forge has a value that is not an ancestor of the panel's.
    has_diverged: bool,
}

/// Collects the updates for one listing of the forge.
struct Comparison<'a> {
    forge: &'a ForgeRemote,
    listed: &'a BTreeMap<String, Oid>,
    selection: &'a Selection,
    updates: Updates,
    /// How many of them set a `proposal/` ref.
    proposal_refs: usize,
}

impl Offer {
    /// Returns the updates that a forge with these refs needs. Fetches the values that it must judge.
    pub(crate) fn updates(
        &self,
        forge: &ForgeRemote,
        listed: &BTreeMap<String, Oid>,
    ) -> ForgeResult<Updates> {
        let mut comparison = Comparison {
            forge,
            listed,
            selection: &self.selection,
            updates: Updates::default(),
            proposal_refs: 0,
        };
        for (age, copy) in self.publication.0.iter().enumerate() {
            // Only the present ledger has a cache.
            let trust = if age == 0 {
                Trust::Cache
            } else {
                Trust::Nothing
            };
            comparison.add_ledger(copy, trust)?;
        }
        // Two refs can have the same one in their way.
        let refs = &mut comparison.updates.refs;
        refs.sort_by(|one, other| (one.new, &one.name).cmp(&(other.new, &other.name)));
        refs.dedup();
        Ok(comparison.updates)
    }
}

impl Comparison<'_> {
    fn add_ledger(&mut self, copy: &LedgerCopy, trust: Trust) -> ForgeResult<()> {
        let objects = self.forge.repo.objects()?;
        let refs = LedgerRefs::of(copy.ledger);
        let mut to_judge = Vec::new();
        for (name, &ours) in &copy.refs {
            let theirs = self.listed.get(name).copied();
            if theirs == Some(ours) {
                continue;
            }
            let found = Difference {
                name,
                kind: refs.read(name),
                ours,
                theirs,
                // A value that is unknown, or is no commit, is no ancestor either.
                has_diverged: theirs
                    .is_some_and(|it| !matches!(objects.is_ancestor(it, ours), Ok(true))),
            };
            match found.kind {
                Some(LaneRef::Proposal(id)) if !self.selection.allows(id) => {}
                Some(LaneRef::Kept(_) | LaneRef::Proposal(_)) => to_judge.push(found),
                _ if found.has_diverged => to_judge.push(found),
                _ => self.set(&found, ours),
            }
        }
        if !to_judge.is_empty() {
            self.judge(copy, trust, to_judge)?;
        }
        Ok(())
    }

    /// Adds the updates that depend on what the ledger says.
    fn judge(
        &mut self,
        copy: &LedgerCopy,
        trust: Trust,
        differences: Vec<Difference<'_>>,
    ) -> ForgeResult<()> {
        let mut loaded = load(&self.forge.repo, copy.ledger, trust).map_err(failure)?;
        let diverged = differences.iter().filter(|it| it.has_diverged);
        let mut names = BTreeSet::from_iter(diverged.map(|it| it.name.to_owned()));
        names.extend(unknown_lanes(&loaded, self.listed));
        let unfetched = self.forge.fetch_listed(&Vec::from_iter(names), self.listed);
        // Any lane may hold a withdrawal, or the decision that a link of `kept/` names.
        load_lanes(&mut loaded, self.listed).map_err(failure)?;
        for found in differences {
            // A ref that has moved since it was listed must not hold the others up either.
            if let Some(theirs) = found.theirs
                && (unfetched.contains_key(found.name) || !loaded.objects().contains(theirs)?)
            {
                self.updates.is_partial = true;
                continue;
            }
            let wanted = match &found.kind {
                Some(LaneRef::Lane(member)) => Some(lane_value(&mut loaded, member, &found)?),
                Some(LaneRef::Kept(member)) => self.kept_value(&loaded, member, &found)?,
                Some(LaneRef::Proposal(id))
                    if loaded.tally.is_for_forge(*id) && is_exempt_from_ref(&loaded.tally, *id) =>
                {
                    None
                }
                _ => Some(found.ours),
            };
            if let Some(value) = wanted
                && wanted != found.theirs
            {
                self.set(&found, value);
            }
        }
        Ok(())
    }

    /// Returns the forge's chain with the selected links of the panel added. Begins a new chain if
    /// the forge has something else than links. Returns `None` if the ref stays as it is.
    fn kept_value(
        &mut self,
        loaded: &Loaded,
        member: &MemberName,
        found: &Difference<'_>,
    ) -> Result<Option<Oid>, RepoError> {
        let mut budget = Budget::default();
        let mut chain = KeptChain::new(loaded, member, &mut budget);
        for base in [found.theirs, None] {
            match chain.join_selected(base, Some(found.ours), |id| self.selection.allows(id)) {
                Ok(joined) if matches!(self.selection, Selection::Unlinked(_)) => {
                    for decision in joined.added {
                        self.set_own_refs(loaded, decision);
                    }
                    return Ok(None);
                }
                Ok(joined) => {
                    self.updates.proposals.extend(joined.added);
                    return Ok(joined.tip);
                }
                Err(KeptError::Repo(error @ RepoError::Io { .. })) => return Err(error),
                Err(_) => {}
            }
        }
        Ok(Some(found.ours))
    }

    /// Gives each commit that the link for a decision would keep a ref of its own.
    fn set_own_refs(&mut self, loaded: &Loaded, decision: EntryId) {
        for first in kept_versions(&loaded.tally, decision) {
            let name = loaded.refs.proposal(*first);
            // The relay deletes such a ref if it has a wrong value.
            if let Some(commit) = loaded.tally.ref_change(*first).and_then(|it| it.to)
                && !self.listed.contains_key(&name)
            {
                self.updates.refs.push(forward(&name, commit));
                self.updates.proposals.insert(decision);
            }
        }
    }

    fn set(&mut self, found: &Difference<'_>, value: Oid) {
        if let Some(LaneRef::Proposal(id)) = found.kind {
            if self.proposal_refs == MAX_PROPOSALS {
                self.updates.is_partial = true;
                return;
            }
            self.proposal_refs += 1;
            self.updates.proposals.insert(id);
        }
        let refs = &mut self.updates.refs;
        for (other, old) in self.listed {
            if is_in_the_way(other, found.name) {
                refs.push(deletion(other, *old));
            }
        }
        refs.push(RefPush {
            name: found.name.to_owned(),
            old: found.theirs.map_or(Expect::Absent, Expect::Is),
            new: Some(value),
            rewrite: found.has_diverged,
        });
    }
}

fn failure(error: impl ToString) -> MirrorCondition {
    MirrorCondition::Failed {
        words: error.to_string(),
    }
}

/// Returns the forge's last well-formed entry of a lane if the panel's lane lacks it, and otherwise
/// the panel's. A member may be ahead there, and a fork is proof against its member.
fn lane_value(
    loaded: &mut Loaded,
    member: &MemberName,
    found: &Difference<'_>,
) -> Result<Oid, RepoError> {
    let mut commit = found.theirs.unwrap_or(found.ours);
    for _ in 0..SEARCHED_COMMITS {
        if let Ok(theirs) = loaded.load_lane(found.name, commit, member)? {
            let dag = loaded.tally.dag();
            // A member can propose a charter that gives this name another key, and sign with that.
            let key = |entry| key_of(dag, dag.entry(entry).charter, member);
            return Ok(match dag.find_oid(found.ours) {
                Some(ours) if !dag.reaches(theirs, ours) && key(theirs) == key(ours) => commit,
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

/// Returns whether Git cannot have both refs, because one would be a directory of the other.
fn is_in_the_way(other: &str, name: &str) -> bool {
    is_below(other, name) || is_below(name, other)
}

fn is_below(name: &str, directory: &str) -> bool {
    let rest = name.strip_prefix(directory);
    rest.is_some_and(|rest| rest.starts_with('/'))
}
