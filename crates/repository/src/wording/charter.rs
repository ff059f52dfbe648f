//! What a change of the charter changes, in words.

use git_quorum_core::charter::{Charter, Condition, Member, MemberKind, MemberName};

use super::approval_rules::approval_rule_changes;
use super::forge::forge_changes;
use super::names::{describe_holders, with_and, with_commas};
use super::policy::policy_changes;
use super::workflow::workflow_changes;
use std::cmp::Ordering;

/// Returns what differs between two charters, one sentence part for each difference. The most
/// important come first: format version, approval rules, thresholds, members, policy, protected refs, forge, rules,
/// workflow.
pub fn charter_changes(before: &Charter, after: &Charter) -> Vec<String> {
    let mut changes = Vec::from_iter(version_change(before, after));
    changes.extend(approval_rule_changes(before, after));
    changes.extend(threshold_changes(before, after));
    changes.extend(member_changes(before, after));
    changes.extend(policy_changes(before, after));
    let (old, new) = (before.protected(), after.protected());
    changes.extend(
        new.iter()
            .filter(|p| !old.contains(p))
            .map(|p| format!("protects {p}")),
    );
    let no_longer = old.iter().filter(|p| !new.contains(p));
    changes.extend(no_longer.map(|p| format!("NO LONGER protects {p}")));
    changes.extend(forge_changes(before.forge(), after.forge()));
    changes.extend(rule_changes(before, after));
    changes.extend(workflow_changes(before.workflow(), after.workflow()));
    changes
}

fn version_change(before: &Charter, after: &Charter) -> Option<String> {
    let (old, new) = (before.version().number, after.version().number);
    match new.cmp(&old) {
        Ordering::Equal => None,
        Ordering::Greater => Some(format!(
            "UPGRADES the format from version {old} to {new}, for good: older programs stop working"
        )),
        Ordering::Less => Some(format!("the format is version {new} instead of {old}")),
    }
}

fn threshold_changes(before: &Charter, after: &Charter) -> Vec<String> {
    let (old, new) = (before.threshold(), after.threshold());
    if old == new {
        return Vec::new();
    }
    vec![format!(
        "the quorum is {} of {} instead of {} of {}; {} may be faulty instead of {}",
        new.q, new.n, old.q, old.n, new.f, old.f
    )]
}

fn member_changes(before: &Charter, after: &Charter) -> Vec<String> {
    let mut removed = Vec::new();
    let mut added = Vec::new();
    let mut changed = Vec::new();
    let mut others = Vec::from_iter(after.members());
    for old in before
        .members()
        .iter()
        .filter(|it| after.member(&it.name).is_none())
    {
        let replacement = others
            .iter()
            .position(|new| before.member(&new.name).is_none() && is_rotation(old, new));
        match replacement.map(|index| others.remove(index)) {
            Some(new) => changed.push(format!(
                "REPLACES the key of {}, who is called {} from now on",
                old.name, new.name
            )),
            None => removed.push(format!("REMOVES {}, {}", old.name, describe(old))),
        }
    }
    for new in others {
        let name = &new.name;
        let now = describe(new);
        match before.member(name) {
            None => added.push(format!("adds {name}, {now}")),
            Some(old) if old == new => {}
            Some(old) if describe(old) == now => changed.push(format!("{name} has a new key")),
            Some(old) => changed.push(format!("{name} is {now} instead of {}", describe(old))),
        }
    }
    [removed, added, changed].concat()
}

/// Returns whether `new` is what `charter rotate` makes of `old`: the same member with another key,
/// and the next number in its name. Under any other name it may be somebody else.
fn is_rotation(old: &Member, new: &Member) -> bool {
    let (stem, number) = MemberName::split_number(old.name.as_str());
    let domain = if old.domain == old.name {
        &new.name
    } else {
        &old.domain
    };
    MemberName::split_number(new.name.as_str()) == (stem, number.unwrap_or(1).checked_add(1))
        && new.key != old.key
        && new.domain == *domain
        && new.kind == old.kind
        && new.vote == old.vote
        && new.roles == old.roles
}

fn rule_changes(before: &Charter, after: &Charter) -> Vec<String> {
    let (old, new) = (before.rules(), after.rules());
    let mut changes = Vec::new();
    let unless = |is_on| if is_on { "" } else { " no longer" };
    if old.own_approval_counts != new.own_approval_counts {
        let not = unless(new.own_approval_counts);
        let mut members = before.members().iter().chain(after.members());
        let approvals = if members.any(|it| it.domain != it.name) {
            "approvals from the author's own fault domain"
        } else {
            "authors' approvals of their own changes"
        };
        changes.push(format!("{approvals}{not} count"));
    }
    if old.allow_concentrated_domains != new.allow_concentrated_domains {
        let not = unless(new.allow_concentrated_domains);
        changes.push(format!(
            "one fault domain may{not} hold more votes than may fail together"
        ));
    }
    if old.carry_over != new.carry_over {
        let not = unless(new.carry_over);
        changes.push(format!(
            "approvals{not} count for the same change on a later decision"
        ));
    }
    if old.patience_seconds != new.patience_seconds {
        let (new, old) = (new.patience_seconds, old.patience_seconds);
        changes.push(format!("the round timeout is {new} s instead of {old} s"));
    }
    let lists = [
        ("requirement", &old.requirements, &new.requirements),
        ("check", &old.checks, &new.checks),
    ];
    for (kind, old, new) in lists {
        for condition in old {
            if !new.iter().any(|kept| kept.name == condition.name) {
                changes.push(format!(
                    "DROPS the {kind} {}",
                    describe_condition(condition)
                ));
            }
        }
        for condition in new {
            let verb = match old.iter().find(|earlier| earlier.name == condition.name) {
                Some(earlier) if earlier == condition => continue,
                Some(_) => "changes",
                None => "adds",
            };
            changes.push(format!(
                "{verb} the {kind} {}",
                describe_condition(condition)
            ));
        }
    }
    changes
}

/// Leaves out a fault domain that has the member's own name, which is the default.
fn describe(member: &Member) -> String {
    let kind = match member.kind {
        MemberKind::Agent => "an agent",
        MemberKind::Ci => "a CI system",
        MemberKind::Human => "a person",
    };
    let vote = if member.vote { "with" } else { "without" };
    let mut text = format!("{kind} {vote} a vote");
    if member.domain != member.name {
        text += &format!(", in the fault domain {}", member.domain);
    }
    match member.roles.as_slice() {
        [] => {}
        [role] => text += &format!(", in the role {role}"),
        roles => text += &format!(", in the roles {}", with_and(roles)),
    }
    text
}

/// Returns a requirement or check in one line: its name, its holders, and the changes it covers.
pub fn describe_condition(condition: &Condition) -> String {
    let by = describe_holders(&condition.by);
    let count = match condition.count {
        1 => String::new(),
        count => format!(" of {count} fault domains"),
    };
    let others = if condition.not_author {
        ", not the author's"
    } else {
        ""
    };
    let scope = describe_scope(condition);
    format!("{} by {by}{count}{others}, for {scope}", condition.name)
}

/// Returns the changes that a requirement or check covers.
pub(crate) fn describe_scope(condition: &Condition) -> String {
    let paths = with_commas(&condition.paths);
    let refs = with_commas(&condition.refs);
    match (condition.charter, paths.as_str(), refs.as_str()) {
        (true, ..) => "changes of the charter".to_owned(),
        (_, "", "") => "every change".to_owned(),
        (_, "", refs) => refs.to_owned(),
        (_, paths, "") => paths.to_owned(),
        (_, paths, refs) => format!("{paths} on {refs}"),
    }
}
