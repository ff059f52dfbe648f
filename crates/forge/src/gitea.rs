//! The adapter for Gitea and Forgejo.
//!
//! A token needs the scopes `write:repository`, `write:issue` and `read:user`. In an
//! organization it also needs `read:organization`, to see who writes through a team.

mod accounts;
mod checks;
mod feed;
pub(crate) mod json;
mod posts;
mod requests;
#[cfg(test)]
pub(crate) mod tests;

use std::sync::{Arc, Mutex};

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::discussion::review_is_not_editable;
use crate::error::unless_missing;
use crate::http::{Client, Method};
use crate::review_body::body_with_comments;
use crate::wire::{commit_argument, encode, encode_branch, forbidden, segment, utc};
use crate::{
    Account, Address, Answer, Changes, Comment, Cursor, Error, Forge, Job, Labelling, MergeEvent,
    MergeMethod, MergeOutcome, Network, NewRequest, NewReview, Post, PostKind, Push, PushRun,
    Repository, Request, Result, Review, Rules, Run, Status, Token, UpdateOutcome, workflows,
};

pub(crate) struct Gitea {
    address: Address,
    client: Client,
    branches: Mutex<requests::Branches>,
}

impl Gitea {
    pub(crate) fn new(address: &Address, token: Token, network: &Network) -> Result<Self> {
        let headers = &[("accept", "application/json")];
        let client = Client::new(&address.api, Some(Arc::new(token)), headers, network)?;
        Ok(Self {
            address: address.clone(),
            client: client.with_page_numbers(),
            branches: Mutex::default(),
        })
    }

    /// Returns the path of something in the repository.
    fn path(&self, rest: &str) -> String {
        format!("{}{rest}", self.address.path())
    }

    fn get<T: DeserializeOwned>(&self, rest: &str) -> Result<T> {
        self.client.get(&self.path(rest))?.json()
    }

    fn post(&self, rest: &str, body: &Value) -> Result<()> {
        self.client
            .send(Method::POST, &self.path(rest), Some(body))?;
        Ok(())
    }

    fn delete(&self, rest: &str) -> Result<()> {
        match self.client.send(Method::DELETE, &self.path(rest), None) {
            Ok(_) | Err(Error::NotFound) => Ok(()),
            Err(error) => Err(error),
        }
    }

    fn requires_up_to_date(&self, branch: &json::Branch) -> Result<Answer> {
        if !branch.protected {
            return Ok(Answer::No);
        }
        let rule = &branch.effective_branch_protection_name;
        if rule.is_empty() {
            return Ok(Answer::Unknown);
        }
        match self.get::<json::Protection>(&format!("/branch_protections/{}", encode(rule))) {
            Ok(protection) => Ok(protection.block_on_outdated_branch.into()),
            Err(Error::Forbidden { .. } | Error::NotFound) => Ok(Answer::Unknown),
            Err(error) => Err(error),
        }
    }
}

impl Forge for Gitea {
    fn address(&self) -> &Address {
        &self.address
    }

    fn calls(&self) -> u64 {
        self.client.calls()
    }

    fn account(&self) -> Result<Account> {
        Ok(json::account(Some(self.client.get("/user")?.json()?)))
    }

    fn repository(&self) -> Result<Repository> {
        Ok(self.get::<json::Repository>("")?.into())
    }

    fn rules(&self, branch: &str) -> Result<Rules> {
        let branch: json::Branch = self.get(&format!("/branches/{}", encode_branch(branch)?))?;
        let requires_up_to_date = self.requires_up_to_date(&branch)?;
        let required_statuses = match branch.status_check_contexts {
            Some(contexts) if branch.enable_status_check => contexts,
            _ => Vec::new(),
        };
        Ok(Rules {
            requires_requests: (branch.protected && !branch.user_can_push).into(),
            required_statuses: Some(required_statuses),
            requires_up_to_date,
            has_merge_queue: Answer::No,
        })
    }

    fn tells_who_may_write(&self) -> Result<bool> {
        self.shows_writers()
    }

    fn settings_url(&self) -> String {
        format!("{}/settings/branches", self.address.web_url())
    }

    fn may_write(&self, account: &Account) -> Result<Answer> {
        self.write_access(account)
    }

    fn missing_write_permissions(&self) -> Vec<&'static str> {
        forbidden([
            ("write:repository", self.close_request(0)),
            ("write:issue", self.delete("/issues/0/labels/0")),
        ])
    }

    fn open_requests(&self) -> Result<Vec<Request>> {
        self.list_open()
    }

    fn request(&self, number: u64) -> Result<Request> {
        self.with_merged_head(self.pull(number)?.into_request()?)
    }

    fn changed_requests(&self, cursor: &Cursor) -> Result<Changes> {
        let mut changes = self.list_changed(cursor)?;
        changes.requests = self.with_merged_heads(changes.requests)?;
        Ok(changes)
    }

    fn readable_changes(&self, cursor: &Cursor, unread: &mut Vec<u64>) -> Result<Changes> {
        let mut changes = self.list_changed(cursor)?;
        changes.requests = self.with_readable_heads(changes.requests, unread);
        Ok(changes)
    }

    fn request_from(&self, branch: &str) -> Result<Option<Request>> {
        self.oldest_from(branch, None)
    }

    fn existing_request(&self, new: &NewRequest) -> Result<Option<Request>> {
        self.oldest_from(&new.branch, Some(&new.target))
    }

    fn merged_requests(&self, target: &str, limit: usize) -> Result<Vec<Request>> {
        self.with_merged_heads(self.list_merged(target, limit)?)
    }

    fn readable_merges(
        &self,
        target: &str,
        limit: usize,
        unread: &mut Vec<u64>,
    ) -> Result<Vec<Request>> {
        Ok(self.with_readable_heads(self.list_merged(target, limit)?, unread))
    }

    fn statuses(&self, commit: &str) -> Result<Vec<Status>> {
        self.newest_statuses(&commit_argument(commit)?)
    }

    fn status_history(&self, commit: &str) -> Result<Vec<(Account, Status)>> {
        self.all_statuses(&commit_argument(commit)?)
    }

    fn post_status(&self, commit: &str, status: &Status) -> Result<()> {
        let body = json!({
            "context": status.context,
            "state": status.state.posted_as(),
            "description": status.description,
            "target_url": status.url,
        });
        self.post(&format!("/statuses/{}", commit_argument(commit)?), &body)
    }

    fn runs(&self, head: &str) -> Result<Vec<Run>> {
        Ok(self.visible_runs(head)?.unwrap_or_default())
    }

    fn visible_runs(&self, head: &str) -> Result<Option<Vec<Run>>> {
        let listed = self.list_runs(&commit_argument(head)?)?;
        Ok(listed.map(|runs| runs.into_iter().map(Run::from).collect()))
    }

    fn push_runs(&self, commit: &str) -> Result<Option<Vec<PushRun>>> {
        let listed = self.list_runs(&commit_argument(commit)?)?;
        Ok(listed.map(|runs| runs.into_iter().filter_map(json::Run::of_push).collect()))
    }

    fn jobs(&self, run: &Run) -> Result<Vec<Job>> {
        Ok(self.list_jobs(run)?.into_iter().map(Job::from).collect())
    }

    fn disabled_workflows(&self) -> Result<Vec<String>> {
        // This list has no pages.
        Ok(workflows::disabled_in(&[self.get("/actions/workflows")?]))
    }

    fn job_log(&self, job: &Job, limit: usize) -> Result<Option<String>> {
        let path = self.path(&format!("/actions/jobs/{}/logs", job.id));
        unless_missing(self.client.tail(&path, limit))
    }

    fn reviews(&self, number: u64) -> Result<Vec<Review>> {
        let submitted = self.submitted_reviews(number)?.into_iter();
        Ok(submitted.map(Review::from).collect())
    }

    fn post_review(&self, number: u64, review: &NewReview) -> Result<()> {
        let comments = review.comments.iter().map(|comment| {
            json!({"path": comment.path, "new_position": comment.line, "body": comment.body})
        });
        let body = json!({
            "event": "COMMENT",
            "commit_id": commit_argument(&review.commit)?,
            "body": review.body,
            "comments": comments.collect::<Vec<_>>(),
        });
        // Gitea would also publish the draft of a person who shares the account.
        if self.has_own_draft(number)? {
            return self.post_comment(number, &body_with_comments(review));
        }
        self.post(&format!("/pulls/{number}/reviews"), &body)
    }

    fn comments(&self, number: u64) -> Result<Vec<Comment>> {
        let all = self.plain_comments(number)?;
        Ok(all.into_iter().map(Comment::from).collect())
    }

    fn post_comment(&self, number: u64, body: &str) -> Result<()> {
        self.post(
            &format!("/issues/{number}/comments"),
            &json!({"body": body}),
        )
    }

    fn posts(&self, number: u64) -> Result<Vec<Post>> {
        self.list_posts(number)
    }

    fn is_edited(&self, _number: u64, post: &Post) -> Result<bool> {
        if post.kind != PostKind::Comment {
            return Ok(post.may_be_edited);
        }
        match self.is_original(post) {
            Err(Error::NotFound) => Ok(true),
            is_original => Ok(!is_original?),
        }
    }

    fn edit_post(&self, post: &Post, body: &str) -> Result<()> {
        // The id of a review would name an unrelated comment.
        if matches!(post.kind, PostKind::Review { .. }) {
            return Err(review_is_not_editable());
        }
        let path = self.path(&format!("/issues/comments/{}", post.id));
        self.client
            .send(Method::PATCH, &path, Some(&json!({"body": body})))?;
        Ok(())
    }

    fn retargeted_at(&self, number: u64) -> Result<Option<String>> {
        let events = self.timeline(number)?;
        let last = events.iter().rfind(|it| it.kind == "change_target_branch");
        last.map(|it| utc(&it.created_at)).transpose()
    }

    fn pushes(&self, request: &Request) -> Result<Vec<Push>> {
        self.list_pushes(request)
    }

    fn merge_event(&self, number: u64) -> Result<MergeEvent> {
        let pull = self.pull(number)?;
        Ok(MergeEvent {
            by: pull.merged_by.map(|user| json::account(Some(user))),
            at: pull.merged_at.as_deref().map(utc).transpose()?,
        })
    }

    fn account_named(&self, login: &str) -> Result<Account> {
        let user = self.client.get(&format!("/users/{}", segment(login)?))?;
        let account = json::account(Some(user.json()?));
        // Gitea redirects a former login to the account that had it.
        if !account.login.eq_ignore_ascii_case(login) {
            return Err(Error::NotFound);
        }
        Ok(account)
    }

    fn present_login(&self, account: &Account) -> Result<Option<String>> {
        self.login_of(account)
    }

    fn is_bot(&self, account: &Account) -> Result<bool> {
        // The API does not show which other accounts were created as bots.
        Ok(account.id == json::ACTIONS_ACCOUNT)
    }

    fn labelling(&self, number: u64, label: &str) -> Result<Option<Labelling>> {
        let (pushes, others): (Vec<_>, Vec<_>) = self
            .timeline(number)?
            .into_iter()
            .partition(|event| event.kind == "pull_push");
        let is_about_label = |event: &json::Event| {
            event.kind == "label" && event.label.as_ref().is_some_and(|own| own.name == label)
        };
        let about_label = others.into_iter().filter(is_about_label);
        let added = match about_label.max_by_key(|event| event.id) {
            Some(event) if event.body == "1" => event,
            _ => return Ok(None),
        };
        let is_pushed_since = match pushes.iter().max_by_key(|push| push.id) {
            Some(push) if push.id > added.id => Answer::Yes,
            // The head moves before Gitea records the push.
            Some(push) if pushed_head(push) == Some(self.request(number)?.head) => Answer::No,
            _ => Answer::Unknown,
        };
        Ok(Some(Labelling {
            id: added.id,
            account: json::account(added.user),
            at: utc(&added.created_at)?,
            is_pushed_since,
        }))
    }

    fn remove_label(&self, number: u64, label: &str) -> Result<()> {
        // A repository and its organization can each have a label of this name.
        let labels = self.pull(number)?.labels.into_iter().flatten();
        for found in labels.filter(|found| found.name == label) {
            self.delete(&format!("/issues/{number}/labels/{}", found.id))?;
        }
        Ok(())
    }

    fn open_request(&self, request: &NewRequest) -> Result<Request> {
        let body = json!({
            "title": request.title,
            "body": request.body,
            "head": request.branch,
            "base": request.target,
        });
        let response = self
            .client
            .send(Method::POST, &self.path("/pulls"), Some(&body))?;
        response.json::<json::Pull>()?.into_request()
    }

    fn close_request(&self, number: u64) -> Result<()> {
        let path = self.path(&format!("/pulls/{number}"));
        self.client
            .send(Method::PATCH, &path, Some(&json!({"state": "closed"})))?;
        Ok(())
    }

    fn update_branch(&self, number: u64, head: &str) -> Result<UpdateOutcome> {
        self.update_once(number, &commit_argument(head)?)
    }

    fn merge(&self, number: u64, head: &str, method: MergeMethod) -> Result<MergeOutcome> {
        self.merge_once(number, &commit_argument(head)?, method)
    }

    fn delete_branch(&self, branch: &str) -> Result<()> {
        self.delete(&format!("/branches/{}", encode_branch(branch)?))
    }
}

/// Returns the head after a push. `None` if the event does not name it.
fn pushed_head(event: &json::Event) -> Option<String> {
    let mut push: json::Push = serde_json::from_str(&event.body).ok()?;
    push.commit_ids.pop()
}
