//! Finds out where Git looks for hooks. Knows nothing of what the hooks do.

use std::io::Write as _;
use std::path::PathBuf;

use crate::repo::process::git::GitCommand;
use crate::repo::sharing::{FileKind, Sharing};
use crate::repo::text::{clean_bytes, os_string};
use crate::repo::{Repo, RepoError, list_directory};

/// The setting that names another directory for hooks.
pub const HOOKS_PATH: &str = "core.hooksPath";

/// The values of `core.hooksPath` that the caller's own git finds for one working tree.
#[derive(Debug)]
pub struct HooksPaths {
    pub git_dir: PathBuf,
    /// Those of the system, the user and the repository, in that order.
    pub shared: Vec<PathBuf>,
    /// The value of the working tree or the command. No setting of the repository replaces it.
    pub overriding: Option<PathBuf>,
}

impl Repo {
    /// Returns whether the installed Git supports hooks in its settings, as Git 2.54 and newer do.
    ///
    /// Tries the feature instead of comparing version numbers: vendors number their own builds.
    pub fn has_config_hooks(&self) -> Result<bool, RepoError> {
        let probe = self
            .git("hook")
            .config("hook.git-quorum-probe.event", "pre-push");
        let output = probe
            .config("hook.git-quorum-probe.command", "true")
            .args(["list", "pre-push"])
            .output()?;
        // A disabled hook is listed with a word before its name, hence `ends_with`.
        let mut listed = names(&output.stdout);
        Ok(output.status.success() && listed.any(|name| name.ends_with("git-quorum-probe")))
    }

    /// Returns whether the installed Git starts the hook `reference-transaction` once for each ref
    /// that a fetch moves. Later versions start it once for all refs of a fetch.
    ///
    /// Fetches two refs in a repository that exists only for this question.
    pub fn fetch_runs_hook_for_each_ref(&self) -> Result<bool, RepoError> {
        let parent = self.env.temp_dir();
        let failed = RepoError::io(&parent);
        let directory = tempfile::tempdir_in(&parent).map_err(failed)?;
        let path = directory.path();
        GitCommand::new(&self.env, path, "init")
            .configs(&self.no_hooks()?)
            .args(["--quiet", "--bare", "--template="])
            .arg(path)
            .run()?;
        let settings = self.only_hook(path, Some("reference-transaction"))?;
        let git = |name| self.git_in(path, name).configs(&settings);
        let hashed = git("hash-object").args(["-w", "--stdin"]).run()?;
        let blob = String::from_utf8_lossy(hashed.stdout.trim_ascii()).into_owned();
        git("update-ref").args(["refs/probe/a", &blob]).run()?;

        let calls = path.join("calls");
        let script = "#!/bin/sh\ntest \"$1\" != prepared || echo >>calls\n";
        let mut file = Sharing::Umask
            .temporary(path, "hook", FileKind::Script)
            .map_err(failed)?;
        file.write_all(script.as_bytes()).map_err(failed)?;
        let hook = path.join("reference-transaction");
        // A script that is still open for writing cannot run.
        let (_, hidden) = file.keep().map_err(|error| failed(error.error))?;
        std::fs::rename(hidden, hook).map_err(failed)?;
        let refspecs = ["refs/probe/a:refs/probe/b", "refs/probe/a:refs/probe/c"];
        git("fetch").args(["--quiet", "."]).args(refspecs).run()?;
        // There is no file if the system runs no scripts in this directory.
        let calls = std::fs::read_to_string(calls).unwrap_or_default();
        Ok(calls.lines().count() > 1)
    }

    /// Returns the hooks that Git's settings define for an event, as the caller's own git sees
    /// them. A disabled hook has a word and a tab before its name.
    pub fn config_hooks(&self, event: &str) -> Result<Vec<String>, RepoError> {
        let command = self.git("hook").envs(self.env.dropped_settings());
        // Git exits with status 1 if there are no hooks.
        let output = command.args(["list", event]).output()?;
        Ok(names(&output.stdout).map(str::to_owned).collect())
    }

    /// Returns all values of `core.hooksPath` for this working tree. Git uses the last one.
    pub fn hooks_paths(&self) -> Result<Vec<PathBuf>, RepoError> {
        let values = scoped_paths(self.git("config"))?;
        Ok(Vec::from_iter(values.into_iter().map(|(_, path)| path)))
    }

    /// Returns the value of `core.hooksPath` that the caller's own git uses in each working tree.
    ///
    /// Each item is the git directory of a working tree and its value, if the setting has one.
    pub fn hooks_path_in_worktrees(&self) -> Result<Vec<(PathBuf, Option<PathBuf>)>, RepoError> {
        let mut found = Vec::new();
        for mut paths in self.hooks_paths_of_worktrees()? {
            found.push((paths.git_dir, paths.overriding.or(paths.shared.pop())));
        }
        Ok(found)
    }

    /// Returns all values of `core.hooksPath` for each working tree.
    pub fn hooks_paths_of_worktrees(&self) -> Result<Vec<HooksPaths>, RepoError> {
        let mut found = Vec::new();
        for git_dir in self.worktrees()? {
            let command = self.git_in(&git_dir, "config");
            let mut paths = HooksPaths {
                git_dir,
                shared: Vec::new(),
                overriding: None,
            };
            for (scope, path) in scoped_paths(command.envs(self.env.dropped_settings()))? {
                match scope.as_str() {
                    "worktree" | "command" => paths.overriding = Some(path),
                    _ => paths.shared.push(path),
                }
            }
            found.push(paths);
        }
        Ok(found)
    }

    /// Returns the git directories of all working trees, the main one first.
    pub(in crate::repo) fn worktrees(&self) -> Result<Vec<PathBuf>, RepoError> {
        let entries = list_directory(&self.git_dir().join("worktrees"))?;
        let mut linked: Vec<_> = entries.iter().map(|entry| entry.path()).collect();
        linked.retain(|path| path.join("HEAD").exists());
        linked.sort();
        let mut all = vec![self.git_dir().to_owned()];
        all.extend(linked);
        Ok(all)
    }
}

/// Returns the values of `core.hooksPath`, each after Git's name for its scope.
fn scoped_paths(command: GitCommand) -> Result<Vec<(String, PathBuf)>, RepoError> {
    let options = ["--null", "--show-scope", "--type=path", "--get-all"];
    let Some(printed) = command.args(options).arg(HOOKS_PATH).look_up()? else {
        return Ok(Vec::new());
    };
    let fields = Vec::from_iter(printed.split(|b| *b == 0));
    let (rows, _) = fields.as_chunks::<2>();
    Ok(Vec::from_iter(rows.iter().map(|[scope, path]| {
        (clean_bytes(scope), os_string(path).into())
    })))
}

/// Returns the hooks in the output of `git hook list`. A disabled hook has a word and a tab before
/// its name.
fn names(answer: &[u8]) -> impl Iterator<Item = &str> {
    answer
        .split(|b| *b == b'\n')
        .filter_map(|line| std::str::from_utf8(line).ok())
}

#[cfg(test)]
mod tests {
    use crate::repo::testing::Sandbox;

    #[test]
    fn the_paths_of_all_files_are_read_and_a_worktree_can_have_its_own() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("main");
        assert!(repo.hooks_paths().unwrap().is_empty());
        sandbox.commit_text(&repo, &[], &[("f", "x")]);
        sandbox.git(
            repo.work_dir(),
            &["commit", "--quiet", "--allow-empty", "-m", "x"],
        );
        sandbox.git(
            repo.work_dir(),
            &["worktree", "add", "--quiet", "../linked"],
        );
        repo.set_config("core.hooksPath", "~/a b").unwrap();
        repo.add_config("core.hooksPath", ".husky/_").unwrap();
        let home = sandbox.path().join("home/a b");
        assert_eq!(repo.hooks_paths().unwrap(), [home, ".husky/_".into()]);
        repo.set_config("extensions.worktreeConfig", "true")
            .unwrap();
        sandbox.git(
            &sandbox.path().join("linked"),
            &["config", "--worktree", "core.hooksPath", "x"],
        );
        let found = repo.hooks_path_in_worktrees().unwrap();
        let values: Vec<_> = found.into_iter().map(|(_, value)| value.unwrap()).collect();
        assert_eq!(values, [std::path::Path::new(".husky/_"), "x".as_ref()]);
    }

    #[test]
    fn settings_change_as_a_whole_and_a_lock_is_respected() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let file = repo.git_dir().join("config");
        let before = std::fs::read(&file).unwrap();
        assert!(!repo.edit_config(<[u8]>::to_vec).unwrap());
        assert!(
            repo.edit_config(|text| [text, b"[quorum]\n\tx = y\n"].concat())
                .unwrap()
        );
        assert_eq!(repo.config("quorum.x").unwrap().as_deref(), Some("y"));
        assert!(repo.edit_config(|_| before.clone()).unwrap());
        assert_eq!(repo.config("quorum.x").unwrap(), None);
        let lock = repo.git_dir().join("config.lock");
        assert!(!lock.exists());
        std::fs::write(&lock, "").unwrap();
        assert!(repo.edit_config(|_| Vec::new()).is_err());
        assert_eq!(std::fs::read(&file).unwrap(), before);
    }
}
