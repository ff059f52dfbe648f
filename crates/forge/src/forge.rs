//! The calls that every forge supports.

use crate::error::unless_missing;
use crate::{
    Account, Address, Answer, Changes, Comment, Cursor, Error, Job, Labelling, MergeEvent,
    MergeMethod, MergeOutcome, NewRequest, NewReview, Post, Push, PushRun, Repository, Request,
    Result, Review, Rules, Run, Status, Thread, UpdateOutcome,
};

/// One repository on a forge, seen with one token.
///
/// Calls block, and no write happens twice. Lists are complete, or the call fails. Branches are
/// named without `refs/heads/`.
pub trait Forge: Send + Sync {
    /// Returns where the repository is.
    fn address(&self) -> &Address;

    /// Returns how many HTTP requests have been sent.
    fn calls(&self) -> u64;

    /// Returns the token's own account.
    fn account(&self) -> Result<Account>;

    /// Returns the id of the GitHub App that makes the calls. `None` for a plain token.
    fn app_id(&self) -> Option<u64> {
        None
    }

    /// Returns the settings of the repository.
    fn repository(&self) -> Result<Repository>;

    /// Returns what the forge demands before `branch` moves.
    fn rules(&self, branch: &str) -> Result<Rules>;

    /// Returns the ids of the Apps from which the rules of `branch` demand the status `context`.
    fn required_apps(&self, _branch: &str, _context: &str) -> Result<Vec<u64>> {
        Ok(Vec::new())
    }

    /// Returns `false` if the repository's plan has no rules, as for a free private one on GitHub.
    fn plan_has_rules(&self, _branch: &str) -> Result<bool> {
        Ok(true)
    }

    /// Returns the page on which an administrator requires a status.
    fn settings_url(&self) -> String;

    /// Returns whether [`Forge::may_write`] has answers about other accounts than the token's.
    fn tells_who_may_write(&self) -> Result<bool> {
        Ok(self.may_write(&self.account()?)? != Answer::Unknown)
    }

    /// Returns whether an account may push to the repository.
    fn may_write(&self, account: &Account) -> Result<Answer>;

    /// Returns the forge's names of the permissions to write that the token lacks.
    ///
    /// Writes to a commit or a request that cannot exist, so nothing changes. A forge checks the
    /// permission first.
    fn missing_write_permissions(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// Returns whether the token may push and merge changes of workflow files.
    fn may_change_workflows(&self) -> Result<Answer> {
        Ok(Answer::Unknown)
    }

    /// Returns all open requests, for any target.
    ///
    /// If one request closes between two pages, the list can miss another one. So confirm with
    /// [`Forge::request`] before you conclude that a request is closed.
    fn open_requests(&self) -> Result<Vec<Request>>;

    /// Returns one request.
    fn request(&self, number: u64) -> Result<Request>;

    /// Returns one request, or `None` if the forge has deleted it.
    ///
    /// One 404 does not prove that: a replica can lag, and a token can lose the whole repository.
    fn find_request(&self, number: u64) -> Result<Option<Request>> {
        if let Some(request) = unless_missing(self.request(number))? {
            return Ok(Some(request));
        }
        let open = self.open_requests()?;
        if let Some(request) = open.into_iter().find(|it| it.number == number) {
            return Ok(Some(request));
        }
        unless_missing(self.request(number))
    }

    /// Returns the requests that have changed since `cursor`. Takes one call if there are none.
    ///
    /// A change of the last few seconds is reported again by the next poll. To begin, poll with the
    /// default cursor, and then call [`Forge::open_requests`]. A new status or run, and a move of
    /// the target, do not count as a change of a request.
    fn changed_requests(&self, cursor: &Cursor) -> Result<Changes>;

    /// Does what [`Forge::changed_requests`] does, but one request cannot fail the list.
    ///
    /// Adds the numbers of the requests that it leaves out to `unread`. Later polls need not report
    /// them again, so ask for them with [`Forge::request`].
    fn readable_changes(&self, cursor: &Cursor, _unread: &mut Vec<u64>) -> Result<Changes> {
        self.changed_requests(cursor)
    }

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

    /// Does what [`Forge::merged_requests`] does, with `unread` as in [`Forge::readable_changes`].
    fn readable_merges(
        &self,
        target: &str,
        limit: usize,
        _unread: &mut Vec<u64>,
    ) -> Result<Vec<Request>> {
        self.merged_requests(target, limit)
    }

    /// Returns the ref of this repository from which Git can fetch the head of a request.
    fn head_ref(&self, number: u64) -> String {
        format!("refs/pull/{number}/head")
    }

    /// Returns the newest status of each context of a commit.
    fn statuses(&self, commit: &str) -> Result<Vec<Status>>;

    /// Returns every status that a commit has had, the oldest first, with the account that set it.
    ///
    /// The default has only those of [`Forge::statuses`], with empty accounts.
    fn status_history(&self, commit: &str) -> Result<Vec<(Account, Status)>> {
        let newest = self.statuses(commit)?.into_iter();
        Ok(newest.map(|it| (Account::default(), it)).collect())
    }

    /// Sets a status of a commit.
    fn post_status(&self, commit: &str, status: &Status) -> Result<()>;

    /// Returns all workflow runs for a head. The list is empty if the forge runs no workflows.
    ///
    /// On GitHub, the list leaves out the sessions of agents, and runs that only happen to start
    /// while the default branch is at `head`, such as scheduled ones.
    ///
    /// Gitea 1.25 shows runs only to the repository's owner. For other tokens the list is empty, and
    /// [`Forge::statuses`] has the result of each job.
    fn runs(&self, head: &str) -> Result<Vec<Run>>;

    /// Does what [`Forge::runs`] does, but returns `None` if the forge hides runs from this token.
    fn visible_runs(&self, head: &str) -> Result<Option<Vec<Run>>> {
        self.runs(head).map(Some)
    }

    /// Returns the runs that pushes of a commit to branches have started. `None` if the forge hides
    /// runs from this token.
    fn push_runs(&self, _commit: &str) -> Result<Option<Vec<PushRun>>> {
        Err(unsupported("list the runs of a push"))
    }

    /// Returns the jobs of the latest attempt of a run.
    fn jobs(&self, run: &Run) -> Result<Vec<Job>>;

    /// Returns the files of the workflows that are switched off, such as `old.yml`.
    fn disabled_workflows(&self) -> Result<Vec<String>> {
        Ok(Vec::new())
    }

    /// Returns the check runs of outside CI, as statuses. Only GitHub has any.
    ///
    /// Returns `None` if the token may not read them, as with a fine-grained one.
    fn check_runs(&self, _commit: &str) -> Result<Option<Vec<Status>>> {
        Ok(Some(Vec::new()))
    }

    /// Returns at most the last `limit` bytes of the log of a job. `None` if it is gone.
    fn job_log(&self, job: &Job, limit: usize) -> Result<Option<String>>;

    /// Returns the submitted reviews of a request, the oldest first.
    fn reviews(&self, number: u64) -> Result<Vec<Review>>;

    /// Posts a review that neither approves nor rejects.
    fn post_review(&self, number: u64, review: &NewReview) -> Result<()>;

    /// Returns the comments in the conversation of a request, the oldest first.
    fn comments(&self, number: u64) -> Result<Vec<Comment>>;

    /// Adds a comment to the conversation of a request.
    fn post_comment(&self, number: u64, body: &str) -> Result<()>;

    /// Returns all comments, submitted reviews and comments at lines, the oldest first.
    fn posts(&self, _number: u64) -> Result<Vec<Post>> {
        Err(unsupported("list posts"))
    }

    /// Returns whether anybody has changed the text of a post. If in doubt, the answer is yes.
    ///
    /// On Gitea, an edit within a post's first second shows only in about the first 200 characters
    /// of a plain comment. Such a comment counts as edited if its author hides her activity. For a
    /// new comment, the call can take ten seconds. Forgejo keeps only the first line, so there a
    /// comment with a slash command in a later line counts as edited.
    fn is_edited(&self, _number: u64, post: &Post) -> Result<bool> {
        Ok(post.may_be_edited)
    }

    /// Replaces the text of a plain comment, or of a comment at a line if the forge can do that.
    fn edit_post(&self, _post: &Post, _body: &str) -> Result<()> {
        Err(unsupported("edit posts"))
    }

    /// Returns the threads at lines. `None` if the forge's API cannot resolve them.
    fn threads(&self, _number: u64) -> Result<Option<Vec<Thread>>> {
        Ok(None)
    }

    /// Marks a thread as resolved, or opens it again.
    fn resolve_thread(&self, _id: &str, _is_resolved: bool) -> Result<()> {
        Err(unsupported("resolve threads"))
    }

    /// Returns the known moves of a request's branch, the oldest first.
    ///
    /// A forge records a push with a delay, so the last one need not end at the present head.
    /// Each earlier hole in the record is a push whose [`Push::by`] is `None`. On Gitea, this takes
    /// up to 20 calls.
    fn pushes(&self, _request: &Request) -> Result<Vec<Push>> {
        Ok(Vec::new())
    }

    /// Returns when a request last got another target, comparable with [`Post::at`].
    fn retargeted_at(&self, _number: u64) -> Result<Option<String>> {
        Ok(None)
    }

    /// Returns who has merged a request, and when.
    fn merge_event(&self, _number: u64) -> Result<MergeEvent> {
        Ok(MergeEvent::default())
    }

    /// Returns the account that has a login now, whatever the case of its letters.
    fn account_named(&self, _login: &str) -> Result<Account> {
        Err(unsupported("look up accounts"))
    }

    /// Returns the login that an account has now. `None` if it is deleted, or hidden from the token.
    fn present_login(&self, account: &Account) -> Result<Option<String>> {
        Ok(Some(account.login.clone()))
    }

    /// Returns whether the forge marks an account as a program's.
    fn is_bot(&self, account: &Account) -> Result<bool> {
        Ok(account.login.ends_with("[bot]"))
    }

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

fn unsupported(what: &str) -> Error {
    Error::invalid(format!("this forge cannot {what}"))
}
