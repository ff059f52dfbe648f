//! `verify`: whether protected refs hold what was decided.

use git_quorum_repository::repo::Repo;

use super::json::verify::Verified;
use super::verification::{Verify, check};
use super::verify_wait::verify_waiting;
use crate::{Answer, Context, Result};

/// Verifies protected refs. Checks every signature again and trusts no cache. The result is negative
/// if there is a violation, or if nothing says that this is the right ledger.
///
/// A branch that a forge merges is not among `refs`. Its open gaps and rewrites are violations.
pub fn verify(repo: Repo, context: &Context, request: &Verify) -> Result<Answer<Verified>> {
    let answer = match request.wait {
        Some(wait) => verify_waiting(repo, context, request, wait)?,
        None => check(repo, context, request)?,
    };
    Ok(answer.map(|checked| Verified::of(checked, request.limit)))
}
