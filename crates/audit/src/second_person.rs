//! Where the rules ask for a second person, one person must not change alone what enforces that
//! (`ledger-spec/accounts.md`, section 8).

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, Condition, Member, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Verdict};

use super::judgements::judging;
use super::people_changes::{
    base_and_proposed, consenting, holds_rule_of_people, is_person, people_changes,
};

/// A part of the charter whose change needs two people.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Safeguard {
    Checks,
    Approvers,
    Overriders,
    Trust,
}

/// A charter that changes safeguards, and to which fewer than two people have consented.
#[derive(Debug, Clone)]
pub struct MissingConsent {
    pub charter: EntryId,
    pub changed: Vec<Safeguard>,
    /// The second people who have consented. All are of one fault domain.
    pub consenting: BTreeSet<MemberName>,
    /// Those who could still consent. Never empty.
    pub awaited: BTreeSet<MemberName>,
}

impl MissingConsent {
    /// Returns `None` unless `id` proposes such a charter, and a listed key could still consent.
    pub fn of(tally: &Tally, id: EntryId) -> Option<Self> {
        let (before, after) = base_and_proposed(tally, id)?;
        let changed = changed_safeguards(before, after);
        if changed.is_empty() {
            return None;
        }
        let signers = consenting(tally, id);
        let (agreeing, mut others): (Vec<_>, Vec<_>) = second_people(before)
            .into_iter()
            .partition(|it| signers.contains(&it.name));
        let domains = BTreeSet::from_iter(agreeing.iter().map(|it| &it.domain));
        let in_force = &tally.dag().charter(tally.charter_in_force())?.charter;
        others.retain(|it| !domains.contains(&it.domain) && in_force.member(&it.name).is_some());
        if domains.len() > 1 || others.is_empty() {
            return None;
        }
        Some(Self {
            charter: id,
            changed,
            consenting: names(agreeing),
            awaited: names(others),
        })
    }

    /// Returns whether a member could consent, and has neither refused nor abstained.
    pub fn asks(&self, tally: &Tally, member: &MemberName) -> bool {
        let entries = judging(tally, self.charter).into_iter();
        let mut said = entries
            .filter(|it| it.member == *member)
            .flat_map(|it| &it.statements);
        self.awaited.contains(member)
            && !said.any(
                |it| matches!(it, Statement::Review(review) if review.proposal == self.charter),
            )
    }
}

/// Returns whether a statement approves a change of people or of a safeguard, and its member is one
/// of the people whose consent that needs.
pub fn is_consent(tally: &Tally, member: &MemberName, statement: &Statement) -> bool {
    let Statement::Review(review) = statement else {
        return false;
    };
    let Some((before, after)) = base_and_proposed(tally, review.proposal) else {
        return false;
    };
    if review.verdict != Verdict::Approve {
        return false;
    }
    if second_people(before).iter().any(|it| it.name == *member)
        && !changed_safeguards(before, after).is_empty()
    {
        return true;
    }
    holds_rule_of_people(before, after, member)
        && !people_changes(tally, review.proposal).is_empty()
}

/// Returns the holders of the rules that ask every change for a second person. Empty if no rule does.
pub fn second_people(charter: &Charter) -> Vec<&Member> {
    let mut rules = Vec::new();
    let threshold = charter.approval_of_changes();
    if !threshold.is_quorum() && (threshold.leaves_out_author() || threshold.needed() > 1) {
        rules.push(Vec::from_iter(threshold.holders()));
    }
    for rule in &charter.rules().requirements {
        if is_for_every_change(rule) && (rule.not_author || rule.count > 1) {
            rules.push(Vec::from_iter(charter.holders_of(rule)));
        }
    }
    rules.retain(|holders| holders.iter().copied().all(is_person));
    rules.concat()
}

/// Returns the safeguards that differ. Empty unless `before` asks for a second person.
pub(super) fn changed_safeguards(before: &Charter, after: &Charter) -> Vec<Safeguard> {
    let mut changed = Vec::new();
    if second_people(before).is_empty() {
        return changed;
    }
    if checks(before) != checks(after) {
        changed.push(Safeguard::Checks);
    }
    if approvers(before) != approvers(after) {
        changed.push(Safeguard::Approvers);
    }
    if overriders(before) != overriders(after) {
        changed.push(Safeguard::Overriders);
    }
    if after.trust().is_wider_than(before.trust()) {
        changed.push(Safeguard::Trust);
    }
    changed
}

/// Returns the command that a check has under a charter, if one person has put it in the place of
/// another one, and no second person has consented.
pub fn command_without_consent<'a>(
    tally: &'a Tally,
    charter: EntryId,
    check: &MemberName,
) -> Option<&'a str> {
    let present = tally.dag().charter(charter)?.charter.command_of(check)?;
    let mut agreed = Some(present);
    for (id, _) in tally.dag().lineage(charter) {
        if let Some((before, after)) = base_and_proposed(tally, id)
            && before.command_of(check) != after.command_of(check)
        {
            if MissingConsent::of(tally, id).is_none() {
                break;
            }
            agreed = before.command_of(check);
        }
    }
    (agreed != Some(present)).then_some(present)
}

/// Returns whether no change of a protected ref can be decided without two people.
pub fn demands_two_people(charter: &Charter) -> bool {
    if !overriders(charter).is_empty() || !charter.trust().is_empty() {
        return false;
    }
    let threshold = charter.approval_of_changes();
    let programs = threshold.holders().filter(|it| !is_person(it));
    let by_programs = threshold.weight(programs.map(|it| &it.name));
    let needed = threshold.needed().saturating_sub(by_programs);
    // A quorum counts members, and one person can have several.
    let is_countable = !threshold.is_quorum() || has_one_key_each(charter);
    if is_countable && are_two(charter, needed, threshold.leaves_out_author()) {
        return true;
    }
    let mut requirements = charter.rules().requirements.iter();
    requirements.any(|rule| {
        is_for_every_change(rule)
            && rule.refs.is_empty()
            && charter.holders_of(rule).all(is_person)
            && are_two(charter, rule.count, rule.not_author)
    })
}

/// An author is one of the two only if no program can propose a change.
fn are_two(charter: &Charter, approving_people: usize, not_author: bool) -> bool {
    let is_author_a_person = not_author && charter.members().iter().all(is_person);
    approving_people + usize::from(is_author_a_person) > 1
}

fn has_one_key_each(charter: &Charter) -> bool {
    let people = Vec::from_iter(charter.voters().filter(|it| is_person(it)));
    BTreeSet::from_iter(people.iter().map(|it| &it.domain)).len() == people.len()
}

fn is_for_every_change(rule: &Condition) -> bool {
    !rule.charter && rule.paths.is_empty()
}

/// All that decides whether a check passes.
#[derive(PartialEq)]
struct Check<'a> {
    rule: &'a Condition,
    testers: BTreeSet<MemberName>,
    command: Option<&'a str>,
}

fn checks(charter: &Charter) -> Vec<Check<'_>> {
    let rules = charter.rules().checks.iter();
    let checks = rules.map(|rule| Check {
        rule,
        testers: names(charter.holders_of(rule)),
        command: charter.command_of(&rule.name),
    });
    checks.collect()
}

/// A name belongs to one key, so a new key changes this too.
fn approvers(charter: &Charter) -> BTreeSet<MemberName> {
    names(second_people(charter))
}

fn overriders(charter: &Charter) -> BTreeSet<MemberName> {
    let members = charter.members().iter();
    names(members.filter(|it| charter.may_override(&it.name)))
}

fn names<'a>(members: impl IntoIterator<Item = &'a Member>) -> BTreeSet<MemberName> {
    members.into_iter().map(|it| it.name.clone()).collect()
}
