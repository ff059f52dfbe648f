//! What a change changes: the list of its files, and their patches.

use git_quorum_panel::service::dashboard::change::Change;
use git_quorum_repository::repo::objects::patch::{LineKind, NumberedFile, visible};
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::reading::change_view::PatchView;
use maud::{Html, html};
use serde_json::json;

use super::annotation::{Placed, Spot};
use super::file::{ShownFile, name, table};
use crate::cli::web::frame::Place;
use crate::cli::web::parts::line;

/// Returns what the section of the patch depends on. A page that has this key need not load it again.
///
/// A reviewer keeps the version that she is reading, whatever happens, until she reloads the page.
fn key(change: &Change, place: &Place<'_>) -> String {
    if place.desk.is_some() {
        return "pinned".to_owned();
    }
    let threads = change
        .annotations
        .iter()
        .filter_map(|it| it.thread.as_ref());
    let replies: usize = threads.map(|it| it.replies.len()).sum();
    let version = change.progress.view.id.short();
    format!("{version}-{}-{replies}", change.annotations.len())
}

pub(crate) fn content(change: &Change, place: &Place<'_>) -> Html {
    let key = key(change, place);
    if place.known_patch == Some(&key) {
        return html! { section #patch data-key=(key) data-kept { (fresh_threads(change, place)) } };
    }
    let material = change.view.material.as_ref();
    html! {
        section #patch data-key=(key) data-files=(place.links.files(change.progress.view.id)) {
            @if let Some(patch) = &change.patch { (files(change, patch, place)) }
            @if let Some(patch) = material.and_then(|it| it.patch_from_ref.as_ref()) {
                h2 { "The whole patch from the value that it expects the ref to have" }
                @for file in NumberedFile::all_in(&patch.text, &patch.stat) {
                    details.card.file open { summary { (name(&file.stat)) } (table(&file, &[], place)) }
                }
            }
        }
    }
}

/// Returns the files of the patch, the folded ones last.
fn shown_files(change: &Change) -> Vec<ShownFile<'_>> {
    let patches = change
        .patch
        .iter()
        .flat_map(|it| NumberedFile::all_in(&it.text, &it.stat));
    let mut files = Vec::from_iter(patches.map(|it| ShownFile::of(it, change)));
    files.sort_by_key(|it| it.fold.is_some());
    files
}

/// Returns the threads about files that the patch lacks, such as those that a revision has not touched.
fn threads_elsewhere<'a>(change: &'a Change, files: &[ShownFile<'_>]) -> Vec<Placed<'a>> {
    let mut elsewhere = Vec::new();
    for (index, annotation) in change.annotations.iter().enumerate() {
        if annotation.thread.is_some() && files.iter().all(|it| !annotation.is_about(&it.patch)) {
            elsewhere.push(Placed {
                annotation,
                index,
                spot: Spot::Elsewhere,
            });
        }
    }
    elsewhere
}

/// Lists the threads with their places, so that a script can update them in a pinned patch.
fn fresh_threads(change: &Change, place: &Place<'_>) -> Html {
    if place.desk.is_none() || change.annotations.is_empty() {
        return html! {};
    }
    let files = shown_files(change);
    html! {
        @for file in &files {
            @for placed in &file.annotations {
                div data-place=(place_of(placed, &file.patch)) { (placed.render(place)) }
            }
        }
        @for placed in threads_elsewhere(change, &files) { div data-place="{}" { (placed.render(place)) } }
    }
}

fn place_of(placed: &Placed<'_>, file: &NumberedFile) -> serde_json::Value {
    let line = match placed.spot {
        Spot::Line(index) => file.lines.get(index),
        Spot::TopOfFile | Spot::EndOfFile | Spot::Elsewhere => None,
    };
    let number = line.and_then(|it| match it.kind {
        LineKind::Removed { old } => Some(old),
        kind => kind.new_number(),
    });
    json!({
        "file": file.stat.path,
        "number": number,
        "is_removed": line.is_some_and(|it| it.kind.new_number().is_none()),
        "source": line.map(|it| visible(&it.text)),
    })
}

fn files(change: &Change, patch: &PatchView, place: &Place<'_>) -> Html {
    let files = shown_files(change);
    let added: usize = patch.stat.iter().map(|it| it.added).sum();
    let removed: usize = patch.stat.iter().map(|it| it.removed).sum();
    html! {
        header.toolbar {
            h2 { "Patch" span.count { (counted(files.len(), "file")) " " (size(added, removed)) } }
            span #hidden.fact {}
            @if files.len() > 1 {
                label.option { input #filter type="search" autocomplete="off" placeholder="Filter files" aria-label="Filter files"; }
            }
            label.option { input #side-by-side type="checkbox"; " Side by side" }
            label.option { input #hide-space type="checkbox" autocomplete="off"; " Hide white space" }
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
            div.files data-since=[patch.since] data-merged[patch.merged_with.is_some()] {
                nav.tree aria-label="Files" { (tree(&files)) }
                div {
                    @for (index, file) in files.iter().enumerate() { (file.render(index, change, place)) }
                }
            }
        }
        div #elsewhere { @for placed in threads_elsewhere(change, &files) { (placed.render(place)) } }
    }
}

/// Lets the reader choose between the whole patch, and what is new since an earlier version.
fn comparisons(change: &Change, patch: &PatchView, place: &Place<'_>) -> Html {
    let page = place.links.change(change.progress.view.change_id);
    let is_whole = patch.since.is_none();
    html! {
        @if let Some(earlier) = change.earlier {
            nav.tabs aria-label="Comparison" {
                a href={ (page) "/since" } aria-current=[(!is_whole).then_some("page")] {
                    "New since " code { (earlier.change_id.short()) }
                }
                a href={ (page) "/whole" } aria-current=[is_whole.then_some("page")] { "Whole change" }
            }
        }
    }
}

/// Lists the files below the names of their directories.
fn tree(files: &[ShownFile<'_>]) -> Html {
    fn split(file: &NumberedFile) -> (&str, &str) {
        let path = file.stat.path.as_str();
        path.rsplit_once('/').unwrap_or((".", path))
    }
    let indexed = Vec::from_iter(files.iter().map(|it| &it.patch).enumerate());
    html! {
        @for group in indexed.chunk_by(|a, b| split(a.1).0 == split(b.1).0) {
            div {
                @if let Some((_, first)) = group.first() { p { (line(&format!("{}/", split(first).0))) } }
                @for (index, file) in group {
                    a href={ "#file-" (index) } {
                        span.name { (line(split(file).1)) } " " (size(file.stat.added, file.stat.removed))
                    }
                }
            }
        }
    }
}

fn size(added: usize, removed: usize) -> Html {
    html! {
        span.size {
            @if added > 0 { span.good { "+" (added) } } " "
            @if removed > 0 { span.bad { "−" (removed) } }
        }
    }
}
