//! The tables of changes: those that came in, and those that did not.

use std::collections::{BTreeMap, HashSet};

use git_quorum_core::id::EntryId;
use git_quorum_repository::wording::{TRUSTED_PATHS, counted, with_and, with_commas};
use git_quorum_team::Bounded;
use git_quorum_team::evidence::events::{Event, EventKind, Evidence, ProvenBypass};
use git_quorum_team::evidence::examination::Examination;
use git_quorum_team::evidence::findings::kind::FindingKind;
use git_quorum_team::evidence::incidents::Outcome;
use git_quorum_team::evidence::records::record::Tested;
use git_quorum_team::evidence::records::{ChangeRecord, DoubtKind, ExceptionKind};
use git_quorum_team::evidence::register::model::{Exception, Question};
use git_quorum_team::evidence::wording::labels::{change_label, label};
use git_quorum_team::evidence::wording::phrases;

use super::commits;
use crate::cli::report::document::{Block, Cell, Link, Row, Section, Table};
use crate::cli::texts::records;

/// The column of the people other than the author who approved a change.
const OTHER_PERSON: &str = "Other person";

const APPROVED_BY: &str = "Approved by";

const COLUMNS: [&str; 10] = [
    "Date",
    "Commit",
    "Change",
    "Author",
    "Git author",
    APPROVED_BY,
    OTHER_PERSON,
    "Checks",
    "Merged by",
    "Attention",
];

/// The questions whose answers are counted below a table.
const COUNTED: [Question; 5] = [
    Question::AgentsOnly,
    Question::OwnDomainOnly,
    Question::NoReviewText,
    Question::RemovedLater,
    Question::Convicted,
];

/// Returns a table for each ref. It has every bypass and irregular change, and the last `limit` others.
pub(crate) fn on_each_ref(
    examined: &Examination,
    exceptions: &[Exception],
    limit: usize,
) -> Vec<Section> {
    let mut by_ref: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for event in examined.events() {
        by_ref.entry(event.name).or_default().push(event);
    }
    let counted_accounts = examined.accounts.iter().filter(|it| it.counts.is_some());
    let accounts = BTreeMap::from_iter(counted_accounts.map(|it| (&it.name, it)));
    for name in accounts.keys() {
        by_ref.entry(name).or_default();
    }
    let asked = exceptions
        .iter()
        .filter(|it| COUNTED.contains(&it.question));
    let answers =
        Vec::from_iter(asked.map(|it| (it.question, it.decisions.iter().collect::<HashSet<_>>())));
    let mut sections = Vec::new();
    // A table leaves out a column that is empty in every row.
    let nobody = if has_other_people(examined) {
        "none"
    } else {
        ""
    };
    let mut people = examined
        .changes
        .records
        .iter()
        .flat_map(|record| &record.other_people);
    let marks_git_authors = people.any(|person| !person.is_git_author);
    for (name, events) in by_ref {
        let all = Vec::from_iter(events.iter().filter_map(Event::record));
        let mut counts = Vec::new();
        for (question, ids) in &answers {
            let mut found = all.clone();
            found.retain(|it| it.proposal.is_some_and(|id| ids.contains(&id)));
            // A row also shows the people who approved on the forge, which no decision counts.
            found.retain(|it| *question != Question::AgentsOnly || it.approvers.people.is_empty());
            let count = found.len();
            if count > 0 {
                counts.push(format!(
                    "{} {}",
                    counted(count, "change"),
                    question.meaning()
                ));
            }
        }
        let mut summary = Vec::from_iter(accounts.get(name).copied().and_then(commits::summary));
        if !counts.is_empty() {
            summary.push(format!("The table has {}.", counts.join("; ")));
        }
        let own = all
            .iter()
            .filter(|it| it.own_approval_counted && it.stand_ins().is_empty())
            .count();
        if own > 0 {
            let changes = counted(own, "change");
            let effect = if all.iter().any(|it| it.approval_rule.is_some()) {
                "counted"
            } else {
                "was part of the quorum"
            };
            summary.push(format!(
                "For {changes}, the author's own approval {effect}."
            ));
        }
        let bypasses = events.iter().filter_map(Event::bypass);
        let following = HashSet::from_iter(bypasses.filter_map(|it| it.finding.proposal));
        let Bounded { shown, more } = cut(events, limit, |it| must_stay(it, &following));
        let rows = shown.iter().map(|event| {
            let row = match event.evidence {
                Evidence::Record(record) => row(event.kind, record, nobody, marks_git_authors),
                Evidence::Bypass(bypass) => bypass_row(bypass, nobody),
            };
            row.of_kind(event.kind.code())
        });
        let table =
            Table::new(&COLUMNS, rows.collect()).without_repetition(OTHER_PERSON, APPROVED_BY);
        let blocks = vec![
            Block::Table(table),
            Block::left_out(more),
            Block::Lines(Vec::from_iter(
                summary
                    .into_iter()
                    .reduce(|one, other| format!("{one} {other}")),
            )),
        ];
        sections.extend(Section::of(format!("Changes on {}", name.short()), blocks));
    }
    sections
}

/// Keeps the last `limit` ordinary items, and all that must stay.
fn cut<T>(items: Vec<T>, limit: usize, must_stay: impl Fn(&T) -> bool) -> Bounded<T> {
    let excess = items
        .iter()
        .filter(|it| !must_stay(it))
        .count()
        .saturating_sub(limit);
    let mut kept = Bounded::default();
    for item in items {
        if kept.more < excess && !must_stay(&item) {
            kept.more += 1;
        } else {
            kept.shown.push(item);
        }
    }
    kept
}

/// Returns whether an event is irregular, or is one of the decisions `following` a bypass.
fn must_stay(event: &Event<'_>, following: &HashSet<EntryId>) -> bool {
    let Some(record) = event.record() else {
        return true;
    };
    let mut ids = [record.proposal, record.decision].into_iter().flatten();
    record.is_outvoted()
        || record.doubt.is_some()
        || record.tested() < Tested::NotRequired
        || FindingKind::of_change(record).is_some()
        || ids.any(|it| following.contains(&it))
}

/// Returns whether a person other than its author has approved any change.
pub(crate) fn has_other_people(examined: &Examination) -> bool {
    let mut records = examined.changes.records.iter();
    records.any(|it| !it.other_people.is_empty())
}

/// Shows a bypass by its last commit. Its finding lists the others.
fn bypass_row(bypass: ProvenBypass<'_>, nobody: &str) -> Row {
    let ProvenBypass {
        finding,
        incident,
        commit,
        head,
    } = bypass;
    let mut notes = Vec::new();
    if incident.commits.len() > 1 {
        let others = counted(incident.commits.len() - 1, "earlier commit");
        notes.push(format!("{others} came in with it"));
    }
    if let Outcome::Accepted(acceptance) = &incident.outcome {
        notes.push(format!(
            "accepted afterwards by {}",
            with_and(&acceptance.by)
        ));
    }
    let git_author = head.and_then(|it| records::name_in(&it.author));
    let cells = [
        head.map_or("", |it| phrases::day(&it.time)).to_owned(),
        commit.short(),
        head.map_or(String::new(), |it| it.title.clone()),
        records::NOT_RECORDED.to_owned(),
        git_author.unwrap_or_default(),
        "nobody".to_owned(),
        nobody.to_owned(),
        String::new(),
        String::new(),
        label(finding).to_owned(),
    ];
    Row::new(cells).with_notes(notes)
}

fn row(kind: EventKind, record: &ChangeRecord, nobody: &str, marks_git_authors: bool) -> Row {
    let mut notes = Vec::new();
    let attention = match FindingKind::of_change(record) {
        _ if kind == EventKind::NotSynced => "NOT SYNCED",
        _ if record.doubt == Some(DoubtKind::Mismatch) => "DIFFERS FROM WHAT WAS APPROVED",
        _ if record.doubt.is_some() => "NOT COMPARED",
        Some(kind) => change_label(kind, record),
        None => {
            notes = records::rejections(record, &[]);
            match record.tested() {
                Tested::WithoutConsent => "Test command not agreed",
                _ => "",
            }
        }
    };
    notes.extend(records::earlier_rejections(record));
    notes.extend(records::plain_facts(record));
    let cells = [
        phrases::day(&record.time).to_owned().into(),
        Cell {
            text: phrases::commit(record),
            link: record.proposal.map(Link::Decision),
        },
        title(record),
        records::author(record).into(),
        with_commas(records::git_authors(record)).into(),
        approved_by(record).into(),
        records::marked_people(record, marks_git_authors)
            .unwrap_or(nobody.to_owned())
            .into(),
        checks(record).into(),
        record.merged_by.clone().unwrap_or_default().into(),
        attention.to_owned().into(),
    ];
    Row::new(cells).with_notes(notes)
}

fn checks(record: &ChangeRecord) -> String {
    if records::needed_no_tests(record) {
        return "no tests required".to_owned();
    }
    // The table of charters says which commands the checks had.
    with_commas(record.checks.iter().map(records::check))
}

/// Names an override and trusted paths apart, because they take the place of approvals.
pub(super) fn approved_by(record: &ChangeRecord) -> String {
    let mut acts = record.stand_ins();
    acts.retain(|it| it.kind == ExceptionKind::Override);
    let overriders = Vec::from_iter(acts.iter().flat_map(|it| &it.responsible));
    let mut names = records::approvers(record);
    names.retain(|it| !overriders.contains(&it));
    if !overriders.is_empty() {
        names.push(format!("override by {}", with_and(overriders)));
    }
    if record.trusted {
        names.push(TRUSTED_PATHS.to_owned());
    }
    match names.as_slice() {
        _ if record.doubt.is_some() => "not established".to_owned(),
        [] if record.proposal.is_none() => records::NOT_RECORDED.to_owned(),
        [] => "nobody".to_owned(),
        names => with_commas(names),
    }
}

fn title(record: &ChangeRecord) -> Cell {
    Cell {
        text: phrases::number(record) + &record.title,
        link: record
            .request
            .as_ref()
            .and_then(|it| it.url.clone())
            .map(Link::Web),
    }
}

/// Lists the last `limit` of these changes, which no ref has.
pub(crate) fn outside(heading: &str, changes: &[ChangeRecord], limit: usize) -> Option<Section> {
    let Bounded { shown, more } = Bounded::last(Vec::from_iter(changes), limit).map(|record| {
        let approvers = match records::approvers(record).as_slice() {
            [only] if *only == record.author => "only its author".to_owned(),
            names => with_commas(names),
        };
        let cells = [
            phrases::day(&record.time).to_owned().into(),
            record
                .change_id
                .map_or(String::new(), |id| id.short())
                .into(),
            title(record),
            records::author(record).into(),
            record.name.short().to_owned().into(),
            approvers.into(),
        ];
        Row::new(cells)
            .with_notes(records::irregularities(record, &[], None))
            .of_kind("not-landed")
    });
    let table = Table::new(
        &["Date", "Id", "Change", "Author", "Meant for", "Approved by"],
        shown,
    );
    Section::of(heading, vec![Block::Table(table), Block::left_out(more)])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_oldest_ordinary_rows_are_cut() {
        let kept = |limit| cut(Vec::from_iter(0..8), limit, |it| [0, 3].contains(it));
        assert_eq!(
            kept(2),
            Bounded {
                shown: vec![0, 3, 6, 7],
                more: 4
            }
        );
        assert_eq!(kept(0).shown, [0, 3]);
        assert_eq!(kept(usize::MAX).more, 0);
    }
}
