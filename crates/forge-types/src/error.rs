//! Why a call to a forge failed.

/// The result of a call to a forge.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Why a call failed. No text contains the token, and the forge's words are one short line.
///
/// After [`Error::Unreachable`] or [`Error::Server`], a write may have happened. Read before you
/// repeat it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The token is wrong, expired or revoked.
    #[error("the forge does not accept the token, which may have expired")]
    Unauthorized,
    /// No permission would help, for example because an App is not installed, or a token lacks
    /// single sign-on.
    #[error("{reason}")]
    #[non_exhaustive]
    NotAdmitted {
        /// What is in the way.
        reason: String,
        /// The page on which a person authorizes the token. It can differ in each response.
        link: Option<String>,
    },
    /// The forge forbids the call. Often the token or its account lacks a permission, but the status
    /// 403 alone does not prove that.
    #[error("the forge forbids the call: {permission}")]
    Forbidden {
        /// The forge's reason, with the missing permission if it names one.
        permission: String,
    },
    /// The forge wants a pause. Calls fail without reaching it until then.
    #[error("the forge accepts no more calls for {seconds} s")]
    RateLimited {
        /// How long to wait.
        seconds: u64,
    },
    /// The account has used up GitHub's separate budget for GraphQL. Most calls do not need it.
    #[error("the account has reached the rate limit of GraphQL, which programs such as gh use too")]
    BudgetSpent,
    /// The thing does not exist, or the token may not see it.
    #[error("the forge does not have it, or hides it from this token")]
    NotFound,
    /// The forge understood the call and declined it, for example with 405, 409 or 422.
    #[error("the forge refused the call with status {status}: {message}")]
    Refused {
        /// The HTTP status.
        status: u16,
        /// The forge's reason.
        message: String,
    },
    /// A response or a list exceeds the client's limit.
    #[error("the forge's response is too large")]
    TooLarge,
    /// No complete response arrived.
    #[error("cannot reach the forge: {reason}")]
    Unreachable {
        /// What failed.
        reason: String,
    },
    /// The response is not what the API describes.
    #[error("cannot understand the forge's response: {reason}")]
    Malformed {
        /// What is wrong.
        reason: String,
    },
    /// The forge has failed.
    #[error("the forge failed with status {status}: {message}")]
    Server {
        /// The HTTP status, 500 or more.
        status: u16,
        /// The forge's reason.
        message: String,
    },
    /// An address, a token or an argument cannot be used. Nothing was sent.
    #[error("{reason}")]
    Invalid {
        /// What is wrong, and what to use instead.
        reason: String,
    },
}

impl Error {
    /// Returns whether every other call would fail in the same way for now.
    pub fn stops_all_calls(&self) -> bool {
        self.refuses_login() || matches!(self, Self::RateLimited { .. } | Self::Unreachable { .. })
    }

    /// Returns whether the forge refuses the token or the App altogether.
    pub fn refuses_login(&self) -> bool {
        matches!(self, Self::Unauthorized | Self::NotAdmitted { .. })
    }

    /// Returns the error for a token or an App that an organization has not admitted.
    pub fn not_admitted(reason: String, link: Option<String>) -> Self {
        Self::NotAdmitted { reason, link }
    }

    /// Returns the error for a response that cannot be parsed.
    pub fn malformed(reason: impl Into<String>) -> Self {
        let reason = reason.into();
        Self::Malformed { reason }
    }

    /// Returns the error for a request that the forge calls invalid.
    pub fn invalid(reason: impl Into<String>) -> Self {
        let reason = reason.into();
        Self::Invalid { reason }
    }
}
