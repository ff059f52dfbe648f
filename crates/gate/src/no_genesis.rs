//! The rulings on a server that has no genesis yet: nothing is protected, and nothing of the ledger
//! is taken without its genesis. Pure.

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{LaneRef, LedgerRefs};

use super::commands::{Push, PushedRef};
use super::links::Links;
use super::names::{GuardedNames, is_ledger_name};
use super::refusal::{Refusal, RefusalCode};
use super::ruling::Ruling;

/// Judges a push to a server that has pinned this ledger and does not hold its genesis.
pub(super) fn judge_without_genesis(push: &Push, ledger: EntryId, links: &Links) -> Vec<Ruling> {
    let names = GuardedNames::new([], links);
    let twice = push.named_twice();
    let mut rulings = Vec::new();
    for (place, pushed) in push.refs.iter().enumerate() {
        let ruling = if twice.contains(&place) {
            Ruling::Refuse(Refusal::named_twice())
        } else if let Err(refusal) = judge_ref(&names, ledger, pushed) {
            Ruling::Refuse(refusal)
        } else {
            Ruling::FallThrough
        };
        rulings.push(ruling);
    }
    rulings
}

fn judge_ref(names: &GuardedNames<'_>, ledger: EntryId, pushed: &PushedRef) -> Result<(), Refusal> {
    if is_ledger_name(&pushed.name) {
        return Err(no_genesis(ledger, &pushed.name));
    }
    names.judge_link(&pushed.name)?;
    names.judge_other(&pushed.name, pushed.old.is_none(), pushed.new.is_none())
}

fn no_genesis(ledger: EntryId, name: &str) -> Refusal {
    let refs = LedgerRefs::of(ledger);
    match refs.read(name) {
        Some(LaneRef::Genesis) => {
            let reason = format!(
                "this is not the genesis of ledger {}, which this server has pinned",
                ledger.short()
            );
            let help = format!("push the genesis whose id is {ledger}");
            Refusal::new(RefusalCode::BadGenesis, reason, help)
        }
        Some(LaneRef::Lane(_) | LaneRef::Proposal(_) | LaneRef::Kept(_)) => {
            let reason = "this server does not hold the ledger's genesis yet";
            let help = format!("push {} first, or together with this ref", refs.genesis());
            Refusal::new(RefusalCode::NoGenesis, reason, help)
        }
        _ => Refusal::stray_name(&refs, name),
    }
}
