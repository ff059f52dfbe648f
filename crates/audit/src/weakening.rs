//! Finds the rules that a charter drops or weakens. Changes of people and of safeguards are also
//! judged by who signed them.

use std::collections::BTreeSet;

use git_quorum_core::charter::{
    Charter, Condition, Member, MemberName, PathPattern, RefPattern, Threshold,
};
use git_quorum_core::consensus::{ConditionKind, Tally};
use git_quorum_core::id::EntryId;

use super::approval_changes::{ApprovalChange, approval_changes};
use super::people_changes::{
    PeopleChange, base_and_proposed, hires_overriders, is_new_key_of_owner, is_person,
    new_overriders, people_changes,
};
use super::second_person::{MissingConsent, second_people};

/// A requirement or check that asks for less than under the charter before.
#[derive(Debug, Clone)]
pub struct Weakening {
    pub kind: ConditionKind,
    pub name: MemberName,
    /// Whether no rule of this name is left.
    pub is_dropped: bool,
    /// Whether all that has changed is the key of a holder.
    pub is_new_key: bool,
    /// Whether only people held and hold it, and all that has changed is who they are.
    pub is_about_people: bool,
    /// The members that could satisfy it before.
    pub holders: Vec<MemberName>,
}

impl Weakening {
    /// Returns whether it protects less, whoever has consented.
    pub fn is_more_than_keys_or_people(&self) -> bool {
        !self.is_new_key && !self.is_about_people
    }
}

/// Compares a proposed charter with the one that it follows. Empty for any other proposal.
pub fn weakenings(tally: &Tally, proposal: EntryId) -> Vec<Weakening> {
    base_and_proposed(tally, proposal)
        .map_or(Vec::new(), |(before, after)| weaker_rules(before, after))
}

fn weaker_rules(before: &Charter, after: &Charter) -> Vec<Weakening> {
    let old_rules = before.rules();
    let new_rules = after.rules();
    let mut found = Vec::new();
    for (kind, old_list, new_list) in [
        (
            ConditionKind::Requirement,
            &old_rules.requirements,
            &new_rules.requirements,
        ),
        (ConditionKind::Check, &old_rules.checks, &new_rules.checks),
    ] {
        for old in old_list {
            let rule = Rule::of(before, old);
            if is_kept(rule, kind, after, new_list, has_no_new_key)
                || (kind == ConditionKind::Requirement && ends_with_trust(rule, after))
            {
                continue;
            }
            let is_for_people = kind == ConditionKind::Requirement && rule.holders().all(is_person);
            let is_about_people =
                is_for_people && is_kept(rule, kind, after, new_list, is_same_for_people);
            found.push(Weakening {
                kind,
                name: old.name.clone(),
                is_dropped: new_list.iter().all(|new| new.name != old.name),
                // Under another name, a rule would escape the question of consent.
                is_new_key: (is_about_people || !is_for_people)
                    && is_kept(rule, kind, after, new_list, has_no_new_person),
                is_about_people,
                holders: rule.holders().map(|member| member.name.clone()).collect(),
            });
        }
    }
    found
}

/// Returns whether a later charter ends all trust, and each of its approvers alone would satisfy an old
/// requirement. That one has then only mattered for exempt changes.
fn ends_with_trust(old: Rule<'_>, after: &Charter) -> bool {
    let mut approvers = after.approval_of_changes().holders();
    !old.charter.trust().is_empty()
        && after.trust().is_empty()
        && !old.condition.charter
        && !old.condition.not_author
        && old.condition.count == 1
        && approvers.all(|approver| old.holders().any(|holder| holder.name == approver.name))
}

/// Returns whether one of the `conditions` of a later charter does the work of an old rule.
fn is_kept(
    old: Rule<'_>,
    kind: ConditionKind,
    after: &Charter,
    conditions: &[Condition],
    has_no_new_holder: fn(Rule<'_>, Rule<'_>) -> bool,
) -> bool {
    if loses_a_ref(old.condition, old.charter, after) {
        return false;
    }
    conditions.iter().any(|new| {
        let has_old_holders = has_no_new_holder(old, Rule::of(after, new));
        // A check is a test with a name, and more testers do not weaken it.
        let is_same_rule = match kind {
            ConditionKind::Check => {
                new.name == old.condition.name && (new.by == old.condition.by || has_old_holders)
            }
            _ => has_old_holders,
        };
        is_same_rule && asks_as_much(new, old.condition)
    })
}

/// Returns whether a proposed charter takes `override` away from a member.
pub fn takes_override_from(tally: &Tally, proposal: EntryId, member: &MemberName) -> bool {
    base_and_proposed(tally, proposal)
        .is_some_and(|(before, after)| before.may_override(member) && !after.may_override(member))
}

/// Returns whether a proposed charter gives a member `override`, or ends objections.
pub fn weakens_policy(tally: &Tally, proposal: EntryId) -> bool {
    base_and_proposed(tally, proposal).is_some_and(|(before, after)| {
        has_weaker_policy(before, after) && !only_hires_overriders(before, after)
    })
}

/// Returns whether the policy is weaker only because people join an unchanged rule of people.
fn only_hires_overriders(before: &Charter, after: &Charter) -> bool {
    hires_overriders(before, after) && !ends_objections(before, after)
}

/// A holder's new key makes no new holder.
fn has_weaker_policy(before: &Charter, after: &Charter) -> bool {
    ends_objections(before, after)
        || !new_overriders(before, after).all(|it| is_new_key_of_owner(before, after, it))
}

fn ends_objections(before: &Charter, after: &Charter) -> bool {
    before.policy().objections && !after.policy().objections
}

/// Returns whether `new` needs as many holders as `old`, for at least the same changes.
fn asks_as_much(new: &Condition, old: &Condition) -> bool {
    new.charter == old.charter
        && new.count >= old.count
        && (new.not_author || !old.not_author)
        && (has_all(&new.paths, &old.paths)
            || (!old.paths.is_empty() && covers(&new.paths, &old.paths)))
        && has_all(&new.refs, &old.refs)
}

/// Compares patterns as texts, so a pattern that is rewritten counts as lost. An empty list covers
/// everything.
fn has_all<T: PartialEq>(new: &[T], old: &[T]) -> bool {
    new.is_empty() || (!old.is_empty() && old.iter().all(|pattern| new.contains(pattern)))
}

/// Returns whether `wider` has each of these patterns, or the one for all paths.
fn covers(wider: &[PathPattern], patterns: &[PathPattern]) -> bool {
    wider.iter().any(|it| it.as_str() == "**") || patterns.iter().all(|it| wider.contains(it))
}

/// Returns `None` unless a tool may combine more changes without a new review.
fn more_merges(before: &Charter, after: &Charter) -> Option<RuleChange> {
    if after.rules().carry_over && !before.rules().carry_over {
        return Some(RuleChange::MoreMerges);
    }
    let old_lines = &before.workflow().lines;
    let new_lines = &after.workflow().lines;
    let old = before.policy();
    let new = after.policy();
    let has_no_new_path = covers(old_lines, new_lines)
        && covers(&old.lists, &new.lists)
        && covers(&new.lines_except, &old.lines_except);
    if new_lines.is_empty() || has_no_new_path {
        None
    } else if old_lines.is_empty() {
        Some(RuleChange::LinesBegin)
    } else {
        Some(RuleChange::MoreMerges)
    }
}

/// Returns whether members of one fault domain now count as independent for some rule.
fn splits_a_domain(before: &Charter, after: &Charter) -> bool {
    let rules = before.rules();
    let mut conditions = rules.requirements.iter().chain(&rules.checks);
    let thresholds = [before.approval_of_changes(), before.approval_of_charters()];
    let counts_domains = conditions.any(|it| it.count > 1 || it.not_author)
        || thresholds
            .iter()
            .any(|it| it.leaves_out_author() || (!it.is_quorum() && it.needed() > 1));
    if !counts_domains {
        return false;
    }
    let moves = BTreeSet::from_iter(
        before
            .members()
            .iter()
            .filter_map(|it| Some((&it.domain, &after.member(&it.name)?.domain))),
    );
    moves.len() > BTreeSet::from_iter(moves.iter().map(|(old, _)| old)).len()
}

/// A requirement or a check, in its charter.
#[derive(Clone, Copy)]
struct Rule<'a> {
    charter: &'a Charter,
    condition: &'a Condition,
}

impl<'a> Rule<'a> {
    fn of(charter: &'a Charter, condition: &'a Condition) -> Self {
        Self { charter, condition }
    }

    fn holders(self) -> impl Iterator<Item = &'a Member> {
        let members = self.charter.members().iter();
        members.filter(move |it| self.condition.by.include(it))
    }
}

/// Returns whether every key that satisfies the new rule satisfied the old one.
fn has_no_new_key(old: Rule<'_>, new: Rule<'_>) -> bool {
    new.holders()
        .all(|holder| old.holders().any(|it| it.name == holder.name))
}

/// The same, but a holder may have replaced its key.
fn has_no_new_person(old: Rule<'_>, new: Rule<'_>) -> bool {
    new.holders().all(|holder| {
        old.holders().any(|it| {
            let name = new.charter.renamed(old.charter, &it.name);
            *name.unwrap_or(&it.name) == holder.name
        })
    })
}

/// Returns whether the new rule has the name of the old one, and only people hold it.
fn is_same_for_people(old: Rule<'_>, new: Rule<'_>) -> bool {
    new.condition.name == old.condition.name && new.holders().all(is_person)
}

/// Returns whether a ref that the rule is for is no longer protected.
fn loses_a_ref(rule: &Condition, before: &Charter, after: &Charter) -> bool {
    if rule.charter {
        return false;
    }
    before.protected().iter().any(|pattern| {
        // The text of a pattern matches each pattern that covers all its refs.
        let text = pattern.as_str();
        let mut own = rule.refs.iter();
        let overlaps = rule.refs.is_empty()
            || own.any(|refs| refs.matches(text) || pattern.matches(refs.as_str()));
        overlaps && !after.protected().iter().any(|kept| kept.matches(text))
    })
}

/// A change of the rules that an audit names (`ledger-spec/accounts.md`, section 8).
#[derive(Debug, Clone)]
pub enum RuleChange {
    /// The quorum, its share of the voters, or the number of tolerated faults is lower.
    Quorum {
        old: Threshold,
        new: Threshold,
    },
    /// New voters or keys are a quorum by themselves.
    NewKeys {
        voters: Vec<MemberName>,
        /// Whether the keys of an old quorum still vote.
        old_quorum_remains: bool,
        /// Whether the approval of a voter counts for changes or for charters.
        do_voters_approve: bool,
    },
    Approval(ApprovalChange),
    People(PeopleChange),
    /// Fewer than two people have changed a safeguard.
    Alone(MissingConsent),
    /// A successor gives a check another command. Nobody can consent to a genesis.
    CommandOfSuccessor(MemberName),
    OwnApprovalCounts,
    ConcentratedDomains,
    SplitDomain,
    MoreMerges,
    /// More changes land without an approval. These are all patterns that are trusted now.
    MoreTrust(Vec<PathPattern>),
    /// Lines are merged from now on. No valid charter does that without a check of each merge.
    LinesBegin,
    Unprotects(RefPattern),
    Rule(Weakening),
    /// A check runs another command, or none.
    Command {
        check: MemberName,
        old: String,
        new: Option<String>,
    },
    NoAnswer(MemberName),
    Policy,
}

impl RuleChange {
    /// Returns whether an approval rule, a requirement or a check protects less.
    pub fn weakens_a_rule(&self) -> bool {
        matches!(
            self,
            Self::Rule(_) | Self::Approval(_) | Self::People(_) | Self::MoreTrust(_)
        ) && self.protects_less()
    }

    /// Returns whether a person should look at it. Otherwise it is a part of ordinary life.
    pub fn protects_less(&self) -> bool {
        match self {
            Self::Quorum { old, new } => {
                let follows_voters = old.q.saturating_sub(new.q) <= old.n.saturating_sub(new.n);
                !follows_voters || (new.q == 1 && old.q > 1)
            }
            Self::NewKeys {
                old_quorum_remains,
                do_voters_approve,
                ..
            } => *do_voters_approve && !old_quorum_remains,
            Self::Approval(change) => change.is_lower,
            Self::People(change) => change.lacks_consent(),
            Self::Rule(weakening) => !weakening.is_new_key,
            Self::Command { new, .. } => new.is_none(),
            Self::LinesBegin => false,
            _ => true,
        }
    }
}

/// Compares a proposed charter with the one that it follows. Empty for any other proposal.
pub fn rule_changes(tally: &Tally, proposal: EntryId) -> Vec<RuleChange> {
    let Some((before, after)) = base_and_proposed(tally, proposal) else {
        return Vec::new();
    };
    let mut changes = rule_changes_between(before, after);
    changes.retain(|it| match it {
        RuleChange::Rule(rule) => !rule.is_about_people,
        RuleChange::Policy => !only_hires_overriders(before, after),
        _ => true,
    });
    changes.extend(
        people_changes(tally, proposal)
            .into_iter()
            .map(RuleChange::People),
    );
    changes.extend(MissingConsent::of(tally, proposal).map(RuleChange::Alone));
    let (old, new): (Vec<_>, Vec<_>) = after
        .voters()
        .partition(|it| before.voters().any(|old| old.key == it.key));
    if new.len() >= after.threshold().q {
        changes.push(RuleChange::NewKeys {
            voters: new.iter().map(|it| it.name.clone()).collect(),
            old_quorum_remains: old.len() >= before.threshold().q,
            do_voters_approve: after.voters().any(|it| {
                after.approval_of_changes().is_held_by(it)
                    || after.approval_of_charters().is_held_by(it)
            }),
        });
    }
    changes
}

/// Compares the first charter of a successor with the last one before it. Ignores new keys, which are
/// its purpose.
pub fn rule_changes_at_handover(before: &Charter, after: &Charter) -> Vec<RuleChange> {
    let mut changes = Vec::new();
    for change in rule_changes_between(before, after) {
        if let RuleChange::Command { check, .. } = &change
            && !second_people(before).is_empty()
        {
            changes.push(RuleChange::CommandOfSuccessor(check.clone()));
        }
        changes.push(change);
    }
    changes
}

fn rule_changes_between(before: &Charter, after: &Charter) -> Vec<RuleChange> {
    let mut changes = Vec::new();
    let old = before.threshold();
    let new = after.threshold();
    if new.q < old.q || new.f < old.f || (new.q == old.q && new.n > old.n) {
        changes.push(RuleChange::Quorum { old, new });
    }
    changes.extend(
        approval_changes(before, after)
            .into_iter()
            .map(RuleChange::Approval),
    );
    let has_quorum =
        after.approval_of_changes().is_quorum() || after.approval_of_charters().is_quorum();
    if has_quorum && after.rules().own_approval_counts && !before.rules().own_approval_counts {
        changes.push(RuleChange::OwnApprovalCounts);
    }
    if after.rules().allow_concentrated_domains && !before.rules().allow_concentrated_domains {
        changes.push(RuleChange::ConcentratedDomains);
    }
    if splits_a_domain(before, after) {
        changes.push(RuleChange::SplitDomain);
    }
    changes.extend(more_merges(before, after));
    if after.trust().is_wider_than(before.trust()) {
        changes.push(RuleChange::MoreTrust(after.trust().trusted.clone()));
    }
    for pattern in before.protected() {
        let mut kept = after.protected().iter();
        if !kept.any(|it| it.matches(pattern.as_str())) {
            changes.push(RuleChange::Unprotects(pattern.clone()));
        }
    }
    let rules = weaker_rules(before, after);
    for step in &before.workflow().steps {
        if rules
            .iter()
            .any(|it| it.name == step.name && !it.is_new_key)
        {
            continue;
        }
        let mut steps = after.workflow().steps.iter();
        let now = steps.find(|it| it.name == step.name);
        if let Some(command) = &step.run
            && now.is_none_or(|it| it.run != step.run)
        {
            changes.push(RuleChange::Command {
                check: step.name.clone(),
                old: command.clone(),
                new: now.and_then(|it| it.run.clone()),
            });
        }
        if step.answer && !now.is_some_and(|it| it.answer) {
            changes.push(RuleChange::NoAnswer(step.name.clone()));
        }
    }
    changes.extend(rules.into_iter().map(RuleChange::Rule));
    if has_weaker_policy(before, after) {
        changes.push(RuleChange::Policy);
    }
    changes
}
