//! The report for a terminal. Long lists are cut, and say how to see the rest.

use std::collections::{BTreeMap, BTreeSet};

use crate::audit::RefAudit;
use crate::audit::provenance::Provenance;
use crate::cli::commands::verify;
use crate::cli::style::{Role, Text};
use crate::cli::texts;
use crate::cli::texts::decision_record::signers;
use crate::client::SHOWN;
use crate::client::changes::finding_state::Mark;
use crate::client::changes::forge::relayed::Relayed;
use crate::client::evidence::audit::report::{
    CharterPeriod, DecisionRow, Delays, Exception, Population, Report, SubjectCount, Undecided,
};
use crate::client::evidence::audit::table::{ApprovalCount, MergeTable};
use crate::client::evidence::earlier::EarlierLedger;
use crate::client::evidence::merges::branch::BranchView;
use crate::client::evidence::merges::report::{ClearanceView, ForgeReport};
use crate::client::evidence::records::record::ChangeRecord;
use crate::client::session::witnesses::is_witness_name;
use crate::consensus::Subject;
use crate::id::EntryId;
use crate::quote;
use crate::wording::{and_more, counted, with_commas};

/// How many ids a line names.
const IDS_SHOWN: usize = 6;

/// Returns the lines that every text of the report begins with: what was read, and what is wrong.
pub fn findings(report: &Report) -> Vec<Text> {
    let mut lines = population(report);
    lines.extend(report.violations.iter().map(|found| {
        let content = found.content.as_ref().map(texts::bypass::content);
        let text = quote::line(&found.text) + &content.unwrap_or_default();
        let label = if found.is_missing_evidence() {
            "MISSING "
        } else {
            "VIOLATION "
        };
        Text::of(Role::Bad, label).with(Role::Plain, text)
    }));
    lines.extend(report.faults.iter().take(SHOWN).map(texts::fault::line));
    lines
}

pub fn report_text(
    report: &Report,
    forge: &ForgeReport,
    table: &MergeTable,
    earlier: &[EarlierLedger],
) -> Text {
    let mut lines = findings(report);
    lines.extend(texts::earlier::lines(earlier).into_iter().map(Text::from));
    lines.extend(texts::records::signers(table).into_iter().map(Text::from));
    for branch in &forge.forge_branches {
        add_branch(&mut lines, branch);
    }
    for (name, records) in table.by_ref() {
        add_records(&mut lines, name, records);
    }
    section(
        &mut lines,
        "Known defects",
        &table.known_defects(),
        |(_, defect)| Text::from(texts::records::defect(defect, "\n      ")),
    );
    section(
        &mut lines,
        "Exceptions of merges",
        &counts_by_kind(table),
        |(label, count)| Text::of(Role::Bad, format!("{count:>4}  {label}")),
    );
    section(&mut lines, "Exceptions", &report.exceptions, exception);
    section(&mut lines, "Not decided", &report.undecided, |it| {
        undecided(it, table)
    });
    section(&mut lines, "Who approved whom", &table.approvals, approvals);
    section(&mut lines, "Charters", &report.charters, period_text);
    let by_proposal = forge.clearances_by_proposal();
    let mut decisions = Vec::new();
    let mut clearances = Vec::new();
    for row in &report.decisions {
        match by_proposal.get(&row.dossier.proposal) {
            Some(found) => clearances.push((row, *found)),
            None => decisions.push(row),
        }
    }
    section(&mut lines, "Decisions", &decisions, |row| {
        decision(row, None)
    });
    section(&mut lines, "Clearances", &clearances, |(row, found)| {
        decision(row, Some(found))
            .with(Role::Plain, format!("\n        {}", clearance_words(found)))
    });
    if let Some(delays) = &report.delays {
        lines.push(Text::from(format!("  {}", delay_words(delays))));
    }
    if let Some(sample) = &report.sample {
        let drawn = format!(
            "Sample: {} of {} decisions, sampled with the seed {}",
            sample.drawn.len(),
            sample.of,
            quote::line(&sample.seed)
        );
        lines.push(Text::of(Role::Hint, drawn));
        let rows = report
            .decisions
            .iter()
            .filter(|row| sample.drawn.contains(&row.dossier.proposal));
        lines.extend(rows.map(|row| texts::decision_record::lines(&row.dossier)));
    }
    let heading = "What this report cannot show";
    section(&mut lines, heading, &report.not_shown, |limit| {
        Text::from(*limit)
    });
    Text::lines(lines)
}

/// Adds the result of one period of a forge branch.
fn add_branch(lines: &mut Vec<Text>, branch: &BranchView) {
    lines.push(Text::of(Role::Hint, texts::merges::summary(branch) + "."));
    let details = texts::merges::scope(branch).into_iter();
    for line in details.chain(texts::merges::exceptions(branch)) {
        lines.push(Text::from(format!("  {line}")));
    }
}

/// Adds the gaps and the merges of a ref. Long lists are cut, so the irregular ones come first.
fn add_records(lines: &mut Vec<Text>, name: &str, records: Vec<&ChangeRecord>) {
    let (mut gaps, mut merges): (Vec<_>, Vec<_>) =
        records.into_iter().partition(|it| it.gap().is_some());
    gaps.sort_by_key(|it| it.gap().is_some_and(|gap| gap.acknowledged.is_some()));
    merges.sort_by_key(|it| it.exceptions.is_empty());
    for (heading, found) in [("Gaps of", gaps), ("Merges into", merges)] {
        section(
            lines,
            &format!("{heading} {}", quote::line(name)),
            &found,
            |record| texts::records::lines(record, "      "),
        );
    }
}

fn counts_by_kind(table: &MergeTable) -> Vec<(&'static str, usize)> {
    let mut counts = BTreeMap::new();
    for exception in table.records.iter().flat_map(|it| &it.exceptions) {
        *counts.entry(exception.kind.label()).or_default() += 1;
    }
    Vec::from_iter(counts)
}

/// Names the request of a clearance, and the commit that it backs.
fn clearance_words(clearance: &ClearanceView) -> String {
    let outcome = match clearance.merged_as {
        Some(commit) => format!("merged as {}", commit.short()),
        None => "backs no merge".to_owned(),
    };
    match &clearance.request {
        Some(request) => format!("{}: {outcome}", texts::merges::request_name(request)),
        None => outcome,
    }
}

/// Adds a heading and the first items of a list. Adds nothing for an empty list.
fn section<T>(lines: &mut Vec<Text>, heading: &str, items: &[T], line: impl Fn(&T) -> Text) {
    if items.is_empty() {
        return;
    }
    lines.push(Text::of(Role::Hint, heading));
    for item in items.iter().take(SHOWN) {
        let mut text = Text::from("  ");
        text.append(line(item));
        lines.push(text);
    }
    if items.len() > SHOWN {
        let hidden = items.len() - SHOWN;
        let more = format!("  … and {hidden} more: git quorum audit --format html");
        lines.push(Text::of(Role::Faint, more));
    }
}

fn population(report: &Report) -> Vec<Text> {
    let Population {
        entries,
        subjects,
        values,
        unexplained,
        ..
    } = &report.population;
    let mut lines = vec![
        Text::from(format!(
            "ledger {}: {entries} entries, every signature checked",
            report.ledger
        )),
        Text::from(count_words(&report.population)),
    ];
    let parts = report
        .decisions
        .iter()
        .filter(|row| row.batch().is_some())
        .count();
    if parts > 0 {
        lines.push(Text::from(format!("  {parts} listed as parts of batches")));
    }
    let counts = counts_by_subject(subjects).into_iter().take(SHOWN);
    lines.extend(counts.map(|(subject, decided, listed)| {
        Text::from(format!("  {subject}: {decided} decided, {listed} listed"))
    }));
    lines.extend(values.iter().take(SHOWN).map(value));
    lines.extend(unexplained.iter().take(SHOWN).map(texts::bypass::finding));
    lines
}

/// The counts as a sum that a reader can check.
pub fn count_words(population: &Population) -> String {
    let Population {
        decided,
        listed,
        outside_period,
        other_refs,
        is_complete,
        ..
    } = population;
    let verdict = if *is_complete {
        ""
    } else {
        "  THE COUNTS DO NOT ADD UP"
    };
    let decisions = counted(*decided, "decision");
    format!(
        "{decisions} in the ledger = {listed} listed + {outside_period} outside of the \
         period + {other_refs} about other refs{verdict}"
    )
}

fn value(value: &RefAudit) -> Text {
    Text::from(format!("  {}", verify::ref_line(value)))
}

fn exception(exception: &Exception) -> Text {
    let count = exception.decisions.len();
    let role = if count == 0 { Role::Faint } else { Role::Bad };
    let mut text = Text::of(role, format!("{count:>4}  {}", exception.text));
    if count > 0 {
        text.push_str(&format!(": {}", ids(&exception.decisions)));
    }
    text
}

fn ids(ids: &[EntryId]) -> String {
    let shown: Vec<_> = ids.iter().take(IDS_SHOWN).map(EntryId::short).collect();
    let more = and_more(ids.len().saturating_sub(IDS_SHOWN));
    shown.join(" ") + &more
}

fn undecided(proposal: &Undecided, table: &MergeTable) -> Text {
    let state = proposal.state;
    let rest = format!(
        "  {:#}  {} (by {}, {})",
        proposal.subject,
        proposal.title,
        quote::line(table.author_of(proposal)),
        proposal.proposed
    );
    Text::of(Role::Id, proposal.proposal.short())
        .with(Role::Plain, "  ")
        .with(Role::of_state(state), format!("{state:<10}"))
        .with(Role::Plain, rest)
}

fn approvals(pair: &ApprovalCount) -> Text {
    let silent = match pair.silent {
        0 => String::new(),
        silent => format!(", {silent} without a word"),
    };
    Text::from(format!(
        "{} approved {} by {}{silent}",
        quote::line(&pair.approver),
        pair.approved,
        quote::line(&pair.author)
    ))
}

pub fn period_text(period: &CharterPeriod) -> Text {
    let title = period.title.as_deref().unwrap_or("the first charter");
    let mut text = Text::of(Role::Id, period.charter.short()).with(
        Role::Plain,
        format!(
            "  since {}: {title}; {} of {} decide: {}",
            period.since,
            period.quorum,
            period.voters,
            with_commas(period.members.iter().map(|member| &member.name))
        ),
    );
    for change in period.news() {
        text.push_str(&format!("\n      {change}"));
    }
    text
}

fn decision(row: &DecisionRow, clearance: Option<&ClearanceView>) -> Text {
    let dossier = &row.dossier;
    let time = dossier.decision.as_ref().map_or("", |d| d.time.as_str());
    let mut text =
        Text::from(format!("{:>4}  ", row.number)).with(Role::Id, dossier.proposal.short());
    text.push_str(&format!(
        "  {time}  {:#}  {} (by {}, approved by {})",
        dossier.subject,
        dossier.title,
        author(row, clearance),
        approved_by(row)
    ));
    if let Some(batch) = row.batch() {
        text.push_str(&format!(", in batch {}", batch.short()));
    }
    for words in texts::decision_record::exception_words(dossier) {
        text = text.with(Role::Bad, format!("\n        {}", quote::line(&words)));
    }
    for fact in row.merges() {
        text.push_str(&format!(
            "\n        {}",
            texts::decision_record::merge_words(fact)
        ));
    }
    for words in programs(row) {
        text.push_str(&format!("\n        {words}"));
    }
    text
}

/// The programs that reviewed a decision, what they did not read, and who gave no result.
pub fn programs(row: &DecisionRow) -> Vec<String> {
    let (mut lines, mut gaps) = (Vec::new(), BTreeSet::new());
    for review in &row.dossier.reviews {
        let Some(made_by) = Provenance::of(&review.evidence) else {
            continue;
        };
        let (member, program) = (&review.member.name, &made_by.program);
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
        gaps.extend(made_by.not_read.iter().map(|it| format!("not read: {it}")));
        gaps.extend(
            made_by
                .not_read_by
                .iter()
                .map(|it| format!("not read by {it}")),
        );
    }
    let all = lines.iter().chain(&gaps);
    all.map(|line| quote::line(line)).collect()
}

/// The author, and the member that renewed the change for it.
pub fn author(row: &DecisionRow, clearance: Option<&ClearanceView>) -> String {
    if let Some(request) = clearance.and_then(|it| it.request.as_ref())
        && is_witness_name(&row.dossier.proposer.name)
    {
        return quote::line(&request.author);
    }
    let name = &row.dossier.proposer.name;
    match &row.dossier.renewed_by {
        Some(member) => format!("{name}, renewed by {member}"),
        None => name.to_string(),
    }
}

/// The members whose approvals counted, those that overrode, and those that retracted theirs.
pub fn approved_by(row: &DecisionRow) -> String {
    let mut approved = signers(row.approvers());
    if approved.is_empty() {
        approved.push_str("no voter");
    }
    approved.extend(
        row.dossier
            .decision
            .as_ref()
            .map(texts::decision_record::grounds_clause),
    );
    approved.extend(
        Relayed::phrases(&row.dossier.relayed())
            .iter()
            .map(|it| format!("; {it}")),
    );
    let taken_back = row.dossier.taken_back_by();
    if taken_back.is_empty() {
        return approved;
    }
    format!("{approved}; retracted by {}", signers(taken_back))
}

/// The time from proposals to decisions, in words.
pub fn delay_words(delays: &Delays) -> String {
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
pub fn counts_by_subject(subjects: &[SubjectCount]) -> Vec<(String, usize, usize)> {
    let mut counts = Vec::new();
    let (mut decided, mut listed) = (0, 0);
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
