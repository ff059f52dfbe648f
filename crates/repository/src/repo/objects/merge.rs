//! Merges two commits with fixed settings. Changes neither the working tree, nor the index, nor
//! refs.
//!
//! Knows nothing of what is merged.

use git_quorum_core::id::Oid;
use tempfile::TempDir;

use super::attributes::unmergeable_line;
use crate::repo::process::git::{self, GitCommand, Output, parse_oid};
use crate::repo::text::clean_bytes;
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
    /// objects of this one. So no setting or file attribute of this clone has an effect. Of the
    /// attributes in `ours`, only those count that forbid a merge, and no merge driver runs.
    pub fn merge(
        &self,
        ours: Oid,
        theirs: Oid,
        message: &str,
        by: &Ident,
    ) -> Result<MergeOutcome, RepoError> {
        let empty = self.repository_for_merge(ours, theirs)?;
        self.copy_sharing_to(&empty)?;
        let output = self.merge_tree(&empty, ours, theirs)?;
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
        let empty = self.repository_for_merge(ours, theirs)?;
        conflict(
            &self
                .with_scratch_objects()?
                .merge_tree(&empty, ours, theirs)?,
        )
    }

    /// Merges two commits as [`Repo::merge`] does, but without any attribute, and also if they
    /// conflict. Stores nothing.
    pub fn try_merge(&self, ours: Oid, theirs: Oid) -> Result<TrialMerge, RepoError> {
        self.with_scratch_objects()?.into_trial_merge(ours, theirs)
    }

    /// The same in a repository that has its directory for temporary objects already.
    pub(super) fn into_trial_merge(self, ours: Oid, theirs: Oid) -> Result<TrialMerge, RepoError> {
        let output = self.merge_tree(&self.empty_repository()?, ours, theirs)?;
        let (tree, conflicts) = parse_merge(&output)?;
        Ok(TrialMerge {
            commit: self.trial_commit(tree, &[])?,
            conflicts,
            repo: self,
        })
    }

    /// Stores a commit of which only the files and the parents matter.
    pub(super) fn trial_commit(&self, tree: Oid, parents: &[Oid]) -> Result<Oid, RepoError> {
        let nobody = Ident {
            name: "git-quorum".to_owned(),
            email: String::new(),
            seconds: 0,
        };
        self.commit_tree(tree, parents, "", &nobody)
    }

    /// Creates an empty repository in which Git merges no file that `ours` marks as unmergeable.
    fn repository_for_merge(&self, ours: Oid, theirs: Oid) -> Result<TempDir, RepoError> {
        let objects = self.objects()?;
        let differing = objects.changed_paths(Some(ours), Some(theirs))?;
        let paths = Vec::from_iter(differing.iter().map(Vec::as_slice));
        let marked = objects.unmergeable_in(ours, &paths)?;
        let lines = String::from_iter(marked.iter().map(|path| unmergeable_line(path)));
        let empty = self.empty_repository()?;
        let info = empty.path().join("info");
        std::fs::create_dir_all(&info).map_err(RepoError::io(&info))?;
        std::fs::write(info.join("attributes"), lines).map_err(RepoError::io(&info))?;
        Ok(empty)
    }

    /// Runs a `git merge-tree` with the pinned settings. Status 1 means a conflict.
    fn merge_tree(&self, empty: &TempDir, ours: Oid, theirs: Oid) -> Result<Output, RepoError> {
        let output = self
            .git_beside(empty, "merge-tree")
            .without_attributes(self.object_format())
            .configs(&PINNED)
            .args(["--write-tree", "-z", "--name-only"])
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

fn conflict(output: &Output) -> Result<Vec<String>, RepoError> {
    let (_, paths) = parse_merge(output)?;
    Ok(paths.iter().map(|path| clean_bytes(path)).collect())
}

/// Returns the tree and the paths with conflicts in the output of `git merge-tree`.
fn parse_merge(output: &Output) -> Result<(Oid, Vec<Vec<u8>>), RepoError> {
    let mut fields = output.stdout.split(|byte| *byte == 0);
    let tree = parse_oid("merge-tree", fields.next().unwrap_or_default())?;
    let mut paths = Vec::from_iter(fields.by_ref().take_while(|path| !path.is_empty()));
    // Some conflicts appear only in a message, such as that of a directory that was split. A
    // message has a count, that many paths, a type and a text.
    while let Some(Ok(count)) = fields
        .next()
        .map(|it| String::from_utf8_lossy(it).parse::<usize>())
    {
        let message = Vec::from_iter(fields.by_ref().take(count + 2));
        if let [named @ .., kind, _] = message.as_slice()
            && kind.starts_with(b"CONFLICT")
            && named.iter().all(|path| !paths.contains(path))
        {
            paths.extend(named.first().copied());
        }
    }
    Ok((tree, paths.into_iter().map(<[u8]>::to_vec).collect()))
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
