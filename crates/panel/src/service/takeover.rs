//! Follows `start --again` from a replaced ledger to its successor, through the files of the panels.

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::Repo;
use git_quorum_team::changes::attention::Need;
use git_quorum_team::changes::attention::takeover::notice;
use git_quorum_team::{Context, Result, Session};

use crate::service::state::{Home, StateFile};

/// Returns the notice for a clone, also if `start --again` has run in another clone.
pub fn notice_in_clone(
    session: &Session,
    home: Option<&Home>,
    context: &Context,
) -> Result<Option<Need>> {
    let Some(home) = home else {
        return notice(session, context);
    };
    let ledger = latest(home, session.ledger())?;
    if ledger == session.ledger() {
        return notice(session, context);
    }
    let git = session.repo.environment().clone();
    let repo = Repo::open_with(&home.panel(ledger).repository(), git)?;
    notice(&Session::open(repo, context)?, context)
}

/// Follows the ledgers that `start --again` has put in a panel's place.
pub(crate) fn latest(home: &Home, mut ledger: EntryId) -> Result<EntryId> {
    for _ in 0..1000 {
        match StateFile::SUCCESSOR.read(&home.panel(ledger).0)? {
            Some(successor) => ledger = successor,
            None => break,
        }
    }
    Ok(ledger)
}
