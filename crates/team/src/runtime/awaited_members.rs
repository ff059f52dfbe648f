//! Whose judgement each change waits for. A voter's watcher reports that, because the members
//! themselves may run no program.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use schemars::JsonSchema;
use serde::Serialize;

use super::moment::Moment;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::turn::Duty;

/// What a change needs from members.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum AwaitedWork {
    /// They can approve or reject it.
    Review,
    /// Its author must revise it, or propose it again.
    Revision,
}

/// A change that has begun to wait for members.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct AwaitedMembers {
    /// The id of its first version.
    pub change_id: EntryId,
    /// Its title. It is untrusted.
    pub title: String,
    /// Who made it.
    pub proposer: MemberName,
    /// What it needs.
    pub needs: AwaitedWork,
    /// The members that can do that. It may not need all of them.
    pub members: BTreeSet<MemberName>,
}

/// The waits that have been reported.
pub(super) struct KnownWaits(BTreeMap<(EntryId, AwaitedWork), BTreeSet<MemberName>>);

impl KnownWaits {
    /// Takes the waits of the changes that were open at the moment's bookmark for reported.
    pub(crate) fn at(moment: &Moment) -> Self {
        let mut known = Self(BTreeMap::new());
        known.update(moment);
        known
            .0
            .retain(|(id, _), _| moment.bookmark.open.contains(id));
        known
    }

    /// Returns the changes that wait for a member who was not awaited before.
    pub(crate) fn update(&mut self, moment: &Moment) -> Vec<AwaitedMembers> {
        let before = std::mem::take(&mut self.0);
        let mut news = Vec::new();
        // A rejected change is no longer open, and still waits for its author.
        for change in moment.open.values().chain(&moment.closed) {
            for (needs, members) in awaited_by(change) {
                let key = (change.change_id, needs);
                if before.get(&key).is_none_or(|it| !members.is_subset(it)) {
                    news.push(AwaitedMembers {
                        change_id: change.change_id,
                        title: change.title.clone(),
                        proposer: change.proposer.clone(),
                        needs,
                        members: members.clone(),
                    });
                }
                self.0.insert(key, members);
            }
        }
        news
    }
}

fn awaited_by(change: &ProposalView) -> BTreeMap<AwaitedWork, BTreeSet<MemberName>> {
    let mut awaited = BTreeMap::<_, BTreeSet<_>>::new();
    for turn in change.status.turns.iter().filter(|turn| turn.is_task()) {
        let needs = match turn.duty {
            Duty::Review => AwaitedWork::Review,
            Duty::Revise | Duty::ProposeAgain => AwaitedWork::Revision,
            _ => continue,
        };
        awaited
            .entry(needs)
            .or_default()
            .insert(turn.member.clone());
    }
    awaited
}
