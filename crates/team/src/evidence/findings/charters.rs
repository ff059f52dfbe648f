//! The findings about changes of the rules (`ledger-spec/accounts.md`, section 8).

use git_quorum_audit::account::Books;
use git_quorum_audit::weakening::{RuleChange, rule_changes, rule_changes_at_handover};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use super::kind::FindingKind;
use super::model::{AuditFinding, Basis, CharterOverride, DecisionHead};
use crate::evidence::amendments::Amendments;
use crate::evidence::selection::Selection;

pub(crate) fn of_charters(books: &Books<'_>, selection: &Selection<'_>) -> Vec<AuditFinding> {
    let mut findings = Vec::new();
    for (earlier, later) in books.ledgers.iter().zip(books.ledgers.iter().skip(1)) {
        if selection.has_entry(later.tally.dag().ledger()) {
            findings.extend(of_first_charter(earlier.tally, later.tally));
        }
    }
    for tally in books.ledgers.iter().map(|it| it.tally) {
        for id in tally.charter_chain().decided {
            if selection.has_entry(id) {
                findings.extend(of_decided_charter(tally, id));
            }
        }
    }
    findings
}

fn of_decided_charter(tally: &Tally, id: EntryId) -> Option<AuditFinding> {
    let changes = rule_changes(tally, id);
    let overridden = override_of(tally, id);
    let kind = kind_of(&changes, overridden.as_ref())?;
    let head = DecisionHead::of(tally, id)?;
    let basis = Basis::Charter(head, changes, overridden.map(Box::new));
    Some(AuditFinding {
        proposal: Some(id),
        ..AuditFinding::new(kind, basis)
    })
}

/// Returns `None` unless the votes that decided a charter knew an override.
fn override_of(tally: &Tally, id: EntryId) -> Option<CharterOverride> {
    let base = tally.charter_change(id)?.base;
    let mut acts = Amendments::of(tally, id).overrides(base);
    acts.retain(|it| it.known_to_votes);
    if acts.is_empty() {
        return None;
    }
    Some(CharterOverride {
        acts,
        before: tally.dag().charter(base)?.charter.clone(),
        after: tally.dag().charter(id)?.charter.clone(),
    })
}

/// Compares the first charter of a successor with the last one of the earlier ledger.
fn of_first_charter(earlier: &Tally, successor: &Tally) -> Option<AuditFinding> {
    let ledger = successor.dag().ledger();
    let before = earlier.dag().charter(earlier.charter_in_force())?;
    let after = successor.dag().charter(ledger)?;
    let changes = rule_changes_at_handover(&before.charter, &after.charter);
    let kind = kind_of(&changes, None)?;
    Some(AuditFinding::new(
        kind,
        Basis::FirstCharter(ledger, changes),
    ))
}

/// Returns `None` if there is nothing to say.
fn kind_of(changes: &[RuleChange], overridden: Option<&CharterOverride>) -> Option<FindingKind> {
    let (alone, weaker): (Vec<_>, Vec<_>) = changes
        .iter()
        .filter(|it| it.protects_less())
        .partition(|it| matches!(it, RuleChange::Alone(_) | RuleChange::CommandOfSuccessor(_)));
    if weaker.iter().any(|it| !matches!(it, RuleChange::People(_))) {
        Some(FindingKind::RulesWeakened)
    } else if !weaker.is_empty() {
        Some(FindingKind::WithoutConsent)
    } else if overridden.is_some_and(CharterOverride::is_by_voter) {
        Some(FindingKind::RulesOverridden)
    } else if !alone.is_empty() {
        Some(FindingKind::WithoutSecondPerson)
    } else if overridden.is_some() || !changes.is_empty() {
        Some(FindingKind::RulesChanged)
    } else {
        None
    }
}
