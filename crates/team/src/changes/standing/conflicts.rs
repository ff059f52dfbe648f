//! Which other change a change conflicts with, and where.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::RefProposal;
use git_quorum_core::lines::Merging;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::store::{ChangedPaths, FileConflict, Overlap, overlap};
use git_quorum_repository::wording::how_to_merge_lines;

use super::blocker::Blocker;
use super::lost_to::LostTo;
use super::proposal::ProposalView;
use super::turn::Duty;
use super::view::open_ids;
use crate::changes::refs::ref_standing::ref_standing;
use crate::changes::refs::renewable::{conflicts_since, next_move};
use crate::changes::versions::open::is_pending;
use crate::changes::versions::stacks::{is_below, waits_for_lower};
use crate::{Result, Session};

/// How many open changes, and how many places of one conflict, are named.
const NAMED: usize = 4;

/// How many decisions back a conflict is explained. Each costs a comparison of trees.
const DECISIONS_SEARCHED: usize = 256;

/// Returns a sentence for each open change that could not land together with this one.
pub(crate) fn conflicts_with_open_changes(
    session: &Session,
    new: &ProposalView,
) -> Result<Vec<String>> {
    if new.status.is_for_forge || !new.state.is_open() {
        return Ok(Vec::new());
    }
    let tally = &session.loaded.tally;
    let mut ids = open_ids(session)?;
    ids.retain(|id| !tally.is_decided(*id) && tally.parts(*id).is_empty());
    let mut sentences = Vec::new();
    for (id, at) in conflicts_with(session, new, &edits_of(session, ids), NAMED)? {
        sentences.push(format!(
            "It conflicts with the open change {}, in {}. When one of them lands, the other goes \
             back to its author.",
            describe_change(session, id),
            location(&at.path, at.line)
        ));
    }
    Ok(sentences)
}

/// Returns the changes that a member is to review although they conflict with an approved one,
/// each with that change. All ids are change ids.
pub(crate) fn reviews_behind_approved(
    session: &Session,
    member: &MemberName,
    open: &[ProposalView],
) -> Result<BTreeMap<EntryId, EntryId>> {
    use Blocker::{Batch, Checks, Queue, Votes};
    let is_approved = |view: &&ProposalView| {
        matches!(view.status.blocker(), Some(Batch | Checks | Queue | Votes))
            && view.parts.is_empty()
            && session.loaded.tally.is_reviewed(view.id)
    };
    let mut reviews = Vec::from_iter(open);
    reviews.retain(|view| {
        view.status.due_from(&Duty::Review).any(|it| it == member) && !is_approved(view)
    });
    let mut found = BTreeMap::new();
    if reviews.is_empty() {
        return Ok(found);
    }
    let approved = edits_of(session, open.iter().filter(is_approved).map(|it| it.id));
    for view in reviews {
        if let Some((ahead, _)) = conflicts_with(session, view, &approved, 1)?.pop() {
            found.insert(view.change_id, session.change_id(ahead));
        }
    }
    Ok(found)
}

/// Returns the approved change or batch that is being decided, if this change waits for its
/// renewal and conflicts with that one.
pub(super) fn conflict_ahead(session: &Session, view: &ProposalView) -> Option<EntryId> {
    if view.status.blocker() != Some(Blocker::Queue) {
        return None;
    }
    let tally = &session.loaded.tally;
    let slot = tally.slot_for_renewal(view.id)?;
    let ahead = tally
        .rivals(&slot)
        .map(|it| it.id)
        .filter(|id| is_pending(tally, *id) && tally.is_reviewed(*id) && !tally.has_failed(*id));
    // This only chooses words, so a ref that cannot be read shows no conflict.
    let mut found = conflicts_with(session, view, &edits_of(session, ahead), 1).ok()?;
    found.pop().map(|(id, _)| session.change_id(id))
}

/// Returns up to `most` of the `others` that could not land together with a change. Commits that
/// are not here show no conflict.
fn conflicts_with(
    session: &Session,
    new: &ProposalView,
    others: &[(EntryId, ChangedPaths)],
    most: usize,
) -> Result<Vec<(EntryId, Overlap)>> {
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    let (_, charter) = session.charter()?;
    let mut found = Vec::new();
    // A forge merges by lines whatever the charter says, and reports its own conflicts.
    if others.is_empty() || new.status.is_for_forge || !new.state.is_open() {
        return Ok(found);
    }
    // The edits of a stacked change cannot be compared with a ref that lacks its lower change.
    if waits_for_lower(tally, new.id) {
        return Ok(found);
    }
    let (Some(change), Some(ours)) = (tally.ref_change(new.id), paths_of(session, new.id)) else {
        return Ok(found);
    };
    let value = session.ref_value(change.name.as_str())?;
    let onto = next_move(tally, &change.name, value).and_then(|it| it.from);
    let (Some(onto), Some(_)) = (onto, change.to) else {
        return Ok(found);
    };
    for &(id, ref theirs) in others {
        if found.len() < most
            && session.change_id(id) != new.change_id
            && !waits_for_lower(tally, id)
            && tally
                .ref_change(id)
                .is_some_and(|it| it.name == change.name)
            && let Some(at) = overlap(objects, |it| charter.merging_of(it), onto, &ours, theirs)
            && !session
                .loaded
                .stacks([new.id, id].into_iter())
                .are_stacked(&new.id, &id)
        {
            found.push((id, at));
        }
    }
    Ok(found)
}

fn edits_of(
    session: &Session,
    ids: impl IntoIterator<Item = EntryId>,
) -> Vec<(EntryId, ChangedPaths)> {
    ids.into_iter()
        .filter_map(|id| Some((id, paths_of(session, id)?)))
        .collect()
}

/// Explains the conflict that keeps a change from being renewed. `None` if it has none, if the
/// change is very old, or if commits are not here.
pub(super) fn lost_to(session: &Session, view: &ProposalView) -> Option<LostTo> {
    if view.status.blocker() != Some(Blocker::Conflict) || view.status.is_for_forge {
        return None;
    }
    if builds_on_last_decision(session, view) {
        return None;
    }
    let tally = &session.loaded.tally;
    let change = tally.ref_change(view.change_id)?;
    let latest_first = tally.decisions_back(&view.subject)?.map(|it| it.id);
    // A stacked change starts from the decision that brings its lower change.
    let brings_lower = |id| {
        let mut parts = tally.parts_or_itself(id).into_iter();
        parts.any(|part| is_below(tally, part, view.change_id))
    };
    let since = Vec::from_iter(
        latest_first
            .take_while(|id| *id != change.base && !brings_lower(*id))
            .take(DECISIONS_SEARCHED),
    );
    if since.len() == DECISIONS_SEARCHED {
        return None;
    }
    let files = conflicts_since(session, view.id)?;
    let decision = first_conflicting_decision(session, since, change, &files)?;
    let mut parts = tally.parts_or_itself(decision);
    parts.retain(|id| touches(session, *id, &files));
    let overlapping = parts
        .iter()
        .find(|id| overlaps(session, view.change_id, **id));
    let other = *overlapping.or(parts.first())?;
    let standing = ref_standing(session, [decision]).ok()?;
    Some(LostTo {
        other: describe_change(session, other),
        has_landed: session.has_landed(decision, &standing),
        places: quote::first_few(files.iter().flat_map(locations), NAMED),
        cure: match overlapping {
            Some(_) => None,
            None => how_to_merge_lines(session.charter().ok()?.1),
        },
    })
}

/// Whether the author built on a change that was decided later. Then the proposal has the lines
/// of that change too, but there is nothing to resolve.
pub(super) fn builds_on_last_decision(session: &Session, view: &ProposalView) -> bool {
    let tally = &session.loaded.tally;
    if let Some(slot) = tally.next_slot(&view.subject)
        && let Some(proposed) = view.to
        && tally.lower_change(view.id).is_none()
    {
        // A cherry-pick has landed in place of the commit that the author built on.
        let versions = [slot.base, tally.first_version(slot.base)];
        let mut commits = versions.iter().filter_map(|id| tally.ref_change(*id)?.to);
        let objects = session.loaded.objects();
        // This only chooses the advice, which must not fail for missing commits.
        return commits.any(|it| objects.is_ancestor(it, proposed).unwrap_or(false));
    }
    false
}

/// Returns the first decision on which a change no longer fits. The latest candidate comes first.
fn first_conflicting_decision(
    session: &Session,
    mut candidates: Vec<EntryId>,
    change: &RefProposal,
    files: &[FileConflict],
) -> Option<EntryId> {
    candidates.retain(|id| touches(session, *id, files));
    let (last, earlier) = candidates.split_first()?;
    for id in earlier.iter().rev() {
        if let Ok(carrier) = session.carrier(*id)
            && carrier.conflicts(change).is_ok_and(|it| !it.is_empty())
        {
            return Some(*id);
        }
    }
    Some(*last)
}

fn touches(session: &Session, id: EntryId, files: &[FileConflict]) -> bool {
    paths_of(session, id).is_some_and(|paths| files.iter().any(|it| paths.meets_path(&it.path)))
}

/// Returns whether two changes would conflict even if all lines were merged.
fn overlaps(session: &Session, own: EntryId, other: EntryId) -> bool {
    let objects = session.loaded.objects();
    let start = session.loaded.tally.ref_change(own).and_then(|it| it.from);
    match (start, paths_of(session, own), paths_of(session, other)) {
        (Some(from), Some(ours), Some(theirs)) => {
            overlap(objects, |_| Some(Merging::EqualEdits), from, &ours, &theirs).is_some()
        }
        _ => true,
    }
}

/// `None` if the commits of the proposal are not here.
fn paths_of(session: &Session, id: EntryId) -> Option<ChangedPaths> {
    let change = session.loaded.tally.ref_change(id)?;
    ChangedPaths::between(session.loaded.objects(), change.from, change.to).ok()
}

fn describe_change(session: &Session, id: EntryId) -> String {
    let tally = &session.loaded.tally;
    let short = session.change_id(id).short();
    let Some(proposal) = tally.proposal(id) else {
        return short;
    };
    let title = Untrusted(tally.content(proposal).title()).quoted();
    format!("{short} {title} by {}", proposal.author)
}

fn locations(file: &FileConflict) -> Vec<String> {
    if file.pieces.is_empty() {
        return vec![location(&file.path, None)];
    }
    let starts = file.pieces.iter().map(|it| Some(it.lines.start));
    starts.map(|line| location(&file.path, line)).collect()
}

fn location(path: &[u8], line: Option<usize>) -> String {
    let path = quote::path_in_sentence(&String::from_utf8_lossy(path));
    match line {
        Some(line) => format!("{path}:{line}"),
        None => path,
    }
}
