//! The conflict queue in which overlapping changes take turns, as a panel announces it
//! (`ledger-spec/steps.md`, "The conflict queue"). No verdict depends on it.
//!
//! The header, the refs and the JSON are stored or documented, and say "line".

use std::collections::BTreeSet;

use git_quorum_core::id::EntryId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The header of HTTP with which a clone asks for the queue. Its value can name a change, whose
/// author then counts as present.
pub const QUEUE_HEADER: &str = "quorum-line";

/// How the names in an announcement begin. No repository has such refs.
const PREFIX: &str = "refs/line/";

/// The name that every announcement has, even that of an empty queue.
const ANNOUNCED: &str = "refs/line/announced";

/// Where a change stands in the conflict queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "state", content = "waits_for")]
#[schemars(rename = "LinePlace")]
pub enum QueuePlace {
    /// Its author should resolve its conflict now.
    Turn,
    /// Nobody is known to be ahead. It gets its turn when its author waits for it.
    Ready,
    /// It waits for another change of the same lines.
    Behind(EntryId),
}

/// What is ahead of a change that waits for another one.
#[derive(Debug, Clone)]
pub struct Ahead {
    /// The title of that other change.
    pub title: String,
    /// See `ConflictQueue::count_ahead`.
    pub count: usize,
}

/// A change in the queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "InLine")]
pub struct QueueItem {
    /// The id of its first version.
    pub change_id: EntryId,
    /// Where it stands.
    pub place: QueuePlace,
}

/// The changes that wait for a turn or resolve a conflict, in their order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "ConflictLine")]
pub struct ConflictQueue(pub Vec<QueueItem>);

impl ConflictQueue {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn place_of(&self, change: EntryId) -> Option<QueuePlace> {
        let found = self.0.iter().find(|it| it.change_id == change)?;
        Some(found.place)
    }

    /// Counts the changes that a change waits for, directly or through others, and the earlier
    /// waiters for those. Returns 0 if it waits for no change.
    pub(crate) fn count_ahead(&self, change: EntryId) -> usize {
        let mut ahead = BTreeSet::new();
        let mut waiter = change;
        // The limit ends a circle in a damaged queue.
        for _ in &self.0 {
            let Some(place @ QueuePlace::Behind(other)) = self.place_of(waiter) else {
                break;
            };
            let earlier = self.0.iter().take_while(|it| it.change_id != waiter);
            ahead.extend(
                earlier
                    .filter(|it| it.place == place)
                    .map(|it| it.change_id),
            );
            ahead.insert(other);
            waiter = other;
        }
        ahead.len()
    }

    /// Returns the index of a change in the queue.
    pub fn position(&self, change: EntryId) -> Option<usize> {
        self.0.iter().position(|it| it.change_id == change)
    }

    /// Returns the changes whose authors should resolve a conflict now.
    pub fn holders(&self) -> BTreeSet<EntryId> {
        let holders = self.0.iter().filter(|it| it.place == QueuePlace::Turn);
        holders.map(|it| it.change_id).collect()
    }

    /// Returns the queue as sorted names of refs, because Git passes on no other answer of a
    /// server.
    pub fn to_names(&self) -> Vec<String> {
        let mut names = Vec::new();
        for (index, QueueItem { change_id, place }) in self.0.iter().enumerate() {
            let end = match place {
                QueuePlace::Turn => "turn".to_owned(),
                QueuePlace::Ready => "ready".to_owned(),
                QueuePlace::Behind(other) => other.to_string(),
            };
            names.push(format!("{PREFIX}{index:06}/{change_id}/{end}"));
        }
        names.push(ANNOUNCED.to_owned());
        names
    }

    /// Parses sorted names, and skips those that it does not know. Returns `None` if they announce
    /// no queue.
    pub(crate) fn from_names<'a>(names: impl Iterator<Item = &'a str>) -> Option<Self> {
        let names = Vec::from_iter(names);
        if !names.contains(&ANNOUNCED) {
            return None;
        }
        Some(Self(names.into_iter().filter_map(parse_place).collect()))
    }
}

fn parse_place(name: &str) -> Option<QueueItem> {
    let (_index, rest) = name.strip_prefix(PREFIX)?.split_once('/')?;
    let (change, end) = rest.split_once('/')?;
    Some(QueueItem {
        change_id: change.parse().ok()?,
        place: match end {
            "turn" => QueuePlace::Turn,
            "ready" => QueuePlace::Ready,
            other => QueuePlace::Behind(other.parse().ok()?),
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queue_keeps_its_order_in_a_sorted_list_of_refs() {
        let behind = QueuePlace::Behind(EntryId::new([99; 32]));
        let places = [QueuePlace::Turn, QueuePlace::Ready, behind].repeat(4);
        let changes = (0..12).rev().zip(places).map(|(byte, place)| QueueItem {
            change_id: EntryId::new([byte; 32]),
            place,
        });
        for queue in [ConflictQueue(changes.collect()), ConflictQueue::default()] {
            let mut names = queue.to_names();
            names.push("refs/line/000003/of-a-later-release".to_owned());
            names.sort();
            let parsed = ConflictQueue::from_names(names.iter().map(String::as_str));
            assert_eq!(parsed, Some(queue));
        }
    }

    #[test]
    fn changes_that_wait_at_another_place_are_not_ahead() {
        let id = |byte| EntryId::new([byte; 32]);
        let waits = [(1, 8), (2, 9), (3, 8), (4, 3), (5, 8)].map(|(waiter, other)| QueueItem {
            change_id: id(waiter),
            place: QueuePlace::Behind(id(other)),
        });
        let queue = ConflictQueue(waits.to_vec());
        let counts = [1, 2, 3, 4, 5, 8].map(|it| queue.count_ahead(id(it)));
        assert_eq!(counts, [1, 1, 2, 3, 3, 0]);
    }

    #[test]
    fn a_service_that_lists_its_real_refs_announces_no_queue() {
        let names = ["HEAD", "refs/heads/main"];
        assert_eq!(ConflictQueue::from_names(names.into_iter()), None);
    }
}
