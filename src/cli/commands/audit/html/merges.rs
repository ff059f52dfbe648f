//! The merges and gaps of branches in pull-request mode.

use maud::{Markup, html};

use super::parts::{Index, head, said, scrolling, section};
use crate::cli::texts;
use crate::client::evidence::merges::branch::BranchView;
use crate::client::evidence::merges::commits::{GapView, MergeView, RequestFact};

/// The section about all periods. Empty if no forge has merged a branch.
pub fn merges(branches: &[BranchView], index: &Index<'_>) -> Markup {
    if branches.is_empty() {
        return html! {};
    }
    let content = html! { @for found in branches { (branch(found, index)) } };
    section("merges", "Pull requests", content)
}

/// Names a request. Its number is a link if the ledger has a plain web address.
pub fn request(request: &RequestFact) -> Markup {
    html! {
        @match &request.url {
            Some(url) => a href=(url) rel="noreferrer" { "#" (request.number) },
            None => { "#" (request.number) },
        }
        " by " (said(&request.author))
    }
}

fn branch(branch: &BranchView, index: &Index<'_>) -> Markup {
    let mut gaps = Vec::from_iter(&branch.open_gaps.shown);
    gaps.extend(&branch.acknowledged_gaps.shown);
    html! {
        h3 { (said(branch.name.short())) @if branch.has_ended { ", in an earlier period" } }
        p { (texts::merges::summary(branch)) "." }
        ul {
            @for line in texts::merges::details(branch) { li { bdi { (line) } } }
            @for line in texts::merges::exceptions(branch) { li class="bad" { bdi { (line) } } }
        }
        @if !gaps.is_empty() {
            (scrolling("Gaps", None, html! {
                (head(&["Gap", "State", "Cause", "Request", "Details"], &[]))
                tbody { @for found in gaps { (gap(found)) } }
            }))
        }
        @if !branch.merges.shown.is_empty() {
            (scrolling("Merges", None, html! {
                (head(&["Merge", "Request", "Title", "Reviewers", "Result", "Clearance"], &[]))
                tbody { @for found in &branch.merges.shown { (merge(found, index)) } }
            }))
        }
    }
}

fn gap(gap: &GapView) -> Markup {
    html! {
        tr {
            th scope="row" { code { (gap.commit.short()) } }
            td { @if gap.acknowledged.is_some() { "acknowledged" } @else { b class="bad" { "open" } } }
            td { (texts::merges::cause(gap.cause, 1)) }
            td { @if let Some(found) = &gap.request { (request(found)) } }
            td { ul { @for line in texts::merges::gap_details(gap) { li { bdi { (line) } } } } }
        }
    }
}

fn merge(merge: &MergeView, index: &Index<'_>) -> Markup {
    html! {
        tr {
            th scope="row" { code { (merge.commit.short()) } }
            td { @if let Some(found) = &merge.request { (request(found)) } }
            td { @if let Some(title) = &merge.title { (said(title)) } }
            td { (texts::merges::merge_reviewers(merge)) }
            td { (texts::merges::merge_result(merge)) }
            td { (index.decision(merge.proposal)) }
        }
    }
}
