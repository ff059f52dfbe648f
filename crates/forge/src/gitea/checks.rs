//! Reads statuses, workflow runs and logs on Gitea.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;

use super::{Gitea, json};
use crate::origin::Origin;
use crate::{Account, CheckState, Error, Result, Run, Status};

/// The most pages of runs for one head, or of jobs in one run.
const MAX_PAGES: usize = 100;

impl Gitea {
    pub(super) fn newest_statuses(&self, commit: &str) -> Result<Vec<Status>> {
        let mut newest = BTreeMap::new();
        for (_, status) in self.all_statuses(commit)? {
            newest.insert(status.context.clone(), status);
        }
        Ok(newest.into_values().collect())
    }

    pub(super) fn all_statuses(&self, commit: &str) -> Result<Vec<(Account, Status)>> {
        // The usual order is by whole seconds, which is not stable from page to page.
        let path = format!("/commits/{commit}/statuses?sort=highestindex&limit=50");
        let mut all: Vec<json::Status> = self.client.get_all(&self.path(&path))?;
        all.sort_by_key(|status| status.id);
        let origin = Origin::of(&self.address.api)?;
        let mut history = Vec::new();
        for status in all {
            let url = match status.target_url {
                url if url.is_empty() => None,
                // Gitea's own CI gives only a path.
                url if url.starts_with('/') => Some(format!("{origin}{url}")),
                url => Some(url),
            };
            let state = match json::check_state(&status.status) {
                // Some versions of Forgejo and Gitea post a skipped job as a success.
                CheckState::Success if status.description == "Has been skipped" => {
                    CheckState::Skipped
                }
                state => state,
            };
            let converted = Status {
                context: status.context,
                state,
                description: status.description,
                url,
            };
            history.push((json::account(status.creator), converted));
        }
        Ok(history)
    }

    /// Gitea 1.25 lists runs only for the repository's owner, and earlier versions list none. Every
    /// job also has a commit status, so other tokens miss no result.
    pub(super) fn list_runs(&self, head: &str) -> Result<Option<Vec<json::Run>>> {
        let path = format!("/actions/runs?head_sha={head}&limit=50");
        let runs: Vec<json::Run> = match self.counted(&path) {
            Err(Error::NotFound) => return Ok(None),
            Err(Error::Forbidden { permission }) if permission.contains("be the owner") => {
                return Ok(None);
            }
            result => result?,
        };
        let for_head = runs.into_iter().filter(|run| run.is_for(head));
        Ok(Some(for_head.collect()))
    }

    pub(super) fn list_jobs(&self, run: &Run) -> Result<Vec<json::Job>> {
        self.counted(&format!("/actions/runs/{}/jobs?limit=50", run.id))
    }

    /// Reads a list whose pages state its length in the body.
    fn counted<T: DeserializeOwned>(&self, path: &str) -> Result<Vec<T>> {
        let mut all = Vec::new();
        for number in 1..=MAX_PAGES {
            let page: json::Counted<T> = self.get(&format!("{path}&page={number}"))?;
            let items = page.items.unwrap_or_default();
            let is_empty = items.is_empty();
            all.extend(items);
            if is_empty || all.len() >= page.total_count {
                return Ok(all);
            }
        }
        Err(Error::TooLarge)
    }
}
