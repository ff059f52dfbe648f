//! Refuses to upload a commit that adds a credential (`ledger-spec/duties.md`, "Credentials in
//! commits").

use std::collections::BTreeSet;

use git_quorum_core::id::EntryId;

use crate::changes::hazards::credentials::{AddedCredentials, Found};
use crate::{Code, Error, Result, Session};

/// Fails if a change adds a credential that none of the changes which it `revises` has uploaded.
pub(super) fn refuse_new_credentials(
    session: &Session,
    mut added: AddedCredentials,
    revises: &BTreeSet<EntryId>,
) -> Result<()> {
    let objects = session.loaded.objects();
    for id in revises {
        if !added.found.is_empty()
            && let Some(old) = session.loaded.tally.ref_change(*id)
            && let Some(to) = old.to
            && objects.contains(to)?
            && objects.contains(old.from.unwrap_or(to))?
        {
            added.forget_those_of(&AddedCredentials::in_upload(session, old.from, to)?);
        }
    }
    if added.found.is_empty() {
        return Ok(());
    }
    Err(refusal(&added))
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
