//! How many approvals a proposal has.

use super::names::with_commas;
use crate::charter::MemberName;

/// Says how many members approve, and how many make a quorum.
pub fn approval_count(approvals: usize, quorum: usize) -> String {
    if approvals > quorum {
        format!("{approvals} approvals, {quorum} needed")
    } else {
        format!("{approvals} of {quorum} approvals")
    }
}

/// Returns a clause that names who overrides the quorum. Empty if nobody does.
pub fn override_clause<'a>(overriders: impl IntoIterator<Item = &'a MemberName>) -> String {
    let names = with_commas(overriders);
    if names.is_empty() {
        return names;
    }
    format!("; OVERRIDE by {names} in place of a quorum's approvals")
}

/// Says who approved a change, and who overrode the quorum.
pub fn approved_by<'a>(
    approvers: impl IntoIterator<Item = &'a MemberName>,
    overriders: impl IntoIterator<Item = &'a MemberName>,
) -> String {
    let (names, overridden) = (with_commas(approvers), override_clause(overriders));
    if names.is_empty() {
        return format!("approved by no voter{overridden}");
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
