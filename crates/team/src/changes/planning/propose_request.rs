//! What a caller asks of `propose`.

use crate::Code;
use crate::error::{Error, Result};
use git_quorum_core::ledger;
use git_quorum_repository::store::AppendError;

/// What to propose.
#[derive(Debug, Clone)]
pub struct Propose {
    /// The protected ref, as a full name or as a branch. `None` means the protected branch that the
    /// commit belongs to, or the only protected ref.
    pub onto: Option<String>,
    /// What becomes of the ref.
    pub target: Target,
    /// The member's own proposal that the new one replaces: its id, or its first digits. It is
    /// withdrawn in the same entry, and the new proposal takes over what the request leaves out.
    /// Unless the old one rewrites history, [`Target::Commit`] then acts as [`Target::Merge`].
    pub replaces: Option<String>,
    /// A title for reviewers: one line, at most 200 bytes. Only a replacement may leave it out.
    pub title: Option<String>,
    /// A description for reviewers, at most 16384 bytes. `None` means that of the replaced
    /// proposal, or none.
    pub text: Option<String>,
    /// Questions whose decided answers the proposal rests on: short names, or first digits of ids.
    pub because: Vec<String>,
    /// Whether the proposal accepts that the ref was moved without a decision.
    pub ratify: bool,
    /// Whether the proposer approves the proposal at once.
    pub approve: bool,
    /// Whether to propose the commits as they are, and at once. They do not become one commit, and
    /// do not wait for an open proposal that they are built on.
    pub keep_commits: bool,
    /// Whether the one commit may also replace merged history, such as that of an upstream project.
    pub squashes: bool,
    /// Whether to upload commits that add a credential of a known format.
    pub allows_credentials: bool,
    /// Whether the proposer approves with an override.
    pub overrides: bool,
    /// The reason for that override. `None` means the description, or the title.
    pub reason: Option<String>,
    /// Whether to propose a link that leaves the repository, or a submodule that other clones cannot
    /// fetch. A panel then leaves the change to the owner. Only a clone of `start` refuses these.
    pub asks_owner: bool,
    /// Whether to propose the commits of changes that were withdrawn, replaced or dropped by a
    /// rewrite, if the commit is built on them.
    pub revives: bool,
    /// Whether a commit that conflicts with the ref joins the conflict queue, instead of failing.
    pub joins_queue: bool,
    /// Whether [`Target::Commit`] is merged with a branch that has moved, where that loses nothing.
    pub merges_if_moved: bool,
    /// Whether the commits at the top of the branch are a new change, whatever they are like.
    pub is_new: bool,
}

impl Propose {
    /// Returns the reason for an override. `None` means the title.
    pub fn reason_of_override(&self) -> Option<&str> {
        self.reason.as_deref().or(self.text.as_deref())
    }

    /// Returns a request that proposes a commit for its protected branch, and approves it. `commit`
    /// is any revision that Git understands.
    ///
    /// ```
    /// # use git_quorum_team::changes::proposing::propose::Propose;
    /// let backport = Propose {
    ///     onto: Some("release".to_owned()),
    ///     ..Propose::new("HEAD", "Fix the rounding")
    /// };
    /// assert!(backport.approve);
    /// ```
    pub fn new(commit: impl Into<String>, title: impl Into<String>) -> Self {
        Self {
            onto: None,
            target: Target::Commit(commit.into()),
            replaces: None,
            title: Some(title.into()),
            text: None,
            because: Vec::new(),
            ratify: false,
            approve: true,
            keep_commits: false,
            squashes: false,
            allows_credentials: false,
            overrides: false,
            reason: None,
            asks_owner: false,
            revives: false,
            joins_queue: false,
            merges_if_moved: false,
            is_new: false,
        }
    }
}

/// What becomes of a ref.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    /// It moves to this commit, which must contain the value that the ref will have. If that value
    /// is not on the commit's first-parent line, a branch moves to a merge with the same files.
    /// Under linear history, a branch moves to one commit with the same change on top of that value.
    Commit(String),
    /// It moves to this commit, after merging the value that the ref will have. A conflict is an
    /// error.
    Merge(String),
    /// It moves to this commit, whatever that contains.
    Rewrite(String),
    /// It is deleted.
    Delete,
}

/// Refuses a title of blanks: reviewers would see an empty line.
pub(crate) fn check_title(title: &str) -> Result<()> {
    if title.trim().is_empty() {
        let message = "The title is empty, so reviewers could not tell what is proposed.";
        let next = "say in a line what changes: -m TITLE";
        return Err(Error::new(Code::BadInput, message).hint(next));
    }
    Ok(())
}

/// Refuses words that the ledger would refuse, before anything is uploaded or waits to be signed.
pub fn check_words(title: &str, text: &str) -> Result<()> {
    check_title(title)?;
    Ok(ledger::check_words(title, text).map_err(AppendError::Entry)?)
}
