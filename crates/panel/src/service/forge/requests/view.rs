//! What a panel has last seen on the forge, as plain data.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_forge::ci::Reports;
use git_quorum_forge::{Account, CheckState, Job, MergeMethod, Request, RequestState, Run, Status};
use git_quorum_team::changes::messages::notice_format::ObservedReview;

use super::conversation::Conversation;
pub(crate) use crate::service::state::request::LABEL;

/// How the name of a local change's branch begins. The id of the proposal follows.
pub(crate) const OWN_BRANCH: &str = "quorum/";

/// The forge at the end of a visit. The branches were fetched after everything else was read.
#[derive(Debug, Clone, Default)]
pub(crate) struct ForgeView {
    /// The values of the protected branches that the last visit could fetch.
    pub values: BTreeMap<RefName, Oid>,
    /// Whether the last visit has learnt of every request that changed.
    pub is_current: bool,
    /// The allowed methods, with the preferred one first.
    pub merge_methods: Vec<MergeMethod>,
    /// The open requests, and the others that have changed or are still needed.
    pub requests: BTreeMap<u64, SeenRequest>,
    /// Who merged and reviewed those of them that are merged and still needed.
    pub merges: BTreeMap<u64, SeenMerge>,
    /// The CI of the heads of open requests, and of the other commits that were asked for.
    pub ci: BTreeMap<Oid, SeenCi>,
    /// The present login of each maintainer by her id, or `None` if the account is gone.
    pub logins: BTreeMap<String, Option<String>>,
    /// The local changes whose branches the forge has.
    pub own_branches: BTreeSet<EntryId>,
    /// What the panel intended when the visit began.
    pub prepared: BTreeSet<Intent>,
    /// The merges that other machines had reported by then.
    pub reported_merges: BTreeSet<EntryId>,
}

/// A pull request, and what belongs to it.
#[derive(Debug, Clone)]
pub(crate) struct SeenRequest {
    pub request: Request,
    pub head: Oid,
    /// `None` until it is read, and after a post whose result is not known.
    pub conversation: Option<Conversation>,
    /// The head at the last poll that found the request without the label.
    pub head_before_label: Option<Oid>,
    /// Why the forge last refused to merge or update this head.
    pub refusal: Option<Refusal>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// The rules of the branch ask for an update first.
    Behind,
    /// The forge gives this reason, and has refused since this time.
    Because { message: String, since: i64 },
}

/// The CI of one commit. Times are in milliseconds since 1970.
#[derive(Debug, Clone)]
pub(crate) struct SeenCi {
    /// The runs, statuses and check runs, without the panel's own status.
    pub reports: Reports,
    /// Those of its statuses that are check runs.
    pub check_runs: Vec<Status>,
    /// Whether the token sees only the statuses of jobs, and not their runs.
    pub hides_runs: bool,
    /// The run that explains a failure best.
    pub failed: Option<FailedRun>,
    /// The panel's own status.
    pub status: Option<Status>,
    /// Whether this reading or an earlier one has found a failure.
    pub has_failed: bool,
    pub read_at: i64,
    /// When the panel first read these reports.
    pub since: i64,
    /// When it first read reports with these names.
    pub names_since: i64,
}

/// A run that has failed or was cancelled.
#[derive(Debug, Clone)]
pub(crate) struct FailedRun {
    pub run: Run,
    pub jobs: Vec<Job>,
    /// The errors in the logs of the likeliest causes, by the ids of their jobs.
    pub logs: BTreeMap<u64, String>,
}

/// The people behind a merge, as far as the panel could read them.
#[derive(Debug, Clone, Default)]
pub(crate) struct SeenMerge {
    pub merged_by: Option<Account>,
    pub reviews: Option<Vec<ObservedReview>>,
    /// When the first read failed, in milliseconds since 1970.
    pub failing_since: Option<i64>,
    /// Whether everything is read, or the panel has given up.
    pub is_final: bool,
}

/// A statement that names a value of the branch, and so must wait for the next fetch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Intent {
    Tip {
        proposal: EntryId,
        head: Oid,
        /// How many objections of owners were answered. Another one needs another fetch.
        objections: usize,
    },
    Receipt(EntryId),
    Revoke(EntryId),
}

impl ForgeView {
    /// Returns the present logins of those maintainers who still have an account.
    pub(crate) fn logins_of<'a>(
        &'a self,
        maintainers: impl IntoIterator<Item = &'a Account>,
    ) -> Vec<&'a str> {
        let login_of = |account: &'a Account| match self.logins.get(&account.id) {
            Some(present) => present.as_deref(),
            None => Some(account.login.as_str()),
        };
        maintainers.into_iter().filter_map(login_of).collect()
    }
}

impl SeenCi {
    /// Returns whether the forge shows the panel's status as green.
    pub(crate) fn is_green(&self) -> bool {
        self.status
            .as_ref()
            .is_some_and(|it| it.state == CheckState::Success)
    }
}

impl SeenRequest {
    pub(crate) fn is_open(&self) -> bool {
        self.request.state == RequestState::Open
    }

    pub(crate) fn has_label(&self) -> bool {
        let mut labels = self.request.labels.iter();
        labels.any(|label| label.eq_ignore_ascii_case(LABEL))
    }

    /// Returns the commit that the merge left on the branch. `None` if the request is not merged.
    pub(crate) fn merge_commit(&self) -> Option<Oid> {
        match &self.request.state {
            RequestState::Merged { commit } => commit.parse().ok(),
            RequestState::Open | RequestState::Closed => None,
        }
    }

    /// Returns the proposal after which the request's own branch is named.
    pub(crate) fn local_change(&self) -> Option<EntryId> {
        if self.request.is_fork {
            return None;
        }
        self.request.branch.strip_prefix(OWN_BRANCH)?.parse().ok()
    }
}
