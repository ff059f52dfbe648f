//! Proposing a value of a protected ref.

use super::propose_branch::{NewCommits, propose_branch};
pub use super::proposed::Proposed;
pub(crate) use super::proposed::Submitted;
use super::submission::{Run, Step, Submission};
use crate::Context;
use crate::answer::Answer;
use crate::changes::planning::branch_change::Head;
pub use crate::changes::planning::propose_request::{Propose, Target, check_words};
use crate::error::Result;
use crate::masking::MemberTexts;
pub use crate::session::ref_choice::choose_ref;
use crate::session::writer::Writer;

/// Proposes that a protected ref move, approves the proposal, and pushes. The same proposal again
/// adds nothing.
///
/// A commit that is built on an open proposal has the state [`Stacked`](crate::changes::standing::status::ProposalState::Stacked). From format 5
/// on, it is proposed at once. Otherwise it is only recorded, and the member's first sync after that
/// decision proposes it.
///
/// For a branch that a forge merges, the proposal is one commit on top of the merge base, and cannot
/// be stacked. A panel opens its pull request once it is approved.
pub fn propose(
    writer: &mut Writer,
    context: &Context,
    request: &Propose,
) -> Result<Answer<Proposed>> {
    let submitted = match Head::of_target(&writer.session().repo, &request.target)? {
        Some(head) => propose_branch(writer, context, &head, request, NewCommits::AsAsked)?,
        None => submit(writer, context, request)?,
    };
    submitted.answer(writer)
}

/// Proposes a rewrite or a deletion, for which there is no branch to plan.
pub fn submit(writer: &mut Writer, context: &Context, request: &Propose) -> Result<Submitted> {
    let step = Step {
        request: writer.masked(request.clone()),
        revises: None,
        is_lower_level: false,
        folded: Vec::new(),
    };
    loop {
        let submission = match Submission::prepare(writer, context, &[], &step, Run::Real) {
            Err(error) if writer.has_missed_landing(&error)? => {
                writer.reread()?;
                continue;
            }
            prepared => prepared?,
        };
        if let Some(submitted) = submission.sign(writer)? {
            return Ok(submitted);
        }
    }
}

impl MemberTexts for Propose {
    fn texts(&mut self) -> Vec<&mut String> {
        self.title.iter_mut().chain(&mut self.text).collect()
    }
}
