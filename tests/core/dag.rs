//! Checks which entries are ancestors of which, on random ledgers with forks, in any order of
//! arrival.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::FORMAT_VERSION;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, ObjectFormat};
use git_quorum_core::ledger::{Dag, GenesisPayload, Place, encode_genesis, parse};
use testutils::lab::*;
use testutils::needs::has_time;
use testutils::rng::{Rng, cases};

const NAMES: [&str; 5] = ["a", "b", "c", "d", "e"];

type Ancestors = BTreeMap<EntryId, BTreeSet<EntryId>>;

/// A random ledger of entries without statements, and the ancestors of each entry. Most entries
/// build on the tip of their lane. Some fork a lane, and some join its branches.
fn random(rng: &mut Rng) -> (Lab, Ancestors) {
    let mut lab = Lab::new(&NAMES);
    let mut ancestors = Ancestors::from([(lab.ledger, BTreeSet::new())]);
    let (forks, size) = (rng.pick(&[0, 10, 50]), 10 + rng.below(30));
    for _ in 0..size {
        let member = rng.pick(&NAMES);
        let parents = parents(&lab, rng, member, forks);
        let entry = lab.entry(member, lab.ledger, &parents, vec![]);
        let mut above: BTreeSet<_> = parents
            .iter()
            .flat_map(|p| ancestors[p].iter().copied())
            .collect();
        above.extend(parents);
        ancestors.insert(entry, above);
    }
    (lab, ancestors)
}

fn parents(lab: &Lab, rng: &mut Rng, member: &str, forks: usize) -> Vec<EntryId> {
    let dag = lab.tally.dag();
    let author = |id: &EntryId| dag.entry(dag.find(*id).unwrap()).member == name(member);
    let all: Vec<_> = lab.made.iter().map(|m| m.id).collect();
    let own: Vec<_> = all
        .iter()
        .copied()
        .filter(|id| *id != lab.ledger && author(id))
        .collect();
    let first = match rng.chance(forks) {
        true if !own.is_empty() && rng.chance(80) => rng.pick(&own),
        true => lab.ledger,
        false => lab.tip(member),
    };
    let mut parents = vec![first];
    for _ in 0..rng.below(4) {
        let other = rng.pick(&all);
        let fits = first != lab.ledger || !own.contains(&other);
        if fits && !parents.contains(&other) {
            parents.push(other);
        }
    }
    parents
}

fn check(dag: &Dag, ancestors: &Ancestors, seed: u64) {
    let entries: Vec<_> = dag.entries().map(|(index, e)| (index, e.id)).collect();
    for (above, above_id) in &entries {
        for (below, below_id) in &entries {
            let expected = above_id == below_id || ancestors[above_id].contains(below_id);
            assert_eq!(
                dag.reaches(*below, *above),
                expected,
                "seed {seed}: {below_id:?} below {above_id:?}"
            );
            let is_new = |index: &_| dag.reaches(*index, *above) && !dag.reaches(*index, *below);
            let added = entries
                .iter()
                .map(|(index, _)| *index)
                .filter(is_new)
                .collect();
            assert_eq!(
                dag.added(*above, Some(*below)),
                added,
                "seed {seed}: {above_id:?} without {below_id:?}"
            );
        }
        let is_later = |id: &&EntryId| **id != dag.ledger() && *id != above_id;
        assert_eq!(
            dag.ancestor_count(*above),
            ancestors[above_id].iter().filter(is_later).count() as u64,
            "seed {seed}: ancestors of {above_id:?}"
        );
        assert!(
            dag.added(*above, None).iter().eq(entries
                .iter()
                .map(|(i, _)| i)
                .filter(|i| dag.reaches(**i, *above)))
        );
    }
    let parents: BTreeSet<_> = dag.entries().flat_map(|(_, e)| e.parents.clone()).collect();
    let childless: BTreeSet<_> = dag.childless().collect();
    assert!(
        dag.entries()
            .all(|(i, _)| childless.contains(&i) != parents.contains(&i)),
        "seed {seed}: childless"
    );
    for member in NAMES.map(name) {
        let own = |i: &_| dag.entry(*i).seq > 0 && dag.entry(*i).member == member;
        let has_own_child: BTreeSet<_> = dag
            .entries()
            .filter(|(i, _)| own(i))
            .flat_map(|(_, e)| e.parents.clone())
            .collect();
        let tips: BTreeSet<_> = dag
            .entries()
            .map(|(i, _)| i)
            .filter(|i| own(i) && !has_own_child.contains(i))
            .collect();
        assert_eq!(
            dag.tips(&member).into_iter().collect::<BTreeSet<_>>(),
            tips,
            "seed {seed}: tips of {member}"
        );
    }
}

/// `common` must return exactly what all of the given statements know.
fn check_common(dag: &Dag, rng: &mut Rng, seed: u64) {
    let entries: Vec<_> = dag.entries().map(|(index, _)| index).skip(1).collect();
    let place = |entry, statement| Place { entry, statement };
    for _ in 0..10 {
        let some: Vec<_> = (0..1 + rng.below(4))
            .map(|_| place(rng.pick(&entries), rng.below(3)))
            .collect();
        let common = dag.common(some.iter().copied());
        for below in entries
            .iter()
            .flat_map(|entry| (0..3).map(|number| place(*entry, number)))
        {
            let expected = some.iter().all(|above| dag.precedes(below, *above));
            assert_eq!(
                dag.is_common(below, &common),
                expected,
                "seed {seed}: {below:?} below {some:?}"
            );
        }
    }
}

/// `DAG_CASES=1000 cargo test --test core dag::` tries more ledgers.
#[test]
fn reaches_finds_exactly_the_ancestors_in_any_order_of_arrival() {
    for seed in 0..cases("DAG_CASES", if has_time() { 60 } else { 20 }) {
        let mut rng = Rng::new(seed);
        let (lab, ancestors) = random(&mut rng);
        check(lab.tally.dag(), &ancestors, seed);
        let mut other = Tally::found(parse(&lab.made[0].raw).unwrap(), lab.made[0].oid).unwrap();
        let mut waiting: Vec<_> = lab.made[1..]
            .iter()
            .map(|m| (parse(&m.raw).unwrap(), m.oid))
            .collect();
        while !waiting.is_empty() {
            rng.shuffle(&mut waiting);
            waiting.retain(|(entry, oid)| other.insert_checked(entry.clone(), *oid).is_err());
        }
        check(other.dag(), &ancestors, seed);
        check_common(other.dag(), &mut rng, seed);
    }
}

#[test]
fn the_history_always_takes_the_earliest_entry_whose_parents_it_has() {
    for seed in 0..30 {
        let rng = &mut Rng::new(seed);
        let mut lab = Lab::new(&NAMES);
        for number in 0..30 {
            let member = rng.pick(&NAMES);
            let parents = parents(&lab, rng, member, 10);
            // The clocks of members differ.
            lab.time(1_699_999_995 + number / 2 + rng.below(8) as u64);
            lab.entry(member, lab.ledger, &parents, vec![]);
        }
        let dag = lab.tally.dag();
        let mut expected = Vec::new();
        while let Some((next, _)) = dag
            .entries()
            .filter(|(index, _)| !expected.contains(index))
            .filter(|(_, entry)| entry.parents.iter().all(|it| expected.contains(it)))
            .min_by_key(|(_, entry)| (entry.time, entry.id))
        {
            expected.push(next);
        }
        assert_eq!(dag.history(), expected, "seed {seed}");
    }
}

#[test]
fn inserting_the_genesis_again_changes_nothing() {
    let mut lab = Lab::new(&NAMES);
    let genesis = lab.made[0].clone();
    let index = lab
        .tally
        .insert(parse(&genesis.raw).unwrap(), genesis.oid)
        .unwrap();
    assert_eq!(lab.tally.dag().entry(index).id, lab.ledger);
    assert_eq!(lab.tally.dag().entries().len(), 1);
    // The same signed bytes with a valid signature by another member's key are not the genesis.
    let payload = GenesisPayload {
        succeeds: None,
        charter: charter(&NAMES),
        member: name("a"),
        nonce: NONCE,
        v: FORMAT_VERSION,
    };
    let unsigned = encode_genesis(&payload, ObjectFormat::Sha1, 1_700_000_000).unwrap();
    assert_eq!(unsigned.id, lab.ledger);
    let forged = sign(&unsigned, "b");
    let refused = lab
        .tally
        .insert(parse(&forged).unwrap(), oid_of(&forged))
        .unwrap_err();
    assert_eq!(refused.reason.code(), "BAD_GENESIS");
}
