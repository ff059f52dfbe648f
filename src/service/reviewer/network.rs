//! The variables that lead through a company's network, and the logins of its proxies.
//!
//! Signed settings have the address of a proxy, and every job gets that. The login is in a private
//! file of the panel, and only reviewers and the panel's own Git get it. That file is not signed,
//! because a login counts only for the signed address.

use std::ffi::OsString;
use std::path::Path;

use super::isolation::Host;
use crate::client::Result;
use crate::service::state::StateFile;

/// The variables that name proxies and certificates.
pub(crate) const NETWORK: [&str; 18] = [
    "CODEX_CA_CERTIFICATE",
    "CURL_CA_BUNDLE",
    "GIT_SSL_CAINFO",
    "SSL_CERT_FILE",
    "SSL_CERT_DIR",
    "NODE_EXTRA_CA_CERTS",
    "NODE_USE_ENV_PROXY",
    "NODE_USE_SYSTEM_CA",
    "REQUESTS_CA_BUNDLE",
    "PIP_CERT",
    "ALL_PROXY",
    "all_proxy",
    "HTTPS_PROXY",
    "https_proxy",
    "HTTP_PROXY",
    "http_proxy",
    "NO_PROXY",
    "no_proxy",
];

pub(crate) fn is_proxy(name: &str) -> bool {
    NETWORK.contains(&name) && name.to_ascii_lowercase().ends_with("_proxy")
}

/// Returns the address of a proxy without its user and password. The scheme may be missing.
pub(crate) fn without_login(address: &str) -> String {
    let Some((start, host)) = address.rsplit_once('@') else {
        return address.to_owned();
    };
    match start.split_once("://") {
        Some((scheme, _)) if !scheme.contains(':') => format!("{scheme}://{host}"),
        _ => host.to_owned(),
    }
}

/// Returns the addresses of the proxies that have a login.
fn addresses_with_login(variables: &[(OsString, OsString)]) -> Vec<String> {
    let mut addresses = Vec::new();
    for (name, value) in variables {
        let address = value.to_string_lossy();
        if is_proxy(&name.to_string_lossy()) && address.contains('@') {
            addresses.push(address.into_owned());
        }
    }
    addresses
}

/// Returns what must be masked of the proxies: each address with a login, and its password. A login
/// without a colon is a token.
pub(super) fn proxy_secrets(variables: &[(OsString, OsString)]) -> Vec<String> {
    let mut secrets = Vec::new();
    for address in addresses_with_login(variables) {
        let (start, _) = address.rsplit_once('@').unwrap_or_default();
        let login = start.split_once("://").map_or(start, |it| it.1);
        secrets.push(login.split_once(':').map_or(login, |it| it.1).to_owned());
        secrets.push(address);
    }
    secrets
}

/// The addresses with logins that a panel knows.
pub(crate) struct ProxyLogins(Vec<String>);

impl ProxyLogins {
    /// Reads those of the panel in a directory.
    pub fn read(directory: &Path) -> Result<Self> {
        let text: Option<String> = StateFile::PROXY_LOGINS.read(directory)?;
        let text = text.unwrap_or_default();
        Ok(Self(text.lines().map(str::to_owned).collect()))
    }

    /// Saves the logins of this shell, if it has any. Returns whether they are new. The panel must
    /// then be opened again.
    pub fn renew(directory: &Path, host: &Host) -> Result<bool> {
        let mut addresses = addresses_with_login(&host.environment);
        addresses.sort();
        addresses.dedup();
        if addresses.is_empty() || addresses == Self::read(directory)?.0 {
            return Ok(false);
        }
        StateFile::PROXY_LOGINS.write(directory, &addresses.join("\n"))?;
        Ok(true)
    }

    /// Returns a recorded value, with its login if it is the address of a known proxy. `of_process`
    /// is the value of the same variable in this process, which counts if no login is saved.
    pub fn complete<'a>(&'a self, recorded: &'a str, of_process: Option<&'a str>) -> &'a str {
        let mut known = self.0.iter().map(String::as_str).chain(of_process);
        known
            .find(|it| without_login(it) == recorded)
            .unwrap_or(recorded)
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn a_password_is_found_in_every_form_of_an_address() {
        for (address, plain, password) in [
            ("http://ann:sesame@p.test:1", "http://p.test:1", "sesame"),
            (
                "socks5h://ann:a@b/c:d@p.test",
                "socks5h://p.test",
                "a@b/c:d",
            ),
            ("ann:sesame@p.test:1", "p.test:1", "sesame"),
            ("https://sesame@p.test/", "https://p.test/", "sesame"),
        ] {
            assert_eq!(without_login(address), plain);
            let host = Host::with_variables(&[("all_proxy", address), ("MAIL", "ann@a.test")]);
            assert_eq!(proxy_secrets(&host.environment), [password, address]);
        }
        assert_eq!(without_login("http://p.test"), "http://p.test");
    }

    #[test]
    fn a_saved_login_is_private_and_counts_only_for_its_own_address() {
        let directory = tempfile::tempdir().unwrap();
        let panel = directory.path();
        let address = "http://ann:sesame@p.test";
        let office = Host::with_variables(&[("HTTPS_PROXY", address), ("http_proxy", address)]);
        assert!(ProxyLogins::renew(panel, &office).unwrap());
        assert!(!ProxyLogins::renew(panel, &office).unwrap());
        assert!(!ProxyLogins::renew(panel, &Host::with_variables(&[])).unwrap());
        let file = StateFile::PROXY_LOGINS.path(panel).metadata().unwrap();
        assert_eq!(file.permissions().mode() & 0o077, 0);

        let logins = ProxyLogins::read(panel).unwrap();
        let other = Some("http://bea:word@q.test");
        assert_eq!(logins.complete("http://p.test", other), address);
        assert_eq!(Some(logins.complete("http://q.test", other)), other);
        assert_eq!(logins.complete("http://r.test", other), "http://r.test");
    }
}
