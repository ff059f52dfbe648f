//! Completes an installation by a program that did not know the ledger's format version.

use git_quorum_core::charter::Version;
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::LedgerRefs;
use git_quorum_repository::repo::{Repo, RepoError};

use super::block::refspec;

/// Returns the refspecs that a remote lacks for the ledger's version. The list is empty unless
/// `git fetch` brings `lane/` by our refspec.
pub(crate) fn lacking_refspecs(
    repo: &Repo,
    tally: &Tally,
    remote: &str,
) -> Result<Vec<String>, RepoError> {
    let dag = tally.dag();
    let (first, now) = (
        dag.version(dag.ledger()),
        dag.version(tally.charter_in_force()),
    );
    let mut directories: Vec<_> = Version::KNOWN
        .iter()
        .filter(|version| first < **version && **version <= now)
        .map(|version| format!("lane{}", version.number))
        .collect();
    if now.has_policy {
        directories.push("kept".to_owned());
    }
    if directories.is_empty() {
        return Ok(Vec::new());
    }
    let refs = LedgerRefs::of(dag.ledger());
    let present = repo.config_all(&format!("remote.{remote}.fetch"))?;
    if !present.contains(&refspec(&refs, remote, "lane")) {
        return Ok(Vec::new());
    }
    let needed = directories
        .iter()
        .map(|directory| refspec(&refs, remote, directory));
    Ok(needed.filter(|spec| !present.contains(spec)).collect())
}

/// Adds the lacking refspecs. Otherwise the hooks would refuse each `git pull` of a decision after
/// an upgrade.
pub fn complete_refspecs(repo: &Repo, tally: &Tally, remote: &str) -> Result<(), RepoError> {
    for spec in lacking_refspecs(repo, tally, remote)? {
        repo.add_config(&format!("remote.{remote}.fetch"), &spec)?;
    }
    Ok(())
}
