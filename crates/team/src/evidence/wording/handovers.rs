//! The result for an earlier ledger.

use git_quorum_core::consensus::NotASuccessor;
use git_quorum_repository::wording::{counted, fault_sentence};

use super::violations::violation;
use crate::evidence::earlier::{EarlierLedger, EarlierProblem};

const FETCH: &str = "If the remote has them, `git quorum join` fetches them.";

/// Returns the result for an earlier ledger in one line.
pub fn earlier_ledger(earlier: &EarlierLedger) -> String {
    let result = if earlier.passes() {
        "verified up to the handover"
    } else if earlier.accuses_nobody() {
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

/// Returns a sentence for each violation, fault and move without a decision.
pub(crate) fn accusations(earlier: &EarlierLedger) -> Vec<String> {
    let found = earlier
        .problems
        .iter()
        .filter(|it| !it.is_missing_evidence());
    found.map(problem).collect()
}

/// Returns a sentence for each piece of evidence that this clone lacks.
pub(crate) fn missing_evidence(earlier: &EarlierLedger) -> Vec<String> {
    let found = earlier
        .problems
        .iter()
        .filter(|it| it.is_missing_evidence());
    found.map(problem).collect()
}

fn problem(problem: &EarlierProblem) -> String {
    match problem {
        EarlierProblem::Absent => format!("Its entries are not here. {FETCH}"),
        EarlierProblem::Succession(NotASuccessor::UnknownDecision(id)) => {
            format!(
                "Its entries end before {}, the handover. {FETCH}",
                id.short()
            )
        }
        EarlierProblem::Succession(NotASuccessor::OtherDecision(name)) => {
            format!("Its successor does not continue {name} from the last decision.")
        }
        EarlierProblem::Succession(_) => {
            "The rules do not let its successor take its place.".to_owned()
        }
        EarlierProblem::Violation(it) => violation(it),
        EarlierProblem::Unread(doubt) => format!(
            "Decision {} on {} {}, so its commits do not count as approved.",
            doubt.decision.short(),
            doubt.name.short(),
            doubt.kind().words()
        ),
        EarlierProblem::FirstVersionsMissing(count) => {
            let decisions = counted(*count, "decision");
            format!("The commits that reviewers read for {decisions} are not here.")
        }
        EarlierProblem::Fault(fault) => fault_sentence(fault),
        EarlierProblem::Move(moved) => {
            let before = moved.before.short();
            format!("{} moved without a decision before {before}.", moved.name)
        }
    }
}
