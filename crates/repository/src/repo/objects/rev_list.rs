//! Lists commits with `git rev-list`, which takes far less time than reading them.

use git_quorum_core::id::Oid;

use crate::repo::process::git::{parse_oid, parse_oids};
use crate::repo::{Repo, RepoError};

impl Repo {
    /// Returns the latest commit on the first-parent line of `commit` that one of `others` contains.
    /// Returns `None` if they contain no commit of that line.
    pub fn fork_point(
        &self,
        commit: Oid,
        others: impl Iterator<Item = Oid>,
    ) -> Result<Option<Oid>, RepoError> {
        let excluded: String = others.map(|oid| format!("^{oid}\n")).collect();
        let output = self
            .git("rev-list")
            .args(["--first-parent", "--topo-order", "--parents", "--stdin"])
            .input(format!("{commit}\n{excluded}").into_bytes())
            .run()?;
        let listed = output.text();
        let Some(oldest) = listed.lines().last() else {
            return Ok(Some(commit));
        };
        match oldest.split(' ').nth(1) {
            Some(parent) => Ok(Some(parse_oid("rev-list", parent.as_bytes())?)),
            None => Ok(None),
        }
    }

    /// Returns the commits that `tip` contains and none of `old` does, children before their parents.
    pub fn commits_between(&self, old: &[Oid], tip: Oid) -> Result<Vec<Oid>, RepoError> {
        let excluded: String = old.iter().map(|oid| format!("^{oid}\n")).collect();
        let output = self
            .git("rev-list")
            .config("core.commitGraph", "false")
            .args(["--topo-order", "--stdin"])
            .input(format!("{tip}\n{excluded}").into_bytes())
            .run()?;
        Ok(parse_oids("rev-list", &output.stdout)?)
    }

    /// Returns whether the repository has these objects and all that they reach. `git fetch` makes
    /// the same check, but only after it has contacted the remote.
    pub fn is_connected(&self, tips: &[Oid]) -> Result<bool, RepoError> {
        let listed: String = tips.iter().map(|oid| format!("{oid}\n")).collect();
        let output = self
            .git("rev-list")
            .config("core.commitGraph", "false")
            .args(["--objects", "--quiet", "--stdin", "--not", "--all"])
            .input(listed.into_bytes())
            .output()?;
        Ok(output.status.success())
    }

    /// Counts the directories and files of these commits that the repository lacks. Fetches none.
    pub fn count_missing_files(
        &self,
        commits: impl Iterator<Item = Oid>,
    ) -> Result<usize, RepoError> {
        let listed: String = commits.map(|oid| format!("{oid}\n")).collect();
        let output = self
            .git("rev-list")
            .args([
                "--objects",
                "--no-walk",
                "--missing=print",
                "--quiet",
                "--stdin",
            ])
            .input(listed.into_bytes())
            .run()?;
        Ok(output
            .text()
            .lines()
            .filter(|it| it.starts_with('?'))
            .count())
    }

    /// Returns all best common ancestors of two commits, sorted. The list is empty if they have no
    /// common history.
    pub fn merge_bases(&self, one: Oid, other: Oid) -> Result<Vec<Oid>, RepoError> {
        // Unlike `git merge-base`, this succeeds if there is no common history.
        let output = self
            .git("rev-parse")
            .config("core.commitGraph", "false")
            .arg(format!("{one}...{other}"))
            .run()?;
        let mut bases = Vec::new();
        for line in output.text().lines() {
            if let Some(base) = line.strip_prefix('^') {
                bases.push(parse_oid("rev-parse", base.as_bytes())?);
            }
        }
        bases.sort();
        Ok(bases)
    }

    /// Returns whether two commits have a common ancestor.
    pub fn have_common_history(&self, one: Oid, other: Oid) -> Result<bool, RepoError> {
        let commits = [one.to_string(), other.to_string()];
        Ok(self
            .git("merge-base")
            .args(commits)
            .output()?
            .status
            .success())
    }

    /// Returns these commits and all their ancestors, parents before their children.
    ///
    /// Check the parents of each commit: git believes its commit graph, which is a cache.
    ///
    /// # Errors
    /// If git cannot list them, for example because one is missing.
    pub(crate) fn parents_first(&self, commits: &[Oid]) -> Result<Vec<Oid>, RepoError> {
        self.watcher().at("Listing entries", 0, None);
        let starts: String = commits.iter().map(|oid| format!("{oid}\n")).collect();
        let command = self
            .git("rev-list")
            // Else git keeps the whole pack in memory.
            .config("core.packedGitWindowSize", "1m")
            .config("core.packedGitLimit", "32m")
            .config("core.deltaBaseCacheLimit", "16m")
            .args(["--topo-order", "--reverse", "--stdin"]);
        let output = command.input(starts.into_bytes()).run()?;
        Ok(parse_oids("rev-list", &output.stdout)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn parents_come_before_their_children_and_a_missing_commit_is_an_error() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let commit = |parents: &[Oid], text| sandbox.commit_text(&repo, parents, &[("f", text)]);
        let first = commit(&[], "1");
        let (left, right) = (commit(&[first], "2"), commit(&[first], "3"));
        let merge = commit(&[left, right], "4");
        let other = commit(&[right], "5");
        let listed = repo.parents_first(&[merge, other, left]).unwrap();
        let place = |oid| listed.iter().position(|listed| *listed == oid).unwrap();
        assert_eq!((listed.len(), place(first)), (5, 0));
        assert!(place(left) < place(merge) && place(right) < place(merge));
        assert!(place(right) < place(other));
        assert!(repo.parents_first(&[merge, Oid::new([7; 20])]).is_err());
        assert_eq!(repo.parents_first(&[]).unwrap(), []);
    }
}
