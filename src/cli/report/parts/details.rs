//! The protocol's details, which readers get on request: counts, lanes, steps and approvals.

use super::members;
use crate::analysis::flow::FlowStep;
use crate::audit::{Backing, RefAudit};
use crate::cli::report::document::{Block, Row, Section, Table};
use crate::cli::texts::{flow, merges};
use crate::client::evidence::examination::Examination;
use crate::client::evidence::register::model::{Counts, Delays, Register, SubjectCount};
use crate::client::evidence::register::table::MergeTable;
use crate::client::evidence::wording::phrases;
use crate::consensus::Subject;
use crate::quote::Untrusted;
use crate::wording::{counted, with_commas};

/// Returns the details before the list of decisions. They begin with `values`.
pub fn tables(register: &Register, table: &MergeTable, values: Vec<String>) -> Vec<Section> {
    let sections = [
        ledger(register, values),
        members::section(&register.charters),
        flow(&register.flow),
        exceptions(register),
        undecided(register, table),
        approvals(table),
    ];
    sections.into_iter().flatten().collect()
}

fn approvals(table: &MergeTable) -> Option<Section> {
    let rows = table.approvals.iter().map(|it| {
        Row::new([
            it.approved.to_string(),
            it.silent.to_string(),
            it.approver.clone(),
            it.author.clone(),
        ])
    });
    let head = ["Approvals", "Without a comment", "Approver", "Author"];
    let counts = Table::new(&head, rows.collect());
    Section::of("Who approved whom", vec![Block::Table(counts)])
}

fn flow(steps: &[FlowStep]) -> Option<Section> {
    let rows = steps.iter().map(|step| {
        Row::new([step.name.to_string(), flow::deed(step)]).with_notes(flow::details(step))
    });
    let table = Table::new(&["Step", "What it needs"], rows.collect());
    let caveat = "The charter in force asks for these steps. Members can also act early.";
    let lines = Block::Lines(vec![caveat.to_owned()]);
    Section::of("Flow", vec![lines, Block::Table(table)])
}

/// Names the ledger, and each value of a protected ref with the decision behind it.
pub fn values(examined: &Examination) -> Vec<String> {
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
    lines.push(format!(
        "{} in the ledger = {listed} listed + {outside_period} outside of the period + \
         {other_refs} about other refs",
        counted(*decided, "decision")
    ));
    for (subject, decided, listed) in counts_by_subject(subjects) {
        lines.push(format!("{subject}: {decided} decided, {listed} listed"));
    }
    if let Some(charter) = register.charters.last() {
        lines.push(format!(
            "the charter in force protects {}",
            with_commas(&charter.protects)
        ));
        lines.extend_from_slice(&charter.policy);
    }
    lines.extend(register.delays.as_ref().map(delay_words));
    lines.push(
        "Each member numbers the entries that it signs after the ledger's first one. If another copy \
         of the repository has a higher number, this copy lacks entries:"
            .to_owned(),
    );
    let ends = lanes.iter().map(|it| {
        Row::new([
            it.member.to_string(),
            it.seq.to_string(),
            it.entry.to_string(),
        ])
    });
    let table = Table::new(&["Member", "Number", "Last entry"], ends.collect());
    Section::of("Ledger", vec![Block::Lines(lines), Block::Table(table)])
}

fn exceptions(register: &Register) -> Option<Section> {
    let rows = register.exceptions.iter().map(|it| {
        Row::new([
            it.decisions.len().to_string(),
            it.question.code().to_owned(),
            it.text.to_owned(),
        ])
    });
    let table = Table::new(&["Decisions", "Code", "Meaning"], rows.collect());
    Section::of("Questions about each decision", vec![Block::Table(table)])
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
    Section::of("Not decided", vec![Block::Table(table)])
}

pub fn ref_line(audit: &RefAudit) -> String {
    let value = audit.value.map_or("absent".to_owned(), |oid| oid.short());
    let found = match audit.backing {
        Backing::Backed => {
            let by = audit.decision.map_or(String::new(), |id| id.short());
            format!(
                "backed by decision {by} (landed: {} of {})",
                audit.landed,
                counted(audit.decided, "decision")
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
        duration(delays.shortest),
        duration(delays.median),
        duration(delays.longest)
    )
}

/// A number of seconds in the largest unit that fits.
pub fn duration(seconds: i64) -> String {
    let sign = if seconds < 0 { "-" } else { "" };
    format!("{sign}{}", crate::wording::duration(seconds.unsigned_abs()))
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
    use super::*;
    use crate::id::EntryId;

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
            ("charter", 2, 1),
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
