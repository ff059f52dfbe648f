//! Which people other than its authors have approved a change (`ledger-spec/records.md`, section 8).
//! Reports and SLSA's level 4 both ask here.

use git_quorum_core::charter::Member;

use super::authors::Authors;
use super::grounds::{DecidingVotes, approval_in, grounds, judging_charter};
use super::judgements::judging;
use super::people_changes::lists_person;

/// Returns the people other than its authors whose approvals the deciding votes of a change knew.
pub fn other_persons<'a>(authors: &Authors<'a>) -> Vec<&'a Member> {
    let tally = authors.tally;
    let id = authors.change;
    let mut found = Vec::new();
    let charter = judging_charter(tally, id);
    let Some(node) = tally.dag().charter(charter) else {
        return found;
    };
    let mut approvals = judging(tally, id);
    approvals.retain(|entry| {
        let then = tally.dag().charter(entry.charter);
        lists_person(&node.charter, &entry.member)
            && then.is_some_and(|it| lists_person(&it.charter, &entry.member))
            && approval_in(tally, entry, id).is_some()
    });
    if approvals.is_empty() {
        return found;
    }
    let votes = DecidingVotes::of(tally, id);
    approvals.retain(|entry| votes.know(entry));
    for name in grounds(tally, charter, id).approved_by {
        if let Some(member) = node.charter.member(&name)
            && approvals.iter().any(|it| it.member == name)
            && !authors.include(member)
        {
            found.push(member);
        }
    }
    found
}
