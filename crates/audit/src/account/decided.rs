//! Divides the commits of a decision among its changes.

use std::collections::BTreeSet;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Ancestry, Objects, RepoError};

use super::cause::{Cause, Causes, CommitStatus, Way};
use crate::arrivals::DecidedMove;
use crate::cherry_picks::tool_commits;

/// How the text of a mirror's merge begins. Ledgers hold these words, so they cannot change.
pub const MIRROR_MERGE: &str = "These commits reached the forge without a decision:";

/// Returns the causes of commits that a decision has brought to the value `from`.
pub(super) fn causes_of(
    ancestry: &mut Ancestry<'_>,
    decided: DecidedMove<'_>,
    from: Option<Oid>,
    mut commits: BTreeSet<Oid>,
) -> Result<Causes, RepoError> {
    let DecidedMove {
        tally,
        proposal,
        change,
    } = decided;
    let objects = ancestry.objects();
    let made = tool_commits(tally, objects, proposal.id);
    let mut causes = Causes::new();
    for id in tally.parts_or_itself(proposal.id) {
        if let Some(pushed) = merged_from_forge(tally, objects, id) {
            for commit in ancestry.take_new(&mut commits, pushed, from)? {
                causes.insert(
                    commit,
                    Cause::new(CommitStatus::Bypass, Way::Mirror, Some(id)),
                );
            }
        }
        let own = match made.get(&id) {
            Some(part) => ancestry.take_new(&mut commits, part.commit, from)?,
            None => std::mem::take(&mut commits),
        };
        let cause = Cause {
            may_inherit: change.from.is_none(),
            ..Cause::new(CommitStatus::Approved, Way::Decision, Some(id))
        };
        causes.extend(own.into_iter().map(|commit| (commit, cause.clone())));
    }
    Ok(causes)
}

/// Returns whether a change is one with which a panel's mirror merges a push to the forge.
pub fn is_mirror_merge(tally: &Tally, id: EntryId) -> bool {
    let first = tally.first_version(id);
    if let Some(change) = tally.ref_change(first)
        && change.text.starts_with(MIRROR_MERGE)
        && let Some(proposal) = tally.proposal(first)
        && let Some(node) = tally.dag().charter(proposal.charter)
    {
        return !node.charter.votes(&proposal.proposer);
    }
    false
}

/// Returns the forge's value if a change is a mirror's merge.
pub fn merged_from_forge(tally: &Tally, objects: &Objects, id: EntryId) -> Option<Oid> {
    if !is_mirror_merge(tally, id) {
        return None;
    }
    let change = tally.ref_change(tally.first_version(id))?;
    // A merge that is not here is not in the ref either.
    objects.parents(change.to?).ok()?.get(1).copied()
}

/// Returns the cause of a commit that a landed decision names, in constant time. `None` means that
/// only the whole account can tell.
pub fn look_up(
    tally: &Tally,
    ancestry: &mut Ancestry<'_>,
    name: &RefName,
    value: Oid,
    commit: Oid,
) -> Option<Cause> {
    let proposal = tally.decision_with(name, commit)?;
    if proposal.is_for_forge() || !tally.ref_progress(name, Some(value))?.has_landed(proposal) {
        return None;
    }
    let change = tally.ref_change(proposal.id)?;
    // A decision that only puts the ref back brings nothing.
    if tally
        .ref_change(change.base)
        .is_some_and(|it| it.to == change.to)
    {
        return None;
    }
    let brought = ancestry
        .new_among(&[commit].into(), change.to?, Some(change.from?))
        .ok()?;
    let decided = DecidedMove {
        tally,
        proposal,
        change,
    };
    causes_of(ancestry, decided, change.from, brought)
        .ok()?
        .remove(&commit)
}
