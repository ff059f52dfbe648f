//! The variables that lead through a company's network, and the logins in the addresses of proxies.

use std::collections::BTreeSet;
use std::ffi::OsString;

use url::Url;

/// The variables that name proxies and certificates.
pub const NETWORK: [&str; 18] = [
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

pub fn is_proxy(name: &str) -> bool {
    NETWORK.contains(&name) && name.to_ascii_lowercase().ends_with("_proxy")
}

/// Returns the address of a proxy without its user and password. The scheme may be missing.
pub fn without_login(address: &str) -> String {
    let Some((start, host)) = address.rsplit_once('@') else {
        return address.to_owned();
    };
    match start.split_once("://") {
        Some((scheme, _)) if !scheme.contains(':') => format!("{scheme}://{host}"),
        _ => host.to_owned(),
    }
}

/// Returns the ports of the proxies that these variables name.
pub(crate) fn proxy_ports(variables: &[(OsString, OsString)]) -> BTreeSet<u16> {
    let mut ports = BTreeSet::new();
    for (name, value) in variables {
        let name = name.to_string_lossy();
        if !is_proxy(&name) || name.eq_ignore_ascii_case("no_proxy") {
            continue;
        }
        let mut address = without_login(&value.to_string_lossy());
        if !address.contains("://") {
            address.insert_str(0, "http://");
        }
        ports.extend(
            Url::parse(&address)
                .ok()
                .and_then(|it| it.port_or_known_default()),
        );
    }
    ports
}

/// Returns the addresses of the proxies that have a login.
pub fn addresses_with_login(variables: &[(OsString, OsString)]) -> Vec<String> {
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
pub fn proxy_secrets(variables: &[(OsString, OsString)]) -> Vec<String> {
    let mut secrets = Vec::new();
    for address in addresses_with_login(variables) {
        let (start, _) = address.rsplit_once('@').unwrap_or_default();
        let login = start.split_once("://").map_or(start, |it| it.1);
        secrets.push(login.split_once(':').map_or(login, |it| it.1).to_owned());
        secrets.push(address);
    }
    secrets
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::Host;

    #[test]
    fn a_proxy_has_a_port_and_an_exception_has_none() {
        let host = Host::with_variables(&[
            ("https_proxy", "ann:sesame@localhost:3128"),
            ("ALL_PROXY", "socks5h://[::1]:1080"),
            ("http_proxy", "http://p.test"),
            ("no_proxy", "localhost:5432"),
        ]);
        assert_eq!(proxy_ports(&host.environment), [80, 1080, 3128].into());
    }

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
}
