//! Starts and ends the watcher of one clone in the background, and remembers its options.

use std::collections::BTreeMap;
use std::fmt;
use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::{self, shell_word};
use git_quorum_repository::repo::{QUORUM_DIR, Repo, remove_all};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::lock;
use super::process::{
    Daemon, START_TIME, passed_variables, silent_command, spawn_detached, wait_for,
};
use super::registration::{Manager, Registration};
use super::units::{AGENT_SOCKET, Unit};
use crate::excerpt::{REASON, start_of};
use crate::file::{create_private_directory, json_line, remove_if_present, replace};
use crate::host::Host;
use crate::{Code, Error, Exit, Note, Result};

/// The variables that lead to the member's key and sign state. One key must have one sign state.
const OF_MEMBER: [&str; 5] = [
    PASSPHRASE_FILE,
    "GIT_QUORUM_STATE",
    AGENT_SOCKET,
    "XDG_CACHE_HOME",
    "XDG_STATE_HOME",
];

const PASSPHRASE_FILE: &str = "GIT_QUORUM_PASSPHRASE_FILE";

/// The variables with which Git reaches the server. A service manager reads no profile of a shell.
const OF_GIT: [&str; 12] = [
    "ALL_PROXY",
    "GIT_CONFIG_GLOBAL",
    "GIT_SSH",
    "GIT_SSH_COMMAND",
    "GIT_SSL_CAINFO",
    "HTTPS_PROXY",
    "NO_PROXY",
    "SSL_CERT_FILE",
    "all_proxy",
    "http_proxy",
    "https_proxy",
    "no_proxy",
];

/// The variables that lead to the conversations of agent programs.
const OF_AGENTS: [&str; 2] = ["CLAUDE_CONFIG_DIR", "CODEX_HOME"];

/// The file in which a clone keeps where its git directory was when its watcher started.
pub(super) const STARTED_AT: &str = "watcher-path";

/// A wrong option, a clone or member that is gone, and a newer ledger do not pass with time.
const FINAL_STATUSES: [u8; 4] = [
    Exit::Usage as u8,
    Exit::NotFound as u8,
    Exit::No as u8,
    Exit::Unverified as u8,
];

/// The two commands that start a watcher.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WatchCommand {
    /// Watches for all members whose keys the clone has.
    #[default]
    TeamWatch,
    /// Watches in one working tree, for its member or as an observer.
    Watch,
}

impl WatchCommand {
    fn words(self) -> &'static [&'static str] {
        match self {
            Self::TeamWatch => &["team", "watch"],
            Self::Watch => &["watch"],
        }
    }
}

impl fmt::Display for WatchCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::TeamWatch => "git quorum team watch",
            Self::Watch => "git quorum watch",
        })
    }
}

/// What a watcher is started with. Version 0.8.0 wrote only `arguments` and `variables`.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct WatcherOptions {
    #[serde(default)]
    pub command: WatchCommand,
    /// The options of that command.
    pub arguments: Vec<String>,
    /// The variables that these options pass to checks. The unit has their values.
    pub variables: Vec<String>,
    /// What tests got in the shell that started the watcher.
    #[serde(default)]
    pub test_variables: Option<BTreeMap<String, String>>,
}

impl WatcherOptions {
    /// Returns the options without the values of `--env`, which may be secrets. Every user can read the
    /// arguments of a process, so the watcher takes those values from its file of options.
    fn public_arguments(&self) -> Vec<String> {
        let mut words = Vec::new();
        for argument in &self.arguments {
            let variable = argument.strip_prefix("--env=");
            words.push(match variable.and_then(|given| given.split_once('=')) {
                Some((name, _)) => format!("--env={name}"),
                None => argument.clone(),
            });
        }
        words
    }

    /// The same, as words of a shell.
    pub fn shown_arguments(&self) -> Vec<String> {
        Vec::from_iter(self.public_arguments().iter().map(|word| shell_word(word)))
    }
}

/// The watcher of a clone and its worktrees.
pub struct BackgroundWatcher<'a> {
    host: &'a Host,
    git_dir: PathBuf,
    /// The working tree in which it runs.
    pub(super) tree: PathBuf,
    /// Tells its unit from those of other clones.
    id: String,
    /// Its files are outside of the clone, where an agent in a sandbox could change its options.
    pub(super) directory: PathBuf,
    pub options: WatcherOptions,
}

impl<'a> BackgroundWatcher<'a> {
    /// `data` is the user's data directory.
    pub fn of(repo: &Repo, data: &Path, host: &'a Host) -> Self {
        Self::at(repo.git_dir(), repo, data, host)
    }

    /// Returns the watcher that was started last in this clone, which may have moved since.
    pub fn last_of(repo: &Repo, data: &Path, host: &'a Host) -> Self {
        let own = Self::of(repo, data, host);
        // Whoever can write in the clone must not choose other options for its watcher.
        if own.is_known() {
            return own;
        }
        // Without the file, none was started. A copy must not take the watcher of its original.
        match fs::read_to_string(repo.quorum_dir().join(STARTED_AT)).map(PathBuf::from) {
            Ok(former) if !former.join("HEAD").exists() => Self::at(&former, repo, data, host),
            _ => own,
        }
    }

    fn at(git_dir: &Path, repo: &Repo, data: &Path, host: &'a Host) -> Self {
        let digest = Sha256::digest(git_dir.as_os_str().as_encoded_bytes());
        let id = String::from_iter(hex::encode(digest).chars().take(12));
        Self {
            host,
            git_dir: git_dir.to_owned(),
            tree: repo.work_dir().to_owned(),
            directory: data.join("watchers").join(&id),
            id,
            options: WatcherOptions::default(),
        }
    }

    /// Returns whether this clone has ever had a watcher in the background.
    pub fn is_known(&self) -> bool {
        self.directory.exists()
    }

    pub fn runs(&self) -> bool {
        self.is_running()
    }

    /// Returns the options of the last start. Without one, there are none.
    pub fn remembered_options(&self) -> Result<WatcherOptions> {
        let file = self.options_file();
        let bytes = match fs::read(&file) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Ok(WatcherOptions::default());
            }
            read => read.map_err(|error| Error::file(&file, error))?,
        };
        // Without its options, the watcher might run checks unconfined.
        serde_json::from_slice(&bytes).map_err(|error| {
            let next = "repeat the command with its options";
            Error::file(&file, error.into()).hint(next)
        })
    }

    /// Replaces the `last` watcher by one with these options. Returns what keeps it running.
    pub fn start(&self, last: &Self, notes: &mut Vec<Note>) -> Result<Manager> {
        let _turn = self.wait_for_turn()?;
        replace(&self.options_file(), json_line(&self.options)?.as_ref())?;
        if last.id != self.id {
            last.stop()?;
            remove_all(&last.directory).map_err(|error| Error::file(&last.directory, error))?;
        }
        let record = self.git_dir.join(QUORUM_DIR).join(STARTED_AT);
        // A watcher also works in a clone that cannot take this record, until that is moved.
        let _ = replace(&record, self.git_dir.as_os_str().as_encoded_bytes());
        let registration = Registration::of(self);
        // `launch` meets the same manager, and reports it if it hangs.
        let _ = registration.halt();
        self.end_process()?;
        registration.launch(notes)?;
        wait_for(START_TIME, || self.process()).ok_or_else(|| self.not_started(&registration))?;
        let manager = registration.manager();
        self.set_wanted(manager == Manager::Detached)?;
        Ok(manager)
    }

    /// Keeps other commands from starting the watcher until the file is dropped.
    pub(super) fn wait_for_turn(&self) -> Result<File> {
        lock::wait_for(&self.directory.join("start.lock"))
    }

    /// Ends the watcher until its next start. Returns whether it ran.
    pub fn stop(&self) -> Result<bool> {
        self.set_wanted(false)?;
        Registration::of(self).stop()
    }

    /// Returns whether the watcher would last longer if the user lingered.
    pub fn lacks_lingering(&self, manager: Manager) -> bool {
        Registration::of(self).lacks_lingering(manager)
    }

    /// Makes this process the clone's watcher until the file is dropped.
    pub fn claim(&self) -> Result<File> {
        create_private_directory(&self.directory)?;
        let Some(file) = lock::acquire(&self.lock_file())? else {
            let message = "Another watcher runs in the background for this clone.";
            let next = Hint::after("end it first", "git quorum stop");
            return Err(Error::new(Code::Locked, message).hint(next));
        };
        replace(
            &self.process_file(),
            std::process::id().to_string().as_bytes(),
        )?;
        Ok(file)
    }

    /// Returns the command or the file that shows what the watcher has printed.
    pub fn output(&self, manager: Manager) -> String {
        match manager {
            Manager::Systemd => format!("journalctl --user -u {}", self.unit_name()),
            Manager::Launchd | Manager::Detached => quote::path(self.log()),
        }
    }

    /// The output of a watcher that systemd does not run.
    fn log(&self) -> PathBuf {
        self.directory.join("watch.log")
    }

    fn unit_name(&self) -> String {
        format!("git-quorum-team-{}", self.id)
    }

    fn variables(&self) -> Vec<(String, String)> {
        let mut further = [&OF_MEMBER[..], &OF_GIT, &OF_AGENTS].concat();
        further.extend(self.options.variables.iter().map(String::as_str));
        let mut variables = passed_variables(self.host, &further);
        for (name, value) in &mut variables {
            // The watcher may run in another directory than this command. An empty value is no path.
            if name == PASSPHRASE_FILE
                && let Ok(file) = std::path::absolute(&*value)
            {
                *value = file.display().to_string();
            }
        }
        variables
    }

    fn options_file(&self) -> PathBuf {
        self.directory.join("options.json")
    }

    fn lock_file(&self) -> PathBuf {
        self.directory.join("watch.lock")
    }

    fn process_file(&self) -> PathBuf {
        self.directory.join("process")
    }

    pub(super) fn not_started(&self, registration: &Registration<'_>) -> Error {
        // Under systemd there is no such file.
        let log = fs::read_to_string(self.log()).unwrap_or_default();
        let mut message = format!("The watcher did not start. {}", start_of(&log, REASON));
        if let Some((manager, _)) = registration.registered() {
            message = format!("{}\noutput: {}", message.trim_end(), self.output(manager));
        }
        // The options may be those of an earlier start, which only --background reuses.
        let mut next = format!(
            "to see why, run it without --background: {}",
            self.options.command
        );
        for word in self.options.shown_arguments() {
            next += &format!(" {word}");
        }
        Error::new(Code::Io, message.trim_end()).hint(next)
    }
}

impl Daemon for BackgroundWatcher<'_> {
    fn host(&self) -> &Host {
        self.host
    }

    fn unit(&self) -> Unit {
        let command = self.options.command;
        let mut arguments = vec!["-C".to_owned(), self.tree.display().to_string()];
        arguments.extend(command.words().iter().map(ToString::to_string));
        arguments.push("--detached".to_owned());
        arguments.extend(self.options.public_arguments());
        Unit {
            name: self.unit_name(),
            label: format!("git-quorum.team.{}", self.id),
            origin: format!("{command} --background"),
            description: "tests, votes and lands for a team",
            program: self.host.program.display().to_string(),
            arguments,
            variables: self.variables(),
            log: self.log().display().to_string(),
            logs_output: true,
            restart_seconds: 30,
            final_statuses: &FINAL_STATUSES,
        }
    }

    fn is_running(&self) -> bool {
        // Whoever cannot read the lock cannot end the watcher either.
        lock::is_held(&self.lock_file()).unwrap_or(false)
    }

    fn process(&self) -> Option<u32> {
        // The file is missing until the watcher has written it.
        let id = fs::read_to_string(self.process_file()).ok()?.parse().ok()?;
        self.is_running().then_some(id)
    }

    fn forget_process(&self) -> Result<()> {
        if self.is_running() {
            return Ok(());
        }
        remove_if_present(&self.process_file())
    }

    fn launch_detached(&self) -> Result<()> {
        let unit = self.unit();
        let log = self.log();
        let failed = |error| Error::file(&log, error);
        let output = File::create(&log).map_err(failed)?;
        let mut command = silent_command(self.host, Path::new(&unit.program));
        command.args(&unit.arguments).envs(unit.variables);
        command
            .stderr(output.try_clone().map_err(failed)?)
            .stdout(output);
        spawn_detached(&mut command)
    }
}
