//! What a charter says, what it changes about the rules, and who has decided it alone.

use std::collections::BTreeSet;

use git_quorum_audit::approval_changes::{ApprovalChange, Approved};
use git_quorum_audit::people_changes::{PeopleChange, PeopleChangeKind};
use git_quorum_audit::weakening::RuleChange;
use git_quorum_core::charter::{Charter, Condition, RefName};
use git_quorum_repository::quote::{Untrusted, first_few};
use git_quorum_repository::wording::{
    charter_changes, describe_approvals, describe_ci, describe_trusted, with_and, with_or,
};

use crate::changes::versions::second_person::missing_consent;
use crate::evidence::findings::model::CharterOverride;

/// How many refs and how many conditions a summary names.
const NAMED: usize = 4;

/// Says in one sentence what a change needs under a charter. Has no full stop.
pub fn summary(charter: &Charter) -> String {
    let patterns = charter.protected().iter();
    let refs = first_few(
        patterns.map(|it| RefName::shorten(it.as_str()).to_owned()),
        NAMED,
    );
    let rules = charter.rules();
    let threshold = charter.approval_of_changes();
    let needed = match threshold.holders().count() {
        _ if !threshold.is_quorum() => describe_approvals(threshold),
        1 => "the approval of the only voter".to_owned(),
        n => format!("approvals from {} of the {n} voters", threshold.needed()),
    };
    let mut parts = vec![format!("a change of {refs} needs {needed}")];
    if !threshold.leaves_out_author() {
        parts.push("its author's own approval counts".to_owned());
    }
    if charter.policy().objections {
        parts.push("one rejection stops it unless it is overruled".to_owned());
    }
    let checks = rules.checks.iter().map(|it| check(charter, it));
    let requirements = rules.requirements.iter().map(|it| requirement(charter, it));
    parts.extend(checks.chain(requirements).take(NAMED));
    let conditions = rules.checks.len() + rules.requirements.len();
    if conditions > NAMED {
        parts.push(format!("there are {} more such rules", conditions - NAMED));
    }
    let names = charter.members().iter().map(|it| &it.name);
    let overriders = with_or(names.filter(|it| charter.may_override(it)));
    if !overriders.is_empty() {
        parts.push(format!(
            "{overriders} can replace the required approvals by an override"
        ));
    }
    parts.join("; ")
}

fn check(charter: &Charter, rule: &Condition) -> String {
    let mut text = format!("the check \"{}\"", rule.name);
    if let Some(names) = charter.ci_of(&rule.name) {
        text += &format!(", which waits for {},", describe_ci(&names));
    } else if let Some(command) = charter.command_of(&rule.name) {
        text += &format!(", which runs the command {},", Untrusted(command).quoted());
    }
    format!("{text} must pass for {}", scope(rule))
}

fn requirement(charter: &Charter, rule: &Condition) -> String {
    let names = charter.holders_of(rule).map(|it| &it.name);
    let who = match rule.count {
        1 => with_or(names),
        count => format!("{count} of {}", with_and(names)),
    };
    let own = if rule.not_author {
        ""
    } else {
        ", and may approve their own"
    };
    format!(
        "{who} must approve {}{own} (rule \"{}\")",
        scope(rule),
        rule.name
    )
}

fn scope(rule: &Condition) -> &'static str {
    if rule.charter {
        "changes of the rules"
    } else if rule.paths.is_empty() && rule.refs.is_empty() {
        "every such change"
    } else {
        "some changes"
    }
}

/// Says who has decided a charter by an override, why, and what that has changed.
pub(super) fn override_lines(overridden: &CharterOverride) -> Vec<String> {
    let mut lines = Vec::new();
    for act in &overridden.acts {
        let member = &act.member;
        let mut line =
            format!("{member} approved it by an override, in place of the required approvals.");
        if !act.reason.trim().is_empty() {
            line += &format!(" Reason given: {}", Untrusted(act.reason.trim()).quoted());
        }
        lines.push(format!("{line} Responsible: {member}"));
    }
    let changes = charter_changes(&overridden.before, &overridden.after);
    lines.extend(changes.iter().map(|it| format!("what it changes: {it}")));
    lines
}

/// Names the owners who have decided a charter.
pub(super) fn owners_override(overridden: &CharterOverride) -> String {
    let owners = BTreeSet::from_iter(overridden.acts.iter().map(|it| &it.member));
    format!(
        "{} approved it as owner, in place of the voters",
        with_and(owners)
    )
}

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
        RuleChange::Approval(change) => approval_phrase(change),
        RuleChange::People(change) => people_phrase(change),
        RuleChange::Alone(missing) => format!(
            "{}. This is an exception until {} consents with: git quorum approve {}",
            missing_consent(missing),
            with_or(&missing.awaited),
            missing.charter.short()
        ),
        RuleChange::CommandOfSuccessor(check) => {
            format!("the creator of the new ledger has changed the check \"{check}\" alone")
        }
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
        RuleChange::MoreTrust(trusted) => format!("from now on, {}", describe_trusted(trusted)),
        RuleChange::LinesBegin => {
            "two changes of one file now keep their approvals if their lines merge, and a check \
             tests the result"
                .to_owned()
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

fn approval_phrase(change: &ApprovalChange) -> String {
    let ApprovalChange { old, new, .. } = change;
    let subject = match change.subject {
        Approved::Changes => "a change",
        Approved::Charters => "a new charter",
    };
    if old == new {
        return format!(
            "{subject} still needs the approval of {new}, but other members can give it"
        );
    }
    format!("{subject} needs the approval of {new}, and no longer of {old}")
}

fn people_phrase(change: &PeopleChange) -> String {
    let member = &change.member;
    let what = match &change.kind {
        PeopleChangeKind::FirstPerson => {
            return format!("{member} is among the team's first people");
        }
        PeopleChangeKind::NewHolder => format!("{member} may now approve where only people may"),
        PeopleChangeKind::NewKey(old) => format!("{old} has a new key, and is now {member}"),
        PeopleChangeKind::NewPerson => format!("{member} is now listed as a person"),
        PeopleChangeKind::NoLongerPerson => {
            format!("{member} is no longer listed as a person, and still approves in place of one")
        }
    };
    if change.lacks_consent() {
        format!(
            "{what}, WITHOUT the consent of {}",
            with_or(&change.passed_over)
        )
    } else {
        format!("{what}; {} agreed to that", with_and(&change.consenting))
    }
}
