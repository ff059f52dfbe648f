use std::collections::BTreeMap;

use proptest::prelude::*;

use super::*;

/// How many entries of each segment are known.
type Counts = BTreeMap<u32, u32>;

/// A join: the earlier tables to join, and the counts to add.
#[derive(Debug, Clone)]
struct Join {
    tables: Vec<prop::sample::Index>,
    counts: Counts,
}

fn joins() -> impl Strategy<Value = Vec<Join>> {
    let segment = prop_oneof![
        4 => 0..40_u32,
        2 => 200..300_u32,
        1 => 4_000..70_000_u32,
        1 => any::<u32>(),
    ];
    let counts = prop::collection::btree_map(segment, 1..9_u32, 0..5);
    let tables = prop::collection::vec(any::<prop::sample::Index>(), 0..5);
    let join = (tables, counts).prop_map(|(tables, counts)| Join { tables, counts });
    prop::collection::vec(join, 1..40)
}

fn in_order(counts: &Counts) -> Vec<SegmentCount> {
    let count = |(segment, count): (&u32, &u32)| SegmentCount {
        segment: *segment,
        count: *count,
    };
    counts.iter().map(count).collect()
}

/// Returns counts that say that one entry of each segment is known.
fn one_each(segments: impl Iterator<Item = u32>) -> Vec<SegmentCount> {
    segments
        .map(|segment| SegmentCount { segment, count: 1 })
        .collect()
}

/// Keeps the greater count of each segment.
fn add(counts: &mut Counts, others: &Counts) {
    for (segment, count) in others {
        let known = counts.entry(*segment).or_default();
        *known = (*known).max(*count);
    }
}

proptest! {
    #[test]
    fn a_joined_table_has_the_greatest_count_of_each_segment(joins in joins()) {
        let mut store = AncestryStore::default();
        let mut made = vec![(Ancestry::default(), Counts::new())];
        for Join { tables, counts } in joins {
            let joined: Vec<_> = tables.iter().map(|index| index.get(&made).clone()).collect();
            let mut expected = counts.clone();
            for (_, counts) in &joined {
                add(&mut expected, counts);
            }
            let tables: Vec<_> = joined.iter().map(|(table, _)| *table).collect();
            let nodes_before = store.nodes.len();
            let table = store.join(tables.clone(), &in_order(&counts));
            let added = store.nodes.len() - nodes_before;

            let segments = expected.keys().flat_map(|segment| {
                [segment.wrapping_sub(1), *segment, segment.wrapping_add(1)]
            });
            for segment in segments {
                let count = expected.get(&segment).copied().unwrap_or(0);
                prop_assert_eq!(store.count(table, segment), count);
            }
            prop_assert!(added <= expected.len() * 8, "more than one path for each segment");
            let is_one_table = tables.iter().all(|other| Some(other) == tables.first());
            let adds_nothing = joined.first().is_some_and(|(_, counts)| *counts == expected);
            prop_assert!(!(is_one_table && adds_nothing) || added == 0, "a known table is new");
            made.push((table, expected));
        }
    }

    #[test]
    fn common_knowledge_is_the_least_count_of_each_segment(
        joins in joins(),
        picked in prop::collection::btree_map(
            0..40_u32,
            (any::<prop::sample::Index>(), 1..9_u32),
            1..9,
        ),
    ) {
        let mut store = AncestryStore::default();
        let mut made = vec![Ancestry::default()];
        for Join { tables, counts } in joins {
            let tables = tables.iter().map(|index| *index.get(&made)).collect();
            made.push(store.join(tables, &in_order(&counts)));
        }
        let entries: Vec<_> = picked
            .iter()
            .map(|(segment, (index, more))| {
                let table = *index.get(&made);
                let count = store.count(table, *segment) + more;
                let own = SegmentCount { segment: *segment, count };
                Knowledge { table, own }
            })
            .collect();
        let common = store.common(&entries);

        let count = |known: &Knowledge, segment: u32| {
            if segment == known.own.segment {
                known.own.count
            } else {
                store.count(known.table, segment)
            }
        };
        prop_assert!(common.values().all(|count| *count > 0));
        for segment in (0..300).chain(common.keys().copied()) {
            let expected = entries.iter().map(|known| count(known, segment)).min().unwrap();
            let found = common.get(&segment).copied().unwrap_or(0);
            prop_assert_eq!(found, expected, "segment {}", segment);
        }
    }
}

/// Each fork starts a segment, and each entry knows all forks before it.
#[test]
fn memory_grows_with_the_number_of_forks_and_not_with_its_square() {
    const FORKS: u32 = 5_000;
    let mut store = AncestryStore::default();
    let mut known = Ancestry::default();
    for segment in 0..FORKS {
        known = store.join(vec![known], &[SegmentCount { segment, count: 1 }]);
    }
    assert!((0..FORKS).all(|segment| store.count(known, segment) == 1));
    assert_eq!(store.count(known, FORKS), 0);
    let nodes = store.nodes.len();
    assert!(nodes <= 4 * FORKS as usize + 4, "{nodes} nodes");

    let mut copies = vec![known; 200];
    copies.push(Ancestry::default());
    let old = SegmentCount {
        segment: 17,
        count: 1,
    };
    assert_eq!(store.join(copies, &[old]), known);
    assert_eq!(store.nodes.len(), nodes);
}

#[test]
fn joining_almost_the_same_tables_again_takes_little_memory() {
    const SEGMENTS: u32 = 4_096;
    const TABLES: u32 = 64;
    let mut store = AncestryStore::default();
    // The first table knows the segments 0, 64, 128 and so on, the next one 1, 65, 129 and so on.
    let tables: Vec<_> = (0..TABLES)
        .map(|first| {
            let segments = (first..SEGMENTS).step_by(TABLES as usize);
            store.join(vec![], &one_each(segments))
        })
        .collect();
    let all = store.join(tables.clone(), &[]);
    let (nodes, cost) = (store.nodes.len(), store.cost());
    assert!(nodes < 2_000, "{nodes} nodes");
    for _ in 0..100 {
        assert_eq!(store.join(tables.clone(), &[]), all);
    }
    assert_eq!(store.nodes.len(), nodes);
    assert!(store.cost() > cost, "the time of a join has a cost too");

    for left_out in 0..TABLES {
        let mut others = tables.clone();
        others.remove(left_out as usize);
        let known = store.join(others, &[]);
        for segment in 0..SEGMENTS {
            let is_known = store.count(known, segment) == 1;
            assert_eq!(is_known, segment % TABLES != left_out);
        }
    }
    let more = store.nodes.len() - nodes;
    assert!(
        more < 64 * 24,
        "{more} nodes for 64 tables of 4,096 segments"
    );
}

#[test]
fn joining_tables_that_all_differ_is_counted_as_a_cost() {
    const SEGMENTS: u32 = 4_096;
    const TABLES: usize = 16;
    let mut store = AncestryStore::default();
    let mut random = 1_u64;
    let mut next_count = || {
        random = random
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (random >> 33) as u32 % 3
    };
    let mut tables = Vec::new();
    for _ in 0..TABLES {
        let mut counts: Counts = (0..SEGMENTS)
            .map(|segment| (segment, next_count()))
            .collect();
        counts.retain(|_, count| *count > 0);
        tables.push(store.join(vec![], &in_order(&counts)));
    }
    let (nodes, cost) = (store.nodes.len(), store.cost());
    for (number, table) in tables.iter().enumerate() {
        for earlier in tables.iter().take(number) {
            store.join(vec![*table, *earlier], &[]);
        }
    }
    let (nodes, cost) = (store.nodes.len() - nodes, store.cost() - cost);
    assert!(
        nodes > 120 * 200,
        "{nodes} nodes: sharing helps here, but the module's comment says that it does not"
    );
    assert!(
        cost >= nodes * size_of::<Node>(),
        "a cost of {cost} for {nodes} nodes"
    );
}
