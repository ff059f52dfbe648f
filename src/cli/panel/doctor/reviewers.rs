//! The findings of `doctor` about the reviewers of a panel.

use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_panel::service::panel::Report;
use git_quorum_panel::service::state::PanelHome;

/// Returns advice for each reviewer that reads only the patch.
pub(super) fn findings(panel: &PanelHome) -> Vec<Finding> {
    let report = match Report::read(&panel.0) {
        Ok(Some(report)) => report,
        Ok(None) => return Vec::new(),
        Err(error) => {
            return vec![advice(
                Status::NotTestable,
                error.message,
                "git quorum start",
            )];
        }
    };
    let mut findings = Vec::new();
    for (name, reason) in &report.proof.patch_only {
        findings.push(advice(
            Status::Missing,
            reason.describe(name),
            reason.hint(),
        ));
    }
    findings
}

fn advice(status: Status, found: String, hint: &str) -> Finding {
    Finding {
        check: "reviewer-files",
        status,
        weight: Weight::Advised,
        found,
        mend: hint.to_owned(),
    }
}
