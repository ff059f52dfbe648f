//! The notices that tell the owner of each design decision that an agent has replaced or withdrawn.

use std::cmp::Reverse;

use git_quorum_core::consensus::Tally;

use git_quorum_team::changes::attention::{Need, NeedKind};
use git_quorum_team::design::{
    Design, DesignDecision, DesignText, is_approved_by_owner, is_design_decision, is_repeal,
};
use git_quorum_team::excerpt::clipped;
use git_quorum_team::hints;

/// How many bytes of the new design decision a notice has.
const TEXT_BYTES: usize = 1_000;

/// Returns a notice for each decided replacement or repeal that no owner has approved, the latest
/// first.
pub(crate) fn replacement_notices(tally: &Tally) -> Vec<Need> {
    let design = Design::of(tally);
    let mut notices = Vec::from_iter(design.all().iter().filter_map(|old| notice(tally, old)));
    notices.sort_by_key(|it| Reverse(it.change_id.and_then(|id| tally.dag().find(id))));
    notices
}

fn notice(tally: &Tally, old: &DesignDecision<'_>) -> Option<Need> {
    if !tally.is_decided(old.id()) {
        return None;
    }
    let id = tally.superseding_answer(old.id())?;
    if !is_design_decision(tally, id) || is_approved_by_owner(tally, id) {
        return None;
    }
    let new = tally.proposal(id)?;
    let text = DesignText::of(tally.content(new).as_answer()?)?;
    let author = match text.branch {
        Some(branch) => format!("branch {branch}"),
        None => new.author.to_string(),
    };
    let verb = if is_repeal(tally, id) {
        "withdrawn"
    } else {
        "replaced"
    };
    let words = format!(
        "{author} has {verb} it\nbefore: {}\nnow: {}",
        old.answer.title,
        clipped(text.text.to_owned(), TEXT_BYTES)
    );
    let steps = vec![hints::show(id)];
    Some(Need {
        change_id: Some(id),
        ..Need::of(NeedKind::Replaced, old.topic().as_str(), &words, steps)
    })
}
