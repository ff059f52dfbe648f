//! What the clients do with a failed call.

use crate::{Error, Result};

/// Turns [`Error::NotFound`] into `None`.
pub(crate) fn unless_missing<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(Error::NotFound) => Ok(None),
        result => result.map(Some),
    }
}
