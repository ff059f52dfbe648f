//! Finds, merges and updates requests on Gitea.

use std::collections::HashMap;
use std::sync::PoisonError;

use super::{Gitea, json};
use crate::http::{Method, Response};
use crate::wire::{commit_id, encode, encode_branch, seconds};
use crate::{
    Answer, Changes, Cursor, Error, Forge, MergeMethod, MergeOutcome, Request, RequestState,
    Result, UpdateOutcome, poll,
};

/// How many pages of closed requests are searched for merged ones.
const MERGED_PAGES: usize = 4;

/// How many pages of the newest requests one search for a branch reads.
const NEWEST_PAGES: usize = 4;

/// The oldest request of each branch, among those that were listed. Gitea cannot filter by branch.
#[derive(Default)]
pub(super) struct Branches {
    oldest: HashMap<String, u64>,
    /// The newest request that has been read.
    read_up_to: u64,
    /// Whether a search has stopped at [`NEWEST_PAGES`], so that older requests may be missing.
    is_partial: bool,
}

impl Gitea {
    pub(super) fn pull(&self, number: u64) -> Result<json::Pull> {
        self.get(&format!("/pulls/{number}"))
    }

    /// Corrects the head of a merged request. Gitea reports the branch's tip, which can move on.
    pub(super) fn with_merged_head(&self, mut request: Request) -> Result<Request> {
        if !matches!(request.state, RequestState::Merged { .. }) {
            return Ok(request);
        }
        let name = self.head_ref(request.number);
        let references: Vec<json::Reference> = match self.get(&format!("/git/{name}")) {
            // A migration from another forge may have left out the ref.
            Err(Error::NotFound) => Vec::new(),
            result => result?,
        };
        if let Some(found) = references.iter().find(|found| found.name == name) {
            request.head = commit_id(&found.object.sha)?;
        }
        Ok(request)
    }

    pub(super) fn with_merged_heads(&self, listed: Vec<Request>) -> Result<Vec<Request>> {
        listed
            .into_iter()
            .map(|it| self.with_merged_head(it))
            .collect()
    }

    /// Corrects the heads that can be read, and adds the other requests to `unread`.
    pub(super) fn with_readable_heads(
        &self,
        listed: Vec<Request>,
        unread: &mut Vec<u64>,
    ) -> Vec<Request> {
        let mut readable = Vec::new();
        let mut may_be_down = false;
        for request in listed {
            let number = request.number;
            // Otherwise each of them could wait for its own timeout.
            if may_be_down && matches!(request.state, RequestState::Merged { .. }) {
                unread.push(number);
                continue;
            }
            match self.with_merged_head(request) {
                Ok(corrected) => readable.push(corrected),
                Err(error) => {
                    may_be_down = error.stops_all_calls();
                    unread.push(number);
                }
            }
        }
        readable
    }

    pub(super) fn list_open(&self) -> Result<Vec<Request>> {
        let path = self.path("/pulls?state=open&sort=oldest&limit=50");
        let mut open = Vec::new();
        for page in self.client.pages(&path) {
            open.extend(requests(&page?)?);
        }
        open.sort_by_key(|request| request.number);
        open.dedup_by_key(|request| request.number);
        Ok(open)
    }

    pub(super) fn list_changed(&self, cursor: &Cursor) -> Result<Changes> {
        // The page is short, because Gitea has no ETags and computes each item.
        let path = self.path("/pulls?state=all&sort=recentupdate&limit=20");
        poll::changes(&self.client, &path, cursor, requests)
    }

    pub(super) fn list_merged(&self, target: &str, limit: usize) -> Result<Vec<Request>> {
        let query = "state=closed&sort=recentupdate&limit=50";
        let path = self.path(&format!("/pulls?{query}&base_branch={}", encode(target)));
        let mut merged = Vec::new();
        for page in self.client.pages(&path).take(MERGED_PAGES) {
            for pull in pulls(&page?)?.filter(json::Pull::has_commits) {
                let time = pull.merged_at.as_deref().and_then(seconds);
                let request = pull.into_request()?;
                // Older versions ignore `base_branch`.
                if request.state != RequestState::Closed && request.target == target {
                    merged.push((time, request));
                }
            }
            if merged.len() >= limit {
                break;
            }
        }
        merged.sort_by_key(|(time, request)| std::cmp::Reverse((*time, request.number)));
        merged.truncate(limit);
        Ok(merged.into_iter().map(|(_, request)| request).collect())
    }

    /// Returns the oldest request from a branch of this repository. Old closed requests are found
    /// only for `target`, where `None` means the default branch.
    pub(super) fn oldest_from(
        &self,
        branch: &str,
        target: Option<&str>,
    ) -> Result<Option<Request>> {
        // An interrupted search leaves `read_up_to` as it was, so poison does not matter.
        let mut known = self.branches.lock().unwrap_or_else(PoisonError::into_inner);
        self.read_newest(&mut known)?;
        let mut numbers = Vec::from_iter(known.oldest.get(branch).copied());
        if known.is_partial {
            numbers.extend(match target {
                Some(target) => self.number_between(branch, target)?,
                None => self.number_between(branch, &self.repository()?.default_branch)?,
            });
            // Somebody may have given the request another target.
            for open in self.list_open()? {
                if !open.is_fork && open.branch == branch {
                    numbers.push(open.number);
                }
            }
        }
        let oldest = numbers.into_iter().min();
        oldest.map(|number| self.request(number)).transpose()
    }

    /// Returns a request from `branch` to `target`, in any state and of any age.
    fn number_between(&self, branch: &str, target: &str) -> Result<Option<u64>> {
        let path = format!("/pulls/{}/{}", encode(target), encode_branch(branch)?);
        match self.get::<json::Pull>(&path) {
            Ok(pull) if pull.own_branch() == Some(branch) => Ok(Some(pull.number)),
            Ok(_) | Err(Error::NotFound) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Adds the requests that were opened since the last search.
    fn read_newest(&self, known: &mut Branches) -> Result<()> {
        let mut newest = known.read_up_to;
        // Without `sort`, the newest request is first.
        let pages = self.client.pages(&self.path("/pulls?state=all&limit=50"));
        for (page, count) in pages.zip(1..) {
            let mut is_complete = false;
            for pull in pulls(&page?)? {
                is_complete |= pull.number <= known.read_up_to;
                newest = newest.max(pull.number);
                if let Some(name) = pull.own_branch() {
                    let oldest = known.oldest.entry(name.to_owned()).or_insert(pull.number);
                    *oldest = pull.number.min(*oldest);
                }
            }
            if is_complete {
                break;
            }
            if count == NEWEST_PAGES {
                known.is_partial = true;
                break;
            }
        }
        known.read_up_to = newest;
        Ok(())
    }

    pub(super) fn merge_once(
        &self,
        number: u64,
        head: &str,
        method: MergeMethod,
    ) -> Result<MergeOutcome> {
        // An earlier call may have merged the request although it failed.
        if let Some(outcome) = MergeOutcome::settled(&self.request(number)?, head) {
            return Ok(outcome);
        }
        let body = serde_json::json!({"Do": json::merge_style(method), "head_commit_id": head});
        let path = self.path(&format!("/pulls/{number}/merge"));
        let failure = match self.client.send(Method::POST, &path, Some(&body)) {
            Ok(_) => Error::malformed("the forge confirms a merge, but the request is still open"),
            Err(error @ (Error::Refused { .. } | Error::Server { .. })) => error,
            Err(error) => return Err(error),
        };
        let request = self.request(number)?;
        if let Some(outcome) = MergeOutcome::settled(&request, head) {
            return Ok(outcome);
        }
        let cannot_fast_forward =
            method == MergeMethod::FastForward && request.is_behind == Answer::Yes;
        match failure {
            Error::Refused { message, .. } if message.contains("is behind the base branch") => {
                Ok(MergeOutcome::Behind)
            }
            Error::Refused { message, .. } if message.contains("required status checks") => {
                let required = self.rules(&request.target)?.required_statuses;
                let names = required.unwrap_or_default().join(", ");
                let message = format!("{message}. The branch requires: {names}");
                Ok(MergeOutcome::Refused { message })
            }
            Error::Refused { message, .. } => Ok(MergeOutcome::Refused { message }),
            // Gitea reports this as a failure of its own, without a message.
            Error::Server { .. } if cannot_fast_forward => Ok(MergeOutcome::Behind),
            error => Err(error),
        }
    }

    /// Gitea cannot pin the head here. After a race, the target is merged into the newer head.
    pub(super) fn update_once(&self, number: u64, head: &str) -> Result<UpdateOutcome> {
        let request = self.request(number)?;
        if request.head != head {
            return Ok(UpdateOutcome::HeadMoved);
        }
        // Gitea would answer with status 500.
        if request.is_behind == Answer::No {
            let message = "The branch already contains its target.".to_owned();
            return Ok(UpdateOutcome::Refused { message });
        }
        let path = self.path(&format!("/pulls/{number}/update?style=merge"));
        match self.client.send(Method::POST, &path, None) {
            Ok(_) => Ok(UpdateOutcome::Accepted),
            Err(Error::Refused { message, .. }) => Ok(UpdateOutcome::Refused { message }),
            Err(error) => Err(error),
        }
    }
}

/// Gitea lists `null` for a request that it cannot load.
fn pulls(page: &Response) -> Result<impl Iterator<Item = json::Pull> + use<>> {
    let items: Vec<Option<json::Pull>> = page.json()?;
    Ok(items.into_iter().flatten())
}

/// Leaves out requests without commits, so that one of them does not hide all others.
fn requests(page: &Response) -> Result<Vec<Request>> {
    let usable = pulls(page)?.filter(json::Pull::has_commits);
    usable.map(json::Pull::into_request).collect()
}
