//! The fields that we read of GitHub's responses, and their conversion to the shared types.

use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::{
    Account, Answer, CheckState, Error, Labelling, Post, PostKind, Request, RequestState, Result,
    ReviewState, wire,
};

/// The id that stands for a deleted account. GitHub's own ids begin at 1.
pub(super) const DELETED_ACCOUNT: &str = "0";

/// The login under which GitHub shows all deleted accounts.
pub(super) const GHOST: &str = "ghost";

/// GitHub files the runs of these events under whatever commit the default branch has at the time.
const DEFAULT_BRANCH_EVENTS: &[&str] = &[
    "branch_protection_rule",
    "check_run",
    "check_suite",
    "delete",
    "discussion",
    "discussion_comment",
    "fork",
    "gollum",
    "image_version",
    "issue_comment",
    "issues",
    "label",
    "milestone",
    "page_build",
    "public",
    "repository_dispatch",
    "schedule",
    "status",
    "watch",
    "workflow_run",
];

/// How the paths of the runs begin in which Copilot, Dependabot and other agents do their work.
const AGENT_PATHS: &[&str] = &["dynamic/agents/", "dynamic/copilot-", "dynamic/dependabot/"];

#[derive(Deserialize)]
pub(super) struct User {
    id: u64,
    pub(super) login: String,
    #[serde(default, rename = "type")]
    pub(super) kind: String,
}

/// Converts a user. GitHub sends null for a deleted one.
pub(super) fn account(user: Option<User>) -> Account {
    match user {
        Some(user) => Account {
            id: user.id.to_string(),
            login: user.login,
        },
        None => Account {
            id: DELETED_ACCOUNT.to_owned(),
            login: GHOST.to_owned(),
        },
    }
}

#[derive(Deserialize)]
pub(super) struct Collaborator {
    permission: String,
    user: Option<User>,
}

impl Collaborator {
    pub(super) fn may_write(self, asked: &Account) -> Answer {
        // The name may have passed to another account.
        if account(self.user).id != asked.id {
            return Answer::Unknown;
        }
        match self.permission.as_str() {
            "admin" | "write" => Answer::Yes,
            // An app is no collaborator, whatever it may do.
            _ if asked.login.ends_with("[bot]") => Answer::Unknown,
            _ => Answer::No,
        }
    }
}

/// GitHub shows the fields `allow_*` only to a token that may write.
#[derive(Deserialize)]
pub(super) struct Repository {
    pub(super) owner: User,
    pub(super) html_url: String,
    pub(super) default_branch: String,
    pub(super) permissions: Option<Permissions>,
    pub(super) allow_squash_merge: Option<bool>,
    pub(super) allow_merge_commit: Option<bool>,
    pub(super) allow_rebase_merge: Option<bool>,
}

#[derive(Deserialize)]
pub(super) struct Permissions {
    pub(super) push: bool,
}

#[derive(Deserialize)]
pub(super) struct Branch {
    pub(super) protection: Protection,
}

/// Classic branch protection. As part of a [`Branch`], it has only the first two fields.
#[derive(Deserialize)]
pub(super) struct Protection {
    pub(super) enabled: Option<bool>,
    pub(super) required_status_checks: Option<RequiredStatuses>,
    pub(super) required_pull_request_reviews: Option<Parameters>,
    pub(super) required_linear_history: Option<Switch>,
    pub(super) required_conversation_resolution: Option<Switch>,
    pub(super) required_signatures: Option<Switch>,
    pub(super) lock_branch: Option<Switch>,
}

#[derive(Deserialize)]
pub(super) struct RequiredStatuses {
    pub(super) contexts: Vec<String>,
    #[serde(default)]
    pub(super) checks: Vec<RequiredStatus>,
    pub(super) enforcement_level: Option<String>,
    pub(super) strict: Option<bool>,
}

#[derive(Deserialize)]
pub(super) struct Switch {
    pub(super) enabled: Option<bool>,
}

/// An active rule of a ruleset.
#[derive(Deserialize)]
pub(super) struct Rule {
    #[serde(rename = "type")]
    pub(super) kind: String,
    #[serde(default)]
    pub(super) parameters: Parameters,
}

/// The parameters of all kinds of rule.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Parameters {
    pub(super) allowed_merge_methods: Option<Vec<String>>,
    pub(super) required_status_checks: Vec<RequiredStatus>,
    pub(super) strict_required_status_checks_policy: bool,
    pub(super) required_approving_review_count: u32,
    #[serde(alias = "require_code_owner_reviews")]
    pub(super) require_code_owner_review: bool,
    pub(super) require_last_push_approval: bool,
    pub(super) required_review_thread_resolution: bool,
    pub(super) required_reviewers: Vec<IgnoredAny>,
}

#[derive(Deserialize)]
pub(super) struct RequiredStatus {
    pub(super) context: String,
    /// The App that must post the status. `None` and -1 allow any source.
    #[serde(alias = "integration_id")]
    pub(super) app_id: Option<i64>,
}

/// A pull request. In a list, it lacks the fields `mergeable*`.
#[derive(Deserialize)]
pub(super) struct Pull {
    number: u64,
    html_url: String,
    title: String,
    body: Option<String>,
    user: Option<User>,
    state: String,
    #[serde(default)]
    draft: bool,
    base: Side,
    head: Side,
    labels: Vec<Label>,
    updated_at: String,
    pub(super) merged_at: Option<String>,
    pub(super) merged_by: Option<User>,
    /// Before the merge, this is a trial merge that no branch contains.
    merge_commit_sha: Option<String>,
    mergeable: Option<bool>,
    #[serde(default)]
    pub(super) mergeable_state: String,
    /// Present if the request is part of one of GitHub's own stacks.
    pub(super) stack: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct Side {
    #[serde(rename = "ref")]
    branch: String,
    sha: String,
    /// `None` for a deleted fork.
    repo: Option<Identified>,
}

#[derive(Deserialize, PartialEq)]
struct Identified {
    id: u64,
}

#[derive(Deserialize)]
struct Label {
    name: String,
}

impl Label {
    /// GitHub ignores case in the names of labels.
    fn is(&self, name: &str) -> bool {
        self.name.to_lowercase() == name.to_lowercase()
    }
}

impl Pull {
    pub(super) fn has_label(&self, name: &str) -> bool {
        self.labels.iter().any(|label| label.is(name))
    }

    pub(super) fn into_request(self) -> Result<Request> {
        let state = match (&self.merged_at, &self.merge_commit_sha) {
            (Some(_), Some(commit)) => RequestState::Merged {
                commit: wire::commit_id(commit)?,
            },
            (Some(_), None) => return Err(Error::malformed("a merged request names no commit")),
            (None, _) if self.state == "open" => RequestState::Open,
            (None, _) => RequestState::Closed,
        };
        // GitHub reports `behind` only where a rule forbids that, so its absence proves nothing.
        let is_behind = match self.mergeable_state.as_str() {
            "behind" => Answer::Yes,
            _ => Answer::Unknown,
        };
        Ok(Request {
            number: self.number,
            url: self.html_url,
            title: self.title,
            body: self.body.unwrap_or_default(),
            author: account(self.user),
            state,
            is_draft: self.draft,
            is_fork: self.head.repo.is_none() || self.head.repo != self.base.repo,
            target: self.base.branch,
            branch: self.head.branch,
            head: wire::commit_id(&self.head.sha)?,
            labels: self.labels.into_iter().map(|label| label.name).collect(),
            updated: wire::utc(&self.updated_at)?,
            is_behind,
            has_conflict: self.mergeable.map_or(Answer::Unknown, |yes| (!yes).into()),
        })
    }
}

/// Converts a list. Skips a merged request without a commit, which would fail every later poll.
pub(super) fn requests(mut pulls: Vec<Pull>) -> Result<Vec<Request>> {
    pulls.retain(|pull| pull.merged_at.is_none() || pull.merge_commit_sha.is_some());
    pulls.into_iter().map(Pull::into_request).collect()
}

#[derive(Deserialize)]
pub(super) struct Merge {
    pub(super) sha: String,
}

#[derive(Deserialize)]
pub(super) struct Statuses {
    pub(super) statuses: Vec<Status>,
}

#[derive(Deserialize)]
pub(super) struct Status {
    context: String,
    state: String,
    description: Option<String>,
    target_url: Option<String>,
    /// The combined status leaves it out.
    pub(super) creator: Option<User>,
}

impl From<Status> for crate::Status {
    fn from(status: Status) -> Self {
        let state = match status.state.as_str() {
            "success" => CheckState::Success,
            "failure" | "error" => CheckState::Failure,
            _ => CheckState::Pending,
        };
        Self {
            context: status.context,
            state,
            description: status.description.unwrap_or_default(),
            url: status.target_url.filter(|url| !url.is_empty()),
        }
    }
}

#[derive(Deserialize)]
pub(super) struct Runs {
    pub(super) total_count: u64,
    pub(super) workflow_runs: Vec<Run>,
}

#[derive(Deserialize)]
pub(super) struct Run {
    id: u64,
    run_attempt: Option<u64>,
    /// For example `.github/workflows/ci.yml`, possibly followed by `@` and a ref.
    path: String,
    head_branch: Option<String>,
    head_sha: Option<String>,
    event: String,
    status: Option<String>,
    conclusion: Option<String>,
    html_url: String,
}

impl Run {
    /// An unknown event or service counts, so that no failure of a test is overlooked.
    pub(super) fn is_about_its_commit(&self) -> bool {
        let is_agent = AGENT_PATHS.iter().any(|path| self.path.starts_with(path));
        !is_agent && !DEFAULT_BRANCH_EVENTS.contains(&self.event.as_str())
    }

    /// Returns `None` unless a push of `commit` has started the run.
    pub(super) fn of_push(self, commit: &str) -> Option<crate::PushRun> {
        if self.event != "push" || self.head_sha.as_deref() != Some(commit) {
            return None;
        }
        let branch = self.head_branch.clone()?;
        let run = crate::Run::from(self);
        Some(crate::PushRun {
            branch,
            path: run.workflow.clone(),
            run,
        })
    }
}

impl From<Run> for crate::Run {
    fn from(run: Run) -> Self {
        let path = run.path.split('@').next().unwrap_or_default();
        Self {
            id: run.id,
            attempt: run.run_attempt.unwrap_or(1),
            workflow: path.rsplit('/').next().unwrap_or_default().to_owned(),
            event: run.event,
            state: run_state(run.status.as_deref(), run.conclusion.as_deref()),
            url: run.html_url,
        }
    }
}

/// Only a completed run has a conclusion that counts, since another attempt may have begun.
pub(super) fn run_state(status: Option<&str>, conclusion: Option<&str>) -> CheckState {
    let word = match status {
        Some("completed") => conclusion,
        _ => status,
    };
    match word {
        Some("success") => CheckState::Success,
        Some("failure" | "timed_out" | "startup_failure") => CheckState::Failure,
        Some("cancelled" | "stale") => CheckState::Cancelled,
        Some("skipped" | "neutral") => CheckState::Skipped,
        Some("action_required" | "waiting") => CheckState::NeedsPerson,
        _ => CheckState::Pending,
    }
}

#[derive(Deserialize)]
pub(super) struct Jobs {
    pub(super) jobs: Vec<Job>,
}

#[derive(Deserialize)]
pub(crate) struct Job {
    id: u64,
    name: String,
    status: String,
    conclusion: Option<String>,
    runner_id: Option<u64>,
    #[serde(default)]
    steps: Vec<Step>,
    started_at: Option<String>,
    completed_at: Option<String>,
}

#[derive(Deserialize)]
struct Step {
    conclusion: Option<String>,
}

impl From<Job> for crate::Job {
    fn from(job: Job) -> Self {
        let mut steps = job.steps.iter();
        Self {
            id: job.id,
            state: run_state(Some(&job.status), job.conclusion.as_deref()),
            has_started: !job.steps.is_empty() || job.runner_id.is_some_and(|id| id != 0),
            has_failed_step: steps.any(|it| it.conclusion.as_deref() == Some("failure")),
            started_at: job.started_at.as_deref().and_then(crate::wire::seconds),
            completed_at: job.completed_at.as_deref().and_then(crate::wire::seconds),
            name: job.name,
        }
    }
}

#[derive(Deserialize)]
pub(super) struct Review {
    id: u64,
    user: Option<User>,
    state: String,
    #[serde(default)]
    node_id: String,
    #[serde(default)]
    html_url: String,
    submitted_at: Option<String>,
    commit_id: Option<String>,
    body: Option<String>,
}

impl Review {
    pub(super) fn is_submitted(&self) -> bool {
        self.state != "PENDING"
    }

    pub(super) fn into_post(self) -> Result<Post> {
        let state = match self.state.as_str() {
            "APPROVED" => ReviewState::Approved,
            "CHANGES_REQUESTED" => ReviewState::ChangesRequested,
            "DISMISSED" => ReviewState::Dismissed,
            _ => ReviewState::Commented,
        };
        let commit = self.commit_id.as_deref().map(wire::commit_id).transpose()?;
        let at = self.submitted_at.as_deref().map(wire::utc).transpose()?;
        let body = self.body.unwrap_or_default();
        Ok(Post {
            id: self.id,
            kind: PostKind::Review { state, commit },
            author: account(self.user),
            // A review has no time of its last change.
            may_be_edited: !body.is_empty(),
            body,
            url: self.html_url,
            at: at.unwrap_or_default(),
            node_id: self.node_id,
        })
    }
}

impl TryFrom<Review> for crate::Review {
    type Error = Error;

    fn try_from(review: Review) -> Result<Self> {
        let commit = review.commit_id.as_deref().map(wire::commit_id);
        Ok(Self {
            id: review.id,
            author: account(review.user),
            commit: commit.transpose()?,
            body: review.body.unwrap_or_default(),
        })
    }
}

#[derive(Deserialize)]
pub(super) struct Comment {
    id: u64,
    user: Option<User>,
    body: Option<String>,
    #[serde(default)]
    node_id: String,
    #[serde(default)]
    html_url: String,
    /// Only a comment at a line has a review.
    pub(super) pull_request_review_id: Option<u64>,
    created_at: String,
    updated_at: String,
}

impl Comment {
    pub(super) fn into_post(self, kind: PostKind) -> Result<Post> {
        Ok(Post {
            id: self.id,
            kind,
            author: account(self.user),
            body: self.body.unwrap_or_default(),
            url: self.html_url,
            at: wire::utc(&self.created_at)?,
            may_be_edited: self.created_at != self.updated_at,
            node_id: self.node_id,
        })
    }
}

impl From<Comment> for crate::Comment {
    fn from(comment: Comment) -> Self {
        Self {
            id: comment.id,
            author: account(comment.user),
            body: comment.body.unwrap_or_default(),
            is_edited: comment.created_at != comment.updated_at,
        }
    }
}

#[derive(Deserialize)]
pub(super) struct Event {
    id: u64,
    pub(super) event: String,
    actor: Option<User>,
    label: Option<Label>,
    pub(super) created_at: String,
}

impl Event {
    pub(super) fn concerns(&self, name: &str) -> bool {
        self.label.as_ref().is_some_and(|label| label.is(name))
    }

    pub(super) fn into_labelling(self) -> Result<Labelling> {
        Ok(Labelling {
            id: self.id,
            account: account(self.actor),
            at: wire::utc(&self.created_at)?,
            is_pushed_since: Answer::Unknown,
        })
    }
}
