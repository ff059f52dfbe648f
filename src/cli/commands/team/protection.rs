//! Makes sure that the tests of a new team can run on this machine, and says what they can reach.

use git_quorum_repository::repo::Repo;
use git_quorum_team::runtime::jobs::{Confine, Protection, Protector, USE_RUNNER};
use git_quorum_team::session::settings::team_author;
use git_quorum_team::session::settings_record::UNCONFINED_KEY;
use git_quorum_team::session::speaker::team_key;
use git_quorum_team::session::test_settings::WatcherTests;
use git_quorum_team::setup::team::Team;
use git_quorum_team::{Code, Error, Result, Session};

use crate::cli::run_options::{RunArgs, host};
use crate::cli::{shell, terminal};

/// Returns what will protect the keys from tests. If nothing can, and `needs_consent`, she must agree
/// to unconfined tests, because the watcher would otherwise run none.
pub(super) fn choose(repo: &Repo, is_unconfined: bool, needs_consent: bool) -> Result<Protection> {
    let confine = if is_unconfined {
        Confine::Never
    } else {
        Confine::ByDefault
    };
    let surroundings = host(false)?.surroundings(repo)?;
    let protection = Protector::new(surroundings, confine).protection(repo)?;
    let Protection::Unavailable(why) = &protection else {
        return Ok(protection);
    };
    if !needs_consent {
        return Ok(protection);
    }
    let risk = format!("The tests of a change could read the keys on this machine, because {why}.");
    if shell::has_person() {
        terminal::tell(&risk);
        if terminal::confirm("Test each change unconfined, once it has its approvals?")? {
            return Ok(Protection::Waived);
        }
    }
    let message = format!("{risk} Nothing was created.");
    let hint = format!("add --unconfined to test each change once it is approved, or {USE_RUNNER}");
    Err(Error::new(Code::NotConfirmed, message).hint(hint))
}

/// Records in the directory of each member that she has agreed to unconfined tests.
pub(super) fn record(repo: &Repo, team: &Team, protection: &Protection) -> Result<()> {
    if !matches!(protection, Protection::Waived) {
        return Ok(());
    }
    for member in &team.members {
        if let Some(tree) = repo.working_tree_at(&member.folder)?
            && !tree.is_on(UNCONFINED_KEY)?
        {
            tree.set_config(UNCONFINED_KEY, "true")?;
        }
    }
    Ok(())
}

/// Records how the box of one approver will test, so that her agenda waits for its first results too.
pub(super) fn announce_tester(session: &Session) -> Result<()> {
    let repo = &session.repo;
    if team_author(repo)?.is_none() {
        return Ok(());
    }
    let launcher = RunArgs::usual().launcher(&host(false)?, repo)?;
    for voter in session.charter()?.1.voters() {
        if team_key(repo, &voter.name)?.is_some() && WatcherTests::read(repo, &voter.name).is_none()
        {
            launcher.as_recorded(repo, &[])?.save(repo, &voter.name)?;
        }
    }
    Ok(())
}
