//! Verifies again and again for a limited time. A fresh merge is a gap until its receipt arrives.

use std::collections::BTreeMap;
use std::time::Duration;

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;

use super::verification::{Checked, Verify, check};
use crate::session::refresh::{Refresh, fetch_for_auditor};
use crate::session::{Session, check_whole};
use crate::{Answer, Context, Result, Retry, choose_remote};

/// The first pause between two fetches. Each further pause is twice as long.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
const LONGEST_PAUSE: Duration = Duration::from_secs(8);

/// Fetches and verifies until every forge branch passes, or until `wait` is over. Returns the last
/// result.
///
/// # Errors
/// If a fetch fails for good, or if the last one fails.
pub(super) fn verify_waiting(
    repo: Repo,
    context: &Context,
    request: &Verify,
    wait: Duration,
) -> Result<Answer<Checked>> {
    check_whole(&repo)?;
    let clock = &context.clock;
    let began = clock.now();
    // A plain clone has yet to get the genesis.
    let published = fetch_for_auditor(&repo, request.genesis.as_deref())?;
    let remote = choose_remote(&repo, None)?;
    let mut session = Session::open_afresh(repo.clone(), context, request.genesis.as_deref())?;
    let mut last: Option<(Fetched, Answer<Checked>)> = None;
    let mut pause = FIRST_PAUSE;
    loop {
        let fetched = fetch(&mut session, remote.as_deref());
        let elapsed = u64::try_from(clock.now().saturating_sub(began)).unwrap_or(0);
        let left = wait.saturating_sub(Duration::from_millis(elapsed));
        match fetched {
            Err(error) if left.is_zero() || error.code.retry() == Retry::Never => {
                return Err(error);
            }
            Err(_) => {}
            Ok(fetched) => {
                let answer = match last.take() {
                    Some((known, answer)) if known == fetched => answer,
                    _ => {
                        let refresh = Refresh {
                            notes: [&published.notes[..], &fetched.refresh.notes].concat(),
                            has_fetched: true,
                            ..fetched.refresh.clone()
                        };
                        check(repo.clone(), context, request, &refresh)?
                    }
                };
                if left.is_zero() || answer.view.examination.failing_branch().is_none() {
                    return Ok(answer);
                }
                last = Some((fetched, answer));
            }
        }
        clock.sleep(pause.min(left));
        pause = LONGEST_PAUSE.min(pause * 2);
    }
}

/// The values of the ledger's refs, and those of the forge branches.
#[derive(PartialEq, Eq)]
struct Fetched {
    ledger: BTreeMap<String, Oid>,
    branches: Vec<Option<Oid>>,
    refresh: Refresh,
}

/// Fetches the ledger first. A branch that is older than the ledger would look rewritten.
fn fetch(session: &mut Session, remote: Option<&str>) -> Result<Fetched> {
    if let Some(remote) = remote {
        session.fetch(remote)?;
    }
    let ledger = session.repo.list(&[session.loaded.refs.prefix()])?;
    let mut refresh = session.fetch_from_forge()?;
    let problems = session.notes.iter().filter(|it| it.is_not_fetched());
    refresh.notes.extend(problems.cloned());
    let source = session.backend()?.source_of_branches(remote);
    let mut branches = Vec::new();
    for period in session.loaded.tally.periods() {
        let branch = session.fetch_forge_branch(&period.name, source)?;
        branches.push(branch.found.value);
    }
    Ok(Fetched {
        ledger,
        branches,
        refresh,
    })
}
