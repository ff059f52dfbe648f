//! Which protected branch the user works on.

use std::collections::BTreeMap;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Ancestry;

use crate::error::Result;
use crate::session::Session;

const BRANCHES: &str = "refs/heads/";

/// Returns the commits of the protected branches and tags, as far as this clone has them.
pub(crate) fn landed_commits(session: &Session) -> Result<Vec<Oid>> {
    let objects = session.loaded.objects();
    let mut commits = Vec::new();
    for value in session.protected_values()?.into_values() {
        if objects.contains(value)? && !objects.names_blob_or_tree(value) {
            commits.push(objects.peel(value)?);
        }
    }
    Ok(commits)
}

impl Session {
    /// Whether the charter protects more than one branch, or a pattern of branches.
    pub fn protects_several_branches(&self) -> Result<bool> {
        let (_, charter) = self.charter()?;
        let mut count = 0;
        for pattern in charter.protected() {
            let (start, names) = match pattern.as_str().strip_suffix('*') {
                Some(start) => (start, 2),
                None => (pattern.as_str(), 1),
            };
            if start.starts_with(BRANCHES) || BRANCHES.starts_with(start) {
                count += names;
            }
        }
        Ok(count > 1)
    }

    /// Returns the full name of the protected branch that a revision belongs to. That is the branch
    /// that it names, or its upstream, or the only one that it can have started from. Returns `None`
    /// if that is unclear, and if the charter leaves no choice.
    pub(crate) fn branch_of(&self, revision: &str) -> Result<Option<String>> {
        if !self.protects_several_branches()? {
            return Ok(None);
        }
        let branch = match revision {
            "HEAD" | "@" => self.repo.head()?,
            name if name.starts_with("refs/") => Some(name.to_owned()),
            name => Some(format!("{BRANCHES}{name}")),
        };
        if let Some(branch) = branch
            && let Some(short) = branch.strip_prefix(BRANCHES)
            && git_quorum_repository::repo::valid_ref_name(&branch)
        {
            let upstream = self.repo.config(&format!("branch.{short}.merge"))?;
            for name in [Some(branch), upstream].into_iter().flatten() {
                if self.is_singled_out(&name)? || (self.covers(&name)? && self.is_shared(&name)?) {
                    return Ok(Some(name));
                }
            }
        }
        let Ok(Some(commit)) = self.repo.resolve(revision) else {
            return Ok(None);
        };
        Ok(match self.starting_branches(commit)?.as_slice() {
            [one] => Some(one.to_string()),
            _ => None,
        })
    }

    /// Whether a pattern of the charter covers a name, even one that no proposal can have.
    pub fn covers(&self, name: &str) -> Result<bool> {
        let (_, charter) = self.charter()?;
        Ok(charter.protected().iter().any(|it| it.matches(name)))
    }

    /// Whether a pattern covers this branch, and not every branch with it, such as the user's topics.
    fn is_singled_out(&self, name: &str) -> Result<bool> {
        let mut patterns = self.charter()?.1.protected().iter();
        Ok(patterns.any(|it| it.matches(name) && it.as_str() != "refs/heads/*"))
    }

    /// Whether the remote has this branch.
    pub(crate) fn is_shared(&self, name: &str) -> Result<bool> {
        if self.ref_value(name)?.is_some() {
            return Ok(true);
        }
        // A plain `git fetch` may have brought the branch since the last sync.
        let Some(remote) = super::usual_remote(&self.repo)? else {
            return Ok(false);
        };
        for tracking in self.repo.tracking_refs(&remote, name)? {
            if self.repo.read(&tracking.name)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the protected branches whose commits are here, with their values.
    pub fn protected_branches(&self) -> Result<BTreeMap<RefName, Oid>> {
        let mut branches = BTreeMap::new();
        for (name, value) in self.protected_values()? {
            if name.as_str().starts_with(BRANCHES) && self.loaded.objects().contains(value)? {
                branches.insert(name, value);
            }
        }
        Ok(branches)
    }

    /// Returns the protected branch that a commit has started from. Where several share that start,
    /// it is the only one that has not moved on since. `None` if that is unclear.
    pub(crate) fn likely_branch(&self, commit: Oid) -> Result<Option<RefName>> {
        let mut candidates = self.starting_branches(commit)?;
        if candidates.len() > 1 {
            for (name, value) in self.protected_branches()? {
                if !self.loaded.objects().is_ancestor(value, commit)? {
                    candidates.retain(|it| *it != name);
                }
            }
        }
        Ok(match candidates.as_slice() {
            [one] => Some(one.clone()),
            _ => None,
        })
    }

    /// Returns the protected branches that contain the latest shared commit on the first-parent
    /// line of a commit.
    pub(crate) fn starting_branches(&self, commit: Oid) -> Result<Vec<RefName>> {
        let branches = self.protected_branches()?;
        let Some(start) = self.repo.fork_point(commit, branches.values().copied())? else {
            return Ok(Vec::new());
        };
        let mut ancestry = Ancestry::new(self.loaded.objects());
        let mut found = Vec::new();
        for (name, value) in branches {
            if ancestry.contains(value, start)? {
                found.push(name);
            }
        }
        Ok(found)
    }
}
