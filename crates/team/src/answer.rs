//! What an action returns: a view, a positive or negative outcome, notes, and the next step.

use crate::code::{Code, Exit};
use crate::note::Note;
use git_quorum_repository::hint::Hint;

/// What an action found or did.
#[derive(Debug, Clone)]
pub struct Answer<V> {
    /// The result, as plain data.
    pub view: V,
    /// Whether the result is positive.
    pub outcome: Outcome,
    /// What is left to do. `None` if nothing is.
    pub next: Option<Hint>,
    /// What the caller should know beside the result.
    pub notes: Vec<Note>,
}

/// Whether an action did what was asked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// The action did what was asked.
    Yes,
    /// The result is negative, for this reason. The view says what was found.
    No(Code),
}

impl Outcome {
    /// The exit status of a command with this outcome.
    pub fn exit(self) -> Exit {
        match self {
            Outcome::Yes => Exit::Done,
            Outcome::No(code) => code.exit(),
        }
    }
}

impl<V> Answer<V> {
    /// A positive result that leaves nothing to do.
    pub fn yes(view: V) -> Self {
        Self {
            view,
            outcome: Outcome::Yes,
            next: None,
            notes: Vec::new(),
        }
    }

    /// A negative result.
    pub fn no(code: Code, view: V) -> Self {
        Self {
            outcome: Outcome::No(code),
            ..Self::yes(view)
        }
    }

    /// The same result with a next step.
    pub fn next(self, next: impl Into<Option<Hint>>) -> Self {
        Self {
            next: next.into(),
            ..self
        }
    }

    /// The same result with more notes.
    pub fn notes(mut self, notes: impl IntoIterator<Item = Note>) -> Self {
        self.notes.extend(notes);
        self
    }

    /// The same answer with another view.
    pub fn map<W>(self, convert: impl FnOnce(V) -> W) -> Answer<W> {
        Answer {
            view: convert(self.view),
            outcome: self.outcome,
            next: self.next,
            notes: self.notes,
        }
    }
}
