//! Which decisions a ref in direct mode holds, also after somebody has moved it without one
//! (`ledger-spec/records.md`, section 5).

use std::collections::{BTreeSet, HashMap};

use git_quorum_audit::{Backing, Location, RefAudit, decisions_about};
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;

use super::commits::Commits;
use super::record::ChangeState;

/// Returns the state of each decision on the present chain of a ref.
pub(crate) fn landings(
    tally: &Tally,
    commits: &dyn Commits,
    name: &RefName,
    values: &[RefAudit],
) -> HashMap<EntryId, ChangeState> {
    let Some(chain) = tally.chain(&Subject::Ref(name.clone())) else {
        return HashMap::new();
    };
    let moves = Vec::from_iter(chain.decided.iter().filter_map(|id| tally.ref_change(*id)));
    let values = Vec::from_iter(values.iter().filter(|it| it.name == *name));
    let mut states = vec![ChangeState::Decided; moves.len()];
    for audit in &values {
        // No gate guards the branch of a clone, so its own commits violate nothing.
        let is_guarded = audit.place != Location::Here || values.len() == 1;
        let is_violated = is_guarded && (is_unbacked(audit) || audit.set_back_from.is_some());
        let end = match audit.backing {
            _ if is_unbacked(audit) => moves.len(),
            // The decision that starts here can be one that accepts a bypass, after many others.
            Backing::NothingLanded => moves.iter().take_while(|it| it.from != audit.value).count(),
            _ => audit.landed,
        };
        let held = held_by(
            commits,
            moves.get(..end).unwrap_or_default(),
            audit.value,
            audit.landed,
        );
        for (index, state) in states.iter_mut().enumerate() {
            if held.contains(&index) {
                *state = ChangeState::Landed;
            } else if *state != ChangeState::Landed
                && (is_violated || (index < end && !is_unbacked(audit)))
            {
                // A ref that has left the value to delete may have been gone in between.
                let may_have_landed = moves
                    .get(index)
                    .is_some_and(|it| it.to.is_none() && it.from != audit.value);
                *state = if may_have_landed {
                    ChangeState::Unknown
                } else {
                    ChangeState::Missing
                };
            }
        }
    }
    chain.decided.into_iter().zip(states).collect()
}

/// The same for all decisions about a ref, also from before its protection ended or changed its
/// mode. `value` is that of the ref's account.
pub(crate) fn all_landings(
    tally: &Tally,
    commits: &dyn Commits,
    name: &RefName,
    values: &[RefAudit],
    value: Option<Oid>,
) -> HashMap<EntryId, ChangeState> {
    let mut states = landings(tally, commits, name, values);
    let all = decisions_about(tally, &Subject::Ref(name.clone()));
    if all.len() == states.len() {
        return states;
    }
    let moves = Vec::from_iter(all.iter().filter_map(|id| tally.ref_change(*id)));
    let held = held_by(commits, &moves, value, 0);
    for (index, id) in all.into_iter().enumerate() {
        states.entry(id).or_insert(match value {
            _ if held.contains(&index) => ChangeState::Landed,
            Some(_) => ChangeState::Missing,
            None => ChangeState::Unknown,
        });
    }
    states
}

fn is_unbacked(audit: &RefAudit) -> bool {
    matches!(audit.backing, Backing::NotBacked | Backing::AgreementBroken)
}

/// Returns the indices of the moves that have led to a value. Reads commits only after a bypass.
/// Where the commits cannot tell, the first `passed` moves count.
fn held_by(
    commits: &dyn Commits,
    moves: &[&RefProposal],
    value: Option<Oid>,
    passed: usize,
) -> BTreeSet<usize> {
    let mut held = BTreeSet::new();
    let mut history = None;
    // A move has landed if the next one that has landed starts at its result.
    let mut start = value;
    for (index, change) in moves.iter().enumerate().rev() {
        if change.to != start && (value.is_none() || change.to != value) {
            let contained = history.get_or_insert_with(|| {
                commits.contained(&moves.iter().filter_map(|it| it.to).collect(), value?)
            });
            let is_held = match (contained, change.to) {
                (Some(contained), Some(commit)) => contained.contains(&commit),
                _ => index < passed,
            };
            if !is_held {
                continue;
            }
        }
        held.insert(index);
        start = change.from;
    }
    held
}
