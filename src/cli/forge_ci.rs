//! How a team reads the CI of its forge. A program without the feature `panel` has no TLS, and cannot.

#[cfg(feature = "panel")]
pub(crate) use git_quorum_forge_ci::team_ci::{connect, examine_workflows, try_token};
use git_quorum_team::ci_change::ExamineCi;

#[cfg(not(feature = "panel"))]
pub(crate) use absent::{connect, examine_workflows, try_token};

#[cfg(feature = "panel")]
pub(crate) const EXAMINE_CI: Option<ExamineCi> =
    Some(git_quorum_forge_ci::team_ci::refuse_new_obstacles);

#[cfg(not(feature = "panel"))]
pub(crate) const EXAMINE_CI: Option<ExamineCi> = None;

#[cfg(not(feature = "panel"))]
mod absent {
    use std::path::Path;

    use git_quorum_core::charter::CiNames;
    use git_quorum_core::id::Oid;
    use git_quorum_repository::repo::Repo;
    use git_quorum_team::Result;
    pub(crate) use git_quorum_team::runtime::jobs::ci::without_forges as connect;

    pub(crate) fn examine_workflows(
        _: &Repo,
        _: &str,
        _: &CiNames,
        _: Oid,
        _: &str,
    ) -> Result<Vec<String>> {
        let warning = "This build of git-quorum can neither examine workflows nor wait for them, so a \
                       tester needs the full build.";
        Ok(vec![warning.to_owned()])
    }

    pub(crate) fn try_token(
        repo: &Repo,
        remote: &str,
        _: &CiNames,
        _: Oid,
        _: &Path,
    ) -> Result<()> {
        connect(repo, remote).map(drop)
    }
}
