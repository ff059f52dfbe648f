//! The findings that only a person can end, once three versions of a pull request were rejected
//! (`ledger-spec/steps.md`, "After three rejected versions").

use std::collections::BTreeSet;

use git_quorum_core::charter::Charter;
use git_quorum_core::consensus::Tally;
use git_quorum_team::changes::discussion::finding_state::{
    FindingState, TrackedFinding, findings_of,
};
use git_quorum_team::changes::versions::request_versions::{VERSIONS, rejected_versions};

use super::history::History;
use crate::reviewer::finding_likeness::is_same_in_unchanged_file;

/// Returns the blocking findings of earlier versions that stay, whatever their reviewers say now.
///
/// `is_unchanged` compares the file of a finding in its version and in the present one. It returns
/// `None` if the earlier commit is gone.
pub(crate) fn kept_findings(
    tally: &Tally,
    charter: &Charter,
    history: &History,
    is_unchanged: impl Fn(&TrackedFinding) -> Option<bool>,
) -> Vec<TrackedFinding> {
    if history.rejected_versions() < VERSIONS {
        return Vec::new();
    }
    let mut kept: Vec<TrackedFinding> = Vec::new();
    let mut ended = Vec::new();
    let mut later_objectors = BTreeSet::new();
    for &version in &history.versions {
        let is_late = rejected_versions(tally, version) >= VERSIONS;
        let mut findings = findings_of(tally, charter, version);
        findings.retain(|it| it.finding.blocking);
        for old in &findings {
            if matches!(old.state, FindingState::Retracted | FindingState::Dismissed) {
                ended.push(old.clone());
                continue;
            }
            let is_restated = kept.iter().chain(&ended).any(|newer| {
                newer.change != old.change
                    && newer.member == old.member
                    && is_same_in_unchanged_file(&newer.finding, &old.finding)
            });
            let is_open = old.state != FindingState::Fixed;
            // A late finding counts even if it is fixed, because a push can undo the fix.
            let counts = is_late || (is_open && !later_objectors.contains(&old.member));
            if counts && !is_restated && is_unchanged(old).unwrap_or(is_open) {
                kept.push(old.clone());
            }
        }
        later_objectors.extend(findings.into_iter().map(|it| it.member));
    }
    kept
}
