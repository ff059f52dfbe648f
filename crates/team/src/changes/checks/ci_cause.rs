//! Why the forge's CI has no result for a change, in words for its author.

use std::error::Error as _;

use crate::error::Error;

#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct CiCause(String);

/// Adds the cause that the author is told. The ledger keeps it for ever, so it must name no file of
/// this machine. It must also stay the same from one attempt to the next, or she is told again.
pub fn unchecked(error: Error, cause: impl Into<String>) -> Error {
    error.caused_by(CiCause(cause.into()))
}

/// Returns the cause that [`unchecked`] has added.
pub(super) fn ci_cause(error: &Error) -> Option<&str> {
    let CiCause(cause) = error.source()?.downcast_ref()?;
    Some(cause)
}
