//! The repository's activity feed, with pushes and plain comments.

use std::collections::BTreeMap;

use git2::Oid;
use serde_json::{Value, json};

use super::now;

/// The most characters that an entry keeps of a comment.
const MAX_CHARACTERS: usize = 200;

#[derive(Default)]
pub struct Feed {
    /// The newest first.
    pub entries: Vec<Value>,
    tips: BTreeMap<String, Oid>,
}

impl Feed {
    /// Records each branch that has moved. `pusher` returns the account that moved it.
    pub fn follow(&mut self, tips: BTreeMap<String, Oid>, pusher: impl Fn(&str, Oid) -> Value) {
        for (branch, tip) in &tips {
            let old = self.tips.get(branch).copied();
            if old == Some(*tip) {
                continue;
            }
            let entry = json!({
                "op_type": "commit_repo",
                "act_user": pusher(branch, *tip),
                "ref_name": format!("refs/heads/{branch}"),
                "comment_id": 0,
            });
            if old.is_none() {
                self.add(entry.clone(), String::new());
            }
            let comparison = old.map(|old| format!("ann/app/compare/{old}...{tip}"));
            let commits = json!({
                "HeadCommit": {"Sha1": tip.to_string()},
                "CompareURL": comparison.unwrap_or_default(),
            });
            self.add(entry, commits.to_string());
        }
        self.tips = tips;
    }

    pub fn add_comment(&mut self, number: &str, comment: &Value) {
        let body = comment["body"].as_str().unwrap();
        let mut start: String = body.chars().take(MAX_CHARACTERS).collect();
        if start != body {
            start.push('…');
        }
        let entry = json!({
            "op_type": "comment_pull",
            "act_user": comment["user"],
            "ref_name": "",
            "comment_id": comment["id"],
        });
        self.add(entry, format!("{number}|{start}"));
    }

    fn add(&mut self, mut entry: Value, content: String) {
        entry["id"] = (self.entries.len() + 1).into();
        entry["content"] = content.into();
        entry["created"] = now().into();
        self.entries.insert(0, entry);
    }
}
