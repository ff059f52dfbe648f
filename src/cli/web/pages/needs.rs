//! What needs the owner: one card each, with the command that settles it.

use git_quorum_core::id::{Digest, EntryId};
use git_quorum_panel::service::dashboard::board::Board;
use git_quorum_panel::service::dashboard::progress::Progress;
use git_quorum_repository::hint::Hint;
use git_quorum_team::changes::agenda::task::{Task, TaskKind};
use git_quorum_team::changes::attention::{Need, NeedKind};
use maud::{Html, html};

use super::status::{STEPS, steps};
use crate::cli::web::frame::Place;
use crate::cli::web::parts::{Tone, ago, hint, line, output, prose, request, sentence};

/// A thing that the person has to do or to know.
pub(crate) struct Card<'a> {
    tone: Tone,
    /// What kind of thing it is, in a word or two.
    label: &'static str,
    title: &'a str,
    change: Option<EntryId>,
    /// How far the change is, if the page shows that nowhere else.
    progress: Option<&'a Progress>,
    body: Html,
    /// The step that settles it, and then the other choices.
    hints: Vec<Hint>,
}

/// Returns the cards of a board, the most urgent one first.
pub(crate) fn cards(board: &Board) -> Vec<Card<'_>> {
    let mut cards = Vec::new();
    for need in &board.needs {
        let mut changes = board.changes.shown.iter();
        cards.push(Card {
            progress: changes.find(|it| need.change_id == Some(it.view.change_id)),
            ..Card::of_need(need)
        });
    }
    cards.extend(board.tasks.iter().map(Card::of_task));
    cards
}

/// Returns how many things need the owner. A notice needs nobody.
pub(crate) fn count(board: &Board) -> usize {
    board.needs.iter().filter(|it| !it.is_notice()).count() + board.tasks.len()
}

impl<'a> Card<'a> {
    pub(crate) fn of_need(need: &'a Need) -> Self {
        let (tone, label) = match need.kind {
            NeedKind::Takeover => (Tone::Bad, "New keys"),
            NeedKind::RedMain => (Tone::Bad, "Red branch"),
            NeedKind::Gaps => (Tone::Bad, "Not cleared"),
            NeedKind::Login => (Tone::Attention, "Log in"),
            NeedKind::Charter => (Tone::Attention, "New rules"),
            NeedKind::Approve => (Tone::Attention, "Your approval"),
            NeedKind::Override => (Tone::Attention, "Your decision"),
            NeedKind::Waive => (Tone::Attention, "Stuck check"),
            NeedKind::Unblock => (Tone::Attention, "Held up"),
            NeedKind::Merge => (Tone::Quiet, "From the forge"),
            NeedKind::Replaced => (Tone::Quiet, "Design replaced"),
            NeedKind::Unavailable => (Tone::Attention, "Unavailable"),
            NeedKind::Stopped => (Tone::Bad, "Nothing lands"),
            NeedKind::Failure => (Tone::Bad, "Failure"),
            NeedKind::Mirror => (Tone::Attention, "Mirror"),
            NeedKind::Budget => (Tone::Attention, "Budget"),
            NeedKind::Busy => (Tone::Quiet, "Busy"),
            NeedKind::LoneObjector => (Tone::Quiet, "Objects alone"),
            NeedKind::Paused => (Tone::Quiet, "Paused"),
        };
        let body = html! {
            div.sentence { (prose(&need.reason)) }
            @if let Some(it) = &need.request {
                p.meta { (request(Some(it))) @if !it.is_local { (line(&it.author)) } }
            }
            @if need.details.is_empty() {
            } @else if matches!(need.kind, NeedKind::RedMain | NeedKind::Mirror) {
                (output(&need.details.join("\n")))
            } @else {
                ul.details { @for detail in &need.details { li { (sentence(detail)) } } }
            }
        };
        Self {
            tone,
            label,
            title: &need.title,
            change: need.change_id,
            progress: None,
            body,
            hints: need.hints.clone(),
        }
    }

    pub(crate) fn of_task(task: &'a Task) -> Self {
        let is_question = matches!(task.kind, TaskKind::Answer | TaskKind::Question);
        Self {
            tone: Tone::Attention,
            label: task.kind.label(),
            title: &task.title,
            // A question has no page.
            change: (!is_question).then_some(task.change_id),
            progress: None,
            body: html! { @if !task.reason.is_empty() { p.meta { (line(&task.reason)) } } },
            hints: vec![task.hint()],
        }
    }

    pub(crate) fn render(&self, place: &Place<'_>) -> Html {
        // An update pairs cards by this id, so a button that has the focus keeps its command.
        let subject = format!("{} {} {:?}", self.label, self.title, self.change);
        html! {
            article.card.need.(self.tone.class()) id={ "need-" (Digest::of(subject.as_bytes()).short()) } {
                header {
                    h3 {
                        @match self.change {
                            Some(id) => a href=(place.links.change(id)) { (line(self.title)) },
                            None => (line(self.title)),
                        }
                    }
                    span.state { (self.label) }
                }
                @if let Some(change) = self.progress {
                    div.standing {
                        p.meta {
                            code { (change.view.change_id.short()) }
                            @if change.view.status.request.is_none() { span { (change.view.proposer) } }
                            @if let Some(time) = change.proposed { (ago(time, place.now)) }
                        }
                        (steps(&change.steps, STEPS))
                    }
                }
                (self.body)
                @if let Some((first, others)) = self.hints.split_first() {
                    (hint(first))
                    @if !others.is_empty() {
                        details.choices {
                            summary { "Other choices" }
                            @for other in others { (hint(other)) }
                        }
                    }
                }
            }
        }
    }
}
