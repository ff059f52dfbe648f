//! Fits what people write on the forge into the limits of an entry.

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{PullRequest, limits};
use git_quorum_forge::Request;
use git_quorum_team::excerpt::clipped;
use git_quorum_team::{Code, Error, Result};

/// The longest text that is taken from the forge, in bytes. It leaves room for our own words.
const TEXT_BYTES: usize = limits::TEXT_BYTES / 2;

/// Returns a text as one line that is not empty.
pub(super) fn title(text: &str) -> String {
    line(text, limits::TITLE_BYTES)
}

/// Returns a text as an item of evidence.
pub(super) fn evidence(text: &str) -> String {
    line(text, limits::EVIDENCE_BYTES)
}

/// Returns a text without the control characters that entries refuse.
pub(super) fn text(text: &str) -> String {
    let is_allowed = |it: &char| !it.is_control() || ['\n', '\t'].contains(it);
    clipped(text.chars().filter(is_allowed).collect(), TEXT_BYTES)
}

fn line(text: &str, bytes: usize) -> String {
    match text.replace(char::is_control, " ").trim() {
        "" => "(empty)".to_owned(),
        words => clipped(words.to_owned(), bytes),
    }
}

/// Returns the statement that binds a proposal to a request.
pub(super) fn request(request: &Request, proposal: Option<EntryId>) -> Result<PullRequest> {
    let account = request.author.id.parse();
    Ok(PullRequest {
        account: account.map_err(|error| Error::new(Code::BadConfig, format!("{error}.")))?,
        login: title(&request.author.login),
        number: request.number,
        proposal,
        url: evidence(&request.url),
    })
}
