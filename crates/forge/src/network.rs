//! The proxy and the certificates with which a forge is reached, as the usual variables name them.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use ureq::Proxy;
use ureq::tls::{Certificate, PemItem, RootCerts, parse_pem};

use crate::origin::Origin;
use crate::{Error, Result};

/// The variables for a proxy, in the order in which Git reads them. Only HTTPS leaves the machine.
const PROXY: [&str; 4] = ["https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"];
const NO_PROXY: [&str; 2] = ["no_proxy", "NO_PROXY"];
const CERTIFICATE_FILE: [&str; 2] = ["GIT_SSL_CAINFO", "SSL_CERT_FILE"];
const CERTIFICATE_DIRECTORY: [&str; 1] = ["SSL_CERT_DIR"];

/// How this machine reaches a forge. The default uses no proxy, and the system's certificates.
#[derive(Default)]
pub struct Network {
    variables: Vec<(&'static str, OsString)>,
}

impl Network {
    /// Reads the variables that Git reads for HTTPS. `value` returns `None` for one that is unset.
    pub fn from_variables(value: impl Fn(&str) -> Option<OsString>) -> Self {
        let names = [
            &PROXY[..],
            &NO_PROXY,
            &CERTIFICATE_FILE,
            &CERTIFICATE_DIRECTORY,
        ];
        let mut variables = Vec::new();
        for name in names.concat() {
            variables.extend(value(name).map(|value| (name, value)));
        }
        variables.retain(|(_, value)| !value.is_empty());
        Self { variables }
    }

    /// Reads the variables of this process.
    pub(crate) fn of_process() -> Self {
        Self::from_variables(|name| std::env::var_os(name))
    }

    fn first_of(&self, names: &[&str]) -> Option<&(&'static str, OsString)> {
        self.variables.iter().find(|(name, _)| names.contains(name))
    }

    /// Returns the proxy for a server. Loopback has none, because a proxy would see the token.
    pub(crate) fn proxy(&self, origin: &Origin) -> Result<Option<Proxy>> {
        let Some((name, url)) = self.first_of(&PROXY) else {
            return Ok(None);
        };
        if origin.is_loopback() {
            return Ok(None);
        }
        let mut exceptions = String::new();
        if let Some((_, list)) = self.first_of(&NO_PROXY) {
            exceptions = list.to_string_lossy().into_owned();
        }
        match proxy_with_exceptions(&url.to_string_lossy(), &exceptions) {
            Ok(proxy) => Ok(Some(proxy)),
            // The value may hold a password.
            Err(_) => Err(Error::invalid(format!(
                "{name} is not the address of a proxy. Use the form http://HOST:PORT"
            ))),
        }
    }

    /// Returns the certificates that a server's own must descend from.
    pub(crate) fn roots(&self, origin: &Origin) -> Result<RootCerts> {
        if !origin.is_https() {
            return Ok(RootCerts::PlatformVerifier);
        }
        let mut certificates = Vec::new();
        if let Some((name, path)) = self.first_of(&CERTIFICATE_FILE) {
            certificates = read_certificates(Path::new(path));
            if certificates.is_empty() {
                return Err(Error::invalid(format!(
                    "{name} names {path:?}, which is not a readable file with certificates in PEM form"
                )));
            }
        }
        if let Some((_, directories)) = self.first_of(&CERTIFICATE_DIRECTORY) {
            for file in std::env::split_paths(directories).flat_map(files_in) {
                certificates.extend(read_certificates(&file));
            }
        }
        if certificates.is_empty() {
            return Ok(RootCerts::PlatformVerifier);
        }
        Ok(RootCerts::new_with_certs(&certificates))
    }
}

fn proxy_with_exceptions(url: &str, exceptions: &str) -> Result<Proxy, ureq::Error> {
    let parsed = Proxy::new(url)?;
    let mut proxy = Proxy::builder(parsed.protocol())
        .host(parsed.host())
        .port(parsed.port());
    if let Some(user) = parsed.username() {
        proxy = proxy.username(user);
    }
    if let Some(password) = parsed.password() {
        proxy = proxy.password(password);
    }
    for exception in exceptions.split(',').map(str::trim) {
        // For Git, a name covers both itself and its subdomains.
        let name = exception.trim_start_matches('.');
        if !name.is_empty() {
            proxy = proxy.no_proxy(name).no_proxy(&format!(".{name}"));
        }
    }
    proxy.build()
}

/// Lists a directory. Like OpenSSL, it ignores one that cannot be read.
fn files_in(directory: PathBuf) -> impl Iterator<Item = PathBuf> {
    let entries = std::fs::read_dir(directory).into_iter().flatten();
    entries.flatten().map(|entry| entry.path())
}

/// Returns the certificates in a file. A file that cannot be read has none.
fn read_certificates(path: &Path) -> Vec<Certificate<'static>> {
    let mut certificates = Vec::new();
    for item in parse_pem(&std::fs::read(path).unwrap_or_default()) {
        if let Ok(PemItem::Certificate(certificate)) = item {
            certificates.push(certificate);
        }
    }
    certificates
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Token;
    use crate::http::Client;
    use crate::mock::{Mock, reply};

    const FORGE: &str = "https://git.forge.invalid";

    fn network(variables: &[(&str, &str)]) -> Network {
        Network::from_variables(|wanted| {
            let found = variables.iter().find(|(name, _)| *name == wanted);
            found.map(|(_, value)| value.into())
        })
    }

    fn client(api: &str, network: &Network) -> Result<Client> {
        Client::new(
            api,
            Some(std::sync::Arc::new(Token::new("s3cret").unwrap())),
            &[],
            network,
        )
    }

    #[test]
    fn a_call_goes_through_the_proxy_which_sees_no_token() {
        let proxy = Mock::always(reply(403, &[], ""));
        let network = network(&[("HTTPS_PROXY", &proxy.url())]);
        assert!(client(FORGE, &network).unwrap().get("/user").is_err());
        let call = proxy.calls().pop().unwrap();
        assert_eq!(call.method, "CONNECT");
        assert_eq!(call.path, "git.forge.invalid:443");
        assert_eq!(call.header("authorization"), None);
    }

    #[test]
    fn a_forge_on_loopback_is_called_without_the_proxy() {
        let proxy = Mock::always(reply(403, &[], ""));
        let forge = Mock::always(reply(200, &[], "[]"));
        let network = network(&[("ALL_PROXY", &proxy.url())]);
        assert!(client(&forge.url(), &network).unwrap().get("/").is_ok());
        assert!(proxy.calls().is_empty());
    }

    #[test]
    fn an_exception_covers_a_name_and_its_subdomains() {
        for (list, is_direct) in [
            ("other.invalid, forge.invalid", true),
            (".git.forge.invalid", true),
            ("*", true),
            ("orge.invalid,", false),
        ] {
            let network = network(&[("https_proxy", "proxy.invalid:3128"), ("NO_PROXY", list)]);
            let proxy = network.proxy(&Origin::of(FORGE).unwrap()).unwrap().unwrap();
            assert_eq!(
                proxy.is_no_proxy(&FORGE.parse().unwrap()),
                is_direct,
                "{list}"
            );
        }
    }

    #[test]
    fn the_certificates_of_a_file_replace_those_of_the_system() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let network = network(&[("SSL_CERT_FILE", file.path().to_str().unwrap())]);
        let origin = Origin::of(FORGE).unwrap();
        let error = network.roots(&origin).unwrap_err();
        assert!(error.to_string().contains("SSL_CERT_FILE names"), "{error}");

        let pem = "-----BEGIN CERTIFICATE-----\r\nAAEC\r\n-----END CERTIFICATE-----\r\n";
        std::fs::write(file.path(), pem).unwrap();
        let Ok(RootCerts::Specific(roots)) = network.roots(&origin) else {
            panic!("the file is not used");
        };
        assert_eq!(
            Vec::from_iter(roots.iter().map(Certificate::der)),
            [[0, 1, 2]]
        );
    }

    #[test]
    fn a_malformed_proxy_is_named_without_its_password() {
        let network = network(&[("https_proxy", "ftp://ann:hidden@proxy.invalid")]);
        let message = client(FORGE, &network).err().unwrap().to_string();
        assert!(message.contains("https_proxy is not"), "{message}");
        assert!(!message.contains("hidden"), "{message}");
    }
}
