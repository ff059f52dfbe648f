//! Reads the entries of another copy of a ledger: of a remote, or of any other repository. Checks
//! them like those of this repository, and moves no ref. Compares nothing.

use git_quorum_core::ledger::EntryIndex;

use super::loaded::{LaneProblem, Loaded};
use crate::repo::Repo;
use crate::store::sync::exchange::ExchangeError;

/// What another copy of a ledger shows.
#[derive(Debug, Default)]
pub struct OtherCopy {
    /// The last well-formed entry of every ref that keeps a lane there.
    pub ends: Vec<EntryIndex>,
    /// Lanes that do not lead to an entry of their owner.
    pub problems: Vec<LaneProblem>,
}

/// Adds the entries of another copy to the ledger, in memory only. Returns `None` if no copy of
/// this ledger is there.
///
/// `repo` decides where the fetched objects go: see [`Repo::with_scratch_objects`]. The ledger must
/// have been read from it.
pub fn read_other_copy(
    repo: &Repo,
    loaded: &mut Loaded,
    address: &str,
) -> Result<Option<OtherCopy>, ExchangeError> {
    let refs = loaded.refs.clone();
    let listed = repo.ls_remote(address, &[&format!("{}*", refs.prefix())])?;
    if !listed.contains_key(&refs.genesis()) {
        return Ok(None);
    }
    // Git's patterns also match the ends of other names. Those have no owner.
    let mut lanes = Vec::new();
    for (name, tip) in listed {
        if let Some(owner) = refs.owner(&name) {
            lanes.push((owner, name, tip));
        }
    }
    // Without a destination, a fetch moves no ref here.
    let refspecs: Vec<_> = lanes.iter().map(|(_, name, _)| name.clone()).collect();
    repo.fetch(address, &refspecs)?;
    let mut copy = OtherCopy::default();
    for (owner, name, tip) in lanes {
        match loaded.load_lane(&name, tip, &owner)? {
            Ok(end) => copy.ends.push(end),
            Err(problem) => {
                if let Some(id) = problem.last_good
                    && let Some(last_good) = loaded.tally.dag().find(id)
                {
                    copy.ends.push(last_good);
                }
                copy.problems.push(problem);
            }
        }
    }
    Ok(Some(copy))
}
