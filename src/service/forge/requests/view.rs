//! What a panel has last seen on the forge, as plain data.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_forge::ci::Verdict;
use git_quorum_forge::{
    CheckState, Comment, JobLog, Labelling, MergeMethod, Request, RequestState, Status,
};

use crate::id::{Digest, EntryId, Oid};
pub(crate) use crate::service::state::request::LABEL;

/// How a comment begins that disputes a rejection.
pub(crate) const DISPUTE: &str = "/quorum dispute";

/// How the name of a local change's branch begins. The id of the proposal follows.
pub(crate) const OWN_BRANCH: &str = "quorum/";

/// The forge at the end of a visit. The branch was fetched after everything else was read.
#[derive(Debug, Clone, Default)]
pub(crate) struct ForgeView {
    /// The value of the branch. `None` if the last visit could not fetch it.
    pub value: Option<Oid>,
    /// Whether the last visit has learnt of every request that changed.
    pub is_current: bool,
    /// The allowed methods, with the preferred one first.
    pub merge_methods: Vec<MergeMethod>,
    /// The open requests, and the others that have changed or are still needed.
    pub requests: BTreeMap<u64, SeenRequest>,
    /// The CI of the heads of open requests, and of the other commits that were asked for.
    pub ci: BTreeMap<Oid, SeenCi>,
    /// The local changes whose branches the forge has.
    pub own_branches: BTreeSet<EntryId>,
    /// What the panel intended when the visit began.
    pub prepared: BTreeSet<Intent>,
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

/// What people and the panel have added to a request.
#[derive(Debug, Clone, Default)]
pub(crate) struct Conversation {
    /// The changes for which the panel has posted a review.
    pub reviewed: BTreeSet<Digest>,
    /// The unedited comments by writers that begin with [`DISPUTE`].
    pub disputes: Vec<Comment>,
    /// The event that added [`LABEL`]. `None` unless a writer added it.
    pub labelling: Option<Labelling>,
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
    pub verdict: Verdict,
    /// The end of the log, if a job has failed.
    pub log: Option<JobLog>,
    /// The panel's own status.
    pub status: Option<Status>,
    /// When the panel first read this verdict.
    pub since: i64,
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
    Revoke(EntryId),
}

impl SeenCi {
    /// Returns whether the forge shows the panel's status as green.
    pub fn is_green(&self) -> bool {
        self.status
            .as_ref()
            .is_some_and(|it| it.state == CheckState::Success)
    }
}

impl SeenRequest {
    pub fn is_open(&self) -> bool {
        self.request.state == RequestState::Open
    }

    pub fn has_label(&self) -> bool {
        let mut labels = self.request.labels.iter();
        labels.any(|label| label.eq_ignore_ascii_case(LABEL))
    }

    /// Returns the commit that the merge left on the branch. `None` if the request is not merged.
    pub fn merge_commit(&self) -> Option<Oid> {
        match &self.request.state {
            RequestState::Merged { commit } => commit.parse().ok(),
            RequestState::Open | RequestState::Closed => None,
        }
    }

    /// Returns the proposal after which the request's own branch is named.
    pub fn local_change(&self) -> Option<EntryId> {
        if self.request.is_fork {
            return None;
        }
        self.request.branch.strip_prefix(OWN_BRANCH)?.parse().ok()
    }
}
