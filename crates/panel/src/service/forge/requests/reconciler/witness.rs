//! Makes the ledger say what maintainers have done (`ledger-spec/request-page.md`, "Acts of
//! maintainers").

use git_quorum_audit::evidence_line::{EvidenceKind, EvidenceLine, MaintainerAct};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ConditionKind, ProposalReport, head_evidence};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Review, Verdict, limits};
use git_quorum_repository::wording::with_and;
use git_quorum_team::changes::discussion::finding_state::{Mark, findings_without_maintainers};
use git_quorum_team::changes::discussion::findings::latest_reviews;
use git_quorum_team::changes::messages::relayed::REASON;
use git_quorum_team::changes::versions::request_versions::{
    SignedReview, is_answered_by_maintainer,
};
use git_quorum_team::excerpt::clipped;

use super::cause::Cause;
use super::ci_state::is_waiver;
use super::input::Input;
use super::maintainers::{Maintainers, Ruling};
use super::plan::Planning;
use super::{checks, revoking, untrusted};
use crate::service::forge::requests::verb::Verb;

/// How many marks of one review name the maintainers. Hundreds of such marks would not fit.
const FULL_MARKS: usize = 20;

/// Plans the statements that the acts call for. Returns whether the ledger has them all.
pub(super) fn advance(
    planning: &mut Planning<'_>,
    maintainers: &Maintainers<'_>,
    report: &ProposalReport,
) -> bool {
    sign_reviews(planning, maintainers, report) && sign_waiver(planning, maintainers, report)
}

/// Returns `true` if no review is due.
fn sign_reviews(
    planning: &mut Planning<'_>,
    maintainers: &Maintainers<'_>,
    report: &ProposalReport,
) -> bool {
    let input = planning.input;
    let id = report.id;
    let mut due =
        Vec::from_iter(witness_review(input, maintainers, id).map(|it| (input.proposer, it)));
    for rejection in maintainers
        .rejections
        .iter()
        .filter(|it| input.voters.contains(&it.entry.member))
    {
        let review = voters_review(input, maintainers, rejection, id);
        due.extend(review.map(|it| (&rejection.entry.member, it)));
    }
    let is_complete = due.is_empty();
    for (member, review) in due {
        if review.verdict == Verdict::Approve && has_taken_back_for_good(report, member) {
            revoking::end(planning, id, Cause::Objection);
            break;
        }
        planning.sign(member, review);
    }
    is_complete
}

/// Returns `true` if the ledger has a waiver of the head exactly if the forge has one.
fn sign_waiver(
    planning: &mut Planning<'_>,
    maintainers: &Maintainers<'_>,
    report: &ProposalReport,
) -> bool {
    let is_signed = checks::own_report(planning, report).is_some_and(is_waiver);
    match (maintainers.waiver(), checks::ci_check(report)) {
        (Some(waiver), Some(check)) if !is_signed => {
            let head = Some(maintainers.people.seen.head);
            let pass = (true, untrusted::text(&waiver.why));
            checks::sign_report(
                planning,
                (report, check),
                head,
                pass,
                &evidence_of(&waiver.acts),
            );
        }
        // A report can only pass or fail, and CI may have no result. A new proposal starts afresh.
        (None, _) if is_signed => revoking::end(planning, report.id, Cause::Objection),
        _ => return true,
    }
    false
}

fn witness_review(input: &Input<'_>, maintainers: &Maintainers<'_>, id: EntryId) -> Option<Review> {
    if !maintainers.takes_approval {
        return None;
    }
    let acts = maintainers.approvals();
    let signed = signed_acts(input, input.proposer, id);
    if acts.is_empty() && !signed.is_empty() {
        return Some(Review {
            evidence: Vec::new(),
            proposal: id,
            text: "No maintainer approves on the forge any more.".to_owned(),
            verdict: Verdict::Abstain,
        });
    }
    // A further approval adds nothing, but the ledger must not name one that has ended.
    let is_current = !signed.is_empty() && signed.iter().all(|it| acts.contains(it));
    if acts.is_empty() || is_current {
        return None;
    }
    let mut evidence = [
        vec![head_evidence(maintainers.people.seen.head)],
        evidence_of(&acts),
    ]
    .concat();
    evidence.truncate(limits::EVIDENCE);
    Some(Review {
        evidence,
        proposal: id,
        text: format!(
            "Approved on the forge by {}.",
            with_and(acts.iter().map(|it| &it.login))
        ),
        verdict: Verdict::Approve,
    })
}

fn voters_review(
    input: &Input<'_>,
    maintainers: &Maintainers<'_>,
    rejection: &SignedReview<'_>,
    id: EntryId,
) -> Option<Review> {
    let member = &rejection.entry.member;
    match maintainers.ruling_on(member) {
        Some(ruling) if ruling.acts != signed_acts(input, member, id) => {
            Some(approval_over(input, rejection, &ruling, id))
        }
        None if is_answered_by_maintainer(input.tally, id, member) => Some(Review {
            proposal: id,
            ..rejection.review.clone()
        }),
        _ => None,
    }
}

/// Returns the acts that a member's last review of a proposal names.
fn signed_acts(input: &Input<'_>, member: &MemberName, id: EntryId) -> Vec<MaintainerAct> {
    let mut reviews = latest_reviews(input.tally, id).into_iter();
    let own = reviews.find(|(signer, _)| signer == member);
    own.map_or_else(Vec::new, |(_, it)| MaintainerAct::all_in(&it.evidence))
}

/// Returns the approval that a voter signs in spite of its rejection.
fn approval_over(
    input: &Input<'_>,
    rejection: &SignedReview<'_>,
    ruling: &Ruling,
    id: EntryId,
) -> Review {
    let mark = if ruling.verb == Verb::Dismiss {
        Mark::Dismissed
    } else {
        Mark::Accepted
    };
    let by = format!("by {}", with_and(&ruling.acts));
    let mut findings = findings_without_maintainers(input.tally, input.charter, id);
    findings.retain(|it| it.member == rejection.entry.member && it.finding.blocking);
    let mut text = format!("{REASON}{}\n", untrusted::evidence(&ruling.why));
    for (index, finding) in findings.iter().enumerate() {
        if index < FULL_MARKS {
            text += &mark.line(&finding.id, &by);
        } else {
            text += &format!("{} {}\n", mark.word(), finding.id);
        }
    }
    let mut evidence = [evidence_of(&ruling.acts), rejection.review.evidence.clone()].concat();
    // The rejection keeps its hashes. Here they would crowd out what was not read.
    evidence.retain(|it| {
        !matches!(
            EvidenceKind::of(it),
            Some(EvidenceKind::Prompt | EvidenceKind::Answer)
        )
    });
    evidence.truncate(limits::EVIDENCE);
    Review {
        evidence,
        proposal: id,
        text: clipped(text.trim_end().to_owned(), limits::TEXT_BYTES),
        verdict: Verdict::Approve,
    }
}

fn evidence_of(acts: &[MaintainerAct]) -> Vec<String> {
    acts.iter()
        .map(|act| EvidenceLine::Maintainer(act.clone()).text())
        .collect()
}

/// Returns whether a member has taken two approvals of a proposal back, so that no third one counts.
fn has_taken_back_for_good(report: &ProposalReport, member: &MemberName) -> bool {
    report.conditions.iter().any(|it| {
        it.kind != ConditionKind::Check
            && !it.satisfied
            && it.taken_back.contains(member)
            && !it.missing.contains(member)
    })
}
