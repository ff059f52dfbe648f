//! Remembers that a remote had shown a protected ref at a later decision than it shows now.
//!
//! A sync overwrites the value that a remote showed before. So if a protected ref went back, a
//! ref of this clone keeps the later value until the remote reaches it again. Knows no rules.

use std::collections::BTreeMap;

use git_quorum_core::id::{EntryId, Oid};

use super::lane_events::LaneEvent;
use crate::repo::{RefEdit, RefError, Repo};
use crate::store::read::loaded::Loaded;

/// Compares protected refs of a remote with what it showed before. Reports those that are at an
/// earlier decision now, and keeps the later value. `tips_before` are the ledger's refs in this
/// clone before the sync.
///
/// If no decision leads to the present value, the later value is kept too, but the ref is not
/// reported. `verify` reports such a ref as a violation.
pub(super) fn keep_set_back(
    repo: &Repo,
    loaded: &mut Loaded,
    remote: &str,
    tips_before: &BTreeMap<String, Oid>,
    remote_refs: &BTreeMap<String, Oid>,
) -> Result<Vec<LaneEvent>, RefError> {
    let refs = &loaded.refs;
    let of_remote = refs.incoming_prefix(remote);
    let kept: BTreeMap<EntryId, Oid> = tips_before
        .iter()
        .filter(|(name, _)| name.starts_with(&of_remote))
        .filter_map(|(name, oid)| Some((refs.read_landed(name)?, *oid)))
        .collect();
    let mut set_back = Vec::new();
    let mut keep = BTreeMap::new();
    for name in loaded.tally.proposed_refs() {
        let before = tips_before.get(&refs.incoming(remote, name.as_str()));
        let now = remote_refs.get(name.as_str());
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
                set_back.push(LaneEvent::RefWentBack {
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
            edits.push(RefEdit::delete(refs.landed(remote, *id), *oid));
        }
    }
    for (id, oid) in &keep {
        if !kept.contains_key(id) {
            edits.push(RefEdit::force(refs.landed(remote, *id), Some(*oid)));
        }
    }
    loaded.move_refs(repo, edits)?;
    Ok(set_back)
}
