//! An address that opens a page only once.
//!
//! Every program on the machine can read the arguments of a browser. So a browser is started with a
//! ticket, and learns the page's own address from the response.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use git_quorum_panel::http::{Response, Token};
use git_quorum_team::Result;

/// How long a browser may take to start. One that hangs must not keep a valid ticket on display.
const LIFETIME: Duration = Duration::from_secs(120);

const USED: &str = "This address works only once, and only for two minutes. Open the address that \
    git-quorum has printed in your terminal. If your browser has only just started, another program \
    may have used it: then press Ctrl-C there, and run the command again.";

pub(crate) struct Ticket {
    token: Token,
    issued: Instant,
    /// The path of the page. `None` once it was handed out.
    target: Mutex<Option<String>>,
}

impl Ticket {
    pub(crate) fn new(target: String) -> Result<Self> {
        Ok(Self {
            token: Token::random()?,
            issued: Instant::now(),
            target: Mutex::new(Some(target)),
        })
    }

    pub(crate) fn url(&self, port: u16) -> String {
        self.token.url(port)
    }

    /// Answers a request that shows this ticket. Returns `None` for all others.
    pub(super) fn redeem(&self, shown: &str) -> Option<Response> {
        if !self.token.matches(shown) {
            return None;
        }
        let mut target = self.target.lock().unwrap_or_else(PoisonError::into_inner);
        Some(match target.take() {
            Some(path) if self.issued.elapsed() < LIFETIME => Response::redirect(&path),
            _ => Response::text(403, USED),
        })
    }
}
