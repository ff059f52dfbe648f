//! Finds the values of a remote that nothing explains, and weighs what members say about them
//! (`ledger-spec/accounts.md`, section 6).

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::{Slot, Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Ancestry, Objects};

use super::books::Book;
use super::dates::date_of;
use super::notebook::Noted;
use super::notices::{Seen, Sighting, came_before, include_honest_member};

/// How many sightings with one `after` a clone notes. A server can create any number of tags.
pub const MOST_SIGHTINGS: usize = 16;

impl Sighting {
    /// Returns `None` unless the ref is in direct mode, and no decision of its chain leads to the
    /// value. Every fetch asks this, so it reads no commit.
    pub fn unless_backed(tally: &Tally, name: &RefName, value: Option<Oid>) -> Option<Self> {
        let progress = tally.ref_progress(name, value)?;
        if progress.landed > 0 || tally.period(name).is_some() {
            return None;
        }
        let after = progress.ahead.last().copied().unwrap_or(progress.root);
        Some(Self {
            after,
            name: name.clone(),
            value,
        })
    }

    /// Returns whether a member had its key before the ref's next decision. Earlier releases sign
    /// the old sightings of a clone again with each new key.
    fn can_be_by(&self, tally: &Tally, member: &MemberName) -> bool {
        let slot = Slot {
            subject: Subject::Ref(self.name.clone()),
            base: self.after,
        };
        let Some(next) = tally
            .decided_in(&slot)
            .pop()
            .and_then(|it| tally.decision(it))
        else {
            return true;
        };
        let mut charters = tally.dag().lineage(next.charter);
        charters.any(|(_, node)| node.charter.member(member).is_some())
    }

    pub fn is_explained(&self, book: &Book<'_>, objects: &Objects) -> bool {
        let tally = book.tally;
        let subject = Subject::Ref(self.name.clone());
        let mut decided = tally
            .decided_about(&subject)
            .filter_map(|id| tally.ref_change(id));
        if decided.any(|it| it.from == self.value || it.to == self.value) {
            return true;
        }
        let Some(base) = tally.chain(&subject).map(|it| it.root) else {
            return true;
        };
        let first = tally.decided_in(&Slot {
            subject: subject.clone(),
            base,
        });
        let mut starts = Vec::from_iter(
            first
                .iter()
                .filter_map(|id| Some(tally.ref_change(*id)?.from)),
        );
        if let Some(start) = book.starts.of(objects, base, &self.name)
            && start.is_timely
        {
            starts.push(start.value);
        }
        if base == tally.dag().ledger() {
            starts.extend(book.handover(&self.name).map(|it| it.value));
        }
        if starts.is_empty() || starts.contains(&self.value) {
            return true;
        }
        let Some(value) = self.value else {
            return false;
        };
        starts
            .into_iter()
            .flatten()
            .any(|start| match objects.peel(start) {
                // The ancestors of a commit that is here are here too.
                Ok(start) => objects.is_ancestor(value, start).unwrap_or(false),
                Err(_) => first.is_empty(),
            })
    }
}

/// Finds decisions by the value that they lead to. Reads those of a ref once, when first asked.
struct DecidedValues<'a> {
    tally: &'a Tally,
    refs: BTreeMap<RefName, BTreeMap<Option<Oid>, Vec<EntryId>>>,
}

impl DecidedValues<'_> {
    /// Returns a decision that had led to a sighted value before `time`. A restored or a published
    /// ledger can lag behind its branch.
    fn before(&mut self, sighting: &Sighting, time: u64) -> Option<EntryId> {
        let tally = self.tally;
        let by_value = self
            .refs
            .entry(sighting.name.clone())
            .or_insert_with_key(|name| decisions_by_value(tally, name));
        by_value
            .get(&sighting.value)?
            .iter()
            .copied()
            .find(|id| date_of(tally, *id).is_some_and(|date| date < time))
    }
}

fn decisions_by_value(tally: &Tally, name: &RefName) -> BTreeMap<Option<Oid>, Vec<EntryId>> {
    let mut by_value: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for id in tally.decided_about(&Subject::Ref(name.clone())) {
        if let Some(change) = tally.ref_change(id) {
            by_value.entry(change.to).or_default().push(id);
        }
    }
    by_value
}

/// The sightings of one ref after one decision.
#[derive(Debug, Clone)]
pub struct Sighted {
    pub name: RefName,
    pub values: BTreeSet<Option<Oid>>,
    /// The sighted commits that are here, and that the ref lacked before.
    pub commits: Vec<Oid>,
    /// The last decision, or else the root.
    after: EntryId,
    /// The signers, each with its entry.
    pub signed: BTreeMap<MemberName, EntryId>,
    /// The earliest time that a witness claims, in seconds since 1970.
    pub time: u64,
    /// When this clone saw it. `None` if it did not, or if its member has signed that.
    pub seen_here: Option<u64>,
    /// Whether an honest member or this clone saw it. Otherwise it is a claim.
    pub is_established: bool,
}

impl Sighted {
    /// Groups the signed sightings, and those that the clone of `member` has `noted`.
    pub fn all(
        tally: &Tally,
        objects: &Objects,
        noted: &[Noted],
        member: Option<&MemberName>,
    ) -> Vec<Self> {
        let mut decided = DecidedValues {
            tally,
            refs: BTreeMap::new(),
        };
        let mut groups = BTreeMap::new();
        for (entry, seen) in Seen::signed_in(tally) {
            if let Seen::Sighting(sighting) = seen
                && sighting.can_be_by(tally, &entry.member)
                && decided
                    .before(&sighting, entry.time)
                    .is_none_or(|id| came_before(tally, entry, id))
            {
                Self::add(&mut groups, &sighting, entry.time)
                    .signed
                    .entry(entry.member.clone())
                    .or_insert(entry.id);
            }
        }
        for Noted { seen, time, .. } in noted {
            if let Seen::Sighting(sighting) = seen
                && decided.before(sighting, *time).is_none()
            {
                let group = Self::add(&mut groups, sighting, *time);
                if member.is_none_or(|it| !group.signed.contains_key(it)) {
                    group.seen_here = Some(*time);
                }
            }
        }
        for group in groups.values_mut() {
            group.is_established = group.seen_here.is_some() || group.has_honest_signer(tally);
            group.commits = group.read_commits(tally, objects);
        }
        groups.into_values().collect()
    }

    fn read_commits(&self, tally: &Tally, objects: &Objects) -> Vec<Oid> {
        let slot = Slot {
            subject: Subject::Ref(self.name.clone()),
            base: self.after,
        };
        let before = match tally.ref_change(self.after) {
            Some(last) => last.to,
            None => tally
                .decided_in(&slot)
                .pop()
                .and_then(|id| tally.ref_change(id)?.from),
        };
        let mut ancestry = Ancestry::new(objects);
        let mut commits = Vec::new();
        for value in self.values.iter().flatten() {
            let Ok(tip) = ancestry.peel(*value) else {
                continue;
            };
            commits.push(tip);
            if before.is_some()
                && let Ok((new, _)) = ancestry.latest_new(tip, before, usize::MAX)
            {
                commits.extend(new);
            }
        }
        let mut listed = BTreeSet::new();
        commits.retain(|it| listed.insert(*it));
        commits
    }

    fn add<'a>(
        groups: &'a mut BTreeMap<(RefName, EntryId), Self>,
        sighting: &Sighting,
        time: u64,
    ) -> &'a mut Self {
        let group = groups
            .entry((sighting.name.clone(), sighting.after))
            .or_insert_with(|| Self {
                name: sighting.name.clone(),
                values: BTreeSet::new(),
                commits: Vec::new(),
                after: sighting.after,
                signed: BTreeMap::new(),
                time,
                seen_here: None,
                is_established: false,
            });
        group.values.insert(sighting.value);
        group.time = group.time.min(time);
        group
    }

    fn has_honest_signer(&self, tally: &Tally) -> bool {
        let charter = match tally.dag().charter(self.after) {
            Some(_) => Some(self.after),
            None => tally.decision(self.after).map(|it| it.charter),
        };
        charter
            .is_some_and(|it| include_honest_member(tally, it, &Vec::from_iter(self.signed.keys())))
    }
}
