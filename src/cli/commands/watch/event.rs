//! An event as `watch` and `team watch` print it.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;

use crate::charter::MemberName;
use crate::cli::commands::next::{self, ListedTask};
use crate::cli::texts::request::event_text;
use crate::client::changes::forge::request::{RequestView, Requests};
use crate::client::changes::state::next::Task;
use crate::client::runtime::watch::Event;

/// Something that happened.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct WatchedEvent {
    #[serde(flatten)]
    pub event: Event,
    /// The pull request of the proposal. Absent if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    request: Option<RequestView>,
}

impl WatchedEvent {
    pub fn new(event: Event, requests: &Requests) -> Self {
        let request = event.change_id.and_then(|id| requests.get(&id)).cloned();
        Self { event, request }
    }

    pub fn text(&self) -> String {
        event_text(&self.event, self.request.as_ref())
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
