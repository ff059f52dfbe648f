//! Finds a repository's API from the URL of a Git remote.

use serde::{Deserialize, Serialize};

use crate::origin::Origin;
use crate::{Error, GitAddress, Result};

/// Which API a forge has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// GitHub, also as Enterprise Server or Enterprise Cloud.
    GitHub,
    /// Gitea or Forgejo.
    Gitea,
}

/// Where a repository and its API are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Address {
    /// Which API the forge has.
    pub kind: Kind,
    /// The base URL of the API, without a final slash, such as `https://api.github.com`.
    pub api: String,
    /// The user or organization.
    pub owner: String,
    /// The name of the repository, without `.git`.
    pub repository: String,
}

impl Address {
    /// Parses the URL of a Git remote on a forge of a known kind. Drops any credentials.
    ///
    /// For an SSH remote, the API is assumed to be at the same host, with HTTPS on its usual port.
    pub fn parse(remote_url: &str, kind: Kind) -> Result<Self> {
        Ok(Remote::parse(remote_url)?.address(kind))
    }

    /// Returns the repository's page for people.
    pub fn web_url(&self) -> String {
        let api = self.api.trim_end_matches('/');
        let site = match api.strip_suffix("/api/v1").or(api.strip_suffix("/api/v3")) {
            Some(site) => site.to_owned(),
            None => api.replacen("://api.", "://", 1),
        };
        format!("{site}/{}/{}", self.owner, self.repository)
    }

    /// Returns the path of the repository below the API, `/repos/OWNER/NAME`.
    pub(crate) fn path(&self) -> String {
        let owner = crate::wire::encode(&self.owner);
        let repository = crate::wire::encode(&self.repository);
        format!("/repos/{owner}/{repository}")
    }
}

/// The parts of a remote's URL.
pub(crate) struct Remote {
    origin: Origin,
    /// The directory in which the forge is installed. Empty, or begins with a slash.
    prefix: String,
    owner: String,
    repository: String,
}

impl Remote {
    /// No error repeats the URL, because it can contain a password.
    pub(crate) fn parse(url: &str) -> Result<Self> {
        let Some((site, path)) = site_and_path(url.trim()) else {
            return Err(not_a_forge());
        };
        let origin = Origin::of(&site)?;
        let path = path.trim_matches('/');
        let names: Vec<&str> = path
            .strip_suffix(".git")
            .unwrap_or(path)
            .split('/')
            .collect();
        let [prefix @ .., owner, repository] = names.as_slice() else {
            return Err(not_a_forge());
        };
        if !names.iter().all(|name| is_name(name)) {
            return Err(not_a_forge());
        }
        Ok(Self {
            origin,
            prefix: prefix.iter().map(|name| format!("/{name}")).collect(),
            owner: (*owner).to_owned(),
            repository: (*repository).to_owned(),
        })
    }

    /// Returns the kind if the host's name shows it.
    pub(crate) fn known_kind(&self) -> Option<Kind> {
        if self.hosted_github().is_some() {
            return Some(Kind::GitHub);
        }
        match self.origin.host() {
            "codeberg.org" | "gitea.com" => Some(Kind::Gitea),
            _ => None,
        }
    }

    pub(crate) fn address(&self, kind: Kind) -> Address {
        let api = match (kind, self.hosted_github()) {
            (Kind::GitHub, Some(host)) => format!("https://api.{host}"),
            (Kind::GitHub, None) => format!("{}{}/api/v3", self.origin, self.prefix),
            (Kind::Gitea, _) => format!("{}{}/api/v1", self.origin, self.prefix),
        };
        Address {
            kind,
            api,
            owner: self.owner.clone(),
            repository: self.repository.clone(),
        }
    }

    /// Returns the main host of a GitHub whose API has a host of its own.
    fn hosted_github(&self) -> Option<&str> {
        match self.origin.host() {
            "github.com" | "www.github.com" | "ssh.github.com" => Some("github.com"),
            host if host.ends_with(".ghe.com") => Some(host),
            _ => None,
        }
    }
}

/// Splits a remote's URL into the URL of the forge's web server, and the path.
fn site_and_path(text: &str) -> Option<(String, &str)> {
    let address = GitAddress::parse(text);
    let (server, path) = address.server_and_path()?;
    let site = match address {
        GitAddress::Url(url) if !url.has_plain_login() || server.contains(['#', '?']) => {
            return None;
        }
        GitAddress::Url(url) if address.is_http() => format!("{}://{server}", url.scheme),
        GitAddress::Url(url) if url.is_ssh() => match server.rsplit_once(':') {
            Some((host, _)) if !server.ends_with(']') => format!("https://{host}"),
            _ => format!("https://{server}"),
        },
        // A single letter is a drive of Windows, and a port would be that of SSH.
        GitAddress::Scp { authority, .. } if authority.len() > 1 && !server.contains(':') => {
            format!("https://{server}")
        }
        _ => return None,
    };
    Some((site, path))
}

fn is_name(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
    !matches!(name, "" | "." | "..") && name.bytes().all(is_allowed)
}

fn not_a_forge() -> Error {
    Error::invalid(
        "the remote's URL does not name a repository on a forge. \
         Use a URL such as https://HOST/OWNER/NAME.git or git@HOST:OWNER/NAME.git",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_form_of_a_remote_leads_to_its_api() {
        use Kind::{GitHub, Gitea};
        for (url, kind, api) in [
            (
                "https://github.com/ann/app",
                GitHub,
                "https://api.github.com",
            ),
            (
                "git@github.com:ann/app.git",
                GitHub,
                "https://api.github.com",
            ),
            (
                "ssh://git@ssh.github.com:443/ann/app.git",
                GitHub,
                "https://api.github.com",
            ),
            (
                "corp@corp.ghe.com:ann/app.git",
                GitHub,
                "https://api.corp.ghe.com",
            ),
            (
                "https://github.com.test/ann/app",
                GitHub,
                "https://github.com.test/api/v3",
            ),
            (
                "https://u:p@ss@Git.test:443/ann/app.git/",
                Gitea,
                "https://git.test/api/v1",
            ),
            (
                "https://git.test:8443/a/b/ann/app",
                Gitea,
                "https://git.test:8443/a/b/api/v1",
            ),
            (
                "ssh://git@git.test:2222/ann/app.git",
                Gitea,
                "https://git.test/api/v1",
            ),
            (
                "http://[::1]:3000/ann/app",
                Gitea,
                "http://[::1]:3000/api/v1",
            ),
        ] {
            let address = Address::parse(url, kind).unwrap();
            assert_eq!(
                [address.api, address.owner, address.repository],
                [api, "ann", "app"]
            );
        }
    }

    #[test]
    fn the_page_for_people_is_on_the_main_host() {
        for (url, kind) in [
            ("https://github.com/ann/app", Kind::GitHub),
            ("https://corp.ghe.com/ann/app", Kind::GitHub),
            ("https://api.test/ann/app", Kind::GitHub),
            ("https://git.test/sub/ann/app", Kind::Gitea),
        ] {
            assert_eq!(Address::parse(url, kind).unwrap().web_url(), url);
        }
    }

    #[test]
    fn only_exact_hosts_have_a_known_kind() {
        let kind = |url| Remote::parse(url).unwrap().known_kind();
        assert_eq!(kind("git@github.com:a/b"), Some(Kind::GitHub));
        assert_eq!(kind("git@codeberg.org:a/b"), Some(Kind::Gitea));
        assert_eq!(kind("https://github.com@git.test/a/b"), None);
    }

    #[test]
    fn other_urls_are_refused_without_repeating_their_password() {
        for url in [
            "",
            "/srv/ann/app.git",
            "./dir:ann/app",
            "C:/ann/app",
            "file:///ann/app",
            "ext::program ann/app",
            "https://u:hunter2@git.test/app",
            "https://u:hunter2@git.test/ann/..",
            "https://u:hunter2@git.test/ann/app?x",
            "https://u:hunter2@git.test:99999/ann/app",
            "https://git.test#@other.test/ann/app",
            "https://u:hunter2/x@git.test/ann/app",
            "http://u:hunter2@git.test/ann/app",
            "http://127.0.0.1.test/ann/app",
        ] {
            let error = Address::parse(url, Kind::Gitea).expect_err(url);
            assert!(!error.to_string().contains("hunter2"));
        }
    }
}
