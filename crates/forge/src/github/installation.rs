//! Exchanges the key of an App for tokens, each of which lasts an hour.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::Deserialize;
use serde_json::json;

use super::HEADERS;
use crate::http::{Client, Method, lock};
use crate::token_source::TokenSource;
use crate::{Address, App, Error, Kind, Network, Result, Token, wire};

/// How many seconds before its end a token is replaced. A long push logs in several times.
const RENEWAL_MARGIN: u64 = 600;

/// The pauses before a new token is tried again. It can take seconds to reach all of GitHub.
const PAUSES: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(3)];

/// The access of an [`App`] to one repository.
pub struct Installation {
    address: Address,
    app_id: u64,
    /// Logs in as the App itself.
    client: Client,
    grant: Mutex<Option<Grant>>,
}

/// A token, and what GitHub has said about it.
#[derive(Clone)]
pub(super) struct Grant {
    token: Token,
    /// Seconds since 1970 on this machine. A monotonic clock would stop while a laptop sleeps.
    renew_at: u64,
    /// The account under which the App's posts appear.
    pub(super) login: String,
    permissions: BTreeMap<String, String>,
}

#[derive(Deserialize)]
struct Installed {
    id: u64,
    app_slug: String,
}

#[derive(Deserialize)]
struct Issued {
    token: String,
    expires_at: String,
    #[serde(default)]
    permissions: BTreeMap<String, String>,
}

impl Grant {
    pub(super) fn may_write(&self, permission: &str) -> bool {
        self.permissions
            .get(permission)
            .is_some_and(|level| level == "write")
    }
}

impl Installation {
    /// Fails unless the address is on GitHub. Sends nothing.
    pub fn new(address: &Address, app: App, network: &Network) -> Result<Self> {
        if address.kind != Kind::GitHub {
            return Err(Error::invalid(
                "only GitHub has Apps. Use a token for this forge",
            ));
        }
        Ok(Self {
            address: address.clone(),
            app_id: app.id(),
            client: Client::new(&address.api, Some(Arc::new(app)), HEADERS, network)?,
            grant: Mutex::default(),
        })
    }

    /// Makes a call that needs a token, such as a Git command, and returns its last outcome.
    ///
    /// A refused call is repeated with a new token, for up to four seconds. The error says that the
    /// App got no token.
    pub fn with_token<T>(
        &self,
        call: impl Fn(&Token) -> T,
        is_refused: impl Fn(&T) -> bool,
    ) -> Result<T> {
        <dyn TokenSource>::with_token(self, call, is_refused)
    }

    /// Returns `text` without the present token. Sends nothing.
    pub fn redact(&self, text: &str) -> String {
        match &*lock(&self.grant) {
            Some(grant) => grant.token.redact(text),
            None => text.to_owned(),
        }
    }

    pub(super) fn app_id(&self) -> u64 {
        self.app_id
    }

    pub(super) fn calls(&self) -> u64 {
        self.client.calls()
    }

    pub(super) fn grant(&self) -> Result<Grant> {
        let mut present = lock(&self.grant);
        if let Some(grant) = &*present
            && wire::local_seconds() < grant.renew_at
        {
            return Ok(grant.clone());
        }
        let grant = self.request_grant().map_err(|error| self.explain(error))?;
        Ok(present.insert(grant).clone())
    }

    /// Looks the installation up each time, because installing the App again changes its id.
    fn request_grant(&self) -> Result<Grant> {
        let lookup = self.address.path() + "/installation";
        let installed: Installed = self.client.get(&lookup)?.json()?;
        let path = format!("/app/installations/{}/access_tokens", installed.id);
        let now = wire::local_seconds();
        let response = self.client.send(Method::POST, &path, Some(&json!({})))?;
        let issued: Issued = response.json()?;
        let Some(end) = wire::seconds(&issued.expires_at) else {
            return Err(Error::malformed("a token has no time of expiry"));
        };
        let lifetime = end.saturating_sub(response.date().unwrap_or(now));
        Ok(Grant {
            token: Token::new(&issued.token)?,
            renew_at: now + lifetime.saturating_sub(RENEWAL_MARGIN),
            login: format!("{}[bot]", installed.app_slug),
            permissions: issued.permissions,
        })
    }

    /// Turns any failure into one that stops all calls. A caller would otherwise take it for the
    /// answer to its own call, and conclude from a 404 that a request is gone.
    fn explain(&self, error: Error) -> Error {
        let id = self.app_id;
        let reason = match error {
            Error::Unauthorized => format!(
                "GitHub does not accept the key of App {id}. Check the App ID, that the App still \
                 lists this key, and this machine's clock"
            ),
            Error::NotFound => format!(
                "App {id} is not installed on {}. Check the App ID, and install the App there",
                self.address.web_url()
            ),
            Error::Forbidden { permission } => {
                format!("GitHub gives App {id} no token: {permission}")
            }
            error if error.stops_all_calls() => return error,
            error => {
                let reason = format!("App {id} got no token: {error}");
                return Error::Unreachable { reason };
            }
        };
        Error::not_admitted(reason, None)
    }
}

impl TokenSource for Installation {
    fn token(&self) -> Result<Token> {
        Ok(self.grant()?.token)
    }

    /// The first retry gets a new token. Later ones keep it and wait, because an even newer token
    /// would be refused too.
    fn token_for_retry(&self, refused: &Token, retries: usize) -> Result<Option<Token>> {
        if retries == 0 {
            // Another thread may have replaced it already.
            lock(&self.grant).take_if(|grant| grant.token == *refused);
            return self.token().map(Some);
        }
        let Some(pause) = PAUSES.get(retries - 1) else {
            return Ok(None);
        };
        std::thread::sleep(*pause);
        Ok(Some(refused.clone()))
    }
}
