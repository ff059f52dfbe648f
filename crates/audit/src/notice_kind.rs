//! The kinds of notices, which are the comments that tools read, and the words that begin them.

use git_quorum_core::consensus::{EARLY_SUCCESS, NEEDS_APPROVAL};

macro_rules! notice_kinds {
    ($($kind:ident $label:expr;)*) => {
        /// The notice that a comment claims to be. Use it to tell notices from conversation,
        /// because a malformed or shortened notice keeps its kind.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum NoticeKind {
            $($kind,)*
        }

        impl NoticeKind {
            pub const ALL: &[Self] = &[$(Self::$kind,)*];

            /// Returns the words with which the comment begins.
            pub fn label(self) -> &'static str {
                match self {
                    $(Self::$kind => $label,)*
                }
            }
        }
    };
}

// Ledgers hold these labels, so they cannot change.
notice_kinds! {
    NeedsPerson "needs the person: ";
    NeedsNoPerson "no longer needs the person: ";
    CouldNotReview "could not review: ";
    CouldNotCheck "could not check ";
    EarlySuccess EARLY_SUCCESS;
    NeedsApproval NEEDS_APPROVAL;
    HoldsApproval "holds its approval: ";
    Pause "pause reviewer: ";
    Resume "resume reviewer: ";
    Retry "asks for one more run ";
    SawMerge "saw the merge: ";
    Misses "misses machine: ";
    IsPresent "machine is present";
    AsksForTerm "asks for term: ";
    GoesOnWithout "goes on without: ";
    Overrules "overrules: ";
    TeamSettings "team settings: ";
    Maintainers "maintainers are: ";
    FromBranch "proposed from branch: ";
    Inherits "inherits rejection: ";
    LacksHistory "lacks the history up to request: ";
    Start "refs stood at: ";
    Sighting "saw an undecided value: ";
    AcceptsMove "accepts an undecided move: ";
    AcceptsDecision "accepts a decision: ";
}

impl NoticeKind {
    /// Returns the kind whose label begins a comment, even if the rest is malformed.
    pub fn of(text: &str) -> Option<Self> {
        Self::ALL
            .iter()
            .copied()
            .find(|kind| text.starts_with(kind.label()))
    }

    /// Returns whether the notice is about who takes part. Its text is then one short line.
    pub fn is_about_attendance(self) -> bool {
        matches!(
            self,
            Self::Misses | Self::IsPresent | Self::AsksForTerm | Self::GoesOnWithout
        )
    }

    /// Returns whether the notice is about the values of refs, so that only accounts read it.
    pub fn is_for_accounts(self) -> bool {
        matches!(
            self,
            Self::Start | Self::Sighting | Self::AcceptsMove | Self::AcceptsDecision
        )
    }
}
