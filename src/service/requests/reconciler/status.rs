//! The commit status of a head, whose text says who must act.

use git_quorum_forge::{CheckState, MergeMethod, Status, text};

use super::checks::{self, Ci};
use super::live;
use super::plan::{Action, Planning};
use super::scene::{HeadFacts, Scene};
use crate::charter::MemberName;
use crate::client::changes::notices::needs_person;
use crate::consensus::{ProposalReport, State};
use crate::id::Oid;
use crate::ledger::Verdict;
use crate::service::requests::settings::STATUS;
use crate::service::requests::sighting::LABEL;
use crate::wording::with_and;

/// Where a head stands. If a request has several live proposals, the latest variant is shown.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Standing {
    /// The forge has not answered, or objects have not arrived.
    Unknown,
    NothingToMerge,
    /// The request is for a local change that is withdrawn or revoked.
    Over,
    /// No proposal can stand for the head's tree.
    Malformed,
    NeedsLabel,
    NeedsUpdate,
    /// Reviews, local checks or votes are under way.
    Deciding,
    /// The text names what has no result.
    WaitsForCi(String),
    /// The text says why.
    NeedsOwner(String),
    Rejected {
        by: Vec<MemberName>,
    },
    CheckFailed {
        name: String,
        link: Option<String>,
    },
    /// It is cleared, but a fast-forward to it would rewrite the first-parent line.
    NeedsRebase,
    Cleared {
        by: Vec<MemberName>,
    },
}

impl Standing {
    pub fn is_green(&self) -> bool {
        matches!(self, Self::Cleared { .. })
    }

    fn status(&self, branch: &str) -> Status {
        use CheckState::{Failure, Pending, Success};

        let mut url = None;
        let (state, description) = match self {
            Self::Unknown => (
                Pending,
                "The panel cannot read this request yet.".to_owned(),
            ),
            Self::Over => (
                Failure,
                "The author must propose this change again.".to_owned(),
            ),
            Self::Malformed => (
                Failure,
                "The author must repair this commit, because its tree is malformed.".to_owned(),
            ),
            Self::NothingToMerge => (Pending, format!("{branch} has this commit already.")),
            Self::NeedsLabel => (
                Pending,
                format!("A maintainer must add the label \"{LABEL}\" to start the review."),
            ),
            Self::NeedsUpdate => (
                Pending,
                format!("The author must update this branch from {branch}."),
            ),
            Self::Deciding => (Pending, "Waiting for the quorum.".to_owned()),
            Self::WaitsForCi(names) if names.is_empty() => (Pending, "Waiting for CI.".to_owned()),
            Self::WaitsForCi(names) => (Pending, format!("Waiting for CI: {names}")),
            Self::NeedsOwner(why) => (Pending, format!("The owner must act: {why}")),
            Self::Rejected { by } => (
                Failure,
                format!(
                    "The author must address the objections of {}.",
                    with_and(by)
                ),
            ),
            Self::CheckFailed { name, link } => {
                url.clone_from(link);
                (Failure, format!("The author must get {name} to pass."))
            }
            Self::NeedsRebase => (
                Failure,
                format!("The author must rebase this branch onto {branch}."),
            ),
            Self::Cleared { by } => (Success, format!("Cleared by {}.", with_and(by))),
        };
        Status {
            context: STATUS.to_owned(),
            state,
            description: text::status_description(&description),
            url,
        }
    }
}

/// Returns where a live proposal stands while it is not green.
pub(super) fn of_undecided(scene: &Scene<'_>, report: &ProposalReport, ci: &Ci) -> Standing {
    let tally = scene.tally;
    let id = report.id;
    let mut objectors = Vec::new();
    for objection in tally.objections(id) {
        if objection.is_about_this_change {
            objectors.push(objection.member);
        }
    }
    if objectors.is_empty() {
        for opinion in &report.opinions {
            let stops_it =
                report.state == State::Rejected || scene.charter.may_override(&opinion.member);
            if opinion.verdict == Verdict::Reject && stops_it {
                objectors.push(opinion.member.clone());
            }
        }
    }
    if let Ci::Failed { name, link } = ci {
        let (name, link) = (name.clone(), link.clone());
        return Standing::CheckFailed { name, link };
    }
    if let Some(name) = checks::failed_check(report) {
        let name = name.to_owned();
        return Standing::CheckFailed { name, link: None };
    }
    if let Some(why) = needs_person(tally, id) {
        Standing::NeedsOwner(why)
    } else if !objectors.is_empty() {
        Standing::Rejected { by: objectors }
    } else if !tally.is_reviewed(id) {
        Standing::Deciding
    } else if live::awaits_owners_answer(scene, id) {
        Standing::NeedsOwner("she has rejected an earlier version.".to_owned())
    } else if let Ci::Pending(names) = ci {
        Standing::WaitsForCi(names.clone())
    } else {
        Standing::Deciding
    }
}

/// Returns where a clearance stands that has good tips from a quorum.
pub(super) fn of_cleared(
    scene: &Scene<'_>,
    report: &ProposalReport,
    facts: &HeadFacts,
) -> Standing {
    if facts.brings_merge && scene.sighting.merge_methods == [MergeMethod::FastForward] {
        return Standing::NeedsRebase;
    }
    let approvals = report
        .opinions
        .iter()
        .filter(|it| it.verdict == Verdict::Approve);
    Standing::Cleared {
        by: approvals.map(|it| it.member.clone()).collect(),
    }
}

/// Notes where a head stands. If several requests have one head, it is green only if all are.
///
/// A request that waits for the label does not count then, because anybody can open one.
pub(super) fn set(planning: &mut Planning<'_>, head: Oid, standing: Standing) {
    let rank = |it: &Standing| (*it == Standing::NeedsLabel, it.clone());
    let known = planning.standings.entry(head).or_insert(standing.clone());
    if rank(&standing) < rank(known) {
        *known = standing;
    }
}

/// Plans each status that the forge does not show. Statuses come before all other actions.
pub(super) fn post_all(planning: &mut Planning<'_>) {
    let scene = planning.scene;
    let mut actions = Vec::new();
    for (head, standing) in &planning.standings {
        let Some(ci) = scene.sighting.ci.get(head) else {
            continue;
        };
        let wanted = standing.status(scene.period.name.short());
        let is_shown = ci.status.as_ref().is_some_and(|shown| {
            // GitHub takes 1000 statuses for a commit. A voter that keeps changing its review must
            // not use them up while the head is green.
            shown.state == wanted.state
                && (standing.is_green() || shown.description == wanted.description)
        });
        if !is_shown {
            actions.push(Action::SetStatus(*head, wanted));
        }
    }
    planning.plan.actions.splice(..0, actions);
}
