//! Refuses to upload a commit that adds a credential (`ledger-spec/duties.md`, "Credentials in
//! commits").

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::objects::patch::Span;

use crate::changes::hazards::credentials::{AddedCredentials, Found};
use crate::changes::workspace::stack_files::StackFiles;
use crate::{Code, Error, Result, Session};

/// Fails if a change adds a credential that is new to the changes which it `revises`.
pub(super) fn refuse_new_credentials(
    session: &Session,
    mut added: AddedCredentials,
    revises: impl Iterator<Item = EntryId>,
) -> Result<()> {
    let objects = session.loaded.objects();
    for id in revises {
        if !added.found.is_empty()
            && let Some(Span { from, to: Some(to) }) = accepted_commits(session, id)?
            && objects.contains(to)?
            && objects.contains(from.unwrap_or(to))?
        {
            added.forget_those_of(&AddedCredentials::in_upload(session, from, to)?);
        }
    }
    if added.found.is_empty() {
        return Ok(());
    }
    Err(refusal(&added))
}

/// Returns the commits of a proposal, or of a private level. Both have passed this check already.
fn accepted_commits(session: &Session, id: EntryId) -> Result<Option<Span>> {
    if let Some(change) = session.loaded.tally.ref_change(id) {
        return Ok(Some(Span {
            from: change.from,
            to: change.to,
        }));
    }
    Ok(StackFiles::of(session).get(id)?.map(|level| Span {
        from: Some(level.lower.commit),
        to: Some(level.commit),
    }))
}

fn refusal(added: &AddedCredentials) -> Error {
    let message = format!(
        "The change adds what looks like {}. Every clone would get such a credential, so nothing \
         was signed or uploaded.",
        added.places()
    );
    let removal = if added.found.iter().any(|found| found.commit.is_some()) {
        "take it out of that commit, with `git commit --amend` or `git rebase -i`"
    } else if added.found.iter().any(|found| found.path.is_some()) {
        "remove it, and commit"
    } else {
        "make the tag again without it"
    };
    let mut hint = format!("{removal}; then propose again\n");
    if added.found.iter().any(Found::is_whole_file) {
        hint += "to keep such a file on your disk, remove it with `git rm --cached`, and list it in \
                 .gitignore\n";
    }
    hint += "only if it is no secret, such as a key for tests, add --allow-credentials";
    Error::new(Code::BadInput, message).hint(hint)
}
