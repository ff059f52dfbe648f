//! The models and the people who approved a change.

use schemars::JsonSchema;
use serde::Serialize;

use crate::audit::provenance::Provenance;
use crate::charter::{MemberKind, MemberName};
use crate::client::changes::notice_format::Observation;
use crate::client::evidence::decision_record::{Dossier, ReviewFact};
use crate::consensus::Tally;
use crate::ledger::Verdict;

/// Who approved a change. An objector whose findings were accepted or dismissed is not among them.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub(crate) struct Approvers {
    /// The approving members that the charter does not call people.
    pub models: Vec<ModelApproval>,
    /// The people who approved.
    pub people: Vec<PersonApproval>,
}

/// An approval by a program.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct ModelApproval {
    /// The member that signed it.
    pub member: MemberName,
    /// The model that the review names.
    pub model: Option<String>,
}

/// An approval by a person.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct PersonApproval {
    /// A member if the approval is signed, and otherwise a login.
    pub name: String,
    /// How the ledger knows of it.
    pub basis: ApprovalBasis,
    /// Whether this person is known to be the author.
    pub is_author: bool,
}

/// How the ledger knows of a person's approval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ApprovalBasis {
    /// The person's key has signed it.
    Signed,
    /// The panel saw a maintainer's approval on the forge, and counted it.
    Maintainer,
    /// The panel saw it on the forge after the merge.
    Observed,
    /// The same, but it was given for an earlier head.
    EarlierHead,
}

impl Approvers {
    pub(super) fn of(tally: &Tally, dossier: &Dossier, observation: Option<&Observation>) -> Self {
        let request = tally.named_request(dossier.proposal);
        let is_author = |id: &str| request.is_some_and(|it| it.account.as_str() == id);
        let mut approvers = Self::default();
        for review in own_approvals(dossier) {
            let member = &review.member.name;
            if review.member.kind == Some(MemberKind::Human) {
                approvers.people.push(PersonApproval {
                    name: member.to_string(),
                    basis: ApprovalBasis::Signed,
                    is_author: author_as_member(tally, dossier) == Some(member),
                });
            } else {
                approvers.models.push(ModelApproval {
                    member: member.clone(),
                    model: Provenance::of(&review.evidence).and_then(|it| it.model),
                });
            }
        }
        let maintainers = dossier.approving_maintainers(tally);
        approvers
            .people
            .extend(maintainers.iter().map(|act| PersonApproval {
                name: act.login.clone(),
                basis: ApprovalBasis::Maintainer,
                is_author: is_author(&act.account),
            }));
        for review in observation.iter().flat_map(|it| &it.reviews).flatten() {
            if review.approves && maintainers.iter().all(|it| it.account != review.by.id) {
                approvers.people.push(PersonApproval {
                    name: review.by.login.clone(),
                    basis: if review.is_on_head {
                        ApprovalBasis::Observed
                    } else {
                        ApprovalBasis::EarlierHead
                    },
                    is_author: is_author(&review.by.id),
                });
            }
        }
        approvers
    }
}

/// Returns the standing approvals that are their members' own opinions. Of a decided change, it
/// returns only those that the decision rests on.
fn own_approvals(dossier: &Dossier) -> Vec<&ReviewFact> {
    let mut reviews = dossier.last_reviews();
    reviews.retain(|it| it.verdict == Verdict::Approve && it.relayed().is_none());
    if let Some(decision) = &dossier.decision {
        let mut counted = dossier.approvers_without_vote();
        counted.extend(&decision.approvals);
        reviews.retain(|review| counted.iter().any(|it| it.name == review.member.name));
    }
    reviews
}

/// Returns `None` for a request from an account that the charter links to no member.
fn author_as_member<'a>(tally: &'a Tally, dossier: &'a Dossier) -> Option<&'a MemberName> {
    let Some(request) = tally.named_request(dossier.proposal) else {
        return Some(&dossier.proposer.name);
    };
    let node = tally
        .dag()
        .charter(tally.proposal(dossier.proposal)?.charter)?;
    node.charter.forge().member_with(&request.account)
}
