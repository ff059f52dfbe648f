//! The table `[mirror]` of a panel's settings.

use std::num::NonZeroU64;
use std::path::PathBuf;
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_forge::GitAddress;
use git_quorum_repository::repo::Login;
use serde::Deserialize;

/// Seconds between two polls. A poll takes up to four HTTP requests, with a redirect and a login. So
/// an idle hour takes at most 48.
const POLL_INTERVAL: u64 = 300;

/// Seconds between two pushes. GitHub advises at most six pushes a minute.
const PUSH_INTERVAL: u64 = 10;

/// Where a panel pushes what has landed.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct MirrorSettings {
    /// The address of the repository on the forge.
    pub url: String,
    /// The protected branch. `None` means the only one.
    pub branch: Option<String>,
    /// The member that proposes the merges of foreign commits.
    pub member: MemberName,
    /// Its private key.
    pub key: PathBuf,
    /// Whether the lanes are pushed too.
    #[serde(default)]
    pub publish_ledger: bool,
    /// Whether the panel leaves the forge alone.
    #[serde(default)]
    pub paused: bool,
    /// A private key without a passphrase, for an ssh address.
    pub ssh_key: Option<PathBuf>,
    /// A file with `TOKEN`, `USER:TOKEN` or an App's key, for an HTTP address.
    pub token_file: Option<PathBuf>,
    poll_interval: Option<NonZeroU64>,
    push_interval: Option<NonZeroU64>,
}

impl MirrorSettings {
    /// Returns why the settings cannot work. The reason never repeats the address.
    pub(crate) fn check(&self) -> Result<(), &'static str> {
        let url = &self.url;
        let http = GitAddress::parse(url).http();
        let is_http = http.is_some();
        if url.is_empty() || url.starts_with('-') || url.contains(char::is_control) {
            Err("The url of [mirror] is not the address of a repository.")
        } else if http.is_some_and(|it| it.login.is_some() || url.contains('?')) {
            Err("The url of [mirror] may hold a secret. Put a user and a token into token_file.")
        } else if is_http && self.ssh_key.is_some() {
            Err("The url of [mirror] is an HTTP address, so it takes token_file and no ssh_key.")
        } else if !is_http && self.token_file.is_some() {
            Err("The url of [mirror] is not an HTTP address, so it takes no token_file.")
        } else {
            Ok(())
        }
    }

    /// Returns the files with which the panel logs in. Jobs must never read them.
    pub(crate) fn secrets(&self) -> impl Iterator<Item = &PathBuf> {
        self.ssh_key.iter().chain(&self.token_file)
    }

    pub(crate) fn login(&self) -> Login<'_> {
        match (&self.ssh_key, &self.token_file) {
            (Some(file), _) => Login::SshKey(file),
            (None, Some(file)) => Login::Token(file),
            (None, None) => Login::OfUser,
        }
    }

    pub(super) fn poll_interval(&self) -> Duration {
        Duration::from_secs(self.poll_interval.map_or(POLL_INTERVAL, NonZeroU64::get))
    }

    pub(crate) fn push_interval(&self) -> Duration {
        Duration::from_secs(self.push_interval.map_or(PUSH_INTERVAL, NonZeroU64::get))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(lines: &str) -> Result<(), &'static str> {
        let text = format!("member = 'forge'\nkey = 'key'\n{lines}");
        toml::from_str::<MirrorSettings>(&text).unwrap().check()
    }

    #[test]
    fn an_address_holds_no_secret_and_fits_its_login() {
        for good in [
            "url = 'https://forge.invalid/a/b@c.git/'\ntoken_file = 't'",
            "url = 'ssh://git@forge.invalid/a.git'\nssh_key = 'k'",
            "url = 'git@forge.invalid:a.git'",
        ] {
            assert_eq!(check(good), Ok(()), "{good}");
        }
        for bad in [
            "url = ''",
            "url = '--upload-pack=x'",
            "url = 'https://s3cret@forge.invalid/a.git'",
            "url = 'HTTP://me:s3cret@forge.invalid/a.git'",
            "url = 'https://forge.invalid/a.git?token=s3cret'",
            "url = 'https://forge.invalid/a.git'\nssh_key = 'k'",
            "url = 'git@forge.invalid:a.git'\ntoken_file = 't'",
        ] {
            assert!(check(bad).is_err(), "{bad}");
        }
    }
}
