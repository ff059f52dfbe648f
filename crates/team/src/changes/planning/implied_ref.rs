//! Finds the protected ref that a request to propose means, if it names none.

use git_quorum_core::charter::RefName;

use super::propose_request::{Propose, Target};
use crate::error::{Error, Result};
use crate::session::Session;
use crate::session::ref_choice::choose_ref;
use crate::{Code, hints};

/// Returns whether a new change may be merged with its branch, although its author has not asked.
pub(crate) fn may_merge_unasked(session: &Session, request: &Propose) -> Result<bool> {
    // Without `carry_over`, a team wants no merges that its authors have not seen.
    if !session.charter()?.1.rules().carry_over {
        return Ok(false);
    }
    // If the branch is only a guess, a refusal makes her name it.
    Ok(request.onto.is_some()
        || !session.protects_several_branches()?
        || own_branch(session, &request.target)?.is_some())
}

/// Returns the protected branch that a target was made on. `None` if that is unclear, and if the
/// charter leaves no choice.
fn own_branch(session: &Session, target: &Target) -> Result<Option<String>> {
    if let Target::Commit(revision) | Target::Merge(revision) | Target::Rewrite(revision) = target
        && revision != "HEAD"
        && let Some(name) = session.branch_of(revision)?
        // A commit that its branch has already is meant for another one.
        && !has_commit(session, &name, revision)?
    {
        return Ok(Some(name));
    }
    session.branch_of("HEAD")
}

/// The ref of a request that names none.
pub(crate) fn implied_ref(session: &Session, target: &Target) -> Result<RefName> {
    let Some(own) = own_branch(session, target)? else {
        return choose_ref(session, None);
    };
    // What happens to be checked out does not choose the branch to delete.
    if *target == Target::Delete && choose_ref(session, None)?.as_str() != own {
        let message = "The charter protects several branches, so a deletion must name its own.";
        return Err(Error::new(Code::WhichRef, message).hint(hints::name_ref(&own)));
    }
    choose_ref(session, Some(&own))
}

fn has_commit(session: &Session, branch: &str, revision: &str) -> Result<bool> {
    match (session.repo.resolve(revision)?, session.ref_value(branch)?) {
        (Some(commit), Some(value)) => Ok(session.loaded.objects().is_ancestor(commit, value)?),
        _ => Ok(false),
    }
}
