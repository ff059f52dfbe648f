//! Text and links within a line.

use std::collections::HashMap;

use git_quorum_core::id::EntryId;
use git_quorum_repository::quote;
use maud::{Html, html};

use crate::cli::report::document::{Cell, Link};

/// The numbers of the decisions that the page lists.
pub(crate) type Anchors = HashMap<EntryId, usize>;

/// Shows untrusted text in one line. It cannot change the writing direction of the text beside it.
pub(crate) fn said(text: &str) -> Html {
    html! { bdi { (quote::line(text)) } }
}

pub(crate) fn cell(cell: &Cell, anchors: &Anchors) -> Html {
    let address = match &cell.link {
        Some(Link::Web(url)) => Some(url.clone()),
        Some(Link::Decision(id)) => anchors.get(id).map(|number| format!("#d{number}")),
        None => None,
    };
    match address {
        Some(address) => html! { a href=(address) { (said(&cell.text)) } },
        None => said(&cell.text),
    }
}
