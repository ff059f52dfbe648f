//! Which pager git would start. Starts none.

use crate::repo::{Repo, RepoError};

/// The variable in which a user names a pager for git alone. `git --no-pager` sets it to `cat`.
const GIT_PAGER: &str = "GIT_PAGER";

/// The setting with which a user turns the pager off for this program.
const OWN_SETTING: &str = "pager.quorum";

impl Repo {
    /// Returns the pager that git would start on a terminal, as a shell command. `None` if it would
    /// start none.
    pub fn pager(&self) -> Result<Option<String>, RepoError> {
        if self.config(OWN_SETTING)?.is_some() && !self.is_on(OWN_SETTING)? {
            return Ok(None);
        }
        let mut command = self.git("var").arg(GIT_PAGER);
        // Other git commands never need the variable, so they do not get it.
        if let Some(pager) = self.environment().dropped(GIT_PAGER) {
            command = command.env(GIT_PAGER, pager);
        }
        let printed = command.look_up()?.unwrap_or_default();
        let pager = String::from_utf8_lossy(&printed).trim().to_owned();
        Ok((!pager.is_empty() && pager != "cat").then_some(pager))
    }
}
