//! The scheme, host and port of a URL, which decide who may see the token.

use std::fmt;
use std::net::IpAddr;

use crate::{Error, Result};

/// A server that is safe to call: with HTTPS, or on loopback.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Origin {
    is_https: bool,
    host: String,
    port: u16,
}

impl Origin {
    /// Returns the origin of an absolute URL without credentials.
    pub(crate) fn of(url: &str) -> Result<Self> {
        let Some(origin) = Self::parse(url) else {
            return Err(Error::invalid(
                "the forge's URL is malformed. Use the form https://HOST[:PORT]/PATH",
            ));
        };
        if !origin.is_https && !origin.is_loopback() {
            return Err(Error::invalid(format!(
                "{origin} is not encrypted, so others could read the token. Use an https URL"
            )));
        }
        Ok(origin)
    }

    fn parse(url: &str) -> Option<Self> {
        // Only the parser that opens the connection can say which server gets the token.
        let uri: ureq::http::Uri = url.parse().ok()?;
        let is_https = match uri.scheme_str()? {
            "https" => true,
            "http" => false,
            _ => return None,
        };
        let authority = uri.authority()?;
        let host = authority.host();
        // This also refuses credentials, which come before the host.
        let port = match authority.as_str().strip_prefix(host)? {
            "" => usual_port(is_https),
            rest => rest.strip_prefix(':')?.parse().ok()?,
        };
        if host.is_empty() {
            return None;
        }
        Some(Self {
            is_https,
            host: host.to_ascii_lowercase(),
            port,
        })
    }

    pub(crate) fn host(&self) -> &str {
        &self.host
    }

    pub(crate) fn is_https(&self) -> bool {
        self.is_https
    }

    pub(crate) fn is_loopback(&self) -> bool {
        let address = self.host.trim_matches(['[', ']']).parse::<IpAddr>();
        self.host == "localhost" || address.is_ok_and(|address| address.is_loopback())
    }
}

fn usual_port(is_https: bool) -> u16 {
    if is_https { 443 } else { 80 }
}

impl fmt::Display for Origin {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = if self.is_https { "https" } else { "http" };
        write!(formatter, "{scheme}://{}", self.host)?;
        if self.port != usual_port(self.is_https) {
            write!(formatter, ":{}", self.port)?;
        }
        Ok(())
    }
}
