//! Finds the decision on which a conflicting branch can be proposed, so that it gets a place in the
//! conflict queue (`ledger-spec/steps.md`, "The conflict queue").

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::limits;

use crate::Result;
use crate::changes::planning::branch::Branch;
use crate::changes::refs::renewable::NextMove;
use crate::session::Session;

/// Returns the slots to try for the branch at `tip`, the best one first. `latest` is the open slot.
///
/// Usually that is only the slot after the newest decision that the branch contains. If a part of
/// the branch has landed as other commits, the slot after that landing is better. But the rest of
/// the branch can conflict there too.
pub(super) fn old_bases(
    session: &Session,
    name: &RefName,
    latest: NextMove,
    tip: Oid,
) -> Result<Vec<NextMove>> {
    let Some(value) = latest.from else {
        return Ok(Vec::new());
    };
    let mut shared = session.repo.merge_bases(value, tip)?;
    let at_fork = earliest_with(session, latest, &shared)?;
    let landed = Branch::read(session, name, (value, tip), true)?.landed;
    shared.extend(landed.iter().filter_map(|it| session.decided_value(it.id)));
    let mut slots = Vec::from_iter(earliest_with(session, latest, &shared)?);
    slots.extend(at_fork);
    slots.dedup();
    Ok(slots)
}

/// Returns the earliest slot whose value contains the `shared` commits.
///
/// Returns `None` if the slot is too old for a gate to keep the commit. It also does after a rewrite
/// or a forced move, because the branch may have commits that were removed on purpose.
fn earliest_with(session: &Session, latest: NextMove, shared: &[Oid]) -> Result<Option<NextMove>> {
    let mut slot = latest;
    for _ in 0..limits::RENEWAL_DISTANCE {
        let Some(decision) = session.loaded.tally.ref_change(slot.base) else {
            return Ok(Some(slot));
        };
        if decision.to != slot.from {
            return Ok(None);
        }
        let Some(before) = decision.from else {
            return Ok(Some(slot));
        };
        for &commit in shared {
            if !session.loaded.objects().is_ancestor(commit, before)? {
                return Ok(Some(slot));
            }
        }
        if decision.rewrite {
            return Ok(None);
        }
        slot = NextMove {
            base: decision.base,
            from: Some(before),
        };
    }
    Ok(None)
}
