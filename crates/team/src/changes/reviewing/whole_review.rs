//! Signs whole reviews: remarks, a summary and a verdict, for one change or for several.
//!
//! Everything is checked before the first signature, and one push follows the last. The same request
//! again signs only what is missing, so it also finishes a command that was killed.

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Comment, Review, Statement, Verdict, limits};

use super::checked_verdict::CheckedVerdict;
use super::comment_checks::{check_has_comments, is_repeated};
use super::rejection::complete_rejection;
use super::response::ProposalAnswer;
use super::review_request::ReviewRequest;
use crate::answer::Answer;
use crate::changes::discussion::finding_state::Mark;
use crate::changes::discussion::threads::check_replies;
use crate::session::writer::Writer;
use crate::{Code, Error, Result};

/// How many comments one entry gets. The other half is left for votes and notices.
const COMMENTS_IN_ENTRY: usize = limits::STATEMENTS / 2;

/// How many bytes their texts have. Escapes in an entry can double a text.
const BYTES_IN_ENTRY: usize = limits::ENTRY_BYTES / 4;

/// What is left to sign of a review.
struct CheckedReview {
    proposal: EntryId,
    comments: Vec<Comment>,
    verdict: Option<CheckedVerdict>,
}

/// Signs reviews, casts the votes that they make due, and pushes. Returns an answer for each.
/// `seen` is as for [`review`](super::review::review).
///
/// # Errors
/// As for [`review`](super::review::review). If one review is refused, none is signed.
pub fn sign_reviews(
    writer: &mut Writer,
    reviews: Vec<ReviewRequest>,
    seen: Option<&str>,
) -> Result<Vec<Answer<ProposalAnswer>>> {
    let has_several = reviews.len() > 1;
    let mut all = Vec::new();
    for review in reviews {
        let id = writer.session().change_id(review.proposal).short();
        // An entry checks itself when it is signed, which is too late for those before it.
        let has_several_entries = has_several
            || !review.remarks.is_empty()
            || !review.replies.is_empty()
            || !review.dismissals.is_empty();
        match CheckedReview::of(writer, review, seen, has_several_entries) {
            Ok(checked) => all.push(checked),
            Err(mut error) if has_several => {
                error.message = format!("No review was signed, because of {id}. {}", error.message);
                return Err(error);
            }
            Err(error) => return Err(error),
        }
    }
    // The verdicts come last, so that no comments push them off her screen.
    let comments = all.iter().flat_map(|it| &it.comments);
    let mut statements = Vec::from_iter(comments.cloned().map(Statement::Comment));
    for verdict in all.iter().filter_map(|it| it.verdict.as_ref()) {
        verdict.confirm(writer)?;
        statements.extend_from_slice(&verdict.statements);
    }
    writer.announce_statements(&statements, |session, statement| match statement {
        Statement::Review(review) if review.verdict == Verdict::Approve => {
            session.warnings_before_approval(review.proposal)
        }
        _ => Vec::new(),
    });
    for review in &all {
        if review.comments.is_empty() {
            review.append(writer)?;
        } else {
            // An author who waits in this clone would take the remarks alone for a comment.
            writer.append_together(|writer| review.append(writer))?;
        }
    }
    let mut notes = Vec::new();
    let mut is_pushed = false;
    for verdict in all.iter().filter_map(|it| it.verdict.as_ref()) {
        let review = &verdict.review;
        if review.verdict == Verdict::Reject
            && writer.session().loaded.tally.is_for_forge(review.proposal)
        {
            notes.extend(complete_rejection(writer, review)?);
            is_pushed = true;
        }
    }
    if !is_pushed {
        writer.finish(&[])?;
    }
    let ids = all.iter().map(|review| review.proposal).collect();
    let answers = ProposalAnswer::of_each(writer, ids)?.into_iter();
    Ok(answers
        .map(|answer| answer.notes(notes.drain(..)))
        .collect())
}

impl CheckedReview {
    fn of(
        writer: &mut Writer,
        request: ReviewRequest,
        seen: Option<&str>,
        has_several_entries: bool,
    ) -> Result<Self> {
        let proposal = request.proposal;
        if has_several_entries {
            check_lengths(&request)?;
        }
        let tally = &writer.session().loaded.tally;
        check_replies(tally, proposal, writer.member(), &request.replies)?;
        let mut written = Vec::from_iter(request.remarks.iter().map(|it| Comment {
            proposal: it.proposal,
            text: it.text.clone(),
        }));
        written.extend(request.replies.iter().map(|it| Comment {
            proposal,
            text: it.signed_text(),
        }));
        written.extend(request.dismissals.iter().map(|(id, why)| Comment {
            proposal,
            text: Mark::Dismiss.line(id, why).trim_end().to_owned(),
        }));
        let mut verdict = None;
        match request.verdict {
            Some(judged) => {
                let statement = Review {
                    evidence: request.evidence.clone(),
                    proposal,
                    text: request.summary.clone(),
                    verdict: judged,
                };
                let checked =
                    verdict.insert(CheckedVerdict::of(writer, statement, &request, seen)?);
                if has_several_entries {
                    checked.check_counts(writer)?;
                }
            }
            None if !request.summary.trim().is_empty() => written.push(Comment {
                proposal,
                text: request.summary,
            }),
            None if written.is_empty() => {
                check_has_comments(writer)?;
                let next = "give the text with -m";
                return Err(Error::new(Code::BadInput, "The comment is blank.").hint(next));
            }
            None => {}
        }
        let mut comments = Vec::new();
        for unmasked in written {
            let comment = writer.masked(unmasked);
            if !is_repeated(writer, &comment) && !comments.contains(&comment) {
                comments.push(comment);
            }
        }
        if let Some(first) = comments.first() {
            check_has_comments(writer)?;
            writer.check_counts(Statement::Comment(first.clone()))?;
        }
        Ok(Self {
            proposal,
            comments,
            verdict,
        })
    }

    fn append(&self, writer: &mut Writer) -> Result<()> {
        for comments in in_entries(&self.comments) {
            writer.append(comments, None)?;
        }
        match &self.verdict {
            Some(verdict) => verdict.append(writer),
            None => Ok(()),
        }
    }
}

fn check_lengths(review: &ReviewRequest) -> Result<()> {
    let mut lines = review.evidence.iter();
    if review.summary.len() <= limits::TEXT_BYTES
        && lines.len() <= limits::EVIDENCE
        && lines.all(|it| it.len() <= limits::EVIDENCE_BYTES && !it.contains(char::is_control))
    {
        return Ok(());
    }
    let message = format!(
        "A review has at most {} bytes of text, and {} single lines of evidence with {} bytes each. \
         Nothing was signed.",
        limits::TEXT_BYTES,
        limits::EVIDENCE,
        limits::EVIDENCE_BYTES
    );
    Err(Error::new(Code::BadInput, message).hint("shorten it"))
}

/// Divides comments among as few entries as can hold them.
fn in_entries(comments: &[Comment]) -> Vec<Vec<Statement>> {
    let mut entries: Vec<Vec<Statement>> = Vec::new();
    let mut bytes = 0;
    for comment in comments {
        let statement = Statement::Comment(comment.clone());
        bytes += comment.text.len();
        match entries.last_mut() {
            Some(last) if last.len() < COMMENTS_IN_ENTRY && bytes <= BYTES_IN_ENTRY => {
                last.push(statement);
            }
            _ => {
                entries.push(vec![statement]);
                bytes = comment.text.len();
            }
        }
    }
    entries
}
