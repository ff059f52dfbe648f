//! Where refs stood when their protection began or ended (`ledger-spec/accounts.md`, section 5).

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, MemberName, RefName, RefPattern};
use git_quorum_core::consensus::{Slot, Subject, Tally};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::Entry;
use git_quorum_repository::repo::Objects;

use super::notebook::Noted;
use super::notices::{Seen, Start, came_before};

/// How many bytes of a start list refs by name.
const LISTED_BYTES: usize = 8000;
/// Into how many groups the other refs are divided.
const GROUPS: usize = 64;

pub type Values = BTreeMap<RefName, Oid>;

/// A charter, compared with the one before it.
#[derive(Clone, Copy)]
pub struct Transition<'a> {
    id: EntryId,
    before: Option<&'a Charter>,
    after: &'a Charter,
}

impl<'a> Transition<'a> {
    /// Returns `None` unless `id` is the genesis, or proposes a charter.
    pub fn to(tally: &'a Tally, id: EntryId) -> Option<Self> {
        let node = tally.dag().charter(id)?;
        let base = node.base.and_then(|it| tally.dag().charter(it));
        Some(Self {
            id,
            before: base.map(|it| &it.charter),
            after: &node.charter,
        })
    }

    /// Returns the transition to the first charter of a ledger that is not loaded.
    pub fn to_first(ledger: EntryId, charter: &'a Charter) -> Self {
        Self {
            id: ledger,
            before: None,
            after: charter,
        }
    }

    fn begins(&self, name: &RefName) -> bool {
        is_direct(self.after, name) && !self.before.is_some_and(|it| it.protects(name))
    }

    fn ends(&self, name: &RefName) -> bool {
        !self.after.protects(name) && self.before.is_some_and(|it| is_direct(it, name))
    }

    /// Returns patterns that cover each ref whose protection begins or ends.
    pub fn patterns(&self) -> Vec<&'a RefPattern> {
        let old = self.before.map_or(&[][..], Charter::protected);
        let new = self.after.protected();
        let mut changed = Vec::from_iter(old.iter().chain(new));
        changed.retain(|it| match it.exact() {
            Some(name) => self.begins(&name) || self.ends(&name),
            None => old.contains(it) != new.contains(it),
        });
        changed
    }

    /// Returns the start for a remote that shows these values.
    pub fn start(&self, mut shown: Values) -> Start {
        shown.retain(|name, _| self.begins(name) || self.ends(name));
        let mut start = Start {
            charter: self.id,
            digests: Vec::new(),
            refs: Values::new(),
        };
        let mut bytes = 0;
        for (name, value) in &shown {
            // No escape of JSON is longer than that of the same bytes here.
            bytes += format!(
                "\"{}\":\"{value}\",",
                name.as_str().as_bytes().escape_ascii()
            )
            .len();
            if bytes > LISTED_BYTES {
                let groups = self.groups(&start, &shown);
                start.digests = groups.iter().map(|it| digest(it, None)).collect();
                break;
            }
            start.refs.insert(name.clone(), *value);
        }
        start
    }

    /// Divides the refs whose protection begins, and that a start does not list.
    fn groups(&self, start: &Start, values: &Values) -> Vec<Values> {
        let mut groups = vec![Values::new(); GROUPS];
        for (name, value) in values {
            if self.begins(name)
                && !start.refs.contains_key(name)
                && let Some(group) = groups.get_mut(group_of(name))
            {
                group.insert(name.clone(), *value);
            }
        }
        groups
    }
}

/// Returns whether the starts and sightings of a member have weight under a charter.
pub fn is_witness(charter: &Charter, member: &MemberName) -> bool {
    charter.votes(member) || charter.approval_of_changes().has_holder(member)
}

fn is_direct(charter: &Charter, name: &RefName) -> bool {
    charter.protects(name) && charter.forge().branch(name).is_none()
}

fn group_of(name: &RefName) -> usize {
    let [first, ..] = *Digest::of(name.as_str().as_bytes()).bytes();
    usize::from(first) % GROUPS
}

fn digest(group: &Values, without: Option<&RefName>) -> String {
    let kept = group.iter().filter(|(name, _)| Some(*name) != without);
    let lines = String::from_iter(kept.map(|(name, value)| format!("{value} {name}\n")));
    format!("{:.32}", Digest::of(lines.as_bytes()).to_string())
}

/// One member's start, with the refs that its digests confirm.
struct Witness<'a> {
    member: MemberName,
    transition: Transition<'a>,
    is_proposer: bool,
    /// Whether its value can count as the start. Otherwise it only confirms one.
    has_say: bool,
    is_timely: bool,
    start: Start,
    /// The groups that do not match their digests.
    changed: BTreeSet<usize>,
}

impl<'a> Witness<'a> {
    /// Returns `None` if the start is malformed, or if its charter was never in force.
    fn new(tally: &'a Tally, member: &MemberName, start: Start, is_timely: bool) -> Option<Self> {
        let dag = tally.dag();
        dag.lineage(tally.charter_in_force())
            .find(|(id, _)| *id == start.charter)?;
        let transition = Transition::to(tally, start.charter)?;
        let is_proposer = dag.entry(dag.find(start.charter)?).member == *member;
        let is_approver = is_timely && transition.before.is_some_and(|it| is_witness(it, member));
        let is_whole = [0, GROUPS].contains(&start.digests.len());
        is_whole.then(|| Self {
            member: member.clone(),
            transition,
            is_proposer,
            has_say: is_proposer || is_approver,
            is_timely,
            start,
            changed: BTreeSet::new(),
        })
    }

    fn open_digests(&mut self, tally: &Tally, present: &Values) {
        let mut first = present.clone();
        for id in first_decisions(tally, self.start.charter) {
            if let Some(change) = tally.ref_change(id) {
                first.remove(&change.name);
                first.extend(change.from.map(|it| (change.name.clone(), it)));
            }
        }
        let groups = self.transition.groups(&self.start, &first);
        for (index, (group, signed)) in groups.iter().zip(&self.start.digests).enumerate() {
            let mut guesses = [None].into_iter().chain(group.keys().map(Some));
            let Some(new) = guesses.find(|it| digest(group, *it) == *signed) else {
                self.changed.insert(index);
                continue;
            };
            let old = group.iter().filter(|(name, _)| Some(*name) != new);
            self.start
                .refs
                .extend(old.map(|(name, value)| (name.clone(), *value)));
        }
    }

    /// Returns `None` if this start does not tell.
    fn about(&self, name: &RefName) -> Option<StartValue> {
        let value = self.start.refs.get(name).copied();
        let is_told = if self.transition.begins(name) {
            value.is_some() || !self.changed.contains(&group_of(name))
        } else {
            self.transition.ends(name) && (value.is_some() || self.start.digests.is_empty())
        };
        is_told.then(|| StartValue {
            value,
            source: self.member.clone(),
            is_timely: self.is_timely,
            others: BTreeMap::new(),
        })
    }
}

/// Returns the decisions about refs that have a charter as their base.
fn first_decisions(tally: &Tally, base: EntryId) -> impl Iterator<Item = EntryId> {
    let subjects = tally.proposed_refs().cloned().map(Subject::Ref);
    subjects.flat_map(move |subject| tally.decided_in(&Slot { subject, base }))
}

/// Returns whether an entry was signed before anything could follow from a charter.
fn is_timely(tally: &Tally, charter: EntryId, entry: &Entry) -> bool {
    if charter == tally.dag().ledger() {
        return first_decisions(tally, charter).all(|id| came_before(tally, entry, id));
    }
    came_before(tally, entry, charter)
}

/// The start that counts for one ref.
#[derive(Debug, Clone)]
pub struct StartValue {
    /// `None` if the ref was absent.
    pub value: Option<Oid>,
    pub source: MemberName,
    pub is_timely: bool,
    /// The members that saw another value.
    pub others: BTreeMap<MemberName, Option<Oid>>,
}

/// The starts of one ledger.
pub struct Starts<'a>(Vec<Witness<'a>>);

impl<'a> Starts<'a> {
    /// Reads the signed starts, and those that this clone has `noted` and not signed.
    pub fn read(tally: &'a Tally, noted: &[Noted], present: &Values) -> Self {
        let mut all = Vec::new();
        for (entry, seen) in Seen::signed_in(tally) {
            if let Seen::Start(start) = seen {
                let is_timely = is_timely(tally, start.charter, entry);
                all.extend(Witness::new(tally, &entry.member, start, is_timely));
            }
        }
        all.sort_by_key(|it| !it.is_timely);
        for Noted { seen, signer, .. } in noted {
            if let (Seen::Start(start), Some(member)) = (seen, signer) {
                all.extend(Witness::new(tally, member, start.clone(), true));
            }
        }
        let mut heard = BTreeSet::new();
        all.retain(|it| heard.insert((it.member.clone(), it.start.charter)));
        for witness in all.iter_mut().filter(|it| !it.start.digests.is_empty()) {
            witness.open_digests(tally, present);
        }
        Self(all)
    }

    /// Returns where a ref stood when a charter began or ceased to protect it.
    pub fn of(&self, objects: &Objects, charter: EntryId, name: &RefName) -> Option<StartValue> {
        let mut witnesses = Vec::from_iter(&self.0);
        witnesses.retain(|it| it.has_say && it.start.charter == charter);
        let before = witnesses.first()?.transition.before;
        let proposed = witnesses
            .iter()
            .find(|it| it.is_proposer)
            .and_then(|it| it.about(name));
        let told = Vec::from_iter(witnesses.iter().filter_map(|it| it.about(name)));
        let mut differing = told.clone();
        differing.retain(|it| proposed.as_ref().is_none_or(|own| own.value != it.value));
        let names = Vec::from_iter(differing.iter().map(|it| &it.source));
        let is_outweighed =
            before.is_some_and(|it| it.approval_of_changes().has_honest_member(&names));
        let mut chosen = if is_outweighed {
            differing
                .into_iter()
                .reduce(|one, other| older(objects, one, other))?
        } else {
            proposed?
        };
        let others = told.into_iter().filter(|it| it.value != chosen.value);
        chosen.others = others.map(|it| (it.source, it.value)).collect();
        Some(chosen)
    }

    /// Returns where each member saw a ref, also if its start can only confirm another one.
    pub(super) fn seen(&self, charter: EntryId, name: &RefName) -> Vec<StartValue> {
        let witnesses = self.0.iter().filter(|it| it.start.charter == charter);
        witnesses.filter_map(|it| it.about(name)).collect()
    }

    /// Returns the refs that the proposers of charters have seen.
    pub(super) fn names(&self) -> impl Iterator<Item = &RefName> {
        self.0
            .iter()
            .filter(|it| it.is_proposer)
            .flat_map(|it| it.start.refs.keys())
    }

    /// Returns the charters with digests that the refs no longer match.
    pub fn unmatched(&self) -> impl Iterator<Item = Transition<'a>> {
        let changed = self
            .0
            .iter()
            .filter(|it| it.is_proposer && !it.changed.is_empty());
        changed.map(|it| it.transition)
    }
}

fn older(objects: &Objects, one: StartValue, other: StartValue) -> StartValue {
    let is_other_older = match (one.value, other.value) {
        (None, _) => false,
        (_, None) => true,
        // A value that cannot be read may be a lie, so the other one counts.
        (Some(one), Some(other)) => {
            objects.peel(one).is_err() || objects.is_ancestor(other, one).unwrap_or(false)
        }
    };
    if is_other_older { other } else { one }
}
