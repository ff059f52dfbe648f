//! The findings of `doctor` about several machines.

use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_repository::wording::with_and;
use git_quorum_team::changes::forge::roster::MachineRoster;

use crate::cli::texts::machines as words;

pub(super) fn findings(roster: &MachineRoster, now: u64) -> [Finding; 2] {
    [tolerance(roster), attendance(roster, now)]
}

fn tolerance(roster: &MachineRoster) -> Finding {
    let mut found = words::tolerance(roster);
    let fix = if roster.owner_key_on.is_some() {
        Some("move the owner's key to a computer that runs no panel")
    } else if roster.may_lie == 0 {
        Some("use at least four machines with one vote each, and the smallest quorum")
    } else {
        found.push_str(" This assumes that none has an owner's key, so run doctor on each.");
        None
    };
    advice("machines-tolerance", found, fix)
}

fn attendance(roster: &MachineRoster, now: u64) -> Finding {
    let check = "machines-present";
    let absences = words::absences(roster, now);
    if absences.is_empty() {
        let found = format!(
            "No machine is known to be absent. {} speaks on the forge.",
            roster.speaker
        );
        return advice(check, found, None);
    }
    let names = with_and(roster.down().map(|it| &it.name));
    let fix = format!(
        "run `git quorum start` on {names}. To replace a lost machine: \
         git quorum machines admit TICKET --replace NAME"
    );
    advice(check, absences.join(" "), Some(&fix))
}

/// `fix` is `None` if all is well.
fn advice(check: &'static str, found: String, fix: Option<&str>) -> Finding {
    Finding {
        check,
        status: if fix.is_some() {
            Status::Missing
        } else {
            Status::Proven
        },
        weight: Weight::Advised,
        found,
        mend: fix.unwrap_or_default().to_owned(),
    }
}
