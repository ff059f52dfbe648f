//! Which members each change waits for, and since when. The times are kept in a cache of this clone
//! and come from its own clock, because an entry can claim any time.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::time::rfc3339;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::proposal::ProposalView;
use super::status::{Duty, can_go_on};
use crate::client::clock::Clock;
use crate::client::list::{Bounded, SHOWN};
use crate::client::session::Session;

/// What a change waits for.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum OwedKind {
    /// A review.
    Review,
    /// A report on a check.
    Check,
    /// The author's answer to a rejection, a failed check or a conflict.
    Revision,
    /// A vote, which any sync of the member casts.
    Vote,
    /// A renewal, which a sync of the author makes.
    Renewal,
}

/// Everything of one kind that is pending from a member.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Owed {
    /// The member.
    pub member: MemberName,
    /// What is due.
    pub kind: OwedKind,
    /// The change that has waited longest.
    pub change_id: EntryId,
    /// When this clone first saw that change wait, in RFC 3339 form.
    pub since: String,
    /// How many seconds ago that was. JSON leaves it out, so that it changes only with the ledger.
    #[serde(skip)]
    pub seconds: u64,
    /// How many other changes wait for the same.
    pub others: usize,
}

/// One action that a change is waiting on, from one member.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct PendingAction {
    member: MemberName,
    kind: OwedKind,
    change_id: EntryId,
}

/// When this clone first saw each pending action, in seconds since 1970.
type FirstSeen = BTreeMap<PendingAction, u64>;

/// Records what these proposals are waiting on, and returns it with the longest wait first.
pub fn record_owed<'a>(
    session: &Session,
    clock: &dyn Clock,
    proposals: impl IntoIterator<Item = &'a ProposalView>,
) -> Bounded<Owed> {
    let path = session.repo.quorum_dir().join("owed.json");
    // The file is a cache. If it is missing or damaged, every wait starts now.
    let stored = std::fs::read(&path).unwrap_or_default();
    let pairs: Vec<(PendingAction, u64)> = serde_json::from_slice(&stored).unwrap_or_default();
    let before = FirstSeen::from_iter(pairs);

    let now = clock.entry_time();
    let mut listed = BTreeSet::new();
    let mut after = FirstSeen::new();
    for proposal in proposals {
        listed.insert(proposal.change_id);
        for action in actions(proposal) {
            let since = before.get(&action).map_or(now, |since| now.min(*since));
            after.insert(action, since);
        }
    }
    let owed = by_member(&after, now);

    // The caller may list only some of the open proposals.
    for (action, since) in &before {
        if !listed.contains(&action.change_id) && can_go_on(&session.loaded.tally, action.change_id)
        {
            after.insert(action.clone(), *since);
        }
    }
    if after != before
        && let Ok(bytes) = serde_json::to_vec(&Vec::from_iter(after))
        && let Ok(sharing) = session.repo.sharing()
    {
        // In a repository that cannot be written, every wait starts now.
        let _ = sharing.write(&path, &bytes);
    }
    Bounded::first(owed, SHOWN)
}

fn actions(proposal: &ProposalView) -> impl Iterator<Item = PendingAction> {
    proposal.status.turns.iter().map(|turn| PendingAction {
        member: turn.member.clone(),
        kind: match turn.duty {
            Duty::Review => OwedKind::Review,
            Duty::Check { .. } => OwedKind::Check,
            Duty::Revise | Duty::ProposeAgain => OwedKind::Revision,
            Duty::Vote => OwedKind::Vote,
            Duty::Renew => OwedKind::Renewal,
        },
        change_id: proposal.change_id,
    })
}

fn by_member(actions: &FirstSeen, now: u64) -> Vec<Owed> {
    let mut oldest_first = Vec::from_iter(actions);
    oldest_first.sort_by_key(|(_, since)| **since);
    let mut all: Vec<Owed> = Vec::new();
    for (action, since) in oldest_first {
        let same = all
            .iter_mut()
            .find(|owed| owed.member == action.member && owed.kind == action.kind);
        match same {
            Some(owed) => owed.others += 1,
            None => all.push(Owed {
                member: action.member.clone(),
                kind: action.kind,
                change_id: action.change_id,
                since: rfc3339(*since),
                seconds: now.saturating_sub(*since),
                others: 0,
            }),
        }
    }
    all
}
