//! What the owner reads when a call of the forge's API has failed.

use git_quorum_forge::Error as ApiError;
use git_quorum_team::{Code, Error};

use git_quorum_forge_ci::access::code_of_api_error;

/// Describes a call that has failed. `what` completes "Cannot".
pub(super) fn failed_call(what: &str, error: &ApiError) -> Error {
    Error::new(code_of_api_error(error), format!("Cannot {what}: {error}."))
}

/// Describes a failure that holds all requests up.
pub(super) fn outage(error: &ApiError) -> Error {
    let message = match error {
        ApiError::RateLimited { .. } => return rate_limit(),
        ApiError::Unauthorized => {
            "Pull requests wait, because the forge does not accept the token. It may have expired. \
             Supply a new one: git quorum start --token-file FILE"
                .to_owned()
        }
        ApiError::NotAdmitted { link: Some(_), .. } => {
            format!("Pull requests wait: {error}. To get a link for that: git quorum doctor")
        }
        _ => format!("Pull requests wait: {error}."),
    };
    Error::new(code_of_api_error(error), message)
}

/// The message has no number of seconds, which would make each report a new event.
pub(super) fn rate_limit() -> Error {
    let message = "Pull requests wait until the forge's rate limit has passed.";
    Error::new(Code::RateLimited, message)
}
