//! What members and people have said about the present version, as parts of the summary.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::evidence_line::MaintainerAct;
use git_quorum_audit::provenance::{Provenance, is_for_maintainer};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::head_of_report;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Review, Verdict};
use git_quorum_repository::wording::with_and;
use git_quorum_team::changes::checks::failures::signed_report;
use git_quorum_team::changes::discussion::findings::{Finding, latest_reviews};
use git_quorum_team::changes::messages::notice_format::{Notice, OverrulingReason};
use git_quorum_team::changes::messages::relayed::{Relayed, reason_in};
use git_quorum_team::changes::versions::inherited::unanswered_inherited;
use git_quorum_team::changes::versions::request_versions::{
    comments_of_version, reviews_of_version,
};
use git_quorum_team::reviewer_answer::is_cut;

use super::answers::{ignores_some, parse_dispute};
use super::context::Page;
use super::layout;
use super::markdown::prose;

/// A reviewer's own verdict, whatever it has signed for a maintainer since.
pub(super) struct Reading<'a> {
    verdict: Verdict,
    text: &'a str,
    /// `None` for a person, and for an approval that is held back.
    program: Option<Provenance>,
}

/// Returns the verdicts of the voters on the present version.
pub(super) fn readings<'a>(page: &Page<'a>) -> BTreeMap<&'a MemberName, Reading<'a>> {
    let tally = page.input.tally;
    let mut readings = BTreeMap::new();
    let Some(id) = page.proposal else {
        return readings;
    };
    for (entry, comment) in comments_of_version(tally, id) {
        if let Some(Notice::HoldsApproval(text)) = Notice::parse(&comment.text) {
            readings.insert(
                &entry.member,
                Reading {
                    verdict: Verdict::Approve,
                    text,
                    program: None,
                },
            );
        }
    }
    for signed in reviews_of_version(tally, id) {
        let review = signed.review;
        if !is_for_maintainer(review) {
            let reading = Reading {
                verdict: review.verdict,
                text: &review.text,
                program: Provenance::of(&review.evidence),
            };
            readings.insert(&signed.entry.member, reading);
        }
    }
    readings.retain(|member, _| page.input.charter.votes(member));
    readings
}

/// Returns a sentence for each dispute, and for each decision by a person.
pub(super) fn decisions(page: &Page<'_>) -> Vec<String> {
    let input = page.input;
    let Some(id) = page.proposal else {
        return Vec::new();
    };
    let mut sentences = Vec::new();
    for (_, rejection) in unanswered_inherited(input.tally, id) {
        let what = format!("Rejected by {} in the earlier ledger", rejection.member);
        sentences.push(with_reason(&what, &rejection.text));
    }
    let reviews = latest_reviews(input.tally, id);
    for (member, review) in &reviews {
        if !is_for_maintainer(review) {
            sentences.extend(persons_review(page, id, member, review));
        } else if member == input.proposer {
            sentences.push(format!(
                "**Approved by {}** as a maintainer.",
                logins(&review.evidence)
            ));
        }
    }
    let overrulings = OverrulingReason::believed_on(input.tally, id);
    for (words, objectors) in Relayed::rulings(&input.relayed_on(id)) {
        let overruled = overrulings
            .iter()
            .map(|it| (&it.ruling.member, it.reason.as_str()));
        let signed = reviews
            .iter()
            .map(|(member, it)| (member, reason_in(&it.text)));
        let first = overruled
            .chain(signed)
            .find(|(member, _)| objectors.contains(member));
        sentences.extend(first.map(|(_, why)| with_reason(&prose(&words), why)));
    }
    sentences.extend(waivers(page, id));
    for (entry, comment) in comments_of_version(input.tally, id) {
        if input.is_any_witness(&entry.member)
            && let Some((login, why)) = parse_dispute(&comment.text)
        {
            sentences.push(with_reason(&format!("Disputed by {}", prose(login)), why));
        }
    }
    sentences
}

/// Returns an owner's verdict, or a rejection that no finding explains.
fn persons_review(
    page: &Page<'_>,
    id: EntryId,
    member: &MemberName,
    review: &Review,
) -> Option<String> {
    let tally = page.input.tally;
    let is_owner = page.input.charter.may_override(member);
    let has_finding = review
        .text
        .lines()
        .filter_map(Finding::parse)
        .any(|it| it.blocking);
    let verb = match review.verdict {
        Verdict::Reject if is_owner || !has_finding => "Rejected",
        Verdict::Approve
            if tally
                .overriders(tally.charter_in_force(), id)
                .contains_key(member) =>
        {
            "Approved over all objections"
        }
        Verdict::Approve if is_owner => "Approved",
        _ => return None,
    };
    Some(with_reason(&format!("{verb} by {member}"), &review.text))
}

fn waivers(page: &Page<'_>, id: EntryId) -> Vec<String> {
    let input = page.input;
    let mut sentences = Vec::new();
    for result in input.tally.check_results(id).iter().filter(|it| it.passed) {
        let Some(report) = signed_report(input.tally, id, result) else {
            continue;
        };
        let is_for_head = head_of_report(report) == Some(page.seen.head);
        let by = if input.charter.may_override(&result.member) {
            result.member.to_string()
        } else if result.member == *input.proposer && is_for_head {
            logins(&report.evidence)
        } else {
            continue;
        };
        if !by.is_empty() {
            sentences.push(with_reason(
                &format!("Check `{}` waived by {by}", report.name),
                &report.text,
            ));
        }
    }
    sentences
}

/// Returns an item for each verdict, and one for everything that the page or a reviewer lacks.
pub(super) fn what_was_read(page: &Page<'_>) -> Vec<String> {
    let mut items = Vec::new();
    let mut omissions = BTreeSet::new();
    for (member, reading) in readings(page) {
        let mut item = layout::verdict(member, reading.verdict, reading.text);
        if let Some(program) = reading.program {
            item += &format!(" ({})", prose(&program.model.unwrap_or(program.program)));
            omissions.extend(
                program
                    .not_read
                    .iter()
                    .map(|it| format!("- Not read: {}", prose(it))),
            );
            omissions.extend(
                program
                    .not_read_by
                    .iter()
                    .map(|it| format!("- No result from {}", prose(it))),
            );
        }
        if is_cut(reading.text) {
            omissions.insert(format!(
                "- {member} had more findings than fit into its review."
            ));
        }
        items.push(item);
    }
    let readers = readings(page);
    for machine in page.input.machines() {
        if !readers.contains_key(machine.voter) {
            items.push(format!("- No verdict from {}.", machine.name));
        }
    }
    if ignores_some(page) {
        items.push("- Further commands by people without write access get no answer.".to_owned());
    }
    items.extend(omissions);
    items
}

fn logins(evidence: &[String]) -> String {
    with_and(
        MaintainerAct::all_in(evidence)
            .iter()
            .map(|it| prose(&it.login)),
    )
}

fn with_reason(what: &str, why: &str) -> String {
    match why.trim() {
        "" => format!("**{what}.**"),
        _ => format!("**{what}:** {}", prose(why)),
    }
}
