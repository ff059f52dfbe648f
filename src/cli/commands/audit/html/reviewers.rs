//! The measures of the reviewers.

use maud::{Markup, html};

use super::parts::{head, scrolling, section};
use crate::analysis::reviewers::Reviewer;
use crate::cli::commands::audit::reviewers::{HEAD, LEGEND, cells, signs};

pub fn reviewers(all: &[Reviewer]) -> Markup {
    let [_member, measures @ ..] = HEAD;
    let content = html! {
        (scrolling("Reviewers", None, html! {
            (head(&HEAD, &measures))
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
