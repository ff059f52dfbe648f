//! The matrix of approvals, with a row for each approver and a column for each author.

use std::collections::{BTreeMap, BTreeSet};

use maud::{Markup, html};

use super::parts::{said, scrolling, section};
use crate::client::evidence::register::table::ApprovalCount;

/// Who approved whose proposals, and how often without a word.
pub fn approvals(pairs: &[ApprovalCount]) -> Markup {
    let approvers: BTreeSet<_> = pairs.iter().map(|pair| &pair.approver).collect();
    let authors: BTreeSet<_> = pairs.iter().map(|pair| &pair.author).collect();
    let pairs: BTreeMap<_, _> = pairs
        .iter()
        .map(|pair| ((&pair.approver, &pair.author), pair))
        .collect();
    let content = html! {
        @if pairs.is_empty() {
            p { "Nobody approved anything." }
        } @else {
            p {
                "The numbers count approved proposals. The darker a cell, the more of these "
                "approvals came without a text and without evidence."
            }
            (scrolling("Who approved whom", Some("matrix"), html! {
                thead { tr {
                    th scope="col" { "Approver" }
                    @for author in &authors { th scope="col" { "by " (said(author)) } }
                } }
                tbody {
                    @for approver in &approvers {
                        tr {
                            th scope="row" { (said(approver)) }
                            @for author in &authors {
                                (cell(pairs.get(&(*approver, *author)).copied()))
                            }
                        }
                    }
                }
            }))
        }
    };
    section("approvals", "Who approved whom", content)
}

fn cell(pair: Option<&ApprovalCount>) -> Markup {
    let Some(pair) = pair else {
        return html! { td {} };
    };
    if pair.approver == pair.author {
        return html! { td class="own" { (pair.approved) " own" } };
    }
    // From 1 for a few silent approvals to 4 for all of them.
    let quarters = pair.silent * 4 / pair.approved.max(1);
    let shade = (pair.silent > 0).then(|| format!("s{}", quarters.max(1)));
    html! {
        td class=[shade] {
            b { (pair.approved) }
            @if pair.silent == pair.approved { " " small { "all silent" } }
            @else if pair.silent > 0 { " " small { (pair.silent) " silent" } }
        }
    }
}
