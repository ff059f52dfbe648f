//! What a member's `watch` is doing, for the other commands of its clone. A report counts only while
//! its `watch` runs. Nobody sees a watcher in the background end, so that one also leaves its reason.

use std::path::PathBuf;

use git_quorum_core::charter::{MemberKind, MemberName};
use git_quorum_core::consensus::{Need, State};
use git_quorum_core::id::EntryId;
use git_quorum_repository::analysis::absences::describe_machines;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::time::rfc3339_of_millis;
use serde::{Deserialize, Serialize};

use super::Session;
use super::watch_mark::{Mark, file_of, is_observing, is_watching, running_watchers};
use crate::note::Note;

#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WatchReport {
    /// What keeps failing, as the end of a sentence about the watcher.
    pub failure: Option<String>,
    /// Whether an ssh-agent with the key would cure that.
    #[serde(default)]
    pub lacks_agent: bool,
    /// Whether the remote denies access, which another ssh-agent may cure too.
    #[serde(default)]
    pub is_denied: bool,
    #[serde(default)]
    pub runs: Vec<RunningCheck>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RunningCheck {
    pub change: EntryId,
    pub name: MemberName,
    /// In milliseconds since 1970.
    pub since: i64,
}

fn path(repo: &Repo, member: Option<&MemberName>) -> PathBuf {
    let mut name = file_of(repo, "watch", member).into_os_string();
    name.push(".json");
    name.into()
}

fn path_of_end(repo: &Repo) -> PathBuf {
    repo.quorum_dir().join("watcher-ended")
}

/// Records why the clone's watcher in the background has ended.
pub fn record_end(repo: &Repo, why: &str) {
    repo.write_cache(&path_of_end(repo), why.as_bytes());
}

/// Returns whether that record exists.
pub(crate) fn has_ended(repo: &Repo) -> bool {
    path_of_end(repo).exists()
}

/// Removes that record, because the watcher runs again or its user has stopped it.
pub fn forget_end(repo: &Repo) {
    // The record is nearly always absent. One that stays only causes a note.
    let _ = std::fs::remove_file(path_of_end(repo));
}

/// Returns whether the last sync or landing of a member's watcher has failed.
pub(crate) fn is_failing(repo: &Repo, member: &MemberName) -> bool {
    WatchReport::read(repo, Some(member)).failure.is_some()
}

/// Returns whether a watcher of this clone keeps failing in a way that another ssh-agent may cure.
pub(crate) fn may_need_agent(repo: &Repo) -> bool {
    running_watchers(repo).iter().any(|member| {
        let report = WatchReport::read(repo, member.as_ref());
        report.lacks_agent || report.is_denied
    })
}

impl WatchReport {
    /// A file that is missing or damaged reports nothing, until the next tick writes it again.
    fn read(repo: &Repo, member: Option<&MemberName>) -> Self {
        let bytes = std::fs::read(path(repo, member)).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    /// Ignores failures, because a full disk must not end the watcher. The next tick tries again.
    pub(crate) fn publish(&self, repo: &Repo, member: Option<&MemberName>) {
        if *self != Self::read(repo, member)
            && let Ok(sharing) = repo.sharing()
            && let Ok(bytes) = serde_json::to_vec(self)
        {
            let _ = sharing.write(&path(repo, member), &bytes);
        }
    }

    /// `member` says whose watcher it is.
    fn sentences(self, member: &str) -> Vec<String> {
        let mut sentences = Vec::new();
        if let Some(failure) = self.failure {
            sentences.push(format!(
                "The watcher of {member} keeps trying, but {failure}"
            ));
        }
        if self.lacks_agent {
            sentences.push(format!(
                "Load the key of {member} with `ssh-add`, or unlock the ssh-agent. If you have a new \
                 agent since the watcher started, start it again: git quorum team watch --background"
            ));
        }
        for run in self.runs {
            sentences.push(format!(
                "{member} has been running the check {} on {} since {}.",
                run.name,
                run.change.short(),
                rfc3339_of_millis(run.since)
            ));
        }
        sentences
    }
}

impl Session {
    /// Says what the watchers of this clone and its worktrees are testing, and what keeps failing.
    pub fn notes_on_watchers(&self) -> Vec<Note> {
        // The command has done its work, so a note that cannot be made must not fail it.
        let Ok((_, charter)) = self.charter() else {
            return Vec::new();
        };
        let mut sentences = Vec::new();
        if let Ok(why) = std::fs::read_to_string(path_of_end(&self.repo)) {
            sentences.push(format!("The watcher in the background has ended: {why}"));
        }
        if is_observing(&self.repo) {
            sentences.extend(WatchReport::read(&self.repo, None).sentences("this clone"));
        }
        for name in charter.members().iter().map(|member| &member.name) {
            if is_watching(&self.repo, name, Mark::Runs) {
                sentences
                    .extend(WatchReport::read(&self.repo, Some(name)).sentences(name.as_str()));
            }
        }
        Vec::from_iter(sentences.into_iter().map(Note::ToDo))
    }

    /// Tells a person who has approved a change that it still needs her machine, unless her watcher
    /// runs. Programs stay in a loop that votes.
    pub fn note_on_machine(&self, name: &MemberName, change: EntryId) -> Option<Note> {
        let tally = &self.loaded.tally;
        let (_, charter) = self.charter().ok()?;
        let member = charter.member(name)?;
        let report = tally.report(tally.current_version(change))?;
        let has_voted = report.needs == Need::Precommits && !report.missing.contains(name);
        let is_needed = member.vote
            && !has_voted
            && !tally.is_for_forge(change)
            && matches!(report.state, State::Open | State::Approved | State::Queued);
        let has_watcher = is_watching(&self.repo, name, Mark::Exchanges);
        if member.kind != MemberKind::Human || !is_needed || has_watcher {
            return None;
        }
        Some(Note::ToDo(format!(
            "You have yet to vote on this change, and no watcher runs for you here. {} To vote \
             automatically: git quorum team watch --background",
            describe_machines(charter)
        )))
    }
}
