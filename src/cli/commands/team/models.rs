//! The models of a new team.

use git_quorum_core::charter::Member;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::{Trust, find_ledgers, load};
use git_quorum_team::approver::is_model;
use git_quorum_team::setup::team::NewTeam;
use git_quorum_team::{Code, Error, Result, parse_name};

/// Returns the name in a value of `--reviewer`.
pub(super) fn name_in(reviewer: &str) -> &str {
    reviewer.split_once('=').map_or(reviewer, |(name, _)| name)
}

/// Refuses a model whose name is taken, before any program runs.
pub(super) fn check_names(reviewers: &[String], request: &NewTeam) -> Result<()> {
    for reviewer in reviewers {
        let name = parse_name(name_in(reviewer))?;
        let mut elsewhere = request.elsewhere.iter();
        if request.names.contains(&name) || elsewhere.any(|member| member.name == name) {
            let message = format!("{name} is named as a member and with --reviewer.");
            let hint = format!("give the model a name of its own: --reviewer NAME={name}");
            return Err(Error::new(Code::Usage, message).hint(hint));
        }
    }
    Ok(())
}

/// Returns the models with which an earlier run has created the team. `None` if there is no team yet.
///
/// # Errors
/// If that team lacks one of the `reviewers`.
pub(super) fn of_earlier_run(repo: &Repo, reviewers: &[String]) -> Result<Option<Vec<Member>>> {
    let [ledger] = *find_ledgers(repo)? else {
        return Ok(None);
    };
    let loaded = load(repo, ledger, Trust::Cache)?;
    let Some(first) = loaded.first_charter() else {
        return Ok(None);
    };
    let mut models = first.members().to_vec();
    models.retain(|member| is_model(first, &member.name));
    for reviewer in reviewers {
        let (name, program) = reviewer.split_once('=').unwrap_or((reviewer, reviewer));
        if models.iter().all(|model| model.name.as_str() != name) {
            let message = format!("The team exists, and was created without {name}.");
            let program = shell_word(program);
            let command = format!("git quorum charter add-member {name} --reviewer {program}");
            return Err(
                Error::new(Code::LedgerExists, message).hint(Hint::after("add it", command))
            );
        }
    }
    Ok(Some(models))
}
