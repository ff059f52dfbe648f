//! What `start` reports about a panel in pull-request mode.

use schemars::JsonSchema;
use serde::Serialize;

use super::connection::Connection;
use super::own_request::OwnRequest;
use crate::charter::MemberName;
use crate::service::forge::requests::STATUS;
use crate::setup::document::{Document, PULL_REQUESTS};
use crate::wording::{with_and, with_commas};

/// How a panel handles pull requests.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct RequestMode {
    /// The name of the commit status that the panel posts.
    pub status: &'static str,
    /// Whether the forge requires that status for a merge. `None` if this run has not asked the
    /// forge, or the token cannot tell.
    pub status_required: Option<bool>,
    /// The page on which an administrator requires it. `None` if this run has not asked the forge.
    pub rules_url: Option<String>,
    /// The workflow files and statuses that must succeed. They are untrusted text.
    pub expected: Vec<String>,
    /// The patterns of the branches whose requests the panel merges.
    pub auto_merge: Vec<String>,
    /// Whether the panel pushes the ledger to the forge.
    pub publishes_ledger: bool,
    /// The request that adds the line for agents. `None` unless this run has turned the mode on,
    /// and the branch lacks the line.
    pub own_request: Option<OwnRequest>,
}

impl RequestMode {
    /// Returns `None` for the settings of direct mode.
    pub(crate) fn of(document: &Document, forge: Option<&Connection>) -> Option<Self> {
        if !document.has_pull_requests() {
            return None;
        }
        Some(Self {
            status: STATUS,
            status_required: forge.and_then(|it| it.access.requires_status()),
            rules_url: forge.map(|it| it.access.rules_url.clone()),
            expected: document.list(PULL_REQUESTS, "expect"),
            auto_merge: document.list(PULL_REQUESTS, "auto_merge"),
            publishes_ledger: document.publishes_ledger(),
            own_request: None,
        })
    }

    /// Says who reviews, and which CI must pass. `verb` is `are now` or `will be`.
    pub fn rule(&self, branch: &str, verb: &str, reviewers: &[MemberName]) -> String {
        let reviewers = with_and(reviewers);
        let rule = format!("Pull requests for {branch} {verb} reviewed by {reviewers}.");
        if self.expected.is_empty() {
            return rule;
        }
        format!("{rule} Expected CI: {}.", with_commas(&self.expected))
    }

    /// Says what the panel does on the forge, beside its posts.
    pub fn effects(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if !self.auto_merge.is_empty() {
            let patterns = with_and(&self.auto_merge);
            lines.push(format!(
                "The panel merges the cleared requests from {patterns}."
            ));
        }
        if self.publishes_ledger {
            lines.push(
                "The ledger is published on the forge, with the text of all findings. \
                 --no-publish-ledger ends that."
                    .to_owned(),
            );
        }
        lines
    }
}
