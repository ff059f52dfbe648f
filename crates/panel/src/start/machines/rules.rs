//! What a charter with machines must have (`ledger-spec/machines.md`, section 1).

use git_quorum_core::charter::{AccountId, Charter, Condition, MemberName};
use git_quorum_forge::Account;
use git_quorum_repository::quote;
use git_quorum_repository::wording::with_and;
use git_quorum_team::session::machines::{Machine, witnesses};
use git_quorum_team::session::service::{CI_CHECK, FORGE_MEMBER, MAINTAINER_REQUIREMENT};
use git_quorum_team::{Error, Result};

use crate::start::request::usage;

/// With fewer machines, none may be faulty.
const LEAST_MACHINES: usize = 4;

const EDIT_CHARTER: &str = "correct that first: git quorum charter edit -m TITLE";

/// Returns the name of the witness of a machine that joins.
pub(super) fn witness_of(machine: &MemberName) -> Result<MemberName> {
    format!("{FORGE_MEMBER}-{machine}").parse().map_err(|_| {
        let message = format!("The name {machine} is too long for a machine.");
        usage(
            message,
            "choose one of at most 26 characters: --machine NAME",
        )
    })
}

pub(super) fn check_mode(charter: &Charter) -> Result<()> {
    for pattern in charter.protected() {
        if pattern
            .exact()
            .is_none_or(|it| charter.forge().branch(&it).is_none())
        {
            let message = format!(
                "Several machines work only in pull-request mode, and {pattern} is not in it."
            );
            let next = "the owner runs on the first machine: git quorum start --pull-requests";
            return Err(usage(message, next));
        }
    }
    Ok(())
}

pub(super) fn check_name_is_free(charter: &Charter, machine: &MemberName) -> Result<()> {
    let present = charter
        .members()
        .iter()
        .flat_map(|it| [&it.name, &it.domain]);
    let mut used = present.chain(charter.removed().iter().map(|it| &it.name));
    let witness = witness_of(machine)?;
    match used.find(|it| [machine, &witness].contains(it)) {
        Some(name) => Err(name_is_taken(name)),
        None => Ok(()),
    }
}

pub(super) fn name_is_taken(name: &MemberName) -> Error {
    let message = format!("The name {name} is taken. A name belongs to one key for ever.");
    usage(
        message,
        "on the new machine, repeat the command with --join, and add: --machine NAME",
    )
}

pub(super) fn account_is_taken(
    account: &AccountId,
    machine: &MemberName,
    user: &MemberName,
) -> Error {
    let message = format!(
        "{machine} cannot have the forge's account {account}, because {user} uses it. Each machine \
         needs an account of its own."
    );
    usage(
        message,
        &format!("on {machine}, repeat `start` with another account's --token-file"),
    )
}

pub(super) fn check_is_no_maintainer(
    account: &AccountId,
    machine: &MemberName,
    maintainers: &[Account],
) -> Result<()> {
    let Some(maintainer) = maintainers.iter().find(|it| it.id == account.as_str()) else {
        return Ok(());
    };
    let message = format!(
        "{} cannot be both a maintainer and the account of the machine {machine}, because that \
         machine could then overrule all others.",
        quote::line(&maintainer.login)
    );
    Err(usage(
        message,
        "give each machine an account that is no maintainer",
    ))
}

/// Fails unless this many machines are a team, or a single panel.
pub(super) fn check_count(count: usize) -> Result<()> {
    if count == 1 || count >= LEAST_MACHINES {
        return Ok(());
    }
    let message = format!(
        "That would make {count} machines, and it takes {LEAST_MACHINES} to survive a faulty one."
    );
    let next = "admit more at once, or remove all but one; to exchange a machine: \
                git quorum machines admit TICKET --replace NAME";
    Err(usage(message, next))
}

/// Fails if a machine that is down stays, and the others that stay are no quorum of the next
/// charter. If a new machine did not work then, nobody could ever undo the change.
pub(super) fn check_quorum_stays(
    present: &Charter,
    next: &Charter,
    missed: &[&MemberName],
) -> Result<()> {
    let staying = next.voters().filter(|it| present.votes(&it.name));
    let (down, up): (Vec<_>, Vec<_>) = staying
        .map(|it| &it.domain)
        .partition(|it| missed.contains(it));
    let quorum = next.threshold().q;
    if down.is_empty() || up.len() >= quorum {
        return Ok(());
    }
    let message = format!(
        "The other machines miss {}. The new quorum would be {quorum}, and only {} of its voters \
         are known to work, so the change could stop the team for good.",
        with_and(down),
        up.len()
    );
    Err(usage(
        message,
        "first start, remove or replace each machine that is down",
    ))
}

/// Fails unless the machines of a charter can work together.
pub(super) fn check(charter: &Charter, maintainers: &[Account]) -> Result<()> {
    for listed in &charter.forge().accounts {
        if let Some(witness) = witnesses(charter).find(|it| it.name == listed.member) {
            check_is_no_maintainer(&listed.account, &witness.domain, maintainers)?;
        }
    }
    let machines = Machine::all_in(charter);
    if machines.is_empty() {
        return Ok(());
    }
    check_mode(charter)?;
    if !charter.policy().objections {
        let message = "Several machines need `objections`, or a single rejection would be lost.";
        return Err(usage(message, EDIT_CHARTER));
    }
    for voter in charter.voters() {
        let name = &voter.name;
        if machines.iter().all(|it| it.voter != name) {
            let message = format!("{name} votes, but only one reviewer of each machine may.");
            let next = format!("remove it first: git quorum charter remove-member {name}");
            return Err(usage(message, &next));
        }
    }
    check_conditions(charter)
}

fn check_conditions(charter: &Charter) -> Result<()> {
    let checks = &charter.rules().checks;
    if let Some(local) = checks.iter().find(|it| it.name.as_str() != CI_CHECK) {
        let message = format!(
            "The charter has the check {}, whose result would be the word of one machine.",
            local.name
        );
        let next = "let the forge's CI run it, and admit the machines with --drop-tests";
        return Err(usage(message, next));
    }
    if checks.is_empty() {
        let message = "The charter does not ask for the forge's CI, which several machines need.";
        return Err(usage(
            message,
            "name it first: git quorum start --expect NAME",
        ));
    }
    for condition in charter.rules().conditions() {
        let name = condition.name.as_str();
        if [CI_CHECK, MAINTAINER_REQUIREMENT].contains(&name)
            && !is_met_by_any_witness(charter, condition)
        {
            let message = format!(
                "Each machine reports on {name} by itself. So the members with the role `machine` \
                 must hold it, with `count = 1` and without `not_author`."
            );
            return Err(usage(message, EDIT_CHARTER));
        }
    }
    Ok(())
}

fn is_met_by_any_witness(charter: &Charter, condition: &Condition) -> bool {
    condition.count == 1
        && !condition.not_author
        && witnesses(charter).all(|it| condition.by.include(it))
}
