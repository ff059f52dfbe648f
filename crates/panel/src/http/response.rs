//! A response, whole or as a stream, with the headers that keep its content harmless.

use std::convert::Infallible;
use std::io::{self, Write};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use hyper::StatusCode;
use hyper::body::{Frame, SizeHint};
use hyper::header::{CONNECTION, CONTENT_TYPE, HeaderValue, LOCATION};
use tokio::runtime::Handle;
use tokio::sync::mpsc::{Receiver, Sender, channel};

/// How long a client may leave a stream unread.
const READ_PAUSE: Duration = Duration::from_secs(60);

/// The headers of every response. A page loads only this server's files, and its address, which
/// holds a token, goes nowhere.
const HEADERS: [(&str, &str); 5] = [
    (
        "content-security-policy",
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
         connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    ),
    ("cache-control", "no-store"),
    ("cross-origin-resource-policy", "same-origin"),
    ("referrer-policy", "no-referrer"),
    ("x-content-type-options", "nosniff"),
];

type Producer = Box<dyn FnOnce(&mut dyn Write) + Send>;

/// What a handler returns.
pub struct Response {
    status: u16,
    content_type: &'static str,
    content: Content,
    location: Option<HeaderValue>,
}

enum Content {
    Whole(Bytes),
    Stream(Producer),
}

impl Response {
    pub fn new(status: u16, content_type: &'static str, bytes: impl Into<Bytes>) -> Self {
        Self {
            status,
            content_type,
            content: Content::Whole(bytes.into()),
            location: None,
        }
    }

    /// Returns a line of plain text.
    pub fn text(status: u16, line: impl Into<String>) -> Self {
        Self::new(status, "text/plain; charset=utf-8", line.into() + "\n")
    }

    /// Sends the browser on to a path of this server.
    pub fn redirect(path: &str) -> Self {
        let Ok(location) = HeaderValue::from_str(path) else {
            return Self::text(500, "The path of the page cannot be sent.");
        };
        Self {
            location: Some(location),
            ..Self::text(303, "The page has another address.")
        }
    }

    /// Sends each write of `produce` at once. A write fails when the client or the server has gone.
    pub fn stream(
        content_type: &'static str,
        produce: impl FnOnce(&mut dyn Write) + Send + 'static,
    ) -> Self {
        Self {
            status: 200,
            content_type,
            content: Content::Stream(Box::new(produce)),
            location: None,
        }
    }

    pub(super) fn is_refusal(&self) -> bool {
        self.status >= 400
    }

    pub(super) fn into_hyper(self, runtime: Handle) -> hyper::Response<Body> {
        let is_refusal = self.is_refusal();
        let mut response = hyper::Response::new(match self.content {
            Content::Whole(bytes) => Body::Whole(Some(bytes)),
            Content::Stream(produce) => {
                let (sender, receiver) = channel(4);
                let spawner = runtime.clone();
                spawner.spawn_blocking(move || produce(&mut Sink { sender, runtime }));
                Body::Stream(receiver)
            }
        });
        *response.status_mut() =
            StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(self.content_type));
        for (name, value) in HEADERS {
            headers.insert(name, HeaderValue::from_static(value));
        }
        if let Some(location) = self.location {
            headers.insert(LOCATION, location);
        }
        if is_refusal {
            headers.insert(CONNECTION, HeaderValue::from_static("close"));
        }
        response
    }
}

struct Sink {
    sender: Sender<Bytes>,
    runtime: Handle,
}

impl Write for Sink {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // After the server's end its timers are gone too.
        if self.sender.is_closed() {
            return Err(io::ErrorKind::BrokenPipe.into());
        }
        let piece = Bytes::copy_from_slice(bytes);
        match self
            .runtime
            .block_on(self.sender.send_timeout(piece, READ_PAUSE))
        {
            Ok(()) => Ok(bytes.len()),
            Err(_) => Err(io::ErrorKind::BrokenPipe.into()),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

pub(super) enum Body {
    Whole(Option<Bytes>),
    Stream(Receiver<Bytes>),
}

impl hyper::body::Body for Body {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let next = match self.get_mut() {
            Self::Whole(bytes) => Poll::Ready(bytes.take()),
            Self::Stream(receiver) => receiver.poll_recv(context),
        };
        next.map(|piece| piece.map(|bytes| Ok(Frame::data(bytes))))
    }

    fn size_hint(&self) -> SizeHint {
        match self {
            Self::Whole(bytes) => SizeHint::with_exact(bytes.as_ref().map_or(0, Bytes::len) as u64),
            Self::Stream(_) => SizeHint::default(),
        }
    }
}
