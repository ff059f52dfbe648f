//! The measures of the reviewers.

use maud::{Markup, html};

use super::parts::{scrolling, section};
use crate::analysis::reviewers::Reviewer;
use crate::cli::commands::audit::reviewers::{HEAD, LEGEND, cells, signs};

pub fn reviewers(all: &[Reviewer]) -> Markup {
    let [first, others @ ..] = HEAD;
    let content = html! {
        (scrolling("Reviewers", None, html! {
            thead { tr {
                th scope="col" { (first) }
                @for name in others { th scope="col" class="number" { (name) } }
            } }
            tbody { @for reviewer in all { (row(reviewer)) } }
        }))
        @for sign in all.iter().flat_map(signs) { p class="marked" { (sign) } }
        p { (LEGEND) }
    };
    section("reviewers", "Reviewers", content)
}

fn row(reviewer: &Reviewer) -> Markup {
    let [member, measures @ ..] = cells(reviewer);
    html! {
        tr class=[(!reviewer.signs.is_empty()).then_some("marked")] {
            th scope="row" { (member) }
            @for measure in measures { td class="number" { (measure) } }
        }
    }
}
