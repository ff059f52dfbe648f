//! What people and the panel have added to a request, as plain data.

use std::collections::BTreeSet;

use git_quorum_core::id::Oid;
use git_quorum_forge::{Account, Answer, Labelling, Post, PostKind, Push, ReviewState, Thread};

use super::command::Command;
use super::marker::{Marker, Purpose};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Conversation {
    /// The id of the panel's account.
    pub own_account: String,
    /// The markers in the posts of the panel and of the other machines.
    pub markers: BTreeSet<Marker>,
    /// The panel's comment that stays current.
    pub summary: Option<Post>,
    /// Those of the other machines, the oldest first.
    pub peer_summaries: Vec<Post>,
    /// The links to the panel's summaries, and to those of panels that are not its machines.
    pub summary_links: BTreeSet<String>,
    pub threads: Vec<OwnThread>,
    /// Whether a rate limit hides which of them are resolved.
    pub lacks_thread_states: bool,
    /// The oldest first.
    pub commands: Vec<Command>,
    /// The reviews that stand, one for each account at most.
    pub reviews: Vec<PersonsReview>,
    /// The oldest first. They are read only if maintainers or automatic merges need them.
    pub pushes: Vec<Push>,
    /// Whether that record is incomplete, and will be read again soon.
    pub awaits_pushes: bool,
    /// Whether a program has opened the request, which anybody may have told to do so.
    pub is_opened_by_agent: bool,
    /// The event that added the label. `None` unless a writer added it.
    pub labelling: Option<Labelling>,
}

/// A thread that the panel has started.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct OwnThread {
    /// The id of one of its findings.
    pub finding: String,
    pub post: Post,
    /// `None` if the panel cannot resolve it.
    pub state: Option<Thread>,
}

/// An approval on the forge, or a request for changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PersonsReview {
    pub id: u64,
    pub author: Account,
    pub may_write: Answer,
    pub approves: bool,
    pub commit: Option<Oid>,
    /// Comparable with the time of a push.
    pub at: String,
}

impl PersonsReview {
    /// Returns each account's last verdict, unless that is dismissed. A mere comment ends none.
    pub(crate) fn standing(posts: &[Post]) -> Vec<Self> {
        let mut reviews: Vec<Self> = Vec::new();
        for post in posts {
            let PostKind::Review { state, commit } = &post.kind else {
                continue;
            };
            if *state != ReviewState::Commented {
                reviews.retain(|it| it.author.id != post.author.id);
            }
            if matches!(state, ReviewState::Approved | ReviewState::ChangesRequested) {
                reviews.push(Self {
                    id: post.id,
                    author: post.author.clone(),
                    may_write: Answer::Unknown,
                    approves: *state == ReviewState::Approved,
                    commit: commit.as_ref().and_then(|it| it.parse().ok()),
                    at: post.at.clone(),
                });
            }
        }
        reviews
    }
}

impl Conversation {
    /// Returns the panel's summary, or else the newest one of another machine.
    pub(crate) fn any_summary(&self) -> Option<&Post> {
        self.summary.as_ref().or(self.peer_summaries.last())
    }

    /// Returns whether people have done the same in both readings.
    pub(crate) fn has_acts_of(&self, other: &Self) -> bool {
        self.commands == other.commands
            && self.reviews == other.reviews
            && self.pushes == other.pushes
    }

    /// Returns a writer whose request for changes stands.
    pub(crate) fn objector(&self) -> Option<&Account> {
        let mut reviews = self.reviews.iter();
        let review = reviews.find(|it| !it.approves && it.may_write != Answer::No)?;
        Some(&review.author)
    }

    pub(crate) fn has_posted(&self, purpose: Purpose, key: impl ToString) -> bool {
        self.markers.contains(&purpose.marker(key))
    }

    pub(crate) fn has_refused(&self, command: &Command) -> bool {
        self.has_posted(Purpose::Refusal, command.key())
    }

    pub(crate) fn has_answered(&self, command: &Command) -> bool {
        self.has_posted(Purpose::Answer, command.key()) || self.has_refused(command)
    }
}
