//! What `start` reports about a panel in pull-request mode.

use git_quorum_core::charter::MemberName;
use git_quorum_repository::wording::with_and;
use schemars::JsonSchema;
use serde::Serialize;

use super::access::Access;
use super::ci::{CiChoice, CiOverview, CiSurvey};
use super::maintainers::TRUST;
use super::own_request::OwnRequest;
use crate::service::forge::requests::STATUS;
use crate::start::document::{Document, PULL_REQUESTS};

/// How a panel handles pull requests.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct RequestMode {
    /// The name of the commit status that the panel posts.
    pub status: &'static str,
    /// Whether the forge requires that status for a merge. `None` if this run has not asked the
    /// forge, or the token cannot tell.
    pub status_required: Option<bool>,
    /// The page on which an administrator requires it. `None` if this run has not asked the forge.
    pub rules_url: Option<String>,
    /// Whether the forge has said that the repository's plan has no rules to require it.
    pub plan_lacks_rules: bool,
    /// The workflow files and statuses that must succeed where they apply. They are untrusted text.
    pub expected: Vec<String>,
    /// Which CI applies to which requests.
    pub ci: CiOverview,
    /// The patterns of the branches whose requests the panel merges.
    pub auto_merge: Vec<String>,
    /// The logins of the maintainers, as they were when the owner named them.
    pub maintainers: Vec<String>,
    /// Whether the panel pushes the ledger to the forge.
    pub publishes_ledger: bool,
    /// The request that adds the line for agents. `None` unless this run has turned the mode on,
    /// and the branch lacks the line.
    pub own_request: Option<OwnRequest>,
}

impl RequestMode {
    /// Returns `None` for the settings of direct mode.
    pub(crate) fn of(
        document: &Document,
        survey: &CiSurvey,
        access: Option<&Access>,
    ) -> Option<Self> {
        if !document.has_pull_requests() {
            return None;
        }
        let rules = access.and_then(|it| it.rules.as_ref());
        let ci = CiOverview::of(&CiChoice::of(document), survey, rules);
        Some(Self {
            status: STATUS,
            status_required: access.and_then(Access::requires_status),
            rules_url: access.map(|it| it.rules_url.clone()),
            plan_lacks_rules: access.is_some_and(|it| it.plan_lacks_rules),
            expected: [&ci.always[..], &ci.by_paths].concat(),
            ci,
            auto_merge: document.list(PULL_REQUESTS, "auto_merge"),
            maintainers: Vec::from_iter(document.maintainers().into_iter().map(|it| it.login)),
            publishes_ledger: document.publishes_ledger(),
            own_request: None,
        })
    }

    /// Says who reviews, and which CI must pass. `verb` is `are now` or `will be`.
    pub fn rule(&self, branch: &str, verb: &str, reviewers: &[MemberName]) -> String {
        let reviewers = with_and(reviewers);
        let ci = self.ci.headline();
        format!("Pull requests for {branch} {verb} reviewed by {reviewers}. {ci}")
    }

    /// Says what the panel does on the forge, beside its posts.
    pub fn effects(&self) -> Vec<String> {
        let mut lines = self.ci.details();
        if !self.auto_merge.is_empty() {
            let patterns = with_and(&self.auto_merge);
            lines.push(format!(
                "The panel merges the cleared requests from {patterns}."
            ));
        }
        if !self.maintainers.is_empty() {
            let logins = with_and(&self.maintainers);
            lines.push(format!(
                "On the requests of others, {logins} can approve, accept or dismiss findings, and \
                 waive CI."
            ));
            lines.push(TRUST.to_owned());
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
