//! Single decisions with their reviews and votes: all of them, or a sample.

use std::collections::HashSet;
use std::iter::once;

use git_quorum_audit::provenance::Provenance;
use git_quorum_repository::wording::{counted, with_commas};
use git_quorum_team::changes::discussion::finding_state::Mark;
use git_quorum_team::evidence::merges::report::{ClearanceView, ForgeReport};
use git_quorum_team::evidence::records::history::Records;
use git_quorum_team::evidence::register::model::{ListedDecision, Question, Register};

use super::changes::approved_by;
use crate::cli::report::document::{Block, Decision, Decisions, Emphasis, Event, Section};
use crate::cli::style::Text;
use crate::cli::texts::decision_record::{self, Times};
use crate::cli::texts::merges;
use crate::cli::texts::proposal::ref_value;

/// Returns `None` if nothing was decided.
pub(crate) fn section(
    register: &Register,
    changes: &Records,
    forge: &ForgeReport,
) -> Option<Section> {
    let records = changes.by_proposal();
    let clearances = forge.clearances_by_proposal();
    let mut list = Vec::new();
    for row in &register.decisions {
        let facts = &row.facts;
        let id = facts.proposal;
        let author = records.get(&id).map(|it| it.author.clone());
        let time = facts.decision.as_ref().map(|it| it.time.clone());
        let questions = remarks(register, row);
        list.push(Decision {
            id,
            number: row.number,
            subject: facts.subject.clone(),
            title: facts.title.clone(),
            author: author.unwrap_or_else(|| facts.proposer.name.to_string()),
            approvers: match records.get(&id) {
                Some(record) => approved_by(record),
                None => with_commas(row.approvers().map(|it| &it.name)),
            },
            time: time.unwrap_or_default(),
            tags: Vec::from_iter(questions.map(|it| (it, emphasis(register, it)))),
            events: events(row, clearances.get(&id).copied()),
            certificate: row.certificate.clone(),
        });
    }
    let later_charters = register.charters.iter().skip(1);
    let decisions = Decisions {
        list,
        charter_changes: later_charters.map(|it| it.since.clone()).collect(),
    };
    Section::of("Decisions", vec![Block::Decisions(decisions)])
}

/// Returns `None` unless a sample was asked for.
pub(crate) fn sample(register: &Register) -> Option<Section> {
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
        .filter(|row| drawn.contains(&row.facts.proposal));
    let decisions = Text::lines(rows.flat_map(|row| {
        let remarks = remarks(register, row).map(Event::remark);
        let events = programs(row).into_iter().map(Event::new).chain(remarks);
        once(decision_record::lines(&row.facts)).chain(events.map(|it| it.text()))
    }));
    Section::of(
        "Sample",
        vec![Block::Lines(vec![summary]), Block::Verbatim(decisions)],
    )
}

fn remarks(register: &Register, row: &ListedDecision) -> impl Iterator<Item = Question> {
    let questions = row.exceptions.iter().copied();
    questions.filter(move |it| register.tells_something(*it))
}

/// A question that finds half of the decisions describes the team's habits, and not one decision.
fn emphasis(register: &Register, question: Question) -> Emphasis {
    let answer = register
        .exceptions
        .iter()
        .find(|it| it.question == question);
    if question == Question::UnexplainedStart {
        Emphasis::Alarm
    } else if answer.is_some_and(|it| it.decisions.len() * 2 >= register.decisions.len()) {
        Emphasis::Plain
    } else {
        Emphasis::Unusual
    }
}

fn events(row: &ListedDecision, clearance: Option<&ClearanceView>) -> Vec<Event> {
    let facts = &row.facts;
    let mut events = vec![Event {
        quote: facts.text.clone(),
        ..Event::new(format!(
            "decision {} has the id {}",
            row.number, facts.proposal
        ))
    }];
    events.extend(row.problem.clone().map(Event::bad));
    events.extend(decision_record::events(facts, Times::Shown));
    if let Some(clearance) = clearance {
        events.push(Event::new(clearance_words(clearance)));
    } else if facts.subject.ref_name().is_some() {
        events.push(Event::new(move_words(row)));
    }
    events.extend(programs(row).into_iter().map(Event::new));
    events
}

/// Says which program each reviewer ran, and which findings it retracted.
fn programs(row: &ListedDecision) -> Vec<String> {
    let mut lines = Vec::new();
    for review in &row.facts.reviews {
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
        Some(commit) => format!("merged as {commit}"),
        None => "backs no merge".to_owned(),
    };
    match &clearance.request {
        Some(request) => format!("{}: {outcome}", merges::request_name(request)),
        None => outcome,
    }
}

fn move_words(row: &ListedDecision) -> String {
    let from = ref_value(row.facts.from);
    let to = ref_value(row.facts.to);
    let mut words = format!(
        "it moves {:#} from {from} to {to}, which adds {}",
        row.facts.subject,
        counted(row.commits, "commit")
    );
    if row.landed == Some(false) {
        words += &format!("; {:#} does not have this change", row.facts.subject);
    }
    words
}
