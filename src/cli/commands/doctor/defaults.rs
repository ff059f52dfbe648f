//! The advice of `doctor` for a charter that lacks a default of `team new`.

use git_quorum_core::charter::{Charter, History};
use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_team::charter::default_policy::lacks_objections;

pub(super) fn findings(charter: &Charter) -> Vec<Finding> {
    let advice = |check, found: &str, command: &str| Finding {
        check,
        status: Status::Missing,
        weight: Weight::Advised,
        found: found.to_owned(),
        mend: if charter.version().has_policy {
            command.to_owned()
        } else {
            format!("raise the format with `git quorum charter upgrade`, then: {command}")
        },
    };
    let mut findings = Vec::new();
    if charter.policy().history != History::Linear {
        let found = "every commit of a change lands, also one with a secret that a fix has removed";
        let command = "git quorum charter set --history linear";
        findings.push(advice("linear-history", found, command));
    }
    if lacks_objections(charter) {
        let found = "one member's approval can land a change that others have rejected";
        let command = "git quorum charter set --objections";
        findings.push(advice("objections", found, command));
    }
    findings
}
