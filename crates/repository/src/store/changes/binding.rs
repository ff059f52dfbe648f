//! Computes from Git objects what a proposal binds (`ledger-spec/change.md`), and checks that a
//! proposal has the same values.

use std::fmt;

use git_quorum_core::charter::{Charter, MemberName, RefName, TrustedPaths};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_core::mutation::LaterMutation;

use super::batch::is_true_batch;
use super::carrier::Carrier;
use super::trusted_change::is_trusted_change;
use crate::repo::{Objects, RepoError};
use crate::store::read::budget::Budget;
use crate::store::requests::synthetic_commit::has_permitted_commit;

/// The fields of a proposal that the objects determine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Binding {
    /// The change digest.
    pub change: Digest,
    /// The state digest.
    pub state: Digest,
    /// Whether `to` does not descend from `from`.
    pub rewrite: bool,
    /// The names of the requirements and checks that the change touches, sorted. Under a charter with
    /// trusted paths, it also names the approval rule if the change needs that.
    pub touches: Vec<MemberName>,
}

/// A field of a proposal that its objects determine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BoundField {
    /// The change digest.
    Change,
    /// The state digest.
    State,
    /// The flag that says whether `to` does not descend from `from`.
    Rewrite,
    /// The requirements and checks that the change touches.
    Touches,
    /// The commit of a renewal.
    Renewal,
    /// The commits of a batch.
    Batch,
}

impl fmt::Display for BoundField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Change => "change digest",
            Self::State => "state digest",
            Self::Rewrite => "rewrite flag",
            Self::Touches => "list of requirements and checks",
            Self::Renewal => "claim to renew another proposal",
            Self::Batch => "list of the proposals that it carries",
        })
    }
}

/// The reason why a proposal does not match its objects.
#[derive(Debug, thiserror::Error)]
pub enum BindingError {
    /// The objects could not be read, or some are missing.
    #[error("objects of the proposed commit are missing: {0}")]
    Objects(#[from] RepoError),
    /// The named field differs from the computed value.
    #[error("the proposal's {0} is not what its commits say")]
    Differs(BoundField),
}

/// A move of a ref, and the charter and decision that a proposal of it builds on.
#[derive(Debug, Clone, Copy)]
pub struct ProposedMove<'a> {
    /// The charter under which the proposal is made.
    pub charter: &'a Charter,
    /// The last decision about the ref, or the root of its chain.
    pub base: EntryId,
    /// The ref.
    pub name: &'a RefName,
    /// The value before. `None` if the ref is absent.
    pub from: Option<Oid>,
    /// The value after. `None` if the ref is deleted.
    pub to: Option<Oid>,
    /// The first versions that a renewal or a batch brings. Empty for every other proposal.
    pub brings: &'a [EntryId],
}

impl ProposedMove<'_> {
    /// Returns whether the move is a trusted change, or brings only such changes.
    fn is_trusted(&self, tally: &Tally, objects: &Objects) -> Result<bool, RepoError> {
        let trust = self.charter.trust();
        if self.brings.is_empty() {
            return is_trusted_change(objects, trust, self.name, self.from, self.to);
        }
        for id in self.brings {
            let Some(first) = tally.ref_change(*id) else {
                return Ok(false);
            };
            if !is_trusted_change(objects, trust, &first.name, first.from, first.to)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Computes what a proposal of this move binds.
pub fn compute_binding(
    tally: &Tally,
    objects: &Objects,
    proposed: ProposedMove<'_>,
) -> Result<Binding, RepoError> {
    let ProposedMove {
        charter,
        base,
        name,
        from,
        to,
        ..
    } = proposed;
    let change = objects.change_digest(from, to)?;
    let before = tally.ref_change(base).filter(|before| before.name == *name);
    // Nobody has reviewed how the ref came from the decided value to another one. So the proposal
    // needs everything that any change of the ref could need.
    let has_moved = before.is_some_and(|before| before.to != from);
    let mut touches = if has_moved {
        let conditions = charter.conditions_for(name);
        conditions.map(|condition| condition.name.clone()).collect()
    } else {
        charter.touched(name, || objects.changed_paths(from, to))?
    };
    // The first decision of a chain also accepts whatever the ref had before.
    let continues = (before.is_some() && !has_moved) || LaterMutation::TrustedBase.is_active();
    if !charter.trust().is_empty() && !(continues && proposed.is_trusted(tally, objects)?) {
        touches.push(TrustedPaths::name_of_rule());
    }
    touches.sort();
    let previous = match before.filter(|before| before.to == from) {
        Some(before) => before.state,
        // A forge branch has no chain, so there is no earlier state to link to.
        None if charter.forge().branch(name).is_some() => Digest::new([0; 32]),
        None => objects.state_root(from)?,
    };
    let state = objects.state_digest(previous, change, to)?;
    let rewrite = match (from, to) {
        (Some(from), Some(to)) => !objects.is_ancestor(from, to)?,
        _ => false,
    };
    Ok(Binding {
        change,
        state,
        rewrite,
        touches,
    })
}

/// Checks that the fields of a proposal match its objects. A proposal of a charter names no
/// objects.
pub fn check_binding(tally: &Tally, objects: &Objects, id: EntryId) -> Result<(), BindingError> {
    check_binding_within(tally, objects, id, &mut Budget::default())
}

/// The same as [`check_binding`], but merges of lines spend a budget. If they exceed it, the check
/// fails whatever the proposal holds.
pub fn check_binding_within(
    tally: &Tally,
    objects: &Objects,
    id: EntryId,
    budget: &mut Budget,
) -> Result<(), BindingError> {
    let made_under = tally.proposal(id).map(|proposal| proposal.charter);
    let node = made_under.and_then(|charter| tally.dag().charter(charter));
    let (Some(node), Some(proposal)) = (node, tally.ref_change(id)) else {
        return Ok(());
    };
    // The state digest is the field that binds the bytes of the commit.
    let names_request = tally.named_request(id).is_some();
    if tally.is_for_forge(id) && !has_permitted_commit(objects, proposal, names_request)? {
        return Err(BindingError::Differs(BoundField::State));
    }
    // This needs no first version, whose commit a liar could hold back.
    let trust = node.charter.trust();
    if proposal.is_renewal_or_batch()
        && !trust.is_empty()
        && !proposal.touches.contains(&TrustedPaths::name_of_rule())
        && !trust.covers_all(&objects.changed_paths(proposal.from, proposal.to)?)
    {
        return Err(BindingError::Differs(BoundField::Touches));
    }
    let proposed = ProposedMove {
        charter: &node.charter,
        base: proposal.base,
        name: &proposal.name,
        from: proposal.from,
        to: proposal.to,
        brings: proposal.brings(),
    };
    let bound = compute_binding(tally, objects, proposed)?;
    // A renewal names the change of its first version, whatever was merged.
    let may_be_merged = proposal.renews.is_some()
        && (node.charter.version().merges_equal_edits || !node.charter.workflow().lines.is_empty());
    if bound.change != proposal.change && !may_be_merged {
        return Err(BindingError::Differs(BoundField::Change));
    }
    if bound.state != proposal.state {
        return Err(BindingError::Differs(BoundField::State));
    }
    if bound.rewrite != proposal.rewrite {
        return Err(BindingError::Differs(BoundField::Rewrite));
    }
    if bound.touches != proposal.touches {
        return Err(BindingError::Differs(BoundField::Touches));
    }
    let mut carrier = Carrier::new(tally, objects, &node.charter, proposal.base).within(*budget);
    let (field, is_true) = match proposal.renews {
        Some(first) => (
            BoundField::Renewal,
            is_true_renewal(&mut carrier, first, proposal, bound.change),
        ),
        None if proposal.is_batch() => (BoundField::Batch, is_true_batch(&mut carrier, proposal)),
        None => return Ok(()),
    };
    *budget = carrier.budget();
    if is_true? {
        Ok(())
    } else {
        Err(BindingError::Differs(field))
    }
}

/// Returns whether a renewal of the proposal `id` has the merge that the rules determine. `digest` is
/// the change digest of its own commits.
fn is_true_renewal(
    carrier: &mut Carrier<'_>,
    id: EntryId,
    proposal: &RefProposal,
    digest: Digest,
) -> Result<bool, RepoError> {
    let objects = carrier.objects;
    let (Some(from), Some(to)) = (proposal.from, proposal.to) else {
        return Ok(false);
    };
    match carrier.commit_for(id, from)? {
        Some(commit) => Ok(commit.is(objects, to)? && carrier.confirm(id, from, to, digest)?),
        None => Ok(false),
    }
}
