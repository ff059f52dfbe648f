//! An event as `watch` and `team watch` print it.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::{with_and, with_or};
use git_quorum_team::changes::agenda::task::Task;
use git_quorum_team::runtime::awaited_members::{AwaitedMembers, AwaitedWork};
use git_quorum_team::runtime::events::{Details, Withdrawal};
use git_quorum_team::runtime::watch::WatchedEvent;
use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::commands::next::{self, ListedTask};
use crate::cli::texts::request::event_text;

/// Returns the line of an event.
pub(super) fn text_of(seen: &WatchedEvent) -> String {
    let text = event_text(&seen.event, seen.request.as_ref());
    let Details {
        parts,
        batch,
        commit,
        approved_by,
    } = &seen.details;
    let mut facts = Vec::new();
    if !parts.is_empty() {
        let ids = with_and(parts.iter().map(|it| it.short()));
        facts.push(format!("a batch of {ids}"));
    }
    facts.extend(batch.map(|it| format!("in the batch {}", it.short())));
    facts.extend(commit.map(|it| format!("commit {}", it.short())));
    if !approved_by.is_empty() {
        facts.push(format!("approved by {}", with_and(approved_by)));
    }
    if facts.is_empty() {
        return text;
    }
    format!("{text} ({})", facts.join("; "))
}

/// An author has withdrawn or replaced her change.
#[derive(Debug, Serialize, JsonSchema)]
pub(in crate::cli::commands) struct WithdrawnEvent {
    /// Always `withdrawn`.
    event: &'static str,
    #[serde(flatten)]
    withdrawal: Withdrawal,
    /// Always empty. The author's reason is a comment, which has an event of its own.
    reason: &'static str,
    /// The member whose watch reports it. Only `team watch` has this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    watcher: Option<MemberName>,
}

impl WithdrawnEvent {
    pub(super) fn new(withdrawal: Withdrawal, watcher: Option<&MemberName>) -> Self {
        Self {
            event: "withdrawn",
            withdrawal,
            reason: "",
            watcher: watcher.cloned(),
        }
    }

    pub(super) fn text(&self) -> String {
        let change = &self.withdrawal;
        let title = Untrusted(&change.title).quoted();
        let id = change.change_id.short();
        let text = format!("withdrawn by {}: {id} {title}", change.member);
        match change.replaced_by {
            Some(new) => format!("{text} (replaced by {})", new.short()),
            None => text,
        }
    }
}

/// A change has begun to wait for members. Only a voter's watcher with --notify reports this.
#[derive(Debug, Serialize, JsonSchema)]
pub(in crate::cli::commands) struct WaitingEvent {
    /// Always `waiting`.
    event: &'static str,
    #[serde(flatten)]
    awaited: AwaitedMembers,
    /// The member whose watch reports it. Only `team watch` has this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    watcher: Option<MemberName>,
}

impl WaitingEvent {
    pub(super) fn new(awaited: AwaitedMembers, watcher: Option<&MemberName>) -> Self {
        Self {
            event: "waiting",
            awaited,
            watcher: watcher.cloned(),
        }
    }

    pub(super) fn text(&self) -> String {
        let change = &self.awaited;
        let work = if change.needs == AwaitedWork::Review {
            "a review"
        } else {
            "a revision"
        };
        format!(
            "waiting for {work} by {}: {} {}",
            with_or(&change.members),
            change.change_id.short(),
            Untrusted(&change.title).quoted()
        )
    }
}

/// Something that happened in a team.
#[derive(Debug, Serialize, JsonSchema)]
pub(in crate::cli::commands) struct TeamEvent {
    #[serde(flatten)]
    pub(super) seen: WatchedEvent,
    /// The member whose watch reports it.
    pub(super) watcher: MemberName,
}

/// Something has become a member's task. Only a watcher with --notify reports this.
#[derive(Debug, Serialize, JsonSchema)]
pub(in crate::cli::commands) struct TaskEvent {
    /// Always `task`.
    event: &'static str,
    /// The member whose task it is.
    member: MemberName,
    /// The member whose watch reports it, which is the same.
    watcher: MemberName,
    #[serde(flatten)]
    task: ListedTask,
}

impl TaskEvent {
    pub(super) fn new(member: &MemberName, task: Task) -> Self {
        Self {
            event: "task",
            member: member.clone(),
            watcher: member.clone(),
            task: next::with_command(task, &BTreeMap::new()),
        }
    }

    pub(super) fn text(&self) -> String {
        let summary = next::summary(&self.task, usize::MAX);
        let advice = next::advice(&self.task);
        format!("task for {}: {summary}: {advice}", self.member)
    }
}
