//! A request, whose body a handler reads only if it wants it.

use std::io::{self, Write};
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::time::Duration;

use hyper::body::{Body as _, Incoming};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, SemaphorePermit};

use super::Response;

/// How long a client may pause within a body. Git pauses while it compresses a large push.
const BODY_PAUSE: Duration = Duration::from_secs(60);

/// A request whose `Host` and `Origin` were accepted.
pub struct Request {
    pub(super) inner: hyper::Request<Incoming>,
    pub(super) runtime: Handle,
    /// The server's permits for requests that wait.
    pub(super) held: Arc<Semaphore>,
    /// Lives as long as the client waits for the response.
    pub(super) client: Weak<()>,
}

impl Request {
    /// Returns the permission to delay the response. `None` if too many requests wait already.
    pub(crate) fn permit_to_hold(&self) -> Option<SemaphorePermit<'_>> {
        self.held.try_acquire().ok()
    }

    /// Returns whether the client has hung up.
    pub(crate) fn is_abandoned(&self) -> bool {
        self.client.strong_count() == 0
    }

    pub fn method(&self) -> &str {
        self.inner.method().as_str()
    }

    /// Returns the path as it was sent, without the query. Nothing in it is decoded.
    pub fn path(&self) -> &str {
        self.inner.uri().path()
    }

    /// Returns the first segment of the path, and what follows its slash.
    pub fn split_path(&self) -> (&str, &str) {
        let path = self.path().strip_prefix('/').unwrap_or_default();
        path.split_once('/').unwrap_or((path, ""))
    }

    /// Returns the value of a parameter of the query, as it was sent.
    pub fn parameter(&self, name: &str) -> Option<&str> {
        let mut pairs = self.inner.uri().query()?.split('&');
        pairs.find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
    }

    /// Returns the value of a parameter of the query, without its escapes.
    pub fn decoded_parameter(&self, name: &str) -> Option<String> {
        let mut pairs = url::form_urlencoded::parse(self.inner.uri().query()?.as_bytes());
        pairs.find_map(|(key, value)| (key == name).then(|| value.into_owned()))
    }

    /// Returns a header. `None` if it is missing or not ASCII.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.inner.headers().get(name)?.to_str().ok()
    }

    /// Copies a body of at most `limit` bytes. The error is the refusal to send.
    pub fn copy_body(&mut self, limit: u64, to: &mut impl Write) -> Result<(), Response> {
        let too_large = || Response::text(413, format!("A request has at most {limit} bytes."));
        let failed = |error: io::Error| Response::text(500, error.to_string());
        let (body, mut length) = (self.inner.body_mut(), 0);
        if body.size_hint().lower() > limit {
            return Err(too_large());
        }
        loop {
            let next = std::future::poll_fn(|context| Pin::new(&mut *body).poll_frame(context));
            let in_time = async { tokio::time::timeout(BODY_PAUSE, next).await };
            let bytes = match self.runtime.block_on(in_time) {
                Ok(None) => return Ok(()),
                Ok(Some(Ok(frame))) => frame.into_data().unwrap_or_default(),
                Ok(Some(Err(_))) => return Err(Response::text(400, "The request is cut off.")),
                Err(_) => return Err(Response::text(408, "The request is too slow.")),
            };
            length += bytes.len() as u64;
            if length > limit {
                return Err(too_large());
            }
            to.write_all(&bytes).map_err(failed)?;
        }
    }
}
