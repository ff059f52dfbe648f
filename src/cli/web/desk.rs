//! Takes a reviewer's drafts from her browser, and passes the finished ones to her terminal.
//!
//! A program with the token looks like her browser. So a request can only make the terminal ask, and
//! the terminal gets its own copy of the drafts, which no later request changes.

use std::sync::Mutex;
use std::sync::mpsc::{Sender, channel};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_panel::http::{Request, Response};
use git_quorum_team::changes::reviewing::pending_review::takes_verdict;
use git_quorum_team::{Result, Session};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::draft::{Draft, Edit};
use super::drafts::Drafts;

/// The size of the largest edit, in bytes.
const EDIT_BYTES: u64 = 1 << 20;

pub(crate) struct Desk {
    pub member: MemberName,
    /// Whether the command goes on when nothing waits any more.
    pub stays_open: bool,
    pub drafts: Drafts,
    /// Locked while the terminal asks.
    terminal: Mutex<Sender<Submission>>,
}

/// All unsigned items, as they were when the page asked for signatures.
pub(crate) struct Submission {
    pub edits: Vec<Edit>,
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
            drafts,
            terminal: Mutex::new(terminal),
        }
    }

    // A page also opens if the file cannot be read. Its first attempt to save then says why.

    pub(crate) fn draft(&self, session: &Session, change: EntryId) -> Option<Draft> {
        let mut edits = self.unsigned().ok()?;
        edits.retain(|edit| edit.belongs_to(&session.loaded.tally, change));
        (!edits.is_empty()).then_some(Draft { edits })
    }

    /// Returns the edits on the pages of these changes, also those that delete an item.
    pub(crate) fn edits_for(&self, changes: &[EntryId]) -> Vec<Edit> {
        let mut edits = self.drafts.edits().unwrap_or_default();
        edits.retain(|it| changes.contains(&it.change));
        edits
    }

    pub(crate) fn read_files(&self) -> Vec<Digest> {
        self.drafts.read_files().unwrap_or_default()
    }

    /// Returns the changes whose drafts have a verdict that can be signed.
    pub(crate) fn finished_drafts(&self, session: &Session) -> Vec<EntryId> {
        let mut edits = self.unsigned().unwrap_or_default();
        edits.retain(|edit| edit.choice().is_some() && !self.has_lapsed(session, edit));
        Vec::from_iter(edits.iter().map(|edit| edit.change))
    }

    /// Returns whether an item is a verdict on a change that takes none any more.
    pub(crate) fn has_lapsed(&self, session: &Session, edit: &Edit) -> bool {
        let is_taken = || takes_verdict(session, &session.view(edit.change)?, &self.member);
        edit.choice().is_some() && !is_taken().unwrap_or(true)
    }

    fn unsigned(&self) -> Result<Vec<Edit>> {
        let mut edits = self.drafts.edits()?;
        edits.retain(|it| it.content.is_some());
        Ok(edits)
    }

    /// Answers a POST request. `path` is what follows the address of the desk.
    pub(crate) fn respond(&self, path: &str, request: &mut Request) -> Response {
        let done = match path {
            "save" => parsed(request).and_then(|edit| saved(self.drafts.apply([edit]))),
            "load" => parsed(request).map(|changes: Vec<_>| json(&self.edits_for(&changes))),
            "read" => {
                parsed(request).and_then(|(file, is_read)| saved(self.drafts.mark(file, is_read)))
            }
            "sign" => self.submit(),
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
        let edits = self
            .unsigned()
            .map_err(|error| Response::text(500, error.message))?;
        if edits.iter().all(|it| it.choice().is_none()) {
            return Err(Response::text(409, "Choose a verdict first."));
        }
        let ended = || Response::text(503, "The command in your terminal has ended.");
        let (reply, outcome) = channel();
        terminal
            .send(Submission { edits, reply })
            .map_err(|_| ended())?;
        let outcome = outcome.recv().map_err(|_| ended())?;
        Ok(json(&outcome))
    }
}

fn json(value: &impl Serialize) -> Response {
    Response::new(
        200,
        "application/json",
        serde_json::json!(value).to_string(),
    )
}

/// Parses the JSON in the body of a request.
fn parsed<T: DeserializeOwned>(request: &mut Request) -> std::result::Result<T, Response> {
    let mut body = Vec::new();
    request.copy_body(EDIT_BYTES, &mut body)?;
    serde_json::from_slice(&body).map_err(|_| Response::text(400, "The request is malformed."))
}

fn saved(result: Result<()>) -> std::result::Result<Response, Response> {
    match result {
        Ok(()) => Ok(Response::text(200, "Saved.")),
        Err(error) => Err(Response::text(500, error.message)),
    }
}
