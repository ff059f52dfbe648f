//! Compares the lanes that a remote shows with what it showed before, and adopts new entries. Known
//! entries stay, whatever the remote does.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Admission;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Dag, EntryIndex, LaneRef, Reject, RejectReason};

use super::kept::KeptRemotes;
use crate::repo::{RefEdit, RepoError};
use crate::store::read::loaded::{LaneProblem, Loaded};

/// An irregularity in a remote's lanes that their owners or the remote should explain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LaneEvent {
    /// The lane does not lead to an entry of its owner.
    Bad(LaneProblem),
    /// The lane ends before the entry that this remote showed earlier.
    WentBack {
        /// The owner of the lane.
        member: MemberName,
        /// The entry that the remote showed earlier.
        seen: EntryId,
        /// The entry that the remote shows now. `None` if the lane is gone.
        now: Option<EntryId>,
    },
    /// The lane ends on another branch than the entry that this remote showed earlier. Both
    /// branches are kept.
    WentSideways {
        /// The owner of the lane.
        member: MemberName,
        /// The entry that the remote showed earlier.
        seen: EntryId,
        /// The entry that the remote shows now.
        now: EntryId,
    },
    /// Refs could not be fetched.
    NotFetched {
        /// The first of them.
        name: String,
        /// How many others could not be fetched for the same reason.
        more: usize,
        /// The message from Git.
        message: String,
    },
    /// A protected ref is at an earlier decision than this remote showed before.
    RefWentBack {
        /// The ref.
        name: String,
        /// The last decision that had landed.
        seen: EntryId,
        /// The last decision that the ref is at now. `None` if none has landed.
        now: Option<EntryId>,
    },
    /// The remote has a ref that Git can take for a protected ref or a ref of the ledger.
    Misleading {
        /// The ref.
        name: String,
        /// The ref for which Git can take it.
        meant: String,
    },
    /// The lane of a former member continues after its last entry that counts. The new entries were
    /// not adopted.
    AfterRemoval {
        /// The owner of the lane.
        member: MemberName,
    },
}

/// A lane that was fetched from a remote and is not checked yet.
pub(super) struct FetchedLane<'a> {
    pub(in crate::store) remote: &'a str,
    pub(in crate::store) member: &'a MemberName,
    /// The name of the ref on the remote.
    pub(in crate::store) name: &'a str,
    /// The value of the ref.
    pub(in crate::store) oid: Oid,
}

/// Adds the entries of a fetched lane to the ledger, and compares the lane with what the remote
/// showed earlier. Reports irregularities in `events`. Returns edits of refs that keep the new
/// entries.
pub(super) fn adopt_lane(
    loaded: &mut Loaded,
    lane: &FetchedLane<'_>,
    events: &mut Vec<LaneEvent>,
) -> Result<Vec<RefEdit>, RepoError> {
    let FetchedLane { remote, member, .. } = *lane;
    let now = end_of_lane(loaded, lane, events)?;
    if let Some(end) = now
        && !Admission::of(&loaded.tally).admits(end)
    {
        events.push(not_admitted(loaded, lane, end));
        return Ok(Vec::new());
    }
    let dag = loaded.tally.dag();
    let name = loaded.refs.admitted(remote, lane.name, member);
    let seen_oid = loaded.tips.get(&name).copied();
    let seen = seen_oid.and_then(|oid| dag.find_oid(oid));
    let (now, seen) = match (now, seen) {
        (Some(now), Some(seen)) => (now, seen),
        (Some(now), None) => return Ok(vec![RefEdit::force(name, Some(dag.entry(now).oid))]),
        (None, None) => return Ok(Vec::new()),
        (None, Some(seen)) => {
            events.push(LaneEvent::WentBack {
                member: member.clone(),
                seen: dag.entry(seen).id,
                now: None,
            });
            return Ok(Vec::new());
        }
    };
    if now == seen {
        return Ok(Vec::new());
    }
    let move_to_now = RefEdit::change(name, seen_oid, Some(dag.entry(now).oid));
    let Some(event) = regression(dag, member, seen, now) else {
        return Ok(vec![move_to_now]);
    };
    let is_sideways = matches!(event, LaneEvent::WentSideways { .. });
    events.push(event);
    if !is_sideways {
        return Ok(Vec::new());
    }
    let keep_seen = RefEdit::force(loaded.refs.fork(member, dag.entry(seen).id), seen_oid);
    Ok(vec![move_to_now, keep_seen])
}

/// Says why the last entry of a lane is not admitted.
fn not_admitted(loaded: &Loaded, lane: &FetchedLane<'_>, end: EntryIndex) -> LaneEvent {
    let dag = loaded.tally.dag();
    let entry = dag.entry(end);
    if dag.version(entry.charter) <= dag.version(loaded.tally.charter_in_force()) {
        return LaneEvent::AfterRemoval {
            member: lane.member.clone(),
        };
    }
    LaneEvent::Bad(LaneProblem {
        name: lane.name.to_owned(),
        oid: lane.oid,
        reject: Reject::new(RejectReason::UnknownCharter, "its upgrade is not decided"),
        culprit: entry.oid,
        last_good: None,
    })
}

/// Adds the entries of a fetched lane, and returns the last one that is well formed. Reports a bad
/// entry in `events`. Returns `None` if the lane has no well-formed entry of its owner.
fn end_of_lane(
    loaded: &mut Loaded,
    lane: &FetchedLane<'_>,
    events: &mut Vec<LaneEvent>,
) -> Result<Option<EntryIndex>, RepoError> {
    let problem = match loaded.load_lane(lane.name, lane.oid, lane.member)? {
        Ok(index) => return Ok(Some(index)),
        Err(problem) => problem,
    };
    let dag = loaded.tally.dag();
    let last_good = problem.last_good.and_then(|id| dag.find(id));
    events.push(LaneEvent::Bad(problem));
    Ok(last_good.filter(|index| dag.entry(*index).member == *lane.member))
}

/// Returns an event if a lane went back or sideways. Returns `None` if the entry that the remote
/// shows now builds on the one that it showed earlier.
fn regression(
    dag: &Dag,
    member: &MemberName,
    seen: EntryIndex,
    now: EntryIndex,
) -> Option<LaneEvent> {
    if dag.reaches(seen, now) {
        return None;
    }
    let (member, seen_id, now_id) = (member.clone(), dag.entry(seen).id, dag.entry(now).id);
    Some(if dag.reaches(now, seen) {
        LaneEvent::WentBack {
            member,
            seen: seen_id,
            now: Some(now_id),
        }
    } else {
        LaneEvent::WentSideways {
            member,
            seen: seen_id,
            now: now_id,
        }
    })
}

/// Returns events for lanes that this remote showed earlier and no longer shows.
pub(super) fn lost_lanes(
    loaded: &Loaded,
    remote: &str,
    remote_refs: &BTreeMap<String, Oid>,
) -> Vec<LaneEvent> {
    let dag = loaded.tally.dag();
    let mut events = Vec::new();
    for (name, oid) in &loaded.tips {
        let Some(LaneRef::Remote(_, member)) = loaded.refs.read(name) else {
            continue;
        };
        let lane = loaded.refs.admitted_from(name, &member);
        let is_of_remote = *name == loaded.refs.admitted(remote, &lane, &member);
        if !is_of_remote || remote_refs.contains_key(&lane) {
            continue;
        }
        if let Some(seen) = dag.find_oid(*oid) {
            events.push(LaneEvent::WentBack {
                member,
                seen: dag.entry(seen).id,
                now: None,
            });
        }
    }
    events
}

/// A lane that went back or sideways on a remote.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LaneRegression {
    /// The name of the remote.
    pub remote: String,
    /// What happened.
    pub event: LaneEvent,
}

/// Returns the lanes that had gone back or sideways when their remote was last asked. Leaves out
/// former remotes.
pub fn lane_regressions(loaded: &Loaded, kept: &KeptRemotes) -> Vec<LaneRegression> {
    loaded
        .tips
        .iter()
        .filter_map(|(name, seen)| regression_at(loaded, kept, name, *seen))
        .collect()
}

/// Compares a checked lane of a remote with the lane that was fetched last. Returns `None` for
/// other refs, and for a lane that did not go back.
fn regression_at(
    loaded: &Loaded,
    kept: &KeptRemotes,
    name: &str,
    checked: Oid,
) -> Option<LaneRegression> {
    let dag = loaded.tally.dag();
    let Some(LaneRef::Remote(part, member)) = loaded.refs.read(name) else {
        return None;
    };
    let remote = kept.present(&part)?.to_owned();
    let incoming = loaded
        .refs
        .incoming(&part, &loaded.refs.admitted_from(name, &member));
    let seen = dag.find_oid(checked)?;
    let now = dag.find_oid(*loaded.tips.get(&incoming)?)?;
    let event = regression(dag, &member, seen, now)?;
    Some(LaneRegression { remote, event })
}
