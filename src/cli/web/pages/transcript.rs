//! A prompt, an answer or a log.

use git_quorum_panel::service::dashboard::Reader;
use git_quorum_panel::service::dashboard::transcript::Kind;
use git_quorum_panel::service::state::directory::Tail;
use git_quorum_team::Result;
use maud::{Html, html};

use crate::cli::web::frame::{Document, Place};
use crate::cli::web::parts::{line, output};

pub(crate) fn transcript(
    reader: &Reader,
    place: &Place<'_>,
    change: &str,
    name: &str,
    kind: Kind,
) -> Result<Document> {
    let (view, tail) = reader.transcript(change, name, kind)?;
    let title = match kind {
        Kind::Prompt => format!("The prompt for {name}"),
        Kind::Answer => format!("The answer of {name}"),
        Kind::Output => format!("What {name} printed"),
        Kind::Log => format!("The log of {name}"),
    };
    let link = html! { a href=(place.links.change(view.change_id)) { (line(&view.title)) } };
    Ok(document(title, link, &tail))
}

pub(crate) fn branch_log(reader: &Reader, check: &str) -> Result<Document> {
    let tail = reader.branch_log(check)?;
    let about = html! { span { "It fails on the protected branch." } };
    Ok(document(format!("The log of {check}"), about, &tail))
}

fn document(title: String, about: Html, tail: &Tail) -> Document {
    let main = html! {
        header.heading {
            h1 { (title) }
            p.meta {
                (about)
                @if tail.left_out > 0 { span { "The first " (tail.left_out) " bytes are left out." } }
            }
        }
        @if tail.text.is_empty() { p.card.empty { "It is empty." } } @else { div.card { (output(&tail.text)) } }
    };
    Document::new(title, main)
}
