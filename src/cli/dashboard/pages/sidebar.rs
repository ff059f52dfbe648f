//! The column beside the changes: the protected refs, the reviewers and the mirror.

use maud::{Markup, html};

use crate::cli::dashboard::frame::Place;
use crate::cli::dashboard::parts::{counted, line};
use crate::client::dashboard::board::Board;
use crate::wording::with_commas;

pub fn sidebar(board: &Board, _place: &Place<'_>) -> Markup {
    html! {
        aside {
            section #ledger {
                h2 { "Ledger" }
                dl.facts {
                    @for (name, value) in &board.refs.shown {
                        dt { (line(name.as_str().trim_start_matches("refs/heads/"))) }
                        dd { code { (value.short()) } }
                    }
                    dt { "Voters" } dd { (with_commas(&board.voters)) }
                    dt { "Quorum" } dd { (board.threshold.q) " of " (board.threshold.n) }
                    @if board.questions > 0 {
                        dt { "Open" } dd { (counted(board.questions, "question")) }
                    }
                    dt { "Id" } dd { code { (board.ledger.short()) } }
                }
            }
        }
    }
}
