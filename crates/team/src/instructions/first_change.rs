//! The first change of a team of one person and her agents.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::repo::Repo;

use super::files::{Guidance, commit};
use crate::changes::proposing::propose::{Propose, submit};
use crate::changes::reviewing::review::review;
use crate::changes::reviewing::review_request::ReviewRequest;
use crate::setup::team::StartingPoint;
use crate::{Answer, Context, Result, Session, WriteOptions, Writer};

/// The change that adds the line.
pub struct FirstChange {
    pub id: EntryId,
    /// The paths that it edits.
    pub files: Vec<String>,
}

/// Proposes the line for agents as the implied author, and approves that as `approver`. The result is
/// `None` if the branch has the line, or if changes are open already.
pub fn propose_line(
    repo: &Repo,
    context: &Context,
    start: &StartingPoint,
    approver: &MemberName,
) -> Result<Answer<Option<FirstChange>>> {
    let session = Session::open(repo.clone(), context)?;
    if !session.open_proposals(1)?.shown.is_empty() {
        return Ok(Answer::yes(None));
    }
    let guidance = Guidance {
        branch: start.branch.as_str(),
        ledger: session.ledger(),
        names_ledger: false,
        has_requests: false,
    };
    let (with_line, instructed) = commit(repo, guidance, start.commit)?;
    if with_line == start.commit {
        return Ok(Answer::yes(None).notes(instructed.notes));
    }
    let mut author = Writer::open(session, context, &WriteOptions::default())?;
    let request = Propose {
        onto: Some(start.branch.to_string()),
        ..Propose::new(with_line.to_string(), &instructed.subject)
    };
    let id = submit(&mut author, context, &request)?.id;
    let as_her = WriteOptions {
        member: Some(approver.to_string()),
        ..WriteOptions::default()
    };
    let approval = ReviewRequest {
        verdict: Some(Verdict::Approve),
        ..ReviewRequest::new(id, "This is part of the set-up.")
    };
    review(
        &mut Writer::open(author.into_session(), context, &as_her)?,
        approval,
        None,
    )?;
    Ok(Answer::yes(Some(FirstChange {
        id,
        files: instructed.files,
    }))
    .notes(instructed.notes))
}
