//! The answer by which a member withdraws its own question. The ledger has no statement for that.

use git_quorum_core::consensus::{Proposal, Subject, Tally};

/// The title of that answer. Other members need not approve it.
pub(crate) const WITHDRAWN: &str = "(withdrawn by whoever asked)";

/// Returns whether a proposal withdraws a question, and still stands.
pub(crate) fn withdraws_question(tally: &Tally, proposal: &Proposal) -> bool {
    let Subject::Question(question) = proposal.slot.subject else {
        return false;
    };
    let asked = tally.dag().find(question);
    tally.content(proposal).title() == WITHDRAWN
        && proposal.slot.base == question
        && asked.is_some_and(|it| tally.dag().entry(it).member == proposal.proposer)
        && !tally.is_withdrawn(proposal.id)
}
