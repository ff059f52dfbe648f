//! Shows the other commands of a clone that the models of its team are at work.

use std::fs::File;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::repo::Repo;
use git_quorum_team::session::watch_mark::{Mark, mark_watching};

use super::settings::Settings;

/// While these marks are set, people get a change only after the models.
pub(super) struct ModelMarks {
    models: Vec<MemberName>,
    locks: Vec<File>,
}

impl ModelMarks {
    /// Sets the marks. A panel has none.
    pub(super) fn new(settings: &Settings, repo: &Repo) -> Self {
        let mut marks = Self {
            models: Vec::new(),
            locks: Vec::new(),
        };
        if settings.reads_first {
            marks.models.extend(settings.reviewers.keys().cloned());
        }
        marks.set(repo, true);
        marks
    }

    /// Keeps the marks only while the loop works, so that no failure of ours hides a change.
    pub(super) fn set(&mut self, repo: &Repo, is_working: bool) {
        if !is_working {
            self.locks.clear();
        } else if self.locks.is_empty() {
            for model in &self.models {
                self.locks
                    .extend(mark_watching(repo, Some(model), Mark::Reviews));
            }
        }
    }
}
