//! Maps the commits of a branch to changes (`ledger-spec/duties.md`, "The plan of a branch").
//!
//! The planner is pure. It knows a commit only by its position in the branch, the oldest first, and
//! `survey.rs` reads all that it needs.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use git_quorum_core::id::EntryId;

use crate::changes::workspace::same_work::{Kinship, Likeness};

/// What a change is to the branch.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Role {
    /// The request names it, or it was last proposed from this branch.
    Current,
    /// It is below the current change.
    Below,
    /// It was proposed from this branch earlier.
    Earlier,
    /// It is another change of the member.
    #[default]
    Loose,
    /// The branch was built on it, and it is withdrawn or replaced.
    Gone { revision: Option<EntryId> },
    /// It belongs to another member, or to another working tree.
    Foreign,
}

impl Role {
    pub(crate) fn is_own(self) -> bool {
        !matches!(self, Self::Gone { .. } | Self::Foreign)
    }

    pub(crate) fn is_in_stack(self) -> bool {
        matches!(self, Self::Current | Self::Below)
    }
}

/// How the title of the request compares with that of a change.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Title {
    #[default]
    NotGiven,
    Same,
    New,
}

/// What the branch has of a change.
#[derive(Debug, Clone, Default)]
pub(crate) struct Traces {
    /// The last commit that stands for the whole change, as it was proposed.
    pub end: Option<usize>,
    /// For each commit of the change, the commits of the branch that are like it.
    pub alike: Vec<Vec<(usize, Likeness)>>,
    /// The commits whose files have all edits of the change.
    pub holders: Vec<usize>,
    /// The commits that have something of it without a header. Empty unless it belongs to this branch.
    pub kin: Vec<(usize, Kinship)>,
    /// Whether the files below the branch have them too, as if it only undoes its lower change.
    pub is_held_by_base: bool,
    /// Whether the branch edits one of its files, or has its commits from a protected branch.
    pub has_common_file: bool,
}

impl Traces {
    /// Returns the likest partner of each commit that has one.
    pub(crate) fn partners(&self) -> Vec<(usize, Likeness)> {
        self.alike.iter().filter_map(|it| likest(it)).collect()
    }

    /// Returns whether the branch has an unchanged copy of each commit of the change.
    pub(crate) fn has_copies(&self) -> bool {
        !self.alike.is_empty()
            && self.alike.iter().all(|found| {
                found
                    .iter()
                    .any(|(_, likeness)| *likeness >= Likeness::Unchanged)
            })
    }
}

/// Returns the likest of the commits, and the earliest of equal ones.
pub(super) fn likest(alike: &[(usize, Likeness)]) -> Option<(usize, Likeness)> {
    alike.iter().rev().max_by_key(|it| it.1).copied()
}

/// The state of a change itself. That of the changes below it does not count.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Health {
    /// Whether only its author can take it further: it is rejected, has failed or conflicts.
    pub cannot_land: bool,
    /// Whether it has a rejection or a failed check, which others may still outvote.
    pub is_criticised: bool,
    /// Whether it is built on a change that will never land.
    pub has_lost_lower: bool,
    /// Whether its end is a copy of its commit on a newer base.
    pub is_caught_up: bool,
    /// Whether the request needs a new proposal even of the same commits.
    pub needs_new_proposal: bool,
    /// Whether the request only gives it another title.
    pub is_retitled: bool,
    /// Whether it conflicts, and a panel may have a queue for that.
    pub needs_turn: bool,
}

/// An undecided change that may have to do with the branch.
#[derive(Debug, Clone)]
pub(crate) struct Change {
    pub id: EntryId,
    pub role: Role,
    pub lower: Option<EntryId>,
    pub is_on_other_branch: bool,
    pub title: Title,
    pub traces: Traces,
    pub health: Health,
}

/// A change that has landed without the branch, which has no copy of it as its base.
#[derive(Debug, Clone)]
pub(crate) struct Landed {
    pub id: EntryId,
    /// Whether it is in the stack that was last proposed from this branch.
    pub is_in_stack: bool,
    pub traces: Traces,
    /// Whether the last commit of the branch has all its edits.
    pub is_held_by_tip: bool,
}

impl Landed {
    /// Returns the last commit that was made of the change. `None` if the branch has no version of it.
    ///
    /// Any trace counts in the branch's own stack. She may have branched off in the middle of any
    /// other change, so the branch must have copies of all its commits, or one that she has edited.
    pub(super) fn last_commit(&self) -> Option<usize> {
        let partners = self.traces.partners();
        let is_edited = partners.iter().any(|it| it.1 < Likeness::Unchanged);
        if !self.is_in_stack && !is_edited && !self.traces.has_copies() {
            return None;
        }
        let last_kin = self.traces.kin.last().map(|it| it.0);
        partners.iter().map(|it| it.0).max().or(last_kin)
    }
}

/// What the author says about the top of her branch.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Top {
    /// New commits are a new change, unless they plainly revise the top one.
    #[default]
    Stacks,
    /// New commits revise the top change.
    Revises,
    Replaces(EntryId),
    New,
}

/// What the planner knows.
#[derive(Debug, Default)]
pub(crate) struct Situation {
    /// For each commit above the work of others, whether it is a merge. The last one is the tip.
    pub is_merge: Vec<bool>,
    /// Lower changes come first.
    pub changes: Vec<Change>,
    /// The earliest comes first.
    pub landed: Vec<Landed>,
    pub top: Top,
    pub is_detached: bool,
    /// Whether the author wants the commits of other members and of withdrawn changes.
    pub insists: bool,
    /// Whether she has asked for a merge, which keeps all that has landed.
    pub merges: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    Keep(EntryId),
    Revise(EntryId),
    New,
}

impl Action {
    pub(crate) fn change(self) -> Option<EntryId> {
        match self {
            Self::Keep(id) | Self::Revise(id) => Some(id),
            Self::New => None,
        }
    }
}

/// A run of commits that is one change. It begins after the level below it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Level {
    pub last: usize,
    pub action: Action,
    /// The further changes that its proposal replaces.
    pub folded: Vec<EntryId>,
    /// Whether it has only a part of the change that it revises, so that the old title does not fit.
    pub is_part: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Plan {
    /// The levels from the bottom up. The last one ends at the tip.
    pub levels: Vec<Level>,
    /// The changes of this branch that stay as they are, although no level has them.
    pub left: Vec<EntryId>,
    /// Those of them that the author has taken out of a stack whose rest she has kept.
    pub dropped: Vec<EntryId>,
    /// The changes of her stack that have landed, although the branch lacks their edits.
    pub landed_anyway: Vec<EntryId>,
}

impl Plan {
    pub(crate) fn of_one_level(action: Action, left: Vec<EntryId>) -> Self {
        let level = Level {
            last: 0,
            action,
            folded: Vec::new(),
            is_part: false,
        };
        Self {
            levels: vec![level],
            left,
            dropped: Vec::new(),
            landed_anyway: Vec::new(),
        }
    }

    /// Makes the whole branch one change. It replaces the lower changes that she has rewritten.
    pub(crate) fn merge_into_top(&mut self) {
        let Some(mut top) = self.levels.pop() else {
            return;
        };
        for level in self.levels.drain(..) {
            if let Action::Revise(id) = level.action {
                top.folded.push(id);
                top.folded.extend(level.folded);
            }
        }
        self.levels.push(top);
    }
}

/// Why nothing may be signed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Stop {
    /// These commits come from a change that is foreign or gone.
    Borrowed {
        change: EntryId,
        commits: RangeInclusive<usize>,
    },
    /// The new commits may revise this change, or may be other work.
    Doubt(EntryId),
    /// The branch has taken edits out of a landed change, and a merge would keep them.
    Edited {
        change: EntryId,
        /// All landed changes of which it has a version, the earliest first.
        versions: Vec<EntryId>,
        /// The last commit that was made of those.
        last: usize,
    },
}

/// Returns what to do with each level of a branch.
pub(crate) fn plan(situation: &Situation) -> Result<Plan, Stop> {
    let mut planner = Planner {
        situation,
        owners: BTreeMap::new(),
        places: Vec::new(),
    };
    planner.check_keeps_landed()?;
    planner.match_commits();
    planner.place_by_commits();
    planner.place_by_edits();
    planner.place_by_kin();
    planner.check_not_borrowed()?;
    let levels = planner.levels()?;
    planner.check_has_no_rival(&levels)?;
    Ok(planner.with_leftovers(levels))
}

/// Where an own change is in the branch.
struct Place<'a> {
    change: &'a Change,
    first: usize,
    last: usize,
    folded: Vec<EntryId>,
    is_part: bool,
}

impl Place<'_> {
    fn is_as_proposed(&self) -> bool {
        self.change.traces.end == Some(self.last)
    }

    fn has(&self, id: EntryId) -> bool {
        self.change.id == id || self.folded.contains(&id)
    }
}

struct Planner<'a> {
    situation: &'a Situation,
    /// The change from which a commit comes.
    owners: BTreeMap<usize, &'a Change>,
    /// From the bottom up.
    places: Vec<Place<'a>>,
}

impl<'a> Planner<'a> {
    fn tip(&self) -> usize {
        self.situation.is_merge.len().saturating_sub(1)
    }

    fn own_changes(&self) -> impl Iterator<Item = &'a Change> + use<'a> {
        self.situation.changes.iter().filter(|it| it.role.is_own())
    }

    fn place_of(&self, id: EntryId) -> Option<&Place<'a>> {
        self.places.iter().find(|it| it.has(id))
    }

    /// Stops if the branch has a version of a landed change without all its edits. If she has only
    /// added to the change, a merge leaves just the difference.
    fn check_keeps_landed(&self) -> Result<(), Stop> {
        let mut versions = Vec::from_iter(&self.situation.landed);
        versions.retain(|it| it.last_commit().is_some());
        if !self.situation.merges
            && let Some(lacking) = versions.iter().find(|it| !it.is_held_by_tip)
            && let Some(last) = versions.iter().filter_map(|it| it.last_commit()).max()
        {
            return Err(Stop::Edited {
                change: lacking.id,
                versions: versions.iter().map(|it| it.id).collect(),
                last,
            });
        }
        Ok(())
    }

    /// Pairs each commit of a change with at most one of the branch, the likest pairs first.
    fn match_commits(&mut self) {
        let mut pairs = Vec::new();
        for (index, change) in self.situation.changes.iter().enumerate() {
            for (part, alike) in change.traces.alike.iter().enumerate() {
                for &(position, likeness) in alike {
                    if change.traces.end.is_none_or(|end| position <= end) {
                        let order = (Reverse(likeness), precedence(change, likeness));
                        pairs.push(((order, (index, part), position), change));
                    }
                }
            }
        }
        pairs.sort_by_key(|pair| pair.0);
        let mut paired = Vec::new();
        for ((_, part, position), change) in pairs {
            if !paired.contains(&part) && !self.owners.contains_key(&position) {
                paired.push(part);
                self.owners.insert(position, change);
            }
        }
    }

    fn commits_of(&self, id: EntryId) -> Vec<usize> {
        let owned = self.owners.iter().filter(|(_, owner)| owner.id == id);
        owned.map(|(position, _)| *position).collect()
    }

    /// Ends each change at its last commit. So commits without a match join the change above them.
    fn place_by_commits(&mut self) {
        let mut changes = Vec::from_iter(self.own_changes());
        // Several changes can end at one commit, and the one of this branch counts.
        changes.sort_by_key(|it| (it.role != Role::Current, it.role != Role::Below));
        for change in changes {
            let commits = self.commits_of(change.id);
            if let Some(last) = change.traces.end.or(commits.last().copied())
                && self.places.iter().all(|it| it.last != last)
            {
                self.add_place(change, commits.first().copied().unwrap_or(last), last);
            }
        }
    }

    fn add_place(&mut self, change: &'a Change, first: usize, last: usize) {
        self.places.push(Place {
            change,
            first,
            last,
            folded: Vec::new(),
            is_part: false,
        });
        self.places.sort_by_key(|it| it.last);
    }

    /// Finds the changes that were split, folded into another one, or committed anew.
    fn place_by_edits(&mut self) {
        for change in self.own_changes().filter(|it| it.traces.end.is_none()) {
            let floor = change.lower.and_then(|it| self.place_of(it));
            let floor = floor.map(|it| it.last);
            if change.traces.is_held_by_base && floor.is_none() {
                continue;
            }
            let mut holders = change.traces.holders.iter().copied();
            let Some(holder) = holders.find(|it| Some(*it) >= floor) else {
                continue;
            };
            if self.place_of(change.id).is_some() {
                self.extend(change.id, holder);
                continue;
            }
            let mut places = self.places.iter_mut();
            match places.find(|it| (it.first..=it.last).contains(&holder)) {
                Some(place) if place.is_as_proposed() => {}
                Some(place) => place.folded.push(change.id),
                None if self.owners.contains_key(&holder) => {}
                None => self.add_place(change, holder, holder),
            }
        }
    }

    /// Finds the changes that were committed anew with other edits, or of which only a part is left.
    fn place_by_kin(&mut self) {
        if self.situation.top == Top::New {
            return;
        }
        for change in self.own_changes() {
            let mut kin = self.free_kin(change);
            kin.retain(|it| it.1 != Kinship::Overlap);
            if self.place_of(change.id).is_some() {
                continue;
            }
            let (Some(&(first, _)), Some(&(last, _))) = (kin.first(), kin.last()) else {
                continue;
            };
            self.add_place(change, first, last);
            if let Some(place) = self.places.iter_mut().find(|it| it.has(change.id)) {
                place.is_part = kin.iter().all(|it| it.1 == Kinship::Part);
            }
        }
    }

    /// Returns the commits that have something of a change, and that no other change has.
    fn free_kin(&self, change: &Change) -> Vec<(usize, Kinship)> {
        let mut kin = change.traces.kin.clone();
        kin.retain(|(position, _)| {
            let mut places = self.places.iter();
            !self.owners.contains_key(position)
                && !places.any(|it| (it.first..=it.last).contains(position))
        });
        kin
    }

    /// Stops if a change would stay open beside new commits that repeat one of its edits.
    fn check_has_no_rival(&self, levels: &[Level]) -> Result<(), Stop> {
        if !matches!(self.situation.top, Top::Stacks | Top::Revises) {
            return Ok(());
        }
        for change in self.own_changes() {
            if !is_planned(levels, change.id) && !self.free_kin(change).is_empty() {
                return Err(Stop::Doubt(change.id));
            }
        }
        Ok(())
    }

    /// Lets a change end at a later commit, unless another change lies on the way.
    fn extend(&mut self, id: EntryId, holder: usize) {
        let Some(last) = self.place_of(id).map(|it| it.last) else {
            return;
        };
        let is_taken = |position| {
            self.owners.contains_key(&position) || self.places.iter().any(|it| it.last == position)
        };
        if holder > last
            && !(last + 1..=holder).any(is_taken)
            && let Some(place) = self.places.iter_mut().find(|it| it.has(id))
        {
            place.last = holder;
        }
    }

    /// Stops at commits of foreign and gone changes. A change that the branch has as it was proposed
    /// is no concern here, because the branch is stacked on it, or is refused for it later.
    fn check_not_borrowed(&self) -> Result<(), Stop> {
        if self.situation.insists {
            return Ok(());
        }
        for (&last, change) in self.owners.iter().rev() {
            let is_revised_here = match change.role {
                Role::Gone { revision } => revision.and_then(|it| self.place_of(it)).is_some(),
                _ => false,
            };
            if change.role.is_own() || change.traces.end.is_some() || is_revised_here {
                continue;
            }
            let own = self.commits_of(change.id);
            let run = (0..=last).rev().take_while(|it| own.contains(it));
            return Err(Stop::Borrowed {
                change: change.id,
                commits: run.last().unwrap_or(last)..=last,
            });
        }
        Ok(())
    }

    fn levels(&self) -> Result<Vec<Level>, Stop> {
        let mut levels = Vec::<Level>::new();
        for place in &self.places {
            let is_moved = place.change.health.has_lost_lower || has_revision(&levels);
            let id = place.change.id;
            levels.push(Level {
                last: place.last,
                action: if place.is_as_proposed() && !is_moved {
                    Action::Keep(id)
                } else {
                    Action::Revise(id)
                },
                folded: place.folded.clone(),
                is_part: place.is_part,
            });
        }
        let tip = self.tip();
        let highest = self.places.last();
        let ending = highest.filter(|it| !self.has_work_above(it.last));
        let action = match (self.situation.top, ending) {
            (Top::Replaces(id), _) => return Ok(self.replacing(id, levels)),
            (Top::New, _) => Action::New,
            (_, Some(place)) => self.action_at_tip(place, &levels),
            (_, None) => self.action_for_new_commits(highest)?,
        };
        let mut folded = Vec::new();
        if ending.is_some() || action.change() == highest.map(|it| it.change.id) {
            let replaced = levels.pop().filter(|_| action != Action::New);
            folded = replaced.map(|it| it.folded).unwrap_or_default();
        }
        levels.push(Level {
            last: tip,
            action,
            folded,
            is_part: ending.is_some_and(|it| it.is_part),
        });
        Ok(levels)
    }

    /// Merges are no levels.
    fn has_work_above(&self, position: usize) -> bool {
        let mut above = self.situation.is_merge.iter().skip(position + 1);
        above.any(|is_merge| !is_merge)
    }

    /// Decides about a change after which the branch has only merges, or nothing.
    fn action_at_tip(&self, place: &Place<'_>, levels: &[Level]) -> Action {
        let Change {
            id, title, health, ..
        } = *place.change;
        let stacks = self.situation.top == Top::Stacks;
        if !place.is_as_proposed() || place.last != self.tip() {
            let is_named_by_branch = place.change.role.is_in_stack() && !self.situation.is_detached;
            let is_surely_it = is_named_by_branch || !place.change.traces.kin.is_empty();
            let is_kept_apart = place.is_as_proposed() && stacks;
            return match title {
                Title::New if !is_surely_it || is_kept_apart => Action::New,
                _ => Action::Revise(id),
            };
        }
        if health.is_retitled || levels.split_last().is_some_and(|it| has_revision(it.1)) {
            return Action::Revise(id);
        }
        let is_meant = match title {
            Title::NotGiven => true,
            Title::Same => {
                health.is_caught_up || (health.is_criticised && health.needs_new_proposal)
            }
            Title::New => false,
        };
        if stacks && !is_meant {
            // The same commit in the same words gives the same proposal.
            Action::New
        } else if health.needs_new_proposal {
            Action::Revise(id)
        } else {
            Action::Keep(id)
        }
    }

    /// Decides about the commits above the highest change.
    fn action_for_new_commits(&self, highest: Option<&Place<'_>>) -> Result<Action, Stop> {
        let mut own = self.own_changes();
        if let Some(current) = own.find(|it| it.role == Role::Current)
            && self.place_of(current.id).is_none()
            && current.health.cannot_land
        {
            return self.action_after_restart(current);
        }
        let Some(Place { change, .. }) = highest else {
            return Ok(Action::New);
        };
        let is_on_this_branch = change.role == Role::Current
            || !change.is_on_other_branch
            || (self.situation.is_detached && change.title != Title::New);
        let revises = match change.title {
            _ if self.situation.top == Top::Revises => true,
            Title::NotGiven => change.health.cannot_land,
            Title::Same => change.health.is_criticised,
            Title::New => false,
        };
        Ok(if is_on_this_branch && revises {
            Action::Revise(change.id)
        } else {
            Action::New
        })
    }

    /// Decides about new commits on a branch that has no trace of its change, which cannot land.
    fn action_after_restart(&self, current: &Change) -> Result<Action, Stop> {
        let goes_on = self.situation.top == Top::Revises && !self.situation.is_detached;
        match (current.title, current.traces.has_common_file) {
            (Title::New, true) if goes_on => Ok(Action::Revise(current.id)),
            (Title::New, _) => Ok(Action::New),
            (_, true) => Ok(Action::Revise(current.id)),
            _ if !self.situation.is_detached => Err(Stop::Doubt(current.id)),
            _ => Ok(Action::New),
        }
    }

    /// Makes the tip replace a change, with all above that change. If she has rewritten the change
    /// within a stack, the request only says what the branch shows.
    fn replacing(&self, id: EntryId, mut levels: Vec<Level>) -> Vec<Level> {
        let tip = self.tip();
        let index = self.places.iter().position(|it| it.has(id));
        let is_rewritten = self.place_of(id).is_some_and(|it| !it.is_as_proposed());
        if is_rewritten
            && let Some(highest) = self.places.last()
            && !highest.has(id)
            && !self.has_work_above(highest.last)
            && let Some(top) = levels.last_mut()
        {
            top.last = tip;
            return levels;
        }
        let below = self.places.iter().filter(|it| self.has_work_above(it.last));
        let kept = index.unwrap_or_else(|| below.count());
        let mut folded = Vec::new();
        for place in self.places.iter().skip(kept) {
            folded.extend(&place.folded);
            // A change in the middle that she has not touched is no part of her request.
            let is_absorbed = index.is_some() && !self.has_work_above(place.last);
            if (is_absorbed || !place.is_as_proposed()) && place.change.role.is_in_stack() {
                folded.push(place.change.id);
            }
        }
        folded.retain(|it| *it != id);
        levels.truncate(kept);
        levels.push(Level {
            last: tip,
            action: Action::Revise(id),
            folded,
            is_part: false,
        });
        levels
    }

    fn with_leftovers(&self, levels: Vec<Level>) -> Plan {
        let has_stack = self
            .own_changes()
            .any(|it| it.role.is_in_stack() && is_planned(&levels, it.id));
        let mut left = Vec::new();
        let mut dropped = Vec::new();
        for change in self.own_changes() {
            let is_placed = self.place_of(change.id).is_some();
            if is_planned(&levels, change.id) || (change.role == Role::Loose && !is_placed) {
                continue;
            }
            left.push(change.id);
            if has_stack && change.role.is_in_stack() && !is_placed {
                dropped.push(change.id);
            }
        }
        let landed = self.situation.landed.iter();
        let lacking = landed.filter(|it| it.is_in_stack && !it.is_held_by_tip);
        Plan {
            levels,
            left,
            dropped,
            landed_anyway: lacking.map(|it| it.id).collect(),
        }
    }
}

fn is_planned(levels: &[Level], id: EntryId) -> bool {
    let mut levels = levels.iter();
    levels.any(|it| it.action.change() == Some(id) || it.folded.contains(&id))
}

fn has_revision(levels: &[Level]) -> bool {
    let is_revised = |it: &Level| matches!(it.action, Action::Revise(_));
    levels.iter().any(is_revised)
}

/// Returns which change gets a commit that is equally like several. The lowest number wins.
fn precedence(change: &Change, likeness: Likeness) -> u8 {
    match change.role {
        role if role.is_own() && change.traces.end.is_some() => 0,
        // Otherwise a branch that has stayed at an old version would undo its revision.
        Role::Gone { .. } if likeness >= Likeness::Unchanged => 1,
        Role::Current | Role::Below => 2,
        Role::Earlier | Role::Loose => 3,
        Role::Gone { .. } | Role::Foreign => 4,
    }
}
