//! The choreography for a terminal.

use git_quorum_repository::analysis::flow::{FlowStep, Neighbour, Part, Routes, Silence};
use git_quorum_repository::quote;
use git_quorum_repository::wording::with_commas;
use git_quorum_team::charter::flow::{FlowCheck, FlowView};

use crate::cli::style::{Role, Text};
use crate::cli::texts::flow::{deed, details, terms};

pub(crate) fn text(view: &FlowView) -> Text {
    let mut lines = match &view.part {
        Some(part) => part_lines(part),
        None => view
            .steps
            .iter()
            .map(|step| step_text(step, &details(step)))
            .collect(),
    };
    if let Some(check) = &view.check {
        lines.extend(check_lines(check));
    }
    Text::lines(lines)
}

fn step_text(step: &FlowStep, facts: &[String]) -> Text {
    let mut text = Text::from(format!("{}. ", step.stage))
        .with(Role::Id, &step.name)
        .with(Role::Plain, format!(": {}", deed(step)));
    for fact in facts {
        text.push_str(&format!("\n     {}", quote::line(fact)));
    }
    text
}

fn part_lines(part: &Part) -> Vec<Text> {
    let member = &part.member;
    if part.turns.is_empty() {
        return vec![Text::from(format!(
            "{member} takes no step, and may propose changes"
        ))];
    }
    let mut lines = Vec::new();
    for turn in &part.turns {
        let mut facts = terms(&turn.step);
        for Neighbour { step, by } in &turn.waits_for {
            facts.push(format!("{member} waits for {step} ({})", with_commas(by)));
        }
        for Neighbour { step, by } in &turn.awaited_by {
            facts.push(format!("then {step} can begin ({})", with_commas(by)));
        }
        lines.push(step_text(&turn.step, &facts));
    }
    lines
}

fn check_lines(check: &FlowCheck) -> Vec<Text> {
    let mut lines = vec![Text::of(Role::Hint, "Orders")];
    lines.extend(route_lines(&check.routes).into_iter().map(Text::from));
    lines.push(Text::of(Role::Hint, "Silence"));
    lines.extend(check.silences.iter().map(silence_text));
    if check.findings.is_empty() {
        lines.push(Text::of(Role::Good, "Every step can come."));
    }
    for finding in &check.findings {
        let words = format!("! {}: {}", finding.step, finding.text);
        lines.push(Text::of(Role::Bad, words));
    }
    lines
}

fn route_lines(routes: &Routes) -> Vec<String> {
    let mut lines = Vec::new();
    for route in &routes.shown {
        lines.push(format!("  a change of {}", quote::line(&route.change)));
        for order in &route.orders {
            lines.push(format!("    {}", order.join(" > ")));
        }
        if route.is_cut {
            lines.push("    … and more orders; --all lists up to 1000".to_owned());
        }
    }
    if routes.is_cut {
        lines.push("  … and more kinds of change; --all lists up to 1000".to_owned());
    }
    lines
}

fn silence_text(silence: &Silence) -> Text {
    let step = &silence.step;
    if silence.stoppers.is_empty() {
        return Text::from(format!("  {step}: any {} may be silent", silence.spare));
    }
    let stoppers = silence.stoppers.iter().map(|stopper| {
        let changes = match &stopper.authors {
            Some(authors) => format!(", for changes by {}", with_commas(authors)),
            None => String::new(),
        };
        let words = format!("  {step}: stops without {}{changes}", stopper.member);
        Text::of(Role::Pending, words)
    });
    Text::lines(stoppers)
}
