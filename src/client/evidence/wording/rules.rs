//! What a charter changes about the rules.

use crate::audit::weakening::RuleChange;
use crate::wording::with_and;

pub(super) fn phrase(change: &RuleChange) -> String {
    match change {
        RuleChange::Quorum { old, new } => format!(
            "the quorum goes from {} of {} to {} of {}",
            old.q, old.n, new.q, new.n
        ),
        RuleChange::NewKeys { voters, .. } => format!(
            "new voters or keys are a quorum by themselves: {}",
            with_and(voters)
        ),
        RuleChange::OwnApprovalCounts => {
            "approvals from the author's own fault domain now count".to_owned()
        }
        RuleChange::ConcentratedDomains => {
            "one fault domain may now hold more votes than may fail".to_owned()
        }
        RuleChange::SplitDomain => {
            "members of one fault domain now count as independent".to_owned()
        }
        RuleChange::MoreMerges => {
            "more merges now keep their approvals without a new review".to_owned()
        }
        RuleChange::Unprotects(pattern) => format!("{pattern} is no longer protected"),
        RuleChange::Rule(rule) if rule.is_new_key => {
            format!("a holder of the rule \"{}\" has a new key", rule.name)
        }
        RuleChange::Rule(rule) => format!(
            "easier to meet than before, or dropped: the rule \"{}\"",
            rule.name
        ),
        RuleChange::Command { check, old, new } => match new {
            Some(new) => format!("the check \"{check}\" runs `{new}` in place of `{old}`"),
            None => format!("the check \"{check}\" no longer runs `{old}`"),
        },
        RuleChange::NoAnswer(rule) => {
            format!("the rule \"{rule}\" no longer asks for a decided answer")
        }
        RuleChange::Policy => "gives a member override, or ends objections".to_owned(),
    }
}
