//! What `team new` does for a team whose tests are the forge's CI.

use std::path::PathBuf;

use git_quorum_core::charter::CiNames;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;
use git_quorum_team::Result;
use git_quorum_team::error::path_setting;
use git_quorum_team::runtime::jobs::ci::CI_EXPOSURE;
use git_quorum_team::session::remote_choice::remote_for_ci;
use git_quorum_team::session::settings_record::TOKEN_FILE_KEY;
use git_quorum_team::setup::team::Team;

use crate::cli::forge_ci;

/// A set-up that was tried, and is not saved yet.
pub(super) struct CiSetup {
    token_file: Option<PathBuf>,
    warnings: Vec<String>,
}

impl CiSetup {
    /// Fails if the workflows would not run, or if the token cannot read them. Changes nothing.
    pub(crate) fn examine(
        repo: &Repo,
        names: &CiNames,
        commit: Oid,
        token_file: Option<PathBuf>,
    ) -> Result<Self> {
        let remote = remote_for_ci(repo)?;
        let warnings =
            forge_ci::examine_workflows(repo, &remote, names, commit, "repeat this command with")?;
        let token_file = match token_file {
            Some(file) => Some(file),
            None => repo.config_path(TOKEN_FILE_KEY)?,
        };
        if let Some(file) = &token_file {
            forge_ci::try_token(repo, &remote, names, commit, file)?;
        }
        Ok(Self {
            token_file,
            warnings,
        })
    }

    /// Gives the token to the members on this machine. Returns what the team should know.
    pub(crate) fn save(&self, repo: &Repo, team: &Team) -> Result<Vec<String>> {
        let mut notes = self.warnings.clone();
        notes.push(CI_EXPOSURE.to_owned());
        let Some(file) = &self.token_file else {
            notes.push(format!(
                "Each voter needs a token that reads the forge's CI. Put it into a file, and run \
                 in the voter's clone: git config {TOKEN_FILE_KEY} FILE"
            ));
            return Ok(notes);
        };
        for member in &team.members {
            if let Some(tree) = repo.working_tree_at(&member.folder)? {
                tree.set_config(TOKEN_FILE_KEY, &path_setting(file)?)?;
            }
        }
        Ok(notes)
    }
}
