//! One file of a patch: its lines or its pictures, with each remark below its line.

use std::ops::Range;

use git_quorum_core::id::Digest;
use git_quorum_panel::service::dashboard::change::{Change, Side};
use git_quorum_panel::service::dashboard::folded::Fold;
use git_quorum_repository::repo::objects::patch::{
    FileStat, LineKind, NumberedFile, NumberedLine, visible,
};
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::hazards::binaries::has_binary_name;
use maud::{Html, html};

use super::annotation::{Placed, Spot};
use super::changed_words::changed_words;
use super::white_space::{
    change_of_line_endings, in_respaced_hunks, is_heading, respaced_lines, strip_uniform_crlf,
};
use crate::cli::texts::patch::file_facts;
use crate::cli::web::frame::Place;
use crate::cli::web::parts::line;
use crate::cli::web::pictures::picture_type;

/// How many unchanged lines end a hunk, unless its file ends first.
const CONTEXT_LINES: usize = 3;

pub(super) struct ShownFile<'a> {
    /// Its lines, without carriage returns if all of them have one.
    pub patch: NumberedFile,
    pub fold: Option<Fold>,
    pub annotations: Vec<Placed<'a>>,
    has_crlf: bool,
}

impl<'a> ShownFile<'a> {
    pub(super) fn of(mut patch: NumberedFile, change: &'a Change) -> Self {
        let is_whole = change.patch.as_ref().is_some_and(|it| it.since.is_none());
        let mut annotations = Vec::new();
        for (index, annotation) in change.annotations.iter().enumerate() {
            if annotation.is_about(&patch) {
                let position = annotation.position_in(&patch, is_whole);
                annotations.push(Placed {
                    annotation,
                    index,
                    spot: match (position, annotation.remark.place.lines) {
                        (Some(position), _) => Spot::Line(position),
                        (None, Some(_)) => Spot::EndOfFile,
                        (None, None) => Spot::TopOfFile,
                    },
                });
            }
        }
        Self {
            has_crlf: strip_uniform_crlf(&mut patch.lines),
            fold: change.folded.get(&patch.stat.path).copied(),
            patch,
            annotations,
        }
    }

    /// Only its kind folds a file, so that no saved state can hide a line.
    pub(super) fn render(&self, index: usize, change: &Change, place: &Place<'_>) -> Html {
        let stat = &self.patch.stat;
        let has_other_lines = stat.old_mode.is_some() && stat.new_mode.is_some() && !stat.is_binary
            // A file that is only renamed has no patch that would call it binary.
            && !has_binary_name(stat.path.as_bytes());
        let remarks = self.annotations.len();
        let annotations_at = |spot| {
            let there = self.annotations.iter().filter(|placed| placed.spot == spot);
            html! { @for placed in there { (placed.render(place)) } }
        };
        html! {
            // An attribute would change a carriage return in a path, unless JSON has escaped it.
            details.card.file id={ "file-" (index) } open[self.fold.is_none() || remarks > 0]
                data-path=(serde_json::Value::from(stat.path.as_str())) data-lines=(self.patch.lines.len())
                data-folded[self.fold.is_some()] data-crlf[self.has_crlf] data-removed[stat.new_mode.is_none()] {
                summary {
                    (name(stat))
                    @match self.fold {
                        Some(Fold::LockFile) => span.fact { "· lock file" },
                        Some(Fold::Generated) => span.fact { "· generated" },
                        None => {},
                    }
                    @if self.has_crlf { span.fact { "· lines end with CRLF" } }
                    @if let Some(words) = change_of_line_endings(&self.patch.lines) { span.fact { "· " (words) } }
                    span.meta {
                        @if remarks > 0 { span { (counted(remarks, "remark")) } }
                        @if has_other_lines { button.expand type="button" { "Whole file" } }
                        @if place.desk.is_some() {
                            button.on-file type="button" { "Remark" }
                            label.read { input type="checkbox" data-digest=(digest(&self.patch)); " Read" }
                        }
                    }
                }
                (annotations_at(Spot::TopOfFile))
                (pictures(stat, change, place))
                (table(&self.patch, &self.annotations, place))
                (annotations_at(Spot::EndOfFile))
            }
        }
    }
}

pub(super) fn name(stat: &FileStat) -> Html {
    html! { code { (line(&stat.label)) } " " span.fact { (file_facts(stat)) } }
}

/// Shows a picture before and after the change. Shows nothing for other files.
fn pictures(stat: &FileStat, change: &Change, place: &Place<'_>) -> Html {
    let version = change.progress.view.id;
    let old_path = stat.renamed_from.as_ref().unwrap_or(&stat.path);
    let mut sides = Vec::new();
    if stat.old_mode.is_some() && picture_type(old_path).is_some() {
        let address = match change.patch.as_ref().and_then(|it| it.since) {
            Some(earlier) => place.links.picture(earlier, Side::New, old_path),
            None => place.links.picture(version, Side::Old, old_path),
        };
        sides.push(("Before", address));
    }
    if stat.new_mode.is_some() && picture_type(&stat.path).is_some() {
        sides.push(("After", place.links.picture(version, Side::New, &stat.path)));
    }
    html! {
        @if !sides.is_empty() {
            div.pictures {
                @for (when, address) in sides {
                    figure { figcaption { (when) } img src=(address) alt="No picture, or one that is too large to show"; }
                }
            }
        }
    }
}

/// Names what a reader has marked as read. A file that a revision changes loses its mark.
fn digest(file: &NumberedFile) -> String {
    let mut text = format!("{} {}", file.stat.label, file_facts(&file.stat));
    // The heading of a hunk also changes if another change has only moved its lines.
    for line in file.lines.iter().filter(|line| !is_heading(line)) {
        text.extend(["\n", sign(line.kind), &line.text]);
    }
    Digest::of(text.as_bytes()).to_string()
}

pub(super) fn table(file: &NumberedFile, annotations: &[Placed<'_>], place: &Place<'_>) -> Html {
    let marks = changed_words(&file.lines);
    let respaced = respaced_lines(&file.lines);
    let idle = in_respaced_hunks(&file.lines, &respaced);
    let last_lines = file.lines.last_chunk::<CONTEXT_LINES>();
    let may_go_on = last_lines.is_some_and(|lines| {
        lines
            .iter()
            .all(|line| matches!(line.kind, LineKind::Kept { .. }))
    });
    html! {
        table.diff {
            @for (position, line) in file.lines.iter().enumerate() {
                @let marks = marks.get(&position).map_or([].as_slice(), Vec::as_slice);
                (row(line, marks, respaced.contains(&position), idle.contains(&position)))
                @for placed in annotations.iter().filter(|it| it.spot == Spot::Line(position)) {
                    tr.said { td colspan="3" { (placed.render(place)) } }
                }
            }
            @if may_go_on { tr.hunk.end { th { (more_lines()) } th {} td {} } }
        }
    }
}

fn more_lines() -> Html {
    html! { button.expand type="button" aria-label="More lines" title="More lines" {} }
}

fn sign(kind: LineKind) -> &'static str {
    match kind {
        LineKind::Remark => "",
        LineKind::Kept { .. } => " ",
        LineKind::Removed { .. } => "-",
        LineKind::Added { .. } => "+",
    }
}

fn row(line: &NumberedLine, marks: &[Range<usize>], is_respaced: bool, is_idle: bool) -> Html {
    let (class, old) = match line.kind {
        LineKind::Remark => ("hunk", None),
        LineKind::Kept { old, .. } => ("kept", Some(old)),
        LineKind::Removed { old } => ("removed", Some(old)),
        LineKind::Added { .. } => ("added", None),
    };
    let follows_gap = is_heading(line)
        && ![" +0,", " +1,", " +1 "]
            .iter()
            .any(|start| line.text.contains(start));
    let text = visible(&line.text);
    let mut end = 0;
    html! {
        tr.(class).respaced[is_respaced].idle[is_idle] {
            th {
                @if let Some(number) = old { (number) }
                @if follows_gap { (more_lines()) }
            }
            th { @if let Some(number) = line.kind.new_number() { (number) } }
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
