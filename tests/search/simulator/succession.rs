//! Checks successor ledgers (`ledger-spec/succession.md`). At the end of a run every member creates
//! a successor of the ledger, and every clone judges it.

use git_quorum_core::consensus::{NotASuccessor, Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{LastDecision, Succession};
use testutils::lab;

use crate::simulator::timeline::{Violation, World};

/// Checks that no clone accepts a successor without a decision that the clone knows. Also checks
/// that no clone accepts a successor while a quorum is left.
pub fn nothing_is_left_out(world: &mut World) -> Result<(), Violation> {
    let seats = world.seats.iter();
    let tallies: Vec<_> = seats.map(|seat| &seat.clones[0].tally).collect();
    let (mut accepted, mut refused) = (false, false);
    for founder in &tallies {
        let honest = founder.last_decisions();
        for decided in [set_back(founder, &honest), honest] {
            let succession = Succession {
                decided,
                ledger: founder.dag().ledger(),
                text: String::new(),
            };
            for judge in &tallies {
                let is_accepted = is_accepted(judge, &succession)?;
                accepted |= is_accepted;
                refused |= !is_accepted;
                if is_accepted && let Some(id) = left_out(judge, &succession) {
                    let no = world.archive.number(id);
                    let what = format!("a successor without the decided e{no} is accepted");
                    return Err(Violation::new("succession", what));
                }
            }
        }
    }
    for (happened, what) in [
        (accepted, "successor accepted"),
        (refused, "successor refused"),
    ] {
        if happened {
            world.saw(what);
        }
    }
    Ok(())
}

/// Returns the same decisions, each replaced by the one before it. A liar could create such a
/// successor.
fn set_back(tally: &Tally, decided: &[LastDecision]) -> Vec<LastDecision> {
    let earlier = |last: &LastDecision| {
        let decision = tally.ref_change(last.decision)?.base;
        let value = tally.ref_change(decision)?.to;
        let name = last.name.clone();
        Some(LastDecision {
            decision,
            name,
            value,
        })
    };
    decided.iter().filter_map(earlier).collect()
}

/// Returns whether a clone accepts a successor in which one member votes. It must not accept a
/// successor in which all members still vote.
fn is_accepted(judge: &Tally, succession: &Succession) -> Result<bool, Violation> {
    let in_force = judge.dag().charter(judge.charter_in_force()).unwrap();
    let same = judge.check_successor(succession, &in_force.charter);
    if same.is_ok() {
        let what = "a successor is accepted although everybody is left";
        return Err(Violation::new("succession", what.to_owned()));
    }
    let one = in_force.charter.voters().next().unwrap();
    let alone = lab::charter(&[one.name.as_str()]);
    match judge.check_successor(succession, &alone) {
        Ok(()) => Ok(true),
        Err(NotASuccessor::QuorumRemains(staying)) => {
            let q = in_force.charter.threshold().q;
            assert!(staying.len() >= q, "{staying:?} are no quorum");
            Ok(false)
        }
        Err(_) => Ok(false),
    }
}

/// Returns a decision that the clone knows and that the successor leaves out.
fn left_out(judge: &Tally, succession: &Succession) -> Option<EntryId> {
    let goes_on_from = |id: EntryId| {
        let subject = &judge.proposal(id).unwrap().slot.subject;
        let named = succession
            .decided
            .iter()
            .find(|last| matches!(subject, Subject::Ref(name) if *name == last.name));
        let bases = std::iter::successors(named.map(|last| last.decision), |decision| {
            judge.ref_change(*decision).map(|change| change.base)
        });
        bases.into_iter().any(|decision| decision == id)
    };
    let chains = judge
        .subjects()
        .filter(|subject| subject.ref_name().is_some());
    let mut decided = chains.flat_map(|subject| judge.chain(subject).map_or(vec![], |c| c.decided));
    decided.find(|id| !goes_on_from(*id))
}
