//! What happened to a ref without a decision, and what has become of that.

use git_quorum_audit::account::sightings::Sighted;
use git_quorum_core::id::Oid;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::time::rfc3339;
use git_quorum_repository::wording::{counted, with_and};

use super::phrases;
use super::violations::unbacked;
use crate::evidence::incidents::{Incident, Key, Nature, Outcome, WayOut};
use crate::evidence::unexplained::MoveContent;

const NOBODY_SIGNS_A_PUSH: &str =
    "who pushed it is not recorded: a commit can name any author, so ask for the server's log";

pub(crate) fn sentence(key: &Key, incident: &Incident) -> String {
    let name = key.name.short();
    if let Outcome::Unbacked(places) = &incident.outcome {
        return unbacked(&key.name, &with_and(places), incident.value);
    }
    if let Some(moved) = &incident.moved {
        return phrases::outcome(moved);
    }
    if let Some(copy) = &incident.copy {
        return format!("{copy} has commits that nobody has decided");
    }
    if incident.commits.is_empty() {
        return match key.nature {
            Nature::ForgePush => format!(
                "commits reached {name} on the forge without a decision, and it does not have them here"
            ),
            _ if !incident.is_certain => {
                format!("{name} was created without a decision, by date only")
            }
            _ if incident.is_creation => format!("{name} was created without a decision"),
            _ => format!("{name} was {} without a decision", position(incident.value)),
        };
    }
    let what = match key.nature {
        Nature::ForgePush => "that reached the forge without a decision",
        Nature::BesideRequest => {
            "that came in with the merge of a pull request, but never belonged to it"
        }
        Nature::Bypass if incident.is_certain => "that came in without approval",
        Nature::Bypass => {
            "dated after its protection began, and before any approved change: a bypass, by date only"
        }
        Nature::Unprotected { is_end_known: true } => "that came in while it was not protected",
        Nature::Unprotected { .. } => {
            "from between two protections, and it is not known where the first one ended"
        }
        Nature::Unknown | Nature::OtherValue(_) => {
            "of unknown origin, because commits or entries are missing here"
        }
    };
    format!(
        "{name} has {} {what}",
        counted(incident.commits.len(), "commit")
    )
}

/// Says what an incident brought, what has become of it, and who saw it.
pub(super) fn details(key: &Key, incident: &Incident, content: &MoveContent) -> Vec<String> {
    let mut lines = phrases::content_lines(content);
    lines.extend(key.inherited_from.iter().map(phrases::inherited));
    if let (Some(start), None) = (&incident.left, &incident.moved) {
        lines.push(format!(
            "when its protection began, {} saw it {}",
            start.source,
            position(start.value)
        ));
    }
    if let Some(start) = &incident.false_start {
        lines.push(format!(
            "FALSE START: {} signed that it was {} when its protection began, but other members saw \
             it without that commit",
            start.source,
            position(start.value)
        ));
    }
    let is_bypass = key.nature == Nature::Bypass;
    match &incident.outcome {
        Outcome::Accepted(acceptance) => lines.push(phrases::acceptance(acceptance)),
        Outcome::Undone if is_bypass && incident.moved.is_none() => {
            lines.push("a later decision has undone it".to_owned());
        }
        Outcome::Open if is_bypass && incident.is_certain => lines.push(phrases::OPEN.to_owned()),
        Outcome::Proven(way) => {
            lines.push(phrases::OPEN.to_owned());
            lines.push(format!("way out: {}", way_out(key, *way)));
        }
        Outcome::Open | Outcome::Unbacked(_) | Outcome::Undone => {}
    }
    lines.extend(signed_sightings(incident));
    if is_bypass && incident.is_certain {
        lines.push(NOBODY_SIGNS_A_PUSH.to_owned());
    }
    lines
}

/// What only this clone saw adds nothing to an incident that has other evidence.
pub(super) fn signed_sightings(incident: &Incident) -> Vec<String> {
    let signed = incident.sightings.iter().filter(|it| !it.signed.is_empty());
    signed.map(|it| sighting_line(it)).collect()
}

/// Says how the members end an incident that fails a verification.
pub(crate) fn way_out(key: &Key, way: WayOut) -> String {
    let name = key.inherited_from.as_ref().unwrap_or(&key.name);
    let word = shell_word(name.as_str());
    match way {
        WayOut::Ratify => format!(
            "put {} back, or let the members keep it: git quorum propose --onto {word} --ratify -m TITLE",
            name.short()
        ),
        WayOut::Acknowledge => format!(
            "undo the move of {}, or let the members accept it: git quorum acknowledge --all --ref {word}",
            name.short()
        ),
    }
}

pub(super) fn sighting_line(sighted: &Sighted) -> String {
    let values = sighted.values.iter().take(phrases::NAMED).copied();
    format!(
        "{} saw that {} was {} without approval, first on {}",
        phrases::witnesses(sighted),
        sighted.name.short(),
        with_and(values.map(position)),
        phrases::day(&rfc3339(sighted.time))
    )
}

pub(super) fn position(value: Option<Oid>) -> String {
    value.map_or("absent".to_owned(), |it| format!("at {}", it.short()))
}
