//! Recognises a clone that has got `core.bare` by accident, and so looks like a server.

use git_quorum_repository::repo::{Repo, RepoError};

use super::findings::{Diagnosis, Findings, RepositoryKind};
use crate::install::SingleHook;
use crate::settings::{LEDGER_KEY, REFS_KEY};

/// Returns the one finding about such a clone, in which nothing else can be tested. Returns `None`
/// for any other repository, also for a former clone that has the gate.
pub fn examine_bare_clone(repo: &Repo) -> Result<Option<Diagnosis>, RepoError> {
    let git_dir = repo.git_dir();
    let had_working_tree = git_dir.ends_with(".git") && git_dir.join("index").is_file();
    if !repo.is_bare() || !had_working_tree || has_gate(repo)? {
        return Ok(None);
    }
    let mut findings = Findings::default();
    findings.missing(
        "core-bare",
        "core.bare is true, so Git takes this clone for a server and ignores its working tree; a \
         test that runs `git init` below a hook often causes that",
        "git config core.bare false",
    );
    Ok(Some(Diagnosis {
        kind: RepositoryKind::Clone,
        repository: git_dir.to_owned(),
        // The next run reports a setting that is no id.
        ledger: repo.config(LEDGER_KEY)?.and_then(|text| text.parse().ok()),
        findings: findings.0,
    }))
}

fn has_gate(repo: &Repo) -> Result<bool, RepoError> {
    Ok(SingleHook::find(repo.git_dir()).is_some() || repo.config(REFS_KEY)?.is_some())
}
