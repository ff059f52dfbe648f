//! The list of ledgers.

use maud::html;

use super::board::headline;
use crate::cli::dashboard::frame::Document;
use crate::cli::dashboard::parts::{Tone, line};
use crate::cli::dashboard::route::Links;
use crate::cli::dashboard::source::Source;

pub fn index(base: &str, sources: &[Source]) -> Document {
    let mut rows = Vec::new();
    for source in sources {
        let (tone, words) = match source.read(|reader| reader.board()) {
            Ok(board) => (Tone::Good, headline(&board)),
            Err(error) => (Tone::Bad, error.message),
        };
        rows.push(html! {
            li.row.brief id={ "ledger-" (source.key()) } {
                (tone.icon())
                a.title href=(Links::new(base, &source.key()).board()) { (line(&source.name)) }
                p.meta { (line(&words)) }
            }
        });
    }
    let main = html! {
        header.heading { h1 { "Repositories" } }
        @if rows.is_empty() {
            p.card.empty { "No repository is served." }
        } @else {
            ul.card.rows { @for row in rows { (row) } }
        }
    };
    Document::new("Repositories", main)
}
