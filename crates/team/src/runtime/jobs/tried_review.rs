//! A review that runs a command first, and signs how it ended as evidence.

use git_quorum_core::ledger::Verdict;

use super::log::RunLog;
use super::trial::{Trial, try_proposal};
use crate::answer::Answer;
use crate::changes::reviewing::response::ProposalAnswer;
use crate::changes::reviewing::review::review;
use crate::changes::reviewing::review_request::ReviewRequest;
use crate::error::{Error, Result};
use crate::{Code, Context, Note, WriteOptions, Writer};

/// A review, and the command that comes before it.
#[derive(Debug, Clone)]
pub struct TriedReview {
    /// The review. The evidence is about its proposal, even if a renewal arrives meanwhile.
    pub review: ReviewRequest,
    /// The command, as a line of the shell.
    pub line: String,
    /// How the command runs.
    pub trial: Trial,
    /// The digest of a proposed charter, as for [`review`].
    pub seen: Option<String>,
}

/// Runs a command on a proposal, and then signs the review. The key is free while the command runs.
/// `output` receives what the command prints, and `notes` what the trial has to say.
///
/// # Errors
/// [`Code::CommandFailed`] if the review approves and the command fails. Nothing is signed then.
pub fn review_after_trial(
    writer: Writer,
    (context, options): (&Context, &WriteOptions),
    mut request: TriedReview,
    output: &mut dyn FnMut(&[u8]),
    notes: &mut Vec<Note>,
) -> Result<Answer<ProposalAnswer>> {
    let session = writer.into_session();
    let (id, trial) = (request.review.proposal, &request.trial);
    let mut log = RunLog::create(&session.repo, &id.short(), &trial.user_variables)?;
    let mut tried = try_proposal(&session, id, trial, &mut |piece| {
        log.write(piece);
        output(piece);
    })?;
    notes.extend(tried.notes);
    if request.review.verdict == Some(Verdict::Approve) && !tried.view.passed {
        let error = Error::new(
            Code::CommandFailed,
            format!("{} Nothing was signed.", tried.view.text),
        );
        return Err(error.hint_if_any(tried.next));
    }
    if !tried.view.passed {
        tried.view.log = log.keep();
    }
    request
        .review
        .evidence
        .extend(tried.view.evidence(&request.line));
    let mut writer = Writer::open(session, context, options)?;
    review(&mut writer, request.review, request.seen.as_deref())
}
