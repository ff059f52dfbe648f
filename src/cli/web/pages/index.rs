//! The list of ledgers.

use git_quorum_repository::wording::counted;
use maud::html;

use super::board::headline;
use super::needs::count;
use crate::cli::web::frame::Document;
use crate::cli::web::parts::{Tone, line};
use crate::cli::web::route::Links;
use crate::cli::web::source::Source;

pub(crate) fn index(base: &str, sources: &[Source]) -> Document {
    let (mut rows, mut needs) = (Vec::new(), 0);
    for source in sources {
        let (tone, words) = match source.read(|reader| reader.board(None)) {
            Ok(board) => {
                let (own, changes) = (count(&board), &board.changes);
                needs += own;
                let open = counted(changes.shown.len() + changes.more, "change");
                let tone = if own == 0 {
                    Tone::Good
                } else {
                    Tone::Attention
                };
                (tone, format!("{} · {open} on the way", headline(own)))
            }
            Err(error) => {
                needs += 1;
                (Tone::Bad, error.message)
            }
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
        header.heading { h1 { (headline(needs)) } }
        h2 { "Repositories" }
        @if rows.is_empty() {
            p.card.empty { "No repository is served." }
        } @else {
            ul.card.rows { @for row in rows { (row) } }
        }
    };
    Document {
        needs,
        ..Document::new("Repositories", main)
    }
}
