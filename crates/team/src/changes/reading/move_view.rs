//! The view of a move that nobody proposed, for a member who is asked to accept it.

use git_quorum_core::charter::RefName;
use git_quorum_repository::repo::Ancestry;
use git_quorum_repository::repo::objects::patch::Span;

use super::change_view::{Extent, PatchView, ReviewMaterial};
use super::commit_messages::commit_messages;
use super::earlier_changes::rejected_changes;
use super::facts::Facts;
use crate::changes::discussion::earlier_rejections::rejections_of_move;
use crate::session::Session;
use crate::{Bounded, Result};

/// Returns what the reviewers of a proposal would get, if it made the same move.
pub(crate) fn move_view(
    session: &Session,
    name: &RefName,
    span: Span,
    extent: Extent,
) -> ReviewMaterial {
    let mut material = ReviewMaterial::default();
    if let Err(error) = read_move(session, name, span, extent, &mut material) {
        material.unreadable = Some(error.message);
    }
    material
}

fn read_move(
    session: &Session,
    name: &RefName,
    span: Span,
    extent: Extent,
    material: &mut ReviewMaterial,
) -> Result<()> {
    let Some(to) = span.to else {
        return Ok(());
    };
    let objects = session.loaded.objects();
    // The lines matter most, so no limit of another part may keep them from the reader.
    let patch = session.repo.readable_patch(span.from, span.to)?;
    material.patch = Some(PatchView::of(&patch, None, extent)?);
    material.facts = Facts::of_files(session, span);
    material.warnings = material.facts.unchecked.sentences().to_vec();
    material.commits = commit_messages(objects, span.from, to, extent.commits())?;
    let (commits, _) = Ancestry::new(objects).latest_new(to, span.from, usize::MAX)?;
    let rejections = rejections_of_move(&session.loaded, name, span, &commits)?;
    let rejected = rejected_changes(&session.loaded.tally, &rejections, None);
    material.earlier = Bounded::first(rejected, usize::MAX);
    material.history_only = objects.history_only(&commits, span, extent.history())?;
    Ok(())
}
