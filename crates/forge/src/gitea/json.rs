//! The JSON of Gitea's API, and its conversion to plain data.
//!
//! Gitea writes `null` for many empty lists and for deleted users.

use serde::Deserialize;

use crate::wire::{commit_id, utc};
use crate::{
    self as data, Account, Answer, CheckState, MergeMethod, Post, PostKind, RequestState, Result,
    ReviewState,
};

/// The id under which the jobs of Actions act.
pub(super) const ACTIONS_ACCOUNT: &str = "-2";

#[derive(Deserialize)]
pub(super) struct User {
    id: i64,
    login: String,
}

/// Returns Gitea's own placeholder for a user who is gone.
pub(super) fn account(user: Option<User>) -> Account {
    let (id, login) = user.map_or((-1, "Ghost".to_owned()), |user| (user.id, user.login));
    Account {
        id: id.to_string(),
        login,
    }
}

#[derive(Deserialize)]
pub(super) struct Permission {
    pub permission: String,
    pub user: Option<User>,
}

#[derive(Deserialize)]
pub(super) struct Repository {
    pub owner: Option<User>,
    html_url: String,
    default_branch: String,
    permissions: Option<Permissions>,
    #[serde(flatten)]
    merging: Merging,
}

#[derive(Deserialize)]
struct Permissions {
    push: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Merging {
    default_merge_style: String,
    allow_squash_merge: bool,
    allow_merge_commits: bool,
    allow_rebase: bool,
    allow_rebase_explicit: bool,
    allow_fast_forward_only_merge: bool,
}

pub(super) fn merge_style(method: MergeMethod) -> &'static str {
    match method {
        MergeMethod::Squash => "squash",
        MergeMethod::Merge => "merge",
        MergeMethod::Rebase => "rebase",
        MergeMethod::RebaseMerge => "rebase-merge",
        MergeMethod::FastForward => "fast-forward-only",
    }
}

impl From<Repository> for data::Repository {
    fn from(json: Repository) -> Self {
        let merging = json.merging;
        let methods = [
            (MergeMethod::Squash, merging.allow_squash_merge),
            (MergeMethod::Merge, merging.allow_merge_commits),
            (MergeMethod::Rebase, merging.allow_rebase),
            (MergeMethod::RebaseMerge, merging.allow_rebase_explicit),
            (
                MergeMethod::FastForward,
                merging.allow_fast_forward_only_merge,
            ),
        ];
        let allowed = methods.into_iter().filter(|(_, is_allowed)| *is_allowed);
        let mut merge_methods: Vec<_> = allowed.map(|(method, _)| method).collect();
        merge_methods.sort_by_key(|method| merge_style(*method) != merging.default_merge_style);
        Self {
            url: json.html_url,
            default_branch: json.default_branch,
            merge_methods,
            allows_fast_forward: merging.allow_fast_forward_only_merge,
            may_push: json.permissions.is_some_and(|permissions| permissions.push),
        }
    }
}

#[derive(Deserialize)]
pub(super) struct Branch {
    pub protected: bool,
    pub user_can_push: bool,
    pub enable_status_check: bool,
    pub status_check_contexts: Option<Vec<String>>,
    /// Empty unless the user administers the repository.
    pub effective_branch_protection_name: String,
}

#[derive(Deserialize)]
pub(super) struct Protection {
    pub block_on_outdated_branch: bool,
}

#[derive(Deserialize)]
pub(super) struct Pull {
    pub number: u64,
    html_url: String,
    title: String,
    body: Option<String>,
    user: Option<User>,
    state: String,
    #[serde(default)]
    draft: bool,
    merged: bool,
    pub merged_at: Option<String>,
    pub merged_by: Option<User>,
    merge_commit_sha: Option<String>,
    merge_base: String,
    mergeable: bool,
    base: Side,
    head: Side,
    pub labels: Option<Vec<Label>>,
    updated_at: String,
    /// Forgejo's mark of a request that was pushed to `refs/for/`.
    #[serde(default)]
    flow: u8,
}

#[derive(Deserialize)]
struct Side {
    /// The branch. Unlike `ref`, it stays when the branch is deleted.
    label: String,
    sha: String,
    repo_id: i64,
}

#[derive(Deserialize)]
pub(super) struct Label {
    pub id: u64,
    pub name: String,
}

impl Pull {
    /// Whether Gitea knows the request's commits. It may not after a migration from another forge.
    pub(super) fn has_commits(&self) -> bool {
        let has_merge = self
            .merge_commit_sha
            .as_ref()
            .is_some_and(|id| !id.is_empty());
        !self.head.sha.is_empty() && (has_merge || !self.merged)
    }

    /// Returns the request's branch, if that is in this repository.
    ///
    /// Any reader can open a request by pushing to `refs/for/`. Its head is in this repository, but
    /// on no branch, so it counts as a fork.
    pub(super) fn own_branch(&self) -> Option<&str> {
        let is_branch = self.flow == 0 && !self.head.label.is_empty();
        (is_branch && self.head.repo_id == self.base.repo_id).then_some(&self.head.label)
    }

    pub(super) fn into_request(self) -> Result<data::Request> {
        let is_fork = self.own_branch().is_none();
        let state = if self.merged {
            let commit = commit_id(&self.merge_commit_sha.unwrap_or_default())?;
            RequestState::Merged { commit }
        } else if self.state == "open" {
            RequestState::Open
        } else {
            RequestState::Closed
        };
        let is_open = state == RequestState::Open;
        let is_behind = if is_open && !self.merge_base.is_empty() && !self.base.sha.is_empty() {
            Answer::from(self.merge_base != self.base.sha)
        } else {
            Answer::Unknown
        };
        // `mergeable` is also false for a draft, and while Gitea looks for conflicts.
        let has_conflict = if is_open && self.mergeable {
            Answer::No
        } else {
            Answer::Unknown
        };
        let labels = self.labels.into_iter().flatten();
        Ok(data::Request {
            number: self.number,
            url: self.html_url,
            title: self.title,
            body: self.body.unwrap_or_default(),
            author: account(self.user),
            state,
            is_draft: self.draft,
            target: self.base.label,
            branch: self.head.label,
            head: commit_id(&self.head.sha)?,
            is_fork,
            labels: labels.map(|label| label.name).collect(),
            updated: utc(&self.updated_at)?,
            is_behind,
            has_conflict,
        })
    }
}

#[derive(Deserialize)]
pub(super) struct Reference {
    #[serde(rename = "ref")]
    pub name: String,
    pub object: Object,
}

#[derive(Deserialize)]
pub(super) struct Object {
    pub sha: String,
}

#[derive(Deserialize)]
pub(super) struct Status {
    pub id: u64,
    pub context: String,
    pub status: String,
    pub description: String,
    pub target_url: String,
    pub creator: Option<User>,
}

/// Converts the state of a status, of a run or of a job.
pub(super) fn check_state(word: &str) -> CheckState {
    match word {
        "success" => CheckState::Success,
        "failure" | "error" | "warning" => CheckState::Failure,
        "cancelled" => CheckState::Cancelled,
        "skipped" => CheckState::Skipped,
        _ => CheckState::Pending,
    }
}

/// One page of runs or of jobs.
#[derive(Deserialize)]
pub(super) struct Counted<T> {
    pub total_count: usize,
    #[serde(rename = "workflow_runs", alias = "jobs")]
    pub items: Option<Vec<T>>,
}

#[derive(Deserialize)]
pub(super) struct Run {
    id: u64,
    #[serde(default)]
    run_attempt: u64,
    /// `FILE@REF`. Forgejo has `workflow_id` instead.
    path: Option<String>,
    workflow_id: Option<String>,
    /// Forgejo has `commit_sha` instead.
    head_sha: Option<String>,
    commit_sha: Option<String>,
    event: String,
    status: String,
    conclusion: Option<String>,
    html_url: String,
}

impl Run {
    pub(super) fn is_for(&self, head: &str) -> bool {
        self.head_sha.as_deref().or(self.commit_sha.as_deref()) == Some(head)
    }

    /// Returns `None` unless a push to a branch has started the run.
    pub(super) fn of_push(self) -> Option<crate::PushRun> {
        let (path, branch) = self.path.as_ref()?.split_once("@refs/heads/")?;
        if self.event != "push" {
            return None;
        }
        Some(crate::PushRun {
            branch: branch.to_owned(),
            path: path.to_owned(),
            run: self.into(),
        })
    }
}

impl From<Run> for data::Run {
    fn from(json: Run) -> Self {
        let path = json.path.or(json.workflow_id).unwrap_or_default();
        let file = path.split_once("@refs/").map_or(&*path, |(file, _)| file);
        Self {
            id: json.id,
            attempt: json.run_attempt.max(1),
            workflow: file.rsplit('/').next().unwrap_or(file).to_owned(),
            event: json.event,
            state: check_state(&json.conclusion.unwrap_or(json.status)),
            url: json.html_url,
        }
    }
}

#[derive(Deserialize)]
pub(crate) struct Job {
    id: u64,
    name: String,
    conclusion: Option<String>,
    #[serde(default)]
    runner_id: u64,
    started_at: Option<String>,
    completed_at: Option<String>,
}

impl From<Job> for crate::Job {
    fn from(json: Job) -> Self {
        let state = check_state(&json.conclusion.unwrap_or_default());
        let has_started = json.runner_id != 0;
        Self {
            id: json.id,
            name: json.name,
            state,
            has_started,
            // Gitea 1.25 may list no steps.
            has_failed_step: has_started && state == CheckState::Failure,
            started_at: json.started_at.as_deref().and_then(crate::wire::seconds),
            completed_at: json.completed_at.as_deref().and_then(crate::wire::seconds),
        }
    }
}

#[derive(Deserialize)]
pub(super) struct Review {
    pub id: u64,
    user: Option<User>,
    state: String,
    body: String,
    commit_id: String,
    dismissed: bool,
    html_url: String,
    pub comments_count: u64,
    /// Despite its name, this is when the reviewer began her draft.
    pub submitted_at: String,
    pub updated_at: String,
}

impl Review {
    /// Gitea also lists unfinished reviews, and invitations to review.
    pub(super) fn is_submitted(&self) -> bool {
        !matches!(self.state.as_str(), "PENDING" | "REQUEST_REVIEW")
    }

    /// Returns `None` unless the review is unfinished.
    pub(super) fn author_of_draft(self) -> Option<Account> {
        (self.state == "PENDING").then(|| account(self.user))
    }

    pub(super) fn into_post(self, at: String) -> Post {
        let state = match self.state.as_str() {
            "APPROVED" | "REQUEST_CHANGES" if self.dismissed => ReviewState::Dismissed,
            "APPROVED" => ReviewState::Approved,
            "REQUEST_CHANGES" => ReviewState::ChangesRequested,
            _ => ReviewState::Commented,
        };
        let commit = commit_id(&self.commit_id).ok();
        Post {
            id: self.id,
            kind: PostKind::Review { state, commit },
            author: account(self.user),
            body: self.body,
            url: self.html_url,
            at,
            // An edit changes only the page's copy of the text.
            may_be_edited: false,
            node_id: String::new(),
        }
    }
}

impl From<Review> for data::Review {
    fn from(json: Review) -> Self {
        Self {
            id: json.id,
            author: account(json.user),
            // Gitea stores any text that a reviewer sends here.
            commit: commit_id(&json.commit_id).ok(),
            body: json.body,
        }
    }
}

#[derive(Deserialize)]
pub(super) struct Comment {
    id: u64,
    user: Option<User>,
    body: String,
    html_url: String,
    /// The author on another forge. `user` can then be whoever migrated the repository.
    #[serde(default)]
    original_author: String,
    pub created_at: String,
    updated_at: String,
}

impl Comment {
    pub(super) fn into_post(self, kind: PostKind) -> Result<Post> {
        let is_migrated = !self.original_author.is_empty();
        Ok(Post {
            id: self.id,
            kind,
            author: account(if is_migrated { None } else { self.user }),
            body: self.body,
            url: self.html_url,
            at: utc(&self.created_at)?,
            may_be_edited: self.created_at != self.updated_at,
            node_id: String::new(),
        })
    }
}

impl From<Comment> for data::Comment {
    fn from(json: Comment) -> Self {
        Self {
            id: json.id,
            author: account(json.user),
            body: json.body,
            is_edited: json.created_at != json.updated_at,
        }
    }
}

/// An item of a request's timeline.
#[derive(Deserialize)]
pub(super) struct Event {
    pub id: u64,
    #[serde(rename = "type")]
    pub kind: String,
    pub user: Option<User>,
    /// `1` if a label was added, and a [`Push`] for a push.
    pub body: String,
    #[serde(default)]
    pub review_id: u64,
    pub label: Option<Label>,
    pub created_at: String,
}

#[derive(Deserialize)]
pub(super) struct Push {
    /// The last one is the new head.
    pub commit_ids: Vec<String>,
}
