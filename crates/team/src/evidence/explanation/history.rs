//! Tells what entered only the history from what an approval was for (`ledger-spec/view.md`).

use git_quorum_repository::repo::objects::patch::{HistoryLimits, Span};

use super::model::{Remark, Source};
use super::trace::Tracer;
use crate::Result;
use crate::changes::reading::history::named_files;

/// Names the files to which a commit adds lines that the result of its change lacks.
pub(super) fn remark_on_commit(tracer: &Tracer<'_>, source: &Source) -> Result<Option<Remark>> {
    let objects = tracer.session.loaded.objects();
    let (Some(commit), Some(change)) = (source.commit, proposed_change(tracer, source)?) else {
        return Ok(None);
    };
    // The merge or the cherry-pick of a tool is no commit of the author.
    if !objects.is_ancestor(commit, change.to.unwrap_or(commit))? {
        return Ok(None);
    }
    let history = objects.history_only(&[commit], change, HistoryLimits::SHORT)?;
    Ok(named_files(&history).map(Remark::AddsToHistoryOnly))
}

/// Says that a path which a commit has deleted was on neither side of its change.
pub(super) fn remark_on_path(
    tracer: &Tracer<'_>,
    source: &Source,
    path: &str,
) -> Result<Option<Remark>> {
    let objects = tracer.session.loaded.objects();
    let Some(change) = proposed_change(tracer, source)? else {
        return Ok(None);
    };
    for side in [change.from, change.to].into_iter().flatten() {
        if objects.entry_at(side, path.as_bytes())?.is_some() {
            return Ok(None);
        }
    }
    Ok(Some(Remark::PathInHistoryOnly))
}

/// Returns the first version of the approved change that brought a commit. `None` if its commits are
/// not here, and for a pull request, whose commits a forge makes.
fn proposed_change(tracer: &Tracer<'_>, source: &Source) -> Result<Option<Span>> {
    let Some(id) = source.change() else {
        return Ok(None);
    };
    let Some(tally) = tracer.ledger_with(id).map(|it| &it.loaded.tally) else {
        return Ok(None);
    };
    let Some(change) = tally.ref_change(tally.first_version(id)) else {
        return Ok(None);
    };
    if tally.is_for_forge(id) || change.is_batch() {
        return Ok(None);
    }
    for side in [change.from, change.to].into_iter().flatten() {
        if !tracer.session.loaded.objects().contains(side)? {
            return Ok(None);
        }
    }
    Ok(Some(Span {
        from: change.from,
        to: change.to,
    }))
}
