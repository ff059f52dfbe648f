//! What a charter changes about the people of a team, and who has consented to that
//! (`ledger-spec/accounts.md`, section 8).

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, Condition, Member, MemberKind, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Entry, Statement, Verdict};

use super::grounds::DecidingVotes;
use super::judgements::judging;

/// What a charter changes about one member.
#[derive(Debug, Clone)]
pub struct PeopleChange {
    /// The member, as the new charter names it.
    pub member: MemberName,
    pub kind: PeopleChangeKind,
    /// The people who held an affected rule, and have consented.
    pub consenting: BTreeSet<MemberName>,
    /// The holders of the affected rules for which nobody has consented.
    pub passed_over: BTreeSet<MemberName>,
}

/// A way in which the people of a team change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PeopleChangeKind {
    /// No earlier charter lists a person.
    FirstPerson,
    /// She holds a rule that only people held.
    NewHolder,
    /// She held such a rule with the key of this name.
    NewKey(MemberName),
    /// The charter newly calls the member a person, and she holds no such rule.
    NewPerson,
    /// The charter no longer calls a holder of such a rule a person.
    NoLongerPerson,
}

impl PeopleChange {
    /// Returns whether no holder of some affected rule has consented.
    pub fn lacks_consent(&self) -> bool {
        !self.passed_over.is_empty()
    }
}

/// The holders of a rule that only people held, under two charters.
struct HeldRule<'a> {
    before: BTreeSet<&'a MemberName>,
    after: BTreeSet<&'a MemberName>,
}

/// Compares a proposed charter with the one that it follows. Empty for any other proposal.
pub fn people_changes(tally: &Tally, id: EntryId) -> Vec<PeopleChange> {
    let Some((before, after)) = base_and_proposed(tally, id) else {
        return Vec::new();
    };
    let rules = rules_of_people(before, after);
    let mut earlier = tally.dag().lineage(id).skip(1);
    let had_person = earlier.any(|(_, node)| node.charter.members().iter().any(is_person));
    let signers = consenting(tally, id);
    let mut changes = Vec::new();
    for member in after.members() {
        let found = if !had_person && is_person(member) {
            Some((PeopleChangeKind::FirstPerson, Vec::new()))
        } else {
            change_of(member, &rules, before, after)
        };
        let Some((kind, affected)) = found else {
            continue;
        };
        let mut change = PeopleChange {
            member: member.name.clone(),
            kind,
            consenting: BTreeSet::new(),
            passed_over: BTreeSet::new(),
        };
        for holders in affected {
            let agreeing = &holders & &signers;
            if agreeing.is_empty() {
                change.passed_over.extend(holders.into_iter().cloned());
            }
            change.consenting.extend(agreeing.into_iter().cloned());
        }
        changes.push(change);
    }
    changes
}

/// Returns whether a member holds a rule that only people hold under `before`.
pub(super) fn holds_rule_of_people(before: &Charter, after: &Charter, member: &MemberName) -> bool {
    let rules = rules_of_people(before, after);
    rules.iter().any(|it| it.before.contains(member))
}

/// Returns what has changed about a member, with the former holders of each rule that this affects.
fn change_of<'a>(
    member: &Member,
    rules: &[HeldRule<'a>],
    before: &Charter,
    after: &Charter,
) -> Option<(PeopleChangeKind, Vec<BTreeSet<&'a MemberName>>)> {
    let name = &member.name;
    let was_person = before.member(name).is_some_and(is_person);
    let mut gained = Vec::new();
    let mut kept = Vec::new();
    for rule in rules.iter().filter(|it| it.after.contains(name)) {
        if rule.before.contains(name) {
            kept.push(rule.before.clone());
        } else {
            gained.push(rule.before.clone());
        }
    }
    let (kind, affected) = if !is_person(member) {
        (PeopleChangeKind::NoLongerPerson, kept)
    } else if let Some(old) = former_name(before, after, name) {
        (PeopleChangeKind::NewKey(old.clone()), gained)
    } else if was_person || !gained.is_empty() {
        (PeopleChangeKind::NewHolder, gained)
    } else {
        let all = rules.iter().map(|it| it.before.clone());
        let anybody = all.reduce(|one, other| &one | &other);
        (PeopleChangeKind::NewPerson, Vec::from_iter(anybody))
    };
    (!affected.is_empty()).then_some((kind, affected))
}

/// Returns the rules that only people hold under `before`.
fn rules_of_people<'a>(before: &'a Charter, after: &'a Charter) -> Vec<HeldRule<'a>> {
    let mut rules = Vec::new();
    for old in &before.rules().requirements {
        let mut later = after.rules().requirements.iter();
        let new = later.find(|it| it.name == old.name);
        rules.push(HeldRule {
            before: names_of_holders(before, old),
            after: new.map_or(BTreeSet::new(), |it| names_of_holders(after, it)),
        });
    }
    for threshold_of in [Charter::approval_of_changes, Charter::approval_of_charters] {
        let old = threshold_of(before);
        let new = threshold_of(after);
        if !old.is_quorum() || !new.is_quorum() {
            rules.push(HeldRule {
                before: old.holders().map(|it| &it.name).collect(),
                after: new.holders().map(|it| &it.name).collect(),
            });
        }
    }
    if hires_overriders(before, after) {
        rules.push(HeldRule {
            before: overriders(before),
            after: overriders(after),
        });
    }
    rules.retain(|rule| rule.before.iter().all(|it| lists_person(before, it)));
    rules
}

/// Returns whether further people hold `override` by an unchanged rule that only people held.
pub(super) fn hires_overriders(before: &Charter, after: &Charter) -> bool {
    let are_people = [before, after].into_iter().all(|charter| {
        let mut members = charter.members().iter();
        members.all(|it| is_person(it) || !charter.may_override(&it.name))
    });
    are_people
        && before.policy().overriders == after.policy().overriders
        && !new_overriders(before, after).all(|it| is_new_key_of_owner(before, after, it))
}

pub(super) fn new_overriders<'a>(
    before: &'a Charter,
    after: &'a Charter,
) -> impl Iterator<Item = &'a MemberName> {
    let names = after.members().iter().map(|member| &member.name);
    names.filter(|name| after.may_override(name) && !before.may_override(name))
}

pub(super) fn is_new_key_of_owner(before: &Charter, after: &Charter, name: &MemberName) -> bool {
    let mut members = before.members().iter();
    members.any(|it| before.may_override(&it.name) && after.renamed(before, &it.name) == Some(name))
}

fn overriders(charter: &Charter) -> BTreeSet<&MemberName> {
    let names = charter.members().iter().map(|it| &it.name);
    names.filter(|it| charter.may_override(it)).collect()
}

fn names_of_holders<'a>(charter: &'a Charter, rule: &Condition) -> BTreeSet<&'a MemberName> {
    charter.holders_of(rule).map(|it| &it.name).collect()
}

/// Returns the members that have proposed or approved a charter, and have not changed their minds.
/// Their approvals need not count in the tally.
pub fn consenting(tally: &Tally, id: EntryId) -> BTreeSet<&MemberName> {
    let mut names = BTreeSet::from_iter(tally.proposal(id).map(|it| &it.author));
    for entry in judging(tally, id) {
        if !precedes_removal(tally, entry) {
            continue;
        }
        for statement in &entry.statements {
            if let Statement::Review(review) = statement
                && review.proposal == id
            {
                if review.verdict == Verdict::Approve {
                    names.insert(&entry.member);
                } else {
                    names.remove(&entry.member);
                }
            }
        }
    }
    names
}

/// A key that was removed may be stolen, so it neither gives nor takes back a consent afterwards.
fn precedes_removal(tally: &Tally, entry: &Entry) -> bool {
    let lineage = tally.dag().lineage(tally.charter_in_force());
    let without = lineage.take_while(|(_, node)| node.charter.member(&entry.member).is_none());
    without
        .last()
        .is_none_or(|(removal, _)| DecidingVotes::of(tally, removal).know(entry))
}

/// Returns the name of the key that `name` replaces. `None` unless `after` gives a member a new
/// key.
pub(super) fn former_name<'a>(
    before: &'a Charter,
    after: &Charter,
    name: &MemberName,
) -> Option<&'a MemberName> {
    if before.member(name).is_some() {
        return None;
    }
    let mut names = before.members().iter().map(|it| &it.name);
    names.find(|old| after.renamed(before, old) == Some(name))
}

/// Returns `None` unless `id` proposes a charter.
pub(super) fn base_and_proposed(tally: &Tally, id: EntryId) -> Option<(&Charter, &Charter)> {
    let dag = tally.dag();
    let base = dag.charter(tally.charter_change(id)?.base)?;
    Some((&base.charter, &dag.charter(id)?.charter))
}

pub(super) fn is_person(member: &Member) -> bool {
    member.kind == MemberKind::Human
}

/// Returns whether a charter has a member of this name, and calls it a person.
pub fn lists_person(charter: &Charter, name: &MemberName) -> bool {
    charter.member(name).is_some_and(is_person)
}
