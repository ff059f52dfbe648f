//! Commenting on a proposal. Unlike a review, a comment has no verdict.

use git_quorum_core::ledger::{Comment, Statement};

use super::finding_state::dismissed_findings;
use super::response::ProposalAnswer;
use crate::client::answer::Answer;
use crate::client::error::{Error, Result};
use crate::client::session::writer::Writer;
use crate::client::{Code, NextStep, Note};

/// Adds a comment and pushes. Repeating the last comment on a proposal adds nothing.
///
/// # Errors
/// [`Code::WouldNotCount`] if the format version of the ledger has no comments, and
/// [`Code::BadInput`] if the text is blank.
pub fn comment(writer: &mut Writer, comment: Comment) -> Result<Answer<ProposalAnswer>> {
    let comment = writer.masked(comment);
    let id = comment.proposal;
    let (_, charter) = writer.session().charter()?;
    if !charter.version().has_comments {
        let message = format!(
            "This ledger has format version {}, which has no comments. Say it in a review, or \
             propose an upgrade.",
            charter.version().number
        );
        return Err(Error::new(Code::WouldNotCount, message).next(NextStep::ProposeUpgrade));
    }
    if comment.text.trim().is_empty() {
        let next = "give the text with -m";
        return Err(Error::new(Code::BadInput, "The comment is blank.").hint(next));
    }
    if !repeats_last_comment(writer, &comment) {
        writer.append(vec![Statement::Comment(comment.clone())], None)?;
    }
    writer.finish(&[])?;
    let mut answer = ProposalAnswer::of(writer, id)?;
    let session = writer.session();
    let mut asked = Vec::new();
    for line in comment.text.lines() {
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

/// Whether the last comment on the proposal is this one, by this member.
pub(super) fn repeats_last_comment(writer: &Writer, comment: &Comment) -> bool {
    let earlier = writer.session().loaded.tally.comments(comment.proposal);
    earlier
        .last()
        .is_some_and(|(entry, last)| entry.member == *writer.member() && last.text == comment.text)
}
