//! Decides what counts as a violation. This is policy over the findings about values, decisions and
//! members. Pure functions; read nothing but their findings.

use std::collections::BTreeSet;
use std::sync::Arc;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{BrokenSlot, Fault, Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Objects, RepoError};
use git_quorum_repository::store::BoundField;

use super::backing::{Backing, Location, RefAudit};
use super::decisions::{DecisionAudit, audit_decisions};
use super::doubts::{Doubt, DoubtKind, Flaw, doubts};

/// The caller's requirements for the values.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Strictness {
    /// Whether the caller named the refs. If so, a branch of this clone is checked like any other
    /// value.
    pub refs_named: bool,
    /// Whether a decision must lead to every value, and each decision that a value contains must be
    /// compared with its commits. Otherwise a ref without decisions passes, and
    /// so does a value from which the first decisions start.
    pub all_backed: bool,
}

/// One reason why a repository does not hold what was decided.
#[derive(Debug, Clone)]
pub enum Violation {
    /// No decision leads to a value of a protected ref.
    NotBacked {
        /// The ref.
        name: RefName,
        /// Where the value was found.
        place: Location,
        /// The value. `None` if the ref is absent there.
        value: Option<Oid>,
        /// How the decisions relate to the value.
        backing: Backing,
    },
    /// A protected ref is at an earlier decision than before.
    SetBack {
        /// The ref.
        name: RefName,
        /// Where the value was found.
        place: Location,
        /// The value. `None` if the ref is absent there.
        value: Option<Oid>,
        /// The last decision that had landed.
        from: EntryId,
    },
    /// The commits of a decision differ from what was decided.
    DecisionDiffers {
        /// The decided proposal.
        proposal: EntryId,
        /// The field that differs.
        field: BoundField,
    },
    /// The commits of a decision cannot be read, although a ref contains its value.
    DecisionUnreadable {
        /// The decided proposal.
        proposal: EntryId,
        /// Why they cannot be read.
        why: Arc<RepoError>,
    },
    /// A slot has several decisions.
    AgreementBroken(BrokenSlot),
}

impl Violation {
    /// Returns the ref and where its value was found. `None` if it is about decisions only.
    pub fn place(&self) -> Option<(&RefName, &Location)> {
        match self {
            Self::NotBacked { name, place, .. } | Self::SetBack { name, place, .. } => {
                Some((name, place))
            }
            _ => None,
        }
    }

    /// Returns the decisions that it is about.
    pub fn decisions(&self) -> Vec<EntryId> {
        match self {
            Self::NotBacked { .. } => Vec::new(),
            Self::SetBack { from, .. } => vec![*from],
            Self::DecisionDiffers { proposal, .. } | Self::DecisionUnreadable { proposal, .. } => {
                vec![*proposal]
            }
            Self::AgreementBroken(slot) => slot.decisions.clone(),
        }
    }
}

/// The result of a verification.
#[derive(Debug, Clone)]
pub struct Verification {
    /// The checked values.
    pub refs: Vec<RefAudit>,
    /// All decisions. Those of the charter and of the checked refs come first.
    pub decisions: Vec<DecisionAudit>,
    /// The violations of rules by members. Faults alone are no violation of the repository.
    pub faults: Vec<Fault>,
    /// Why the repository does not hold what was decided. Empty if it does.
    pub violations: Vec<Violation>,
}

/// Checks these values, every decision, and the votes of all members.
///
/// `progress` gets the number of decisions begun so far, and the total.
pub fn verify(
    tally: &Tally,
    objects: &Objects,
    refs: Vec<RefAudit>,
    policy: Strictness,
    progress: impl Fn(usize, usize) + Sync,
) -> Verification {
    let names: BTreeSet<_> = refs.iter().map(|audit| audit.name.clone()).collect();
    let subjects: Vec<_> = std::iter::once(Subject::Charter)
        .chain(names.into_iter().map(Subject::Ref))
        .collect();
    let decisions = audit_decisions(tally, objects, &subjects, progress);
    let faults = tally.faults();
    let mut doubts = doubts(tally, objects, &decisions, &refs);
    // Evidence of misconduct comes before missing evidence.
    doubts.sort_by_key(|it| it.kind() != DoubtKind::Mismatch);
    let violations = violations(tally, &refs, &doubts, &faults, policy);
    Verification {
        refs,
        decisions,
        faults,
        violations,
    }
}

fn violations(
    tally: &Tally,
    refs: &[RefAudit],
    doubts: &[Doubt],
    faults: &[Fault],
    policy: Strictness,
) -> Vec<Violation> {
    let set_back = refs.iter().filter_map(|audit| {
        Some(Violation::SetBack {
            name: audit.name.clone(),
            place: audit.place.clone(),
            value: audit.value,
            from: audit.set_back_from?,
        })
    });
    let of_values = refs
        .iter()
        .filter(|audit| audit.set_back_from.is_none())
        .filter(|audit| is_value_violation(audit, refs, policy))
        .map(|audit| Violation::NotBacked {
            name: audit.name.clone(),
            place: audit.place.clone(),
            value: audit.value,
            backing: audit.backing,
        });
    let of_decisions = doubts
        .iter()
        .filter(|doubt| is_failure(doubt, refs, policy))
        .map(Violation::from);
    let broken = tally.broken(faults).into_iter();
    set_back
        .chain(of_values)
        .chain(of_decisions)
        .chain(broken.map(Violation::AgreementBroken))
        .collect()
}

/// Returns whether a value violates what was decided.
///
/// A branch of this clone may hold work that has not landed. It is no violation if the remote's
/// value is known and the caller did not name the ref. A branch that only has not followed its
/// remote is never one.
fn is_value_violation(audit: &RefAudit, refs: &[RefAudit], policy: Strictness) -> bool {
    let mut of_remotes = Vec::new();
    for other in refs {
        if other.name == audit.name && other.place != Location::Here {
            of_remotes.push(other.backing);
        }
    }
    let is_branch_of_clone = audit.place == Location::Here && !of_remotes.is_empty();
    if is_branch_of_clone && !policy.refs_named {
        return false;
    }
    match audit.backing {
        Backing::Backed | Backing::Older => false,
        Backing::NotBacked => true,
        Backing::NothingLanded if is_branch_of_clone && of_remotes.contains(&Backing::Backed) => {
            false
        }
        Backing::NothingDecided | Backing::NothingLanded | Backing::AgreementBroken => {
            policy.all_backed
        }
    }
}

impl From<&Doubt> for Violation {
    fn from(doubt: &Doubt) -> Self {
        let proposal = doubt.decision;
        match doubt.flaw.clone() {
            Flaw::Differs(field) => Self::DecisionDiffers { proposal, field },
            Flaw::Unreadable(why) => Self::DecisionUnreadable { proposal, why },
        }
    }
}

/// Returns whether a doubt fails a verification (`ledger-spec/comparison.md`, section 2).
fn is_failure(doubt: &Doubt, refs: &[RefAudit], policy: Strictness) -> bool {
    let is_value = refs.iter().any(|it| it.decision == Some(doubt.decision));
    doubt.accepted.is_none()
        && (doubt.kind() == DoubtKind::Mismatch || is_value || policy.all_backed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn audit(name: &str, place: Location, backing: Backing) -> RefAudit {
        RefAudit {
            name: name.parse().unwrap(),
            place,
            value: None,
            backing,
            decision: None,
            landed: 0,
            decided: 1,
            set_back_from: None,
        }
    }

    #[test]
    fn an_unbacked_local_branch_is_own_work_only_if_a_remote_has_the_ref_too() {
        const MAIN: &str = "refs/heads/main";
        let remote = || Location::Remote("origin".to_owned());
        let here = audit(MAIN, Location::Here, Backing::NotBacked);
        let other = audit("refs/heads/other", remote(), Backing::Backed);
        let violates = |shown: &[RefAudit], refs_named| {
            let refs = [std::slice::from_ref(&here), shown].concat();
            let policy = Strictness {
                refs_named,
                all_backed: false,
            };
            is_value_violation(&here, &refs, policy)
        };
        let shown = [audit(MAIN, remote(), Backing::Backed)];
        assert!(!violates(&shown, false));
        assert!(violates(&shown, true), "the caller asked about this branch");
        assert!(violates(&[], false), "there is no remote");
        assert!(violates(&[other], false), "no remote shows this ref");
    }

    #[test]
    fn a_branch_that_has_not_followed_its_remote_is_no_violation() {
        const MAIN: &str = "refs/heads/main";
        let policy = Strictness {
            refs_named: true,
            all_backed: true,
        };
        let remote = |backing| audit(MAIN, Location::Remote("origin".to_owned()), backing);
        let here = audit(MAIN, Location::Here, Backing::NothingLanded);
        let violates = |refs: &[RefAudit]| is_value_violation(&here, refs, policy);
        assert!(!violates(&[here.clone(), remote(Backing::Backed)]));
        assert!(violates(&[here.clone(), remote(Backing::NothingLanded)]));
        assert!(violates(std::slice::from_ref(&here)), "there is no remote");
        // The remote itself must follow.
        let behind = remote(Backing::NothingLanded);
        let both = [remote(Backing::Backed), behind.clone()];
        assert!(is_value_violation(&behind, &both, policy));
    }
}
