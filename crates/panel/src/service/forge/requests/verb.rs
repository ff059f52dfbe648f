//! The words with which commands begin.

/// The word with which a command begins.
pub(super) const PREFIX: &str = "/quorum";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verb {
    Dispute,
    Accept,
    Dismiss,
    Waive,
}

impl Verb {
    pub(crate) const ALL: [Self; 4] = [Self::Dispute, Self::Accept, Self::Dismiss, Self::Waive];

    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::Dispute => "dispute",
            Self::Accept => "accept",
            Self::Dismiss => "dismiss",
            Self::Waive => "waive",
        }
    }

    /// Returns the command as a code span, which gives no command itself.
    pub(crate) fn usage(self, code: &str) -> String {
        match self {
            Self::Dispute => format!("`{PREFIX} {} WHY`", self.word()),
            _ => format!("`{PREFIX} {} {code} WHY`", self.word()),
        }
    }
}
