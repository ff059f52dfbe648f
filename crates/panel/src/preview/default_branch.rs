//! Finds the default branch, and the commit at which the current work leaves it.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;
use git_quorum_team::Result;

use crate::start::forge_remote;

/// The usual name of the remote from which a fork was made.
const UPSTREAM: &str = "upstream";

/// The default branch, with the commits that it has here and on the forge.
pub(super) struct DefaultBranch {
    pub name: String,
    /// Whether it was chosen only because it is checked out. It may then be a topic.
    pub is_guess: bool,
    local: Option<Oid>,
    /// Its commits in the user's repository on the forge, and in the original of a fork.
    remote: Vec<Oid>,
}

impl DefaultBranch {
    pub(crate) fn of(repo: &Repo) -> Result<Option<Self>> {
        let forge = forge_remote(repo)?.unwrap_or_else(|| "origin".to_owned());
        let announced = repo.default_branch(&forge)?;
        for name in repo.likely_main_branches(&forge)? {
            let short = RefName::shorten(&name);
            let local = repo.read(&name)?;
            let mut remote = Vec::new();
            for source in [forge.as_str(), UPSTREAM] {
                remote.extend(repo.read(&format!("refs/remotes/{source}/{short}"))?);
            }
            if local.is_some() || !remote.is_empty() {
                let is_usual = matches!(short, "main" | "master");
                let is_guess = !is_usual && announced.as_deref() != Some(short);
                return Ok(Some(Self {
                    name,
                    is_guess,
                    local,
                    remote,
                }));
            }
        }
        Ok(None)
    }

    /// Returns the newest commit of its copies. If they have diverged, the forge's copy counts.
    pub(crate) fn present_value(&self, repo: &Repo) -> Result<Option<Oid>> {
        let mut newest = None;
        for &tip in self.remote.iter().chain(&self.local) {
            match newest {
                Some(known) if !repo.merge_bases(known, tip)?.contains(&known) => {}
                _ => newest = Some(tip),
            }
        }
        Ok(newest)
    }

    /// Returns the latest commit that this branch shares with one of `ends`. Returns `None` if they
    /// have no common history.
    pub(crate) fn base_of(&self, repo: &Repo, ends: &[Oid]) -> Result<Option<Oid>> {
        let mut tips = self.remote.clone();
        // On the default branch itself, the change is what the forge lacks.
        if tips.is_empty() || repo.head()?.as_ref() != Some(&self.name) {
            tips.extend(self.local);
        }
        let mut bases = Vec::new();
        for tip in tips {
            for &end in ends {
                bases.extend(repo.merge_bases(tip, end)?);
            }
        }
        let mut latest: Option<(usize, Oid)> = None;
        for base in bases {
            let mut distance = 0;
            for &end in ends {
                distance += repo.commits_between(&[base], end)?.len();
            }
            if latest.is_none_or(|(shortest, _)| distance < shortest) {
                latest = Some((distance, base));
            }
        }
        Ok(latest.map(|(_, base)| base))
    }
}
