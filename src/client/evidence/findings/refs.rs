//! The findings about what refs hold or held without a decision: one for each incident.

use super::ledger::of_violation;
use super::model::{AuditFinding, FindingKind};
use crate::audit::account::sightings::Sighted;
use crate::audit::account::{Account, Books};
use crate::charter::RefName;
use crate::client::Bounded;
use crate::client::evidence::accounts::head_of;
use crate::client::evidence::examination::Examination;
use crate::client::evidence::incidents::{Incident, Key, Nature, Outcome, WayOut};
use crate::client::evidence::selection::Selection;
use crate::client::evidence::unexplained::{MoveContent, UnexplainedMove};
use crate::client::evidence::violation::{ViolationKind, ViolationView};
use crate::client::evidence::words;
use crate::id::Oid;
use crate::quote::shell_word;
use crate::wording::{counted, with_and};

pub(crate) fn of_move(moved: &UnexplainedMove) -> AuditFinding {
    AuditFinding {
        proposal: Some(moved.before),
        commits: Vec::from_iter(moved.found),
        details: words::content_lines(&moved.content),
        ..AuditFinding::on(FindingKind::Bypass, &moved.name, words::outcome(moved))
    }
}

/// Describes incidents.
pub(in crate::client::evidence) struct Narrator<'a> {
    pub books: &'a Books<'a>,
    pub found: &'a Examination,
}

impl Narrator<'_> {
    /// Returns the finding of a violation, with what is known about the move behind it.
    pub fn of_violation(
        &self,
        violation: &ViolationView,
        incident: Option<&Incident>,
    ) -> Option<AuditFinding> {
        let mut finding = of_violation(self.found, violation)?;
        if let Some(incident) = incident {
            if !incident.commits.is_empty() {
                finding.commits.clone_from(&incident.commits);
            }
            finding.details.extend(signed_sightings(incident));
        }
        Some(finding)
    }

    pub fn of_incident(&self, key: &Key, incident: &Incident) -> AuditFinding {
        if let (Nature::Sighted(_), [sighted]) = (key.nature, incident.sightings.as_slice()) {
            return self.of_sighting(sighted);
        }
        let mut finding = match &incident.moved {
            Some(moved) => of_move(moved),
            None => AuditFinding {
                proposal: key.next,
                commits: Vec::from_iter(incident.value),
                details: self.commit_lines(&incident.commits),
                ..AuditFinding::on(kind_of(key, incident), &key.name, sentence(key, incident))
            },
        };
        if !incident.commits.is_empty() {
            finding.commits.clone_from(&incident.commits);
        }
        finding.fails = matches!(incident.outcome, Outcome::Proven(_));
        finding
            .details
            .extend(key.inherited_from.iter().map(words::inherited));
        finding.details.extend(outcome_lines(key, incident));
        finding.details.extend(signed_sightings(incident));
        finding
    }

    /// Returns a proven incident as the released list of violations has it.
    pub fn violation_of(&self, key: &Key, incident: &Incident) -> ViolationView {
        let value = incident.value.or(incident.commits.first().copied());
        let start = incident.left.as_ref().and_then(|it| it.value);
        let content = match start {
            Some(_) => MoveContent::of(self.books.objects, start, value),
            None => self.content(&incident.commits),
        };
        ViolationView {
            kind: ViolationKind::NotBacked,
            name: Some(key.name.clone()),
            place: None,
            value,
            decisions: Vec::new(),
            text: format!("{}.", sentence(key, incident)),
            content: Some(content),
        }
    }

    fn of_sighting(&self, sighted: &Sighted) -> AuditFinding {
        let objects = self.books.objects;
        let kind = if sighted.is_established {
            FindingKind::Sighting
        } else {
            FindingKind::Claim
        };
        // An annotated tag stands for its commit, and a value that is gone for itself.
        let values = sighted.values.iter().flatten();
        let values = Vec::from_iter(values.map(|it| objects.peel(*it).unwrap_or(*it)));
        let mut details = self.commit_lines(&sighted.commits);
        if !self.found.is_about_named_value() {
            details.extend(values.first().map(|it| self.fate_of(&sighted.name, *it)));
        }
        let commits = if sighted.commits.is_empty() || !sighted.is_established {
            values
        } else {
            sighted.commits.clone()
        };
        AuditFinding {
            details,
            commits,
            ..AuditFinding::on(kind, &sighted.name, sighting_line(sighted))
        }
    }

    /// Says what has become of a sighted commit. One that cannot be read is not on the ref.
    fn fate_of(&self, name: &RefName, commit: Oid) -> String {
        let value = self.books.value(name);
        match value.map(|it| self.books.objects.is_ancestor(commit, it)) {
            Some(Ok(true)) => format!(
                "it is still on {}, and any approval came only afterwards",
                name.short()
            ),
            _ => format!("{} no longer has it", name.short()),
        }
    }

    fn content(&self, commits: &[Oid]) -> MoveContent {
        let named = Bounded::first(commits.to_vec(), words::NAMED);
        MoveContent {
            commits: named.map(|it| head_of(self.books.objects, it)),
            ..MoveContent::default()
        }
    }

    fn commit_lines(&self, commits: &[Oid]) -> Vec<String> {
        words::commit_lines(&self.content(commits))
    }
}

fn kind_of(key: &Key, incident: &Incident) -> FindingKind {
    match key.nature {
        Nature::Bypass if !incident.is_certain => FindingKind::BypassByDate,
        Nature::Bypass | Nature::BesideRequest => FindingKind::Bypass,
        Nature::ForgePush => FindingKind::ForgePush,
        Nature::Unprotected { .. } => FindingKind::Unprotected,
        Nature::Unknown => FindingKind::Missing,
        Nature::Sighted(_) => FindingKind::Sighting,
    }
}

fn sentence(key: &Key, incident: &Incident) -> String {
    let name = key.name.short();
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
        Nature::Unknown | Nature::Sighted(_) => {
            "of unknown origin, because commits or entries are missing here"
        }
    };
    format!(
        "{name} has {} {what}",
        counted(incident.commits.len(), "commit")
    )
}

/// Says what has become of an incident, and how to end one that fails.
fn outcome_lines(key: &Key, incident: &Incident) -> Vec<String> {
    let mut lines = Vec::new();
    if let (Some(start), None) = (&incident.left, &incident.moved) {
        lines.push(format!(
            "when its protection began, {} saw it {}",
            start.source,
            position(start.value)
        ));
    }
    let is_bypass = key.nature == Nature::Bypass;
    match &incident.outcome {
        Outcome::Accepted(acceptance) => lines.push(words::acceptance(acceptance)),
        Outcome::Undone if is_bypass && incident.moved.is_none() => {
            lines.push("a later decision has undone it".to_owned());
        }
        Outcome::Open if is_bypass && incident.is_certain => lines.push(words::OPEN.to_owned()),
        Outcome::Proven(way) => {
            lines.push(words::OPEN.to_owned());
            lines.push(format!("way out: {}", way_out(key, *way)));
        }
        Outcome::Open | Outcome::Undone => {}
    }
    lines
}

/// Says how the members end an incident that fails a verification.
pub(in crate::client::evidence) fn way_out(key: &Key, way: WayOut) -> String {
    let name = key.inherited_from.as_ref().unwrap_or(&key.name);
    let word = shell_word(name.as_str());
    match way {
        WayOut::Ratify => format!(
            "put {} back, or let a quorum keep it: git quorum propose --onto {word} --ratify -m TITLE",
            name.short()
        ),
        WayOut::Acknowledge => format!(
            "undo the move of {}, or let a quorum accept it: git quorum acknowledge --all --ref {word}",
            name.short()
        ),
    }
}

/// What only this clone saw adds nothing to an incident that has other evidence.
fn signed_sightings(incident: &Incident) -> impl Iterator<Item = String> {
    let signed = incident.sightings.iter().filter(|it| !it.signed.is_empty());
    signed.map(sighting_line)
}

fn sighting_line(sighted: &Sighted) -> String {
    let values = sighted.values.iter().take(words::NAMED).copied();
    format!(
        "{} saw {} {}, which no decision explained at that time",
        words::witnesses(sighted),
        sighted.name.short(),
        with_and(values.map(position))
    )
}

/// Returns the starts on which members differ, and the patterns whose old refs have changed.
pub(in crate::client::evidence) fn of_starts(
    books: &Books<'_>,
    accounts: &[Account],
    selection: &Selection<'_>,
) -> Vec<AuditFinding> {
    let mut findings = Vec::new();
    for Account { name, .. } in accounts {
        for start in books.starts(name).into_iter().flatten() {
            for (member, value) in start.others {
                let text = format!(
                    "the starts of {} differ: {} saw it {}, which counts, and {member} saw it {}",
                    name.short(),
                    start.source,
                    position(start.value),
                    position(value)
                );
                findings.push(AuditFinding::on(FindingKind::Claim, name, text));
            }
        }
    }
    let charter = selection.session.loaded.charter();
    let protected = charter.map_or(&[][..], |it| it.protected());
    for transition in books
        .ledgers
        .last()
        .iter()
        .flat_map(|it| it.starts.unmatched())
    {
        let mut patterns = transition.patterns();
        patterns.retain(|it| it.exact().is_none() && protected.contains(it));
        if !patterns.is_empty() {
            let text = format!(
                "some old refs among {} are not what they were when their protection began",
                with_and(patterns)
            );
            findings.push(AuditFinding::new(FindingKind::Missing, text));
        }
    }
    findings
}

fn position(value: Option<Oid>) -> String {
    value.map_or("absent".to_owned(), |it| format!("at {}", it.short()))
}
