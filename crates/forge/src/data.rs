//! What a forge reports and accepts, as plain data.
//!
//! Commit ids have 40 or 64 lowercase hexadecimal digits. All other text is untrusted.

use serde::{Deserialize, Serialize};

use crate::Account;

/// An answer that a forge may withhold.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// The forge confirms it.
    Yes,
    /// The forge denies it.
    No,
    /// The forge does not tell, or not to this token.
    #[default]
    Unknown,
}

impl From<bool> for Answer {
    fn from(is_yes: bool) -> Self {
        if is_yes { Self::Yes } else { Self::No }
    }
}

/// How a forge merges a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MergeMethod {
    /// One new commit with one parent.
    Squash,
    /// A merge commit.
    Merge,
    /// A copy of each commit.
    Rebase,
    /// A copy of each commit, and then a merge commit. Only on Gitea.
    RebaseMerge,
    /// The head itself. Only on Gitea.
    FastForward,
}

/// The settings of a repository.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Repository {
    /// The page for people.
    pub url: String,
    /// The name of the default branch, without `refs/heads/`.
    pub default_branch: String,
    /// The allowed methods, with the preferred one first.
    pub merge_methods: Vec<MergeMethod>,
    /// Whether `merge_methods` has [`MergeMethod::FastForward`].
    pub allows_fast_forward: bool,
    /// Whether the token's account may push.
    pub may_push: bool,
}

/// What the forge demands before a branch moves.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rules {
    /// Whether direct pushes are refused.
    pub requires_requests: Answer,
    /// The statuses that must succeed. Gitea allows patterns. `None` if the token may not read them.
    pub required_statuses: Option<Vec<String>>,
    /// Whether a head must contain the branch.
    pub requires_up_to_date: Answer,
    /// Whether merges go through the forge's merge queue.
    pub has_merge_queue: Answer,
}

/// Whether a request is open, and how it ended.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RequestState {
    /// Neither closed nor merged.
    #[default]
    Open,
    /// Closed without a merge.
    Closed,
    /// Merged.
    Merged {
        /// The commit at which the merge left the target branch.
        commit: String,
    },
}

/// A pull request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// The number within the repository.
    pub number: u64,
    /// The page for people.
    pub url: String,
    /// The title.
    pub title: String,
    /// The description, which may be empty.
    pub body: String,
    /// Who opened the request.
    pub author: Account,
    /// Whether the request is open.
    pub state: RequestState,
    /// Whether the author has marked the request as unfinished.
    pub is_draft: bool,
    /// The branch to merge into, without `refs/heads/`.
    pub target: String,
    /// The request's own branch, without `refs/heads/`. For a fork it is a branch of the fork.
    pub branch: String,
    /// The commit to merge.
    pub head: String,
    /// Whether the head comes from anywhere but a branch of this repository.
    pub is_fork: bool,
    /// The names of the labels.
    pub labels: Vec<String>,
    /// When the request last changed. A later time sorts later. Two changes can have one time.
    pub updated: String,
    /// Whether the target has commits that the head lacks.
    pub is_behind: Answer,
    /// Whether the forge has found a conflict with the target.
    pub has_conflict: Answer,
}

/// Where the next poll continues. The default value reports every request of the first page.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor {
    /// Every change before this value of [`Request::updated`] has been reported.
    pub since: Option<String>,
}

/// The result of a poll.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changes {
    /// The requests that may have changed, in any state, with the newest change first.
    pub requests: Vec<Request>,
    /// The argument for the next poll.
    pub cursor: Cursor,
}

/// A request to open.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewRequest {
    /// The title.
    pub title: String,
    /// The description.
    pub body: String,
    /// A branch of this repository, without `refs/heads/`.
    pub branch: String,
    /// The branch to merge into, without `refs/heads/`.
    pub target: String,
}

/// The state of a status or of a workflow run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CheckState {
    /// Queued or running, or in a state that this version does not know.
    #[default]
    Pending,
    /// Waits until a person approves or starts it.
    NeedsPerson,
    /// Passed.
    Success,
    /// Failed, timed out, or could not start.
    Failure,
    /// Stopped before it had a result.
    Cancelled,
    /// Ended without passing or failing.
    Skipped,
}

impl CheckState {
    /// Returns the state of a commit status, in the words of both forges.
    pub(crate) fn posted_as(self) -> &'static str {
        match self {
            Self::Success => "success",
            Self::Failure => "failure",
            _ => "pending",
        }
    }
}

/// A commit status.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// The name.
    pub context: String,
    /// The state. A forge is sent `pending` for all states but success and failure.
    pub state: CheckState,
    /// One line for people.
    pub description: String,
    /// The page with the details.
    pub url: Option<String>,
}

/// One run of a workflow.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    /// The id. A later run has a greater one.
    pub id: u64,
    /// The attempt, from 1.
    pub attempt: u64,
    /// The name of the workflow's file without its directory, such as `ci.yml`.
    pub workflow: String,
    /// What started the run, such as `push` or `pull_request`.
    pub event: String,
    /// The state of the whole run.
    pub state: CheckState,
    /// The page for people.
    pub url: String,
}

/// The end of the log of a failed job.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobLog {
    /// The name of the job.
    pub job: String,
    /// The last lines.
    pub tail: String,
}

/// A submitted review.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Review {
    /// The id.
    pub id: u64,
    /// Who wrote the review.
    pub author: Account,
    /// The reviewed head. `None` if the forge has lost it.
    pub commit: Option<String>,
    /// The text, without the comments at lines.
    pub body: String,
}

/// A review to post. It neither approves nor rejects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewReview {
    /// The reviewed head.
    pub commit: String,
    /// The text.
    pub body: String,
    /// The comments at lines. If GitHub refuses one, all of them are appended to `body`.
    pub comments: Vec<LineComment>,
}

/// A comment at a line of the head.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LineComment {
    /// The path of the file.
    pub path: String,
    /// The line in the new file, from 1.
    pub line: u64,
    /// The text.
    pub body: String,
}

/// A comment in the conversation of a request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comment {
    /// The id. A later comment has a greater one.
    pub id: u64,
    /// Who wrote the comment.
    pub author: Account,
    /// The text.
    pub body: String,
    /// Whether the text has changed. Any writer can edit the comments of others.
    pub is_edited: bool,
}

/// The event that added a label to a request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Labelling {
    /// The id of the event. Adding the label again gives another one.
    pub id: u64,
    /// Who added the label.
    pub account: Account,
    /// When, comparable with [`Request::updated`].
    pub at: String,
    /// Whether the forge has recorded a push to the request after the label.
    ///
    /// A forge records a push with a delay, or not at all. So a caller must also remember the head
    /// that it first saw with this `id`.
    pub is_pushed_since: Answer,
}

/// The result of asking for a merge.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MergeOutcome {
    /// The request is merged with the given head, by this call or by an earlier one.
    Merged {
        /// The commit at which the merge left the target branch.
        commit: String,
    },
    /// The request has another head.
    HeadMoved,
    /// The head must first be updated from the target.
    Behind,
    /// The forge does not merge the request at present.
    Refused {
        /// The forge's reason.
        message: String,
    },
}

impl MergeOutcome {
    /// Returns the outcome of a merge of `head` if the request's state alone decides it.
    pub(crate) fn settled(request: &Request, head: &str) -> Option<Self> {
        if request.head != head {
            return Some(Self::HeadMoved);
        }
        match &request.state {
            RequestState::Open => None,
            RequestState::Closed => Some(Self::Refused {
                message: "The request is closed.".to_owned(),
            }),
            RequestState::Merged { commit } => Some(Self::Merged {
                commit: commit.clone(),
            }),
        }
    }
}

/// The result of asking the forge to update a request's branch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UpdateOutcome {
    /// The forge has merged the target into the branch, or will do so shortly.
    Accepted,
    /// The request has another head.
    HeadMoved,
    /// The forge cannot update the branch, for example because of a conflict.
    Refused {
        /// The forge's reason.
        message: String,
    },
}

/// What every forge says about a request in the same fields. Its texts are untrusted.
#[derive(Clone, Debug, serde::Deserialize)]
pub struct RequestHead {
    /// Its title.
    pub title: String,
    /// The branch that it is meant for.
    pub base: TargetBranch,
}

/// The branch that a request is meant for.
#[derive(Clone, Debug, serde::Deserialize)]
pub struct TargetBranch {
    /// Its name, without `refs/heads/`.
    #[serde(rename = "ref")]
    pub name: String,
}
