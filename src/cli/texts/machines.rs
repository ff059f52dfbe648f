//! Several machines, for people. `now` is in seconds since 1970.

use git_quorum_repository::wording::{counted, with_and};
use git_quorum_team::changes::forge::roster::{MachineRoster, MachineView};

use crate::cli::style::{Role, Text};

pub(crate) const NO_QUORUM: &str = "Too few machines are left for a quorum, so requests wait.";

/// Returns a summary, and then a line for each machine.
pub(crate) fn lines(roster: &MachineRoster, now: u64) -> Text {
    let mut summary = Text::from(tolerance(roster));
    for sentence in absences(roster, now) {
        summary = summary.with(Role::Bad, format!(" {sentence}"));
    }
    let rows = roster.all.iter().map(|machine| {
        Text::from(format!(
            "    {}: {}",
            machine.name,
            details(roster, machine, now)
        ))
    });
    Text::lines([summary].into_iter().chain(rows))
}

/// Says how many machines there are, and how many may fail.
pub(crate) fn tolerance(roster: &MachineRoster) -> String {
    let all = counted(roster.all.len(), "machine");
    let spare = match roster.may_be_down {
        0 => "none".to_owned(),
        count => count.to_string(),
    };
    match &roster.owner_key_on {
        Some(name) => format!(
            "{all}, of which {spare} may be down. None may lie, because {name} has an owner's key."
        ),
        None => format!("{all}, of which {spare} may be down or lie."),
    }
}

/// Returns a sentence for each machine that is down, and one more if work has stopped.
pub(crate) fn absences(roster: &MachineRoster, now: u64) -> Vec<String> {
    let mut sentences = Vec::from_iter(roster.down().map(|it| match it.last_signed {
        _ if !it.is_absent => format!(
            "{} has missed a request, and has reviewed none since.",
            it.name
        ),
        Some(time) => format!("{} has signed nothing for {}.", it.name, age(time, now)),
        None => format!("{} has signed nothing yet.", it.name),
    }));
    if !roster.has_quorum {
        sentences.push(NO_QUORUM.to_owned());
    }
    sentences
}

/// Says when a machine last signed, and whether it speaks.
pub(crate) fn details(roster: &MachineRoster, machine: &MachineView, now: u64) -> String {
    let mut text = match machine.last_signed {
        Some(time) => format!("last signed {} ago", age(time, now)),
        None => "has not signed yet".to_owned(),
    };
    if machine.name == roster.speaker {
        text.push_str(", speaks on the forge");
    }
    text
}

/// Uses no clock, so that one ledger always gives the same report.
pub(crate) fn for_auditors(roster: &MachineRoster) -> String {
    format!(
        "The charter in force has {} They are {}. The ledger cannot show whether one of them has \
         an owner's key, with which it could clear anything.",
        tolerance(roster),
        with_and(roster.all.iter().map(|it| &it.name))
    )
}

fn age(time: u64, now: u64) -> String {
    let minutes = usize::try_from(now.saturating_sub(time) / 60).unwrap_or(usize::MAX);
    match minutes {
        0 => "under a minute".to_owned(),
        1..120 => counted(minutes, "minute"),
        120..2880 => counted(minutes / 60, "hour"),
        _ => counted(minutes / 1440, "day"),
    }
}
