//! Settings that only one working tree of a repository has.
//!
//! Git reads the file `config.worktree` only with `extensions.worktreeConfig`. It then copies the
//! file to each working tree that is added from this one. Some programs refuse a repository with
//! that extension, and `core.bare` has to move before it is turned on. So without the extension, a
//! linked working tree has a file of its own, which the repository's settings include.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::repo::{Repo, RepoError};

/// The file with a working tree's own settings, in the git directory of that working tree. It goes
/// away with the working tree.
const FILE: &str = "quorum.config";

const EXTENSION: &str = "extensions.worktreeConfig";

/// The start of each inclusion. Git replaces the dot by the directory of the settings file.
const HEADER: &str = "[includeIf \"gitdir:./worktrees/";

impl Repo {
    /// Returns whether this is a working tree beside the main one, as `git worktree add` makes them.
    pub fn is_linked_worktree(&self) -> bool {
        self.own_dir != self.common_dir
    }

    /// Turns the extension on in a linked working tree, so that `git worktree add` passes its
    /// settings on. Respects a user who has turned it off.
    pub fn pass_settings_to_new_worktrees(&self) -> Result<(), RepoError> {
        if !self.is_linked_worktree() || self.config(EXTENSION)?.is_some() {
            return Ok(());
        }
        // With the extension, these two would count for every working tree.
        if self.is_on("core.bare")? || self.config("core.worktree")?.is_some() {
            return Ok(());
        }
        self.set_config(EXTENSION, "true")
    }

    /// Sets settings for this working tree.
    ///
    /// Those of the main working tree and of a bare repository are in the repository's own file. So
    /// they also count in each linked working tree that has none of its own.
    pub fn set_config_of_worktree(&self, settings: &[(&str, &str)]) -> Result<(), RepoError> {
        let has_extension = self.is_on(EXTENSION)?;
        if !self.is_linked_worktree() {
            // Git takes the last value. So the inclusions come after the section that changes here.
            self.put_inclusions_last()?;
            for (key, value) in settings {
                self.set_config(key, value)?;
                if has_extension {
                    self.change_config_in(&["--worktree"], &["--unset-all", key])?;
                }
            }
            // The section is new if nothing was set before.
            return self.put_inclusions_last();
        }
        let file = self.own_dir.join(FILE);
        for (key, value) in settings {
            let change = ["--replace-all", key, value];
            if has_extension {
                self.change_config_in(&["--worktree"], &change)?;
            } else {
                self.change_config_in(&["--file", &file.to_string_lossy()], &change)?;
            }
        }
        self.put_inclusions_last()
    }

    /// Returns the file that has this setting for this linked working tree alone. Returns `None` if
    /// the value comes from elsewhere.
    pub fn own_file_with(&self, key: &str) -> Option<PathBuf> {
        if !self.is_linked_worktree() {
            return None;
        }
        // If Git reads `config.worktree`, it reads that file last, so its value wins.
        for name in ["config.worktree", FILE] {
            let path = self.own_dir.join(name);
            let asked = self.git("config").arg("--file").arg(&path);
            let found = asked.args(["--get", key]).output();
            if found.is_ok_and(|output| output.status.success()) {
                return Some(path);
            }
        }
        None
    }

    /// Removes all settings of this program from the repository's own file, and from those of its
    /// working trees. Turns the extension off unless another setting needs it.
    pub fn remove_quorum_settings(&self) -> Result<(), RepoError> {
        self.remove_quorum_sections(&self.common_dir.join("config"))?;
        let mut needs_extension = false;
        for git_dir in self.worktrees()? {
            for name in [FILE, "config.worktree"] {
                let path = git_dir.join(name);
                if !path.exists() {
                    continue;
                }
                self.remove_quorum_sections(&path)?;
                if self.names_in(&path, ".")?.is_empty() {
                    std::fs::remove_file(&path)
                        .map_err(|source| RepoError::Settings { path, source })?;
                } else {
                    needs_extension |= name != FILE;
                }
            }
        }
        if !needs_extension {
            self.unset_config(EXTENSION)?;
        }
        self.put_inclusions_last()
    }

    fn remove_quorum_sections(&self, file: &Path) -> Result<(), RepoError> {
        let names = self.names_in(file, r"^quorum\.")?;
        let sections = names.iter().filter_map(|it| Some(it.rsplit_once('.')?.0));
        for section in BTreeSet::from_iter(sections) {
            self.change_config_in(
                &["--file", &file.to_string_lossy()],
                &["--remove-section", section],
            )?;
        }
        Ok(())
    }

    /// Returns the names of the settings in one file that match a regular expression.
    fn names_in(&self, file: &Path, pattern: &str) -> Result<Vec<String>, RepoError> {
        let asked = self.git("config").arg("--file").arg(file);
        let printed = asked
            .args(["--name-only", "--get-regexp", pattern])
            .look_up()?;
        let text = String::from_utf8_lossy(printed.as_deref().unwrap_or_default());
        Ok(Vec::from_iter(text.lines().map(str::to_owned)))
    }

    /// Lets the repository's settings end with an inclusion for each working tree that has settings
    /// of its own.
    fn put_inclusions_last(&self) -> Result<(), RepoError> {
        let own_files = self.own_files()?;
        self.edit_config(|text| with_inclusions(text, &own_files))?;
        Ok(())
    }

    /// Returns the names of the linked working trees that have a file of their own.
    fn own_files(&self) -> Result<Vec<String>, RepoError> {
        let mut names = Vec::new();
        for git_dir in self.worktrees()? {
            let is_linked = git_dir != self.common_dir;
            if is_linked
                && git_dir.join(FILE).exists()
                && let Some(name) = git_dir.file_name()
            {
                names.push(name.to_string_lossy().into_owned());
            }
        }
        Ok(names)
    }
}

/// Moves the inclusions of working trees to the end of a settings file, and leaves out those of
/// working trees that are gone.
fn with_inclusions(text: &[u8], worktrees: &[String]) -> Vec<u8> {
    let mut kept = Vec::new();
    let mut lines = text.split_inclusive(|byte| *byte == b'\n').peekable();
    while let Some(line) = lines.next() {
        let is_ours = line.starts_with(HEADER.as_bytes())
            && lines.peek().is_some_and(|next| {
                next.trim_ascii_end()
                    .ends_with(format!("/{FILE}\"").as_bytes())
            });
        if is_ours {
            lines.next();
        } else {
            kept.extend_from_slice(line);
        }
    }
    if !worktrees.is_empty() && !kept.is_empty() && !kept.ends_with(b"\n") {
        kept.push(b'\n');
    }
    for name in worktrees {
        let name = name.replace('\\', "\\\\").replace('"', "\\\"");
        let inclusion = format!("{HEADER}{name}\"]\n\tpath = \"worktrees/{name}/{FILE}\"\n");
        kept.extend_from_slice(inclusion.as_bytes());
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    /// Makes a repository with the linked working trees `a` and `b`.
    fn with_two(sandbox: &Sandbox, bare: bool) -> [Repo; 3] {
        let main = if bare {
            sandbox.bare("main")
        } else {
            sandbox.with_worktree("main")
        };
        let commit = sandbox.commit_text(&main, &[], &[("f", "x")]).to_string();
        let linked = ["a", "b"].map(|name| {
            let path = format!("{}/{name}", sandbox.path().display());
            let args = ["worktree", "add", "-q", "--detach", &path, &commit];
            sandbox.git(main.git_dir(), &args);
            Repo::discover_with(path.as_ref(), sandbox.env()).unwrap()
        });
        let [a, b] = linked;
        [main, a, b]
    }

    /// Returns the value that another program sees in each working tree.
    fn seen(sandbox: &Sandbox, repos: &[Repo; 3]) -> [Option<String>; 3] {
        repos.each_ref().map(|repo| {
            let fresh = Repo::open_with(repo.worktree_git_dir(), sandbox.env()).unwrap();
            fresh.config("quorum.member").unwrap()
        })
    }

    fn some(names: [&str; 3]) -> [Option<String>; 3] {
        names.map(|name| Some(name.to_owned()))
    }

    #[test]
    fn each_working_tree_has_settings_of_its_own_with_and_without_the_extension() {
        for (bare, extension) in [(false, false), (false, true), (true, false)] {
            let sandbox = Sandbox::new();
            let repos = with_two(&sandbox, bare);
            let [main, a, b] = &repos;
            if extension {
                main.set_config("extensions.worktreeConfig", "true")
                    .unwrap();
                a.settings.forget();
                b.settings.forget();
            }
            let set = |repo: &Repo, name| {
                repo.set_config_of_worktree(&[("quorum.member", name)])
                    .unwrap();
            };
            set(a, "alice");
            assert_eq!(seen(&sandbox, &repos), [None, Some("alice".into()), None]);
            set(main, "carol");
            assert_eq!(seen(&sandbox, &repos), some(["carol", "alice", "carol"]));
            set(b, "bob");
            // The section is made anew, behind the inclusions.
            main.unset_config("quorum.member").unwrap();
            set(main, "dave");
            assert_eq!(seen(&sandbox, &repos), some(["dave", "alice", "bob"]));
            let is_bare = sandbox.git(main.git_dir(), &["rev-parse", "--is-bare-repository"]);
            assert_eq!(is_bare.trim(), bare.to_string());
            let is_on = main.is_on("extensions.worktreeConfig").unwrap();
            assert_eq!(is_on, extension);
        }
    }

    #[test]
    fn the_settings_of_a_working_tree_move_and_go_with_it() {
        let sandbox = Sandbox::new();
        let repos = with_two(&sandbox, false);
        let [main, a, _] = &repos;
        a.set_config_of_worktree(&[("quorum.member", "alice")])
            .unwrap();
        let place = |name: &str| format!("{}/{name}", sandbox.path().display());
        sandbox.git(
            main.git_dir(),
            &["worktree", "move", &place("a"), &place("c")],
        );
        let moved = Repo::discover_with(place("c").as_ref(), sandbox.env()).unwrap();
        assert_eq!(
            moved.config("quorum.member").unwrap().as_deref(),
            Some("alice")
        );
        sandbox.git(main.git_dir(), &["worktree", "remove", &place("c")]);
        let there = repos[2].worktree_git_dir();
        let commit = sandbox.git(there, &["rev-parse", "HEAD"]);
        let args = ["worktree", "add", "-q", "--detach", &place("a"), &commit];
        sandbox.git(main.git_dir(), &args);
        let new = Repo::discover_with(place("a").as_ref(), sandbox.env()).unwrap();
        assert_eq!(new.config("quorum.member").unwrap(), None);
        main.set_config_of_worktree(&[("quorum.member", "carol")])
            .unwrap();
        let settings = std::fs::read_to_string(main.git_dir().join("config")).unwrap();
        assert!(!settings.contains("includeIf"), "{settings}");
    }

    #[test]
    fn an_inclusion_moves_to_the_end_and_other_lines_stay() {
        let text = b"[includeIf \"gitdir:./worktrees/a\"]\n\tpath = \"worktrees/a/quorum.config\"\n[includeIf \"gitdir:./worktrees/a\"]\n\tpath = mine\n[quorum]\n\tmember = x";
        let after = with_inclusions(text, &["a".to_owned()]);
        let expected = "[includeIf \"gitdir:./worktrees/a\"]\n\tpath = mine\n[quorum]\n\tmember = x\n[includeIf \"gitdir:./worktrees/a\"]\n\tpath = \"worktrees/a/quorum.config\"\n";
        assert_eq!(String::from_utf8(after).unwrap(), expected);
        assert_eq!(with_inclusions(b"[a]", &[]), b"[a]");
    }
}
