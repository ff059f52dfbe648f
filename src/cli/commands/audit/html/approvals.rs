//! The matrix of approvals. Rows and columns have the same order, so that two members who approve
//! each other's proposals stand out on both sides of the diagonal.

use std::collections::{BTreeMap, BTreeSet};

use maud::{Markup, html};

use super::parts::{scrolling, section};
use crate::client::evidence::audit::report::ApprovalPair;

/// Who approved whose proposals, and how often without a word.
pub fn approvals(pairs: &[ApprovalPair]) -> Markup {
    let members: BTreeSet<_> = pairs
        .iter()
        .flat_map(|pair| [&pair.approver, &pair.author])
        .collect();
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
                    @for author in &members { th scope="col" { "by " (author) } }
                } }
                tbody {
                    @for approver in &members {
                        tr {
                            th scope="row" { (approver) }
                            @for author in &members {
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

fn cell(pair: Option<&ApprovalPair>) -> Markup {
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
