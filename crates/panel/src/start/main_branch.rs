//! A panel's main branch, which has the line for agents and is the only one in direct mode.

use git_quorum_core::charter::RefPattern;
use git_quorum_team::charter::file::parse_pattern;
use git_quorum_team::{Result, Session};

use super::detect::forge_remote;
use super::document::Document;
use super::forge::rename::Rename;
use super::locate::Situation;
use super::request::{Site, Start, usage};
use crate::service::state::for_repair;

/// Returns the full name of the main branch. Without `asked`, that is the one which the panel has
/// had so far, or else the project's default branch.
pub(super) fn main_branch(
    site: &Site<'_>,
    session: &Session,
    asked: Option<&str>,
) -> Result<String> {
    let protected = session.charter()?.1.protected();
    let branches = Vec::from_iter(protected.iter().filter(|it| it.exact().is_some()));
    let found = match asked.map(parse_pattern).transpose()? {
        Some(asked) => branches.iter().find(|it| ***it == asked),
        None => {
            let likely = likely_branches(site, session)?;
            let rank = |branch| likely.iter().position(|it| it == branch);
            branches
                .iter()
                .min_by_key(|it| rank(**it).unwrap_or(usize::MAX))
        }
    };
    let next = "if the forge has renamed it, run `git fetch --prune origin` and repeat this; \
                to protect several branches, add --pull-requests";
    match found {
        Some(branch) => Ok(branch.to_string()),
        None => Err(usage("The charter does not protect that branch.", next)),
    }
}

fn likely_branches(site: &Site<'_>, session: &Session) -> Result<Vec<RefPattern>> {
    let panel = site.home.panel(session.ledger());
    let mut names = Vec::from_iter(for_repair(panel.label())?.map(|it| it.branch));
    // This run may be about to repair the settings.
    if let Ok(document) = Document::read(&panel, None) {
        names.extend(document.mirror_branch().map(str::to_owned));
    }
    let remote = forge_remote(site.repo)?;
    names.extend(
        site.repo
            .likely_main_branches(remote.as_deref().unwrap_or("origin"))?,
    );
    Ok(names
        .iter()
        .filter_map(|it| parse_pattern(it).ok())
        .collect())
}

/// Lets a panel for pull requests keep its main branch, so that `--protect` adds a further one.
/// Only a new name on the forge replaces it.
pub(super) fn keep_main_branch(
    site: &Site<'_>,
    request: &mut Start,
    situation: Situation,
) -> Result<()> {
    let Situation::Own(ledger) = situation else {
        return Ok(());
    };
    if request.protect.is_none() || (request.again && site.home.panel(ledger).is_untried()) {
        return Ok(());
    }
    let session = site.home_session(ledger)?;
    if session.loaded.tally.periods().is_empty() && request.pull_requests != Some(true) {
        return Ok(());
    }
    let present = main_branch(site, &session, None)?;
    if Rename::of(site, &session, &present, request)?.is_none() {
        request.protect = Some(present);
    }
    Ok(())
}
