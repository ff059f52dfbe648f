//! A prompt, an answer or a log.

use maud::html;

use crate::cli::dashboard::frame::{Document, Place};
use crate::cli::dashboard::parts::{line, output};
use crate::client::Result;
use crate::client::dashboard::Reader;
use crate::client::dashboard::transcript::Kind;

pub fn transcript(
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
    let main = html! {
        header.heading {
            h1 { (title) }
            p.meta {
                a href=(place.links.change(view.change_id)) { (line(&view.title)) }
                @if tail.left_out > 0 { span { "the first " (tail.left_out) " bytes are left out" } }
            }
        }
        div.card { (output(&tail.text)) }
    };
    Ok(Document::new(title, main))
}
