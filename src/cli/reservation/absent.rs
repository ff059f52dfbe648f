//! What a program without a forge's API does in place of a reservation.

use std::path::Path;

use git_quorum_gate::doctor::Finding;
use git_quorum_repository::repo::{LANDING_KEY, LANDING_URL};
use git_quorum_team::changes::proposing::outside_request::RequestDetails;
use git_quorum_team::{Code, Context, Error, Result, Session};

use super::{Reserve, Reserved};

fn lacks_api() -> Error {
    let hint = format!(
        "add a deploy key that may write, let only deploy keys move the protected refs, and name the key and \
         its SSH address in {LANDING_KEY} and {LANDING_URL}"
    );
    Error::new(
        Code::Usage,
        "This build of git-quorum cannot reach a forge's API.",
    )
    .hint(hint)
}

pub(crate) fn reserve(_: &Session, _: &Context, _: &Reserve) -> Result<Reserved> {
    Err(lacks_api())
}

pub(crate) fn offer(_: &Session, _: &Context, _: &Reserve) -> Result<Option<Reserved>> {
    Ok(None)
}

pub(crate) fn end(_: &Session, _: Option<&Path>) -> Result<bool> {
    Err(lacks_api().hint("delete the rules and the deploy key in the forge's settings"))
}

pub(crate) fn release(session: &Session, _: Option<&Path>) -> Option<String> {
    session.repo.config(LANDING_KEY).ok()??;
    Some("left the forge's rules. To push again, delete them in its settings".to_owned())
}

pub(crate) fn findings(_: &Session, _: Option<&Path>) -> Result<Vec<Finding>> {
    Ok(Vec::new())
}

pub(crate) fn request_details(
    _: &Session,
    _: &str,
    _: u64,
    _: Option<&Path>,
) -> Result<RequestDetails> {
    Err(lacks_api())
}
