//! What people have written on a request, and who has pushed to it. All text is untrusted.

use crate::{Account, Error};

/// Anything that somebody has written on a request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Post {
    /// The id. It is unique among the posts of one [`PostKind`], and a later one is greater.
    pub id: u64,
    /// Where on the page it is.
    pub kind: PostKind,
    /// Who wrote it.
    pub author: Account,
    /// The text, as Markdown.
    pub body: String,
    /// The link to it.
    pub url: String,
    /// When it was submitted, comparable with [`Push::at`]. A later time sorts later.
    pub at: String,
    /// Whether its times suggest an edit. Only [`Forge::is_edited`](crate::Forge::is_edited) knows.
    pub may_be_edited: bool,
    /// Its id in GitHub's GraphQL API. Empty on Gitea.
    pub(crate) node_id: String,
}

impl Post {
    /// Dates a comment that was written in a draft by the submission of its review.
    pub(crate) fn not_before(mut self, submission: &str) -> Self {
        self.at = self.at.max(submission.to_owned());
        self
    }
}

pub(crate) fn oldest_first(mut posts: Vec<Post>) -> Vec<Post> {
    posts.sort_by(|a, b| a.at.cmp(&b.at).then(a.id.cmp(&b.id)));
    posts
}

pub(crate) fn review_is_not_editable() -> Error {
    Error::invalid("only a comment can be edited, and this post is a review")
}

/// Where a post is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum PostKind {
    /// A plain comment in the conversation.
    #[default]
    Comment,
    /// A submitted review, without its comments at lines.
    Review {
        /// What it says about merging.
        state: ReviewState,
        /// The reviewed head. `None` if the forge has lost it. GitHub can change it after a rebase.
        commit: Option<String>,
    },
    /// A comment at a line, or a reply to one.
    AtLine,
}

/// What a review says about merging.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ReviewState {
    /// It neither approves nor objects.
    Commented,
    /// It approves.
    Approved,
    /// It requests changes.
    ChangesRequested,
    /// It approved or objected, and somebody has dismissed it. Gitea also does that itself when
    /// the same person approves or objects again.
    Dismissed,
}

/// The comments at one line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Thread {
    /// The argument for [`Forge::resolve_thread`](crate::Forge::resolve_thread).
    pub id: String,
    /// The [`Post::id`] of its first comment.
    pub first_post: u64,
    /// Whether it is marked as resolved.
    pub is_resolved: bool,
}

/// A move of a request's branch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Push {
    /// Who pushed. `None` if the forge does not tell.
    pub by: Option<Account>,
    /// The commit at which it left the branch.
    pub head: String,
    /// When, comparable with [`Post::at`].
    pub at: String,
}

/// Who merged a request, and when. A field is `None` if the request is not merged, or if the forge
/// does not tell.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct MergeEvent {
    /// Who merged it.
    pub by: Option<Account>,
    /// When, comparable with [`Post::at`].
    pub at: Option<String>,
}
