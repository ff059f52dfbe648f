//! The commands with which a team gets tests and merged lines.

use git_quorum_core::charter::Charter;

use super::names::kind_name;

/// Returns the options that give the team a check like that of `team new --check`.
pub fn options_of_check(charter: &Charter) -> String {
    let mut options = holders_of_check(charter);
    let has_rule = !charter.approval_of_changes().is_quorum();
    if (charter.threshold().n > 1 || has_rule) && charter.version().has_policy {
        options += " --merge-lines";
    }
    options
}

fn holders_of_check(charter: &Charter) -> String {
    let mut options = String::new();
    if let Some(voter) = charter.voters().next() {
        // An agent that only proposes must not pass its own tests.
        let is_alone = charter.threshold().n == 1 && charter.members().len() > 1;
        options += &if is_alone {
            format!(" --member {}", voter.name)
        } else {
            format!(" --kind {}", kind_name(voter.kind))
        };
    }
    let threshold = charter.threshold();
    if threshold.f > 0 {
        options += &format!(" --count {}", threshold.f + 1);
    }
    if threshold.n > 1 {
        options += " --not-author";
    }
    options
}

/// Returns the commands that propose to merge lines. `None` if the charter does that for some
/// files, or cannot.
pub fn how_to_merge_lines(charter: &Charter) -> Option<String> {
    if !charter.workflow().lines.is_empty() || charter.members().len() < 2 {
        return None;
    }
    let command = if charter.rules().checks.is_empty() {
        let options = holders_of_check(charter);
        format!("git quorum charter require-check tests{options} --merge-lines --run COMMAND")
    } else {
        "git quorum charter set --merge-lines".to_owned()
    };
    Some(if charter.version().has_policy {
        command
    } else {
        format!("git quorum charter upgrade --format 3; once that is decided: {command}")
    })
}
