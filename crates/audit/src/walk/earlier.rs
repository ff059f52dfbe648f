//! Walks the periods of a branch that have ended (`ledger-spec/pull-requests.md`, section 13).

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Period, Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Objects, RepoError};

use super::model::WalkedCommit;
use super::outcome::{Walk, walk};

/// The walk of a period that has ended.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct EarlierWalk {
    /// The walk from the present value. It never counts as rewritten.
    pub walk: Walk,
    /// The commit at which the next root of the ref takes over. `None` if there is no such commit.
    pub end: Option<Oid>,
}

impl EarlierWalk {
    /// Returns the commits up to the end, oldest first. Returns all if the end has no position.
    pub fn commits(&self) -> impl Iterator<Item = WalkedCommit<'_>> {
        let end = self.end.and_then(|end| self.walk.position(end));
        self.walk.commits().take(end.unwrap_or(usize::MAX))
    }
}

/// Walks each period of a ref that has ended, oldest first. `value` is the ref's present value.
/// If the ref is gone, for example after a rename, each walk starts where the voters saw it last.
pub fn earlier_walks(
    tally: &Tally,
    objects: &Objects,
    name: &RefName,
    value: Option<Oid>,
) -> Result<Vec<EarlierWalk>, RepoError> {
    let mut walks = Vec::new();
    for (period, end) in earlier_periods(tally, name).into_iter().rev() {
        let value = match value {
            Some(value) => Some(value),
            None => last_seen(tally, objects, &period)?,
        };
        let mut walk = walk(tally, objects, &period, value)?;
        walk.state.losses.rewrite = None;
        walks.push(EarlierWalk { walk, end });
    }
    Ok(walks)
}

/// Returns the commit that was seen last in a period, of those that are here.
fn last_seen(tally: &Tally, objects: &Objects, period: &Period) -> Result<Option<Oid>, RepoError> {
    let mut last = None;
    for commit in tally.commits_of_tips(period) {
        if tally.is_seen(period, commit) && objects.contains(commit)? {
            // The earliest tip counts, because a faulty voter can name an old commit at any time.
            let tips = tally.tips_at(period, commit).into_iter();
            let age = tips
                .map(|tip| tally.dag().ancestor_count(tip.place.entry))
                .min();
            last = last.max(Some((age, commit)));
        }
    }
    Ok(last.map(|(_, commit)| commit))
}

/// Returns the periods that have ended, each with the commit at which it ends. The latest one comes
/// first.
fn earlier_periods(tally: &Tally, name: &RefName) -> Vec<(Period, Option<Oid>)> {
    let mut periods = Vec::new();
    let mut later = tally.period(name);
    // The earliest charter so far that protects the ref.
    let mut next_root = None;
    for (id, node) in tally.dag().lineage(tally.charter_in_force()) {
        let period = tally.period_under(id, name);
        if period != later
            && let Some(period) = period.clone()
        {
            let end = next_root.and_then(|root| first_value(tally, name, root));
            periods.push((period, end));
        }
        later = period;
        if node.charter.protects(name) {
            next_root = Some(id);
        }
    }
    periods
}

/// Returns the value at which a root takes a ref over.
fn first_value(tally: &Tally, name: &RefName, root: EntryId) -> Option<Oid> {
    if let Some(period) = tally.period_under(root, name) {
        return Some(period.start);
    }
    let subject = Subject::Ref(name.clone());
    let changes = tally
        .decided_about(&subject)
        .filter_map(|id| tally.ref_change(id));
    changes
        .filter(|change| change.base == root)
        .find_map(|change| change.from)
}
