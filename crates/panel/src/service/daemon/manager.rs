//! Starts, updates and ends the process of the service.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::Path;

use git_quorum_repository::quote;
use git_quorum_team::background::process::{
    Daemon, START_TIME, passed_variables, response_time, silent_command, spawn_detached, wait_for,
};
use git_quorum_team::background::{Manager, Registration, Unit, lock};
use git_quorum_team::excerpt::{REASON, start_of};
use git_quorum_team::file::{create_private_directory, directory_of};
use git_quorum_team::host::Host;
use git_quorum_team::{Code, Error, Note, Result};

use crate::http::{Token, is_silent};
use crate::service::state::home::{Address, Home};

/// How much of two programs is compared at a time.
const BLOCK_BYTES: u64 = 128 * 1024;

/// The service of a user, as a command sees it.
pub struct Service<'a> {
    pub home: &'a Home,
    pub host: &'a Host,
}

impl Service<'_> {
    /// Makes sure that this very program runs as the service. `port` is a wish, and 0 is any.
    pub fn start(&self, port: Option<u16>, notes: &mut Vec<Note>) -> Result<Address> {
        // Agents in several repositories may run `start` at once. Each step of the others has a deadline.
        let _turn = lock::wait_for(&self.home.start_lock_file())?;
        let address = self.home.address()?;
        let is_elsewhere = |port: &u16| {
            address
                .as_ref()
                .is_none_or(|it| ![0, it.port].contains(port))
        };
        let port = port.filter(is_elsewhere);
        // A copy that cannot be read is replaced, and `copy_program` reports a lasting error.
        let is_outdated =
            !is_same_program(&self.host.program, &self.home.program()).unwrap_or(false);
        if is_outdated || port.is_some() {
            // `register` meets the same manager, and reports it if it hangs.
            let _ = Registration::of(self).halt();
            self.end_process()?;
        }
        if is_outdated {
            self.copy_program()?;
        }
        if let Some(port) = port {
            // Clones and bookmarks keep sending the old tokens to a port that anybody can take.
            self.home.replace_tokens()?;
            self.home.set_address(&Address {
                port,
                token: Token::random()?,
                process: None,
            })?;
        }
        Registration::of(self).launch(notes)?;
        wait_for(START_TIME, || self.listening()).ok_or_else(|| self.not_started())
    }

    /// Returns the address of the service. `None` until a running process has recorded it.
    pub(super) fn listening(&self) -> Option<Address> {
        // `start` has read the file before, and reports a failure there.
        let address = self.home.address().ok()??;
        (address.process.is_some() && self.home.is_served()).then_some(address)
    }

    /// Returns whether the service has its port, and does not respond there. A sandbox that refuses
    /// the connection shows nothing about the service.
    pub(crate) fn is_frozen(&self) -> bool {
        self.listening()
            .is_some_and(|it| is_silent(it.port, response_time()))
    }

    /// Ends the service until the next `start`. Returns whether it ran.
    pub(crate) fn stop(&self) -> Result<bool> {
        Registration::of(self).stop()
    }

    /// Ends the process, and leaves its unit as it is.
    pub(crate) fn end_process(&self) -> Result<()> {
        Daemon::end_process(self)
    }

    /// Returns what keeps the running service alive.
    pub(crate) fn manager(&self) -> Manager {
        Registration::of(self).manager()
    }

    /// Returns whether the service would last longer if the user lingered. `false` if unknown.
    pub(crate) fn lacks_lingering(&self, manager: Manager) -> bool {
        Registration::of(self).lacks_lingering(manager)
    }

    /// Replaces the copy in one step, because hooks may be running it.
    fn copy_program(&self) -> Result<()> {
        let copy = self.home.program();
        create_private_directory(directory_of(&copy))?;
        let new = copy.with_extension("new");
        let copied = fs::copy(&self.host.program, &new).and_then(|_| fs::rename(&new, &copy));
        copied.map_err(|error| Error::file(&copy, error))
    }

    fn not_started(&self) -> Error {
        // Under systemd there is no such file.
        let log = fs::read_to_string(self.home.log()).unwrap_or_default();
        let message = format!("The service did not start. {}", start_of(&log, REASON));
        let next = format!("see why: {} serve", quote::shell_path(&self.home.program()));
        Error::new(Code::Io, message.trim_end()).hint(next)
    }
}

impl Daemon for Service<'_> {
    fn host(&self) -> &Host {
        self.host
    }

    fn unit(&self) -> Unit {
        Unit {
            name: "git-quorum".to_owned(),
            label: "git-quorum.serve".to_owned(),
            origin: "git quorum start".to_owned(),
            description: "reviews, tests and lands changes",
            program: self.home.program().display().to_string(),
            arguments: vec!["serve".to_owned()],
            variables: passed_variables(self.host, &[]),
            log: self.home.log().display().to_string(),
            logs_output: false,
            restart_seconds: 2,
            final_statuses: &[],
        }
    }

    fn is_running(&self) -> bool {
        self.home.is_served()
    }

    fn process(&self) -> Option<u32> {
        self.listening()?.process
    }

    fn forget_process(&self) -> Result<()> {
        match self.home.address()? {
            Some(address) if !self.home.is_served() => self.home.set_address(&Address {
                process: None,
                ..address
            }),
            _ => Ok(()),
        }
    }

    fn launch_detached(&self) -> Result<()> {
        let log = self.home.log();
        let errors = File::create(&log).map_err(|error| Error::file(&log, error))?;
        let mut command = silent_command(self.host, &self.home.program());
        command
            .args(["serve", "--detached"])
            .current_dir(&self.home.0)
            .stderr(errors);
        spawn_detached(&mut command)
    }
}

/// Compares bytes and permissions. A restored backup can lack the right to execute.
fn is_same_program(a: &Path, b: &Path) -> io::Result<bool> {
    let mut a = File::open(a)?;
    let mut b = File::open(b)?;
    let of_a = a.metadata()?;
    let of_b = b.metadata()?;
    if of_a.len() != of_b.len() || of_a.permissions() != of_b.permissions() {
        return Ok(false);
    }
    // Reading both programs whole would spend most of its time on allocating memory.
    let mut block_of_a = Vec::new();
    let mut block_of_b = Vec::new();
    loop {
        read_block(&mut a, &mut block_of_a)?;
        read_block(&mut b, &mut block_of_b)?;
        if block_of_a != block_of_b {
            return Ok(false);
        }
        if block_of_a.is_empty() {
            return Ok(true);
        }
    }
}

/// Replaces `block` with the next bytes of a file. It is empty at the end of the file.
fn read_block(file: &mut File, block: &mut Vec<u8>) -> io::Result<()> {
    block.clear();
    file.take(BLOCK_BYTES).read_to_end(block)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_of_one_size_differ_if_their_last_byte_does() {
        let directory = tempfile::tempdir().unwrap();
        let [a, b] = ["a", "b"].map(|name| directory.path().join(name));
        let mut bytes = vec![0; 2 * BLOCK_BYTES as usize + 1];
        fs::write(&a, &bytes).unwrap();
        fs::write(&b, &bytes).unwrap();
        assert!(is_same_program(&a, &b).unwrap());
        *bytes.last_mut().unwrap() = 1;
        fs::write(&b, &bytes).unwrap();
        assert!(!is_same_program(&a, &b).unwrap());
    }
}
