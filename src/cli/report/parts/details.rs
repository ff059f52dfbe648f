//! The protocol's details, which readers get on request: counts, lanes, steps and approvals.

use git_quorum_audit::{Backing, RefAudit};
use git_quorum_core::consensus::Subject;
use git_quorum_repository::analysis::flow::StepKind;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::{counted, with_commas};
use git_quorum_team::evidence::examination::Examination;
use git_quorum_team::evidence::register::model::{Counts, Delays, Register, SubjectCount};
use git_quorum_team::evidence::register::table::MergeTable;
use git_quorum_team::evidence::wording::phrases;

use super::members;
use crate::cli::report::document::{Block, Row, Section, Table};
use crate::cli::texts::{flow, merges};

/// Returns the details before the list of decisions. They begin with `values`.
pub(crate) fn tables(register: &Register, table: &MergeTable, values: Vec<String>) -> Vec<Section> {
    let sections = [
        ledger(register, values),
        members::section(&register.charters),
        flow(register),
        undecided(register, table),
        approvals(table),
        remarks(register),
    ];
    sections.into_iter().flatten().collect()
}

fn approvals(table: &MergeTable) -> Option<Section> {
    if table.approvals.is_empty() {
        return None;
    }
    let rows = table.approvals.iter().map(|it| {
        Row::new([
            it.approver.clone(),
            it.author.clone(),
            it.approved.to_string(),
            it.silent.to_string(),
        ])
    });
    let head = [
        "Approver",
        "Author",
        "Proposals approved",
        "Of these, without any comment",
    ];
    let scope = "This counts each listed decision once for each approver, including overrides and \
                 changes of the charter.";
    let blocks = vec![
        Block::Lines(vec![scope.to_owned()]),
        Block::Table(Table::new(&head, rows.collect())),
    ];
    Section::of("Who approved whose proposals", blocks)
}

fn flow(register: &Register) -> Option<Section> {
    let members = &register.charters.last()?.members;
    let has_domains = members.iter().any(|it| it.domain != it.name);
    let mut rows = Vec::new();
    // Tools cast the votes, so they are no condition that a reader must know.
    for step in register.flow.iter().filter(|it| it.kind != StepKind::Votes) {
        let mut notes = flow::details(step);
        if !has_domains && let Some(note) = notes.iter_mut().find(|it| *it == flow::NOT_AUTHOR) {
            "the change's author cannot be one of them".clone_into(note);
        }
        rows.push(Row::new([step.name.to_string(), flow::deed(step)]).with_notes(notes));
    }
    let table = Table::new(&["Step", "What it needs"], rows);
    Section::of(
        "What a change needs under the latest charter",
        vec![Block::Table(table)],
    )
}

/// Names the ledger, and each value of a protected ref with the decision behind it.
pub(crate) fn values(examined: &Examination) -> Vec<String> {
    let entries = counted(examined.entries, "entry");
    let mut lines = vec![format!(
        "ledger {}: {entries}, every signature checked",
        examined.ledger
    )];
    lines.extend(examined.values.iter().map(ref_line));
    for branch in &examined.branches {
        lines.push(merges::summary(branch));
        lines.extend(merges::details(branch));
    }
    lines
}

fn ledger(register: &Register, mut lines: Vec<String>) -> Option<Section> {
    let Counts {
        decided,
        listed,
        outside_period,
        other_refs,
        subjects,
        lanes,
        ..
    } = &register.counts;
    let mut count = format!(
        "the ledger has {}, and this report lists {listed}",
        counted(*decided, "decision")
    );
    if *outside_period > 0 {
        count += &format!("; outside of the period: {outside_period}");
    }
    if *other_refs > 0 {
        count += &format!("; about other refs: {other_refs}");
    }
    lines.push(count);
    for (subject, decided, listed) in counts_by_subject(subjects) {
        lines.push(format!(
            "decisions about {subject}: {decided} in the ledger, {listed} listed"
        ));
    }
    if let Some(charter) = register.charters.last() {
        lines.push(format!(
            "the latest charter protects {}",
            with_commas(&charter.protects)
        ));
    }
    lines.extend(register.delays.as_ref().map(delay_words));
    lines.push(
        "Each member numbers its entries, and the table below has the latest numbers. The very first \
         entry, which created the ledger, has none. If a report from another copy of the repository \
         shows a higher number, this report lacks entries."
            .to_owned(),
    );
    let ends = lanes.iter().map(|it| {
        Row::new([
            it.member.to_string(),
            it.seq.to_string(),
            it.entry.to_string(),
        ])
    });
    let table = Table::new(
        &["Member", "Number of its last entry", "Id of that entry"],
        ends.collect(),
    );
    Section::of("Ledger", vec![Block::Lines(lines), Block::Table(table)])
}

/// Counts the decisions that each question finds, if it finds any.
fn remarks(register: &Register) -> Option<Section> {
    let answers = register.exceptions.iter();
    let rows = answers
        .filter(|it| !it.decisions.is_empty() && register.tells_something(it.question))
        .map(|it| Row::new([it.text.to_owned(), counted(it.decisions.len(), "decision")]));
    let table = Table::new(&["Remark", "Applies to"], rows.collect());
    Section::of("Remarks on the decisions below", vec![Block::Table(table)])
}

fn undecided(register: &Register, table: &MergeTable) -> Option<Section> {
    let rows = register.undecided.iter().map(|it| {
        Row::new([
            phrases::day(&it.proposed).to_owned(),
            it.proposal.short(),
            Untrusted(&it.title).last_field(),
            table.author_of(it).to_owned(),
            format!("{:#}", it.subject),
            it.state.to_string(),
        ])
    });
    let table = Table::new(
        &["Date", "Id", "Proposal", "Author", "About", "State"],
        rows.collect(),
    );
    Section::of(
        "Proposals that have not gone through",
        vec![Block::Table(table)],
    )
}

pub(crate) fn ref_line(audit: &RefAudit) -> String {
    let value = audit.value.map_or("absent".to_owned(), |oid| oid.short());
    let found = match audit.backing {
        Backing::Backed => {
            let by = audit.decision.map_or(String::new(), |id| id.short());
            format!(
                "the result of decision {by}; decisions that have landed on it: {} of {}",
                audit.landed, audit.decided
            )
        }
        Backing::NothingDecided => {
            "nothing decided about it yet, so nothing vouches for it".to_owned()
        }
        Backing::NothingLanded => format!("none of {} decisions has landed", audit.decided),
        Backing::NotBacked => "NOT BACKED by any decision".to_owned(),
        Backing::Older => "older than the decided value, which contains it".to_owned(),
        Backing::AgreementBroken => "AGREEMENT BROKEN".to_owned(),
    };
    let set_back = audit.set_back_from.map_or(String::new(), |id| {
        format!(", MOVED BACK from decision {}", id.short())
    });
    format!(
        "{} ({}) is {value}: {found}{set_back}",
        audit.name, audit.place
    )
}

/// The time from proposals to decisions, in words.
fn delay_words(delays: &Delays) -> String {
    format!(
        "time from proposal to decision, by the members' clocks: shortest {}, median {}, longest {}",
        delay(delays.shortest),
        delay(delays.median),
        delay(delays.longest)
    )
}

/// Clocks differ by some seconds, so those mean nothing.
fn delay(seconds: i64) -> String {
    match seconds {
        0..60 => "under a minute".to_owned(),
        _ => duration(seconds),
    }
}

/// A number of seconds in the largest unit that fits.
pub(crate) fn duration(seconds: i64) -> String {
    let sign = if seconds < 0 { "-" } else { "" };
    format!(
        "{sign}{}",
        git_quorum_repository::wording::duration(seconds.unsigned_abs())
    )
}

/// Returns how many decisions there are about each subject, and how many of them the report lists.
/// Counts all questions together, because a ledger can have hundreds.
fn counts_by_subject(subjects: &[SubjectCount]) -> Vec<(String, usize, usize)> {
    let mut counts = Vec::new();
    let mut decided = 0;
    let mut listed = 0;
    for count in subjects {
        if matches!(count.subject, Subject::Question(_)) {
            decided += count.decided;
            listed += count.listed;
        } else if count.subject == Subject::Charter {
            counts.push(("the charter".to_owned(), count.decided, count.listed));
        } else {
            counts.push((count.subject.to_string(), count.decided, count.listed));
        }
    }
    if decided > 0 {
        counts.push(("questions".to_owned(), decided, listed));
    }
    counts
}

#[cfg(test)]
mod tests {
    use git_quorum_core::id::EntryId;

    use super::*;

    #[test]
    fn questions_are_counted_together_after_everything_else() {
        let main = Subject::Ref("refs/heads/main".parse().unwrap());
        let question = |byte| Subject::Question(EntryId::new([byte; 32]));
        let subjects =
            [Subject::Charter, question(1), question(2), main].map(|subject| SubjectCount {
                subject,
                decided: 2,
                listed: 1,
            });
        let counts = counts_by_subject(&subjects);
        let expected = [
            ("the charter", 2, 1),
            ("refs/heads/main", 2, 1),
            ("questions", 4, 2),
        ];
        let counts: Vec<_> = counts
            .iter()
            .map(|(name, d, l)| (name.as_str(), *d, *l))
            .collect();
        assert_eq!(counts, expected);
    }
}
