//! Looks up host names with `getent`, for a program that contains glibc.
//!
//! A static glibc loads the system's modules for name lookups, and crashes in some of them, such as
//! `myhostname`. `getent` asks the same modules in a process of its own.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::process::Command;
use std::sync::mpsc;
use std::thread;

use ureq::config::Config;
use ureq::http::Uri;
use ureq::unversioned::resolver::{DefaultResolver, ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::{DefaultConnector, NextTimeout};
use ureq::{Agent, Error};

/// The capacity of [`ResolvedSocketAddrs`].
const MAX_ADDRESSES: usize = 16;

/// Returns an agent whose lookups are safe in this build.
pub(super) fn agent(config: Config) -> Agent {
    if cfg!(all(target_env = "gnu", target_feature = "crt-static")) {
        let resolver = Getent {
            program: "getent",
            args: &["ahosts", "--"],
        };
        Agent::with_parts(config, DefaultConnector::default(), resolver)
    } else {
        config.into()
    }
}

#[derive(Debug)]
struct Getent {
    program: &'static str,
    /// The arguments before the host's name.
    args: &'static [&'static str],
}

impl Getent {
    /// Returns the output for a host, which is empty for an unknown name.
    fn look_up(&self, host: &str, timeout: NextTimeout) -> io::Result<String> {
        let mut command = Command::new(self.program);
        command.args(self.args).arg(host);
        let (sender, receiver) = mpsc::channel();
        // After a timeout, the thread ends when the system's resolver gives up.
        thread::Builder::new().spawn(move || sender.send(command.output()))?;
        let Ok(output) = receiver.recv_timeout(*timeout.after) else {
            return Err(ErrorKind::TimedOut.into());
        };
        Ok(String::from_utf8_lossy(&output?.stdout).into_owned())
    }
}

impl Resolver for Getent {
    fn resolve(
        &self,
        uri: &Uri,
        config: &Config,
        timeout: NextTimeout,
    ) -> Result<ResolvedSocketAddrs, Error> {
        let host = uri.host().ok_or(Error::HostNotFound)?;
        // glibc loads no module for an address.
        if host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok() {
            return DefaultResolver::default().resolve(uri, config, timeout);
        }
        let output = match self.look_up(host, timeout) {
            // `getent` comes with glibc, so a system without it hardly has such modules.
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return DefaultResolver::default().resolve(uri, config, timeout);
            }
            result => result?,
        };
        let port = port_of(uri).ok_or(Error::HostNotFound)?;
        let mut found = self.empty();
        for address in output.lines().filter_map(address_in).take(MAX_ADDRESSES) {
            found.push(SocketAddr::new(address, port));
        }
        if found.is_empty() {
            return Err(Error::HostNotFound);
        }
        Ok(found)
    }
}

fn port_of(uri: &Uri) -> Option<u16> {
    let server = DefaultResolver::host_and_port(uri.scheme()?, uri.authority()?)?;
    server.rsplit_once(':')?.1.parse().ok()
}

/// Parses a line of `getent ahosts`. Returns `None` unless it has an address for TCP.
fn address_in(line: &str) -> Option<IpAddr> {
    line.split_once(" STREAM")?.0.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn getent_resolves_names_and_an_address_needs_no_lookup() {
        const SCRIPT: &str = "test $0 = forge.test || exit 2
            echo '::1    STREAM forge.test'; echo '::1    DGRAM'; echo '127.0.0.2 STREAM '";
        let getent = Getent {
            program: "sh",
            args: &["-c", SCRIPT],
        };
        let resolve = |url: &str| {
            let uri = url.parse().unwrap();
            let found = getent.resolve(&uri, &Config::default(), NextTimeout::default());
            found.map(|it| Vec::from_iter(it.iter().map(SocketAddr::to_string)))
        };
        assert_eq!(
            resolve("https://forge.test").unwrap(),
            ["[::1]:443", "127.0.0.2:443"]
        );
        assert_eq!(resolve("http://[::1]:3000").unwrap(), ["[::1]:3000"]);
        assert!(matches!(
            resolve("https://other.test"),
            Err(Error::HostNotFound)
        ));
    }
}
