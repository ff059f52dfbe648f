//! What a genesis says about the ledger that its own ledger continues
//! (`ledger-spec/succession.md`).

use serde::{Deserialize, Serialize};

use super::reject::{Reject, RejectReason};
use super::statement::check_text;
use crate::charter::RefName;
use crate::id::{EntryId, Oid};

/// The ledger that a successor continues, and the last decision about each ref.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Succession {
    /// The last decision about each protected ref, sorted by ref.
    pub decided: Vec<LastDecision>,
    /// The ledger that is continued.
    pub ledger: EntryId,
    /// Why the members start a new ledger.
    pub text: String,
}

/// The last decision about a ref in the ledger that is continued.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LastDecision {
    /// The proposal that was decided.
    pub decision: EntryId,
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The decided value. `None` if the ref was deleted.
    pub value: Option<Oid>,
}

impl Succession {
    pub(super) fn check_form(&self) -> Result<(), Reject> {
        let mut pairs = self.decided.iter().zip(self.decided.iter().skip(1));
        if !pairs.all(|(one, next)| one.name < next.name) {
            let why = "the decisions are not sorted by ref, or a ref occurs twice";
            return Err(RejectReason::BadGenesis.because(why));
        }
        check_text(&self.text)
    }
}
