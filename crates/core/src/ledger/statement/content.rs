//! The content of a proposal, whatever its subject.

use super::propose::RefProposal;
use super::propose_answer::AnswerProposal;
use super::propose_charter::CharterProposal;
use crate::charter::RefName;
use crate::id::EntryId;

/// The content of a proposal.
#[derive(Debug, Clone, Copy)]
pub enum Content<'a> {
    /// The proposed move of a ref.
    Ref(&'a RefProposal),
    /// The proposed charter.
    Charter(&'a CharterProposal),
    /// The proposed answer to a question.
    Answer(&'a AnswerProposal),
}

impl<'a> Content<'a> {
    /// Returns the proposal's title.
    pub fn title(self) -> &'a str {
        match self {
            Self::Ref(change) => &change.title,
            Self::Charter(change) => &change.title,
            Self::Answer(answer) => &answer.title,
        }
    }

    /// Returns the proposal's description.
    pub fn text(self) -> &'a str {
        match self {
            Self::Ref(change) => &change.text,
            Self::Charter(change) => &change.text,
            Self::Answer(answer) => &answer.text,
        }
    }

    /// Returns the decision that the proposal builds on, or the root of the chain.
    pub fn base(self) -> EntryId {
        match self {
            Self::Ref(change) => change.base,
            Self::Charter(change) => change.base,
            Self::Answer(answer) => answer.base,
        }
    }

    /// Returns the ref that the proposal moves, or `None` if it moves none.
    pub fn ref_name(self) -> Option<&'a RefName> {
        self.as_ref_change().map(|change| &change.name)
    }

    /// Returns the proposed move of a ref, or `None` if the proposal moves none.
    pub fn as_ref_change(self) -> Option<&'a RefProposal> {
        match self {
            Self::Ref(change) => Some(change),
            Self::Charter(_) | Self::Answer(_) => None,
        }
    }

    /// Returns the proposed charter, or `None` if the proposal does not change the charter.
    pub fn as_charter_change(self) -> Option<&'a CharterProposal> {
        match self {
            Self::Charter(change) => Some(change),
            Self::Ref(_) | Self::Answer(_) => None,
        }
    }

    /// Returns the proposed answer, or `None` if the proposal answers no question.
    pub fn as_answer(self) -> Option<&'a AnswerProposal> {
        match self {
            Self::Answer(answer) => Some(answer),
            Self::Ref(_) | Self::Charter(_) => None,
        }
    }
}
