//! Commenting on a proposal. Unlike a review, a comment has no verdict.

use super::response::ProposalAnswer;
use super::review::review;
use super::review_request::ReviewRequest;
use crate::Note;
use crate::answer::Answer;
use crate::changes::discussion::finding_state::dismissed_findings;
use crate::error::Result;
use crate::session::writer::Writer;

/// Adds remarks, replies and a comment, and pushes. Repeating the last comment on a proposal adds nothing.
///
/// # Errors
/// [`WouldNotCount`](crate::Code::WouldNotCount) if the format version of the ledger has no comments, and
/// [`BadInput`](crate::Code::BadInput) if the text is blank and there are no remarks.
pub fn comment(writer: &mut Writer, request: ReviewRequest) -> Result<Answer<ProposalAnswer>> {
    let text = request.summary.clone();
    let mut answer = review(writer, request, None)?;
    let session = writer.session();
    let mut asked = Vec::new();
    for line in text.lines() {
        // Looser than `Mark::parse`, which takes a line with a wrong id for plain text.
        let words = line.split(':').next().unwrap_or_default();
        if let Some(("dismiss" | "Dismiss", finding)) = words.trim_start().split_once(' ') {
            asked.push((words, finding.trim_end()));
        }
    }
    if !asked.is_empty() {
        let dismissed = dismissed_findings(&session.loaded.tally, session.charter()?.1);
        asked.retain(|(_, finding)| dismissed.iter().all(|it| it.id != *finding));
    }
    for (words, _) in asked {
        answer.notes.push(Note::Install(format!(
            "{words:?} dismisses nothing. Only an owner dismisses a finding, with an unindented \
             line `dismiss ID: WHY` on its change. For the ids: git quorum next"
        )));
    }
    Ok(answer)
}
