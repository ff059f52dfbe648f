//! Compares the tests of a panel, or those that `start` would propose, with the project's CI.

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;
use git_quorum_team::detection::ci::Coverage;
use git_quorum_team::detection::files::Tests;
use git_quorum_team::{Answer, Result};

use super::charter::check_of;
use super::detect::{self, with_project};
use super::document::Document;
use super::locate::Situation;
use super::main_branch::main_branch;
use super::request::{Site, Start};
use crate::service::state::PanelHome;

/// `start --show-ci`: changes nothing and runs nothing.
pub fn show_ci(site: &Site<'_>, request: &Start) -> Result<Answer<Coverage>> {
    let mut request = request.clone();
    let mut given = Vec::new();
    let mut session = None;
    if let Situation::Own(ledger) = Situation::of(site)? {
        let own = site.home_session(ledger)?;
        let (_, charter) = own.charter()?;
        let document = Document::read(&site.home.panel(ledger), None)?;
        request.protect = Some(main_branch(site, &own, request.protect.as_deref())?);
        request.check = request.check.or(check_of(charter).map(str::to_owned));
        request.setup = request.setup.or(document.setup());
        given = document.variables_of_tests();
        session = Some(own);
    }
    let repo = session.as_ref().map_or(site.repo, |it| &it.repo);
    let (_, commit) = detect::branch(repo, request.protect.as_deref())?;
    if session.is_none() {
        detect::add_tests(site, (repo, commit), &mut request)?;
    }
    let tests = tests(request.check.as_deref(), request.setup);
    compare(site, (repo, commit), tests, &given).map(Answer::yes)
}

/// Compares the check and the settings of a panel with the CI of a commit.
pub(super) fn of_settings(
    site: &Site<'_>,
    at: (&Repo, Oid),
    check: Option<&str>,
    document: &Document,
) -> Result<Coverage> {
    let tests = tests(check, document.setup());
    compare(site, at, tests, &document.variables_of_tests())
}

/// The same at the tip of a panel's branch. `None` if the panel has no such branch.
pub(super) fn of_panel(
    site: &Site<'_>,
    (panel, branch): (&PanelHome, &str),
    check: Option<&str>,
    document: &Document,
) -> Result<Option<Coverage>> {
    let repo = site.open(&panel.repository())?;
    let Some(commit) = repo.read(branch)? else {
        return Ok(None);
    };
    of_settings(site, (&repo, commit), check, document).map(Some)
}

fn tests(check: Option<&str>, setup: Option<String>) -> Option<Tests> {
    let check = check?.to_owned();
    Some(Tests { setup, check })
}

fn compare(
    site: &Site<'_>,
    at: (&Repo, Oid),
    tests: Option<Tests>,
    given: &[String],
) -> Result<Coverage> {
    with_project(site, at, |project| project.coverage(tests.as_ref(), given))?
}
