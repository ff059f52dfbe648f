//! The reasons why bytes are not an entry. Each reason has a stable code. Errors of this machine,
//! such as a failed read, are no such reasons.

use std::fmt;

/// Declares the reasons. A row has the name, the code and the meaning.
macro_rules! reasons {
    ($($name:ident $code:literal $meaning:literal;)*) => {
        /// The reason why bytes are not an entry. `ledger-spec/reasons.md` defines each reason, and
        /// `ledger-spec/vectors/` has examples of each.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum RejectReason {
            $(#[doc = $meaning] $name,)*
        }

        impl RejectReason {
            /// All reasons, in the order of the table in `ledger-spec/reasons.md`.
            pub const ALL: [Self; [$($code),*].len()] = [$(Self::$name),*];

            /// Returns the code, as JSON, the specification and the names of vectors have it.
            pub fn code(self) -> &'static str {
                match self {
                    $(Self::$name => $code,)*
                }
            }

            /// Returns what the code means, as part of a sentence.
            pub fn meaning(self) -> &'static str {
                match self {
                    $(Self::$name => $meaning,)*
                }
            }
        }
    };
}

reasons! {
    NotACommit "NOT_A_COMMIT" "the object is not a commit, or is missing";
    TooLarge "TOO_LARGE" "the object is larger than an entry may be";
    BadTemplate "BAD_TEMPLATE" "the commit does not have the exact form of an entry";
    NoSignature "NO_SIGNATURE" "the commit is not signed";
    BadArmour "BAD_ARMOUR" "the signature is not in the exact form that ssh-keygen writes";
    BadJson "BAD_JSON" "the payload is not JSON of the known shape";
    UnknownVersion "UNKNOWN_VERSION" "the format version is not known to this program";
    NotCanonical "NOT_CANONICAL" "the payload is not in its canonical form";
    LimitExceeded "LIMIT_EXCEEDED" "a count or number is over its limit";
    BadText "BAD_TEXT" "a text is empty, too long or holds control characters";
    BadStatement "BAD_STATEMENT" "a statement is in a position that is not allowed, or contradicts itself";
    BadSubjectLine "BAD_SUBJECT_LINE" "the subject line is not the one that the payload determines";
    WrongObjectFormat "WRONG_OBJECT_FORMAT"
        "the entry, or an id in it, is in another object format than its repository";
    BadGenesis "BAD_GENESIS" "the genesis entry cannot create a ledger";
    WrongLedger "WRONG_LEDGER" "the entry belongs to another ledger";
    BadParent "BAD_PARENT" "a parent is missing or not a well-formed entry";
    ParentMismatch "PARENT_MISMATCH" "a parent commit is not the entry that the payload names";
    BadLane "BAD_LANE" "the first parent is neither the member's own entry nor the genesis";
    BadSequence "BAD_SEQUENCE" "the sequence number does not follow";
    UnknownCharter "UNKNOWN_CHARTER" "the named charter is not among the entry's ancestors";
    CharterWentBack "CHARTER_WENT_BACK" "an earlier entry of the member names a later charter";
    NotAMember "NOT_A_MEMBER" "the named charter has no such member";
    BadSignature "BAD_SIGNATURE" "the signature is not the member's over these bytes";
}

impl fmt::Display for RejectReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.code())
    }
}

/// An error: the bytes are not an entry.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}: {}{}{detail}", reason.meaning(), if detail.is_empty() { "" } else { ": " })]
pub struct Reject {
    /// The reason.
    pub reason: RejectReason,
    /// What was found, for people. It can quote hostile input, so clean it before you print it.
    pub detail: String,
}

impl Reject {
    /// Returns an error with a detail. Cuts the detail to 300 characters, because it can quote
    /// input.
    pub fn new(reason: RejectReason, detail: impl Into<String>) -> Self {
        let detail: String = detail.into();
        Self {
            reason,
            detail: detail.chars().take(300).collect(),
        }
    }
}

impl RejectReason {
    /// Returns an error with this reason and a detail.
    pub(super) fn because(self, detail: impl Into<String>) -> Reject {
        Reject::new(self, detail)
    }
}

impl From<RejectReason> for Reject {
    fn from(reason: RejectReason) -> Self {
        Self::new(reason, "")
    }
}
