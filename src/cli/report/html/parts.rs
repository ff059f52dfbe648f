//! What the parts of the page share: links inside of the page, times, and text that others wrote.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use maud::{Markup, html};

use crate::client::evidence::merges::report::ClearanceView;
use crate::client::evidence::records::ChangeRecord;
use crate::client::evidence::register::Audited;
use crate::client::evidence::register::model::{DecisionRow, Question};
use crate::client::evidence::words::day;
use crate::id::{EntryId, Oid};
use crate::quote;

/// Finds the decisions of a report by their ids.
#[derive(Default)]
pub struct Index<'a> {
    decisions: BTreeMap<EntryId, &'a DecisionRow>,
    records: HashMap<EntryId, &'a ChangeRecord>,
    clearances: HashMap<EntryId, &'a ClearanceView>,
    /// Audit questions that flag at least half of the decisions. They describe the team's habits,
    /// so they do not make a single decision unusual.
    common: BTreeSet<Question>,
}

impl<'a> Index<'a> {
    pub fn new(view: &'a Audited) -> Self {
        let register = &view.register;
        let rows = register
            .decisions
            .iter()
            .map(|row| (row.dossier.proposal, row));
        let common = register
            .exceptions
            .iter()
            .filter(|found| found.decisions.len() * 2 >= register.decisions.len());
        Self {
            decisions: rows.collect(),
            records: view.examination.changes.by_proposal(),
            clearances: view.forge.clearances_by_proposal(),
            common: common.map(|found| found.question).collect(),
        }
    }

    /// Returns a listed decision.
    pub fn row(&self, id: EntryId) -> Option<&'a DecisionRow> {
        self.decisions.get(&id).copied()
    }

    /// Returns `None` unless a listed decision is a clearance.
    pub fn clearance(&self, id: EntryId) -> Option<&'a ClearanceView> {
        self.clearances.get(&id).copied()
    }

    /// Names who wrote the change of a decision.
    pub fn author(&self, row: &DecisionRow) -> Markup {
        let record = self.records.get(&row.dossier.proposal);
        said(record.map_or(row.dossier.proposer.name.as_str(), |it| &it.author))
    }

    /// Links to a decision by its number. Names the id if the report does not list the decision.
    pub fn decision(&self, id: EntryId) -> Markup {
        html! {
            "decision "
            @match self.row(id) {
                Some(row) => a href={ "#d" (row.number) } { (row.number) },
                None => code { (id.short()) },
            }
        }
    }

    /// Whether a question finds only a minority of the decisions.
    pub fn is_rare(&self, question: Question) -> bool {
        !self.common.contains(&question)
    }
}

/// A part of the page under its heading.
pub fn section(id: &str, heading: &str, content: Markup) -> Markup {
    html! { section aria-labelledby=(id) { h2 id=(id) { (heading) } (content) } }
}

/// A table that scrolls by itself where the page is too narrow for it.
pub fn scrolling(label: &str, class: Option<&str>, rows: Markup) -> Markup {
    let table = html! { table class=[class] { (rows) } };
    html! { div class="wide" tabindex="0" role="region" aria-label=(label) { (table) } }
}

/// Shows a text by a member in one line. The text cannot change the writing direction of the text
/// beside it.
pub fn said(text: &str) -> Markup {
    html! { bdi { (quote::line(text)) } }
}

/// A value of a ref.
pub fn value(oid: Option<Oid>) -> Markup {
    html! { @match oid { Some(oid) => code { (oid) }, None => "nothing" } }
}

/// A time in RFC 3339 without its seconds, as people write it.
pub fn minute(time: &str) -> String {
    let clock = time.split_once('T').map_or("", |(_, clock)| clock);
    format!("{} {}", day(time), clock.get(..5).unwrap_or(clock))
}
