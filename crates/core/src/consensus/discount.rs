//! Reason codes: why a statement of a well-formed entry does not count. The codes are stable. The
//! module `wording` has the sentences for people.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::charter::{ConditionName, SuccessionError};
use crate::id::EntryId;
use crate::ledger::Round;

/// Declares the reasons. A row has the code, the name, and what was found.
macro_rules! discounts {
    ($($(#[$doc:meta])* $code:literal $name:ident $(($found:ty))? $({$($fields:tt)*})?,)*) => {
        /// A stable reason code. `ledger-spec/reasons.md` defines each.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum DiscountReason {
            $(#[doc = $code] $name,)*
        }

        impl DiscountReason {
            /// All reason codes, in the order in which they are checked.
            pub const ALL: [Self; [$($code),*].len()] = [$(Self::$name),*];

            /// Returns the code, as JSON and the specification have it.
            pub fn code(self) -> &'static str {
                match self {
                    $(Self::$name => $code,)*
                }
            }
        }

        /// Why a statement does not count: the reason, with what was found.
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        pub enum Discount {
            $(#[doc = concat!($code, ".")] $(#[$doc])* $name $(($found))? $({$($fields)*})?,)*
        }

        impl Discount {
            /// Returns the reason without what was found.
            pub fn reason(&self) -> DiscountReason {
                match self {
                    $(Self::$name { .. } => DiscountReason::$name,)*
                }
            }
        }
    };
}

discounts! {
    "CHARTER_NOT_DECIDED" CharterNotDecided,
    "NOT_PROTECTED" NotProtected,
    "UNKNOWN_QUESTION" UnknownQuestion,
    "WRONG_BASE" WrongBase,
    "BASE_NOT_DECIDED" BaseNotDecided,
    /// The cited answer that is not decided.
    "ANSWER_NOT_DECIDED" AnswerNotDecided(EntryId),
    /// The requirement that asks for an answer.
    "NO_ANSWER_CITED" NoAnswerCited(ConditionName),
    "NOT_A_RENEWAL" NotARenewal,
    "NOT_A_BATCH" NotABatch,
    "NOT_A_SUCCESSOR" NotASuccessor(SuccessionError),
    /// The proposal that is not valid, or not among the ancestors.
    "UNKNOWN_PROPOSAL" UnknownProposal(EntryId),
    "NOT_THE_PROPOSER" NotTheProposer,
    "NOT_A_VOTER" NotAVoter,
    "OWN_APPROVAL" OwnApproval,
    "NOT_A_REPORTER" NotAReporter,
    "NO_APPROVAL" NoApproval,
    "NOT_AN_OVERRIDER" NotAnOverrider,
    "FROZEN" Frozen,
    "SLOT_DECIDED" SlotDecided,
    "ROUND_WENT_BACK" RoundWentBack {
        /// The later round in which the member has voted.
        voted: Round,
        /// The round of the vote that does not count.
        round: Round,
    },
    "SECOND_VOTE" SecondVote,
    "ROUND_NOT_ENTERED" RoundNotEntered {
        /// The round before the vote's round.
        before: Round,
        /// How many members have voted in the round before.
        voters: usize,
    },
    "NOT_APPROVED" NotApproved {
        /// How many approvals the proposal has.
        approvals: usize,
    },
    "LOCKED" Locked {
        /// The other proposal, to which the member is bound.
        proposal: EntryId,
        /// The round in which the member precommitted it.
        round: Round,
    },
    /// The proposal that is handed down.
    "HANDED_DOWN" HandedDown(EntryId),
    "NO_PREVOTE_QUORUM" NoPrevoteQuorum,
    "BAD_AGREEMENT_SIGNATURE" BadAgreementSignature,
}

impl fmt::Display for DiscountReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.code())
    }
}
