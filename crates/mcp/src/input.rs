//! The standard input of the server. Reports when the client closes it.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, ReadBuf, Stdin};
use tokio::sync::watch;

pub(crate) struct Input {
    stdin: Stdin,
    is_closed: watch::Sender<bool>,
}

/// Waits for the end of an [`Input`].
#[derive(Clone)]
pub(crate) struct InputEnd(watch::Receiver<bool>);

impl Input {
    pub(crate) fn open() -> (Self, InputEnd) {
        let (is_closed, receiver) = watch::channel(false);
        let stdin = tokio::io::stdin();
        (Self { stdin, is_closed }, InputEnd(receiver))
    }
}

impl InputEnd {
    pub(crate) async fn reached(mut self) {
        // An error means that the input was dropped, which ends it too.
        let _ = self.0.wait_for(|is_closed| *is_closed).await;
    }
}

impl AsyncRead for Input {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let free = buffer.remaining();
        let outcome = ready!(Pin::new(&mut self.stdin).poll_read(context, buffer));
        if free > 0 && buffer.remaining() == free {
            self.is_closed.send_replace(true);
        }
        Poll::Ready(outcome)
    }
}
