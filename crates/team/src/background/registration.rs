//! Hands the service or a watcher to systemd or launchd, and takes it back.

use std::fs;
use std::io::{Read as _, Seek as _};
use std::path::{Path, PathBuf};
use std::process::Child;

use schemars::JsonSchema;
use serde::Serialize;

use super::launchd;
use super::login::{self, user_id};
use super::process::{Daemon, response_time, silent_command, wait_for};
use super::units::{self, AGENT_SOCKET, Unit};
use crate::file::{create_private_directory, directory_of, remove_if_present, replace};
use crate::host::Host;
use crate::{Code, Error, Note, Result};

/// What keeps the service running.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Manager {
    /// A unit of `systemd --user`, which starts at each login.
    Systemd,
    /// An agent of launchd, which starts at each login.
    Launchd,
    /// Nothing: after a crash or a reboot, `start` must run again.
    Detached,
}

/// A process in the background, with its unit.
pub struct Registration<'a> {
    daemon: &'a dyn Daemon,
    host: &'a Host,
    unit: Unit,
}

impl<'a> Registration<'a> {
    pub fn of(daemon: &'a dyn Daemon) -> Self {
        Self {
            daemon,
            host: daemon.host(),
            unit: daemon.unit(),
        }
    }

    /// Lets the manager run the process. If there is none, or it fails, the process runs detached.
    pub fn launch(&self, notes: &mut Vec<Note>) -> Result<()> {
        let is_managed = self.register().unwrap_or_else(|error| {
            notes.push(Note::Install(error.message));
            false
        });
        if !is_managed && !self.daemon.is_running() {
            self.daemon.forget_process()?;
            self.daemon.launch_detached()?;
        }
        Ok(())
    }

    /// Ends the process, also for later logins. Returns whether it ran.
    pub fn stop(&self) -> Result<bool> {
        let was_running = self.daemon.is_running();
        let unregistered = self.unregister();
        self.daemon.end_process()?;
        unregistered.map(|()| was_running)
    }

    /// Takes the service from its manager. If that hangs, the file stays for the next attempt.
    fn unregister(&self) -> Result<()> {
        let Some((manager, file)) = self.registered() else {
            return Ok(());
        };
        self.halt()?;
        if manager == Manager::Systemd && self.reaches_systemd()? {
            self.systemctl(&["disable", &self.unit.systemd_name()])?;
        }
        remove_if_present(&file)
    }

    /// Tells the manager to end the service, and not to start it again before the next login.
    pub fn halt(&self) -> Result<()> {
        // A manager that does not know the service fails, which is harmless.
        match self.registered() {
            Some((Manager::Launchd, _)) => self.run(
                "launchctl",
                &["bootout", &launchd::target(&self.unit.label)],
            )?,
            Some(_) => {
                self.reaches_systemd()? && self.systemctl(&["stop", &self.unit.systemd_name()])?
            }
            None => false,
        };
        Ok(())
    }

    /// Returns whether the service would last longer if the user lingered. `false` if unknown.
    pub fn lacks_lingering(&self, manager: Manager) -> bool {
        match manager {
            Manager::Systemd => {
                let user = user_id().to_string();
                let args = ["show-user", &user, "--property=Linger", "--value"];
                matches!(self.output("loginctl", &args), Ok(Some(answer)) if answer == "no\n")
            }
            Manager::Detached => login::lacks_user_manager(),
            Manager::Launchd => false,
        }
    }

    /// Returns what keeps the running service alive.
    pub fn manager(&self) -> Manager {
        let Some((manager, _)) = self.registered() else {
            return Manager::Detached;
        };
        let is_supervised = match manager {
            Manager::Launchd => {
                self.run("launchctl", &["print", &launchd::target(&self.unit.label)])
            }
            _ => self.is_run_by_systemd(),
        };
        match is_supervised {
            Ok(true) => manager,
            // A manager that hangs restarts nothing.
            Ok(false) | Err(_) => Manager::Detached,
        }
    }

    /// Returns whether the running service is the process of the unit. A unit file does not show that.
    fn is_run_by_systemd(&self) -> Result<bool> {
        let Some(process) = self.daemon.process() else {
            return Ok(false);
        };
        let name = self.unit.systemd_name();
        let args = ["--user", "show", "--property=MainPID", "--value", &name];
        Ok(self.output("systemctl", &args)? == Some(format!("{process}\n")))
    }

    /// Returns whether systemd runs this process, and would start it with another ssh-agent now.
    pub(super) fn has_new_agent(&self) -> Result<bool> {
        let Some((Manager::Systemd, file)) = self.registered() else {
            return Ok(false);
        };
        let unit = fs::read_to_string(&file).map_err(|error| Error::file(&file, error))?;
        if units::names_agent(&unit) {
            return Ok(false);
        }
        let variables = self.variables_of_systemd()?.unwrap_or_default();
        let Some(provided) = login::value_in(&variables, AGENT_SOCKET) else {
            return Ok(false);
        };
        Ok(self.host.variable(AGENT_SOCKET) != Some(provided.as_ref())
            && self.is_run_by_systemd()?)
    }

    fn reaches_systemd(&self) -> Result<bool> {
        Ok(self.variables_of_systemd()?.is_some())
    }

    /// Returns the variables of the user's manager. `None` unless it responds, and reads its units from
    /// this home. The home of a demo or a test must not control the user's real service.
    fn variables_of_systemd(&self) -> Result<Option<String>> {
        let variables = self.output("systemctl", &["--user", "show-environment"])?;
        let home = Path::new(self.host.variable("HOME").unwrap_or_default());
        Ok(variables.filter(|it| login::has_home(it, home)))
    }

    /// Returns the manager and its file, if that exists.
    pub(crate) fn registered(&self) -> Option<(Manager, PathBuf)> {
        self.manager_file().filter(|(_, file)| file.exists())
    }

    /// Returns the service manager of this system, and where its file belongs.
    fn manager_file(&self) -> Option<(Manager, PathBuf)> {
        let user = Path::new(self.host.variable("HOME")?);
        if cfg!(target_os = "macos") {
            // launchd has one agent of this name. The home of a demo or test must not replace it.
            // If the account is unknown, the service runs detached. GNU's `id` has no such option.
            let account = self.output("/usr/bin/id", &["-P"]).ok()??;
            if !launchd::has_home(&account, user) {
                return None;
            }
            let file = user.join(format!("Library/LaunchAgents/{}.plist", self.unit.label));
            return Some((Manager::Launchd, file));
        }
        let chosen = self.host.variable("XDG_CONFIG_HOME").map(PathBuf::from);
        let settings = chosen.filter(|it| it.is_absolute());
        let units = settings
            .unwrap_or(user.join(".config"))
            .join("systemd/user");
        Some((Manager::Systemd, units.join(self.unit.systemd_name())))
    }

    /// Writes the file of the manager, and returns whether the manager has taken the service. A
    /// file that was there stays in any case, because it may work at the next login.
    fn register(&self) -> Result<bool> {
        let Some((manager, file)) = self.manager_file() else {
            return Ok(false);
        };
        let is_new = !file.exists();
        let is_taken = match manager {
            Manager::Launchd => self.hand_to_launchd(&file),
            _ => self.hand_to_systemd(&file),
        };
        if is_new && !matches!(is_taken, Ok(true)) {
            remove_if_present(&file)?;
        }
        is_taken
    }

    fn hand_to_systemd(&self, file: &Path) -> Result<bool> {
        let Some(variables) = self.variables_of_systemd()? else {
            return Ok(false);
        };
        let is_supervised = self.is_run_by_systemd()?;
        if is_supervised && is_whole(file) {
            return Ok(true);
        }
        let provided = login::value_in(&variables, AGENT_SOCKET);
        let unit = self
            .unit
            .leaving_agent_to_manager(|it| provided == Some(it));
        write_file(file, &units::systemd(&unit))?;
        if !self.systemctl(&["daemon-reload"])?
            || !self.systemctl(&["enable", &self.unit.systemd_name()])?
        {
            return Ok(false);
        }
        if is_supervised {
            return Ok(true);
        }
        // systemd cannot adopt a detached service. Its own attempts have failed on that one's lock.
        self.systemctl(&["stop", &self.unit.systemd_name()])?;
        self.daemon.end_process()?;
        self.daemon.forget_process()?;
        self.systemctl(&["reset-failed", &self.unit.systemd_name()])?;
        self.systemctl(&["start", &self.unit.systemd_name()])
    }

    fn hand_to_launchd(&self, file: &Path) -> Result<bool> {
        let is_served = self.daemon.is_running();
        if is_served && is_whole(file) {
            return Ok(true);
        }
        let unit = self.unit.leaving_agent_to_manager(launchd::is_own_socket);
        write_file(file, &units::launchd(&unit))?;
        if is_served {
            return Ok(true);
        }
        self.daemon.forget_process()?;
        // An agent that has ended by itself is still loaded.
        self.run(
            "launchctl",
            &["bootout", &launchd::target(&self.unit.label)],
        )?;
        launchd::bootstrap(file, response_time(), |args| self.run("launchctl", args))
    }

    fn systemctl(&self, args: &[&str]) -> Result<bool> {
        self.run("systemctl", &[&["--user"], args].concat())
    }

    /// Returns whether a command of the manager exists and succeeds. Fails if it hangs.
    fn run(&self, program: &str, args: &[&str]) -> Result<bool> {
        Ok(self.output(program, args)?.is_some())
    }

    /// Returns what a command of the manager prints. `None` if it is missing or fails. Fails if it
    /// hangs.
    fn output(&self, program: &str, args: &[&str]) -> Result<Option<String>> {
        let scratch = &self.host.options.scratch;
        // Unlike a pipe, a file is never full, and no child of the command keeps it from ending.
        let mut printed = tempfile::tempfile_in(scratch).map_err(|it| Error::file(scratch, it))?;
        let stdout = printed.try_clone().map_err(|it| Error::file(scratch, it))?;
        let mut command = silent_command(self.host, program.as_ref());
        command.args(args).stdout(stdout);
        login::connect(&mut command, self.host);
        let Ok(child) = command.spawn() else {
            return Ok(None);
        };
        let Some(mut ended) = ended_in_time(child) else {
            let message = format!(
                "`{program} {}` did not end within {} seconds. When that command works again, \
                 repeat this one.",
                args.join(" "),
                response_time().as_secs()
            );
            return Err(Error::new(Code::Io, message));
        };
        if !ended.wait().is_ok_and(|status| status.success()) {
            return Ok(None);
        }
        let mut bytes = Vec::new();
        let read = printed
            .rewind()
            .and_then(|()| printed.read_to_end(&mut bytes));
        read.map_err(|error| Error::file(scratch, error))?;
        Ok(Some(String::from_utf8_lossy(&bytes).into_owned()))
    }
}

/// A file that cannot be read is written again, which reports a lasting error.
fn is_whole(file: &Path) -> bool {
    fs::read_to_string(file).is_ok_and(|text| units::is_whole(&text))
}

fn write_file(file: &Path, text: &str) -> Result<()> {
    create_private_directory(directory_of(file))?;
    replace(file, text.as_bytes())
}

/// Returns a process when it has ended. Kills it and returns `None` if that takes too long.
fn ended_in_time(mut child: Child) -> Option<Child> {
    if wait_for(response_time(), || child.try_wait().transpose()).is_some() {
        return Some(child);
    }
    // This fails only if the process has just ended.
    let _ = child.kill();
    None
}
