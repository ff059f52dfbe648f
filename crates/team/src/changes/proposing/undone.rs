//! Notices that a change has landed, and that its branch has lost it again.

use git_quorum_repository::quote::{self, shell_word};
use git_quorum_repository::repo::Carried;
use git_quorum_repository::store::has_effect;

use crate::changes::signing::draft::expected_value;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::workspace::rewrites::is_rewritten_since;
use crate::{Code, Error, Result, Writer};

/// Fails if somebody has reverted a decided change exactly, or has dropped it by a rewrite. Later
/// edits of its lines are neither. Passes if commits are missing.
pub(super) fn check_not_undone(writer: &Writer, view: &ProposalView) -> Result<()> {
    let session = writer.session();
    let objects = session.loaded.objects();
    let (Some(change), Some(decided)) = (
        session.loaded.tally.ref_change(view.change_id),
        session.decided_value(view.id),
    ) else {
        return Ok(());
    };
    let (_, value) = expected_value(writer, &change.name)?;
    let (Some(from), Some(to), Some(value)) = (change.from, change.to, value) else {
        return Ok(());
    };
    for commit in [from, to, decided, value] {
        if !objects.contains(commit)? {
            return Ok(());
        }
    }
    if value == decided || has_effect(objects, value, Carried { from, to })? {
        return Ok(());
    }
    let is_in_history = objects.is_ancestor(decided, value)?;
    let fate = if !is_in_history && is_rewritten_since(&session.loaded.tally, view.id) {
        "a rewrite has dropped it"
    } else if is_in_history && has_effect(objects, value, Carried { from: to, to: from })? {
        "it was reverted"
    } else {
        return Ok(());
    };
    let message = format!(
        "{} has landed on {}, but {fate} since. Nothing was proposed.",
        view.change_id.short(),
        quote::line(change.name.short())
    );
    let mut advice = format!(
        "to bring it back: git switch -c NAME {value} && git cherry-pick --no-merges {from}..{to} \
         && git quorum propose"
    );
    if session.protects_several_branches()? {
        advice += &format!(" --onto {}", shell_word(change.name.short()));
    }
    Err(Error::new(Code::NothingToPropose, message).hint(advice))
}
