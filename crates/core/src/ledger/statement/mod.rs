//! Statements: what an entry can say. Each kind of statement has a file of its own, with its
//! fields, its limits and its words. This module knows the form of statements only. `consensus`
//! judges whether a statement counts.

mod ask;
mod check;
mod comment;
mod content;
mod forge;
mod form;
mod override_quorum;
mod overrule;
mod precommit;
mod prevote;
mod propose;
mod propose_answer;
mod propose_charter;
mod review;
mod text;
mod vote;
mod withdraw;

use std::borrow::Cow;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::reject::Reject;
use super::round::Round;
use crate::charter::Version;
use crate::id::{EntryId, Oid};
use form::Form;

pub use ask::Ask;
pub use check::CheckReport;
pub use comment::Comment;
pub use content::Content;
pub use forge::{Acknowledge, ForgeStatement, Head, PullRequest, Receipt, Revoke, Tip};
pub use override_quorum::Override;
pub use overrule::Overrule;
pub use precommit::Precommit;
pub use prevote::Prevote;
pub use propose::RefProposal;
pub use propose_answer::AnswerProposal;
pub use propose_charter::CharterProposal;
pub use review::{Review, Verdict};
pub(super) use text::check_text;
pub use text::check_words;
pub use vote::{Phase, VoteStatement};
pub use withdraw::Withdraw;

/// Defines [`Statement`], its two encodings, and the way to the [`Form`] of each kind. The kinds
/// after `forge:` share the variant [`Statement::Forge`].
macro_rules! statement_kinds {
    (
        $($(#[$doc:meta])* $kind:ident($form:ident),)*
        ; forge: $($forge_kind:ident($forge_form:ident),)*
    ) => {
        /// One statement of an entry.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum Statement {
            $($(#[$doc])* $kind($form),)*
            /// Says something about a branch that a forge merges.
            Forge(ForgeStatement),
        }

        /// The encoding in JSON: an object whose field `kind` names the kind.
        #[derive(Serialize, Deserialize)]
        #[serde(tag = "kind", rename_all = "kebab-case")]
        enum InJson<'a> {
            $($kind(Cow<'a, $form>),)*
            $($forge_kind(Cow<'a, $forge_form>),)*
        }

        impl<'a> From<&'a Statement> for InJson<'a> {
            fn from(statement: &'a Statement) -> Self {
                match statement {
                    $(Statement::$kind(form) => Self::$kind(Cow::Borrowed(form)),)*
                    $(Statement::Forge(ForgeStatement::$forge_kind(form)) => {
                        Self::$forge_kind(Cow::Borrowed(form))
                    })*
                }
            }
        }

        impl InJson<'_> {
            fn into_statement(self) -> Statement {
                match self {
                    $(Self::$kind(form) => form.into_owned().into(),)*
                    $(Self::$forge_kind(form) => form.into_owned().into(),)*
                }
            }
        }

        /// The encoding in the bytes of a snapshot: the number of the kind, and then its fields.
        #[derive(Serialize, Deserialize)]
        #[serde(remote = "Statement")]
        enum InBytes {
            $($kind($form),)*
            Forge(ForgeStatement),
        }

        impl Statement {
            fn form(&self) -> &dyn Form {
                match self {
                    $(Self::$kind(form) => form,)*
                    Self::Forge(form) => form,
                }
            }
        }

        $(impl From<$form> for Statement {
            fn from(form: $form) -> Self {
                Self::$kind(form)
            }
        })*

        $(impl From<$forge_form> for Statement {
            fn from(form: $forge_form) -> Self {
                Self::Forge(ForgeStatement::$forge_kind(form))
            }
        })*
    };
}

statement_kinds! {
    /// Proposes a value of a protected ref. The proposal has the id of its entry.
    Propose(RefProposal),
    /// Proposes the next charter. The proposal has the id of its entry.
    ProposeCharter(CharterProposal),
    /// Asks a question. The question has the id of its entry.
    Ask(Ask),
    /// Proposes the answer to a question. The proposal has the id of its entry.
    ProposeAnswer(AnswerProposal),
    /// Judges a proposal.
    Review(Review),
    /// Reports the result of a check on a proposal.
    Check(CheckReport),
    /// Withdraws a proposal of the same member.
    Withdraw(Withdraw),
    /// Casts a vote of the first phase.
    Prevote(Prevote),
    /// Casts a vote of the second phase.
    Precommit(Precommit),
    /// Says something about a proposal, without a verdict.
    Comment(Comment),
    /// Makes the approval before it replace the approvals of a quorum.
    Override(Override),
    /// Makes the approval before it answer an objection.
    Overrule(Overrule),
    ; forge:
    Request(PullRequest),
    Tip(Tip),
    Revoke(Revoke),
    Receipt(Receipt),
    Acknowledge(Acknowledge),
}

impl Statement {
    /// Returns the words of the commit's subject line for this statement.
    pub(super) fn subject_words(&self) -> String {
        self.form().subject_words()
    }

    /// Returns whether an entry of this format version can have the statement.
    pub(super) fn exists_in(&self, version: Version) -> bool {
        self.form().exists_in(version)
    }

    /// Checks texts, counts and values, and that the statement does not contradict itself.
    pub(super) fn check_form(&self) -> Result<(), Reject> {
        self.form().check_form()
    }

    /// Returns the ids of Git objects that the statement names.
    pub(super) fn objects(&self) -> Vec<Oid> {
        self.form().objects()
    }

    /// Returns whether the statement makes a proposal.
    pub fn proposes(&self) -> bool {
        self.content().is_some()
    }

    /// Returns whether the statement has the id of its entry: it makes a proposal, or asks a
    /// question. Such a statement is the first one of its entry.
    pub fn has_entry_id(&self) -> bool {
        self.proposes() || matches!(self, Self::Ask(_))
    }

    /// Returns what the statement proposes, or `None` if it makes no proposal.
    pub fn content(&self) -> Option<Content<'_>> {
        match self {
            Self::Propose(change) => Some(Content::Ref(change)),
            Self::ProposeCharter(change) => Some(Content::Charter(change)),
            Self::ProposeAnswer(answer) => Some(Content::Answer(answer)),
            Self::Ask(_)
            | Self::Review(_)
            | Self::Check(_)
            | Self::Withdraw(_)
            | Self::Comment(_)
            | Self::Override(_)
            | Self::Overrule(_)
            | Self::Forge(_)
            | Self::Prevote(_)
            | Self::Precommit(_) => None,
        }
    }

    /// Returns the proposal that the statement names. Returns `None` if it names no proposal, for
    /// example because it makes one.
    pub fn proposal(&self) -> Option<EntryId> {
        self.form().proposal()
    }

    /// Returns the proposal that the statement is about: the one that it makes or names. `entry` is
    /// the id of the statement's entry.
    pub fn proposal_in(&self, entry: EntryId) -> Option<EntryId> {
        if self.proposes() {
            Some(entry)
        } else {
            self.proposal()
        }
    }

    /// Returns the vote that the statement casts, or `None` if it casts no vote.
    pub fn vote(&self) -> Option<VoteStatement> {
        self.form().vote()
    }

    /// Returns the round of the vote that the statement casts, or `None` if it casts no vote.
    pub fn round(&self) -> Option<Round> {
        self.vote().map(|vote| vote.round)
    }
}

impl Serialize for Statement {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            InJson::from(self).serialize(serializer)
        } else {
            InBytes::serialize(self, serializer)
        }
    }
}

impl<'de> Deserialize<'de> for Statement {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            InJson::deserialize(deserializer).map(InJson::into_statement)
        } else {
            InBytes::deserialize(deserializer)
        }
    }
}
