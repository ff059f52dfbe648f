//! The pages for requests that have no answer.

use git_quorum_team::Error;
use maud::html;

use crate::cli::error_hints;
use crate::cli::web::frame::Document;
use crate::cli::web::parts::{hint, prose};

pub(crate) fn not_found() -> Document {
    let title = "There is no such page";
    Document::new(title, html! { h1 { (title) } })
}

pub(crate) fn failure(error: &Error) -> Document {
    let title = "This page cannot be shown";
    let main = html! {
        h1 { (title) }
        div.card.padded { (prose(&error.message)) (hint(&error_hints::after(error))) }
    };
    Document::new(title, main)
}
