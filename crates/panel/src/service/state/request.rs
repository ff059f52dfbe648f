//! The state of an open pull request: what holds it up, who can end that, and how.
//!
//! Only the reconciler computes it. The commit status, the request's page, `status`, `next` and the
//! dashboard show it.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::wording::with_and;
use git_quorum_team::changes::messages::relayed::Relayed;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The label with which a writer admits a draft, or one head of a fork.
pub(crate) const LABEL: &str = "quorum";

/// An open pull request for a protected branch. Its texts are untrusted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OpenRequest {
    /// Its number on the forge.
    pub number: u64,
    pub title: String,
    /// The branch that it targets, without `refs/heads/`.
    pub branch: String,
    /// The proposals for its present head. A draft, for example, has none.
    pub proposals: Vec<EntryId>,
    #[serde(flatten)]
    pub state: HeadState,
    /// Why the panel does not merge it, although it is cleared and the settings ask for that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_merged: Option<NotMerged>,
}

/// What holds the head of a request up.
// If a request has several live proposals, the latest variant counts.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "state", rename_all = "kebab-case")]
pub enum HeadState {
    /// The forge has not answered, or objects have not arrived.
    Unknown,
    /// The branch has the head already.
    NothingToMerge,
    /// It changes no file.
    Empty,
    /// The request is for a local change that is withdrawn or revoked.
    Over,
    /// No proposal can stand for the head's tree.
    Malformed,
    /// It is a draft, or comes from a fork.
    NeedsLabel,
    /// The voters have never seen the branch at its merge base.
    NeedsUpdate,
    /// The same, but it comes from a protected branch, to which nobody may push an update.
    NeedsCopy,
    /// Reviews, local checks or votes are under way.
    Deciding,
    /// `names` says what has no result.
    WaitsForCi {
        names: String,
        /// Why waiting alone will bring none.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        hold: Option<CiHold>,
    },
    /// It has no quorum without these machines, which do not answer.
    WaitsForMachines { machines: Vec<MemberName> },
    /// No program takes it further.
    NeedsOwner { reason: String },
    /// The same, but a maintainer can decide on the forge.
    NeedsMaintainer { decision: Decision },
    /// These members object.
    Rejected { by: Vec<MemberName> },
    /// The forge's CI or a local check has failed.
    CheckFailed { name: String, link: Option<String> },
    /// It is cleared, but a fast-forward to it would rewrite the first-parent line.
    NeedsRebase,
    /// The forge may merge it.
    Cleared {
        by: Vec<MemberName>,
        /// Whether it conflicts with the branch. The forge may still merge it, such as across a rename.
        has_conflict: bool,
        /// The allowed merge methods after which the branch would fail `verify`.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        avoid: Vec<UnprovableMerge>,
        /// The approvals that members have signed for maintainers. They are not in `by`.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        relayed: Vec<Relayed>,
    },
}

/// Why CI has no result until a person acts.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum CiHold {
    /// Somebody with write access must start or approve a run.
    NeedsWriter,
    /// Every expected workflow was skipped.
    Skipped,
}

/// A way to merge a head that no receipt could explain.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum UnprovableMerge {
    /// The head has a merge commit, which would take earlier merges off the first-parent line.
    FastForward,
    /// The head has more commits than a tip can list.
    Rebase,
}

impl UnprovableMerge {
    fn name(self) -> &'static str {
        match self {
            Self::FastForward => "fast-forward",
            Self::Rebase => "rebase",
        }
    }
}

/// What a maintainer can decide.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Decision {
    /// Whether the files for CI and agents may change.
    Approval,
    /// Whether to accept or dismiss the blocking findings.
    Findings,
    /// Whether to waive the forge's CI.
    Ci,
}

/// What keeps the panel from merging a cleared request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "cause", rename_all = "kebab-case")]
pub enum NotMerged {
    /// A writer has requested changes.
    ChangesRequested { by: String },
    /// Somebody has pushed to a bot's branch.
    ForeignPush { by: String },
    /// The forge has not recorded who made each push.
    UnrecordedPush,
    /// The branch is rewritten, or a gap touches the owner's files.
    Paused,
    /// It conflicts with the branch.
    Conflict,
    /// Git reports a conflict at this path, which the forge may not see.
    GitConflict { path: String },
    /// The branch has changed this lock file too. `command` brings it up to date.
    LockFileBehind { path: String, command: String },
    /// It adds packages to a lock file.
    NewPackages,
    /// It is older than the ledger, and its earlier reviews are lost.
    LostHistory,
    /// The forge refuses, with these words.
    Refused { message: String },
}

impl NotMerged {
    /// Returns who must be told. `None` if the person who caused it knows, or if it ends by itself.
    pub(crate) fn actor(&self) -> Option<Actor> {
        match self {
            Self::ChangesRequested { .. } | Self::ForeignPush { .. } | Self::UnrecordedPush => None,
            Self::Conflict | Self::GitConflict { .. } | Self::LockFileBehind { .. } => {
                Some(Actor::Author)
            }
            Self::Paused | Self::NewPackages | Self::LostHistory | Self::Refused { .. } => {
                Some(Actor::Owner)
            }
        }
    }

    /// Says why, and who can end that. The result can hold untrusted text.
    pub(crate) fn sentence(&self, branch: &str) -> String {
        match self {
            Self::ChangesRequested { by } => format!(
                "{by} has requested changes. The panel merges once {by} approves, or that review \
                 is dismissed."
            ),
            Self::ForeignPush { by } => format!(
                "{by} has pushed to this branch. The panel merges once somebody with write access \
                 approves."
            ),
            Self::UnrecordedPush => "The forge does not tell yet who made each push. The panel \
                merges once it does, or once somebody with write access \
                 approves."
                .to_owned(),
            Self::Paused => format!(
                "Automatic merges are paused, because {branch} was changed without a review. The \
                 panel's owner must look at `git quorum audit`, and acknowledge that."
            ),
            Self::Conflict => format!("It conflicts with {branch}, so its author must update it."),
            Self::GitConflict { path } => format!(
                "`git merge` reports a conflict with {branch} in `{path}`, even if the forge shows \
                 none. Its author must merge {branch} in a clone."
            ),
            Self::LockFileBehind { path, command } => format!(
                "{branch} has changed the lock file `{path}` too, so the author must update this \
                 branch and run `{command}`. If the author is a bot, ask it to rebase, because it \
                 stops doing so after anybody else's commit."
            ),
            Self::LostHistory => "Its reviews in the earlier ledger are lost, and one may have \
                rejected it. Read its comments and merge by hand, or have the panel's owner approve it."
                .to_owned(),
            Self::NewPackages => {
                "It adds packages to a lock file. Look at them and merge by hand, \
                or have the panel's owner approve it."
                    .to_owned()
            }
            Self::Refused { message } => format!("The forge refuses the merge: {message}"),
        }
    }
}

/// The person who must act.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Actor {
    Author,
    Maintainer,
    Owner,
}

impl OpenRequest {
    pub fn sentence(&self) -> String {
        match &self.not_merged {
            Some(why) => format!("Cleared, but not merged. {}", why.sentence(&self.branch)),
            None => self.state.sentence(&self.branch),
        }
    }

    /// Returns whether somebody other than the owner holds the request up.
    pub fn waits_for_colleague(&self) -> bool {
        match &self.not_merged {
            Some(why) => why.actor() != Some(Actor::Owner),
            None => self.state.actor().is_some_and(|it| it != Actor::Owner),
        }
    }
}

impl HeadState {
    pub fn is_green(&self) -> bool {
        matches!(self, Self::Cleared { .. })
    }

    /// Returns `None` if no person holds the request up.
    pub(crate) fn actor(&self) -> Option<Actor> {
        match self {
            Self::Unknown | Self::NothingToMerge | Self::Deciding => None,
            Self::WaitsForCi { hold, .. } => match (*hold)? {
                CiHold::NeedsWriter => Some(Actor::Maintainer),
                CiHold::Skipped => Some(Actor::Author),
            },
            Self::NeedsLabel | Self::NeedsMaintainer { .. } => Some(Actor::Maintainer),
            Self::WaitsForMachines { .. } | Self::NeedsOwner { .. } => Some(Actor::Owner),
            Self::Empty
            | Self::Over
            | Self::Malformed
            | Self::NeedsUpdate
            | Self::NeedsCopy
            | Self::Rejected { .. }
            | Self::CheckFailed { .. }
            | Self::NeedsRebase => Some(Actor::Author),
            Self::Cleared { has_conflict, .. } => has_conflict.then_some(Actor::Author),
        }
    }

    /// Says who must act, and how. The result can hold untrusted text.
    pub(crate) fn sentence(&self, branch: &str) -> String {
        match self {
            Self::Unknown => "The panel cannot read this request yet.".to_owned(),
            Self::NothingToMerge => format!("{branch} has this commit already."),
            Self::Empty => {
                "The author must push a change, because this one changes no file.".to_owned()
            }
            Self::NeedsMaintainer { decision } => {
                let task = match decision {
                    Decision::Approval => "approve this request",
                    Decision::Findings => "decide on the findings, unless the author fixes them",
                    Decision::Ci => "get CI to run, or waive it",
                };
                format!("A maintainer must {task}.")
            }
            Self::Over => "The author must propose this change again.".to_owned(),
            Self::Malformed => {
                "The author must repair this commit, because its tree is malformed.".to_owned()
            }
            Self::NeedsLabel => {
                format!("A maintainer must add the label \"{LABEL}\" to start the review.")
            }
            Self::NeedsUpdate => format!("The author must update this branch from {branch}."),
            Self::NeedsCopy => format!(
                "The author must copy this protected branch, update the copy from {branch}, and \
                 open a request from it."
            ),
            Self::Deciding => "Waiting for the quorum.".to_owned(),
            Self::WaitsForCi { names, hold } => match hold {
                None if names.is_empty() => "Waiting for CI.".to_owned(),
                None => format!("Waiting for CI: {names}"),
                Some(CiHold::NeedsWriter) => {
                    format!("Somebody with write access must start or approve {names}.")
                }
                Some(CiHold::Skipped) => format!(
                    "Waiting for CI, which has skipped {names}. The author must start a run, or \
                     ask for a waiver."
                ),
            },
            Self::WaitsForMachines { machines } => format!(
                "No quorum without the machines {}, which do not answer. Run `git quorum doctor` \
                 there.",
                with_and(machines)
            ),
            Self::NeedsOwner { reason } => format!("The owner must act. Reason from {reason}"),
            Self::Rejected { by } => format!(
                "The author must address the objections of {}.",
                with_and(by)
            ),
            Self::CheckFailed { name, .. } => format!("The author must get {name} to pass."),
            Self::NeedsRebase => format!("The author must rebase this branch onto {branch}."),
            Self::Cleared {
                has_conflict: true, ..
            } => format!("Cleared, but it conflicts with {branch}. The author must update it."),
            Self::Cleared {
                by, avoid, relayed, ..
            } => cleared(by, avoid, relayed),
        }
    }
}

fn cleared(by: &[MemberName], avoid: &[UnprovableMerge], relayed: &[Relayed]) -> String {
    let maintainers = BTreeSet::from_iter(relayed.iter().flat_map(|it| &it.maintainers));
    let names = by
        .iter()
        .map(MemberName::as_str)
        .chain(maintainers.into_iter().map(String::as_str));
    let mut text = format!("Cleared by {}.", with_and(names));
    if !avoid.is_empty() {
        let methods = Vec::from_iter(avoid.iter().map(|it| it.name())).join(" or ");
        text += &format!(" Do not merge by {methods}, because that would make a gap.");
    }
    for (words, _) in Relayed::rulings(relayed) {
        text += &format!(" {words}.");
    }
    text
}
