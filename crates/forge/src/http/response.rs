//! A response that has been read, and what its headers mean.

use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde_json::Value;
use ureq::http::HeaderMap;

use crate::{Error, Result, wire};

/// A successful response.
#[derive(Clone, Debug)]
pub(crate) struct Response {
    headers: HeaderMap,
    body: Arc<[u8]>,
}

impl Response {
    pub(super) fn new(headers: HeaderMap, body: Vec<u8>) -> Self {
        let body = body.into();
        Self { headers, body }
    }

    /// Parses the body. The error quotes nothing, because a server could echo the token.
    pub(crate) fn json<T: DeserializeOwned>(&self) -> Result<T> {
        serde_json::from_slice(&self.body).map_err(|error| {
            let text = error.to_string();
            if text.starts_with("missing field") {
                return Error::malformed(text);
            }
            let line = error.line();
            let column = error.column();
            Error::malformed(format!("unexpected JSON at line {line} column {column}"))
        })
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        header(&self.headers, name)
    }

    /// Returns the forge's clock at the time of the response, in seconds since 1970.
    pub(crate) fn date(&self) -> Option<u64> {
        wire::header_seconds(self.header("date")?)
    }

    /// Returns the link to the next page.
    pub(crate) fn next(&self) -> Option<&str> {
        let values = self.headers.get_all("link").into_iter();
        let texts = values.filter_map(|value| value.to_str().ok());
        texts
            .flat_map(|text| text.split('<'))
            .filter_map(|link| link.split_once('>'))
            .find(|(_, rest)| rest.contains("rel=\"next\"") || rest.contains("rel=next"))
            .map(|(url, _)| url)
    }

    /// Returns about how many bytes the response occupies.
    pub(super) fn size(&self) -> usize {
        let headers: usize = self.headers.values().map(|value| value.len() + 64).sum();
        headers + self.body.len()
    }

    /// Returns this cached response with the headers of a 304, which has a new date and new links.
    pub(super) fn confirmed_by(mut self, headers: &HeaderMap) -> Self {
        self.headers.extend(headers.clone());
        self
    }
}

pub(super) fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

/// Returns the permissions or scopes that GitHub would have accepted.
pub(super) fn accepted_permissions(headers: &HeaderMap) -> Option<&str> {
    ["x-accepted-github-permissions", "x-accepted-oauth-scopes"]
        .into_iter()
        .filter_map(|name| header(headers, name))
        .find(|names| !names.is_empty())
}

/// Returns the page on which a person authorizes a token for GitHub's single sign-on.
pub(super) fn sign_on_link(headers: &HeaderMap) -> Option<&str> {
    header(headers, "x-github-sso")?.strip_prefix("required; url=")
}

/// Returns whether a policy of a GitHub organization refuses the token, whatever its permissions.
pub(super) fn is_barred_by_organization(headers: &HeaderMap, message: &str) -> bool {
    const POLICIES: [&str; 4] = [
        "SAML enforcement",
        "OAuth App access restrictions",
        "forbids access via",
        "IP allow list",
    ];
    sign_on_link(headers).is_some() || POLICIES.iter().any(|words| message.contains(words))
}

/// Returns the reason in the body of a failure, with the details that `errors` lists.
pub(super) fn message(body: &[u8]) -> String {
    let Ok(json) = serde_json::from_slice::<Value>(body) else {
        return String::from_utf8_lossy(body).into_owned();
    };
    let details = json.get("errors").and_then(Value::as_array);
    let parts: Vec<&str> = std::iter::once(&json)
        .chain(details.into_iter().flatten())
        .filter_map(|part| part.get("message").unwrap_or(part).as_str())
        .collect();
    parts.join(": ")
}
