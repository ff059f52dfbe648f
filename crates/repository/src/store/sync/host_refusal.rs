//! Judges whether a host has refused a push by a rule, or has only failed (ADR 0059).
//!
//! Git reports both as a rejected ref. A rule has lasting effects here: a proposal is withdrawn, or a
//! member leaves landing to others.

use std::time::Duration;

use super::exchange::ExchangeError;
use super::push_outcome::PushOutcome;
use crate::failpoint;
use crate::repo::{Repo, TransportError, remote_label};

/// The pause before a refused push is repeated.
const PAUSE: Duration = Duration::from_secs(1);

/// What forges say during an incident.
const SERVER_ERRORS: &[&str] = &[
    // GitHub
    "Internal Server Error",
    "fatal error in commit_refs",
    "Unable to determine if workflow can be created or updated due to timeout",
    // GitLab
    "500 Internal Server Error",
    "Internal API error (5",
    "Internal API unreachable",
];

/// Pushes, and pushes again after a pause if the host refuses. So a refusal by the host that this
/// function returns is a rule. A gate gives its reasons as codes, and is not asked twice.
///
/// # Errors
/// Also if the host reports an error of its own. A later push may work then.
pub(super) fn confirming_refusal(
    repo: &Repo,
    remote: &str,
    mut push: impl FnMut() -> Result<PushOutcome, ExchangeError>,
) -> Result<PushOutcome, ExchangeError> {
    let first = push()?;
    if !first.is_refused_by_host() {
        return Ok(first);
    }
    repo.pause(failpoint::deadline(PAUSE));
    let second = push()?;
    if second.is_refused_by_host()
        && let Some(words) = server_error(&second).or(server_error(&first))
    {
        return Err(remote_failed(remote, words));
    }
    Ok(second)
}

/// Judges a push that is not repeated. Its refusal may be a passing one.
///
/// # Errors
/// If the host reports an error of its own.
pub(super) fn unless_server_error(
    remote: &str,
    outcome: PushOutcome,
) -> Result<PushOutcome, ExchangeError> {
    match server_error(&outcome) {
        Some(words) if outcome.is_refused_by_host() => Err(remote_failed(remote, words)),
        _ => Ok(outcome),
    }
}

fn remote_failed(remote: &str, words: &str) -> ExchangeError {
    let failure = TransportError::RemoteFailed {
        remote: remote_label(remote),
        message: words.to_owned(),
    };
    failure.into()
}

/// Returns the reason or the line in which a host reports an error of its own.
fn server_error(outcome: &PushOutcome) -> Option<&str> {
    let PushOutcome::Refused { reasons, lines } = outcome else {
        return None;
    };
    let mut texts = reasons.values().chain(lines).map(String::as_str);
    texts.find(|text| is_server_error(text))
}

/// The words must come first, or after a label such as `error:`. A scanner for secrets may quote them
/// from a file.
fn is_server_error(text: &str) -> bool {
    let words = match text.split_once(": ") {
        Some((label, rest)) if label.chars().all(char::is_alphabetic) => rest,
        _ => text,
    };
    SERVER_ERRORS.iter().any(|it| words.starts_with(it))
}
