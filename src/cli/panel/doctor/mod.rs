//! The findings of `doctor` that only a panel has.

mod forge;
mod guarded_files;
mod reviewers;

use git_quorum_gate::doctor::Finding;
use git_quorum_team::{Result, Session};

use super::home::home;

pub(crate) fn findings(session: &Session) -> Result<Vec<Finding>> {
    let mut findings = reviewers::findings(&home()?.panel(session.ledger()));
    let (_, charter) = session.charter()?;
    findings.extend(guarded_files::finding(charter)?);
    findings.extend(forge::examine(session)?);
    Ok(findings)
}
