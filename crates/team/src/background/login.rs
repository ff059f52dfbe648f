//! Finds the user's systemd from a shell that is no login session, as under `sudo -iu` or `su -`.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use git_quorum_repository::quote;
use git_quorum_repository::repo::is_same_directory;

use crate::host::Host;

const RUNTIME: &str = "XDG_RUNTIME_DIR";

/// Returns whether systemd has booted this machine, and runs no manager for this user. It runs one
/// only for a user who lingers or has logged in.
pub(super) fn lacks_user_manager() -> bool {
    Path::new("/run/systemd/system").is_dir() && !usual_runtime_directory().exists()
}

fn usual_runtime_directory() -> PathBuf {
    PathBuf::from(format!("/run/user/{}", user_id()))
}

/// Gives a command the runtime directory of this user, if the shell has none or that of another
/// user. `systemctl --user` looks for the manager there.
pub(super) fn connect(command: &mut Command, host: &Host) {
    let usual = usual_runtime_directory();
    let given = host.variable(RUNTIME).map(Path::new);
    if !given.is_some_and(is_own) && is_own(&usual) {
        command.env(RUNTIME, usual);
        command.env_remove("DBUS_SESSION_BUS_ADDRESS");
    }
}

fn is_own(directory: &Path) -> bool {
    directory.metadata().is_ok_and(|it| it.uid() == user_id())
}

pub(super) fn user_id() -> u32 {
    rustix::process::getuid().as_raw()
}

/// Returns whether the output of `systemctl show-environment` names this home.
pub(super) fn has_home(variables: &str, home: &Path) -> bool {
    value_in(variables, "HOME").is_some_and(|it| is_same_directory(Path::new(it), home))
}

/// Finds a variable in the output of `systemctl show-environment`.
pub(super) fn value_in<'a>(variables: &'a str, name: &str) -> Option<&'a str> {
    let mut lines = variables.lines();
    let value = lines.find_map(|it| it.strip_prefix(name)?.strip_prefix('='))?;
    // systemd writes a value with spaces as `$'...'`.
    let quoted = value
        .strip_prefix("$'")
        .and_then(|it| it.strip_suffix('\''));
    Some(quoted.unwrap_or(value))
}

/// Returns the command that keeps this user's systemd running. It names the user, so that root can
/// run it.
pub fn linger_command(host: &Host) -> String {
    let name = host.variable("USER").and_then(|it| it.to_str());
    let user = name.map_or_else(|| user_id().to_string(), str::to_owned);
    format!("loginctl enable-linger {}", quote::shell_word(&user))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_manager_of_this_home_counts() {
        let home = Path::new("/home/a b");
        assert!(has_home("LANG=C\nHOME=$'/home/a b'\n", home));
        assert!(!has_home("HOME=/home/ann\nXDG_HOME=/home/a b\n", home));
        assert!(!has_home("", home));
    }
}
