//! Takes a reviewer's drafts from her browser, and passes the finished ones to her terminal.
//!
//! A program with the token looks like her browser. So a request can only make the terminal ask, and
//! the terminal gets its own copy of the drafts, which no later request changes.

use std::collections::BTreeMap;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Mutex, MutexGuard, PoisonError};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_panel::http::{Request, Response};
use git_quorum_team::Result;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::drafts::{Draft, Drafts};

/// The size of the largest draft, in bytes.
const DRAFT_BYTES: u64 = 1 << 20;

pub(crate) struct Desk {
    pub member: MemberName,
    /// Whether the command goes on when nothing waits any more.
    pub stays_open: bool,
    drafts: Mutex<Drafts>,
    /// Locked while the terminal asks.
    terminal: Mutex<Sender<Submission>>,
}

/// Finished drafts, as they were when the page asked for their signatures.
pub(crate) struct Submission {
    pub drafts: BTreeMap<EntryId, Draft>,
    pub reply: Sender<Outcome>,
}

/// What came of a submission.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Outcome {
    /// The changes whose reviews were signed.
    pub signed: Vec<EntryId>,
    pub message: String,
    /// What she can tell agents that have stopped.
    pub handovers: Vec<Handover>,
    /// Whether the command ends now.
    pub is_last: bool,
}

/// A line for the author of a rejected change.
#[derive(Debug, Serialize)]
pub(crate) struct Handover {
    /// Says who should get the line, and where that member works.
    pub whom: String,
    pub line: String,
}

impl Desk {
    pub(crate) fn new(
        member: MemberName,
        stays_open: bool,
        drafts: Drafts,
        terminal: Sender<Submission>,
    ) -> Self {
        Self {
            member,
            stays_open,
            drafts: Mutex::new(drafts),
            terminal: Mutex::new(terminal),
        }
    }

    pub(crate) fn drafts(&self) -> MutexGuard<'_, Drafts> {
        self.drafts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    // A page also opens if the file cannot be read. Its first attempt to save then says why.

    pub(crate) fn draft(&self, change: EntryId) -> Option<Draft> {
        self.drafts().all().ok()?.remove(&change)
    }

    pub(crate) fn read_files(&self) -> Vec<Digest> {
        self.drafts().read_files().unwrap_or_default()
    }

    /// Returns the changes whose drafts have a verdict.
    pub(crate) fn finished_drafts(&self) -> Vec<EntryId> {
        Vec::from_iter(self.finished().unwrap_or_default().into_keys())
    }

    fn finished(&self) -> Result<BTreeMap<EntryId, Draft>> {
        let mut drafts = self.drafts().all()?;
        drafts.retain(|_, draft| draft.choice.is_some());
        Ok(drafts)
    }

    /// Answers a POST request. `path` is what follows the address of the desk.
    pub(crate) fn respond(&self, path: &str, request: &mut Request) -> Response {
        let done = match path.split_once('/') {
            Some(("draft", change)) => parsed(change, request)
                .and_then(|(change, draft)| saved(self.drafts().save(change, draft))),
            Some(("read", file)) => parsed(file, request)
                .and_then(|(file, is_read)| saved(self.drafts().mark(file, is_read))),
            None if path == "sign" => self.submit(),
            _ => Err(Response::text(404, "There is no such address.")),
        };
        done.unwrap_or_else(|refusal| refusal)
    }

    /// Waits until she has answered in her terminal.
    fn submit(&self) -> std::result::Result<Response, Response> {
        let Ok(terminal) = self.terminal.try_lock() else {
            return Err(Response::text(
                409,
                "Your terminal is asking already. Answer it first.",
            ));
        };
        let drafts = self
            .finished()
            .map_err(|error| Response::text(500, error.message))?;
        if drafts.is_empty() {
            return Err(Response::text(409, "Choose a verdict first."));
        }
        let ended = || Response::text(503, "The command in your terminal has ended.");
        let (reply, outcome) = channel();
        terminal
            .send(Submission { drafts, reply })
            .map_err(|_| ended())?;
        let outcome = outcome.recv().map_err(|_| ended())?;
        Ok(Response::new(
            200,
            "application/json",
            serde_json::json!(outcome).to_string(),
        ))
    }
}

/// Parses the id in an address, and the JSON in the body of its request.
fn parsed<K: std::str::FromStr, V: DeserializeOwned>(
    id: &str,
    request: &mut Request,
) -> std::result::Result<(K, V), Response> {
    let mut body = Vec::new();
    request.copy_body(DRAFT_BYTES, &mut body)?;
    match (id.parse(), serde_json::from_slice(&body)) {
        (Ok(id), Ok(value)) => Ok((id, value)),
        _ => Err(Response::text(400, "The request is malformed.")),
    }
}

fn saved(result: Result<()>) -> std::result::Result<Response, Response> {
    match result {
        Ok(()) => Ok(Response::text(200, "Saved.")),
        Err(error) => Err(Response::text(500, error.message)),
    }
}
