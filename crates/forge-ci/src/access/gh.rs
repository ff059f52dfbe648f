//! Borrows the token of GitHub's command line program.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use git_quorum_forge::{Address, Kind};
use zeroize::Zeroizing;

/// GitHub's command line program, and the host of a remote.
pub struct Gh {
    program: PathBuf,
    host: String,
}

impl Gh {
    /// Returns `None` if the remote is no repository on a forge.
    pub fn new(program: PathBuf, url: &str) -> Option<Self> {
        let page = Address::parse(url, Kind::GitHub).ok()?.web_url();
        let host = page.split('/').nth(2)?.to_owned();
        Some(Self { program, host })
    }

    /// Returns `None` unless `gh` is installed, and logged in to the host.
    pub fn token(&self) -> Option<Zeroizing<String>> {
        let output = Command::new(&self.program)
            .args(["auth", "token", "--hostname", &self.host])
            // `gh` prints these for any host, and the token must not reach another forge.
            .env_remove("GH_ENTERPRISE_TOKEN")
            .env_remove("GITHUB_ENTERPRISE_TOKEN")
            .stdin(Stdio::null())
            .output()
            .ok()?;
        let text = Zeroizing::new(String::from_utf8(output.stdout).ok()?);
        output.status.success().then_some(text)
    }
}
