//! What a change changes: its files, and their patches with each remark below its line.

use std::ops::Range;

use git_quorum_core::id::Digest;
use git_quorum_panel::service::dashboard::annotations::Annotation;
use git_quorum_panel::service::dashboard::change::Change;
use git_quorum_repository::repo::objects::patch::{
    FileStat, LineKind, NumberedFile, NumberedLine, visible,
};
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::reviewing::change_view::PatchView;
use git_quorum_team::changes::reviewing::remark::{Lines, Remark};
use maud::{Markup, html};

use super::changed_words::changed_words;
use crate::cli::texts::patch::file_facts;
use crate::cli::web::frame::Place;
use crate::cli::web::parts::{line, paragraphs};

/// Returns what the section of the patch depends on. A page that has this key need not load it again.
///
/// A reviewer keeps the version that she is reading, whatever happens, until she reloads the page.
pub(crate) fn key(change: &Change, place: &Place<'_>) -> String {
    match place.desk {
        Some(_) => "pinned".to_owned(),
        None => format!(
            "{}-{}",
            change.progress.view.id.short(),
            change.annotations.len()
        ),
    }
}

pub(crate) fn content(change: &Change, place: &Place<'_>) -> Markup {
    let key = key(change, place);
    if place.known_patch == Some(&key) {
        return html! { section #patch data-key=(key) data-kept {} };
    }
    let material = change.view.material.as_ref();
    html! {
        section #patch data-key=(key) data-files=(place.links.files(change.progress.view.id)) {
            @if let Some(patch) = &change.patch { (files(change, patch, place)) }
            @if let Some(patch) = material.and_then(|it| it.patch_from_ref.as_ref()) {
                h2 { "The whole patch from the value that it expects the ref to have" }
                @for file in NumberedFile::all_in(&patch.text, &patch.stat) {
                    details.card.file open { summary { (name(&file.stat)) } (table(&file, &[])) }
                }
            }
        }
    }
}

/// Returns the id of the element that shows a remark in the patch. `None` if there is none.
pub(crate) fn anchor(change: &Change, remark: &Remark) -> Option<String> {
    let mut annotations = change.annotations.iter();
    let index = annotations.position(|it| it.remark == *remark)?;
    let path = remark.place.file.trim_start_matches("./");
    let mut files = change.patch.iter().flat_map(|it| &it.stat);
    files
        .any(|it| it.path == path)
        .then(|| annotation_id(index))
}

fn annotation_id(index: usize) -> String {
    format!("finding-{index}")
}

fn files(change: &Change, patch: &PatchView, place: &Place<'_>) -> Markup {
    let files = NumberedFile::all_in(&patch.text, &patch.stat);
    let added: usize = patch.stat.iter().map(|it| it.added).sum();
    let removed: usize = patch.stat.iter().map(|it| it.removed).sum();
    html! {
        header.toolbar {
            h2 { "Patch" span.count { (counted(files.len(), "file")) " " (size(added, removed)) } }
            (comparisons(change, patch, place))
        }
        @if files.is_empty() {
            p.card.empty {
                @match patch.since {
                    Some(old) if !patch.is_cut => { "It proposes the same contents as " code { (old.short()) } "." },
                    Some(_) => "One of the two versions deletes the ref.",
                    None => "It changes no file.",
                }
            }
        } @else {
            div.files data-whole[patch.since.is_none()] {
                nav.tree aria-label="Files" { (tree(&files)) }
                div {
                    @for (index, file) in files.iter().enumerate() {
                        (file_patch(index, file, change, place))
                    }
                }
            }
        }
    }
}

/// Lets the reader choose between the whole patch, and what is new since an earlier version.
fn comparisons(change: &Change, patch: &PatchView, place: &Place<'_>) -> Markup {
    let page = place.links.change(change.progress.view.change_id);
    let is_whole = patch.since.is_none();
    html! {
        @if let Some(earlier) = change.earlier {
            nav.tabs aria-label="Comparison" {
                a href={ (page) "/since" } aria-current=[(!is_whole).then_some("page")] {
                    "New since " code { (earlier.version.short()) }
                }
                a href={ (page) "/whole" } aria-current=[is_whole.then_some("page")] { "Whole change" }
            }
        }
    }
}

/// Lists the files below the names of their directories.
fn tree(files: &[NumberedFile]) -> Markup {
    fn split(file: &NumberedFile) -> (&str, &str) {
        let path = file.stat.path.as_str();
        path.rsplit_once('/').unwrap_or((".", path))
    }
    let indexed = Vec::from_iter(files.iter().enumerate());
    html! {
        @for group in indexed.chunk_by(|a, b| split(a.1).0 == split(b.1).0) {
            @if let Some((_, first)) = group.first() { p { (line(&format!("{}/", split(first).0))) } }
            @for (index, file) in group {
                a href={ "#file-" (index) } {
                    span.name { (line(split(file).1)) } " " (size(file.stat.added, file.stat.removed))
                }
            }
        }
    }
}

fn size(added: usize, removed: usize) -> Markup {
    html! {
        span.size {
            @if added > 0 { span.good { "+" (added) } } " "
            @if removed > 0 { span.bad { "−" (removed) } }
        }
    }
}

fn name(stat: &FileStat) -> Markup {
    html! { code { (line(&stat.label)) } " " span.fact { (file_facts(stat)) } }
}

/// An annotation, its index among those of the change, and the index of the line above it.
struct Placed<'a> {
    annotation: &'a Annotation,
    index: usize,
    position: Option<usize>,
}

/// Every file starts open, so that no saved state can hide a line.
fn file_patch(index: usize, file: &NumberedFile, change: &Change, place: &Place<'_>) -> Markup {
    let is_whole = change.patch.as_ref().is_some_and(|it| it.since.is_none());
    let mut own = Vec::new();
    for (index, annotation) in change.annotations.iter().enumerate() {
        if annotation.is_about(file) {
            own.push(Placed {
                annotation,
                index,
                position: annotation.position_in(file, is_whole),
            });
        }
    }
    let stat = &file.stat;
    let has_other_lines = stat.old_mode.is_some() && stat.new_mode.is_some() && !stat.is_binary;
    html! {
        // An attribute would change a carriage return in a path, unless JSON has escaped it.
        details.card.file id={ "file-" (index) } open
            data-path=(serde_json::Value::from(stat.path.as_str())) data-lines=(file.lines.len()) {
            summary {
                (name(stat))
                span.meta {
                    @if !own.is_empty() { span { (counted(own.len(), "remark")) } }
                    @if has_other_lines { button.expand type="button" { "Whole file" } }
                    @if place.desk.is_some() {
                        button.on-file type="button" { "Remark" }
                        label.read { input type="checkbox" data-digest=(digest(file)); " Read" }
                    }
                }
            }
            @for placed in own.iter().filter(|it| it.position.is_none()) { (annotation(placed)) }
            (table(file, &own))
        }
    }
}

/// Names what a reader has marked as read. A file that a revision changes loses its mark.
fn digest(file: &NumberedFile) -> String {
    let mut text = format!("{} {}", file.stat.label, file_facts(&file.stat));
    for line in &file.lines {
        text.extend(["\n", sign(line.kind), &line.text]);
    }
    Digest::of(text.as_bytes()).to_string()
}

fn table(file: &NumberedFile, annotations: &[Placed<'_>]) -> Markup {
    let marks = changed_words(&file.lines);
    html! {
        table.diff {
            @for (position, line) in file.lines.iter().enumerate() {
                (row(line, marks.get(&position).map_or(&[], Vec::as_slice)))
                @for placed in annotations.iter().filter(|it| it.position == Some(position)) {
                    tr.said { td colspan="3" { (annotation(placed)) } }
                }
            }
        }
    }
}

fn sign(kind: LineKind) -> &'static str {
    match kind {
        LineKind::Remark => "",
        LineKind::Kept { .. } => " ",
        LineKind::Removed { .. } => "-",
        LineKind::Added { .. } => "+",
    }
}

fn row(line: &NumberedLine, marks: &[Range<usize>]) -> Markup {
    let (class, old) = match line.kind {
        LineKind::Remark => ("hunk", None),
        LineKind::Kept { old, .. } => ("kept", Some(old)),
        LineKind::Removed { old } => ("removed", Some(old)),
        LineKind::Added { .. } => ("added", None),
    };
    let text = visible(&line.text);
    let mut end = 0;
    html! {
        tr.(class) {
            @for number in [old, line.kind.new_number()] { th { @if let Some(number) = number { (number) } } }
            td {
                span.sign { (sign(line.kind)) }
                @for mark in marks {
                    (text.get(std::mem::replace(&mut end, mark.end)..mark.start).unwrap_or_default())
                    mark { (text.get(mark.clone()).unwrap_or_default()) }
                }
                (text.get(end..).unwrap_or_default())
            }
        }
    }
}

fn annotation(placed: &Placed<'_>) -> Markup {
    let Annotation {
        member,
        remark,
        is_blocking,
        earlier_version,
        ..
    } = placed.annotation;
    let is_evident = |it: &Lines| placed.position.is_some() && it.first == it.last;
    html! {
        div.finding.blocking[*is_blocking].earlier[earlier_version.is_some()] id=(annotation_id(placed.index)) {
            p {
                b { (member) @if *is_blocking { " objects" } @else { " notes" } }
                @if let Some(lines) = remark.place.lines.filter(|it| !is_evident(it)) { " at " (lines) }
                @if let Some(old) = earlier_version { " on the earlier version " code { (old.short()) } }
                ":"
            }
            (paragraphs(&remark.words))
        }
    }
}
