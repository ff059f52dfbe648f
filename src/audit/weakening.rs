//! Finds the rules that a charter drops or weakens. Compares charters only.

use std::collections::BTreeSet;

use crate::charter::{Charter, Condition, Member, MemberName, PathPattern};
use crate::consensus::{ConditionKind, Tally};
use crate::id::EntryId;
use crate::wording::with_and;

/// A requirement or check that asks for less than under the charter before.
#[derive(Debug)]
pub(crate) struct Weakening {
    pub kind: ConditionKind,
    pub name: MemberName,
    /// Whether no rule of this name is left.
    pub is_dropped: bool,
    /// The members that could satisfy it before.
    pub holders: Vec<MemberName>,
}

/// Compares a proposed charter with the one that it follows. Empty for any other proposal.
pub(crate) fn weakenings(tally: &Tally, proposal: EntryId) -> Vec<Weakening> {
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
            let is_kept = new_list.iter().any(|new| {
                // A check is a test with a name, and more testers do not weaken it.
                let is_same_rule = match kind {
                    ConditionKind::Check => {
                        new.name == old.name
                            && (new.by == old.by || has_no_new_holder((before, old), (after, new)))
                    }
                    _ => has_no_new_holder((before, old), (after, new)),
                };
                is_same_rule && asks_as_much(new, old)
            });
            if is_kept && !loses_a_ref(old, before, after) {
                continue;
            }
            let holders = before.members().iter().filter(|it| old.by.include(it));
            found.push(Weakening {
                kind,
                name: old.name.clone(),
                is_dropped: new_list.iter().all(|new| new.name != old.name),
                holders: holders.map(|member| member.name.clone()).collect(),
            });
        }
    }
    found
}

/// Returns whether a proposed charter takes `override` away from a member.
pub(crate) fn takes_override_from(tally: &Tally, proposal: EntryId, member: &MemberName) -> bool {
    base_and_proposed(tally, proposal)
        .is_some_and(|(before, after)| before.may_override(member) && !after.may_override(member))
}

/// Returns whether a proposed charter gives a member `override`, or ends objections.
pub(crate) fn weakens_policy(tally: &Tally, proposal: EntryId) -> bool {
    base_and_proposed(tally, proposal)
        .is_some_and(|(before, after)| has_weaker_policy(before, after))
}

fn has_weaker_policy(before: &Charter, after: &Charter) -> bool {
    let mut names = after.members().iter().map(|member| &member.name);
    names.any(|name| after.may_override(name) && !before.may_override(name))
        || (before.policy().objections && !after.policy().objections)
}

fn base_and_proposed(tally: &Tally, proposal: EntryId) -> Option<(&Charter, &Charter)> {
    let dag = tally.dag();
    let base = dag.charter(tally.charter_change(proposal)?.base)?;
    Some((&base.charter, &dag.charter(proposal)?.charter))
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

/// Returns whether a tool may combine more changes without a new review.
fn merges_more(before: &Charter, after: &Charter) -> bool {
    if !before.rules().carry_over {
        return after.rules().carry_over;
    }
    let old = before.policy();
    let new = after.policy();
    let lines = &after.workflow().lines;
    let has_no_new_path = covers(&before.workflow().lines, lines)
        && covers(&old.lists, &new.lists)
        && covers(&new.lines_except, &old.lines_except);
    !lines.is_empty() && !has_no_new_path
}

/// Returns whether members of one fault domain now count as independent for some rule.
fn splits_a_domain(before: &Charter, after: &Charter) -> bool {
    let rules = before.rules();
    let mut conditions = rules.requirements.iter().chain(&rules.checks);
    if rules.own_approval_counts && !conditions.any(|it| it.count > 1 || it.not_author) {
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

/// Returns whether everybody who satisfies the new rule satisfied the old one. A holder with a new
/// key is a new holder: nothing shows who has that key.
fn has_no_new_holder(
    (before, old): (&Charter, &Condition),
    (after, new): (&Charter, &Condition),
) -> bool {
    let was_holder = |member: &Member| {
        let earlier = before.member(&member.name);
        earlier.is_some_and(|earlier| old.by.include(earlier))
    };
    let members = after.members().iter();
    members.filter(|it| new.by.include(it)).all(was_holder)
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

/// Says in which ways a proposed charter is weaker than the one that it follows, a phrase each.
pub(crate) fn weaker_points(tally: &Tally, proposal: EntryId) -> Vec<String> {
    let Some((before, after)) = base_and_proposed(tally, proposal) else {
        return Vec::new();
    };
    let mut points = weaker_points_between(before, after);
    let strangers = Vec::from_iter(
        after
            .voters()
            .filter(|it| before.voters().all(|old| old.key != it.key)),
    );
    if strangers.len() >= after.threshold().q {
        points.push(format!(
            "new voters or keys are a quorum by themselves: {}",
            with_and(strangers.iter().map(|it| &it.name))
        ));
    }
    points
}

/// The same for any two charters, but ignores new keys, which are the purpose of a successor.
pub(crate) fn weaker_points_between(before: &Charter, after: &Charter) -> Vec<String> {
    let mut points = Vec::new();
    let old = before.threshold();
    let new = after.threshold();
    if new.q < old.q || new.f < old.f || (new.q == old.q && new.n > old.n) {
        points.push(format!(
            "the quorum goes from {} of {} to {} of {}",
            old.q, old.n, new.q, new.n
        ));
    }
    if after.rules().own_approval_counts && !before.rules().own_approval_counts {
        points.push("approvals from the author's own fault domain now count".to_owned());
    }
    if after.rules().allow_concentrated_domains && !before.rules().allow_concentrated_domains {
        points.push("one fault domain may now hold more votes than may fail".to_owned());
    }
    if splits_a_domain(before, after) {
        points.push("members of one fault domain now count as independent".to_owned());
    }
    if merges_more(before, after) {
        points.push("more merges now keep their approvals without a new review".to_owned());
    }
    for pattern in before.protected() {
        if !after
            .protected()
            .iter()
            .any(|kept| kept.matches(pattern.as_str()))
        {
            points.push(format!("{pattern} is no longer protected"));
        }
    }
    let rules = weaker_rules(before, after);
    if !rules.is_empty() {
        let names = with_and(rules.iter().map(|it| format!("the rule \"{}\"", it.name)));
        points.push(format!("easier to meet than before, or dropped: {names}"));
    }
    for step in &before.workflow().steps {
        if rules.iter().any(|it| it.name == step.name) {
            continue;
        }
        let now = after
            .workflow()
            .steps
            .iter()
            .find(|it| it.name == step.name);
        // No program can tell whether another command tests as much.
        if let Some(command) = &step.run
            && now.is_none_or(|it| it.run != step.run)
        {
            let instead = now.and_then(|it| it.run.as_deref()).unwrap_or_default();
            points.push(format!(
                "the check \"{}\" runs `{instead}` in place of `{command}`",
                step.name
            ));
        }
        if step.answer && !now.is_some_and(|it| it.answer) {
            points.push(format!(
                "the rule \"{}\" no longer asks for a decided answer",
                step.name
            ));
        }
    }
    if has_weaker_policy(before, after) {
        points.push("gives a member override, or ends objections".to_owned());
    }
    points
}
