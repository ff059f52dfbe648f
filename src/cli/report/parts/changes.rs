//! The tables of changes: those that came in, and those that did not.

use std::collections::{BTreeMap, HashSet};

use super::attention::concern;
use super::facts::Facts;
use crate::cli::report::document::{Block, Cell, Link, Row, Section, Table};
use crate::cli::texts::records;
use crate::client::Bounded;
use crate::client::evidence::audit::report::{Exception, Question};
use crate::client::evidence::records::ChangeRecord;
use crate::wording::{counted, with_commas};

const COLUMNS: [&str; 8] = [
    "Date",
    "Commit",
    "Change",
    "Author",
    "Approved by",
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

/// Returns a table for each ref. It has every irregular change, and the last `limit` others.
pub fn on_each_ref(facts: &Facts<'_>, exceptions: &[Exception], limit: usize) -> Vec<Section> {
    let mut by_ref: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for record in facts.records {
        by_ref.entry(&record.name).or_default().push(record);
    }
    let asked = exceptions
        .iter()
        .filter(|it| COUNTED.contains(&it.question));
    let answers =
        Vec::from_iter(asked.map(|it| (it.question, it.decisions.iter().collect::<HashSet<_>>())));
    let mut sections = Vec::new();
    for (name, all) in by_ref {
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
        let summary = (!counts.is_empty()).then(|| format!("In all, {}.", counts.join("; ")));
        let Bounded { shown, more } =
            cut(all, limit, |it| it.is_outvoted() || concern(it).is_some());
        let table = Table::new(&COLUMNS, shown.iter().map(|it| row(facts, it)).collect());
        let blocks = vec![
            Block::Table(table),
            Block::left_out(more),
            Block::Lines(Vec::from_iter(summary)),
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

fn row(facts: &Facts<'_>, record: &ChangeRecord) -> Row {
    let mut notes = Vec::new();
    let attention = match concern(record) {
        _ if facts.freshness.may_lack(record) => "NOT SYNCED",
        Some((_, label)) => label,
        None => {
            notes = records::rejections(record, &[]);
            ""
        }
    };
    notes.extend(records::plain_facts(record));
    let cells = [
        records::day(&record.time).to_owned().into(),
        Cell {
            text: records::commit(record),
            link: record.proposal.map(Link::Decision),
        },
        title(record),
        records::author(record).into(),
        approved_by(record).into(),
        with_commas(records::checks(record)).into(),
        record.merged_by.clone().unwrap_or_default().into(),
        attention.to_owned().into(),
    ];
    Row::new(cells).with_notes(notes)
}

fn approved_by(record: &ChangeRecord) -> String {
    match records::approvers(record).as_slice() {
        [] if record.proposal.is_none() => records::NOT_RECORDED.to_owned(),
        [] => "nobody".to_owned(),
        names => with_commas(names),
    }
}

fn title(record: &ChangeRecord) -> Cell {
    Cell {
        text: records::title(record),
        link: record
            .request
            .as_ref()
            .and_then(|it| it.url.clone())
            .map(Link::Web),
    }
}

/// Lists the last `limit` of these changes, which no ref has.
pub fn outside(heading: &str, changes: &[ChangeRecord], limit: usize) -> Option<Section> {
    let Bounded { shown, more } = Bounded::last(Vec::from_iter(changes), limit).map(|record| {
        let cells = [
            records::day(&record.time).to_owned().into(),
            record
                .change_id
                .map_or(String::new(), |id| id.short())
                .into(),
            title(record),
            records::author(record).into(),
            record.name.short().to_owned().into(),
            with_commas(records::approvers(record)).into(),
        ];
        Row::new(cells).with_notes(records::irregularities(record, &[], None))
    });
    let table = Table::new(
        &["Date", "Id", "Change", "Author", "For", "Approved by"],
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
