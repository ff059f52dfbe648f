//! Keeps a clone from sending its token to another user who has taken the port of the service.
//!
//! Only Linux shows who listens on a port. Elsewhere, and for commands of Git itself, the service
//! replaces the tokens when it finds its port taken.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::MetadataExt as _;

use crate::repo::{Repo, TransportError};

/// The state of a listening socket in the kernel's tables. They list these sockets first.
const LISTEN: &str = "0A";

impl Repo {
    /// Fails if a remote is the user's service, and another user listens on its port.
    pub(super) fn check_listener(&self, remote: &str) -> Result<(), TransportError> {
        let Some(port) = self.link(remote)?.port else {
            return Ok(());
        };
        let Some(user) = listener_on(port) else {
            return Ok(());
        };
        // Root and the owner of the clone can read the token anyway.
        let owns_clone = self.git_dir().metadata().is_ok_and(|it| it.uid() == user);
        if owns_clone || [0, rustix::process::geteuid().as_raw()].contains(&user) {
            return Ok(());
        }
        Err(TransportError::NoRepository {
            remote: remote.to_owned(),
            message: format!("the user {user} listens on port {port}, so nothing was sent"),
        })
    }
}

/// Returns the id of the user who gets connections to a port of 127.0.0.1. `None` if that is
/// nobody, or if the system does not tell.
fn listener_on(port: u16) -> Option<u32> {
    let mut tables = ["/proc/net/tcp", "/proc/net/tcp6"].into_iter();
    tables.find_map(|path| listener_in(BufReader::new(File::open(path).ok()?), port))
}

fn listener_in(table: impl BufRead, port: u16) -> Option<u32> {
    for line in table.lines().map_while(Result::ok).skip(1) {
        let fields = Vec::from_iter(line.split_whitespace());
        let [_, local, _, LISTEN, _, _, _, user, ..] = fields[..] else {
            break;
        };
        let (address, found) = local.split_once(':')?;
        if u16::from_str_radix(found, 16) == Ok(port) && covers_loopback(address) {
            return user.parse().ok();
        }
    }
    None
}

/// Returns whether an address of a table is 127.0.0.1 or any address, also in the form of IPv6.
fn covers_loopback(address: &str) -> bool {
    let (start, last_word) = address.split_at(address.len().saturating_sub(8));
    let is_ipv4 = start.chars().all(|digit| matches!(digit, '0' | 'F'));
    let bytes = u32::from_str_radix(last_word, 16).map(u32::to_ne_bytes);
    is_ipv4 && matches!(bytes, Ok([127, 0, 0, 1] | [0, 0, 0, 0]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(target_endian = "little")]
    fn only_a_socket_that_gets_connections_to_loopback_counts() {
        let any = "0".repeat(32);
        for (local, state, found) in [
            ("0100007F:1EC6", "0A", Some(1001)),
            ("00000000:1EC6", "0A", Some(1001)),
            (&format!("{any}:1EC6"), "0A", Some(1001)),
            ("0200007F:1EC6", "0A", None),
            ("0100007F:1EC7", "0A", None),
            ("0100007F:1EC6", "01", None),
        ] {
            let table = format!("sl\n 0: {local} 00000000:0000 {state} 0:0 00:0 0 1001 0 5\n");
            assert_eq!(listener_in(table.as_bytes(), 7878), found, "{local}");
        }
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn the_kernel_names_the_user_of_a_real_socket() {
        let socket = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let user = listener_on(socket.local_addr().unwrap().port());
        assert_eq!(user, Some(rustix::process::geteuid().as_raw()));
    }
}
