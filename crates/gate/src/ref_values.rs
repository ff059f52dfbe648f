//! The values of refs on a server, and for which names they were read. Knows no rules.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::{Repo, RepoError};
use serde::{Deserialize, Serialize};

/// The values that some refs had when they were read.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RefValues {
    /// Refs and directories of refs.
    asked: BTreeSet<String>,
    values: BTreeMap<String, Oid>,
}

impl RefValues {
    /// Reads the refs with these names, and those below them. Starts one git process.
    pub(crate) fn read(repo: &Repo, asked: BTreeSet<String>) -> Result<Self, RepoError> {
        let mut values = repo.list_at_least(asked.iter().map(String::as_str))?;
        // Git may have listed more, which would go out of date unnoticed.
        values.retain(|name, _| covers(&asked, name));
        Ok(Self { asked, values })
    }

    /// Reads the same refs again.
    pub(crate) fn read_again(&self, repo: &Repo) -> Result<Self, RepoError> {
        Self::read(repo, self.asked.clone())
    }

    /// Reads those of these refs that were not read yet. Starts no process if there are none.
    pub(crate) fn add(
        &mut self,
        repo: &Repo,
        names: impl IntoIterator<Item = String>,
    ) -> Result<(), RepoError> {
        let names = names.into_iter();
        let missing: BTreeSet<_> = names.filter(|name| !covers(&self.asked, name)).collect();
        if missing.is_empty() {
            return Ok(());
        }
        let Self { asked, values } = Self::read(repo, missing)?;
        self.asked.extend(asked);
        self.values.extend(values);
        Ok(())
    }

    /// Returns the values of all refs that exist, by name.
    pub(crate) fn values(&self) -> &BTreeMap<String, Oid> {
        &self.values
    }

    /// Returns the refs whose names begin with this text.
    pub(crate) fn below(&self, prefix: &str) -> BTreeMap<String, Oid> {
        let refs = self.values.iter();
        refs.filter(|(name, _)| name.starts_with(prefix))
            .map(|(name, oid)| (name.clone(), *oid))
            .collect()
    }
}

/// Returns whether a name or a directory that it is in was asked for.
fn covers(asked: &BTreeSet<String>, name: &str) -> bool {
    let ends = name.match_indices('/').map(|(end, _)| end);
    let mut parts = ends.chain([name.len()]).filter_map(|end| name.get(..end));
    parts.any(|part| asked.contains(part))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_covers_only_the_refs_below_it() {
        let asked = ["refs/quorum/x", "refs/heads/main"].map(str::to_owned);
        let asked = BTreeSet::from(asked);
        for (name, expected) in [
            ("refs/quorum/x", true),
            ("refs/quorum/x/lane/a", true),
            ("refs/quorum/xy/lane/a", false),
            ("refs/heads/main", true),
            ("refs/heads/main2", false),
            ("refs/heads", false),
        ] {
            assert_eq!(covers(&asked, name), expected, "{name}");
        }
    }
}
