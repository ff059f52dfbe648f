//! Merges two commits with fixed settings. Changes neither the working tree, nor the index, nor
//! refs.
//!
//! Knows nothing of what is merged.

use tempfile::TempDir;

use crate::id::Oid;
use crate::repo::process::git::{self, GitCommand, Output, parse_oid};
use crate::repo::repository::quoted;
use crate::repo::{Repo, RepoError};

/// The settings that affect the result of a merge, with git's own defaults. They are pinned, so
/// that the user's settings do not change the result.
const PINNED: [(&str, &str); 9] = [
    ("core.commitGraph", "false"),
    ("diff.renames", "true"),
    ("diff.renameLimit", "1000"),
    ("merge.renames", "true"),
    ("merge.renameLimit", "7000"),
    ("merge.directoryRenames", "conflict"),
    ("merge.renormalize", "false"),
    ("merge.conflictStyle", "merge"),
    ("merge.default", "text"),
];

/// The author and committer of a commit, and its time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ident {
    /// The name.
    pub name: String,
    /// The e-mail address.
    pub email: String,
    /// The time in seconds since 1970, in UTC.
    pub seconds: u64,
}

/// The result of a merge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MergeOutcome {
    /// The merge commit.
    Commit(Oid),
    /// The paths with conflicts, without unprintable characters.
    Conflict(Vec<String>),
}

/// A merge that is not stored in the repository. Dropping the value deletes its objects.
#[derive(Debug)]
pub struct TrialMerge {
    /// The repository, with the objects of the merge.
    pub repo: Repo,
    /// A commit with the merged files. Conflicts in texts have their markers.
    pub commit: Oid,
    /// The paths with conflicts.
    pub conflicts: Vec<Vec<u8>>,
}

impl Repo {
    /// Stores an unsigned commit that merges `theirs` into `ours`, if there is no conflict.
    ///
    /// Stores it even if one of the commits descends from the other. The result depends only on the
    /// two histories, which every clone has: the merge runs in an empty repository beside the
    /// objects of this one. So no setting or file attribute of this clone has an effect.
    pub fn merge(
        &self,
        ours: Oid,
        theirs: Oid,
        message: &str,
        by: &Ident,
    ) -> Result<MergeOutcome, RepoError> {
        let empty = self.empty_repository()?;
        self.copy_sharing_to(&empty)?;
        let command = self
            .git_in(empty.path(), "merge-tree")
            .env("GIT_OBJECT_DIRECTORY", self.common_dir.join("objects"));
        let output = self.merge_tree(command, ours, theirs)?;
        if !output.status.success() {
            return conflict(&output).map(MergeOutcome::Conflict);
        }
        let printed = output.stdout.strip_suffix(b"\0").unwrap_or_default();
        let tree = parse_oid("merge-tree", printed)?;
        let commit = self.commit_tree(tree, &[ours, theirs], message, by)?;
        Ok(MergeOutcome::Commit(commit))
    }

    /// Returns the paths that conflict when [`Repo::merge`] merges these commits. Stores nothing.
    pub fn merge_conflicts(&self, ours: Oid, theirs: Oid) -> Result<Vec<String>, RepoError> {
        let (_, output) = self.merge_aside(ours, theirs)?;
        conflict(&output)
    }

    /// Merges two commits as [`Repo::merge`] does, also if they conflict. Stores nothing.
    pub fn try_merge(&self, ours: Oid, theirs: Oid) -> Result<TrialMerge, RepoError> {
        let (repo, output) = self.merge_aside(ours, theirs)?;
        let mut parts = output.stdout.split(|byte| *byte == 0);
        let tree = parse_oid("merge-tree", parts.next().unwrap_or_default())?;
        let paths = parts.take_while(|path| !path.is_empty());
        let nobody = Ident {
            name: "git-quorum".to_owned(),
            email: String::new(),
            seconds: 0,
        };
        Ok(TrialMerge {
            commit: repo.commit_tree(tree, &[], "", &nobody)?,
            conflicts: paths.map(<[u8]>::to_vec).collect(),
            repo,
        })
    }

    /// Runs `git merge-tree`. Git writes the merged files, so it gets a temporary directory for
    /// them. Returns the repository with that directory, and what Git printed.
    fn merge_aside(&self, ours: Oid, theirs: Oid) -> Result<(Repo, Output), RepoError> {
        let aside = self.with_scratch_objects()?;
        let empty = self.empty_repository()?;
        let own = quoted(&self.common_dir.join("objects"));
        let mut command = self
            .git_in(empty.path(), "merge-tree")
            .env("GIT_ALTERNATE_OBJECT_DIRECTORIES", own);
        if let Some(directory) = aside.scratch_objects() {
            command = command.env("GIT_OBJECT_DIRECTORY", directory);
        }
        Ok((aside, self.merge_tree(command, ours, theirs)?))
    }

    /// Runs a `git merge-tree` with the pinned settings. Status 1 means a conflict.
    fn merge_tree(&self, command: GitCommand, ours: Oid, theirs: Oid) -> Result<Output, RepoError> {
        let output = command
            .without_attributes(self.object_format())
            .configs(&PINNED)
            .args(["--write-tree", "-z", "--name-only", "--no-messages"])
            .args([ours.to_string(), theirs.to_string()])
            .output()?;
        match output.status.code() {
            Some(0 | 1) => Ok(output),
            _ => Err(git::failed("merge-tree", &output).into()),
        }
    }

    /// Copies `core.sharedRepository` to `other`. Objects that git writes from there then get the
    /// permissions of this repository. Git reads the setting only from a repository's own file.
    fn copy_sharing_to(&self, other: &TempDir) -> Result<(), RepoError> {
        const KEY: &str = "core.sharedRepository";
        if let Some(value) = self.config(KEY)? {
            self.git_in(other.path(), "config")
                .args([KEY, &value])
                .run()?;
        }
        Ok(())
    }

    /// Stores an unsigned commit with the given tree, and returns its id.
    pub fn commit_tree(
        &self,
        tree: Oid,
        parents: &[Oid],
        message: &str,
        by: &Ident,
    ) -> Result<Oid, RepoError> {
        let mut command = with_ident(self.git("commit-tree"), by)
            .config("commit.gpgSign", "false")
            .config("i18n.commitEncoding", "UTF-8")
            .args(["--no-gpg-sign", "-F", "-"]);
        for parent in parents {
            command = command.arg("-p").arg(parent.to_string());
        }
        let output = command
            .arg(tree.to_string())
            .input(message.as_bytes().to_vec())
            .run()?;
        Ok(parse_oid("commit-tree", output.stdout.trim_ascii())?)
    }
}

fn with_ident(mut command: GitCommand, by: &Ident) -> GitCommand {
    let date = format!("@{} +0000", by.seconds);
    for role in ["AUTHOR", "COMMITTER"] {
        command = command
            .env(&format!("GIT_{role}_NAME"), by.name.as_str())
            .env(&format!("GIT_{role}_EMAIL"), by.email.as_str())
            .env(&format!("GIT_{role}_DATE"), date.as_str());
    }
    command
}

/// Returns the paths with conflicts in the output of `git merge-tree`. They follow the tree's id.
fn conflict(output: &Output) -> Result<Vec<String>, RepoError> {
    let mut parts = output.stdout.split(|b| *b == 0);
    parse_oid("merge-tree", parts.next().unwrap_or_default())?;
    let paths = parts.take_while(|path| !path.is_empty());
    Ok(paths.map(crate::repo::text::clean_bytes).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    fn ident() -> Ident {
        Ident {
            name: "Ann".into(),
            email: "ann@example.org".into(),
            seconds: 1_700_000_001,
        }
    }

    #[test]
    fn a_clean_merge_is_a_commit_with_both_parents_whatever_the_settings() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("r");
        let base = sandbox.commit_text(&repo, &[], &[("a", "1\n"), ("b", "1\n")]);
        let ours = sandbox.commit_text(&repo, &[base], &[("a", "2\n"), ("b", "1\n")]);
        let theirs = sandbox.commit_text(&repo, &[base], &[("a", "1\n"), ("b", "2\n")]);
        let first = repo.merge(ours, theirs, "Merge\n", &ident()).unwrap();
        repo.set_config("commit.gpgSign", "true").unwrap();
        repo.set_config("merge.renames", "false").unwrap();
        assert_eq!(
            repo.merge(ours, theirs, "Merge\n", &ident()).unwrap(),
            first
        );

        let MergeOutcome::Commit(oid) = first else {
            panic!("{first:?}")
        };
        let objects = repo.objects().unwrap();
        assert_eq!(objects.parents(oid).unwrap(), [ours, theirs]);
        assert_eq!(
            objects.changed_paths(Some(ours), Some(oid)).unwrap(),
            [b"b".to_vec()]
        );
        let raw = String::from_utf8(
            objects
                .expect(oid, crate::repo::ObjectKind::Commit)
                .unwrap(),
        )
        .unwrap();
        assert!(raw.ends_with("author Ann <ann@example.org> 1700000001 +0000\ncommitter Ann <ann@example.org> 1700000001 +0000\n\nMerge\n"), "{raw}");
        assert!(repo.list(&[]).unwrap().is_empty());
        assert!(!repo.git_dir().join("index").exists());
    }

    #[test]
    fn a_conflict_names_the_paths_and_leaves_no_commit() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let base = sandbox.commit_text(&repo, &[], &[("a", "1\n"), ("d/é", "1\n")]);
        let ours = sandbox.commit_text(&repo, &[base], &[("a", "2\n"), ("d/é", "2\n")]);
        let theirs = sandbox.commit_text(&repo, &[base], &[("a", "3\n"), ("d/é", "3\n")]);
        let outcome = repo.merge(ours, theirs, "Merge\n", &ident()).unwrap();
        assert_eq!(
            outcome,
            MergeOutcome::Conflict(vec!["a".into(), "d/é".into()])
        );
        assert_eq!(repo.merge_conflicts(ours, theirs).unwrap(), ["a", "d/é"]);
        assert_eq!(repo.merge_conflicts(base, theirs).unwrap(), [""; 0]);
        assert!(
            repo.merge(ours, Oid::new([7; 20]), "Merge\n", &ident())
                .is_err()
        );
    }

    #[test]
    fn no_file_of_a_clone_affects_a_merge() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("r");
        let rule = (".gitattributes", "a merge=union\n");
        let base = sandbox.commit_text(&repo, &[], &[rule, ("a", "1\n")]);
        let ours = sandbox.commit_text(&repo, &[base], &[rule, ("a", "2\n")]);
        let theirs = sandbox.commit_text(&repo, &[base], &[rule, ("a", "3\n")]);
        let conflict = MergeOutcome::Conflict(vec!["a".into()]);
        assert_eq!(repo.merge(ours, theirs, "m", &ident()).unwrap(), conflict);
        sandbox.git(
            repo.work_dir(),
            &["reset", "--quiet", "--hard", &ours.to_string()],
        );
        std::fs::write(sandbox.path().join("home/attributes"), rule.1).unwrap();
        repo.set_config("core.attributesFile", "~/attributes")
            .unwrap();
        std::fs::create_dir_all(repo.git_dir().join("info")).unwrap();
        std::fs::write(repo.git_dir().join("info/attributes"), rule.1).unwrap();
        assert_eq!(repo.merge(ours, theirs, "m", &ident()).unwrap(), conflict);
    }
}
