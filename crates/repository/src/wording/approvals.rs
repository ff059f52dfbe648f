//! How many approvals a proposal needs, and how many it has.

use git_quorum_core::charter::{ApprovalThreshold, Holders, MemberKind, MemberName};

use super::names::{counted, kind_name, with_commas};

/// Says who must approve, as in "1 approver other than the author" or "3 of 4 voters".
pub fn required_approvers(threshold: ApprovalThreshold<'_>) -> String {
    if threshold.is_quorum() || !threshold.leaves_out_author() {
        return required_signers(threshold);
    }
    format!("{} other than the author", required_signers(threshold))
}

/// The same for something that has no author, such as an acknowledgement.
pub fn required_signers(threshold: ApprovalThreshold<'_>) -> String {
    let count = threshold.needed();
    let Some(rule) = threshold.rule() else {
        let voters = counted(threshold.holders().count(), "voter");
        return format!("{count} of {voters}");
    };
    match &rule.by {
        None => counted(count, "voter"),
        Some(Holders::Member(name)) => name.to_string(),
        Some(Holders::Role(role)) if role.as_str() == "approver" => counted(count, "approver"),
        Some(Holders::Role(role)) => format!("{} with the role {role}", counted(count, "member")),
        Some(Holders::Kind(MemberKind::Human)) => counted(count, "person"),
        Some(Holders::Kind(kind)) => {
            let members = counted(count, "member");
            format!("{members} of the kind {}", kind_name(*kind))
        }
    }
}

/// Says how many members approve, and how many make a quorum.
pub fn approval_count(approvals: usize, quorum: usize) -> String {
    if approvals > quorum {
        format!("{approvals} approvals, {quorum} needed")
    } else {
        format!("{approvals} of {quorum} approvals")
    }
}

/// Returns a clause that names who overrides the required approvals. Empty if nobody does.
pub fn override_clause<'a>(overriders: impl IntoIterator<Item = &'a MemberName>) -> String {
    let names = with_commas(overriders);
    if names.is_empty() {
        return names;
    }
    format!("; OVERRIDE by {names} in place of the required approvals")
}

/// Why a change has needed no approval.
pub const TRUSTED_PATHS: &str = "trusted paths";

/// Returns a clause that says that a decision rests on trusted paths. Empty if it does not.
pub fn trust_clause(is_trusted: bool) -> String {
    if !is_trusted {
        return String::new();
    }
    format!("; {TRUSTED_PATHS} in place of the required approvals")
}

/// Says who approved a change, and who overrode.
pub fn approved_by<'a>(
    approvers: impl IntoIterator<Item = &'a MemberName>,
    overriders: impl IntoIterator<Item = &'a MemberName>,
) -> String {
    let (names, overridden) = (with_commas(approvers), override_clause(overriders));
    if names.is_empty() {
        return format!("approved by nobody{overridden}");
    }
    format!("approved by {names}{overridden}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_above_the_needed_approvals_is_not_shown_as_a_fraction() {
        assert_eq!(approval_count(1, 3), "1 of 3 approvals");
        assert_eq!(approval_count(3, 3), "3 of 3 approvals");
        assert_eq!(approval_count(4, 3), "4 approvals, 3 needed");
    }
}
