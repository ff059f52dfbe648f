//! `verify`: whether protected refs hold what was decided.

use std::time::Duration;

use git_quorum_repository::backoff::time_between;
use git_quorum_repository::repo::Repo;

use super::examination::Examination;
use super::json::verify::Verified;
use super::verification::{Verify, check};
use crate::session::refresh::Refresh;
use crate::{Answer, Context, Result};

/// The first pause between two tries. Each further pause is twice as long.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
const LONGEST_PAUSE: Duration = Duration::from_secs(8);

/// Fetches, and verifies protected refs. Checks every signature again and trusts no cache. The result
/// is negative if there is a violation, if the fetch fails, or if nothing says that this is the right
/// ledger.
///
/// A branch that a forge merges is not among `refs`. Its open gaps and rewrites are violations.
pub fn verify(repo: Repo, context: &Context, request: &Verify) -> Result<Answer<Verified>> {
    let clock = &context.clock;
    let began = clock.now();
    let wait = request.wait.filter(|_| !request.is_offline);
    let asked = request.genesis.as_deref();
    let mut pause = FIRST_PAUSE;
    loop {
        let fetched = Refresh::before_audit(&repo, context, asked, request.is_offline)?;
        let answer = check(repo.clone(), context, request, &fetched)?;
        let elapsed = time_between(began, clock.now());
        let left = wait.unwrap_or_default().saturating_sub(elapsed);
        if left.is_zero() || !may_pass_later(&answer.view.examination) {
            return Ok(answer.map(|checked| Verified::of(checked, request.limit)));
        }
        clock.sleep(pause.min(left));
        pause = LONGEST_PAUSE.min(pause * 2);
    }
}

/// Returns whether another fetch can help. A fresh merge is a gap until its receipt arrives.
fn may_pass_later(examination: &Examination) -> bool {
    examination.failed_fetch().is_some() || examination.failing_branch().is_some()
}
