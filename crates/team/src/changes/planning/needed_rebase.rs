//! Notices that a merge cannot take a change further (`ledger-spec/duties.md`, "Changes that need a
//! rebase"). Either another change has brought its commits without their edits, so that Git takes
//! them for merged. Or a rewrite has dropped the history below it, which a merge would bring back.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote;
use git_quorum_repository::repo::Carried;
use git_quorum_repository::store::lacks_edits;

use super::branch::Branch;
use crate::change_step::ChangeStep;
use crate::changes::refs::renewable::next_move;
use crate::changes::standing::lost::lost_proposal;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::turn::Duty;
use crate::changes::standing::way_back::rebase_of_stack;
use crate::changes::workspace::stack_files::StackFiles;
use crate::{Code, Error, Result, Session};

/// Why only a rebase takes a change further, and that rebase.
pub struct NeededRebase {
    pub(crate) reason: String,
    pub(crate) step: ChangeStep,
}

/// Returns the rebase that a lost change needs. `None` if a merge or a revision will do.
pub fn needed_rebase(session: &Session, view: &ProposalView) -> Option<NeededRebase> {
    let status = &view.status;
    if !view.state.is_lost()
        || status.is_for_forge
        || status.has_lost_author
        || status.waits_for_turn()
        || status.is_due(&Duty::Revise)
    {
        return None;
    }
    // If Git fails here, the advice is a merge. Following it reports the cause.
    find_rebase(session, view).ok()?
}

fn find_rebase(session: &Session, view: &ProposalView) -> Result<Option<NeededRebase>> {
    let id = view.change_id;
    let tally = &session.loaded.tally;
    let Some(change) = tally.ref_change(id).filter(|it| !it.rewrite) else {
        return Ok(None);
    };
    let name = &change.name;
    let value = next_move(tally, name, session.ref_value(name.as_str())?).and_then(|it| it.from);
    let commits = session.commits_of(id)?;
    let (Some(start), Some(onto), Some(&commit)) = (change.from, value, commits.first()) else {
        return Ok(None);
    };
    let short = quote::line(name.short());
    if tally.lower_change(id).is_some() && !session.loaded.objects().is_ancestor(start, onto)? {
        // The ref lacks the commits below it, and a merge would bring them along.
        let obstacle = lost_proposal(session, view, false).obstacle_in(view);
        let reason = obstacle.unwrap_or_else(|| format!("it no longer fits on {short}"));
        let step = rebase_of_stack(session, &Origins::of(session)?, id, onto)?;
        return Ok(step.map(|step| NeededRebase { reason, step }));
    }
    let reason = if is_swallowed(session, id, onto)? {
        format!("{short} has its commits without their edits")
    } else if !session.loaded.objects().is_ancestor(start, onto)?
        && Branch::read(session, name, (onto, commit), true)?
            .purged_commit(session, name)?
            .is_some()
    {
        format!("a rewrite of {short} has dropped commits below it")
    } else {
        return Ok(None);
    };
    let step = ChangeStep::Rebase {
        commit,
        place: session.repo.workplace(commit),
        after: last_commit_below(session, name, start, commit)?,
        onto,
        replaces: Some(id),
    };
    Ok(Some(NeededRebase { reason, step }))
}

/// Fails if merging `tip` into `onto` would silently lose edits of one of the `revised` changes.
pub(crate) fn check_not_swallowed(
    session: &Session,
    name: &RefName,
    revised: impl Iterator<Item = EntryId>,
    tip: Oid,
    onto: Oid,
) -> Result<()> {
    for id in revised {
        if let Some(start) = start_of(session, id)?
            && loses_edits(session, id, tip, onto)?
        {
            let message = format!(
                "Another change has brought commits of {} into {} without their edits. A merge \
                 would lose those edits, so nothing was proposed.",
                id.short(),
                quote::line(name.short())
            );
            let step = ChangeStep::Rebase {
                commit: tip,
                place: session.repo.workplace(tip),
                after: last_commit_below(session, name, start, tip)?,
                onto,
                replaces: None,
            };
            return Err(Error::new(Code::NotDescendant, message).with_step(step));
        }
    }
    Ok(())
}

/// Returns whether `value` has commits of an undecided change without their edits.
fn is_swallowed(session: &Session, id: EntryId, value: Oid) -> Result<bool> {
    for commit in session.commits_of(id)? {
        if session.loaded.objects().contains(commit)? && loses_edits(session, id, commit, value)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether the merge base of `tip` and `value` is a commit of an undecided change, and `value`
/// lacks edits up to there.
fn loses_edits(session: &Session, id: EntryId, tip: Oid, value: Oid) -> Result<bool> {
    let objects = session.loaded.objects();
    let Some(start) = start_of(session, id)? else {
        return Ok(false);
    };
    let commits = session.commits_of(id)?;
    for shared in session.repo.merge_bases(value, tip)? {
        // The commit of a withdrawn change may be gone.
        let has_it = |commit: &Oid| objects.is_ancestor(shared, *commit).unwrap_or(false);
        if objects.is_ancestor(shared, start)? || !commits.iter().any(has_it) {
            continue;
        }
        for from in session.repo.merge_bases(start, shared)? {
            if lacks_edits(objects, value, Carried { from, to: shared })? {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// Returns the commit below an undecided change, which may be stacked. `None` if that is not here.
fn start_of(session: &Session, id: EntryId) -> Result<Option<Oid>> {
    let tally = &session.loaded.tally;
    let start = match tally.ref_change(tally.first_version(id)) {
        Some(_) if tally.was_decided(id) => None,
        Some(change) => change.from,
        None => {
            let record = StackFiles::of(session).get(id)?;
            record
                .filter(|it| it.is_waiting())
                .map(|it| it.lower.commit)
        }
    };
    match start {
        Some(commit) if session.loaded.objects().contains(commit)? => Ok(start),
        _ => Ok(None),
    }
}

/// Returns the last commit that a rebase leaves behind. The author's branch may still have earlier
/// changes that `start` has as other commits.
fn last_commit_below(session: &Session, name: &RefName, start: Oid, tip: Oid) -> Result<Oid> {
    let landed = Branch::read(session, name, (start, tip), true)?.landed;
    Ok(landed.first().map_or(start, |it| it.commit))
}
