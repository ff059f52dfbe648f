//! Splits the address of a Git remote into its parts.
//!
//! The `url` crate judges whether a host and a port are valid. The parts are still slices of the
//! written text, because that crate normalises case, ports and paths, and callers store and sign
//! addresses. No type here implements `Debug`, because an address can contain a password.

use url::Url;

/// The address of a Git remote, in one of the forms that `git help fetch` lists.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub enum GitAddress<'a> {
    /// `SCHEME://[LOGIN@]HOST[:PORT][/PATH]`.
    Url(UrlParts<'a>),
    /// `[USER@]HOST:PATH`, which Git reaches with SSH.
    Scp {
        /// The user and the host. Brackets enclose an IPv6 address, or a host with its port.
        authority: &'a str,
        /// The text after the colon.
        path: &'a str,
    },
    /// A path on this machine.
    Path(&'a str),
    /// Any other text, such as `HELPER::ARGUMENT`.
    Other,
}

/// The parts of a URL, as they are written.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct UrlParts<'a> {
    /// The scheme, with the prefix `HELPER::` if the address names a remote helper.
    pub scheme: &'a str,
    /// Everything after `://`, including the login.
    pub rest: &'a str,
    /// The user and the password. Either can be a token.
    pub login: Option<&'a str>,
    /// The text between the login and the path, which is normally `HOST[:PORT]`.
    pub server: &'a str,
    /// Empty, or begins with a slash.
    pub path: &'a str,
}

impl<'a> GitAddress<'a> {
    /// Splits an address. Accepts any text, because only Git decides whether an address works.
    pub fn parse(text: &'a str) -> Self {
        let (start, rest) = match text.split_once(':') {
            Some((start, rest)) if !start.contains('/') => (start, rest),
            _ => return Self::Path(text),
        };
        if let Some((scheme, rest)) = text.split_once("://") {
            return Self::Url(UrlParts::split(scheme, rest));
        }
        let colon = if start.contains('[') {
            text.find("]:").map(|bracket| bracket + 1)
        } else if start.is_empty() || rest.starts_with(':') {
            None
        } else {
            Some(start.len())
        };
        colon.map_or(Self::Other, |colon| Self::Scp {
            authority: &text[..colon],
            path: &text[colon + 1..],
        })
    }

    /// Returns the parts of an HTTP or HTTPS URL, and `None` for any other address.
    pub fn http(self) -> Option<UrlParts<'a>> {
        match self {
            Self::Url(url) if url.has_scheme(&["http", "https"]) => Some(url),
            _ => None,
        }
    }

    /// Returns whether the scheme is `http` or `https`.
    pub fn is_http(self) -> bool {
        self.http().is_some()
    }

    /// Returns a plain path, or the path of a `file` URL. `None` for any other address.
    pub fn local_path(self) -> Option<&'a str> {
        match self {
            Self::Path(path) => Some(path),
            Self::Url(url) if url.scheme == "file" => Some(url.rest),
            _ => None,
        }
    }

    /// Returns the host, with its port if the address has one. `None` for a path, and for a host that may
    /// be a part of a password.
    pub fn host(self) -> Option<&'a str> {
        match self {
            Self::Url(url) => url.printable_server().filter(|server| !server.is_empty()),
            Self::Scp { authority, .. } => Some(without_login(authority)),
            Self::Path(_) | Self::Other => None,
        }
    }

    /// Returns the host with its port, and the path. `None` unless the address is a URL or scp-like.
    pub fn server_and_path(self) -> Option<(&'a str, &'a str)> {
        match self {
            Self::Url(url) => Some((url.server, url.path)),
            Self::Scp { authority, path } => Some((without_login(authority), path)),
            Self::Path(_) | Self::Other => None,
        }
    }
}

impl<'a> UrlParts<'a> {
    fn split(scheme: &'a str, rest: &'a str) -> Self {
        let (authority, _) = split_at_path(rest);
        let login_end = if may_end_in_password(authority) {
            rest.rfind('@')
        } else {
            authority.rfind('@')
        };
        let (server, path) = split_at_path(login_end.map_or(rest, |end| &rest[end + 1..]));
        Self {
            scheme,
            rest,
            login: login_end.map(|end| &rest[..end]),
            server,
            path,
        }
    }

    /// Returns whether the scheme is `ssh`, or one of Git's two old names for it.
    pub fn is_ssh(self) -> bool {
        self.has_scheme(&["ssh", "git+ssh", "ssh+git"])
    }

    /// Returns the host with its port. `None` if they are malformed, or may be a part of a password.
    pub fn printable_server(self) -> Option<&'a str> {
        let server = self.server.split(['?', '#']).next()?;
        let is_certain = self.has_plain_login() && !self.path.contains('@');
        (is_certain && is_authority(server)).then_some(server)
    }

    /// Returns `false` if the login has a character at which Git ends the host.
    pub fn has_plain_login(self) -> bool {
        self.login.is_none_or(|it| !it.contains(['/', '?', '#']))
    }

    fn has_scheme(self, schemes: &[&str]) -> bool {
        schemes
            .iter()
            .any(|it| it.eq_ignore_ascii_case(self.scheme))
    }
}

fn split_at_path(text: &str) -> (&str, &str) {
    text.split_at(text.find('/').unwrap_or(text.len()))
}

fn without_login(authority: &str) -> &str {
    authority.rsplit('@').next().unwrap_or(authority)
}

fn is_authority(text: &str) -> bool {
    Url::parse(&format!("https://{text}")).is_ok()
}

/// Returns whether the slash after this text may belong to a password.
fn may_end_in_password(authority: &str) -> bool {
    // Git accepts more between brackets than a URL may have, such as a port or a zone.
    let is_bracketed = authority.starts_with('[') || without_login(authority).starts_with('[');
    authority.contains(':') && !is_bracketed && !is_authority(authority)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_keep_their_spelling() {
        for (text, server, path) in [
            ("HTTPS://u:p@ss@Host:443/a/../b c", "Host:443", "/a/../b c"),
            ("http://127.1", "127.1", ""),
            ("https://grün.test:8/@a", "grün.test:8", "/@a"),
            ("ssh://git@[fe80::1%eth0]/a@b", "[fe80::1%eth0]", "/a@b"),
            ("helper::https://u:p@host/a", "host", "/a"),
            ("file:///a@b", "", "/a@b"),
            ("git@Host:a/b", "Host", "a/b"),
            ("git@[::1]:a", "[::1]", "a"),
        ] {
            let parts = GitAddress::parse(text).server_and_path();
            assert_eq!(parts, Some((server, path)), "{text}");
        }
    }

    #[test]
    fn only_paths_and_file_urls_are_local() {
        for (text, path) in [
            ("a", Some("a")),
            ("./a:b", Some("./a:b")),
            ("file:///a b", Some("/a b")),
            ("a:b", None),
            ("ext::a /b", None),
            ("https://host/a", None),
        ] {
            assert_eq!(GitAddress::parse(text).local_path(), path, "{text}");
        }
    }

    #[test]
    fn the_password_of_a_malformed_url_stays_in_the_login() {
        for password in ["a/b", "a#b", "a?b/c", "a@b c/d", "99999/a", "a://b"] {
            let text = format!("https://ann:{password}@host/app");
            let url = GitAddress::parse(&text).http().unwrap();
            assert_eq!([url.server, url.path], ["host", "/app"], "{text}");
            assert_eq!(url.printable_server(), None, "{text}");
        }
        let without_host = GitAddress::parse("https://ann:sesame/app").http().unwrap();
        assert_eq!(without_host.printable_server(), None);
    }
}
