//! The tips that voters sign (`ledger-spec/pull-requests.md`, "Tips and the commit status").

use git_quorum_core::consensus::Signed;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Head, Tip};

use super::input::Input;
use super::plan::Planning;
use crate::service::forge::requests::view::Intent;

/// Has the voters sign the value of the branch, unless it is seen.
pub(super) fn sign_value(planning: &mut Planning<'_>) {
    let input = planning.input;
    if input.tally.is_seen(input.period, input.value) {
        return;
    }
    let charter = input.tally.charter_in_force();
    let tips = input.tally.tips_at(input.period, input.value);
    for voter in input.voters {
        if !tips
            .iter()
            .any(|it| it.member == voter && it.charter == charter)
        {
            planning.sign(voter, tip(input, None));
        }
    }
}

/// Returns the good tips for a proposal with this head.
pub(super) fn good_for<'a>(input: &Input<'a>, id: EntryId, head: &Head) -> Vec<Signed<'a, Tip>> {
    let tally = input.tally;
    let objections = tally.owners_objections(id);
    let mut good = tally.tips_for(id);
    good.retain(|tip| {
        tip.charter == tally.charter_in_force()
            && tip.statement.head.as_ref() == Some(head)
            && input.history.position(tip.statement.commit).is_some()
            && objections
                .iter()
                .all(|it| tally.knows_answer(tip.place, id, *it))
    });
    good
}

/// Has each voter sign a good tip for a ready proposal.
pub(super) fn sign_for(planning: &mut Planning<'_>, id: EntryId, head: &Head) {
    let input = planning.input;
    let good = good_for(input, id, head);
    let intent = Intent::Tip {
        proposal: id,
        head: head.commit,
        objections: input.tally.owners_objections(id).len(),
    };
    for voter in input.voters {
        if good.iter().all(|tip| tip.member != voter) && planning.is_prepared(intent) {
            planning.sign(voter, tip(input, Some((id, head))));
        }
    }
}

fn tip(input: &Input<'_>, cleared: Option<(EntryId, &Head)>) -> Tip {
    Tip {
        commit: input.value,
        head: cleared.map(|(_, head)| head.clone()),
        proposal: cleared.map(|(id, _)| id),
        name: input.period.name.clone(),
    }
}
