//! The reasons for a revocation.

/// Why a proposal must not be merged from now on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    Merged,
    Closed,
    Retargeted,
    Revised,
    /// Its `from` was never seen, or the same change was merged since.
    Outdated,
    /// It does not match its objects or its request.
    Untrue,
    /// Its machine has proposed the same too often.
    Repeated,
    Withdrawn,
    NewCharter,
    Revoked,
    Objection,
    CheckFailed,
}

impl Cause {
    pub(crate) fn text(self) -> &'static str {
        match self {
            Self::Merged => "The request was merged.",
            Self::Closed => "The request was closed.",
            Self::Retargeted => "The request is for another branch.",
            Self::Revised => "The request was revised.",
            Self::Outdated => "The request must be updated from its target branch.",
            Self::Untrue => "The proposal does not match the request.",
            Self::Repeated => "The change was proposed too often.",
            Self::Withdrawn => "The proposal was withdrawn.",
            Self::NewCharter => "The charter has changed.",
            Self::Revoked => "Other voters have revoked the proposal.",
            Self::Objection => "An approval is missing, or somebody objects.",
            Self::CheckFailed => "A check has failed.",
        }
    }
}
