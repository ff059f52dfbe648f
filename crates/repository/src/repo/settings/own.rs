//! The settings of the service's own repositories. They shield these from the user's settings for
//! all repositories, and bring in those that she has only for some.

use std::collections::BTreeSet;
use std::path::Path;

use super::hooks::HOOKS_PATH;
use crate::repo::process::git::GitCommand;
use crate::repo::{Repo, RepoError, TABLE_TIMEOUT, TABLE_TIMEOUT_KEY};

/// How the lines begin that [`Repo::include_settings_of`] writes. Git never writes this form.
const INCLUDE: &str = "[include] path = ";

impl Repo {
    /// Overrides the user's settings that would break a repository of the service. `is_local` says
    /// that it is the repository with the gate, or a clone of that.
    pub fn set_own_settings(&self, is_local: bool) -> Result<(), RepoError> {
        let mut settings = vec![(HOOKS_PATH, if self.bare { "hooks" } else { "/dev/null" })];
        if !self.refs_are_files()? {
            settings.push((TABLE_TIMEOUT_KEY, TABLE_TIMEOUT));
        }
        if is_local {
            settings.extend([("protocol.file.allow", "always"), ("push.gpgSign", "false")]);
        }
        if self.bare {
            settings.push(("receive.advertisePushOptions", "true"));
            // The panel's upkeep packs the objects, so no push has to wait for `git gc`.
            settings.push(("receive.autoGc", "false"));
            // The quarantine of a push has this repository as its alternate, so Git would list
            // all refs a second time. `true` lists none.
            settings.push(("core.alternateRefsCommand", "true"));
            // Otherwise one malformed object would get in, and stop the fetches of every clone.
            if self.is_on("fetch.fsckObjects")? {
                settings.push(("receive.fsckObjects", "true"));
            }
        }
        for (key, value) in settings {
            if self.config(key)?.as_deref() != Some(value) {
                self.set_config(key, value)?;
            }
        }
        self.disable_configured_hooks()
    }

    /// Turns off the hooks that the user's settings define, for everybody who uses this repository.
    pub fn disable_configured_hooks(&self) -> Result<(), RepoError> {
        let names = self.hook_switches(self.bare.then_some("pre-receive"))?;
        self.edit_config(|old| {
            let lines = BTreeSet::from_iter(old.split_inclusive(|byte| *byte == b'\n'));
            let mut text = old.to_vec();
            for name in &names {
                let line = format!("[hook {}] enabled = false\n", quoted(name));
                // After a line that is cut off, the text would mean something else.
                if !lines.contains(line.as_bytes()) && text.ends_with(b"\n") {
                    text.extend(line.bytes());
                }
            }
            text
        })?;
        Ok(())
    }

    /// Makes this repository read the files that `includeIf` gives to the user's clone. They stand
    /// first, so this repository's own settings win.
    pub fn include_settings_of(&self, user: &Repo) -> Result<(), RepoError> {
        let mut lines = String::new();
        for file in user.includes_beyond(self.git_dir())? {
            lines += &format!("{INCLUDE}{}\n", quoted(&file));
        }
        self.edit_config(|old| {
            let all = old.split_inclusive(|byte| *byte == b'\n');
            let others = all.filter(|line| !line.starts_with(INCLUDE.as_bytes()));
            lines.bytes().chain(others.flatten().copied()).collect()
        })?;
        Ok(())
    }

    /// Returns the files that the user's settings include for this repository, and not for the one in
    /// `other`, which need not exist. Leaves out what these files include in turn.
    pub(in crate::repo) fn includes_beyond(&self, other: &Path) -> Result<Vec<String>, RepoError> {
        let known = BTreeSet::from_iter(self.origins_in(other)?);
        let mut files = Vec::new();
        for pair in self.origins_in(&self.own_dir)?.windows(2) {
            // Git lists the settings of a file right after the setting that includes it.
            if let [parent, file] = pair
                && known.contains(parent)
                && !known.contains(file)
                && !files.contains(file)
            {
                files.push(file.clone());
            }
        }
        Ok(files)
    }

    /// Returns the file of each setting that a git directory gets from the user or the system.
    fn origins_in(&self, git_dir: &Path) -> Result<Vec<String>, RepoError> {
        let mut command = GitCommand::new(&self.env, &self.work_dir, "config").git_dir(git_dir);
        if git_dir != self.own_dir {
            // Git would take our directory for its working tree, and `includeIf "worktree:"` matches.
            command = command.env("GIT_IMPLICIT_WORK_TREE", "0");
        }
        let output = command
            .args([
                "--list",
                "--null",
                "--name-only",
                "--show-scope",
                "--show-origin",
            ])
            .run()?;
        let text = output.text();
        let mut files = Vec::new();
        for [scope, origin, _key] in Vec::from_iter(text.split('\0')).as_chunks::<3>().0 {
            if ["system", "global"].contains(scope) {
                files.extend(origin.strip_prefix("file:").map(str::to_owned));
            }
        }
        Ok(files)
    }
}

/// Quotes a text for a settings file.
fn quoted(text: &str) -> String {
    let escaped = text.replace('\\', r"\\").replace('"', "\\\"");
    format!("\"{}\"", escaped.replace('\n', r"\n"))
}
