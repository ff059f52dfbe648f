//! `start --protect NAME` after the forge has renamed the protected branch.

use git_quorum_core::charter::{Charter, RefName, RefPattern};
use git_quorum_core::consensus::Subject;
use git_quorum_team::Result;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::file::parse_pattern;
use git_quorum_team::error::path_setting;
use git_quorum_team::session::Session;

use crate::service::state::PanelHome;
use crate::start::detect::forge_remote;
use crate::start::request::{Site, Start};

/// The two names of a branch.
pub(crate) struct Rename {
    pub old: RefPattern,
    pub new: RefPattern,
}

impl Rename {
    /// Returns `None` unless the clone has seen the forge with the new name, and without `old`.
    pub(crate) fn of(
        site: &Site<'_>,
        session: &Session,
        old: &str,
        request: &Start,
    ) -> Result<Option<Self>> {
        let Some(asked) = &request.protect else {
            return Ok(None);
        };
        let (old, new) = (parse_pattern(old)?, parse_pattern(asked)?);
        let Some(name) = new.exact() else {
            return Ok(None);
        };
        // A name with decisions has a value of its own.
        let decisions = session.loaded.tally.decisions_back(&Subject::Ref(name));
        let is_unused = decisions.into_iter().flatten().next().is_none();
        let is_renamed = is_unused && is_on_forge(site, &new)? && !is_on_forge(site, &old)?;
        Ok(is_renamed.then_some(Self { old, new }))
    }

    /// Returns the edits that a charter lacks.
    pub(crate) fn edits(&self, charter: &Charter) -> Vec<CharterEdit> {
        let mut edits = Vec::new();
        if !charter.protected().contains(&self.new) {
            edits.push(CharterEdit::Protect(self.new.clone()));
        }
        if charter.protected().contains(&self.old) {
            edits.push(CharterEdit::Unprotect(self.old.clone()));
        }
        edits
    }

    /// Begins the new branch with what has landed, and not with what the forge has. Anybody could
    /// have moved an old branch that is no longer protected.
    pub(crate) fn copy_branch(
        &self,
        site: &Site<'_>,
        panel: &PanelHome,
        charter: &Charter,
    ) -> Result<()> {
        let is_on_record = self
            .new
            .exact()
            .is_some_and(|it| charter.forge().branch(&it).is_some());
        if charter.protected().contains(&self.old) && !is_on_record {
            let (path, refspec) = (panel.repository(), format!("+{}:{}", self.old, self.new));
            site.open(&path)?.fetch(&path_setting(&path)?, &[refspec])?;
        }
        Ok(())
    }
}

fn is_on_forge(site: &Site<'_>, branch: &RefPattern) -> Result<bool> {
    let short = RefName::shorten(branch.as_str());
    let Some(forge) = forge_remote(site.repo)? else {
        return Ok(false);
    };
    let tracking = format!("refs/remotes/{forge}/{short}");
    Ok(site.repo.read(&tracking)?.is_some())
}
