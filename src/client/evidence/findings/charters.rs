//! The findings about changes of the rules (`ledger-spec/accounts.md`, section 8).

use super::changes::of_decision;
use super::model::{AuditFinding, FindingKind};
use crate::audit::account::Books;
use crate::audit::weakening::{RuleChange, rule_changes, rule_changes_between};
use crate::client::evidence::selection::Selection;
use crate::consensus::Tally;
use crate::wording::with_and;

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
            {
                findings.extend(of_decision(kind, tally, id).map(|it| quoting(it, &changes)));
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
    let text = format!("at the handover to ledger {}", ledger.short());
    Some(quoting(
        AuditFinding::new(kind_of(&changes)?, text),
        &changes,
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

/// Adds the changes to a finding. A report gives a note only one line.
fn quoting(mut finding: AuditFinding, changes: &[RuleChange]) -> AuditFinding {
    let phrases = Vec::from_iter(changes.iter().map(phrase));
    if finding.kind == FindingKind::RulesChanged {
        finding.text += &format!(": {}", phrases.join("; "));
        return finding;
    }
    finding.with_details(phrases)
}

fn phrase(change: &RuleChange) -> String {
    match change {
        RuleChange::Quorum { old, new } => format!(
            "the quorum goes from {} of {} to {} of {}",
            old.q, old.n, new.q, new.n
        ),
        RuleChange::NewKeys { voters, .. } => format!(
            "new voters or keys are a quorum by themselves: {}",
            with_and(voters)
        ),
        RuleChange::OwnApprovalCounts => {
            "approvals from the author's own fault domain now count".to_owned()
        }
        RuleChange::ConcentratedDomains => {
            "one fault domain may now hold more votes than may fail".to_owned()
        }
        RuleChange::SplitDomain => {
            "members of one fault domain now count as independent".to_owned()
        }
        RuleChange::MoreMerges => {
            "more merges now keep their approvals without a new review".to_owned()
        }
        RuleChange::Unprotects(pattern) => format!("{pattern} is no longer protected"),
        RuleChange::Rule(rule) if rule.is_new_key => {
            format!("a holder of the rule \"{}\" has a new key", rule.name)
        }
        RuleChange::Rule(rule) => format!(
            "easier to meet than before, or dropped: the rule \"{}\"",
            rule.name
        ),
        RuleChange::Command { check, old, new } => match new {
            Some(new) => format!("the check \"{check}\" runs `{new}` in place of `{old}`"),
            None => format!("the check \"{check}\" no longer runs `{old}`"),
        },
        RuleChange::NoAnswer(rule) => {
            format!("the rule \"{rule}\" no longer asks for a decided answer")
        }
        RuleChange::Policy => "gives a member override, or ends objections".to_owned(),
    }
}
