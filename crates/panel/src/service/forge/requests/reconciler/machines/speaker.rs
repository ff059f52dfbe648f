//! Leaves proposals and posts to one machine, and replaces it if it falls behind (section 5).

use git_quorum_core::id::Oid;
use git_quorum_forge::Status;
use git_quorum_team::changes::messages::notice_format::Notice;

use super::waiting;
use crate::service::forge::requests::reconciler::input::Input;
use crate::service::forge::requests::reconciler::plan::{Action, PageWrite, Planning};
use crate::service::forge::requests::waits::Awaited;
use crate::service::state::request::HeadState;

/// After how many waits a panel acts in the speaker's place. A new speaker gets its chance first.
const WAITS_BEFORE_ACTING: u32 = 2;

/// An absent speaker gets the wait divided by this, because it may just be coming back.
const ABSENT_DIVISOR: u32 = 10;

/// Returns whether this panel is the speaker. Without the lanes, it could not know that its term
/// has ended.
pub(crate) fn speaks(input: &Input<'_>) -> bool {
    input
        .attendance
        .speaker()
        .is_none_or(|it| it.witness == input.proposer && input.has_lanes)
}

/// Notes that a head needs a proposal or a request. Returns whether this panel makes it.
pub(crate) fn claim(planning: &mut Planning<'_>, head: Oid) -> bool {
    note_behind(planning, head);
    claim_act(planning, head)
}

/// Takes the actions out of the plan that this panel leaves to the speaker.
pub(crate) fn keep_own_actions(planning: &mut Planning<'_>) {
    let input = planning.input;
    for action in std::mem::take(&mut planning.plan.actions) {
        let is_own = match &action {
            Action::Open(head, _) => claim(planning, *head),
            Action::Merge { head, .. } | Action::Update(_, head) => claim_act(planning, *head),
            Action::Close(number) => match input.view.requests.get(number) {
                Some(seen) => claim_act(planning, seen.head),
                None => false,
            },
            _ if speaks(input) => true,
            Action::SetStatus(head, status) => {
                watch_status(planning, *head, status);
                false
            }
            // These keep the posts of an earlier term current.
            Action::Write(_, PageWrite::Edit(..) | PageWrite::Resolve { .. }) => input.has_lanes,
            _ => false,
        };
        if is_own {
            planning.plan.actions.push(action);
        }
    }
}

fn watch_status(planning: &mut Planning<'_>, head: Oid, wanted: &Status) {
    let shown = planning
        .input
        .view
        .ci
        .get(&head)
        .and_then(|it| it.status.as_ref());
    if shown.is_some_and(|it| it.state == wanted.state)
        || planning.state_of(head) == Some(&HeadState::Unknown)
    {
        return;
    }
    let has_time_left = note_behind(planning, head);
    if has_time_left {
        planning.plan.awaited_ci.insert(head);
    }
}

/// Notes that a head needs an act that the forge may refuse. Returns whether this panel tries it.
fn claim_act(planning: &mut Planning<'_>, head: Oid) -> bool {
    let input = planning.input;
    let Some(speaker) = input.attendance.speaker() else {
        return true;
    };
    let term = input.attendance.term();
    let limit = input
        .settings
        .wait_for_machine()
        .saturating_mul(WAITS_BEFORE_ACTING);
    let has_time_left = planning.keep_waiting(Awaited::Act { head, term }, limit);
    if waiting::is_absent(input, speaker) {
        note_behind(planning, head);
    } else if has_time_left {
        waiting::expect_sign_of_life(planning, speaker);
    }
    speaks(input) || (input.has_lanes && !has_time_left)
}

/// Counts the time against another machine that speaks. Returns whether it has time left.
pub(crate) fn note_behind(planning: &mut Planning<'_>, head: Oid) -> bool {
    let input = planning.input;
    let Some(speaker) = input
        .attendance
        .speaker()
        .filter(|it| it.witness != input.proposer)
    else {
        return false;
    };
    let term = input.attendance.term();
    let wait = input.settings.wait_for_machine();
    let is_absent = waiting::is_absent(input, speaker);
    let limit = if is_absent {
        wait / ABSENT_DIVISOR
    } else {
        wait
    };
    let has_time_left = planning.keep_waiting(Awaited::Speaker { head, term }, limit);
    if has_time_left {
        // The next speaker may be down too. One wait finds that out for all of them.
        for machine in input.machines() {
            waiting::expect_sign_of_life(planning, machine);
        }
    } else if is_absent || !has_ended_last_term(input, head) {
        planning.wants_new_speaker = true;
    }
    has_time_left
}

/// Returns whether a head has outlasted this speaker's previous term. No speaker can help it then.
fn has_ended_last_term(input: &Input<'_>, head: Oid) -> bool {
    let previous = input
        .attendance
        .term()
        .checked_sub(input.machines().len() as u32);
    previous.is_some_and(|term| {
        input.waits.spent_on(&Awaited::Speaker { head, term }) >= input.settings.wait_for_machine()
    })
}

/// Asks for the next term whose speaker is not absent, if the present one has used up its time.
pub(crate) fn ask_for_term(planning: &mut Planning<'_>) {
    let input = planning.input;
    let attendance = input.attendance;
    let term = attendance.term();
    if !planning.wants_new_speaker || attendance.term_asked_by(input.proposer) > term {
        return;
    }
    let is_present = |term: &u32| {
        attendance
            .speaker_in(*term)
            .is_some_and(|it| !waiting::is_absent(input, it))
    };
    if let Some(next) = (term..u32::MAX)
        .skip(1)
        .take(input.machines().len())
        .find(is_present)
    {
        let notice = Notice::AsksForTerm(next).on(input.tally.charter_in_force());
        planning.sign(input.proposer, notice);
    }
}
