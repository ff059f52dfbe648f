//! `review --with`: a reviewer program judges in a member's place.

use git_quorum_panel::service::panel::{ByHand, review_by_program};
use git_quorum_team::changes::reviewing::response::ProposalAnswer;
use git_quorum_team::host::Host;
use git_quorum_team::{Answer, Context};

use super::interface::ProgramReview;
use crate::cli::run_options::host;
use crate::cli::{Failure, shell};

/// Returns what the program would read.
pub(crate) fn prompt(request: ProgramReview<'_>) -> Result<String, Failure> {
    let context = shell::context();
    let reviewer = find(&request, &context, &host(request.is_unconfined)?)?;
    let session = shell::open_session(&context)?;
    Ok(reviewer.prompt(&session, &context, request.proposal)?)
}

/// Runs the program, and signs its verdict. Also returns the signed text.
pub(crate) fn review(
    request: ProgramReview<'_>,
) -> Result<(Answer<ProposalAnswer>, String), Failure> {
    let context = shell::context();
    let host = host(request.is_unconfined)?;
    let reviewer = find(&request, &context, &host)?;
    let session = shell::open_session(&context)?;
    Ok(review_by_program(
        session,
        &context,
        (&reviewer, &host),
        request.proposal,
    )?)
}

fn find(request: &ProgramReview<'_>, context: &Context, host: &Host) -> Result<ByHand, Failure> {
    let settings = request.settings.map(shell::absolute).transpose()?;
    let paths = (shell::absolute(".".as_ref())?, settings.as_deref());
    Ok(ByHand::new(
        request.reviewer,
        paths,
        (context, request.write.clone()),
        host,
    )?)
}
