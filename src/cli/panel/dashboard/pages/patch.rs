//! What a change changes: its patch, with each finding below its line.

use git_quorum_panel::service::dashboard::change::{Change, Content};
use git_quorum_repository::repo::objects::patch::{
    Coverage, LineKind, NumberedFile, NumberedLine, visible,
};
use git_quorum_repository::wording::counted;
use git_quorum_team::client::changes::reviewing::findings::{Finding, SignedFinding};
use maud::{Markup, html};

use crate::cli::hints;
use crate::cli::panel::dashboard::parts::{command, hint, line, prose, sentence};
use crate::cli::texts::patch::file_facts;

/// A file with more lines starts closed, unless it has findings.
const OPEN_LINES: usize = 500;

pub fn content(change: &Change) -> Markup {
    html! {
        section #patch {
            @match &change.content {
                Content::Proposed(files) => (patch(change, files, &change.findings)),
                Content::Renewed(files) => {
                    (patch(change, files, &[]))
                    p.more { "This is the patch of a renewal. The commits that reviewers read are not here." }
                },
                Content::Words(changes) if changes.is_empty() => {},
                Content::Words(changes) => {
                    h2 { "Changes of the rules" }
                    ul.card.padded { @for words in changes { li { (line(words)) } } }
                },
                Content::Unreadable(error) => {
                    h2 { "Patch" }
                    div.card.padded { (prose(&error.message)) (hint(&hints::after(error))) }
                },
            }
        }
    }
}

/// Returns the id of the element that shows a finding in the patch. `None` if there is none.
pub fn anchor(change: &Change, finding: &Finding) -> Option<String> {
    let Content::Proposed(files) = &change.content else {
        return None;
    };
    let index = change
        .findings
        .iter()
        .position(|it| it.finding == *finding)?;
    let is_in_patch = files.iter().any(|file| is_about(finding, file));
    is_in_patch.then(|| finding_id(index))
}

fn finding_id(index: usize) -> String {
    format!("finding-{index}")
}

fn is_about(finding: &Finding, file: &NumberedFile) -> bool {
    finding.file.trim_start_matches("./") == file.stat.path
}

fn is_at(finding: &Finding, line: &NumberedLine) -> bool {
    finding.line.is_some() && finding.line == line.kind.new_number()
}

fn patch(change: &Change, files: &[NumberedFile], findings: &[SignedFinding]) -> Markup {
    let id = change.progress.view.change_id.short();
    html! {
        h2 { "Patch" span.count { (counted(files.len(), "file")) } }
        @for file in files { (file_patch(file, findings)) }
        @if files.iter().any(|file| file.stat.shown != Coverage::Whole) {
            p.more { "The patch is too long for this page. Read all of it before you judge:" }
            (command(&format!("git quorum diff {id} --full")))
        }
    }
}

fn file_patch(file: &NumberedFile, findings: &[SignedFinding]) -> Markup {
    let mut own = Vec::from_iter(findings.iter().enumerate());
    own.retain(|(_, it)| is_about(&it.finding, file));
    // A finding may be about the whole file, or about a line that the patch does not show.
    let (placed, unplaced): (Vec<_>, Vec<_>) = own
        .iter()
        .partition(|(_, it)| file.lines.iter().any(|line| is_at(&it.finding, line)));
    html! {
        details.card.file open[file.lines.len() <= OPEN_LINES || !own.is_empty()] {
            summary {
                code { (line(&file.stat.label)) }
                span.meta {
                    @if !own.is_empty() { span { (counted(own.len(), "finding")) } }
                    span { (file_facts(&file.stat)) }
                }
            }
            @for (index, signed) in unplaced { (finding(index, signed, true)) }
            @if file.stat.shown != Coverage::Whole { p.empty { "Its lines are left out." } }
            table.diff {
                @for line in &file.lines {
                    (row(line))
                    @for (index, signed) in placed.iter().filter(|(_, it)| is_at(&it.finding, line)) {
                        tr { td colspan="3" { (finding(*index, signed, false)) } }
                    }
                }
            }
        }
    }
}

fn row(line: &NumberedLine) -> Markup {
    let (class, sign, old, new) = match line.kind {
        LineKind::Remark => ("hunk", "", None, None),
        LineKind::Kept { old, new } => ("kept", " ", Some(old), Some(new)),
        LineKind::Removed { old } => ("removed", "-", Some(old), None),
        LineKind::Added { new } => ("added", "+", None, Some(new)),
    };
    html! {
        tr.(class) {
            @for number in [old, new] { th { @if let Some(number) = number { (number) } } }
            td { span.sign { (sign) } (visible(&line.text)) }
        }
    }
}

fn finding(index: usize, signed: &SignedFinding, with_line: bool) -> Markup {
    let SignedFinding {
        member, finding, ..
    } = signed;
    html! {
        p.finding.blocking[finding.blocking] id=(finding_id(index)) {
            b { (member) @if finding.blocking { " objects" } @else { " notes" } }
            @if with_line { @if let Some(number) = finding.line { " at line " (number) } }
            ": " (sentence(&finding.what))
        }
    }
}
