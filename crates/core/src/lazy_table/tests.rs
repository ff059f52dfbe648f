use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use bytes::Bytes;
use proptest::prelude::*;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Stored as _;
use super::items::Items;
use super::*;

/// Layers in memory, as a snapshot keeps them in files.
#[derive(Default)]
struct Stored {
    layers: Vec<Layer>,
}

impl Stored {
    /// Writes a table above the first `kept` layers, and reads it from all layers.
    fn reread<T>(
        &mut self,
        kept: usize,
        write: impl FnOnce(&mut TableWriter<'_>),
        read: impl FnOnce(&mut TableReader) -> Option<T>,
    ) -> T {
        let mut bytes = Vec::new();
        let mut writer = TableWriter::new(&mut bytes, kept);
        write(&mut writer);
        let tables = writer.finish().unwrap();
        assert_eq!(tables.end(), Some(bytes.len() as u64));
        self.layers.truncate(kept);
        self.layers.push(Layer {
            source: Arc::new(Bytes::from(bytes)),
            extents: tables.extents.clone(),
        });
        let mut reader = TableReader::new(self.layers.clone(), tables);
        let table = read(&mut reader).unwrap();
        assert!(reader.is_at_end());
        table
    }

    fn reread_map<K, V>(&mut self, kept: usize, map: &LazyMap<K, V>) -> LazyMap<K, V>
    where
        K: Serialize + DeserializeOwned + Ord + Clone,
        V: Serialize + DeserializeOwned + Clone,
    {
        self.reread(kept, |writer| map.write_to(writer), LazyMap::read_from)
    }

    fn reread_list(&mut self, kept: usize, list: &LazyList<String>) -> LazyList<String> {
        self.reread(kept, |writer| list.write_to(writer), LazyList::read_from)
    }
}

/// The bytes of a layer. Counts how often they are read.
#[derive(Debug)]
struct Counted(Bytes, AtomicUsize);

impl Counted {
    fn reads(&self) -> usize {
        self.1.load(Relaxed)
    }
}

impl Source for Counted {
    fn read(&self, start: u64, length: usize) -> Option<Bytes> {
        self.1.fetch_add(1, Relaxed);
        self.0.read(start, length)
    }
}

/// Writes one layer, and opens it.
fn counted(write: impl FnOnce(&mut TableWriter<'_>)) -> (Arc<Counted>, TableReader) {
    let mut bytes = Vec::new();
    let mut writer = TableWriter::new(&mut bytes, 0);
    write(&mut writer);
    let tables = writer.finish().unwrap();
    let source = Arc::new(Counted(bytes.into(), AtomicUsize::new(0)));
    let layer = Layer {
        source: Arc::clone(&source) as Arc<dyn Source>,
        extents: tables.extents.clone(),
    };
    (source, TableReader::new(vec![layer], tables))
}

fn whole_map(map: &LazyMap<u16, String>) -> Vec<u8> {
    write_whole(|writer| map.write_to(writer))
}

#[derive(Debug, Clone)]
enum Operation {
    Insert(u16, String),
    Append(u16, char),
    /// Writes a layer above this share of the layers, in percent.
    Store(usize),
    Copy,
}

fn operations() -> impl Strategy<Value = Vec<Operation>> {
    let operation = prop_oneof![
        4 => (0..40u16, "[a-z]{0,3}").prop_map(|(key, value)| Operation::Insert(key, value)),
        4 => (0..40u16, prop::char::range('a', 'z'))
            .prop_map(|(key, letter)| Operation::Append(key, letter)),
        2 => (0..=100usize).prop_map(Operation::Store),
        1 => Just(Operation::Copy),
    ];
    prop::collection::vec(operation, 0..60)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_map_in_layers_behaves_like_a_plain_map(operations in operations()) {
        let mut stored = Stored::default();
        let mut map = LazyMap::<u16, String>::default();
        let mut expected = BTreeMap::<u16, String>::new();
        for operation in operations {
            match operation {
                Operation::Insert(key, value) => {
                    map.insert(key, value.clone());
                    expected.insert(key, value);
                }
                Operation::Append(key, letter) => {
                    map.or_default(key).push(letter);
                    expected.entry(key).or_default().push(letter);
                }
                Operation::Store(share) => {
                    let kept = stored.layers.len() * share / 100;
                    map = stored.reread_map(kept, &map);
                }
                Operation::Copy => {
                    let copy = map.clone();
                    map.or_default(99).push('x');
                    map = copy;
                }
            }
            prop_assert_eq!(map.len(), expected.len());
            for key in 0..41 {
                prop_assert_eq!(map.get(&key), expected.get(&key));
                let after = expected.range(key + 1..).next().map(|(key, _)| key);
                prop_assert_eq!(map.key_after(&key), after);
                prop_assert!(map.iter_from(&key).eq(expected.range(key..)));
            }
            prop_assert!(map.iter().eq(expected.iter()));
            prop_assert!(map.values().eq(expected.values()));
        }
        let plain = expected.into_iter().fold(LazyMap::default(), |mut plain, (key, value)| {
            plain.insert(key, value);
            plain
        });
        prop_assert_eq!(whole_map(&map), whole_map(&plain), "layers leave no trace");
    }

    #[test]
    fn a_list_in_layers_behaves_like_a_plain_list(
        parts in prop::collection::vec((prop::collection::vec("[a-z]{0,3}", 0..5), 0..=100usize), 0..6),
    ) {
        let mut stored = Stored::default();
        let mut list = LazyList::default();
        let mut expected = Vec::new();
        for (part, share) in parts {
            for item in part {
                list.push(item.clone());
                expected.push(item);
            }
            let kept = stored.layers.len() * share / 100;
            list = stored.reread_list(kept, &list);
            prop_assert_eq!(list.len(), expected.len());
            for (index, item) in expected.iter().enumerate() {
                prop_assert_eq!(list.get(index), Some(item));
            }
            prop_assert_eq!(list.get(expected.len()), None);
        }
    }

    #[test]
    fn malformed_bytes_cause_no_panic(bytes: Vec<u8>, start: u64, size: u64, count: u32, key: u16) {
        prop_assert!(read_whole(bytes.clone()).is_none());
        for (start, size, count) in [
            (start, size, count),
            (start % 4, size % 32, count % 16),
            (0, (bytes.len() as u64).saturating_sub(4), 1),
        ] {
            let extent = Extent { start, bytes: size, count, total: 0, filter_parts: count / 2 };
            let source: Arc<dyn Source> = Arc::new(Bytes::from(bytes.clone()));
            let strings = Items::<String>::new(Arc::clone(&source), extent);
            let _ = (0..16).filter_map(|index| strings.raw(index)).count();
            let map = LazyMap::<u16, String>::stored(vec![Items::new(source, extent)], 1);
            let _ = (map.get(&key), map.key_after(&key));
        }
    }
}

#[test]
fn a_new_layer_contains_only_new_items() {
    let mut stored = Stored::default();
    let mut map = LazyMap::<u16, String>::default();
    (0..1000).for_each(|key| map.insert(key, "old".to_owned()));
    let mut map = stored.reread_map(0, &map);
    map.insert(7, "new".to_owned());
    map.insert(2000, "new".to_owned());
    let map = stored.reread_map(1, &map);
    let counts: Vec<_> = stored.layers.iter().map(|l| l.extents[0].count).collect();
    assert_eq!(counts, [1000, 2]);
    assert_eq!((map.len(), map.get(&7).unwrap().as_str()), (1001, "new"));
}

#[test]
fn an_item_is_read_on_first_use_and_copies_share_it() {
    let mut list = LazyList::default();
    (0..10_000).for_each(|key: u16| list.push(key.to_string()));
    let (source, mut reader) = counted(|writer| list.write_to(writer));
    let list: LazyList<String> = LazyList::read_from(&mut reader).unwrap();
    let copy = list.clone();
    assert_eq!(source.reads(), 0);
    let item = list.get(7777).unwrap();
    let once = source.reads();
    assert!((1..=2).contains(&once), "{once} reads");
    assert!(std::ptr::eq(item, copy.get(7777).unwrap()));
    assert_eq!(source.reads(), once);
}

#[test]
fn a_key_is_found_with_few_reads() {
    // The reads for a key, on average. Each look at an item takes two. Halving takes 13 looks.
    let reads = |keys: &BTreeSet<[u8; 8]>| {
        let mut map = LazyMap::default();
        keys.iter().for_each(|key| map.insert(*key, vec![0_u8; 90]));
        let (source, mut reader) = counted(|writer| map.write_to(writer));
        let map: LazyMap<[u8; 8], Vec<u8>> = LazyMap::read_from(&mut reader).unwrap();
        assert!(keys.iter().all(|key| map.contains_key(key)));
        source.reads() / keys.len()
    };
    let mut state = 1_u64;
    let mut even = || {
        state = xxhash_rust::xxh3::xxh3_64(&state.to_le_bytes());
        state
    };
    let spread = (0..10_000).map(|_| even().to_be_bytes()).collect();
    let found = reads(&spread);
    assert!(found < 16, "{found} reads for a key that is spread evenly");
    // Nobody can make a search long by choosing keys.
    let crowded = (0..10_000_u64).map(|n| n.pow(4).to_be_bytes());
    let found = reads(&crowded.chain([[255; 8]]).collect());
    assert!(
        found < 2 * (2 + 8 + 14) + 2,
        "{found} reads for a key in a crowd"
    );
}

#[test]
fn most_absent_keys_cost_one_read_for_each_layer() {
    let mut map = LazyMap::default();
    (0..10_000_u16).for_each(|key| map.insert(2 * key, String::new()));
    let (source, mut reader) = counted(|writer| map.write_to(writer));
    let map: LazyMap<u16, String> = LazyMap::read_from(&mut reader).unwrap();
    let absent = (0..1_000).filter(|key| !map.contains_key(&(20 * key + 1)));
    assert_eq!(absent.count(), 1_000);
    assert!(source.reads() < 2_000, "{} reads", source.reads());
}

#[test]
fn a_repeated_lookup_reads_nothing_and_hides_no_later_value() {
    let mut map = LazyMap::default();
    (0..20_u16).for_each(|key| map.insert(2 * key, key));
    let (source, mut reader) = counted(|writer| map.write_to(writer));
    let map: LazyMap<u16, u16> = LazyMap::read_from(&mut reader).unwrap();
    assert_eq!([map.get(&6), map.get(&7)], [Some(&3), None]);
    let reads = source.reads();

    let mut copy = map.clone();
    copy.insert(6, 60);
    copy.insert(7, 70);
    assert_eq!([copy.get(&6), copy.get(&7)], [Some(&60), Some(&70)]);
    assert_eq!([map.get(&6), map.get(&7)], [Some(&3), None]);
    assert_eq!(source.reads(), reads);
}

#[test]
fn changing_the_last_item_changes_no_copy_and_no_stored_item() {
    let mut list = LazyList::default();
    list.push("a".to_owned());
    let mut copy = list.clone();
    copy.last_mut().unwrap().push('b');
    assert_eq!(
        (list.get(0).unwrap().as_str(), copy.get(0).unwrap().as_str()),
        ("a", "ab")
    );
    let mut reread = Stored::default().reread_list(0, &list);
    assert!(reread.last_mut().is_none());
}

#[test]
fn tables_in_one_piece_are_refused_when_anything_differs() {
    let mut map = LazyMap::default();
    (0..20).for_each(|key| map.insert(key, key.to_string()));
    let bytes = whole_map(&map);
    assert!(read_whole(bytes.clone()).is_some());
    for index in 0..bytes.len() {
        let mut flipped = bytes.clone();
        flipped[index] ^= 1 << (index % 8);
        assert!(read_whole(flipped).is_none(), "a bit of byte {index}");
        assert!(
            read_whole(bytes[..index].to_vec()).is_none(),
            "cut to {index}"
        );
    }
    assert!(read_whole([bytes.as_slice(), b"x"].concat()).is_none());
}
