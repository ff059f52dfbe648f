//! Who approved a change, and who rejected it. Only reviews count, because tools cast the votes.

use git_quorum_audit::provenance::Provenance;
use git_quorum_core::charter::{MemberKind, MemberName};
use git_quorum_core::consensus::{State, Tally};
use git_quorum_core::ledger::Verdict;
use schemars::JsonSchema;
use serde::Serialize;

use super::testimony::Testimony;
use crate::changes::messages::notice_format::Observation;
use crate::changes::versions::request_versions::{rejections_of_version, reviews_of_version};
use crate::evidence::facts::{ProposalFacts, ReviewFact};

/// A person other than the authors who approved a change before it came in.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct OtherPerson {
    /// A member if the approval is signed, and otherwise a login.
    pub name: String,
    /// How the ledger knows of the approval.
    pub basis: ApprovalBasis,
    /// Whether only the author has vouched for this member's key, so that it may be the author's
    /// own. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_vouched_by_author: bool,
    /// Whether a commit of the change seems to name this member as its author. Agents often commit
    /// under their owners' names, so that proves nothing. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_git_author: bool,
}

/// Who approved a change. An objector whose findings were accepted or dismissed is not among them.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Approvers {
    /// The approving members that the charter does not call people.
    pub models: Vec<ModelApproval>,
    /// The people who approved.
    pub people: Vec<PersonApproval>,
    /// The voters or holders that approved in time for the decision, and have retracted that.
    /// Absent if empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub retracted: Vec<MemberName>,
}

/// A member's rejection.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Rejection {
    /// The member that signed it.
    pub member: MemberName,
    /// The text of the review, with its findings.
    pub reason: String,
    /// Whether no deciding vote knew it. Absent if one did.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_late: bool,
}

/// An approval by a program.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ModelApproval {
    /// The member that signed it.
    pub member: MemberName,
    /// The model that the review names.
    pub model: Option<String>,
    /// Whether no deciding vote knew it. Absent if one did.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_late: bool,
}

/// An approval by a person.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct PersonApproval {
    /// A member if the approval is signed, and otherwise a login.
    pub name: String,
    /// The id of the account on the forge. Absent for a member.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account: Option<String>,
    /// How the ledger knows of it.
    pub basis: ApprovalBasis,
    /// Whether this person is known to be the author.
    pub is_author: bool,
    /// Whether no deciding vote knew it. Absent if one did.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_late: bool,
}

/// How the ledger knows of a person's approval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ApprovalBasis {
    /// The person's key has signed it.
    Signed,
    /// The panel saw a maintainer's approval on the forge, and counted it.
    Maintainer,
    /// The panel saw it on the forge after the merge.
    Observed,
    /// The same, but it was given for an earlier head.
    EarlierHead,
}

impl ApprovalBasis {
    /// Says how the person approved.
    pub fn words(self) -> &'static str {
        match self {
            Self::Signed => "signed",
            Self::Maintainer => "as maintainer on the forge",
            Self::Observed => "on the forge",
            Self::EarlierHead => "an earlier head on the forge",
        }
    }
}

impl Approvers {
    pub(super) fn of(testimony: &Testimony<'_>, observation: Option<&Observation>) -> Self {
        let Testimony { tally, facts, .. } = *testimony;
        let request = tally.named_request(facts.proposal);
        let is_author = |id: &str| request.is_some_and(|it| it.account.as_str() == id);
        let mut approvers = Self {
            retracted: retracted(testimony),
            ..Self::default()
        };
        for review in own_approvals(tally, facts) {
            let member = &review.member.name;
            let is_late = !testimony.said_in_time(member, Verdict::Approve);
            if review.member.kind == Some(MemberKind::Human) {
                approvers.people.push(PersonApproval {
                    name: member.to_string(),
                    account: None,
                    basis: ApprovalBasis::Signed,
                    is_author: author_as_member(tally, facts) == Some(member),
                    is_late,
                });
            } else {
                approvers.models.push(ModelApproval {
                    member: member.clone(),
                    model: Provenance::of(&review.evidence).and_then(|it| it.model),
                    is_late,
                });
            }
        }
        let maintainers = facts.approving_maintainers(tally);
        approvers
            .people
            .extend(maintainers.iter().map(|act| PersonApproval {
                name: act.login.clone(),
                account: Some(act.account.clone()),
                basis: ApprovalBasis::Maintainer,
                is_author: is_author(&act.account),
                is_late: false,
            }));
        for review in observation.iter().flat_map(|it| &it.reviews).flatten() {
            if review.approves && maintainers.iter().all(|it| it.account != review.by.id) {
                approvers.people.push(PersonApproval {
                    name: review.by.login.clone(),
                    account: Some(review.by.id.clone()),
                    basis: if review.is_on_head {
                        ApprovalBasis::Observed
                    } else {
                        ApprovalBasis::EarlierHead
                    },
                    is_author: is_author(&review.by.id),
                    is_late: false,
                });
            }
        }
        approvers
    }
}

fn retracted(testimony: &Testimony<'_>) -> Vec<MemberName> {
    if testimony.facts.decision.is_none() {
        return Vec::new();
    }
    let mut reviews = testimony.timely_reviews();
    reviews.retain(|it| {
        testimony.threshold.has_holder(&it.member.name)
            && testimony.facts.is_taken_back(it)
            && it.relayed().is_none()
    });
    reviews.iter().map(|it| it.member.name.clone()).collect()
}

/// Returns the rejections that their members hold. Repeating one does not make it late.
pub(super) fn rejections(testimony: &Testimony<'_>) -> Vec<Rejection> {
    let Testimony { tally, facts, .. } = *testimony;
    let mut found = Vec::new();
    for signed in rejections_of_version(tally, facts.proposal) {
        let member = &signed.entry.member;
        let timely = reviews_of_version(tally, facts.proposal)
            .into_iter()
            .rfind(|it| it.entry.member == *member && !testimony.is_late(it.entry.id));
        found.push(Rejection {
            member: member.clone(),
            reason: signed.review.text.clone(),
            is_late: testimony.is_late(signed.entry.id)
                && timely.is_none_or(|it| it.review.verdict != Verdict::Reject),
        });
    }
    found
}

/// Returns the standing approvals that are their members' own opinions. A change that has ended
/// without a decision also keeps those that count for nothing any more.
fn own_approvals<'a>(tally: &Tally, facts: &'a ProposalFacts) -> Vec<&'a ReviewFact> {
    let mut reviews = facts.last_reviews();
    reviews.retain(|it| it.verdict == Verdict::Approve && it.relayed().is_none());
    let is_open = !tally.is_for_forge(facts.proposal)
        && matches!(
            tally.state(facts.proposal),
            Some(State::Open | State::Approved | State::Queued)
        );
    if facts.decision.is_some() || is_open {
        let counted = &facts.approved_by;
        reviews.retain(|review| counted.iter().any(|it| it.name == review.member.name));
    }
    reviews
}

/// Returns `None` for a request from an account that the charter links to no member.
pub(super) fn author_as_member<'a>(
    tally: &'a Tally,
    facts: &'a ProposalFacts,
) -> Option<&'a MemberName> {
    let Some(request) = tally.named_request(facts.proposal) else {
        return Some(&facts.proposer.name);
    };
    let node = tally
        .dag()
        .charter(tally.proposal(facts.proposal)?.charter)?;
    node.charter.forge().member_with(&request.account)
}
