//! Decides what keeps the jobs of a panel away from keys and clone, and what a reviewer's home is.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use git_quorum_repository::confine::Confinement;
use git_quorum_repository::repo::{Repo, runner_prefix};
use git_quorum_team::file::create_private_directory;
use git_quorum_team::host::{Host, secrets_of_clone};
use git_quorum_team::runtime::jobs::runner;
use git_quorum_team::{Code, Error, Result};

use super::settings::ReviewerSettings;

/// Returns the `HOME` of a reviewer whose own home is `own`, for its runs and for its login.
pub(crate) fn home_of<'a>(host: &'a Host, reviewer: &ReviewerSettings, own: &'a Path) -> &'a Path {
    let of_user = host.variable("HOME").map(Path::new);
    reviewer_home(reviewer, own, of_user, cfg!(target_os = "macos"))
}

/// macOS finds the Keychain through `HOME`, so another one would hide a login that is stored there.
fn reviewer_home<'a>(
    reviewer: &ReviewerSettings,
    own: &'a Path,
    of_user: Option<&'a Path>,
    is_macos: bool,
) -> &'a Path {
    match of_user {
        Some(home) if is_macos && reviewer.uses_keychain == Some(true) => home,
        _ => own,
    }
}

/// Reads variables whose values are in files.
pub(crate) fn read_secrets<'a>(
    files: impl IntoIterator<Item = (&'a String, &'a PathBuf)>,
) -> Result<Vec<(OsString, OsString)>> {
    let mut variables = Vec::new();
    for (name, file) in files {
        let value = std::fs::read_to_string(file).map_err(|error| Error::file(file, error))?;
        // Editors and `echo` end a file with a line break. Only a value of several lines needs that.
        let value = match Vec::from_iter(value.lines()).as_slice() {
            [line] => line.into(),
            _ => value.as_str().into(),
        };
        variables.push((name.into(), value));
    }
    Ok(variables)
}

/// Creates a reviewer's home, and each directory that a variable names as `{home}/PATH`. Puts the
/// real paths into these variables.
pub(crate) fn prepare_home(home: &Path, variables: &mut [(OsString, OsString)]) -> Result<()> {
    create_private_directory(home)?;
    for (_, value) in variables {
        if let Ok(inside) = Path::new(value).strip_prefix("{home}") {
            let directory = home.join(inside);
            // A reviewer that has put a file there must not keep the whole panel from opening.
            if directory.symlink_metadata().is_err() {
                create_private_directory(&directory)?;
            }
            *value = directory.into();
        }
    }
    // A login without `CLAUDE_CONFIG_DIR` keeps its API key outside of that directory.
    if home.join(".claude.json").is_file() {
        // This fails if the new file exists. After any other failure, the reviewer asks for a login.
        let _ = std::os::unix::fs::symlink("../.claude.json", home.join(".claude/.claude.json"));
    }
    Ok(())
}

/// Returns whether a variable of a reviewer decides where its login is stored.
pub(crate) fn is_for_login(home: &Path, (name, value): &(OsString, OsString)) -> bool {
    let avoids_keyring = name == "COPILOT_DISABLE_KEYTAR" || name == "GEMINI_FORCE_FILE_STORAGE";
    Path::new(value).starts_with(home) || avoids_keyring
}

/// What stands between jobs and secrets on this machine.
#[derive(Debug, Clone)]
pub(crate) struct Isolation {
    /// `None` if nothing holds, or if the user has turned it off.
    confinement: Option<Confinement>,
    /// The words of `quorum.runner`. Empty without one.
    runner: Vec<OsString>,
    secrets: Vec<PathBuf>,
}

impl Isolation {
    /// Lets jobs run with all rights of the user.
    pub(crate) fn none() -> Self {
        Self {
            confinement: None,
            runner: Vec::new(),
            secrets: Vec::new(),
        }
    }

    /// Tries the confinement with a decoy. The clone and `secrets` must never be readable.
    ///
    /// # Errors
    /// If nothing holds, and the user has neither set a runner nor accepted that.
    pub(crate) fn probe(host: &Host, repo: &Repo, secrets: Vec<PathBuf>) -> Result<Self> {
        let all = [secrets, host.secrets.clone(), secrets_of_clone(repo)?].concat();
        let mut isolation = Self {
            confinement: None,
            runner: runner(repo)?.map_or(Vec::new(), |line| runner_prefix(&line)),
            secrets: all
                .into_iter()
                .map(|it| it.canonicalize().unwrap_or(it))
                .collect(),
        };
        if host.is_unconfined {
            return Ok(isolation);
        }
        let (scratch, secrets) = (&host.options.scratch, isolation.secrets.clone());
        let confinement =
            Confinement::probe(host.program.clone(), &host.environment, secrets, scratch)
                .map_err(|error| Error::file(scratch, error))?;
        if confinement.holds().protects_files() {
            isolation.confinement = Some(confinement);
        } else if isolation.runner.is_empty() {
            let message = "This system cannot confine jobs, so they could read or destroy the keys. \
                           Confinement needs Linux 6.2 or later, with Landlock enabled.";
            let next = "set quorum.runner in the clone, or accept that with --unconfined";
            return Err(Error::new(Code::BadConfig, message).hint(next));
        }
        Ok(isolation)
    }

    /// Says in one line what holds.
    pub(crate) fn describe(&self) -> String {
        match &self.confinement {
            Some(confinement) => confinement.holds().describe(),
            None if self.runner.is_empty() => "jobs are not confined, and can read the keys".into(),
            None => "jobs run through quorum.runner".into(),
        }
    }

    /// Returns what a confined job can still reach, in sentences. `None` if nothing is known.
    pub(crate) fn gaps(&self) -> Option<String> {
        self.confinement.as_ref()?.holds().gaps()
    }

    pub(crate) fn confinement(&self) -> Option<&Confinement> {
        self.confinement.as_ref()
    }

    pub(crate) fn is_confined(&self) -> bool {
        self.confinement.is_some()
    }

    pub(crate) fn has_runner(&self) -> bool {
        !self.runner.is_empty()
    }

    /// Whether a confined job may run code that nobody has read.
    pub(crate) fn blocks_sockets(&self) -> bool {
        let confinement = self.confinement.as_ref();
        confinement.is_some_and(|it| it.holds().sockets)
    }

    /// Whether a reviewer keeps its shell. A confined one has no sandbox of its own to block sockets.
    pub(crate) fn allows_shell(&self) -> bool {
        !self.is_confined() || self.blocks_sockets()
    }

    /// Whether a directory holds a secret, or lies inside of one.
    pub(crate) fn is_near_secret(&self, directory: &Path) -> bool {
        let mut secrets = self.secrets.iter();
        secrets.any(|secret| secret.starts_with(directory) || directory.starts_with(secret))
    }

    /// Returns the words before the command of a job that may also read these paths.
    pub(crate) fn prefix(&self, read: &[PathBuf]) -> Result<Vec<OsString>> {
        let Some(confinement) = &self.confinement else {
            return Ok(self.runner.clone());
        };
        let prefix = confinement.prefix(read, &[]);
        prefix.map_err(|error| Error::new(Code::BadConfig, error.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_login_in_the_keychain_of_macos_keeps_the_home_of_the_user() {
        for (preset, is_macos, home) in [
            ("claude", true, "/Users/ann"),
            ("claude", false, "/own"),
            ("codex", true, "/own"),
        ] {
            let reviewer = ReviewerSettings::default().with_preset(preset).unwrap();
            let of_user = Some(Path::new("/Users/ann"));
            let found = reviewer_home(&reviewer, Path::new("/own"), of_user, is_macos);
            assert_eq!(found, Path::new(home), "{preset}");
        }
    }

    #[test]
    fn only_a_secret_of_one_line_loses_its_line_break() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for (saved, value) in [("key\r\n", "key"), ("a\nb\n", "a\nb\n"), ("", "")] {
            std::fs::write(&file, saved).unwrap();
            let read = read_secrets([(&"KEY".to_owned(), &file.path().to_owned())]).unwrap();
            assert_eq!(read[0].1, value);
        }
    }

    fn prepared(home: &Path, asked: &[&str]) -> Vec<(OsString, OsString)> {
        let asked = Vec::from_iter(asked.iter().map(ToString::to_string));
        let mut variables = Host::with_variables(&[("CODEX_HOME", "/hers")]).variables(&asked);
        prepare_home(home, &mut variables).unwrap();
        variables
    }

    #[test]
    fn a_variable_names_a_new_directory_in_the_home_and_the_login_gets_only_that() {
        let home = tempfile::tempdir().unwrap();
        let mut variables = prepared(home.path(), &["CODEX_HOME={home}/.codex", "KEY=a{home}"]);
        assert_eq!(variables[1].1, "a{home}");
        variables.retain(|it| is_for_login(home.path(), it));
        let directory = home.path().join(".codex");
        assert!(directory.is_dir());
        assert_eq!(variables, [("CODEX_HOME".into(), directory.into())]);
    }

    #[test]
    fn a_file_in_place_of_such_a_directory_is_no_error() {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join(".codex"), "").unwrap();
        prepared(home.path(), &["CODEX_HOME={home}/.codex"]);
    }

    #[test]
    fn an_earlier_login_of_claude_is_found_and_replaces_no_later_one() {
        let home = tempfile::tempdir().unwrap();
        let [old, new] = [".claude.json", ".claude/.claude.json"].map(|it| home.path().join(it));
        std::fs::write(old, "earlier").unwrap();
        prepared(home.path(), &["CLAUDE_CONFIG_DIR={home}/.claude"]);
        assert_eq!(std::fs::read_to_string(&new).unwrap(), "earlier");

        std::fs::remove_file(&new).unwrap();
        std::fs::write(&new, "later").unwrap();
        prepared(home.path(), &["CLAUDE_CONFIG_DIR={home}/.claude"]);
        assert_eq!(std::fs::read_to_string(&new).unwrap(), "later");
    }
}
