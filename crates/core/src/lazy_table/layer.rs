//! Layers: where the items of all tables are, how a layer is written, and how tables are read from
//! several layers.

use std::fmt::Debug;
use std::sync::Arc;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_128;

use super::filter::{KeyHash, PART, filter};

/// The size of the number that says where an item ends, in bytes.
pub(super) const END: usize = size_of::<u32>();

pub(super) fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).unwrap_or_default()
}

/// The bytes of a layer.
pub trait Source: Debug + Send + Sync {
    /// Returns this range of the bytes. Returns `None` if the range is not in the layer.
    fn read(&self, start: u64, length: usize) -> Option<Bytes>;
}

impl Source for Bytes {
    fn read(&self, start: u64, length: usize) -> Option<Bytes> {
        let start = usize::try_from(start).ok()?;
        let end = start.checked_add(length)?;
        (end <= self.len()).then(|| self.slice(start..end))
    }
}

/// Takes the bytes of a new layer, in order.
pub trait Sink {
    /// Appends bytes. A sink that can fail stores the error and reports it after the last write.
    fn write(&mut self, bytes: &[u8]);
}

impl Sink for Vec<u8> {
    fn write(&mut self, bytes: &[u8]) {
        self.extend_from_slice(bytes);
    }
}

/// Where the items of one table lie in a layer.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extent {
    /// The start of the first item. After the last item come the end of each item, in four bytes, and
    /// the filter.
    pub(super) start: u64,
    /// The size of all items, in bytes.
    pub(super) bytes: u64,
    /// How many items there are.
    pub(super) count: u32,
    /// How many items the table has in this layer and all layers before it.
    pub(super) total: u32,
    /// How many parts the filter over the keys has. 0 if there is no filter.
    pub(super) filter_parts: u32,
}

impl Extent {
    /// Returns where the ends of the items are.
    pub(super) fn ends(&self) -> Option<u64> {
        self.start.checked_add(self.bytes)
    }

    /// Returns where the filter is.
    pub(super) fn filter(&self) -> Option<u64> {
        self.ends()?.checked_add(u64::from(self.count) * END as u64)
    }

    /// Returns where the next table begins.
    fn next(&self) -> Option<u64> {
        self.filter()?
            .checked_add(u64::from(self.filter_parts) * PART as u64)
    }
}

/// What is not in the layers: small values, which are rewritten with each layer.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Tables {
    /// The tables in the layer that was written last.
    pub extents: Vec<Extent>,
    values: Vec<Vec<u8>>,
}

/// Writes tables and values in sequence.
pub struct TableWriter<'a> {
    sink: &'a mut dyn Sink,
    position: u64,
    /// How many layers stay as they are. The new layer replaces those above them.
    pub(super) kept: usize,
    tables: Tables,
    is_too_large: bool,
}

/// Writes the items of one table.
pub(super) struct ItemWriter<'w, 'a> {
    writer: &'w mut TableWriter<'a>,
    extent: Extent,
    ends: Vec<u8>,
    /// The keys of a map.
    keys: Vec<KeyHash>,
}

/// A checksum that detects damage by a disk or a crash. It does not detect deliberate changes.
type Checksum = u128;

fn checksum(bytes: &[u8]) -> [u8; size_of::<Checksum>()] {
    xxh3_128(bytes).to_le_bytes()
}

/// Writes tables in one piece, after a checksum of all bytes. If a table is too large for one
/// layer, returns an empty vector, which [`read_whole`] rejects.
pub(crate) fn write_whole(write: impl FnOnce(&mut TableWriter<'_>)) -> Vec<u8> {
    let mut layer = Vec::new();
    let mut writer = TableWriter::new(&mut layer, 0);
    write(&mut writer);
    let Some(tables) = writer.finish() else {
        return Vec::new();
    };
    let tables = encode(&tables);
    let length = (tables.len() as u64).to_le_bytes();
    let parts = [length.as_slice(), &tables, &layer].concat();
    [checksum(&parts).as_slice(), &parts].concat()
}

/// Opens the tables that [`write_whole`] wrote. Returns `None` if the bytes are malformed.
pub(crate) fn read_whole(bytes: Vec<u8>) -> Option<TableReader> {
    let mut bytes = Bytes::from(bytes);
    let (expected, parts) = bytes.split_first_chunk()?;
    if *expected != checksum(parts) {
        return None;
    }
    let (length, tables) = parts.split_first_chunk()?;
    let length = usize::try_from(u64::from_le_bytes(*length)).ok()?;
    let tables: Tables = postcard::from_bytes(tables.get(..length)?).ok()?;
    let end = tables.end();
    let layer = bytes.split_off(size_of::<Checksum>() + size_of::<u64>() + length);
    if layer.len() as u64 != end? {
        return None;
    }
    let layer = Layer {
        extents: tables.extents.clone(),
        source: Arc::new(layer),
    };
    Some(TableReader::new(vec![layer], tables))
}

impl Tables {
    /// Returns the size of the layer that was written last. Returns `None` if the tables do not
    /// follow each other.
    pub fn end(&self) -> Option<u64> {
        let mut end = 0;
        for extent in &self.extents {
            if extent.start != end {
                return None;
            }
            end = extent.next()?;
        }
        Some(end)
    }
}

impl<'a> TableWriter<'a> {
    /// Starts a layer above the first `kept` layers of the tables.
    pub fn new(sink: &'a mut dyn Sink, kept: usize) -> Self {
        Self {
            sink,
            position: 0,
            kept,
            tables: Tables::default(),
            is_too_large: false,
        }
    }

    /// Writes a value that is read whole.
    pub fn value(&mut self, value: &impl Serialize) {
        self.tables.values.push(encode(value));
    }

    /// Starts a table that has `total` items in all layers.
    pub(super) fn items(&mut self, total: usize) -> ItemWriter<'_, 'a> {
        let extent = Extent {
            start: self.position,
            total: total as u32,
            ..Extent::default()
        };
        ItemWriter {
            writer: self,
            extent,
            ends: Vec::new(),
            keys: Vec::new(),
        }
    }

    fn write(&mut self, bytes: &[u8]) {
        self.sink.write(bytes);
        self.position += bytes.len() as u64;
    }

    /// Returns what is to be kept beside the layer. Returns `None` if a table is too large for one
    /// layer.
    pub fn finish(self) -> Option<Tables> {
        if self.is_too_large {
            return None;
        }
        Some(self.tables)
    }
}

impl ItemWriter<'_, '_> {
    pub(super) fn add(&mut self, item: &[u8]) {
        self.writer.write(item);
        self.extent.count += 1;
        self.extent.bytes += item.len() as u64;
        let end = u32::try_from(self.extent.bytes);
        self.writer.is_too_large |= end.is_err();
        self.ends.extend(end.unwrap_or_default().to_le_bytes());
    }

    /// Adds the item of a map. It begins with its encoded key.
    pub(super) fn add_with_key(&mut self, key: &[u8], item: &[u8]) {
        debug_assert!(item.starts_with(key));
        self.keys.push(KeyHash::of(key));
        self.add(item);
    }

    pub(super) fn finish(mut self) {
        debug_assert_eq!(self.ends.len(), self.extent.count as usize * END);
        self.writer.write(&self.ends);
        let filter = filter(&self.keys);
        self.extent.filter_parts = (filter.len() / PART) as u32;
        self.writer.write(&filter);
        self.writer.tables.extents.push(self.extent);
    }
}

/// A layer that tables are read from.
#[derive(Debug, Clone)]
pub struct Layer {
    /// The bytes.
    pub source: Arc<dyn Source>,
    /// Where each table lies in them.
    pub extents: Vec<Extent>,
}

/// Where the items of a table are.
#[derive(Debug, Default)]
pub(super) struct Table {
    /// For each layer the bytes, and where the table lies in them.
    pub(super) parts: Vec<(Arc<dyn Source>, Extent)>,
    /// How many items the table has.
    pub(super) total: usize,
}

/// Reads what a [`TableWriter`] wrote, in the same order. Its methods return `None` if there is no
/// such table or value.
#[derive(Debug, Clone)]
pub struct TableReader {
    /// The layers, the oldest first.
    layers: Vec<Layer>,
    next_table: usize,
    values: Arc<[Vec<u8>]>,
    next_value: usize,
}

impl TableReader {
    /// Opens the tables in these layers, the oldest layer first. `tables` was written with the last
    /// of them.
    pub fn new(layers: Vec<Layer>, tables: Tables) -> Self {
        Self {
            layers,
            next_table: 0,
            values: tables.values.into(),
            next_value: 0,
        }
    }

    /// Reads the next value. Returns `None` if it is missing or malformed.
    pub fn value<T: DeserializeOwned>(&mut self) -> Option<T> {
        let value = self.values.get(self.next_value)?;
        self.next_value += 1;
        postcard::from_bytes(value).ok()
    }

    /// Returns where the next table lies in each layer, and how many items it has. The items of
    /// earlier layers that later ones replace count once.
    pub(super) fn table(&mut self) -> Option<Table> {
        let number = self.next_table;
        self.next_table += 1;
        let mut table = Table::default();
        for Layer { source, extents } in &self.layers {
            let extent = *extents.get(number)?;
            table.total = extent.total as usize;
            table.parts.push((Arc::clone(source), extent));
        }
        Some(table)
    }

    /// Returns whether every table and value has been read.
    pub fn is_at_end(&self) -> bool {
        self.values.len() == self.next_value
            && self
                .layers
                .iter()
                .all(|layer| layer.extents.len() == self.next_table)
    }
}
