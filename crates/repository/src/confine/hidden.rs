//! The places that a job with its own mounts does not share with the rest of the machine.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// The directories of which a job gets its own, empty and writable.
#[cfg(target_os = "linux")]
pub(super) const PRIVATE: [&str; 3] = ["/dev/shm", "/tmp", "/var/tmp"];

/// The sockets of services that would run a command, or read a file, for whoever asks.
const SERVICES: &[&str] = &[
    "/run/user",
    "/run/dbus",
    "/run/systemd",
    "/run/docker",
    "/run/docker.sock",
    "/run/containerd",
    "/run/podman",
];

/// Returns the files and directories in which the user's services listen. They need not exist.
pub(super) fn sockets(environment: &[(OsString, OsString)]) -> Vec<PathBuf> {
    let mut paths = Vec::from_iter(SERVICES.iter().map(PathBuf::from));
    for (name, value) in environment {
        if name == "XDG_RUNTIME_DIR" || name == "SSH_AUTH_SOCK" {
            paths.push(value.into());
        } else if name == "HOME" {
            // Docker Desktop listens there, and so does the ssh-agent since OpenSSH 10.1.
            paths.extend([".docker", ".ssh/agent"].map(|it| Path::new(value).join(it)));
        }
    }
    paths.retain(|path| path.is_absolute());
    paths
}
