//! The finding of `doctor` that says whether changes can get through.

use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_team::changes::forge::roster::MachineRoster;

use super::text::PANEL_HEALTH;
use crate::cli::panel::Panel;
use crate::cli::texts::machines::NO_QUORUM;

/// Returns `None` for a clone without a panel, unless its ledger shows that the quorum is lost.
pub(super) fn finding(
    panel: Option<&dyn Panel>,
    roster: Option<&MachineRoster>,
) -> Option<Finding> {
    let Some(panel) = panel else {
        if roster?.has_quorum {
            return None;
        }
        let fix = "start the machines that are down, and then run here: git quorum sync";
        return Some(needed(
            format!("{NO_QUORUM} This clone saw that at its last sync."),
            Some(fix.to_owned()),
        ));
    };
    let fix = match panel.obstacle() {
        Some((_, step)) => Some(step.text),
        None if !panel.is_failing() => None,
        None if roster.is_some_and(|it| !it.has_quorum) => {
            Some("run `git quorum doctor` on the machines that are down".to_owned())
        }
        None => Some("git quorum next".to_owned()),
    };
    let mut finding = needed(panel.verdict(), fix);
    if panel.was_stopped() {
        finding.weight = Weight::Advised;
    }
    Some(finding)
}

/// `fix` is `None` if all is well.
fn needed(found: String, fix: Option<String>) -> Finding {
    Finding {
        check: PANEL_HEALTH,
        status: if fix.is_some() {
            Status::Missing
        } else {
            Status::Proven
        },
        weight: Weight::Needed,
        found,
        mend: fix.unwrap_or_default(),
    }
}
