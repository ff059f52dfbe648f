//! Lets the panel's gated repository follow a branch that the forge merges.

use std::path::Path;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_gate::settings::LEDGER_KEY;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{RefEdit, Repo};
use git_quorum_repository::store::{Trust, load};
use git_quorum_team::{Code, Error, Result};

/// Sets a forge branch of the gated repository at `copy` to `value`, a commit that `clone` has
/// fetched from the forge. The branch may be absent, and may move backwards.
///
/// The gate refuses every push of the branch, and has no exception for the panel. So this function
/// does not push: it writes to the repository itself, which no pusher can do.
///
/// # Errors
/// Also if the ledger at `copy` does not have the branch in pull-request mode.
pub(crate) fn follow_forge(clone: &Repo, copy: &Path, branch: &RefName, value: Oid) -> Result<()> {
    let gated = clone.open_other(copy)?;
    let old = gated.read(branch.as_str())?;
    if old == Some(value) {
        return Ok(());
    }
    // `old` is read first. If the mode changes after this check and a decision lands, the
    // transaction fails, and cannot undo that landing.
    if !is_forge_branch(&gated, branch)? {
        let message = format!(
            "{branch} in {} cannot follow the forge, because the ledger there does not have it in \
             pull-request mode.",
            quote::path(copy)
        );
        return Err(Error::new(Code::BadConfig, message));
    }
    clone.copy_into(&gated, &[value.to_string()])?;
    let edit = RefEdit::change(branch.to_string(), old, Some(value));
    Ok(gated.transaction(&[edit])?)
}

/// Returns whether a repository has a pinned ledger that lists the branch as a forge branch.
fn is_forge_branch(gated: &Repo, branch: &RefName) -> Result<bool> {
    let Some(Ok(ledger)) = gated.config(LEDGER_KEY)?.map(|text| text.parse()) else {
        return Ok(false);
    };
    let loaded = load(gated, ledger, Trust::Cache)?;
    Ok(loaded.tally.period(branch).is_some())
}
