//! The findings of `doctor` about the reviewer programs of a team.

use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_team::approver::models;
use git_quorum_team::session::settings_record::TestSettings;
use git_quorum_team::session::watch_mark::{Mark, is_watching};
use git_quorum_team::{Result, Session};

use crate::cli::panel;

pub(super) fn findings(session: &Session) -> Result<Vec<Finding>> {
    let mut findings = Vec::new();
    for name in panel::voting_reviewers(session)? {
        findings.push(Finding {
            check: "reviewer",
            status: Status::Missing,
            weight: Weight::Needed,
            found: format!("{name} reads no change, and yet each landing needs its vote"),
            mend: format!(
                "run `git quorum charter remove-member {name}`, and once that is decided, `git quorum \
                 stop --remove`. Then add it under a new name: git quorum charter add-member NAME \
                 --reviewer PROGRAM"
            ),
        });
    }
    // A model of another clone leaves no trace here.
    if TestSettings::configured(&session.repo)?
        .reviewers()
        .is_none()
    {
        return Ok(findings);
    }
    for name in models(session.charter()?.1) {
        if !is_watching(&session.repo, name, Mark::Reviews) {
            findings.push(Finding {
                check: "reviewer",
                status: Status::Missing,
                weight: Weight::Advised,
                found: format!(
                    "no watcher of this clone runs {name}, so changes come to you unread"
                ),
                mend:
                    "the watcher's output says why, if it runs: git quorum team watch --background"
                        .to_owned(),
            });
        }
    }
    Ok(findings)
}
