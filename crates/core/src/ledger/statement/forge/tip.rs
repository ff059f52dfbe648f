//! The statement `tip`: a voter found a branch at a commit.

use serde::{Deserialize, Serialize};

use crate::charter::RefName;
use crate::id::{Digest, EntryId, Oid};
use crate::ledger::limits;
use crate::ledger::reject::{Reject, RejectReason};
use crate::ledger::statement::form::Form;
use crate::ledger::statement::text::check_count;

/// The value of a branch, as a voter has just fetched it. With a proposal, the voter also supports
/// merging a head for that proposal from this value on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tip {
    /// The value of the branch.
    pub commit: Oid,
    /// The head of the proposal's request. `None` exactly if there is no proposal.
    pub head: Option<Head>,
    /// The proposal.
    pub proposal: Option<EntryId>,
    /// The branch.
    #[serde(rename = "ref")]
    pub name: RefName,
}

/// The commit that a pull request asks to merge.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Head {
    /// The author digests of the request's commits, sorted. They identify these commits after a
    /// rebase.
    pub authors: Vec<Digest>,
    /// The commit.
    pub commit: Oid,
    /// The tree of the commit.
    pub tree: Oid,
}

impl Form for Tip {
    fn subject_words(&self) -> String {
        match self.proposal {
            Some(proposal) => format!("tip {}", proposal.short()),
            None => "tip".to_owned(),
        }
    }

    fn check_form(&self) -> Result<(), Reject> {
        let authors = self.head.as_ref().map_or(&[][..], |head| &head.authors);
        check_count("authors", authors.len(), limits::AUTHORS)?;
        if self.head.is_some() != self.proposal.is_some() {
            let why = "a tip has both a proposal and a head, or neither";
            return Err(RejectReason::BadStatement.because(why));
        }
        if !authors.is_sorted() {
            return Err(RejectReason::BadStatement.because("authors must be sorted"));
        }
        Ok(())
    }

    fn objects(&self) -> Vec<Oid> {
        match &self.head {
            Some(head) => vec![self.commit, head.commit, head.tree],
            None => vec![self.commit],
        }
    }

    fn proposal(&self) -> Option<EntryId> {
        self.proposal
    }
}
