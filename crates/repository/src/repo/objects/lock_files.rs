//! The lock files of package managers. Two valid ones can merge by lines into one that their tool
//! rejects, so git-quorum leaves that merge to an author (`ledger-spec/duties.md`, "Guards").

use git_quorum_core::id::Oid;

use super::Objects;
use super::git_conflicts::have_diverged;
use super::merge::{Ident, MergeOutcome};
use crate::repo::text::clean_bytes;
use crate::repo::{Repo, RepoError};

/// Each lock file, and the command that brings it in line with its manifests.
///
/// `go.sum` is not here: its lines are independent, and each build checks those that it needs.
const LOCK_FILES: [(&str, &str); 21] = [
    (".terraform.lock.hcl", "terraform init"),
    ("Cargo.lock", "cargo update --workspace"),
    ("Gemfile.lock", "bundle lock"),
    ("Package.resolved", "swift package resolve"),
    ("Pipfile.lock", "pipenv lock"),
    ("Podfile.lock", "pod install"),
    ("bun.lock", "bun install"),
    ("composer.lock", "composer update --lock"),
    ("deno.lock", "deno install"),
    ("flake.lock", "nix flake lock"),
    ("gradle.lockfile", "gradle dependencies --write-locks"),
    ("mix.lock", "mix deps.get"),
    ("npm-shrinkwrap.json", "npm install"),
    ("package-lock.json", "npm install"),
    ("packages.lock.json", "dotnet restore --force-evaluate"),
    ("pdm.lock", "pdm lock --update-reuse"),
    ("pnpm-lock.yaml", "pnpm install"),
    ("poetry.lock", "poetry lock"),
    ("pubspec.lock", "dart pub get"),
    ("uv.lock", "uv lock"),
    ("yarn.lock", "yarn install"),
];

/// Returns the command that checks and repairs a lock file. `None` if the path names no lock file.
pub fn lock_command(path: &[u8]) -> Option<&'static str> {
    let name = path.rsplit(|byte| *byte == b'/').next()?;
    let (_, command) = LOCK_FILES.iter().find(|it| it.0.as_bytes() == name)?;
    Some(command)
}

impl Objects {
    /// Returns the lock files that have another version in each of three commits. For two sides and
    /// their base, a merge would combine these by lines. For two sides and their merge, it has.
    pub fn diverged_lock_files(
        &self,
        [first, second, third]: [Oid; 3],
    ) -> Result<Vec<String>, RepoError> {
        let mut paths = Vec::new();
        for file in self.changed_files(Some(first), Some(second))? {
            if lock_command(&file.path).is_none() {
                continue;
            }
            if have_diverged([file.old, file.new, self.entry_at(third, &file.path)?]) {
                paths.push(clean_bytes(&file.path));
            }
        }
        Ok(paths)
    }
}

impl Repo {
    /// Merges as [`Repo::merge`] does, but a lock file that needs a merge by lines is a conflict.
    pub fn merge_except_lock_files(
        &self,
        ours: Oid,
        theirs: Oid,
        message: &str,
        by: &Ident,
    ) -> Result<MergeOutcome, RepoError> {
        let outcome = self.merge(ours, theirs, message, by)?;
        if let MergeOutcome::Commit(merged) = outcome {
            let paths = self
                .objects()?
                .diverged_lock_files([ours, merged, theirs])?;
            if !paths.is_empty() {
                return Ok(MergeOutcome::Conflict(paths));
            }
        }
        Ok(outcome)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    const BASE: &str = "a\n1\n2\n3\nz\n";
    const OURS: &str = "A\n1\n2\n3\nz\n";
    const THEIRS: &str = "a\n1\n2\n3\nZ\n";

    fn conflicts(path: &str, ours: &str, theirs: &str) -> Vec<String> {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let base = sandbox.commit_text(&repo, &[], &[(path, BASE)]);
        let ours = sandbox.commit_text(&repo, &[base], &[(path, ours), ("ours", "")]);
        let theirs = sandbox.commit_text(&repo, &[base], &[(path, theirs), ("theirs", "")]);
        let by = Ident {
            name: "ann".to_owned(),
            email: "ann@example.org".to_owned(),
            seconds: 1,
        };
        let objects = repo.objects().unwrap();
        let foreseen = objects.diverged_lock_files([base, ours, theirs]).unwrap();
        let outcome = repo.merge_except_lock_files(ours, theirs, "Merge\n", &by);
        let found = match outcome.unwrap() {
            MergeOutcome::Commit(_) => Vec::new(),
            MergeOutcome::Conflict(paths) => paths,
        };
        assert_eq!(found, foreseen);
        found
    }

    #[test]
    fn a_lock_file_conflicts_only_if_both_sides_change_it_differently() {
        let path = "web/pnpm-lock.yaml";
        assert_eq!(conflicts(path, OURS, THEIRS), [path]);
        for (ours, theirs) in [(OURS, BASE), (BASE, THEIRS), (OURS, OURS)] {
            assert_eq!(conflicts(path, ours, theirs), [""; 0]);
        }
        for other in ["go.sum", "not-Cargo.lock", "Cargo.lock/file"] {
            assert_eq!(conflicts(other, OURS, THEIRS), [""; 0]);
        }
    }
}
