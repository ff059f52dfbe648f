//! What a tester and an author are told when the forge's CI cannot be read.

use git_quorum_forge::{self as api, Kind};
use git_quorum_repository::quote;
use git_quorum_team::runtime::jobs::ci::unchecked;
use git_quorum_team::{Error, Retry};

use crate::access::code_of_api_error;

/// Turns the failure of a call into an error.
pub(super) fn failed_read(kind: Kind, error: &api::Error) -> Error {
    let message = quote::line(&format!("Could not read the forge's CI: {error}."));
    let failure = Error::new(code_of_api_error(error), message);
    if failure.retry() == Retry::Never {
        let cause = "the forge does not let the tester's token read its CI.";
        return unchecked(failure.hint(token_advice(kind)), cause);
    }
    let cause = match error {
        api::Error::RateLimited { .. } => "the tester has reached the forge's rate limit.",
        _ => "the forge's API does not answer.",
    };
    unchecked(failure.hint("try again when the forge responds"), cause)
}

fn token_advice(kind: Kind) -> &'static str {
    match kind {
        Kind::GitHub => {
            "use a token of this repository that may read Actions, and Commit statuses if the \
             check names one"
        }
        Kind::Gitea => {
            "use a token with the scope read:repository, of an account that may read Actions. On \
             Gitea 1.25, it must be a token of the repository's owner"
        }
    }
}
