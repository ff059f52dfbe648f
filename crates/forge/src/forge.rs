//! The calls that every forge supports.

use crate::{
    Account, Address, Answer, Changes, Comment, Cursor, JobLog, Labelling, MergeMethod,
    MergeOutcome, NewRequest, NewReview, Repository, Request, Result, Review, Rules, Run, Status,
    UpdateOutcome,
};

/// One repository on a forge, seen with one token.
///
/// Calls block, and no call is repeated. Lists are complete, or the call fails. Branches are named
/// without `refs/heads/`.
pub trait Forge: Send + Sync {
    /// Returns where the repository is.
    fn address(&self) -> &Address;

    /// Returns how many HTTP requests have been sent.
    fn calls(&self) -> u64;

    /// Returns the token's own account.
    fn account(&self) -> Result<Account>;

    /// Returns the settings of the repository.
    fn repository(&self) -> Result<Repository>;

    /// Returns what the forge demands before `branch` moves.
    fn rules(&self, branch: &str) -> Result<Rules>;

    /// Returns the page on which an administrator requires a status.
    fn settings_url(&self) -> String;

    /// Returns whether an account may push to the repository.
    fn may_write(&self, account: &Account) -> Result<Answer>;

    /// Returns the forge's names of the permissions to write that the token lacks.
    ///
    /// Writes to a commit or a request that cannot exist, so nothing changes. A forge checks the
    /// permission first.
    fn missing_write_permissions(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// Returns all open requests, for any target.
    ///
    /// If one request closes between two pages, the list can miss another one. So confirm with
    /// [`Forge::request`] before you conclude that a request is closed.
    fn open_requests(&self) -> Result<Vec<Request>>;

    /// Returns one request.
    fn request(&self, number: u64) -> Result<Request>;

    /// Returns the requests that have changed since `cursor`. Takes one call if there are none.
    ///
    /// A change of the last few seconds is reported again by the next poll. To begin, poll with the
    /// default cursor, and then call [`Forge::open_requests`]. A new status or run, and a move of
    /// the target, do not count as a change of a request.
    fn changed_requests(&self, cursor: &Cursor) -> Result<Changes>;

    /// Returns the oldest request, in any state, from this repository's branch `branch`.
    ///
    /// Gitea cannot search by branch alone. There, a closed request that is not among the newest
    /// four pages is found only if it targets the default branch. If you know the target, call
    /// [`Forge::existing_request`].
    fn request_from(&self, branch: &str) -> Result<Option<Request>>;

    /// Returns the request, in any state, that an earlier [`Forge::open_request`] may have opened.
    ///
    /// Works like [`Forge::request_from`], with the target of `new` in place of the default branch.
    fn existing_request(&self, new: &NewRequest) -> Result<Option<Request>> {
        self.request_from(&new.branch)
    }

    /// Returns up to `limit` requests that were recently merged into `target`, the newest first.
    fn merged_requests(&self, target: &str, limit: usize) -> Result<Vec<Request>>;

    /// Returns the ref of this repository from which Git can fetch the head of a request.
    fn head_ref(&self, number: u64) -> String {
        format!("refs/pull/{number}/head")
    }

    /// Returns the newest status of each context of a commit.
    fn statuses(&self, commit: &str) -> Result<Vec<Status>>;

    /// Sets a status of a commit.
    fn post_status(&self, commit: &str, status: &Status) -> Result<()>;

    /// Returns all workflow runs for a head. The list is empty if the forge runs no workflows.
    ///
    /// On GitHub, the list leaves out the sessions of agents, and runs that only happen to start
    /// while the default branch is at `head`, such as scheduled ones.
    ///
    /// Gitea shows runs only to the repository's owner. For other tokens the list is empty, and
    /// [`Forge::statuses`] has the result of each job.
    fn runs(&self, head: &str) -> Result<Vec<Run>>;

    /// Returns at most the last `limit` bytes of the log of a run's first failed job.
    ///
    /// Returns `None` if no job has failed, or if the log is gone.
    fn failure_log(&self, run: &Run, limit: usize) -> Result<Option<JobLog>>;

    /// Returns the submitted reviews of a request, the oldest first.
    fn reviews(&self, number: u64) -> Result<Vec<Review>>;

    /// Posts a review that neither approves nor rejects.
    fn post_review(&self, number: u64, review: &NewReview) -> Result<()>;

    /// Returns the comments in the conversation of a request, the oldest first.
    fn comments(&self, number: u64) -> Result<Vec<Comment>>;

    /// Adds a comment to the conversation of a request.
    fn post_comment(&self, number: u64, body: &str) -> Result<()>;

    /// Returns the event that last added `label`. `None` if it was never added, or removed since.
    fn labelling(&self, number: u64, label: &str) -> Result<Option<Labelling>>;

    /// Removes a label from a request. Succeeds if the request does not have it.
    fn remove_label(&self, number: u64, label: &str) -> Result<()>;

    /// Opens a request.
    fn open_request(&self, request: &NewRequest) -> Result<Request>;

    /// Closes a request without merging it.
    fn close_request(&self, number: u64) -> Result<()>;

    /// Asks the forge to merge the target into the request's branch, if that is at `head`.
    fn update_branch(&self, number: u64, head: &str) -> Result<UpdateOutcome>;

    /// Merges a request if its head is `head`. Never bypasses a rule of the branch.
    fn merge(&self, number: u64, head: &str, method: MergeMethod) -> Result<MergeOutcome>;

    /// Deletes a branch. Succeeds if it does not exist.
    ///
    /// A forge may close the open requests that target the branch, so check for those first.
    fn delete_branch(&self, branch: &str) -> Result<()>;
}
