//! Says why a forge's settings cannot be changed, and what to do about it.

use git_quorum_forge::{Address, Error as ApiError, Kind};
use git_quorum_repository::quote;
use git_quorum_team::{Code, Error};

use crate::access::code_of_api_error;

const ONLY_DETECTED: &str = "Until then, `git quorum verify` finds a push that nobody approved";

fn token_advice(address: &Address) -> &'static str {
    match address.kind {
        Kind::GitHub => {
            "log in with `gh auth login`, or give --token-file FILE a token with write access to \
             Administration. Its account must administer the repository"
        }
        Kind::Gitea => {
            "give --token-file FILE a token with the scope write:repository. Its account must \
             administer the repository"
        }
    }
}

pub(super) fn no_token(address: &Address) -> Error {
    let message = format!(
        "Reading or changing the rules of {} needs your token, which is not kept.",
        quote::line(&address.web_url())
    );
    Error::new(Code::Usage, message).hint(token_advice(address))
}

pub(super) fn api_failure(address: &Address, error: &ApiError) -> Error {
    let words = error.to_string();
    // GitHub tells these two causes from others only in its words.
    let hint = if words.contains("Upgrade to GitHub") {
        format!("make the repository public, or choose a plan with rulesets. {ONLY_DETECTED}")
    } else if words.contains("Deploy keys are disabled") {
        format!("ask an owner of the organization to allow deploy keys. {ONLY_DETECTED}")
    } else if error.refuses_login()
        || matches!(error, ApiError::Forbidden { .. } | ApiError::NotFound)
    {
        token_advice(address).to_owned()
    } else {
        "run the command again once the forge works".to_owned()
    };
    let message = quote::line(&format!(
        "The settings of {} are out of reach: {words}.",
        address.web_url()
    ));
    Error::new(code_of_api_error(error), message).hint(hint)
}
