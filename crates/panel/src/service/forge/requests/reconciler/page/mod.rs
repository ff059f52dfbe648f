//! What the panel writes on the page of a request (`ledger-spec/request-page.md`, "Posts").

mod answers;
mod calls;
mod context;
mod hand_over;
pub(crate) mod layout;
pub(crate) mod markdown;
mod next_step;
mod problems;
mod record;
mod summary;
mod threads;

use super::machines::speaker;
use super::plan::{Action, Planning};
use crate::service::state::request::HeadState;
use context::Page;

/// Plans the posts on all requests. Their states must be known.
pub(super) fn advance_all(planning: &mut Planning<'_>) {
    let input = planning.input;
    let open = planning.plan.open.clone();
    for (&number, seen) in &input.view.requests {
        let Some(conversation) = &seen.conversation else {
            continue;
        };
        if !input.is_for_branch(seen) && input.protects(&seen.request.target) {
            continue;
        }
        let request = open.iter().find(|it| it.number == number);
        let version = planning.versions.remove(&number);
        let is_unsettled = match request.map(|it| &it.state) {
            Some(HeadState::Unknown) => true,
            // A proposal or the act of a maintainer is about to be signed.
            Some(HeadState::Deciding) => version.is_none(),
            Some(_) => false,
            None => seen.is_open() && input.is_for_branch(seen),
        };
        if is_unsettled {
            continue;
        }
        let page = Page::new(planning, seen, conversation, request, version.as_ref());
        if !input.is_for_branch(seen) && !page.has_own_summary() {
            continue;
        }
        let is_final = page
            .end()
            .is_some_and(|it| conversation.markers.contains(&it));
        let mut writes = Vec::from_iter(answers::advance(planning, &page));
        let mut is_post_due = !writes.is_empty();
        let has_summary = conversation.summary.is_some()
            || (request.is_some() && conversation.any_summary().is_some());
        if (has_summary && !is_final) || page.has_result() {
            let text = summary::text_of(&page);
            is_post_due |= hand_over::lacks_summary(&page, &text);
            writes.extend(hand_over::summary_write(&page, text));
            writes.extend(threads::writes(&page));
            writes.extend(calls::write(&page));
        }
        if is_post_due {
            let has_time_left = speaker::note_behind(planning, seen.head);
            if has_time_left {
                planning.plan.awaited_posts.insert(number);
            }
        }
        if !writes.is_empty() {
            planning.plan.requests.insert(number);
        }
        let actions = writes.into_iter().map(|it| Action::Write(number, it));
        planning.plan.actions.extend(actions);
    }
}
