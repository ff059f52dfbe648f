//! The review that the panel posts for each version of a request, and the disputes that answer it.

use git_quorum_forge::{LineComment, NewReview, text};

use super::input::Input;
use super::live;
use super::plan::{Action, Planning};
use super::untrusted;
use crate::client::changes::findings::{Finding, latest_reviews};
use crate::client::changes::notices::needs_person;
use crate::consensus::ProposalReport;
use crate::id::{Digest, EntryId};
use crate::ledger::{Comment, Verdict};
use crate::service::forge::requests::view::{Conversation, DISPUTE, SeenRequest};

/// How the hidden line begins that names the change of a review.
const MARKER: &str = "<!-- git-quorum review ";

/// The most lines of one reviewer's text, and the most comments at lines, in a review.
const LINES: usize = 30;

/// The longest line of a reviewer's text, in bytes.
const LINE_BYTES: usize = 600;

/// Returns the change for which the panel has posted a review with this body.
pub(crate) fn reviewed_change(body: &str) -> Option<Digest> {
    let (_, rest) = body.split_once(MARKER)?;
    rest.split(' ').next()?.parse().ok()
}

/// Posts the review of a live proposal once its verdicts are complete, and records new disputes.
pub(super) fn advance(planning: &mut Planning<'_>, seen: &SeenRequest, report: &ProposalReport) {
    let input = planning.input;
    let id = report.id;
    let (Some(conversation), Some(change)) = (&seen.conversation, input.tally.ref_change(id))
    else {
        return;
    };
    if input.is_own(id) {
        record_disputes(planning, conversation, id);
    }
    let is_rejected = report
        .opinions
        .iter()
        .any(|it| it.verdict == Verdict::Reject);
    // Another member's early rejection must not use up the one review that a change gets.
    let mut reviewers = report.opinions.iter().map(|it| &it.member);
    let has_begun = reviewers.any(|it| input.voters.contains(it) || input.charter.may_override(it));
    let is_stopped = is_rejected || needs_person(input.tally, id).is_some();
    let is_complete =
        !input.reading.contains(&id) && (report.has_quorum() || (has_begun && is_stopped));
    let mut planned = planning.plan.actions.iter();
    let number = seen.request.number;
    if is_complete
        && !conversation.reviewed.contains(&change.change)
        && !planned.any(|it| matches!(it, Action::PostReview(other, _) if *other == number))
    {
        let mut review = compose(input, id, is_rejected);
        review.commit = seen.head.to_string();
        review.body += &format!("\n{MARKER}{} -->\n", change.change);
        planning
            .plan
            .actions
            .push(Action::PostReview(number, review));
    }
}

/// Asks the owner about a proposal that the reviewers approve, if she has rejected another version.
pub(super) fn ask_owner_again(planning: &mut Planning<'_>, report: &ProposalReport) {
    let input = planning.input;
    let id = report.id;
    if report.has_quorum()
        && live::awaits_owners_answer(input, id)
        && live::rejecting_owners(input, id).is_empty()
    {
        planning.leave_to_owner(id, "an owner has rejected an earlier version");
    }
}

/// Writes the verdicts on a proposal. Only blocking findings become comments at lines, because a
/// forge can demand that each such comment is resolved.
fn compose(input: &Input<'_>, id: EntryId, is_rejected: bool) -> NewReview {
    let mut post = NewReview::default();
    if is_rejected && let Some(mention) = &input.settings.mention {
        post.body += &format!("{mention} Please address these findings.\n\n");
    }
    for (member, review) in latest_reviews(input.tally, id) {
        let verdict = match review.verdict {
            Verdict::Approve => "approves",
            Verdict::Reject => "rejects",
            Verdict::Abstain => "abstains",
        };
        post.body += &format!("**{member} {verdict}.**\n");
        let lines = review.text.lines().filter(|line| !line.trim().is_empty());
        for line in lines.take(LINES) {
            if let Some(finding) = Finding::parse(line).filter(|it| it.blocking)
                && let Some(number) = finding.line
                && post.comments.len() < LINES
            {
                post.comments.push(LineComment {
                    path: finding.file,
                    line: number,
                    body: format!("**{member}:** {}", text::inline(&finding.what, LINE_BYTES)),
                });
            } else {
                post.body += &format!("- {}\n", text::inline(line, LINE_BYTES));
            }
        }
        post.body.push('\n');
    }
    if is_rejected {
        post.body += &format!("Push a fix, or comment `{DISPUTE} WHY` if a finding is wrong. ");
    }
    post.body += &format!("The signed reviews: `git quorum show {}`\n", id.short());
    post
}

/// Has the proposer sign each new dispute as a comment, which is how an author disputes a rejection.
fn record_disputes(planning: &mut Planning<'_>, conversation: &Conversation, id: EntryId) {
    let input = planning.input;
    for dispute in &conversation.disputes {
        let start = format!("Comment {} on the forge, by ", dispute.id);
        let versions = input.tally.proposals_of_same_request(id).into_iter();
        let mut recorded = versions.flat_map(|it| input.tally.comments(it));
        if recorded
            .any(|(entry, it)| entry.member == *input.proposer && it.text.starts_with(&start))
        {
            continue;
        }
        let login = untrusted::title(&dispute.author.login);
        let why = dispute.body.trim_start().trim_start_matches(DISPUTE).trim();
        let text = format!("{start}{login}: {}", untrusted::text(why));
        planning.sign(input.proposer, Comment { proposal: id, text });
    }
}
