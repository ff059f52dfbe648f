//! Finds out which forge a remote is on, and chooses the adapter.

use std::sync::Arc;

use serde_json::Value;

use crate::address::Remote;
use crate::gitea::Gitea;
use crate::github::GitHub;
use crate::http::Client;
use crate::{Address, App, Error, Forge, Kind, Network, RequestHead, Result, Token};

/// Returns the adapter for a repository, with the proxy and certificates of this process. Sends nothing.
pub fn connect(address: &Address, token: Token) -> Result<Box<dyn Forge>> {
    connect_through(address, token, &Network::of_process())
}

/// Like [`connect`], with the proxy and certificates of `network`.
pub fn connect_through(
    address: &Address,
    token: Token,
    network: &Network,
) -> Result<Box<dyn Forge>> {
    match address.kind {
        Kind::GitHub => Ok(Box::new(GitHub::new(address, Arc::new(token), network)?)),
        Kind::Gitea => Ok(Box::new(Gitea::new(address, token, network)?)),
    }
}

/// Like [`connect_through`], as a GitHub App whose tokens renew themselves.
pub fn connect_as_app(address: &Address, app: App, network: &Network) -> Result<Box<dyn Forge>> {
    Ok(Box::new(GitHub::for_app(address, app, network)?))
}

/// Reads one request. Without a token, that works only in a public repository.
pub fn read_request(
    address: &Address,
    token: Option<Token>,
    network: &Network,
    number: u64,
) -> Result<RequestHead> {
    let tokens = token.map(|token| Arc::new(token) as _);
    let client = Client::new(&address.api, tokens, &[], network)?;
    client
        .get(&format!("{}/pulls/{number}", address.path()))?
        .json()
}

/// Finds the kind and the API of the forge that a Git remote is on. Sends no token.
///
/// Takes no call for well-known hosts, and at most two for others.
pub fn detect(remote_url: &str) -> Result<Address> {
    let remote = Remote::parse(remote_url)?;
    if let Some(kind) = remote.known_kind() {
        return Ok(remote.address(kind));
    }
    for kind in [Kind::Gitea, Kind::GitHub] {
        let address = remote.address(kind);
        if has_api(&address)? {
            return Ok(address);
        }
    }
    Err(Error::invalid(format!(
        "{} is not on GitHub, Gitea or Forgejo. Check the remote's URL",
        remote.address(Kind::Gitea).web_url()
    )))
}

/// Returns whether a server is Forgejo, whose runs do not say from which file and branch they come.
/// Sends no token, so a private server counts as Gitea.
pub fn is_forgejo(address: &Address) -> Result<bool> {
    if address.kind != Kind::Gitea {
        return Ok(false);
    }
    let response = Client::new(&address.api, None, &[], &Network::of_process())?.get("/version");
    match response.and_then(|response| response.json::<Value>()) {
        // Its version has the form `11.0.1+gitea-1.22.0`.
        Ok(json) => Ok(json.to_string().contains("+gitea-")),
        Err(Error::Forbidden { .. } | Error::Unauthorized) => Ok(false),
        Err(error) => Err(error),
    }
}

fn has_api(address: &Address) -> Result<bool> {
    let (path, field) = match address.kind {
        Kind::Gitea => ("/version", "version"),
        Kind::GitHub => ("/meta", "verifiable_password_authentication"),
    };
    let response = Client::new(&address.api, None, &[], &Network::of_process())?.get(path);
    match response.and_then(|response| response.json::<Value>()) {
        Ok(json) => Ok(json.get(field).is_some()),
        // A private Gitea answers anonymous calls with 403, and a private GitHub with 401.
        Err(Error::Forbidden { permission }) => {
            Ok(address.kind == Kind::Gitea && permission.contains("signed in"))
        }
        Err(Error::Unauthorized) => Ok(address.kind == Kind::GitHub),
        Err(Error::NotFound | Error::Refused { .. } | Error::Malformed { .. }) => Ok(false),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mock::{Mock, reply};

    /// Returns what is detected on a server that gives `response` at `path`, and a page elsewhere.
    fn kind(path: &'static str, response: String) -> Result<Kind> {
        let mock = Mock::start(move |call| {
            if call.path == path {
                return response.clone();
            }
            reply(200, &[], "<html>")
        });
        let url = mock.url().replace("://", "://ann:password@");
        let found = detect(&format!("{url}/sub/ann/app.git"));
        assert!(
            mock.calls()
                .iter()
                .all(|call| call.header("authorization").is_none())
        );
        found.map(|address| address.kind)
    }

    #[test]
    fn the_kind_is_detected_without_credentials() {
        let version = reply(200, &[], r#"{"version":"1.25.5"}"#);
        assert_eq!(kind("/sub/api/v1/version", version), Ok(Kind::Gitea));
        let meta = reply(200, &[], r#"{"verifiable_password_authentication":true}"#);
        assert_eq!(kind("/sub/api/v3/meta", meta), Ok(Kind::GitHub));
        let private = reply(401, &[], "");
        assert_eq!(kind("/sub/api/v3/meta", private), Ok(Kind::GitHub));
        assert!(matches!(
            kind("/", String::new()),
            Err(Error::Invalid { .. })
        ));
    }
}
