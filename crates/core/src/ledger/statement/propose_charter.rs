//! The statement `propose-charter`: proposes the next charter.

use serde::{Deserialize, Serialize};

use super::form::Form;
use super::text::{check_text, check_title};
use crate::charter::{ProposedCharter, Version};
use crate::id::EntryId;
use crate::ledger::reject::Reject;

/// A proposed charter.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CharterProposal {
    /// The charter that the proposed one follows.
    pub base: EntryId,
    /// The proposed charter.
    pub charter: ProposedCharter,
    /// A description for reviewers.
    pub text: String,
    /// A title for reviewers.
    pub title: String,
}

impl Form for CharterProposal {
    fn subject_words(&self) -> String {
        "propose charter".to_owned()
    }

    fn exists_in(&self, of_entry: Version) -> bool {
        match self.charter {
            ProposedCharter::Known(_) => true,
            ProposedCharter::Newer { version, .. } => version > of_entry.number,
        }
    }

    fn check_form(&self) -> Result<(), Reject> {
        check_title(&self.title)?;
        check_text(&self.text)
    }
}
