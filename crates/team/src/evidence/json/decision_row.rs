//! A decision, as the JSON of `audit` lists it.

use schemars::JsonSchema;
use serde::Serialize;

use crate::evidence::facts::ProposalFacts;
use crate::evidence::register::model::{ListedDecision, Question};

/// A decision, or a part of a decided batch.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct DecisionRow {
    /// The place among everything that was decided in the ledger, from 1.
    pub number: usize,
    /// How it was judged and decided.
    #[serde(flatten)]
    pub facts: ProposalFacts,
    /// Whether a known value of the ref contains the decision. `None` for a charter, for refs that
    /// are no longer protected, and for a clearance that backs no merge.
    pub landed: Option<bool>,
    /// How many commits it let into the ref.
    pub commits: usize,
    /// How its commits differ from what was decided, or why they could not be read.
    pub problem: Option<String>,
    /// The questions that find it.
    pub exceptions: Vec<Question>,
}

impl DecisionRow {
    pub fn of(row: ListedDecision) -> Self {
        Self {
            facts: row.facts,
            number: row.number,
            landed: row.landed,
            commits: row.commits,
            problem: row.problem,
            exceptions: row.exceptions,
        }
    }
}
