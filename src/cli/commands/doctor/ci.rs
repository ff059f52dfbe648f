//! The findings of `doctor` about checks that the forge's CI performs.

use git_quorum_core::charter::{Charter, CiNames, Condition};
use git_quorum_core::id::Oid;
use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_repository::wording::describe_ci;
use git_quorum_team::runtime::jobs::ci::token_file;
use git_quorum_team::session::remote_choice::remote_for_ci;
use git_quorum_team::session::settings_record::TOKEN_FILE_KEY;
use git_quorum_team::{Error, Result, Retry, Session};

use crate::cli::commands::ci_args::protected_commits;
use crate::cli::forge_ci;

const WORKFLOWS: &str = "ci-workflows";
const TOKEN: &str = "ci-token";

/// Adds the findings, and removes that about confinement if the forge performs every check.
pub(super) fn examine(
    session: &Session,
    charter: &Charter,
    findings: &mut Vec<Finding>,
) -> Result<()> {
    if charter.ci_checks().next().is_some() && !charter.has_local_checks() {
        findings.retain(|it| it.check != "confinement");
    }
    for check in &charter.rules().checks {
        let name = &check.name;
        let Some(names) = charter.ci_of(name) else {
            continue;
        };
        let remote = match remote_for_ci(&session.repo) {
            Ok(remote) => remote,
            Err(error) => {
                findings.push(problem(WORKFLOWS, &error));
                break;
            }
        };
        let commits = protected_commits(session, check)?;
        for commit in &commits {
            let command = format!("git quorum charter require-check {name}");
            match forge_ci::examine_workflows(&session.repo, &remote, &names, *commit, &command) {
                Ok(warnings) => {
                    let found = format!("{name} waits for {}", describe_ci(&names));
                    findings.push(proven(WORKFLOWS, found));
                    findings.extend(warnings.into_iter().map(warning));
                }
                Err(error) => findings.push(problem(WORKFLOWS, &error)),
            }
        }
        if let Some(commit) = commits.first()
            && is_tester(session, charter, check)?
        {
            findings.push(token(session, &remote, &names, *commit));
        }
    }
    Ok(())
}

/// An owner holds a check only to waive it.
fn is_tester(session: &Session, charter: &Charter, check: &Condition) -> Result<bool> {
    if session.repo.config(TOKEN_FILE_KEY)?.is_some() {
        return Ok(true);
    }
    let own = session.repo.config("quorum.member")?;
    let mut members = charter.members().iter();
    let Some(member) = members.find(|it| own.as_deref() == Some(it.name.as_str())) else {
        return Ok(false);
    };
    Ok(check.by.include(member) && !charter.is_owner(&member.name))
}

fn token(session: &Session, remote: &str, names: &CiNames, commit: Oid) -> Finding {
    let repo = &session.repo;
    let tried =
        token_file(repo).and_then(|file| forge_ci::try_token(repo, remote, names, commit, &file));
    match tried {
        Ok(()) => proven(TOKEN, "the token reads the forge's CI".to_owned()),
        Err(error) => problem(TOKEN, &error),
    }
}

fn proven(check: &'static str, found: String) -> Finding {
    Finding {
        check,
        status: Status::Proven,
        weight: Weight::Needed,
        found,
        mend: String::new(),
    }
}

fn warning(found: String) -> Finding {
    Finding {
        check: WORKFLOWS,
        status: Status::Missing,
        weight: Weight::Advised,
        found,
        mend: "if that matters, let the check name only workflows that always run their tests"
            .to_owned(),
    }
}

fn problem(check: &'static str, error: &Error) -> Finding {
    let status = match error.retry() {
        Retry::Never => Status::Missing,
        _ => Status::NotTestable,
    };
    let hint = error.offered_hint().map(|it| it.text.clone());
    Finding {
        check,
        status,
        weight: Weight::Needed,
        found: error.message.clone(),
        mend: hint.unwrap_or_else(|| "run this command again".to_owned()),
    }
}
