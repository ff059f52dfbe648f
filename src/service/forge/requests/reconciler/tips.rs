//! The tips that voters sign (`ledger-spec/pull-requests.md`, "Tips and the commit status").

use super::plan::Planning;
use super::scene::Scene;
use crate::id::EntryId;
use crate::ledger::{Head, Tip};
use crate::service::forge::requests::sighting::Intent;

/// Has the voters sign the value of the branch, unless it is seen.
pub(super) fn sign_value(planning: &mut Planning<'_>) {
    let scene = planning.scene;
    if scene.tally.is_seen(scene.period, scene.value) {
        return;
    }
    let charter = scene.tally.charter_in_force();
    let tips = scene.tally.tips_at(scene.period, scene.value);
    for voter in scene.voters {
        if !tips
            .iter()
            .any(|it| it.member == voter && it.charter == charter)
        {
            planning.sign(voter, tip(scene, None));
        }
    }
}

/// Has each voter sign a good tip for a ready proposal. Returns whether a quorum has signed one.
pub(super) fn sign_for(planning: &mut Planning<'_>, id: EntryId, head: &Head) -> bool {
    let scene = planning.scene;
    let tally = scene.tally;
    let objections = tally.owners_objections(id);
    let mut good = tally.tips_for(id);
    good.retain(|tip| {
        tip.charter == tally.charter_in_force()
            && tip.statement.head.as_ref() == Some(head)
            && scene.history.position(tip.statement.commit).is_some()
            && objections
                .iter()
                .all(|it| tally.knows_answer(tip.place, id, *it))
    });
    let intent = Intent::Tip {
        proposal: id,
        head: head.commit,
        objections: objections.len(),
    };
    for voter in scene.voters {
        if good.iter().all(|tip| tip.member != voter) && planning.is_prepared(intent) {
            planning.sign(voter, tip(scene, Some((id, head))));
        }
    }
    tally.are_from_quorum(good)
}

fn tip(scene: &Scene<'_>, cleared: Option<(EntryId, &Head)>) -> Tip {
    Tip {
        commit: scene.value,
        head: cleared.map(|(_, head)| head.clone()),
        proposal: cleared.map(|(id, _)| id),
        name: scene.period.name.clone(),
    }
}
