//! The notices that tell the owner of each design decision that an agent has replaced.

use super::need::{Need, NeedKind};
use crate::client::NextStep;
use crate::client::design::{Design, is_approved_by_owner};
use crate::client::excerpt::clipped;
use crate::consensus::Tally;

/// How many bytes of the new design decision a notice has.
const TEXT_BYTES: usize = 1_000;

/// Returns a notice for each decided replacement that no owner has approved, the latest first.
pub(crate) fn replacement_notices(tally: &Tally) -> Vec<Need> {
    let design = Design::of(tally);
    let mut notices = Vec::new();
    for new in design.all().iter().rev() {
        let id = new.id();
        let (Some(old), Some(text)) = (new.replaces(), new.design_text()) else {
            continue;
        };
        if !tally.is_decided(id) || is_approved_by_owner(tally, id) {
            continue;
        }
        let author = match text.branch {
            Some(branch) => format!("branch {branch}"),
            None => new.proposal.author.to_string(),
        };
        let words = format!(
            "{author} has replaced it\nbefore: {}\nnow: {}",
            tally.content_of(old).map_or("", |it| it.title()),
            clipped(text.text.to_owned(), TEXT_BYTES)
        );
        let steps = vec![NextStep::Show(id)];
        notices.push(Need {
            change_id: Some(id),
            ..Need::of(NeedKind::Replaced, new.topic().as_str(), &words, steps)
        });
    }
    notices
}
