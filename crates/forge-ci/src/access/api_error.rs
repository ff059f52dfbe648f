//! Maps the failures of a forge's API to our codes.

use git_quorum_forge::Error as ApiError;
use git_quorum_team::Code;

/// Returns the code for a call of the API that has failed.
pub fn code_of_api_error(error: &ApiError) -> Code {
    match error {
        ApiError::Unauthorized | ApiError::NotAdmitted { .. } | ApiError::Forbidden { .. } => {
            Code::AccessDenied
        }
        ApiError::NotFound => Code::NoRemoteRepository,
        ApiError::RateLimited { .. } | ApiError::BudgetSpent => Code::RateLimited,
        ApiError::Unreachable { .. } => Code::Unreachable,
        ApiError::Invalid { .. } => Code::Usage,
        _ => Code::Transport,
    }
}
