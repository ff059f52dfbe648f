//! The table of merges, with its exceptions and its known defects.

use maud::{Markup, html};

use super::parts::{Index, head, said, scrolling, section};
use crate::cli::texts::{self, records};
use crate::client::evidence::audit::NOT_SIGNATURES;
use crate::client::evidence::audit::table::MergeTable;
use crate::client::evidence::merges::branch::BranchView;
use crate::client::evidence::merges::commits::RequestFact;
use crate::client::evidence::records::record::ChangeRecord;
use crate::wording::counted;

/// Says how much the sections below have found. Empty if nothing was merged.
pub fn overview(table: &MergeTable) -> Markup {
    let irregular = table.records.iter().filter(|it| !it.exceptions.is_empty());
    html! {
        @if !table.records.is_empty() {
            p class="sum" {
                a href="#merges" { (counted(table.records.len(), "merge")) } " "
                a href="#irregular" { (irregular.count()) " with exceptions" } " "
                a href="#defects" { (counted(table.known_defects().len(), "known defect")) }
            }
        }
        @let signers = records::signers(table);
        @if !signers.is_empty() { p { (signers.join(" ")) } }
    }
}

/// The sections about merges. Empty if there is neither a merge nor a forge branch.
pub fn merges(table: &MergeTable, branches: &[BranchView], index: &Index<'_>) -> Markup {
    html! {
        @if !table.records.is_empty() || !branches.is_empty() {
            (section("irregular", "Merges with exceptions", irregular(table)))
            (section("defects", "Known defects", defects(table)))
            (section("merges", "All merges", all(table, branches, index)))
        }
    }
}

/// Names a request. Its number is a link if the ledger has a plain web address.
pub fn request(request: &RequestFact) -> Markup {
    html! { (number(request)) " by " (said(&request.author)) }
}

fn number(request: &RequestFact) -> Markup {
    html! {
        @match &request.url {
            Some(url) => a href=(url) rel="noreferrer" { "#" (request.number) },
            None => { "#" (request.number) },
        }
    }
}

fn title(record: &ChangeRecord) -> Markup {
    html! { @if let Some(request) = &record.request { (number(request)) " " } (said(&record.title)) }
}

/// A cell with quoted text. A narrow page shows the label in place of the table's head.
fn cell(label: &str, quoted: &str) -> Markup {
    html! { td data-label=(label) { bdi { (quoted) } } }
}

fn irregular(table: &MergeTable) -> Markup {
    let mut found = Vec::from_iter(&table.records);
    found.retain(|it| !it.exceptions.is_empty());
    if found.is_empty() {
        return html! { p { "No merge has an exception." } };
    }
    scrolling(
        "Merges with exceptions",
        Some("records"),
        html! {
            (head(&["Merge", "What happened", "Responsible"], &[]))
            @for record in found { (exceptions(record)) }
        },
    )
}

fn exceptions(record: &ChangeRecord) -> Markup {
    html! {
        tbody {
            @for (place, exception) in record.exceptions.iter().enumerate() {
                tr {
                    @if place == 0 {
                        th scope="rowgroup" rowspan=(record.exceptions.len()) {
                            (title(record))
                            small {
                                (records::date(record)) ", into " (said(record.name.short()))
                                ", written by " (said(&record.author))
                                @if let Some(login) = &record.merged_by {
                                    ", merged by " (said(login))
                                }
                            }
                        }
                    }
                    td {
                        b class="bad" { (exception.kind.label()) ": " }
                        bdi { (records::what_happened(exception)) }
                        @if place == 0 { (gap_details(record)) }
                    }
                    (cell("Responsible", &records::responsible(record, exception)))
                }
            }
        }
    }
}

fn gap_details(record: &ChangeRecord) -> Markup {
    html! { @for line in records::gap_details(record) { small { bdi { (line) } } } }
}

fn defects(table: &MergeTable) -> Markup {
    let found = table.known_defects();
    if found.is_empty() {
        return html! { p { "No merge came in with a known defect." } };
    }
    html! {
        p {
            "A reviewer called each of these blocking, and the change came in without a fix. "
            "Findings that a person has dismissed as wrong are among the exceptions."
        }
        (scrolling("Known defects", Some("records"), html! {
            (head(&["Defect", "Merge", "Decision"], &[]))
            @for (record, defect) in found {
                tbody { tr {
                    th scope="row" {
                        (said(&defect.finding.what))
                        small { bdi { (records::defect_place(defect)) } ", finding " (defect.id) }
                    }
                    td data-label="Merge" { span { (title(record)) } }
                    (cell("Decision", &records::defect_standing(defect)))
                } }
            }
        }))
    }
}

fn all(table: &MergeTable, branches: &[BranchView], index: &Index<'_>) -> Markup {
    let columns = [&["Merge"][..], &records::COLUMNS].concat();
    html! {
        @for branch in branches {
            p { (texts::merges::summary(branch)) "." }
            ul {
                @for line in texts::merges::scope(branch) { li { bdi { (line) } } }
                @for line in texts::merges::exceptions(branch) { li class="bad" { bdi { (line) } } }
            }
        }
        @if !branches.is_empty() { p { (NOT_SIGNATURES) } }
        @for (name, found) in table.by_ref() {
            h3 { "Merges into " (said(name)) }
            (scrolling("Merges", Some("records"), html! {
                (head(&columns, &[]))
                @for record in found { (row(record, index)) }
            }))
        }
    }
}

fn row(record: &ChangeRecord, index: &Index<'_>) -> Markup {
    html! {
        tbody { tr {
            th scope="row" {
                (title(record))
                small {
                    (records::date(record)) ", " code { (records::commit(record)) } ", "
                    (records::result(record))
                    @if let Some(id) = record.proposal && index.row(id).is_some() {
                        ", " (index.decision(id))
                    }
                }
                @for exception in &record.exceptions {
                    span class="tag" { (exception.kind.label()) } " "
                }
                @if record.exceptions.is_empty() { (gap_details(record)) }
            }
            @for (label, text) in records::COLUMNS.iter().zip(records::cells(record)) {
                (cell(label, &text))
            }
        } }
    }
}
