//! What commands do in a clone whose ledger its person has not agreed to.

use git_quorum_repository::repo::Repo;
use git_quorum_team::session::agreed_ledger::check_agreed;
use git_quorum_team::{Code, Context, Result};

/// Stops a command that would vouch for such a ledger.
pub(crate) fn refuse(repo: &Repo, context: &Context) -> Result<()> {
    check_agreed(repo, context).map_err(|mut error| {
        // The first note of the command has the details.
        if error.code == Code::OtherLedger {
            error.message =
                "Nothing was verified, because this is not the agreed ledger.".to_owned();
        }
        error
    })
}

/// Returns the note that comes before all others.
pub(crate) fn note(repo: &Repo, context: &Context) -> Option<String> {
    match check_agreed(repo, context) {
        Err(error) if error.code == Code::OtherLedger => {
            let hint = error.offered_hint().map_or("", |it| &it.text);
            Some(format!("{}\n{hint}", error.message))
        }
        // The command itself reports settings and refs that cannot be read.
        _ => None,
    }
}
