//! Testing the protections of a repository.

use git_quorum_gate::doctor::{
    Diagnosis, examine_bare_clone, examine_clone, examine_landing_account, examine_member_clone,
    examine_server,
};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;

use crate::Code;
use crate::answer::Answer;
use crate::error::Result;
use crate::session::settings::configured_member;
use crate::session::usual_remote;
use crate::session::watch_mark::has_been_landing_account;

/// Examines a server or a clone. The result is negative if a protection that is needed is missing,
/// or could not be tested.
pub fn doctor(repo: &Repo) -> Result<Answer<Diagnosis>> {
    let remote = usual_remote(repo);
    // A protection must hold without the settings that were made for this command.
    let repo = &repo.with_lasting_settings();
    let diagnosis = if let Some(diagnosis) = examine_bare_clone(repo)? {
        diagnosis
    } else if repo.is_bare() {
        examine_server(repo)?
    } else if is_landing_account(repo)? {
        examine_landing_account(repo, remote?.as_deref())?
    } else if let Some(member) = configured_member(repo)? {
        examine_member_clone(repo, remote?.as_deref(), &member)?
    } else {
        examine_clone(repo, remote?.as_deref())?
    };
    Ok(conclude(diagnosis))
}

/// Returns whether a clone has no member, and has been used to land.
pub fn is_landing_account(repo: &Repo) -> Result<bool> {
    Ok(has_been_landing_account(repo) && configured_member(repo)?.is_none())
}

/// Returns the result that follows from the findings. The next step fixes the first problem.
pub fn conclude(diagnosis: Diagnosis) -> Answer<Diagnosis> {
    if diagnosis.is_sound() {
        return Answer::yes(diagnosis);
    }
    let first = diagnosis.unproven().find(|it| !it.mend.is_empty());
    let next = first.map(|finding| Hint::words(&finding.mend));
    Answer::no(Code::NotSound, diagnosis).next(next)
}
