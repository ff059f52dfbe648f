//! What a reviewer's pages have beyond those of the dashboard. `review.js` brings it to life.

use git_quorum_core::ledger::limits::TEXT_BYTES;
use git_quorum_panel::service::dashboard::change::Change;
use git_quorum_panel::service::dashboard::waiting::Waiting;
use git_quorum_team::changes::discussion::remark_list::MOST_REMARKS;
use git_quorum_team::{Bypass, Session};
use maud::{Html, html};
use serde_json::json;

use crate::cli::web::desk::Desk;
use crate::cli::web::frame::Place;
use crate::cli::web::parts::notice;

const KEYS: [(&str, &str); 16] = [
    ("j  k", "Next or previous line, or change in the list"),
    ("J  K", "Extend the selection"),
    ("n  p", "Next or previous file"),
    ("c", "Remark on the selected lines, or edit your remark"),
    ("t  T", "Next or previous signed remark"),
    ("e  d", "Reply to that remark, or mark it as done"),
    (
        "Esc",
        "Leave a text. It is saved as you type, and deleted if empty",
    ),
    ("v", "Mark the file as read, and go on"),
    ("f", "Fold or unfold the file"),
    ("b  w", "Side by side, hide white space"),
    ("m", "Write the summary"),
    ("a  r  o", "Approve, reject, or only comment"),
    ("x", "Close the change, because it is not wanted"),
    ("]", "Next change"),
    ("s", "Confirm in the terminal"),
    ("?", "These keys"),
];

/// The bar of a change's page. It is outside of what updates replace, so it keeps its version.
pub(crate) fn change_bar(
    session: &Session,
    change: &Change,
    desk: &Desk,
    place: &Place<'_>,
) -> Html {
    let view = &change.progress.view;
    let mut lineage = change.lineage.clone();
    let edits = desk
        .draft(session, view.change_id)
        .into_iter()
        .flat_map(|draft| draft.edits);
    lineage.extend(edits.map(|edit| edit.change));
    lineage.sort_unstable();
    lineage.dedup();
    let start = json!({
        "change": view.change_id,
        "version": view.id,
        "edits": desk.edits_for(&lineage),
        "lineage": lineage,
        "decisions": Vec::from_iter(change.decisions.iter().map(|decision| decision.id)),
        "limits": {"bytes": TEXT_BYTES, "remarks": MOST_REMARKS},
        "read": desk.read_files(),
    });
    let fields = html! {
        textarea #summary rows="1" autocomplete="off" placeholder="Summary for the author" aria-label="Summary" {}
        div.verdicts role="group" aria-label="Verdict" {
            button.good type="button" data-verdict="approve" aria-pressed="false" { "Approve" }
            button.bad type="button" data-verdict="reject" aria-pressed="false" title="Ask the author for a revision" { "Reject" }
            @if change.may_close {
                button.bad type="button" data-verdict="close" aria-pressed="false" title="The change is not wanted" { "Close" }
            }
            button.busy type="button" data-verdict="comment" aria-pressed="false" { "Comment" }
        }
    };
    bar(&start, &fields, desk, place)
}

/// The bar of the list.
pub(crate) fn list_bar(desk: &Desk, place: &Place<'_>) -> Html {
    bar(&json!({}), &html! {}, desk, place)
}

fn bar(start: &serde_json::Value, fields: &Html, desk: &Desk, place: &Place<'_>) -> Html {
    html! {
        footer #desk data-start=(start) data-address=(place.links.desk()) data-stays[desk.stays_open]
            data-owner={ (place.links.key()) "/" (desk.member) } {
            div #outcome role="status" hidden {}
            p #refusal.refusal role="alert" hidden {}
            div.bar {
                span #progress {}
                (fields)
                @if desk.stays_open { button #notify type="button" hidden { "Notify me" } }
                a #next hidden { "Next change" }
                button #sign type="button" disabled { "Confirm in terminal" }
                button #help type="button" aria-label="Keys" title="Keys" { "?" }
            }
        }
        dialog #keys {
            h2 { "Keys" }
            dl.facts { @for (keys, meaning) in KEYS { dt { kbd { (keys) } } dd { (meaning) } } }
            p.more { "Click a line to write a remark, and drag over line numbers for a range." }
        }
    }
}

/// What the script must know after each update. `shown` is the change of the page.
pub(crate) fn live_state(
    session: &Session,
    waiting: &Waiting,
    shown: Option<&Change>,
    place: &Place<'_>,
    desk: &Desk,
) -> Html {
    let changes = Vec::from_iter(waiting.changes.iter().map(|it| {
        let id = it.view.change_id;
        json!({"id": id, "title": it.view.title, "address": place.links.change(id)})
    }));
    let revision = shown.and_then(|change| change.progress.view.status.replaced_by);
    let state = json!({
        "waiting": changes,
        "bypasses": Vec::from_iter(waiting.bypasses.iter().map(Bypass::sentence)),
        "finished": desk.finished_drafts(session),
        "takes_verdict": shown.is_some_and(|change| change.takes_verdict),
        "revision": revision.map(|id| place.links.change(id)),
    });
    html! { div #state hidden data-state=(state) {} }
}

pub(crate) fn bypasses(waiting: &Waiting) -> Html {
    html! {
        @for it in &waiting.bypasses {
            (notice(&format!("{}\n{}", it.sentence(), it.ways_out())))
        }
    }
}
