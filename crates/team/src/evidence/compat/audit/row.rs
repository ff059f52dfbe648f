//! A decision, as the released report lists it.

use std::collections::BTreeSet;

use git_quorum_core::id::EntryId;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::reviewing::merged::MergeFact;
use crate::evidence::compat::decision_record::{Dossier, Signer};
use crate::evidence::register::model::{ListedDecision, Question};

/// A decision, or a part of a decided batch.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct DecisionRow {
    /// The place among everything that was decided in the ledger, from 1.
    pub number: usize,
    /// How it was judged and decided.
    #[serde(flatten)]
    pub dossier: Dossier,
    /// Whether a known value of the ref contains the decision. `None` for a charter, for refs that
    /// are no longer protected, and for a clearance that backs no merge.
    pub landed: Option<bool>,
    /// How many commits it let into the ref.
    pub commits: usize,
    /// How its commits differ from what was decided, or why they could not be read.
    pub problem: Option<String>,
    /// The questions that find it.
    pub exceptions: Vec<Question>,
    /// The text of its certificate's file. `None` unless the request asks for certificates. JSON
    /// leaves it out.
    #[serde(skip)]
    pub certificate: Option<String>,
}

impl DecisionRow {
    pub fn of(row: ListedDecision) -> Self {
        Self {
            dossier: Dossier::of(row.facts),
            number: row.number,
            landed: row.landed,
            commits: row.commits,
            problem: row.problem,
            exceptions: row.exceptions,
            certificate: row.certificate,
        }
    }

    /// What a tool merged for this decision. Empty for a part, because its batch lists all merges.
    pub fn merges(&self) -> &[MergeFact] {
        if self.batch().is_some() {
            &[]
        } else {
            &self.dossier.merges
        }
    }

    /// The decided batch of which this is a part. `None` if it was decided itself.
    pub fn batch(&self) -> Option<EntryId> {
        self.dossier.decision.as_ref()?.batch
    }

    /// The members whose approvals counted.
    pub fn approvals(&self) -> &[Signer] {
        let decision = self.dossier.decision.as_ref();
        decision.map_or(&[], |decision| decision.approvals.as_slice())
    }
}

/// Returns the rows of all changes. Leaves out batches, because their parts have rows of their own.
pub fn changes(rows: &[DecisionRow]) -> impl Iterator<Item = &DecisionRow> {
    let batches: BTreeSet<_> = rows.iter().filter_map(DecisionRow::batch).collect();
    let rows = rows.iter();
    rows.filter(move |row| !batches.contains(&row.dossier.proposal))
}
