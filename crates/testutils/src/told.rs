//! Everything that a ledger says, as text, to compare two readings of it.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::consensus::{Signed, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Place, Statement};

/// Returns everything that the tally reports. The text names entries by their ids, so it does not
/// depend on the order in which the tally got them.
pub fn told(tally: &Tally) -> String {
    let dag = tally.dag();
    let id = |index| dag.entry(index).id;
    let ids = |indices: Vec<_>| indices.into_iter().map(id).collect::<BTreeSet<_>>();
    let entries: Vec<_> = dag
        .history()
        .into_iter()
        .map(|i| (id(i), dag.entry(i).oid))
        .collect();
    let said: Vec<&[Statement]> = dag
        .history()
        .into_iter()
        .map(|i| dag.entry(i).statements.as_slice())
        .collect();
    let tips: Vec<_> = dag
        .authors()
        .map(|member| (member, ids(dag.tips(member))))
        .collect();
    let discounted: BTreeMap<_, _> = tally
        .discounted()
        .iter()
        .map(|d| ((id(d.place.entry), d.place.statement), &d.discount))
        .collect();
    let reports: Vec<_> = tally
        .proposals()
        .map(|p| {
            (
                tally.report(p.id),
                tally.decision(p.id),
                opinions(tally, p.id),
            )
        })
        .collect();
    let chains: Vec<_> = tally
        .subjects()
        .map(|subject| tally.chain(subject))
        .collect();
    let broken: Vec<_> = tally.broken_slots().collect();
    let mut text = format!(
        "{entries:?}\n{said:?}\n{tips:?}\n{:?}\n",
        ids(dag.childless().collect())
    );
    text.push_str(&format!(
        "{discounted:?}\n{reports:?}\n{chains:?}\n{broken:?}\n{:?}\n",
        tally.evidence()
    ));
    text + &told_of_forge(tally)
}

/// The same as [`told`], for forge branches only.
pub fn told_of_forge(tally: &Tally) -> String {
    let unfinished: Vec<_> = tally.unfinished().map(|p| p.id).collect();
    let mut text = format!("{unfinished:?}\n");
    for p in tally.proposals().filter(|p| p.is_for_forge()) {
        let lists = [
            signed(tally, tally.tips_for(p.id)),
            signed(tally, tally.revocations(p.id)),
            signed(tally, tally.receipts_for(p.id)),
            places(tally, tally.owners_objections(p.id)),
        ];
        let others = tally.proposals_of_same_request(p.id);
        text.push_str(&format!(
            "{lists:?} {:?} {others:?}\n",
            tally.request_of(p.id)
        ));
    }
    for period in tally.periods() {
        let mut lists = vec![
            signed(tally, tally.vetoes(&period)),
            signed(tally, tally.acknowledgements(&period)),
        ];
        for commit in tally.commits_of_tips(&period) {
            lists.push(signed(tally, tally.tips_at(&period, commit)));
        }
        for commit in tally.commits_of_receipts(&period) {
            lists.push(signed(tally, tally.receipts_at(&period, commit)));
        }
        text.push_str(&format!("{period:?} {lists:?}\n"));
    }
    text
}

fn signed<T>(tally: &Tally, statements: Vec<Signed<'_, T>>) -> BTreeSet<(EntryId, usize)> {
    places(tally, statements.iter().map(|it| it.place).collect())
}

fn places(tally: &Tally, places: Vec<Place>) -> BTreeSet<(EntryId, usize)> {
    let named = |at: Place| (tally.dag().entry(at.entry).id, at.statement);
    places.into_iter().map(named).collect()
}

/// Returns the author of a proposal, its objections, overrulings and overrides, and whether it is
/// abandoned.
fn opinions(tally: &Tally, id: EntryId) -> String {
    let author = tally.proposal(id).map(|p| &p.author);
    let objections = tally.objections(id).into_iter();
    let objections: BTreeSet<_> = objections
        .map(|o| (o.member, o.rejected, o.overruled_by))
        .collect();
    let overrulings = tally.overrulings(id).into_iter();
    let overrulings: BTreeSet<_> = overrulings.map(|o| (o.by, o.member)).collect();
    let overriders = tally.overriders(tally.charter_in_force(), id);
    let is_abandoned = tally.is_abandoned(id);
    format!("{author:?} {objections:?} {overrulings:?} {overriders:?} {is_abandoned}")
}
