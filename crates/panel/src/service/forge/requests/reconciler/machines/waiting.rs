//! Waits for the verdicts and tips of other machines, and says which are absent (section 3).

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Statement;
use git_quorum_team::changes::messages::notice_format::Notice;
use git_quorum_team::changes::messages::pause::paused_reviewers;
use git_quorum_team::changes::versions::request_versions::standing_verdict;
use git_quorum_team::session::machines::Machine;

use crate::service::forge::requests::reconciler::input::Input;
use crate::service::forge::requests::reconciler::plan::Planning;
use crate::service::forge::requests::waits::{Awaited, Version};
use crate::service::state::request::HeadState;

/// How far the reviewers of all machines have got with a proposal.
pub(crate) enum Verdicts<'a> {
    /// No voter that is surely honest has one, so the wait has not begun.
    TooFew,
    Awaited,
    /// The panel waits no longer. These machines have none.
    Settled {
        without: Vec<&'a Machine<'a>>,
    },
}

impl Verdicts<'_> {
    pub(crate) fn are_settled(&self) -> bool {
        matches!(self, Self::Settled { .. })
    }
}

pub(crate) fn for_verdicts<'a>(planning: &mut Planning<'a>, id: EntryId) -> Verdicts<'a> {
    let input = planning.input;
    let tally = input.tally;
    let mut without = Vec::from_iter(input.machines());
    without.retain(|it| standing_verdict(tally, id, it.voter).is_none());
    if without.is_empty() || !tally.overriders(tally.charter_in_force(), id).is_empty() {
        return Verdicts::Settled {
            without: Vec::new(),
        };
    }
    if tally.are_from_more_than_f(tally.tips_for(id)) || has_gone_on(input, id) {
        return Verdicts::Settled { without };
    }
    let given = input.machines().len() - without.len();
    if input.owes_verdict(id) && given <= input.charter.threshold().f {
        return Verdicts::TooFew;
    }
    let paused = paused_reviewers(tally);
    let expected = Vec::from_iter(
        without
            .iter()
            .copied()
            .filter(|it| !paused.contains(it.voter)),
    );
    if keep_waiting_for(
        planning,
        &expected,
        Awaited::Verdicts(version_of(input, id)),
    ) {
        Verdicts::Awaited
    } else {
        Verdicts::Settled { without }
    }
}

/// Records whose verdicts a proposal lacks when the panel is about to vote for it.
pub(crate) fn go_on(planning: &mut Planning<'_>, id: EntryId, verdicts: &Verdicts<'_>) {
    let input = planning.input;
    if let Verdicts::Settled { without } = verdicts
        && !without.is_empty()
        && !input.tally.is_decided(id)
        && !has_gone_on(input, id)
    {
        let names = Vec::from_iter(without.iter().map(|it| it.name.clone()));
        planning.sign(input.proposer, Notice::GoesOnWithout(names).on(id));
    }
}

fn has_gone_on(input: &Input<'_>, id: EntryId) -> bool {
    input.tally.comments(id).iter().any(|(entry, comment)| {
        entry.member == *input.proposer
            && matches!(Notice::parse(&comment.text), Some(Notice::GoesOnWithout(_)))
    })
}

/// Returns where a request stands that lacks only tips or votes for a commit. `done` are the voters
/// that have signed theirs.
pub(crate) fn for_tips(
    planning: &mut Planning<'_>,
    commit: Oid,
    done: &BTreeSet<&MemberName>,
) -> HeadState {
    let input = planning.input;
    let mut without = Vec::from_iter(input.machines());
    without.retain(|it| !done.contains(it.voter));
    let awaited = Awaited::Tips {
        commit,
        done: done.len(),
    };
    let is_own_due = input.voters.iter().any(|it| !done.contains(it));
    if is_own_due || keep_waiting_for(planning, &without, awaited) {
        return HeadState::Deciding;
    }
    state_without(input, &without)
}

/// Returns where an undecided request stands once the panel has given up on some machines.
pub(crate) fn state_without(input: &Input<'_>, without: &[&Machine<'_>]) -> HeadState {
    let threshold = input.charter.threshold();
    if without.len() + threshold.q <= threshold.n {
        return HeadState::Deciding;
    }
    let machines = without.iter().map(|it| it.name.clone()).collect();
    HeadState::WaitsForMachines { machines }
}

/// Waits for those machines that are not absent. Returns `false` if there are none, or if the wait
/// has passed.
pub(super) fn keep_waiting_for(
    planning: &mut Planning<'_>,
    machines: &[&Machine<'_>],
    awaited: Awaited,
) -> bool {
    let input = planning.input;
    if machines.iter().all(|it| is_absent(input, it))
        || !planning.keep_waiting(awaited, input.settings.wait_for_machine())
    {
        return false;
    }
    for machine in machines {
        expect_sign_of_life(planning, machine);
    }
    true
}

/// Counts the time towards a machine's absence. For this machine, it counts as the others do.
pub(super) fn expect_sign_of_life(planning: &mut Planning<'_>, machine: &Machine<'_>) {
    let input = planning.input;
    if !is_absent(input, machine) {
        planning.plan.awaited.insert(sign_of_life(input, machine));
    }
}

/// A panel never finds its own machine absent.
pub(crate) fn is_absent(input: &Input<'_>, machine: &Machine<'_>) -> bool {
    machine.witness != input.proposer
        && (input.attendance.is_absent_for(input.proposer, machine)
            || input.waits.spent_on(&sign_of_life(input, machine))
                >= input.settings.wait_for_machine())
}

/// Says which machines have just missed the wait, and keeps this one from missing it.
pub(crate) fn sign_notices(planning: &mut Planning<'_>) {
    let input = planning.input;
    let wait = input.settings.wait_for_machine();
    let charter = input.tally.charter_in_force();
    for machine in input.machines() {
        let awaited = sign_of_life(input, machine);
        let silence = input.waits.spent_on(&awaited);
        if machine.witness == input.proposer {
            if silence >= wait / 2 || must_answer_notices(input, machine) {
                planning.sign(input.proposer, Notice::IsPresent.on(charter));
            }
        } else if silence >= wait && input.waits.is_running(&awaited) {
            planning.sign(
                input.proposer,
                Notice::Misses(machine.name.clone()).on(charter),
            );
        }
    }
}

/// A single notice gets no second answer in a row, because a liar could repeat it without end.
fn must_answer_notices(input: &Input<'_>, own: &Machine<'_>) -> bool {
    let dag = input.tally.dag();
    let has_answered = dag
        .tips(own.witness)
        .into_iter()
        .flat_map(|tip| &dag.entry(tip).statements)
        .any(|it| matches!(it, Statement::Comment(it) if Notice::parse(&it.text) == Some(Notice::IsPresent)));
    input.attendance.is_missed(own) || (input.attendance.is_missed_by_any(own) && !has_answered)
}

fn sign_of_life(input: &Input<'_>, machine: &Machine<'_>) -> Awaited {
    let dag = input.tally.dag();
    Awaited::SignOfLife {
        machine: machine.name.clone(),
        after: machine
            .last_entries(input.tally)
            .into_iter()
            .map(|it| dag.entry(it).id)
            .collect(),
    }
}

pub(super) fn version_of(input: &Input<'_>, id: EntryId) -> Version {
    Version {
        request: input.tally.named_request(id).map(|it| it.number),
        change: input.tally.ref_change(id).map(|it| it.change),
    }
}
