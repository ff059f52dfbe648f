//! Protected refs that somebody moved without a decision, and that no decision has dealt with since.

use std::collections::BTreeSet;

use git_quorum_audit::doubts::doubts;
use git_quorum_audit::{Location, audit_decision, audit_ref};
use git_quorum_core::charter::{RefName, RefPattern};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::Ancestry;
use git_quorum_repository::store::{Loaded, Trust, load};

use super::renewable::next_move;
use crate::bypass::Bypass;
use crate::changes::versions::open::is_pending;
use crate::error::Result;
use crate::session::{Session, succession_of, usual_remote};

impl Session {
    /// Returns the protected refs whose known values nobody decided.
    pub fn bypasses(&self) -> Result<Vec<Bypass>> {
        let mut found = Vec::new();
        for (name, value) in named_refs(self)? {
            found.extend(bypass_at(self, &name, value)?);
        }
        Ok(found)
    }
}

/// Returns the refs that the charter or a proposal names, sorted and with their values.
pub(crate) fn named_refs(session: &Session) -> Result<Vec<(RefName, Option<Oid>)>> {
    let (_, charter) = session.charter()?;
    let mut names: BTreeSet<_> = session.loaded.tally.proposed_refs().cloned().collect();
    names.extend(charter.protected().iter().filter_map(RefPattern::exact));
    let values = session.ref_values(names.iter().map(RefName::as_str))?;
    let with_value = |name: &RefName| (name.clone(), values.get(name.as_str()).copied());
    Ok(names.iter().map(with_value).collect())
}

/// Returns the bypass of a ref with this value. `None` if a decision leads there or starts there.
pub(crate) fn bypass_at(
    session: &Session,
    name: &RefName,
    found: Option<Oid>,
) -> Result<Option<Bypass>> {
    let Some(next) = next_move(&session.loaded.tally, name, found) else {
        return Ok(None);
    };
    let Some(decided) = session.forced_move(name, next.base, next.from)? else {
        return Ok(None);
    };
    if !knows_values_and_their_entries(session)? {
        return Ok(None);
    }
    let lacks_decided = match (decided, found) {
        (Some(decided), Some(found)) => {
            matches!(
                session.loaded.objects().is_ancestor(decided, found),
                Ok(false)
            )
        }
        _ => false,
    };
    Ok(Some(Bypass {
        name: name.clone(),
        decided,
        found,
        lacks_decided,
        doubted: decided.and_then(|it| doubt_on_the_way(session, name, found, it)),
        proposal: open_proposal_from(session, name, found),
    }))
}

/// Returns a doubted decision of this ledger or of an earlier one, whose commit a move of the ref
/// would bring.
pub(crate) fn doubt_on_the_way(
    session: &Session,
    name: &RefName,
    from: Option<Oid>,
    to: Oid,
) -> Option<EntryId> {
    // Nobody can propose commits that cannot be read.
    let mut ancestry = Ancestry::new(session.loaded.objects());
    let (commits, _) = ancestry.latest_new(to, from, usize::MAX).ok()?;
    if commits.is_empty() {
        return None;
    }
    first_doubt(&session.loaded, name, &commits, to)
}

/// Returns whether the values of refs came together with all entries. Otherwise the decision
/// behind a value may be missing here, or the value may be unfinished work of this clone.
pub(super) fn knows_values_and_their_entries(session: &Session) -> Result<bool> {
    if session.is_fetch_incomplete() {
        return Ok(false);
    }
    Ok(match usual_remote(&session.repo)? {
        Some(remote) => session.kept_remotes(&session.loaded.tips)?.holds(&remote),
        // Another member may have decided and landed since the ledger was read.
        None => !session.repo.has_remotes()? && !session.has_moved()?,
    })
}

/// Returns an open proposal for the next slot of a ref that starts at this value.
fn open_proposal_from(session: &Session, name: &RefName, value: Option<Oid>) -> Option<EntryId> {
    let tally = &session.loaded.tally;
    let slot = tally.next_slot(&Subject::Ref(name.clone()))?;
    let mut ids = tally.rivals(&slot).map(|proposal| proposal.id);
    let open = ids.find(|id| {
        is_pending(tally, *id) && tally.ref_change(*id).is_some_and(|it| it.from == value)
    });
    open.map(|id| session.change_id(id))
}

/// Returns an open doubt about a decision that leads to one of the commits of `value`. Goes on in the
/// earlier ledgers that this clone has.
fn first_doubt(loaded: &Loaded, name: &RefName, commits: &[Oid], value: Oid) -> Option<EntryId> {
    let tally = &loaded.tally;
    let objects = loaded.objects();
    let decisions = commits
        .iter()
        .filter_map(|it| tally.decision_with(name, *it));
    let ids = BTreeSet::from_iter(decisions.map(|it| it.id));
    let audits = Vec::from_iter(ids.into_iter().map(|it| audit_decision(tally, objects, it)));
    let checked = audit_ref(tally, name, Location::Here, Some(value));
    let all = doubts(tally, objects, &audits, checked.as_slice());
    if let Some(open) = all.iter().find(|it| it.accepted.is_none()) {
        return Some(open.decision);
    }
    let succession = succession_of(loaded).ok()??;
    let earlier = load(objects.repo(), succession.ledger, Trust::Nothing).ok()?;
    first_doubt(&earlier, name, commits, value)
}
