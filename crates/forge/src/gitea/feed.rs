//! Reads the repository's activity feed, which keeps what a request's own page forgets.
//!
//! The timeline credits earlier commits to whoever opened the request, omits pushes while it was
//! closed, and loses its pushes at a force-push. A comment's times hide an edit within its first
//! second. The feed has none of these faults, but it omits the accounts that hide their activity.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use serde::Deserialize;

use super::{Gitea, json, pushed_head};
use crate::pushes::{Move, since_creation};
use crate::wire::{commit_id, encode, seconds, utc};
use crate::{Account, Error, Post, Push, Request, Result};

/// How many entries are searched for the creation of a branch. The feed has no filter for that.
const MAX_ENTRIES: usize = 1000;

/// How long after a comment its entry may appear. Gitea writes it in a later transaction.
const ENTRY_LAG: Duration = Duration::from_secs(10);

#[derive(Deserialize)]
struct Entry {
    id: u64,
    op_type: String,
    act_user: Option<json::User>,
    ref_name: String,
    comment_id: u64,
    /// [`Commits`] for a push. Empty for the creation of a branch, which precedes its first push.
    content: String,
    created: String,
}

#[derive(Deserialize)]
struct Commits {
    #[serde(rename = "HeadCommit")]
    head: Commit,
    /// Ends with `/OLD...NEW`.
    #[serde(rename = "CompareURL")]
    comparison: String,
}

#[derive(Deserialize)]
struct Commit {
    #[serde(rename = "Sha1")]
    id: String,
}

impl Entry {
    /// Returns `None` if the entry does not name its commits. That leaves a hole in the record.
    fn into_move(self, is_first: bool) -> Option<Move> {
        let commits: Commits = serde_json::from_str(&self.content).ok()?;
        let from = if is_first {
            None
        } else {
            let (old, _) = commits.comparison.rsplit('/').next()?.split_once("...")?;
            Some(commit_id(old).ok()?)
        };
        let push = Push {
            by: pusher(self.act_user),
            head: commit_id(&commits.head.id).ok()?,
            at: utc(&self.created).ok()?,
        };
        Some(Move { from, push })
    }
}

impl Gitea {
    pub(super) fn list_pushes(&self, request: &Request) -> Result<Vec<Push>> {
        if request.is_fork {
            return self.pushes_in_timeline(request.number);
        }
        let entries = match self.entries_of_branch(&request.branch) {
            Err(Error::NotFound | Error::Forbidden { .. }) => Vec::new(),
            result => result?,
        };
        let mut moves = Vec::new();
        let mut follows_creation = false;
        for entry in entries {
            let is_creation = entry.content.is_empty();
            moves.extend(entry.into_move(follows_creation));
            follows_creation = is_creation;
        }
        if moves.is_empty() {
            return self.pushes_in_timeline(request.number);
        }
        Ok(since_creation(moves))
    }

    /// Returns the entries back to a branch's creation, the oldest first.
    fn entries_of_branch(&self, branch: &str) -> Result<Vec<Entry>> {
        let name = format!("refs/heads/{branch}");
        let mut found = BTreeMap::new();
        let mut created = None;
        let mut count = 0;
        'pages: for page in self.client.pages(&self.path("/activities/feeds?limit=50")) {
            for entry in page?.json::<Vec<Entry>>()? {
                // The entries of one second come in any order.
                if created.as_ref().is_some_and(|time| *time != entry.created) {
                    break 'pages;
                }
                if entry.op_type == "commit_repo" && entry.ref_name == name {
                    if entry.content.is_empty() {
                        created = Some(entry.created.clone());
                    }
                    found.insert(entry.id, entry);
                }
                count += 1;
            }
            if count >= MAX_ENTRIES {
                break;
            }
        }
        Ok(found.into_values().collect())
    }

    /// Begins with an unknown push, because the timeline may have lost any number of them.
    fn pushes_in_timeline(&self, number: u64) -> Result<Vec<Push>> {
        let mut pushes = Vec::new();
        for event in self.timeline(number)? {
            if event.kind == "pull_push"
                && let Some(head) = pushed_head(&event)
            {
                pushes.push(Push {
                    by: pusher(event.user),
                    head: commit_id(&head)?,
                    at: utc(&event.created_at)?,
                });
            }
        }
        if let Some(first) = pushes.first().cloned() {
            pushes.insert(0, Push { by: None, ..first });
        }
        Ok(pushes)
    }

    /// Returns whether the feed confirms that a plain comment has its original text.
    ///
    /// Waits for the entry of a new comment, because a panel refuses an edited command for good.
    pub(super) fn is_original(&self, post: &Post) -> Result<bool> {
        let path = self.path(&format!("/issues/comments/{}", post.id));
        let response = self.client.get(&path)?;
        let comment: json::Comment = response.json()?;
        let age = match (response.date(), seconds(&comment.created_at)) {
            (Some(now), Some(created)) => Duration::from_secs(now.saturating_sub(created)),
            _ => ENTRY_LAG,
        };
        let deadline = Instant::now() + ENTRY_LAG.saturating_sub(age);
        loop {
            let is_last_try = Instant::now() >= deadline;
            match self.entry_of_comment(post.id, &comment.created_at)? {
                Some(entry) => return Ok(confirms(&entry.content, post)),
                None if is_last_try => return Ok(false),
                None => std::thread::sleep(Duration::from_secs(1)),
            }
        }
    }

    fn entry_of_comment(&self, id: u64, created_at: &str) -> Result<Option<Entry>> {
        // Both this time and the feed's days are in the server's zone.
        let day = encode(created_at.split('T').next().unwrap_or_default());
        let path = self.path(&format!("/activities/feeds?limit=50&date={day}"));
        for page in self.client.pages(&path) {
            let entries: Vec<Entry> = page?.json()?;
            if let Some(entry) = entries.into_iter().find(|entry| entry.comment_id == id) {
                return Ok(Some(entry));
            }
        }
        Ok(None)
    }
}

/// Compares a comment with the start that its entry keeps. Only the times can vouch for the rest.
fn confirms(content: &str, post: &Post) -> bool {
    let has_start = |start: &str| {
        !post.may_be_edited && !start.trim().is_empty() && post.body.starts_with(start)
    };
    // Forgejo keeps at most the first line, and does not always mark the cut.
    if let Ok([_, line]) = serde_json::from_str::<[String; 2]>(content) {
        let mut later_lines = post.body.lines().skip(1);
        return has_start(line.trim_end_matches('…')) && !later_lines.any(may_be_command);
    }
    let Some((_, original)) = content.split_once('|') else {
        return false;
    };
    match original.strip_suffix('…') {
        Some(start) => has_start(start),
        None => original == post.body,
    }
}

fn may_be_command(line: &str) -> bool {
    let first_word = line.split_whitespace().find(|it| !it.starts_with('@'));
    first_word.is_some_and(|it| it.starts_with('/'))
}

/// A deleted account could have been anybody's.
fn pusher(user: Option<json::User>) -> Option<Account> {
    let account = json::account(user);
    (account != json::account(None)).then_some(account)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_line_on_forgejo_vouches_for_no_command_below_it() {
        let post = Post {
            body: "Thanks.\n@bob /quorum accept".to_owned(),
            ..Post::default()
        };
        assert!(!confirms(r#"["1","Thanks."]"#, &post));
    }

    #[test]
    fn a_whole_original_decides_alone_and_a_shortened_one_needs_equal_times() {
        for (content, may_be_edited, expected) in [
            ("1|a|b\nc", true, true),
            ("1|a|b", false, false),
            ("1|a|b…", false, true),
            ("1|a|b…", true, false),
            ("1|x…", false, false),
            ("1|…", false, false),
            (r#"["1","a|b"]"#, false, true),
            (r#"["1","a|b"]"#, true, false),
            (r#"["1",""]"#, false, false),
            ("", false, false),
        ] {
            let post = Post {
                body: "a|b\nc".to_owned(),
                may_be_edited,
                ..Post::default()
            };
            assert_eq!(confirms(content, &post), expected, "{content}");
        }
    }
}
