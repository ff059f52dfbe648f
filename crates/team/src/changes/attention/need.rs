//! One thing that needs the owner.

use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::hint::Hint;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::forge::request::RequestView;

/// Something that the owner has to do or to know.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Need {
    /// What it is about.
    pub kind: NeedKind,
    /// The change. Absent if it is about something else.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub change_id: Option<EntryId>,
    /// The pull request of the change. Absent if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<RequestView>,
    /// The title of the change, or the name of what else it is about.
    pub title: String,
    /// Why it needs the owner, in one line.
    pub reason: String,
    /// Lines to read first: findings, the changes to a charter, or the end of a log.
    pub details: Vec<String>,
    /// What settles it, and then the other choices.
    #[serde(skip)]
    pub hints: Vec<Hint>,
    /// Whether the commands would mislead without the words of their hints.
    #[serde(skip)]
    pub shows_words: bool,
}

/// A kind of need. The most urgent one comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum NeedKind {
    /// `start --again` has replaced the ledger within the last week.
    Takeover,
    /// The service cannot run the panel.
    Stopped,
    /// The panel runs, and a part of its work fails.
    Failure,
    /// A check fails on the main branch.
    RedMain,
    /// A branch that a forge merges has commits that nobody cleared, or was rewritten.
    Gaps,
    /// A reviewer has no login.
    Login,
    /// The daily budget of reviews holds changes up.
    Budget,
    /// Somebody proposes another charter.
    Charter,
    /// A change touches the owner's paths, or revises one that she has rejected.
    Approve,
    /// No program takes a change further.
    Override,
    /// A check has no result on a change, or its author disputes the failure.
    Waive,
    /// The party that has the turn on a change cannot act, such as an agent that has ended.
    Unblock,
    /// The forge lacks what has landed.
    Mirror,
    /// Commits reached the forge another way, and a change merges them.
    Merge,
    /// An agent has replaced a design decision.
    Replaced,
    /// A reviewer has no quota, or cannot start.
    Unavailable,
    /// The owner has set one reviewer's objection aside on several changes.
    LoneObjector,
    /// A reviewer is paused.
    Paused,
    /// The limit on parallel reviews holds changes up.
    Busy,
}

impl Need {
    /// Returns whether it needs no decision. Such a notice can be dismissed.
    pub fn is_notice(&self) -> bool {
        matches!(
            self.kind,
            NeedKind::Merge
                | NeedKind::Replaced
                | NeedKind::LoneObjector
                | NeedKind::Paused
                | NeedKind::Busy
        )
    }

    /// Returns a digest of what it is about.
    pub fn subject(&self) -> Digest {
        Digest::of(format!("{:?} {} {:?}", self.kind, self.title, self.change_id).as_bytes())
    }

    /// Returns a need that is about no change. Further lines of `text` are its details.
    pub fn of(kind: NeedKind, title: &str, text: &str, hints: Vec<Hint>) -> Self {
        let mut lines = text.lines().map(str::to_owned);
        Self {
            kind,
            change_id: None,
            request: None,
            title: title.to_owned(),
            reason: lines.next().unwrap_or_default(),
            details: lines.collect(),
            hints,
            shows_words: false,
        }
    }

    /// Returns a need that one hint settles, whose words are shown too.
    pub fn with_hint(kind: NeedKind, title: &str, text: &str, hint: Hint) -> Self {
        Self {
            shows_words: true,
            ..Self::of(kind, title, text, vec![hint])
        }
    }
}
