//! The policy of a charter, in words.

use git_quorum_core::charter::{Charter, History, Holders, MemberName, Policy};

use super::approval_rules::{describe_approval_rules, quoted_without};

use super::names::{describe_holders, with_commas};

const LINEAR: &str = "the history is linear: a change lands as one commit";
const OBJECTIONS: &str = "one rejection stops a change, until it is answered or overruled";
const OVERRIDE: &str = "can replace the approvals of a quorum, and end objections";

/// Returns everything that the policy of a charter says, one fact a line.
pub fn describe_policy(charter: &Charter) -> Vec<String> {
    let mut facts = describe_approval_rules(charter);
    facts.extend(plain_facts(charter, &Policy::default()));
    if charter.policy().objections {
        facts.push(OBJECTIONS.to_owned());
    }
    if let Some(holders) = &charter.policy().overriders {
        let who = match holders {
            Holders::Member(name) => name.to_string(),
            _ => format!(
                "each of {} ({})",
                describe_holders(holders),
                with_commas(overriders(charter))
            ),
        };
        facts.push(format!("override: {who} {OVERRIDE}"));
    }
    facts
}

/// Returns who gains and loses `override`, also through a role or kind. The rest of the policy follows.
pub(super) fn policy_changes(before: &Charter, after: &Charter) -> Vec<String> {
    let mut changes = Vec::new();
    for name in overriders(after).filter(|name| !before.may_override(name)) {
        changes.push(format!("GIVES OVERRIDE to {name}, who alone {OVERRIDE}"));
    }
    for name in overriders(before).filter(|name| !after.may_override(name)) {
        changes.push(format!("TAKES OVERRIDE from {name}"));
    }
    let (old, new) = (before.policy(), after.policy());
    if let Some(holders) = &new.overriders
        && new.overriders != old.overriders
    {
        changes.push(format!("override belongs to {}", describe_holders(holders)));
    }
    match (old.objections, new.objections) {
        (true, false) => {
            changes.push("DROPS OBJECTIONS: a change can land over a rejection".to_owned())
        }
        (false, true) => changes.push(OBJECTIONS.to_owned()),
        _ => {}
    }
    for fact in plain_facts(before, new) {
        changes.push(format!("NO LONGER: {fact}"));
    }
    changes.extend(plain_facts(after, old));
    changes
}

/// Returns the facts about the history and about merges that `other` lacks.
fn plain_facts(charter: &Charter, other: &Policy) -> Vec<String> {
    let policy = charter.policy();
    let mut facts = Vec::new();
    if policy.history == History::Linear && other.history != History::Linear {
        facts.push(LINEAR.to_owned());
    }
    let unmerged = quoted_without(&policy.lines_except, &other.lines_except);
    if !unmerged.is_empty() {
        facts.push(format!(
            "lines of {} are never merged",
            with_commas(unmerged)
        ));
    }
    for pattern in quoted_without(&policy.lists, &other.lists) {
        facts.push(format!(
            "{pattern} is a list: two insertions at one place both stay"
        ));
    }
    facts
}

fn overriders(charter: &Charter) -> impl Iterator<Item = &MemberName> {
    let holders = charter
        .members()
        .iter()
        .filter(|member| charter.policy().may_override(member));
    holders.map(|member| &member.name)
}
