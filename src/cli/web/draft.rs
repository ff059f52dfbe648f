//! An unsigned review, and the edits of which it is made.
//!
//! Each remark, reply, summary and verdict is an item with an id of its own. Of two edits of an item
//! the later one wins, in the browser as in the program. So an edit may arrive twice or late, and no
//! tab can erase what another one has written.

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::discussion::remark::Remark;
use git_quorum_team::changes::reviewing::pending_review::continues;
use serde::{Deserialize, Serialize};

/// The state of one item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Edit {
    pub id: String,
    /// Grows with each edit of the item.
    pub time: u64,
    /// The first version of the change on whose page she has begun it.
    pub change: EntryId,
    /// The proposal that it is about. It is signed for exactly that one.
    pub version: EntryId,
    /// `None` once the item is deleted or signed.
    pub content: Option<Content>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
pub(crate) enum Content {
    Verdict {
        choice: Choice,
        /// What the page has folded or hidden, in words.
        #[serde(default)]
        hidden: String,
        /// The design decisions that the page has shown with the change.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        decisions: Vec<EntryId>,
    },
    Summary {
        words: String,
    },
    Remark {
        #[serde(flatten)]
        remark: Remark,
        /// Its first line as the page has shown it. The page finds it by that in a later version.
        #[serde(default)]
        source: String,
    },
    Reply {
        thread: String,
        words: String,
        is_done: bool,
    },
    /// She does not want a model to report this finding.
    Dismissal {
        finding: String,
        words: String,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Choice {
    Approve,
    Reject,
    Close,
    Comment,
}

/// The items of one review.
pub(crate) struct Draft {
    pub edits: Vec<Edit>,
}

impl Choice {
    pub(crate) fn verdict(self) -> Option<Verdict> {
        match self {
            Self::Approve => Some(Verdict::Approve),
            Self::Reject | Self::Close => Some(Verdict::Reject),
            Self::Comment => None,
        }
    }

    pub(crate) fn verb(self) -> &'static str {
        match self {
            Self::Approve => "Approve",
            Self::Reject => "Reject",
            Self::Close => "Close",
            Self::Comment => "Comment on",
        }
    }
}

impl Edit {
    /// Returns whether the item belongs to the review of a change. Her words follow a revision, and her
    /// verdict does not.
    pub(crate) fn belongs_to(&self, tally: &Tally, change: EntryId) -> bool {
        match self.choice() {
            Some(_) => self.change == change,
            None => continues(tally, change, self.change),
        }
    }

    /// Returns `None` unless the item is a verdict.
    pub(crate) fn choice(&self) -> Option<Choice> {
        match self.content {
            Some(Content::Verdict { choice, .. }) => Some(choice),
            _ => None,
        }
    }

    /// Returns the edit that deletes this state of the item, and no later one.
    pub(crate) fn deletion(&self) -> Self {
        Self {
            time: self.time.saturating_add(1),
            content: None,
            ..self.clone()
        }
    }
}

impl Draft {
    /// Describes it in a list of changes.
    pub(crate) fn in_short(&self) -> String {
        let contents = self.edits.iter().filter_map(|it| it.content.as_ref());
        let count =
            contents.filter(|it| matches!(it, Content::Remark { .. } | Content::Reply { .. }));
        let remarks = counted(count.count(), "remark");
        match self.edits.iter().find_map(Edit::choice) {
            Some(choice) => format!("Not signed: {} it, {remarks}", choice.verb().to_lowercase()),
            None => format!("Draft with {remarks}"),
        }
    }
}
