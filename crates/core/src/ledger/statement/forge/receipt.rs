//! The statement `receipt`: says where the forge merged a proposal.

use serde::{Deserialize, Serialize};

use crate::id::{EntryId, Oid};
use crate::ledger::reject::{Reject, RejectReason};
use crate::ledger::statement::form::Form;

/// A claim that a range of the branch is the merge of a proposal. Verifiers recompute the merge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Receipt {
    /// The value of the branch after the merge.
    pub after: Oid,
    /// The value of the branch before the merge.
    pub before: Oid,
    /// The proposal.
    pub proposal: EntryId,
}

impl Form for Receipt {
    fn subject_words(&self) -> String {
        format!("receipt {}", self.proposal.short())
    }

    fn check_form(&self) -> Result<(), Reject> {
        if self.before == self.after {
            let why = "before and after are the same: nothing was merged";
            return Err(RejectReason::BadStatement.because(why));
        }
        Ok(())
    }

    fn objects(&self) -> Vec<Oid> {
        vec![self.before, self.after]
    }

    fn proposal(&self) -> Option<EntryId> {
        Some(self.proposal)
    }
}
