//! A remark with its replies, or a finding, as it stands in a patch.

use git_quorum_panel::service::dashboard::annotations::Annotation;
use git_quorum_panel::service::dashboard::change::Change;
use git_quorum_repository::repo::objects::patch::visible;
use git_quorum_team::changes::discussion::remark::{Lines, Remark};
use git_quorum_team::changes::discussion::threads::{SignedReply, Thread};
use maud::{Html, html};
use serde_json::json;

use crate::cli::web::frame::Place;
use crate::cli::web::markdown::markdown;
use crate::cli::web::parts::line;

/// An annotation, and where the page has it.
pub(super) struct Placed<'a> {
    pub annotation: &'a Annotation,
    /// Its index among those of the change.
    pub index: usize,
    pub spot: Spot,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Spot {
    /// Below the line with this index in the patch of its file.
    Line(usize),
    TopOfFile,
    /// Below the lines of its file, which lack its own.
    EndOfFile,
    /// Below the patch, which lacks its file.
    Elsewhere,
}

pub(super) fn thread_anchor(id: &str) -> String {
    format!("thread-{id}")
}

fn element_id(annotation: &Annotation, index: usize) -> String {
    match &annotation.thread {
        Some(thread) => thread_anchor(&thread.id),
        None => format!("finding-{index}"),
    }
}

/// Returns the id of the element that shows a remark in the patch. `None` if there is none.
pub(super) fn anchor(change: &Change, remark: &Remark) -> Option<String> {
    let mut annotations = change.annotations.iter().enumerate();
    let (index, annotation) = annotations.find(|(_, it)| it.remark == *remark)?;
    let path = remark.place.file.trim_start_matches("./");
    let has_file = change.patch.as_ref()?.stat.iter().any(|it| it.path == path);
    (has_file || annotation.thread.is_some()).then(|| element_id(annotation, index))
}

impl Placed<'_> {
    pub(super) fn render(&self, place: &Place<'_>) -> Html {
        let Annotation {
            member,
            remark,
            thread,
            open_finding,
            is_blocking,
            earlier_version,
            source,
            ..
        } = self.annotation;
        let is_at_line = matches!(self.spot, Spot::Line(_));
        let named_lines = remark
            .place
            .lines
            .filter(|it: &Lines| !is_at_line || it.first != it.last);
        let is_done = thread.as_ref().is_some_and(|it| it.is_done);
        html! {
            div.finding.blocking[*is_blocking].earlier[earlier_version.is_some()].done[is_done]
                id=(element_id(self.annotation, self.index)) data-thread=[thread.as_ref().map(|it| &it.id)]
                data-finding=[open_finding] tabindex=[is_done.then_some(0)] {
                div.signed {
                    p {
                        b { (member) @if *is_blocking { " objects" } @else { " notes" } }
                        @if self.spot == Spot::Elsewhere { " in " code { (line(&remark.place.file)) } }
                        @if let Some(lines) = named_lines { " at " (lines) }
                        @if let Some(old) = earlier_version { " on the earlier version " code { (old.short()) } }
                        ":"
                    }
                    @if !is_at_line { (quotation(source)) }
                    (markdown(&remark.words))
                    @if let Some(thread) = thread {
                        @for it in &thread.replies { (reply(it)) }
                        (actions(thread, place))
                    }
                    @if open_finding.is_some() && place.desk.is_some() {
                        p.actions data-remark=(json!(remark)) data-source=[source.first()] {
                            button.pass-on type="button" title="Make it a remark of your own" { "Pass on" }
                            button.dismiss type="button" title="The model will not report it again" { "Dismiss" }
                        }
                    }
                }
            }
        }
    }
}

/// Shows the lines that a remark is about.
pub(super) fn quotation(source: &[String]) -> Html {
    let lines = Vec::from_iter(source.iter().map(|it| visible(it)));
    html! { @if !lines.is_empty() { pre.output.source { (lines.join("\n")) } } }
}

fn reply(reply: &SignedReply) -> Html {
    html! {
        div.reply {
            p { b { (reply.member) } @if reply.is_done { " marked it as done" } @else { " replies:" } }
            (markdown(&reply.words))
        }
    }
}

fn actions(thread: &Thread, place: &Place<'_>) -> Html {
    html! {
        @if let Some(desk) = place.desk {
            p.actions {
                button.write-reply type="button" { "Reply" }
                @if thread.member == desk.member && !thread.is_done {
                    button.mark-done type="button" { "Done" }
                }
            }
        }
    }
}
