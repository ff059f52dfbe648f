//! Completes an installation by a program that did not know `lane2/`.

use super::block::refspec;
use crate::ledger::LedgerRefs;
use crate::repo::{Repo, RepoError};

/// Returns whether `git fetch` brings `lane/` by our refspec, and does not bring `lane2/`.
pub fn lacks_lane2(repo: &Repo, refs: &LedgerRefs, remote: &str) -> Result<bool, RepoError> {
    let present = repo.config_all(&format!("remote.{remote}.fetch"))?;
    Ok(present.contains(&refspec(refs, remote, "lane"))
        && !present.contains(&refspec(refs, remote, "lane2")))
}

/// Lets `git fetch` bring `lane2/` where it brings `lane/`. Otherwise the hooks would refuse each
/// `git pull` of a decision after the upgrade.
pub fn fetch_lane2(repo: &Repo, refs: &LedgerRefs, remote: &str) -> Result<(), RepoError> {
    if lacks_lane2(repo, refs, remote)? {
        repo.add_config(
            &format!("remote.{remote}.fetch"),
            &refspec(refs, remote, "lane2"),
        )?;
    }
    Ok(())
}
