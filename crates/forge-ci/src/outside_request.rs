//! Asks a forge for the title and the target of an outsider's pull request.

use git_quorum_forge::read_request;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_team::changes::proposing::outside_request::RequestDetails;
use git_quorum_team::{Error, Result};

use crate::access::{UserForge, code_of_api_error, network_of};

pub fn details_of(repo: &Repo, forge: UserForge, number: u64) -> Result<RequestDetails> {
    let network = network_of(repo.environment());
    match read_request(&forge.address, forge.token, &network, number) {
        Ok(head) => Ok(RequestDetails {
            title: head.title,
            target: head.base.name,
        }),
        Err(error) => {
            let message = quote::line(&format!("Could not read request {number}: {error}."));
            Err(Error::new(code_of_api_error(&error), message))
        }
    }
}
