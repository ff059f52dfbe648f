//! The statements about branches that a forge merges (`ledger-spec/pull-requests.md`, section 3).

mod acknowledge;
mod receipt;
mod request;
mod revoke;
mod tip;

use serde::{Deserialize, Serialize};

use super::form::Form;
use crate::charter::Version;
use crate::id::{EntryId, Oid};
use crate::ledger::reject::{Reject, RejectReason};

pub use acknowledge::Acknowledge;
pub use receipt::Receipt;
pub use request::PullRequest;
pub use revoke::Revoke;
pub use tip::{Head, Tip};

/// A statement about a branch that a forge merges.
///
/// In JSON, [`Statement`](super::Statement) writes each of these as a kind of its own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ForgeStatement {
    /// Binds a proposal to a pull request.
    Request(PullRequest),
    /// Says at which commit a voter found the branch.
    Tip(Tip),
    /// Says that a proposal must not be merged after a commit.
    Revoke(Revoke),
    /// Says where the forge merged a proposal.
    Receipt(Receipt),
    /// Accepts gaps.
    Acknowledge(Acknowledge),
}

impl ForgeStatement {
    fn form(&self) -> &dyn Form {
        match self {
            Self::Request(form) => form,
            Self::Tip(form) => form,
            Self::Revoke(form) => form,
            Self::Receipt(form) => form,
            Self::Acknowledge(form) => form,
        }
    }
}

impl Form for ForgeStatement {
    fn subject_words(&self) -> String {
        self.form().subject_words()
    }

    fn exists_in(&self, version: Version) -> bool {
        version.has_forge
    }

    fn check_form(&self) -> Result<(), Reject> {
        self.form().check_form()?;
        if self.objects().iter().any(Oid::is_zero) {
            return Err(RejectReason::BadStatement.because("an object id is all zeros"));
        }
        Ok(())
    }

    fn objects(&self) -> Vec<Oid> {
        self.form().objects()
    }

    fn proposal(&self) -> Option<EntryId> {
        self.form().proposal()
    }
}
