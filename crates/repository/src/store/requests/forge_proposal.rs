//! Makes the proposals for a forge branch (`ledger-spec/pull-requests.md`, sections 4 and 6).

use git_quorum_core::charter::Charter;
use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::RefProposal;

use super::synthetic_commit::synthetic_commit;
use crate::repo::{Objects, RepoError};
use crate::store::changes::binding::{ProposedMove, compute_binding};

/// The fields of a forge proposal that its proposer chooses.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct ForgeDraft<'a> {
    /// The period of the branch.
    pub period: &'a Period,
    /// The charter under which the proposal is made. It must be a charter of the period.
    pub charter: &'a Charter,
    /// The commit that the change starts from.
    pub from: Oid,
    /// The title.
    pub title: &'a str,
    /// The description.
    pub text: &'a str,
}

impl<'a> ForgeDraft<'a> {
    /// Returns a draft with these fields.
    pub fn new(
        period: &'a Period,
        charter: &'a Charter,
        from: Oid,
        title: &'a str,
        text: &'a str,
    ) -> Self {
        Self {
            period,
            charter,
            from,
            title,
            text,
        }
    }
}

/// Stores the synthetic commit with this tree, and returns its proposal. The entry of the proposal
/// must name a request.
pub fn request_proposal(
    tally: &Tally,
    objects: &Objects,
    draft: ForgeDraft<'_>,
    tree: Oid,
) -> Result<RefProposal, RepoError> {
    let raw = synthetic_commit(objects, draft.from, tree, draft.title)?;
    let commit = objects.write_commit(raw.as_bytes())?;
    local_proposal(tally, objects, draft, commit)
}

/// Returns the proposal of a local change, which keeps its own commit.
///
/// # Errors
/// If the draft's `from` is not the only parent of the commit, or if the change has no digest.
pub fn local_proposal(
    tally: &Tally,
    objects: &Objects,
    draft: ForgeDraft<'_>,
    commit: Oid,
) -> Result<RefProposal, RepoError> {
    if objects.parents(commit)? != [draft.from] {
        return Err(RepoError::Malformed {
            oid: commit,
            why: "a change for a pull request must be one commit on top of its base",
        });
    }
    let proposed = ProposedMove {
        charter: draft.charter,
        base: draft.period.root,
        name: &draft.period.name,
        from: Some(draft.from),
        to: Some(commit),
        brings: &[],
    };
    let bound = compute_binding(tally, objects, proposed)?;
    Ok(RefProposal {
        base: proposed.base,
        because: Vec::new(),
        carries: Vec::new(),
        change: bound.change,
        from: proposed.from,
        name: proposed.name.clone(),
        renews: None,
        rewrite: bound.rewrite,
        state: bound.state,
        text: draft.text.to_owned(),
        title: draft.title.to_owned(),
        to: proposed.to,
        touches: bound.touches,
    })
}
