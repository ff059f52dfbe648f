//! Finds the decision on which a conflicting branch can be proposed, so that it gets a place in the
//! line (`ledger-spec/steps.md`, "The line").

use super::branch::Branch;
use super::renewable::NextMove;
use crate::charter::RefName;
use crate::client::Result;
use crate::client::session::Session;
use crate::id::Oid;
use crate::ledger::limits;

/// Returns the earliest slot whose value has all that the branch at `tip` has of the ref. That is
/// usually the newest decision that the branch contains. `latest` is the open slot.
///
/// Returns `None` if the slot is too old for a gate to keep the commit. It also does after a rewrite
/// or a forced move, because the branch may have commits that were removed on purpose.
pub(super) fn old_base(
    session: &Session,
    name: &RefName,
    latest: NextMove,
    tip: Oid,
) -> Result<Option<NextMove>> {
    let Some(value) = latest.from else {
        return Ok(None);
    };
    let mut shared = session.repo.merge_bases(value, tip)?;
    let landed = Branch::read(session, name, (value, tip), true)?.landed;
    shared.extend(landed.iter().filter_map(|it| session.decided_value(it.id)));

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
        for &commit in &shared {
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
