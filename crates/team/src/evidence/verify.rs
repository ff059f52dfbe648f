//! `verify`: whether protected refs hold what was decided.

use git_quorum_repository::repo::Repo;

use super::json::verify::Verified;
use super::verification::{Verify, check};
use super::verify_wait::verify_waiting;
use crate::session::refresh::Refresh;
use crate::{Answer, Context, Result};

/// Fetches, and verifies protected refs. Checks every signature again and trusts no cache. The result
/// is negative if there is a violation, if the fetch fails, or if nothing says that this is the right
/// ledger.
///
/// A branch that a forge merges is not among `refs`. Its open gaps and rewrites are violations.
pub fn verify(repo: Repo, context: &Context, request: &Verify) -> Result<Answer<Verified>> {
    let answer = match request.wait {
        Some(wait) if !request.is_offline => verify_waiting(repo, context, request, wait)?,
        _ => {
            let asked = request.genesis.as_deref();
            let fetched = Refresh::before_audit(&repo, context, asked, request.is_offline)?;
            check(repo, context, request, &fetched)?
        }
    };
    Ok(answer.map(|checked| Verified::of(checked, request.limit)))
}
