//! What the tests read of the panel's posts, and how they play the project's CI.

use std::time::{Duration, Instant};

use git_quorum_forge::{CheckState, Forge, RequestState};
use serde_json::Value;

use super::Hosted;
use super::hosted::STATUS;

/// How the hidden line of a summary begins.
pub const SUMMARY: &str = "<!-- git-quorum summary";

/// The option with which a panel expects the status that [`Hosted::ci`] posts.
pub const EXPECT_CI: &str = "--expect=build";

impl Hosted {
    pub fn forge(&self) -> Box<dyn Forge> {
        self.project.connect(&self.ann)
    }

    /// Reports a result of CI on a commit, such as `success`.
    pub fn ci(&self, commit: &str, state: &str) {
        self.project.post_status(&self.ann, commit, "build", state);
    }

    /// Opens a request whose CI passes, and waits until it is green. Returns its number and head.
    pub fn cleared(&self, branch: &str, file: &str) -> (u64, String) {
        let (number, head) = self.request(branch, file, "fine\n");
        self.ci(&head, "success");
        self.wait_for_status(&head, CheckState::Success);
        (number, head)
    }

    /// Waits until the text of our status of a commit contains some words.
    pub fn wait_for_words(&self, commit: &str, words: &str) {
        let says = || {
            self.status(commit)
                .is_some_and(|it| it.description.contains(words))
        };
        self.solo.wait(says);
    }

    /// Returns the text of every status that the panel has posted for a commit, the oldest first.
    pub fn posted_statuses(&self, commit: &str) -> Vec<String> {
        let path = self.project.path(&format!("/statuses/{commit}?limit=50"));
        let mut all = self
            .ann
            .api("GET", &path, Value::Null)
            .as_array()
            .unwrap()
            .clone();
        all.retain(|it| it["context"] == STATUS);
        all.sort_by_key(|it| it["id"].as_u64());
        // A status is set again to give it the link to the summary.
        all.dedup_by(|new, old| {
            new["description"] == old["description"] && new["target_url"] != old["target_url"]
        });
        let texts = all.iter().map(|it| it["description"].as_str().unwrap());
        texts.map(str::to_owned).collect()
    }

    /// Returns the texts of the posts on a request that contain some words.
    pub fn posts_with(&self, number: u64, words: &str) -> Vec<String> {
        let posts = self.forge().posts(number).unwrap().into_iter();
        posts
            .map(|it| it.body)
            .filter(|it| it.contains(words))
            .collect()
    }

    /// Waits until the only summary of a request contains some words, and returns it.
    pub fn wait_for_summary(&self, number: u64, words: &str) -> String {
        let mut summaries = Vec::new();
        self.solo.wait(|| {
            summaries = self.posts_with(number, SUMMARY);
            summaries.iter().any(|it| it.contains(words))
        });
        assert_eq!(summaries.len(), 1, "{summaries:?}");
        summaries.remove(0)
    }

    pub fn is_open(&self, number: u64) -> bool {
        self.forge().request(number).unwrap().state == RequestState::Open
    }

    pub fn is_merged(&self, number: u64) -> bool {
        let state = self.forge().request(number).unwrap().state;
        matches!(state, RequestState::Merged { .. })
    }

    /// Waits until the panel has merged a request, or closed it because Gitea lost track of its
    /// merge. Shows Gitea's view if neither happens.
    ///
    /// Gitea refuses a request while it looks for conflicts, so others may be merged first. The time
    /// limit therefore begins again with each merge.
    pub fn wait_for_merge(&self, number: u64) {
        let mut main = None;
        let mut moved_at = Instant::now();
        while self.is_open(number) {
            let value = self.project.tip("main");
            if value != main {
                main = value;
                moved_at = Instant::now();
            }
            if moved_at.elapsed() > Duration::from_secs(120) {
                let request = self.forge().request(number).unwrap();
                let statuses = self.posted_statuses(&request.head);
                let by_hand = self.project.try_merge(&self.ann, number, "squash");
                panic!(
                    "{request:?} {statuses:?} {by_hand:?}\n{}",
                    self.host.gitea().log()
                );
            }
            std::thread::sleep(Duration::from_millis(500));
        }
    }

    /// Runs a command as the owner, with her key.
    pub fn as_owner(&self, args: &[&str]) -> Value {
        let owner = ["--as", "owner", "--key", &self.solo.owner_key];
        self.solo.app.ok(&[args, &owner].concat())
    }

    /// Waits until the last event or the health of the panel contains some words.
    pub fn wait_for_event(&self, words: &str) {
        let file = self.solo.panel().join("events.jsonl");
        self.solo
            .wait(|| std::fs::read_to_string(&file).unwrap().contains(words));
    }
}
