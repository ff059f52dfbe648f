//! The findings about changes of the rules (`ledger-spec/accounts.md`, section 8).

use super::kind::FindingKind;
use super::model::{AuditFinding, Basis, DecisionHead};
use crate::audit::account::Books;
use crate::audit::weakening::{RuleChange, rule_changes, rule_changes_between};
use crate::client::evidence::selection::Selection;
use crate::consensus::Tally;

pub(crate) fn of_charters(books: &Books<'_>, selection: &Selection<'_>) -> Vec<AuditFinding> {
    let mut findings = Vec::new();
    for (earlier, later) in books.ledgers.iter().zip(books.ledgers.iter().skip(1)) {
        if selection.has_entry(later.tally.dag().ledger()) {
            findings.extend(of_first_charter(earlier.tally, later.tally));
        }
    }
    for tally in books.ledgers.iter().map(|it| it.tally) {
        for id in tally.charter_chain().decided {
            let changes = rule_changes(tally, id);
            if let Some(kind) = kind_of(&changes)
                && selection.has_entry(id)
                && let Some(head) = DecisionHead::of(tally, id)
            {
                findings.push(AuditFinding {
                    proposal: Some(id),
                    ..AuditFinding::new(kind, Basis::Charter(head, changes))
                });
            }
        }
    }
    findings
}

/// Compares the first charter of a successor with the last one of the earlier ledger.
fn of_first_charter(earlier: &Tally, successor: &Tally) -> Option<AuditFinding> {
    let ledger = successor.dag().ledger();
    let before = earlier.dag().charter(earlier.charter_in_force())?;
    let after = successor.dag().charter(ledger)?;
    let changes = rule_changes_between(&before.charter, &after.charter);
    let kind = kind_of(&changes)?;
    Some(AuditFinding::new(
        kind,
        Basis::FirstCharter(ledger, changes),
    ))
}

/// Returns `None` if there is nothing to say.
fn kind_of(changes: &[RuleChange]) -> Option<FindingKind> {
    if changes.iter().any(RuleChange::protects_less) {
        Some(FindingKind::RulesWeakened)
    } else if changes.is_empty() {
        None
    } else {
        Some(FindingKind::RulesChanged)
    }
}
