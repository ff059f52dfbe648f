//! Remembers that a remote had shown a protected ref at a later decision than it shows now.
//!
//! A sync overwrites the value that a remote showed before. So if a protected ref went back, a
//! ref of this clone keeps the later value until the remote reaches it again. Knows no rules.

use std::collections::BTreeMap;

use super::loaded::{Loaded, note_moves};
use crate::id::{EntryId, Oid};
use crate::repo::{Expect, RefEdit, RefError, Repo};

/// A protected ref that is at an earlier decision than the remote had shown.
pub(super) struct SetBack {
    /// The ref.
    pub name: String,
    /// The last decision that had landed.
    pub seen: EntryId,
    /// The last decision that the ref is at now. `None` if none has landed.
    pub now: Option<EntryId>,
}

/// The refs of a remote, before and after a sync.
pub(super) struct Shown<'a> {
    /// The ledger's refs in this clone before the sync.
    pub before: &'a BTreeMap<String, Oid>,
    /// The refs that the remote shows now, by their names there.
    pub now: &'a BTreeMap<String, Oid>,
}

/// Compares protected refs of a remote with what it showed before. Returns those that are at an
/// earlier decision now, and keeps the later value.
///
/// If no decision leads to the present value, the later value is kept too, but the ref is not
/// returned. `verify` reports such a ref as a violation.
pub(super) fn keep_set_back(
    repo: &Repo,
    loaded: &mut Loaded,
    remote: &str,
    shown: &Shown<'_>,
) -> Result<Vec<SetBack>, RefError> {
    let refs = &loaded.refs;
    let of_remote = refs.incoming_prefix(remote);
    let kept: BTreeMap<EntryId, Oid> = shown
        .before
        .iter()
        .filter(|(name, _)| name.starts_with(&of_remote))
        .filter_map(|(name, oid)| Some((refs.read_landed(name)?, *oid)))
        .collect();
    let mut set_back = Vec::new();
    let mut keep = BTreeMap::new();
    for name in loaded.tally.proposed_refs() {
        let before = shown.before.get(&refs.incoming(remote, name.as_str()));
        let now = shown.now.get(name.as_str());
        // Following a chain takes time, and nearly always nothing went back.
        if kept.is_empty() && (before.is_none() || before == now) {
            continue;
        }
        let now = now.copied();
        let Some(progress) = loaded.tally.ref_progress(name, now) else {
            continue;
        };
        // Count the landed decisions: now, at the value shown before, and at the kept value.
        let landed = progress.landed;
        let landed_as_shown = if let Some(oid) = before
            && let Some(earlier) = loaded.tally.ref_progress(name, Some(*oid))
        {
            earlier.landed
        } else {
            0
        };
        let landed_as_kept = match progress.ahead.iter().rposition(|id| kept.contains_key(id)) {
            Some(place) => landed + place + 1,
            None => 0,
        };
        let furthest = landed_as_shown.max(landed_as_kept);
        // The last decision that had landed, among those that have not landed now.
        let Some(place) = furthest.checked_sub(landed + 1) else {
            continue;
        };
        let value = progress.moves.get(place).and_then(|decision| decision.to);
        if let (Some(seen), Some(value)) = (progress.ahead.get(place), value) {
            keep.insert(*seen, value);
            if landed > 0 || progress.moves.iter().any(|decision| decision.from == now) {
                set_back.push(SetBack {
                    name: name.to_string(),
                    seen: *seen,
                    now: progress.last_landed,
                });
            }
        }
    }
    let mut edits = Vec::new();
    for (id, oid) in &kept {
        if !keep.contains_key(id) {
            edits.push(edit(refs.landed(remote, *id), Expect::Is(*oid), None));
        }
    }
    for (id, oid) in &keep {
        if !kept.contains_key(id) {
            edits.push(edit(refs.landed(remote, *id), Expect::Any, Some(*oid)));
        }
    }
    repo.transaction(&edits)?;
    note_moves(&mut loaded.tips, &edits);
    Ok(set_back)
}

fn edit(name: String, old: Expect, new: Option<Oid>) -> RefEdit {
    RefEdit { name, old, new }
}
