//! A blocking client for one forge's JSON API.
//!
//! The token goes only to the scheme, host and port of the API. A call is repeated only after the
//! forge has refused the token of an App. Every status but 2xx becomes an [`Error`].

mod cache;
mod pages;
mod pause;
mod resolver;
mod response;
#[cfg(test)]
mod tests;

use std::io::Read;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rustls::crypto::CryptoProvider;
use serde::de::DeserializeOwned;
use serde_json::Value;
pub(crate) use ureq::http::Method;
use ureq::tls::TlsConfig;
use ureq::{Agent, Body};

use self::cache::Cache;
use self::pages::Pages;
use self::pause::Pause;
pub(crate) use self::response::Response;
use crate::origin::Origin;
use crate::token_source::TokenSource;
use crate::{Error, Network, Result, Token, wire};

/// The most bytes in a response. A page of 100 requests with long descriptions has about 8 MiB.
const MAX_BODY: u64 = 32 << 20;
/// The most bytes of a log that are read to find its end.
const MAX_LOG: u64 = 256 << 20;
/// The most bytes that are read of a response that reports an error.
const MAX_ERROR: u64 = 64 << 10;
const MAX_REDIRECTS: usize = 5;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const CALL_TIMEOUT: Duration = Duration::from_secs(60);

/// A response whose body has not been read.
type Open = ureq::http::Response<Body>;

/// Calls one API. A `path` begins with a slash, and is appended to the API's base URL.
pub(crate) struct Client {
    agent: Agent,
    api: String,
    origin: Origin,
    tokens: Option<Arc<dyn TokenSource>>,
    /// The token that was sent last, which a response could repeat.
    sent: Mutex<Option<Token>>,
    headers: &'static [(&'static str, &'static str)],
    timeout: Duration,
    has_page_numbers: bool,
    calls: AtomicU64,
    cache: Mutex<Cache>,
    pause: Mutex<Pause>,
}

impl Client {
    /// Creates a client that adds `headers`, such as `accept`, to each call.
    pub(crate) fn new(
        api: &str,
        tokens: Option<Arc<dyn TokenSource>>,
        headers: &'static [(&'static str, &'static str)],
        network: &Network,
    ) -> Result<Self> {
        let origin = Origin::of(api)?;
        let tls = TlsConfig::builder()
            .root_certs(network.roots(&origin)?)
            .unversioned_rustls_crypto_provider(Arc::new(crypto_provider()))
            .build();
        let config = Agent::config_builder()
            .tls_config(tls)
            .proxy(network.proxy(&origin)?)
            .http_status_as_error(false)
            .max_redirects(0)
            .timeout_connect(Some(CONNECT_TIMEOUT))
            .user_agent(concat!("git-quorum/", env!("CARGO_PKG_VERSION")))
            .build();
        Ok(Self {
            agent: resolver::agent(config),
            api: api.trim_end_matches('/').to_owned(),
            origin,
            tokens,
            sent: Mutex::default(),
            headers,
            timeout: CALL_TIMEOUT,
            has_page_numbers: false,
            calls: AtomicU64::new(0),
            cache: Mutex::default(),
            pause: Mutex::default(),
        })
    }

    /// Asks for pages by number instead of following links. The path of a list must have a query.
    ///
    /// Some of Gitea's lists have no links, and its links name the host in its own settings.
    pub(crate) fn with_page_numbers(mut self) -> Self {
        self.has_page_numbers = true;
        self
    }

    /// Returns how many HTTP requests have been sent.
    pub(crate) fn calls(&self) -> u64 {
        self.calls.load(Ordering::Relaxed)
    }

    /// Reads a resource. The call is conditional if an earlier response had an ETag.
    pub(crate) fn get(&self, path: &str) -> Result<Response> {
        self.get_url(&format!("{}{path}", self.api))
    }

    /// Reads the pages of a list one by one.
    pub(crate) fn pages(&self, path: &str) -> Pages<'_> {
        Pages::new(self, format!("{}{path}", self.api))
    }

    /// Reads all pages of a list whose pages are JSON arrays.
    pub(crate) fn get_all<T: DeserializeOwned>(&self, path: &str) -> Result<Vec<T>> {
        let mut items = Vec::new();
        for page in self.pages(path) {
            items.extend(page?.json::<Vec<T>>()?);
        }
        Ok(items)
    }

    /// Reads a text, and returns at most its last `limit` bytes.
    pub(crate) fn tail(&self, path: &str, limit: usize) -> Result<String> {
        let open = self.follow(&Method::GET, &format!("{}{path}", self.api), None, None)?;
        let mut body = self.successful(open)?.into_body();
        if body.content_length() > Some(MAX_LOG) {
            return Err(Error::TooLarge);
        }
        let mut reader = body.as_reader();
        let mut tail = Vec::new();
        let mut total = 0;
        loop {
            let count = reader.by_ref().take(64 << 10).read_to_end(&mut tail);
            match count.map_err(|error| self.unreachable(&error))? {
                0 => break,
                count => total += count as u64,
            }
            if total > MAX_LOG {
                return Err(Error::TooLarge);
            }
            // The margin keeps a token whole that the final cut would divide.
            tail.drain(..tail.len().saturating_sub(limit.saturating_add(4096)));
        }
        let mut text = self.redact(&String::from_utf8_lossy(&tail));
        let start = (text.len().saturating_sub(limit)..text.len())
            .find(|index| text.is_char_boundary(*index));
        Ok(text.split_off(start.unwrap_or(text.len())))
    }

    /// Sends a call that changes something, once.
    pub(crate) fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Response> {
        let open = self.follow(&method, &format!("{}{path}", self.api), body, None)?;
        self.read(self.successful(open)?)
    }

    fn get_url(&self, url: &str) -> Result<Response> {
        let cached = lock(&self.cache).get(url);
        let etag = cached.as_ref().and_then(|cached| cached.header("etag"));
        let open = self.follow(&Method::GET, url, None, etag)?;
        if open.status() == 304
            && let Some(cached) = cached
        {
            return Ok(cached.confirmed_by(open.headers()));
        }
        let response = self.read(self.successful(open)?)?;
        lock(&self.cache).put(url, &response);
        Ok(response)
    }

    /// Sends a call, and follows the redirects that are safe.
    fn follow(
        &self,
        method: &Method,
        url: &str,
        body: Option<&Value>,
        etag: Option<&str>,
    ) -> Result<Open> {
        let mut url = url.to_owned();
        for _ in 0..=MAX_REDIRECTS {
            let origin = self.permitted_origin(method, &url)?;
            let call = |token: Option<&Token>| self.call(method, &url, &origin, token, body, etag);
            let open = self.with_token(&origin, call)?;
            // After the other redirects, the forge may have carried out a write.
            let is_redirect = match open.status().as_u16() {
                301 | 307 | 308 => true,
                302 | 303 => method == Method::GET,
                _ => false,
            };
            if !is_redirect {
                return Ok(open);
            }
            let Some(location) = response::header(open.headers(), "location") else {
                return Err(Error::malformed("a redirect has no location"));
            };
            url = absolute(&origin, location);
        }
        Err(Error::malformed("there are too many redirects"))
    }

    /// Only a read may leave the forge, and a remote forge cannot point at this machine's loopback.
    fn permitted_origin(&self, method: &Method, url: &str) -> Result<Origin> {
        let Ok(origin) = Origin::of(url) else {
            return Err(Error::malformed("a link is not a valid https URL"));
        };
        let may_leave = method == Method::GET && origin.is_loopback() == self.origin.is_loopback();
        if origin != self.origin && !may_leave {
            let reason = format!("it redirects the call to another server, {origin}");
            return Err(Error::malformed(self.quote(&reason)));
        }
        Ok(origin)
    }

    /// Makes a call with the token, if it goes to the forge. A call that gets 401 has had no
    /// effect, so even a write can be repeated.
    fn with_token(
        &self,
        origin: &Origin,
        call: impl Fn(Option<&Token>) -> Result<Open>,
    ) -> Result<Open> {
        let tokens = match &self.tokens {
            Some(tokens) if *origin == self.origin => tokens,
            _ => return call(None),
        };
        tokens.with_token(
            |token| call(Some(token)),
            |outcome| matches!(outcome, Ok(open) if open.status() == 401),
        )?
    }

    /// Sends one HTTP request.
    fn call(
        &self,
        method: &Method,
        url: &str,
        origin: &Origin,
        token: Option<&Token>,
        body: Option<&Value>,
        etag: Option<&str>,
    ) -> Result<Open> {
        if let Some(seconds) = lock(&self.pause).seconds_left(Instant::now()) {
            return Err(Error::RateLimited { seconds });
        }
        let is_forge = *origin == self.origin;
        let mut request = ureq::http::Request::builder().method(method).uri(url);
        if is_forge {
            for (name, value) in self.headers {
                request = request.header(*name, *value);
            }
            if let Some(token) = token {
                *lock(&self.sent) = Some(token.clone());
                request = request.header("authorization", format!("Bearer {}", token.expose()));
            }
            if let Some(etag) = etag {
                request = request.header("if-none-match", etag);
            }
        }
        let open = if method == Method::GET {
            self.run(request.body(()))?
        } else {
            let text = body.map(wire::ascii_json).unwrap_or_default();
            let request = request.header("content-type", "application/json");
            self.run(request.body(text))?
        };
        if is_forge {
            lock(&self.pause).observe(open.status().as_u16(), open.headers(), Instant::now());
        }
        Ok(open)
    }

    fn run(
        &self,
        request: ureq::http::Result<ureq::http::Request<impl ureq::AsSendBody>>,
    ) -> Result<Open> {
        let request = request.map_err(|error| Error::invalid(self.quote(&error.to_string())))?;
        let config = self.agent.configure_request(request);
        let request = config.timeout_global(Some(self.timeout)).build();
        self.calls.fetch_add(1, Ordering::Relaxed);
        self.agent
            .run(request)
            .map_err(|error| self.unreachable(&error))
    }

    /// Turns a response that reports a failure into an error.
    fn successful(&self, mut open: Open) -> Result<Open> {
        let status = open.status().as_u16();
        if open.status().is_success() {
            return Ok(open);
        }
        let mut body = Vec::new();
        let mut reader = open.body_mut().as_reader().take(MAX_ERROR);
        let message = match reader.read_to_end(&mut body) {
            Ok(_) => self.quote(&response::message(&body)),
            Err(error) => self.quote(&error.to_string()),
        };
        if matches!(status, 403 | 429 | 503) {
            let mut pause = lock(&self.pause);
            let now = Instant::now();
            // GitHub reports some of its limits only in words.
            if status == 429 || message.to_lowercase().contains("rate limit") {
                pause.begin_unless_paused(now);
            }
            if let Some(seconds) = pause.seconds_left(now) {
                return Err(Error::RateLimited { seconds });
            }
        }
        Err(match status {
            401 => Error::Unauthorized,
            403 if response::is_barred_by_organization(open.headers(), &message) => {
                let reason = format!(
                    "the organization does not admit the token: {}",
                    message.trim_end_matches('.')
                );
                let link = response::sign_on_link(open.headers()).map(|link| self.quote(link));
                Error::not_admitted(reason, link)
            }
            403 => {
                // The header lists what the call needs, and not what the token lacks.
                let blames_token = message.to_lowercase().contains("not accessible");
                let permission = match response::accepted_permissions(open.headers()) {
                    Some(names) if blames_token => {
                        format!("{message} (needs {})", self.quote(names))
                    }
                    _ => message,
                };
                Error::Forbidden { permission }
            }
            404 | 410 => Error::NotFound,
            400..=499 => Error::Refused { status, message },
            500.. => Error::Server { status, message },
            _ => Error::malformed(format!(
                "the status is {status}. If the repository has moved, use its new URL"
            )),
        })
    }

    fn read(&self, open: Open) -> Result<Response> {
        let (head, body) = open.into_parts();
        if body.content_length() > Some(MAX_BODY) {
            return Err(Error::TooLarge);
        }
        let mut bytes = Vec::new();
        let mut reader = body.into_reader().take(MAX_BODY + 1);
        let count = reader.read_to_end(&mut bytes);
        if count.map_err(|error| self.unreachable(&error))? as u64 > MAX_BODY {
            return Err(Error::TooLarge);
        }
        Ok(Response::new(head.headers, bytes))
    }

    fn unreachable(&self, error: &dyn std::error::Error) -> Error {
        let reason = self.quote(&format!("{}: {error}", self.origin));
        Error::Unreachable { reason }
    }

    /// Makes untrusted text fit for an error: one short line without the token.
    pub(crate) fn quote(&self, text: &str) -> String {
        let redacted = self.redact(text).replace(char::is_control, " ");
        let words: Vec<&str> = redacted.split_whitespace().collect();
        words.join(" ").chars().take(400).collect()
    }

    fn redact(&self, text: &str) -> String {
        match &*lock(&self.sent) {
            Some(token) => token.redact(text),
            None => text.to_owned(),
        }
    }
}

pub(crate) fn crypto_provider() -> CryptoProvider {
    #[allow(deprecated, reason = "the other provider takes much longer to build")]
    rustls::crypto::ring::default_provider()
}

fn absolute(origin: &Origin, link: &str) -> String {
    if link.starts_with('/') && !link.starts_with("//") {
        format!("{origin}{link}")
    } else {
        link.to_owned()
    }
}

/// Caches, pauses and tokens are valid after any panic, so poison does not matter.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
