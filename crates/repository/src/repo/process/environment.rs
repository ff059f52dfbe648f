//! Decides which environment variables reach the `git` commands of this program, and which reach
//! the user's hooks.
//!
//! Starts no process. [`Repo::of_user`](crate::repo::Repo::of_user) adds what the user of a command
//! says to git.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};

/// The caller's variables that `git` needs to authenticate and to write traces.
const KEPT: &[&str] = &[
    "GIT_ALLOW_PROTOCOL",
    "GIT_ASKPASS",
    "GIT_CONFIG_GLOBAL",
    "GIT_CONFIG_NOSYSTEM",
    "GIT_CONFIG_SYSTEM",
    "GIT_EXEC_PATH",
    // With this variable git itself refuses to update refs inside a hook's quarantine.
    "GIT_QUARANTINE_PATH",
    "GIT_SSH",
    "GIT_SSH_COMMAND",
    "GIT_SSH_VARIANT",
    "GIT_TERMINAL_PROMPT",
    // With this variable git treats every repository as one of another user, which tests need.
    "GIT_TEST_ASSUME_DIFFERENT_OWNER",
];

/// The prefixes of more such variables.
const KEPT_PREFIXES: &[&str] = &[
    "GIT_HTTP_",
    "GIT_PROTOCOL",
    "GIT_PROXY_",
    "GIT_SSL_",
    "GIT_TRACE",
];

/// The caller's variables that her hooks do not get, by their prefixes.
const HIDDEN_FROM_HOOKS: &[&str] = &[
    "GIT_QUORUM_KEY",
    "GIT_QUORUM_PASSPHRASE",
    // These could name another working tree than ours, and are relative to where she stood.
    "GIT_COMMON_DIR",
    "GIT_DIR",
    "GIT_INDEX_FILE",
    "GIT_WORK_TREE",
];

/// The environment variables that commands run with: those of the caller, without those that could
/// redirect `git` to other objects, refs, history or settings.
#[derive(Debug, Clone)]
pub struct Environment {
    vars: Vec<(OsString, OsString)>,
    /// The variables of the caller that were left out.
    dropped: Vec<(OsString, OsString)>,
    /// The names of settings that the user made for one command, and that the command ignores.
    set_aside: Vec<String>,
    /// The variables that differ for the user's hooks. `None` stands for one that they do not get.
    of_hooks: BTreeMap<String, Option<OsString>>,
    /// Whether repositories keep their caches outside of the clone. It is here because every working
    /// tree that is opened from a repository gets its environment.
    pub(super) has_private_caches: bool,
}

impl Environment {
    /// Returns the scrubbed environment of this process. Git may prompt at the terminal only if
    /// standard input is one.
    ///
    /// This is the only place below the command line that reads the environment and the terminal
    /// of the process. A caller that has other inputs uses [`Environment::scrubbed`].
    pub fn of_process() -> Self {
        let mut env = Self::scrubbed(std::env::vars_os());
        if !io::stdin().is_terminal() {
            env.set_except_for_hooks("GIT_TERMINAL_PROMPT", "0");
        }
        env
    }

    /// Returns the given variables without those that could redirect `git`, and with those that
    /// make its output predictable.
    pub fn scrubbed(vars: impl IntoIterator<Item = (OsString, OsString)>) -> Self {
        let (vars, dropped) = vars.into_iter().partition(|(name, _)| is_kept(name));
        let mut env = Self {
            vars,
            dropped,
            set_aside: Vec::new(),
            of_hooks: BTreeMap::new(),
            has_private_caches: false,
        };
        env.set_except_for_hooks("LC_ALL", "C");
        env.set_except_for_hooks("GIT_NO_REPLACE_OBJECTS", "1");
        env.set_except_for_hooks("GIT_NO_LAZY_FETCH", "1");
        env
    }

    /// Returns the value that commands get for a variable.
    pub fn get(&self, name: &str) -> Option<&OsStr> {
        value_in(&self.vars, name)
    }

    /// Returns the directory for the files of watchers and panels. `None` for a user without a home.
    pub fn data_directory(&self) -> Option<PathBuf> {
        self.user_directory("XDG_DATA_HOME", ".local/share")
    }

    /// Returns our directory in the one that a variable of XDG names, or else in its usual place.
    pub(super) fn user_directory(&self, variable: &str, below_home: &str) -> Option<PathBuf> {
        let places = [
            self.get(variable).map(PathBuf::from),
            self.get("HOME")
                .map(|home| Path::new(home).join(below_home)),
        ];
        let place = places.iter().flatten().find(|place| place.is_absolute())?;
        Some(place.join("git-quorum"))
    }

    /// Returns the caller's value of a variable that commands do not get, such as
    /// `GIT_NAMESPACE`. Returns `None` if the caller did not set it, or if commands do get it.
    pub(crate) fn dropped(&self, name: &str) -> Option<&OsStr> {
        value_in(&self.dropped, name)
    }

    /// Returns the variables with which the caller adds to Git's configuration files.
    ///
    /// The caller's own git commands respect them, and so they decide which hooks run then.
    /// Commands of this program get only what `caller.rs` chooses.
    pub(in crate::repo) fn dropped_settings(&self) -> impl Iterator<Item = (&str, &OsStr)> {
        let named = self
            .dropped
            .iter()
            .filter_map(|(name, value)| Some((name.to_str()?, value.as_os_str())));
        named.filter(|(name, _)| is_setting(name))
    }

    /// Returns the directory for temporary files.
    pub(in crate::repo) fn temp_dir(&self) -> PathBuf {
        match self.get("TMPDIR") {
            Some(dir) if !dir.is_empty() => dir.into(),
            _ => std::env::temp_dir(),
        }
    }

    /// Returns the full path of a program on `PATH`, or its bare name if it is not there: starting
    /// it then fails with the right error.
    ///
    /// The full path makes starting it cheap: without one the system copies this process first,
    /// which takes longer the more memory it holds.
    pub(super) fn find(&self, program: &str) -> OsString {
        let path = self.get("PATH").unwrap_or_default();
        let directories = std::env::split_paths(path).filter(|directory| directory.is_absolute());
        let mut places = directories.map(|directory| directory.join(program));
        let found = places.find(|path| is_executable(path));
        found.map_or_else(|| program.into(), OsString::from)
    }

    /// Returns whether a program is on `PATH`.
    pub(in crate::repo) fn has(&self, program: &str) -> bool {
        self.find(program) != program
    }

    /// Sets a variable for all commands.
    pub fn set(&mut self, name: &str, value: impl Into<OsString>) {
        self.unset(name);
        self.vars.push((name.into(), value.into()));
    }

    /// Sets a variable for our own commands. The user's hooks keep her value.
    pub(in crate::repo) fn set_except_for_hooks(&mut self, name: &str, value: impl Into<OsString>) {
        let hers = self.get(name).or(self.dropped(name)).map(OsStr::to_owned);
        self.set_for_hooks(name, hers);
        self.set(name, value);
    }

    /// Sets or removes a variable for the user's hooks only.
    pub(in crate::repo) fn set_for_hooks(&mut self, name: &str, value: Option<OsString>) {
        self.of_hooks.insert(name.to_owned(), value);
    }

    /// Returns the variables of the user's hooks: her own, without those that lead to a key.
    pub(super) fn for_hooks(&self) -> Self {
        let mut env = self.clone();
        for (name, value) in &self.dropped {
            let is_hidden = |prefix: &&str| name.as_encoded_bytes().starts_with(prefix.as_bytes());
            if !HIDDEN_FROM_HOOKS.iter().any(is_hidden) && env.vars.iter().all(|it| it.0 != *name) {
                env.vars.push((name.clone(), value.clone()));
            }
        }
        for (name, value) in &self.of_hooks {
            match value {
                Some(value) => env.set(name, value),
                None => env.unset(name),
            }
        }
        env
    }

    /// Removes a variable for all commands.
    pub(in crate::repo) fn unset(&mut self, name: &str) {
        self.vars.retain(|(n, _)| n != name);
    }

    /// Returns the names of settings which the user made for one command, and which have no effect
    /// on it. Their names are without unprintable characters.
    pub fn settings_set_aside(&self) -> &[String] {
        &self.set_aside
    }

    pub(in crate::repo) fn set_aside(&mut self, names: impl Iterator<Item = String>) {
        self.set_aside = names.collect();
    }

    /// Iterates over the variables that commands get.
    pub(in crate::repo) fn vars(&self) -> impl Iterator<Item = (&OsStr, &OsStr)> {
        self.vars
            .iter()
            .map(|(name, value)| (name.as_os_str(), value.as_os_str()))
    }
}

/// Returns whether the system would run this file. Git ignores a hook that is not executable.
pub fn is_executable(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt as _;
    path.metadata()
        .is_ok_and(|meta| meta.is_file() && meta.permissions().mode() & 0o111 != 0)
}

fn value_in<'a>(vars: &'a [(OsString, OsString)], name: &str) -> Option<&'a OsStr> {
    let found = vars.iter().find(|(other, _)| other == name);
    found.map(|(_, value)| value.as_os_str())
}

/// Returns whether a variable adds to Git's configuration files.
fn is_setting(name: &str) -> bool {
    ["GIT_CONFIG_COUNT", "GIT_CONFIG_PARAMETERS"].contains(&name)
        || name.starts_with("GIT_CONFIG_KEY_")
        || name.starts_with("GIT_CONFIG_VALUE_")
}

/// Returns whether a variable is passed on to `git`.
fn is_kept(name: &OsStr) -> bool {
    let name = name.to_string_lossy().to_ascii_uppercase();
    if !name.starts_with("GIT_") {
        return true;
    }
    KEPT.contains(&name.as_str()) || KEPT_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn os(pairs: &[(&str, &str)]) -> Vec<(OsString, OsString)> {
        pairs
            .iter()
            .map(|(n, v)| ((*n).into(), (*v).into()))
            .collect()
    }

    #[test]
    fn only_what_git_needs_to_authenticate_and_be_traced_is_passed_on() {
        let kept = [
            "PATH",
            "GIT_SSH_COMMAND",
            "GIT_ASKPASS",
            "GIT_SSL_NO_VERIFY",
            "GIT_TRACE2_EVENT",
            "GIT_PROTOCOL",
        ];
        let dropped = [
            "GIT_DIR",
            "GIT_COMMON_DIR",
            "GIT_WORK_TREE",
            "GIT_INDEX_FILE",
            "GIT_NAMESPACE",
            "GIT_REPLACE_REF_BASE",
            "GIT_GRAFT_FILE",
            "GIT_SHALLOW_FILE",
            "GIT_OBJECT_DIRECTORY",
            "GIT_ALTERNATE_OBJECT_DIRECTORIES",
            "GIT_CONFIG",
            "GIT_CONFIG_COUNT",
            "GIT_CONFIG_KEY_0",
            "GIT_CONFIG_VALUE_0",
            "GIT_CONFIG_PARAMETERS",
            "GIT_TEMPLATE_DIR",
            "git_dir",
        ];
        let env = Environment::scrubbed(os(&kept
            .iter()
            .chain(&dropped)
            .map(|n| (*n, "x"))
            .collect::<Vec<_>>()));
        for name in kept {
            assert!(env.get(name).is_some(), "{name} is kept");
        }
        for name in dropped {
            assert!(env.get(name).is_none(), "{name} is dropped");
            assert_eq!(env.dropped(name), Some(OsStr::new("x")), "{name}");
        }
        let settings: Vec<_> = env.dropped_settings().map(|(name, _)| name).collect();
        let expected = [
            "GIT_CONFIG_COUNT",
            "GIT_CONFIG_KEY_0",
            "GIT_CONFIG_VALUE_0",
            "GIT_CONFIG_PARAMETERS",
        ];
        assert_eq!(settings, expected);
        assert_eq!(env.get("GIT_NO_REPLACE_OBJECTS"), Some(OsStr::new("1")));
    }
}
