//! The approval rules of a charter, in words.

use git_quorum_core::charter::{ApprovalThreshold, Charter};

use super::names::{counted, describe_holders, with_and, with_or};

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
    Vec::from_iter(
        thresholds(charter).map(|(subject, threshold)| {
            format!("{subject} needs {}", describe_approvals(threshold))
        }),
    )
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
    changes
}

fn thresholds(charter: &Charter) -> [(&'static str, ApprovalThreshold<'_>); 2] {
    [
        ("a change", charter.approval_of_changes()),
        ("a new charter", charter.approval_of_charters()),
    ]
}
