//! The ledgers that a successor continues, as `verify` and `audit` describe them.

use crate::client::SHOWN;
use crate::client::evidence::earlier::EarlierLedger;
use crate::quote;
use crate::wording::counted;

/// Returns the result for an earlier ledger in one line.
pub fn summary(earlier: &EarlierLedger) -> String {
    let result = if earlier.passes() {
        "verified up to the handover"
    } else if earlier.findings.is_empty() {
        "evidence is MISSING"
    } else {
        "has FINDINGS"
    };
    let mut line = format!(
        "earlier ledger {}: {}, {result}",
        earlier.ledger,
        counted(earlier.decisions, "decision")
    );
    if earlier.decisions > 0 {
        let id = earlier.ledger.short();
        line += &format!("; audit lists its decisions with --earlier {id}");
    }
    if let Some(consent) = &earlier.handover {
        line += &format!(". {consent}");
    }
    line
}

/// Returns the first findings and what is missing, a line each.
pub fn details(earlier: &EarlierLedger) -> impl Iterator<Item = String> {
    let all = earlier.findings.iter().chain(&earlier.missing);
    all.take(SHOWN).map(|text| quote::line(text))
}
