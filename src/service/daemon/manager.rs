//! Starts, updates and ends the process of the service.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use schemars::JsonSchema;
use serde::Serialize;

use super::units::{self, LABEL, UNIT};
use crate::client::excerpt::{REASON, start_of};
use crate::client::file::{create_private_directory, directory_of, remove_if_present, replace};
use crate::client::{Code, Error, NextStep, Result};
use crate::http::Token;
use crate::quote;
use crate::service::reviewer::isolation::Host;
use crate::service::state::home::{Address, Home};

/// How long the service may take to listen, or to end.
const DEADLINE: Duration = Duration::from_secs(30);

/// The variables that a service manager passes on. A detached service inherits more.
const PASSED: [&str; 4] = ["PATH", "TMPDIR", "XDG_CONFIG_HOME", "XDG_DATA_HOME"];

/// What keeps the service running.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Manager {
    /// A unit of `systemd --user`, which starts at each login.
    Systemd,
    /// An agent of launchd, which starts at each login.
    Launchd,
    /// Nothing: after a crash or a reboot, `start` must run again.
    Detached,
}

/// The service of a user, as a command sees it.
pub(crate) struct Service<'a> {
    pub home: &'a Home,
    pub host: &'a Host,
}

impl Service<'_> {
    /// Makes sure that this very program runs as the service. `port` is a wish, and 0 is any.
    pub fn start(&self, port: Option<u16>) -> Result<Address> {
        let address = self.home.address()?;
        let is_elsewhere = |port: &u16| {
            address
                .as_ref()
                .is_none_or(|it| ![0, it.port].contains(port))
        };
        let port = port.filter(is_elsewhere);
        let is_outdated = !has_same_bytes(&self.host.program, &self.home.program());
        if is_outdated || port.is_some() {
            self.stop()?;
        }
        if is_outdated {
            self.copy_program()?;
        }
        if !self.home.is_served() {
            let token = address.as_ref().map(|it| it.token.clone());
            if let Some(port) = port.or(address.map(|it| it.port)) {
                self.home.set_address(&Address {
                    port,
                    token: token.map_or_else(Token::random, Ok)?,
                    process: None,
                })?;
            }
            self.launch()?;
        }
        wait_for(|| self.listening()).ok_or_else(|| self.not_started())
    }

    /// Returns the address of the service. `None` until a running process has recorded it.
    fn listening(&self) -> Option<Address> {
        // `start` has read the file before, and reports a failure there.
        let address = self.home.address().ok()??;
        (address.process.is_some() && self.home.is_served()).then_some(address)
    }

    /// Ends the service until the next `start`. Returns whether it ran.
    pub fn stop(&self) -> Result<bool> {
        let was_served = self.home.is_served();
        if let Some((manager, file)) = self.manager_file().filter(|(_, file)| file.exists()) {
            match manager {
                Manager::Launchd => self.run("launchctl", &["bootout", &launchd_target(LABEL)]),
                _ => self.run("systemctl", &["--user", "disable", "--now", UNIT]),
            };
            remove_if_present(&file)?;
        }
        let mut is_asked = false;
        let ended = wait_for(|| {
            if !self.home.is_served() {
                return Some(());
            }
            if !is_asked && let Some(process) = self.listening().and_then(|it| it.process) {
                is_asked = terminate(process);
            }
            None
        });
        if ended.is_none() {
            let next = "run the command outside of any sandbox, or end `git-quorum serve` by hand";
            let error = Error::new(
                Code::Locked,
                "The service was asked to end, and still runs.",
            );
            return Err(error.next(NextStep::Do(next.to_owned())));
        }
        Ok(was_served)
    }

    /// Returns what keeps the running service alive.
    pub fn manager(&self) -> Manager {
        match self.manager_file() {
            Some((manager, file)) if file.exists() => manager,
            _ => Manager::Detached,
        }
    }

    /// Replaces the copy in one step, because hooks may be running it.
    fn copy_program(&self) -> Result<()> {
        let copy = self.home.program();
        create_private_directory(directory_of(&copy))?;
        let new = copy.with_extension("new");
        let copied = fs::copy(&self.host.program, &new).and_then(|_| fs::rename(&new, &copy));
        copied.map_err(|error| Error::file(&copy, error))
    }

    /// Returns the service manager of this system, and where its file belongs.
    fn manager_file(&self) -> Option<(Manager, PathBuf)> {
        let user = Path::new(self.host.variable("HOME")?);
        if cfg!(target_os = "macos") {
            // launchd has one agent of this name. The home of a demo or test must not replace it.
            if user
                .canonicalize()
                .ok()?
                .starts_with(self.host.options.scratch.canonicalize().ok()?)
            {
                return None;
            }
            let file = user.join(format!("Library/LaunchAgents/{LABEL}.plist"));
            return Some((Manager::Launchd, file));
        }
        let chosen = self.host.variable("XDG_CONFIG_HOME").map(PathBuf::from);
        let settings = chosen.filter(|it| it.is_absolute());
        let units = settings
            .unwrap_or(user.join(".config"))
            .join("systemd/user");
        Some((Manager::Systemd, units.join(UNIT)))
    }

    fn launch(&self) -> Result<()> {
        if let Some((manager, file)) = self.manager_file() {
            if self.launch_by(manager, &file).unwrap_or(false) {
                return Ok(());
            }
            let _ = remove_if_present(&file);
        }
        let log = self.home.log();
        let errors = File::create(&log).map_err(|error| Error::file(&log, error))?;
        let program = self.home.program();
        let mut command = self.command(&program);
        command
            .args(["serve", "--detached"])
            .current_dir(&self.home.0);
        let started = command.stderr(errors).spawn();
        started.map_err(|error| Error::file(&program, error))?;
        Ok(())
    }

    /// Returns whether the manager has taken the service.
    fn launch_by(&self, manager: Manager, file: &Path) -> Result<bool> {
        if manager == Manager::Systemd && !self.run("systemctl", &["--user", "show-environment"]) {
            return Ok(false);
        }
        let value = |name| Some((name, self.host.variable(name)?.to_str()?.to_owned()));
        let variables = Vec::from_iter(PASSED.into_iter().filter_map(value));
        let program = self.home.program().display().to_string();
        create_private_directory(directory_of(file))?;
        if manager == Manager::Systemd {
            replace(file, units::systemd(&program, &variables).as_bytes())?;
            return Ok(self.run("systemctl", &["--user", "daemon-reload"])
                && self.run("systemctl", &["--user", "enable", "--now", UNIT]));
        }
        let log = self.home.log().display().to_string();
        replace(file, units::launchd(&program, &variables, &log).as_bytes())?;
        // An agent that has ended by itself is still loaded.
        self.run("launchctl", &["bootout", &launchd_target(LABEL)]);
        let (domain, file) = (launchd_target(""), file.display().to_string());
        Ok(self.run(
            "launchctl",
            &["bootstrap", domain.trim_end_matches('/'), &file],
        ))
    }

    fn run(&self, program: &str, args: &[&str]) -> bool {
        let status = self.command(program.as_ref()).args(args).status();
        status.is_ok_and(|status| status.success())
    }

    /// Returns a silent command without the variables that belong to one clone or one member.
    fn command(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        command.env_clear();
        for (name, value) in &self.host.environment {
            let text = name.to_string_lossy();
            let is_local = ["GIT_DIR", "GIT_WORK_TREE", "GIT_CONFIG_PARAMETERS"].contains(&&*text);
            if !is_local && !text.starts_with("GIT_QUORUM_") {
                command.env(name, value);
            }
        }
        command.stdin(Stdio::null());
        command.stdout(Stdio::null()).stderr(Stdio::null());
        command
    }

    fn not_started(&self) -> Error {
        let log = fs::read_to_string(self.home.log()).unwrap_or_default();
        let message = format!("The service did not start. {}", start_of(&log, REASON));
        let next = format!("see why: {} serve", quote::shell_path(&self.home.program()));
        Error::new(Code::Io, message.trim_end()).next(NextStep::Do(next))
    }
}

fn has_same_bytes(a: &Path, b: &Path) -> bool {
    matches!((fs::read(a), fs::read(b)), (Ok(a), Ok(b)) if a == b)
}

fn wait_for<T>(mut look: impl FnMut() -> Option<T>) -> Option<T> {
    let started = Instant::now();
    while started.elapsed() < DEADLINE {
        if let Some(found) = look() {
            return Some(found);
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    None
}

#[cfg(unix)]
fn launchd_target(label: &str) -> String {
    format!("gui/{}/{label}", rustix::process::getuid().as_raw())
}

#[cfg(unix)]
fn terminate(process: u32) -> bool {
    use rustix::process::{Pid, Signal, kill_process};
    let process = i32::try_from(process).ok().and_then(Pid::from_raw);
    process.is_some_and(|process| kill_process(process, Signal::TERM).is_ok())
}

#[cfg(not(unix))]
fn launchd_target(_label: &str) -> String {
    String::new()
}

#[cfg(not(unix))]
fn terminate(_process: u32) -> bool {
    false
}
