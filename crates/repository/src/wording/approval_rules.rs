//! The approval rules of a charter, in words.

use git_quorum_core::charter::{ApprovalThreshold, Charter, PathPattern};

use super::names::{counted, describe_holders, with_and, with_commas, with_or};

/// With more holders, a sentence describes them instead of naming them.
const NAMED: usize = 5;

/// Says whose approvals are needed, such as "the approval of ann or ben, other than the author".
pub fn describe_approvals(threshold: ApprovalThreshold<'_>) -> String {
    let names = Vec::from_iter(threshold.holders().map(|it| &it.name));
    let needed = threshold.needed();
    let who = match threshold.rule().and_then(|it| it.by.as_ref()) {
        None => format!("{needed} of {}", counted(names.len(), "voter")),
        Some(by) if names.len() > NAMED => {
            let holders = describe_holders(by);
            format!("{needed} of the {} members of {holders}", names.len())
        }
        Some(_) if needed == names.len() => with_and(names),
        Some(_) if needed == 1 => with_or(names),
        Some(_) => format!("{needed} of {}", with_and(names)),
    };
    let others = if threshold.leaves_out_author() {
        ", other than the author"
    } else {
        ""
    };
    format!("the approval of {who}{others}")
}

/// Says who must approve changes and charters. Empty if a quorum must approve both.
pub fn describe_approval_rules(charter: &Charter) -> Vec<String> {
    if charter.policy().approval.is_quorum() {
        return Vec::new();
    }
    let mut facts = Vec::new();
    for (subject, threshold) in thresholds(charter) {
        facts.push(format!("{subject} needs {}", describe_approvals(threshold)));
    }
    let trust = charter.trust();
    if !trust.is_empty() {
        facts.push(describe_trusted(&trust.trusted));
    }
    facts
}

/// Says which changes need no approval.
pub fn describe_trusted(patterns: &[PathPattern]) -> String {
    let quoted = with_or(quoted_without(patterns, &[]));
    format!("a change needs no approval if it stays within the trusted paths {quoted}")
}

fn trust_changes(before: &Charter, after: &Charter) -> Vec<String> {
    let old = before.trust();
    let new = after.trust();
    let mut lists = vec![
        (
            "TRUSTS, so that changes land without an approval",
            &new.trusted,
            &old.trusted,
        ),
        ("no longer trusts", &old.trusted, &new.trusted),
    ];
    // Exceptions mean nothing without trust, but an earlier charter must not prepare them unseen.
    if !new.is_empty() || !new.except.is_empty() {
        lists.push(("NO LONGER EXCEPTS from trust", &old.except, &new.except));
        lists.push(("excepts from trust", &new.except, &old.except));
    }
    let mut changes = Vec::new();
    for (words, patterns, others) in lists {
        let differing = quoted_without(patterns, others);
        if !differing.is_empty() {
            changes.push(format!("{words}: {}", with_commas(differing)));
        }
    }
    changes
}

/// Says where two charters have different approval rules. Other holders of the same rule show among
/// the changes of members.
pub(super) fn approval_rule_changes(before: &Charter, after: &Charter) -> Vec<String> {
    let mut changes = Vec::new();
    for ((subject, old), (_, new)) in thresholds(before).into_iter().zip(thresholds(after)) {
        if old.rule() != new.rule() {
            changes.push(format!(
                "CHANGES WHO APPROVES: {subject} needs {}; before: {}",
                describe_approvals(new),
                describe_approvals(old)
            ));
        }
    }
    changes.extend(trust_changes(before, after));
    changes
}

fn thresholds(charter: &Charter) -> [(&'static str, ApprovalThreshold<'_>); 2] {
    [
        ("a change", charter.approval_of_changes()),
        ("a new charter", charter.approval_of_charters()),
    ]
}

pub(super) fn quoted_without(patterns: &[PathPattern], others: &[PathPattern]) -> Vec<String> {
    let own = patterns.iter().filter(|it| !others.contains(it));
    own.map(|it| format!("{:?}", it.as_str())).collect()
}
