//! Signs the name of a change's branch (`ledger-spec/records.md`, section 6). The agents of a
//! panel's author are one member, so nothing else in the ledger tells them apart.

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{Repo, valid_ref_name};

use super::propose_request::Target;
use crate::changes::messages::notice_format::Notice;
use crate::{Result, Writer};

/// Returns the branch that the author of a change has named first.
pub fn claimed_branch(tally: &Tally, id: EntryId) -> Option<String> {
    let first = tally.proposal(tally.first_version(id))?;
    let mut comments = tally.comments(first.id);
    comments.retain(|(entry, _)| entry.member == first.author);
    comments.sort_by_key(|(entry, _)| (entry.seq, entry.id));
    comments
        .iter()
        .find_map(|(_, comment)| match Notice::parse(&comment.text)? {
            Notice::FromBranch(name) => Some(name.to_owned()),
            _ => None,
        })
}

/// Names the branch that a new proposal was made from, if there is one.
pub(super) fn claim_target(writer: &mut Writer, id: EntryId, target: &Target) -> Result<()> {
    match target {
        Target::Commit(revision) | Target::Merge(revision) => claim_branch(writer, id, revision),
        Target::Rewrite(_) | Target::Delete => Ok(()),
    }
}

/// The same for a revision. The name of a protected branch would say nothing about the author.
pub(super) fn claim_branch(writer: &mut Writer, id: EntryId, revision: &str) -> Result<()> {
    let session = writer.session();
    if !session.is_author_of_panel() {
        return Ok(());
    }
    // Git allows characters in a name that a ledger refuses, and that must not stop the proposal.
    if let Some(branch) = local_branch(&session.repo, revision)?
        && !session.covers(&branch)?
        && branch
            .chars()
            .all(|it| it.is_ascii_graphic() || it.is_alphanumeric())
    {
        writer.append(
            vec![Notice::FromBranch(RefName::shorten(&branch)).on(id)],
            None,
        )?;
    }
    Ok(())
}

/// Returns the full name of the local branch that a revision names, if it names one.
pub(super) fn local_branch(repo: &Repo, revision: &str) -> Result<Option<String>> {
    let named = format!("refs/heads/{}", RefName::shorten(revision));
    Ok(match revision {
        "HEAD" | "@" => repo.head()?,
        _ if valid_ref_name(&named) && repo.read(&named)?.is_some() => Some(named),
        _ => None,
    })
}
