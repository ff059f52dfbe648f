//! The stacks of format version 5, for the target `lanes`.

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::RefProposal;

/// Makes a proposal start at the value of its base, so that it can be stacked or be a renewal.
pub fn on_its_base(tally: &Tally, proposal: RefProposal) -> RefProposal {
    match tally.ref_change(proposal.base) {
        Some(base) if base.to != proposal.to => RefProposal {
            from: base.to,
            ..proposal
        },
        _ => proposal,
    }
}

/// Makes a proposal the renewal of `first`.
pub fn renewing(tally: &Tally, first: EntryId, proposal: RefProposal) -> RefProposal {
    RefProposal {
        change: tally.ref_change(first).unwrap_or(&proposal).change,
        renews: Some(first),
        ..proposal
    }
}

/// Checks that each change lands once, and after the one that it builds on. This holds however many
/// members lie.
pub fn check_decisions(tally: &Tally) {
    for decided in tally.proposals().filter(|it| tally.is_decided(it.id)) {
        assert!(!decided.is_stacked(), "a vote for a stacked change counts");
        let first = tally.first_version(decided.id);
        let base = |id: &EntryId| Some(tally.ref_change(*id)?.base);
        let Some(lower) = base(&first) else {
            continue;
        };
        let way = Vec::from_iter(std::iter::successors(base(&decided.id), base));
        let has_landed = |id| {
            way.iter()
                .any(|it| *it == id || tally.first_version(*it) == id)
        };
        assert!(!has_landed(first), "a change lands twice");
        assert!(has_landed(lower), "a change lands before its lower change");
    }
}
