//! A map that is ordered by key.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::filter::KeyHash;
use super::items::Items;
use super::layer::{TableReader, TableWriter, encode};
use super::merge::{Sorted, merged};
use super::stored::Stored;

/// How many lookups a map remembers before it forgets them all.
const CACHED_LOOKUPS: usize = 1024;

/// Where the newest stored value of a key is.
#[derive(Debug, Clone, Copy)]
struct Location {
    layer: usize,
    index: usize,
}

/// A map that is ordered by key. Copies share what is in layers.
#[derive(Debug, Clone)]
pub(crate) struct LazyMap<K, V> {
    /// The layers, the oldest first. A later layer can replace values of earlier ones.
    layers: Arc<[Items<(K, V)>]>,
    /// The results of recent lookups in the layers, which never change. A panel looks up the same
    /// open changes at every step.
    lookups: Arc<Mutex<BTreeMap<K, Option<Location>>>>,
    /// New values, and values that replace those in the layers.
    changed: BTreeMap<K, V>,
    len: usize,
}

impl<K, V> Default for LazyMap<K, V> {
    fn default() -> Self {
        Self::stored(Vec::new(), 0)
    }
}

impl<K, V> LazyMap<K, V> {
    /// Returns the map that these layers hold. It has `len` different keys.
    pub(super) fn stored(layers: Vec<Items<(K, V)>>, len: usize) -> Self {
        Self {
            layers: layers.into(),
            lookups: Arc::default(),
            changed: BTreeMap::new(),
            len,
        }
    }
}

impl<K, V> LazyMap<K, V>
where
    K: Serialize + DeserializeOwned + Ord + Clone,
    V: Serialize + DeserializeOwned + Clone,
{
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        self.changed.get(key).or_else(|| self.get_stored(key))
    }

    pub(crate) fn contains_key(&self, key: &K) -> bool {
        self.get(key).is_some()
    }

    pub(crate) fn insert(&mut self, key: K, value: V) {
        self.len += usize::from(!self.contains_key(&key));
        self.changed.insert(key, value);
    }

    /// Inserts a value whose key is known to be absent. Saves a search through all layers.
    pub(crate) fn insert_new(&mut self, key: K, value: V) {
        debug_assert!(!self.contains_key(&key), "the key is new");
        self.len += 1;
        self.changed.insert(key, value);
    }

    /// Returns the value of a key. Inserts a default value if the key is absent.
    pub(crate) fn or_default(&mut self, key: K) -> &mut V
    where
        V: Default,
    {
        if !self.changed.contains_key(&key) {
            let stored = self.get_stored(&key).cloned();
            self.len += usize::from(stored.is_none());
            let value = stored.unwrap_or_default();
            self.changed.insert(key.clone(), value);
        }
        self.changed.entry(key).or_default()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.merged_from(|_| 0, self.changed.iter())
    }

    /// Iterates from this key on. Reads no item before it.
    pub(crate) fn iter_from<'a>(&'a self, first: &K) -> Sorted<'a, &'a K, &'a V> {
        let encoded = encode(first);
        self.merged_from(
            |items| search(items, first, &encoded).unwrap_or_else(|index| index),
            self.changed.range(first..),
        )
    }

    /// Merges the layers, each from the item that `start` returns, with changed values.
    fn merged_from<'a>(
        &'a self,
        start: impl Fn(&Items<(K, V)>) -> usize,
        changed: impl Iterator<Item = (&'a K, &'a V)> + 'a,
    ) -> Sorted<'a, &'a K, &'a V> {
        let mut sources: Vec<Sorted<'_, &K, &V>> = Vec::new();
        for items in self.layers.iter() {
            let stored = (start(items)..items.len()).filter_map(|index| items.get(index));
            sources.push(Box::new(stored.map(|(key, value)| (key, value))));
        }
        sources.push(Box::new(changed));
        Box::new(merged(sources))
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }

    /// Returns the first key after this one.
    pub(crate) fn key_after(&self, key: &K) -> Option<&K> {
        let encoded = encode(key);
        let stored = self.layers.iter().filter_map(|items| {
            let next = match search(items, key, &encoded) {
                Ok(index) => index + 1,
                Err(index) => index,
            };
            items.get(next).map(|(key, _)| key)
        });
        let after = (Bound::Excluded(key), Bound::Unbounded);
        let changed = self.changed.range(after).next().map(|(key, _)| key);
        stored.chain(changed).min()
    }

    fn get_stored(&self, key: &K) -> Option<&V> {
        if self.layers.is_empty() {
            return None;
        }
        let Location { layer, index } = self.cached_location(key)?;
        let (_, value) = self.layers.get(layer)?.get(index)?;
        Some(value)
    }

    fn cached_location(&self, key: &K) -> Option<Location> {
        let mut lookups = self.lookups.lock().unwrap_or_else(PoisonError::into_inner);
        if lookups.len() >= CACHED_LOOKUPS {
            lookups.clear();
        }
        *lookups
            .entry(key.clone())
            .or_insert_with(|| self.locate(key))
    }

    fn locate(&self, key: &K) -> Option<Location> {
        let encoded = encode(key);
        let hash = KeyHash::of(&encoded);
        let mut layers = self.layers.iter().enumerate().rev();
        layers.find_map(|(layer, items)| {
            if !items.may_have(hash) {
                return None;
            }
            let index = search(items, key, &encoded).ok()?;
            Some(Location { layer, index })
        })
    }
}

impl<K, V> Stored for LazyMap<K, V>
where
    K: Serialize + DeserializeOwned + Ord + Clone,
    V: Serialize + DeserializeOwned + Clone,
{
    /// Writes the values that are not in the first `kept` layers, or that replace values there.
    fn write_to(&self, tables: &mut TableWriter<'_>) {
        let kept = tables.kept;
        let mut writer = tables.items(self.len());
        let mut sources: Vec<Sorted<'_, K, Bytes>> = Vec::new();
        for items in self.layers.iter().skip(kept) {
            let stored = (0..items.len()).filter_map(|index| items.raw(index));
            sources.push(Box::new(
                stored.filter_map(|item| Some((key_of(&item)?, item))),
            ));
        }
        let changed = self
            .changed
            .iter()
            .map(|item| (item.0.clone(), encode(&item).into()));
        sources.push(Box::new(changed));
        for (key, item) in merged(sources) {
            writer.add_with_key(&encode(&key), &item);
        }
        writer.finish();
    }

    fn read_from(reader: &mut TableReader) -> Option<Self> {
        let table = reader.table()?;
        let total = table.total;
        Some(Self::stored(Items::of(table), total))
    }
}

/// How many interpolation steps a search takes before it falls back to binary search.
const GUESSES: usize = 8;

/// Searches a key in a layer. `wanted` is the encoded key. Returns its index, or as the error the index
/// that it would have.
///
/// Most keys are digests, which are spread evenly. So the search first looks where the key should be
/// (interpolation search). In a long layer, each look can cost a read from the disk.
fn search<K, V>(items: &Items<(K, V)>, key: &K, wanted: &[u8]) -> Result<usize, usize>
where
    K: DeserializeOwned + Ord,
{
    let (mut low, mut high) = (0, items.len());
    let mut below = items.raw(low).unwrap_or_default();
    let mut above = items.raw(high.saturating_sub(1)).unwrap_or_default();
    let mut looks = 0;
    while low < high {
        let guess = match share(&below, &above, wanted) {
            Some(share) if looks < GUESSES => low + (share * (high - low) as f64) as usize,
            _ => low.midpoint(high),
        };
        let at = guess.min(high - 1);
        looks += 1;
        let item = items.raw(at).unwrap_or_default();
        match key_of(&item).map_or(Ordering::Greater, |found: K| found.cmp(key)) {
            Ordering::Less => (low, below) = (at + 1, item),
            Ordering::Equal => return Ok(at),
            Ordering::Greater => (high, above) = (at, item),
        }
    }
    Err(low)
}

/// Guesses how far a key lies on the way from one item to another, from 0 to 1. Compares the bytes
/// after those that both items begin with. Returns `None` if the key lacks that prefix.
fn share(below: &[u8], above: &[u8], wanted: &[u8]) -> Option<f64> {
    let same = below.iter().zip(above).take_while(|(a, b)| a == b).count();
    if wanted.get(..same) != below.get(..same) {
        return None;
    }
    let number = |bytes: &[u8]| {
        let digits = bytes.iter().skip(same).chain([&0; 8]).take(8);
        digits.fold(0.0, |number, digit| number * 256.0 + f64::from(*digit))
    };
    let (start, end) = (number(below), number(above));
    let share = (number(wanted) - start) / (end - start);
    share.is_finite().then_some(share.clamp(0.0, 1.0))
}

/// Decodes the key of an item. The key comes first, so the value is not decoded.
fn key_of<K: DeserializeOwned>(item: &[u8]) -> Option<K> {
    let (key, _) = postcard::take_from_bytes(item).ok()?;
    Some(key)
}
