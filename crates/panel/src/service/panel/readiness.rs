//! Judges whether a running panel can clear changes (`ledger-spec/machines.md`, "Health").

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_repository::store::charter_in_force;
use git_quorum_repository::wording::with_and;
use git_quorum_team::changes::forge::roster::{LocalFacts, MachineRoster};
use git_quorum_team::session::machines::Machine;

use crate::service::forge::driver::Driver;
use crate::service::state::request::HeadState;
use crate::service::state::{Readiness, ReviewerHealth, ReviewerState};

/// Returns what the ledger, the panel's reviewers and its forge say about its health.
pub(crate) fn assess(
    tally: &Tally,
    reviewers: &BTreeMap<MemberName, ReviewerHealth>,
    driver: Option<&Driver>,
) -> Readiness {
    let Some(charter) = charter_in_force(tally) else {
        return Readiness::failing("The ledger has no charter that this program can read.");
    };
    let own_machine = Machine::all_in(charter)
        .into_iter()
        .find(|it| reviewers.contains_key(it.voter));
    let mut readiness = Readiness::default();
    let mut down_voters = BTreeSet::new();
    if let Some(outage) = driver.and_then(Driver::outage) {
        readiness.fail(outage);
        down_voters.extend(own_machine.map(|it| it.voter.clone()));
    }
    for (name, reviewer) in reviewers.iter().filter(|(_, it)| it.is_down) {
        down_voters.insert(name.clone());
        if reviewer.state == ReviewerState::Paused {
            readiness.degrade(format!("{name} is paused."));
            continue;
        }
        let cause = reviewer.cause.as_deref().unwrap_or("it has no result");
        let problem = format!("{name} cannot review: {cause}.");
        match own_machine {
            // The others may go on, but this machine adds nothing.
            Some(_) => readiness.fail(problem),
            None => readiness.degrade(problem),
        }
    }
    let local = own_machine.map(|machine| LocalFacts {
        machine,
        has_owner_key: false,
    });
    if let Some(roster) = MachineRoster::of(tally, charter, local) {
        let overdue = overdue_machines(driver);
        let mut down = Vec::from_iter(&roster.all);
        down.retain(|it| {
            it.is_down() || overdue.contains(&it.name) || down_voters.contains(&it.voter)
        });
        readiness.spare_machines = Some(roster.may_be_down.saturating_sub(down.len()));
        down.retain(|it| !down_voters.contains(&it.voter));
        if !down.is_empty() {
            let names = with_and(down.iter().map(|it| &it.name));
            readiness.degrade(format!("A request has waited in vain for {names}."));
        }
        down_voters.extend(down.iter().map(|it| it.voter.clone()));
    }
    let working = charter
        .voters()
        .filter(|it| !down_voters.contains(&it.name));
    if working.count() < charter.threshold().q {
        readiness.fail("Too few reviewers are left for a quorum.".to_owned());
    }
    readiness
}

/// Returns the machines without which an open request has no quorum. The ledger need not show them.
fn overdue_machines(driver: Option<&Driver>) -> BTreeSet<&MemberName> {
    let mut overdue = BTreeSet::new();
    let tracker = driver.and_then(Driver::requests);
    for request in tracker.into_iter().flat_map(|it| it.open_requests()) {
        if let HeadState::WaitsForMachines { machines } = &request.state {
            overdue.extend(machines);
        }
    }
    overdue
}
