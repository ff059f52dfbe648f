//! The protocol's details, which readers get on request: counts, lanes, reviews and votes.

use std::collections::HashSet;

use crate::audit::provenance::Provenance;
use crate::audit::{Backing, RefAudit};
use crate::cli::report::document::{Block, Row, Section, Table};
use crate::cli::style::Text;
use crate::cli::texts::{decision_record, merges};
use crate::client::changes::finding_state::Mark;
use crate::client::evidence::examination::Examination;
use crate::client::evidence::merges::report::ClearanceView;
use crate::client::evidence::register::Audited;
use crate::client::evidence::register::model::{
    Counts, DecisionRow, Delays, Register, SubjectCount,
};
use crate::client::evidence::words;
use crate::consensus::Subject;
use crate::quote;
use crate::wording::{counted, with_commas};

/// Returns the details that every format shows in the same way.
pub fn tables(view: &Audited) -> Vec<Section> {
    [ledger(view), exceptions(&view.register), undecided(view)]
        .into_iter()
        .flatten()
        .collect()
}

/// Returns the details that HTML has its own pictures and lists for.
pub fn approvals_and_decisions(view: &Audited) -> Vec<Section> {
    let rows = view.table.approvals.iter().map(|it| {
        Row::new([
            it.approved.to_string(),
            it.silent.to_string(),
            it.approver.clone(),
            it.author.clone(),
        ])
    });
    let approvals = Table::new(
        &["Approvals", "Without a word", "Approver", "Author"],
        rows.collect(),
    );
    let clearances = view.forge.clearances_by_proposal();
    let decisions = view
        .register
        .decisions
        .iter()
        .map(|row| decision(row, clearances.get(&row.dossier.proposal).copied()));
    let mut sections = Vec::from_iter(Section::of(
        "Who approved whom",
        vec![Block::Table(approvals)],
    ));
    sections.extend(Section::of(
        "Decisions",
        vec![Block::Verbatim(Text::lines(decisions))],
    ));
    sections
}

/// Returns `None` unless a sample was asked for.
pub fn sample(register: &Register) -> Option<Section> {
    let sample = register.sample.as_ref()?;
    let drawn: HashSet<_> = sample.drawn.iter().collect();
    let all = counted(sample.of, "decision");
    let summary = format!(
        "{} of {all}, sampled with the seed {}",
        drawn.len(),
        sample.seed
    );
    let rows = register
        .decisions
        .iter()
        .filter(|row| drawn.contains(&row.dossier.proposal));
    let decisions = Text::lines(rows.map(|row| decision(row, None)));
    Section::of(
        "Sample",
        vec![Block::Lines(vec![summary]), Block::Verbatim(decisions)],
    )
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

fn ledger(view: &Audited) -> Option<Section> {
    let register = &view.register;
    let Counts {
        decided,
        listed,
        outside_period,
        other_refs,
        subjects,
        lanes,
        ..
    } = &register.counts;
    let mut lines = values(&view.examination);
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
        "If another clone has a higher number for a member, this one lacks entries:".to_owned(),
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

fn undecided(view: &Audited) -> Option<Section> {
    let rows = view.register.undecided.iter().map(|it| {
        Row::new([
            words::day(&it.proposed).to_owned(),
            it.proposal.short(),
            it.title.clone(),
            view.table.author_of(it).to_owned(),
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

fn decision(row: &DecisionRow, clearance: Option<&ClearanceView>) -> Text {
    let mut lines = programs(row);
    lines.extend(clearance.map(clearance_words));
    if !row.exceptions.is_empty() {
        let codes = with_commas(row.exceptions.iter().map(|it| it.code()));
        lines.push(format!(
            "questions that find {}: {codes}",
            row.dossier.proposal.short()
        ));
    }
    let mut text = decision_record::lines(&row.dossier);
    for line in lines {
        text.push_str(&format!("\n    {}", quote::line(&line)));
    }
    text
}

/// Says which program each reviewer ran, and which findings it retracted.
fn programs(row: &DecisionRow) -> Vec<String> {
    let mut lines = Vec::new();
    for review in &row.dossier.reviews {
        let Some(made_by) = Provenance::of(&review.evidence) else {
            continue;
        };
        let member = &review.member.name;
        let program = &made_by.program;
        let run = match &made_by.model {
            Some(model) => format!("{member} ran {program} with the model {model}"),
            None => format!("{member} ran {program}"),
        };
        // A maintainer's acceptance repeats the evidence of the rejection, without a new run.
        if review.relayed().is_none() || !lines.contains(&run) {
            lines.push(run);
            if made_by.stands_in_for.is_some() {
                lines.push(format!("that was a stand-in for {member}"));
            }
        }
        for (mark, id, why) in review.text.lines().filter_map(Mark::parse) {
            if mark == Mark::Retracted {
                lines.push(format!("{member} retracted the finding {id}: {why}"));
            }
        }
    }
    lines
}

/// Names the request of a clearance, and the commit that it backs.
fn clearance_words(clearance: &ClearanceView) -> String {
    let outcome = match clearance.merged_as {
        Some(commit) => format!("merged as {}", commit.short()),
        None => "backs no merge".to_owned(),
    };
    match &clearance.request {
        Some(request) => format!("{}: {outcome}", merges::request_name(request)),
        None => outcome,
    }
}

fn ref_line(audit: &RefAudit) -> String {
    let value = audit.value.map_or("absent".to_owned(), |oid| oid.short());
    let found = match audit.backing {
        Backing::Backed => {
            let by = audit.decision.map_or(String::new(), |id| id.short());
            format!(
                "backed by decision {by} ({} of {})",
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
        "from proposal to decision: {} at least, {} for half of them, {} at most",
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
