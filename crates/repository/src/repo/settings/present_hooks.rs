//! Finds the hooks that Git would run for an event, and tells ours from the user's. Runs none.

use std::path::{Path, PathBuf};

use super::hooks::HOOKS_PATH;
use crate::repo::text::{means_on, os_string};
use crate::repo::{Repo, RepoError, is_executable};

/// Our hooks of a clone, with the templates of their scripts.
pub const CLONE_HOOKS: [(&str, &str); 3] = [
    (
        "reference-transaction",
        include_str!("../../../hooks/reference-transaction"),
    ),
    (
        "pre-merge-commit",
        include_str!("../../../hooks/pre-merge-commit"),
    ),
    ("pre-push", include_str!("../../../hooks/pre-push")),
];

/// The suffix of a hook that was there before ours and is kept beside it.
pub const ORIGINAL_SUFFIX: &str = "before-git-quorum";

/// How the path of the directory with our scripts ends. It lies in `hooks/`, or else in the git directory.
pub const OUR_HOOKS: &str = "quorum/hooks";

/// Returns the name under which the settings hold our hook for this event.
pub fn hook_name(event: &str) -> String {
    format!("git-quorum-{event}")
}

/// Whose hooks run for an event. Of several hooks, the greatest value counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::repo) enum Hooks {
    Absent,
    OnlyOurs,
    /// At least one hook may do something that we do not know. That includes a script of ours that
    /// somebody has edited, or that another release has written.
    Foreign,
}

impl Repo {
    pub(in crate::repo) fn hooks_for(&self, event: &str) -> Result<Hooks, RepoError> {
        let mut found = Hooks::Absent;
        for name in self.enabled_config_hooks(event)? {
            if name != hook_name(event) {
                return Ok(Hooks::Foreign);
            }
            for parent in [self.git_dir(), &self.git_dir().join("hooks")] {
                found = found.max(judge_file(&parent.join(OUR_HOOKS).join(event), event));
            }
        }
        let mut directories = vec![self.hooks_directory()?];
        if directories.iter().any(|it| it.ends_with(OUR_HOOKS)) {
            directories.push(self.last_hooks_directory(|it| !it.ends_with(OUR_HOOKS))?);
        }
        for directory in directories {
            for name in [event, &format!("{event}.{ORIGINAL_SUFFIX}")] {
                found = found.max(judge_file(&directory.join(name), event));
            }
        }
        Ok(found)
    }

    /// Returns the directory in which Git looks for the files of hooks.
    pub(in crate::repo) fn hooks_directory(&self) -> Result<PathBuf, RepoError> {
        self.last_hooks_directory(|_| true)
    }

    /// Returns where Git would look if `core.hooksPath` had only the values that `counts` accepts.
    fn last_hooks_directory(&self, counts: impl Fn(&Path) -> bool) -> Result<PathBuf, RepoError> {
        let mut paths = Vec::new();
        for (key, value) in self.settings()?.iter() {
            if key.eq_ignore_ascii_case(HOOKS_PATH) {
                paths.push(self.with_home(os_string(value).into()));
            }
        }
        let needs_git = |path: &PathBuf| path.to_string_lossy().starts_with(['~', '%', ':']);
        if paths.iter().any(needs_git) {
            paths = self.hooks_paths()?;
        }
        Ok(match paths.iter().rfind(|path| counts(path)) {
            Some(path) => self.work_dir.join(path),
            None => self.git_dir().join("hooks"),
        })
    }

    /// Expands a leading `~/`, which is common enough to be worth saving a process.
    fn with_home(&self, path: PathBuf) -> PathBuf {
        match (path.strip_prefix("~"), self.env.get("HOME")) {
            (Ok(rest), Some(home)) => Path::new(home).join(rest),
            _ => path,
        }
    }

    /// Returns the names of the hooks that the settings define for an event, and do not turn off.
    /// Git before 2.54 runs none of them.
    pub(in crate::repo) fn enabled_config_hooks(
        &self,
        event: &str,
    ) -> Result<Vec<String>, RepoError> {
        let mut names = Vec::new();
        for (key, value) in self.settings()?.iter() {
            if let Some(rest) = key.strip_prefix("hook.")
                && let Some(name) = rest.strip_suffix(".event")
                && value == event.as_bytes()
            {
                let switch = self.config(&format!("hook.{name}.enabled"))?;
                if switch.as_deref().is_none_or(means_on) {
                    names.push(name.to_owned());
                }
            }
        }
        Ok(names)
    }
}

fn judge_file(path: &Path, event: &str) -> Hooks {
    if !is_executable(path) {
        return Hooks::Absent;
    }
    // A file that cannot be read as text is not ours.
    let script = std::fs::read_to_string(path).unwrap_or_default();
    let mut templates = CLONE_HOOKS.iter().filter(|(name, _)| *name == event);
    if templates.any(|(_, template)| is_made_from(&script, template)) {
        Hooks::OnlyOurs
    } else {
        Hooks::Foreign
    }
}

/// Returns whether a script differs from its template only in the lines `name=@VALUE@`.
fn is_made_from(script: &str, template: &str) -> bool {
    let mut pairs = script.lines().zip(template.lines());
    script.lines().count() == template.lines().count()
        && pairs.all(|(line, model)| match model.split_once("=@") {
            Some((name, _)) => line.split_once("='").is_some_and(|it| it.0 == name),
            None => line == model,
        })
}
