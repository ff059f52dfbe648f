//! The items of one table in one layer.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use serde::de::DeserializeOwned;

use super::filter::{KeyHash, PART};
use super::layer::{END, Extent, Source, Table};

/// An item, once it is decoded.
type Cell<T> = OnceLock<Option<Box<T>>>;

/// Cells that are allocated together when one of them is needed.
type Page<T> = OnceLock<Box<[Cell<T>]>>;

/// Pages that are allocated together.
type Chapter<T> = OnceLock<Box<[Page<T>]>>;

/// The number of cells in a page, and of pages in a chapter.
const WIDTH: usize = 64;

/// The items of a table in a layer, and those decoded so far.
#[derive(Debug)]
pub(super) struct Items<T> {
    source: Arc<dyn Source>,
    extent: Extent,
    decoded: OnceLock<Box<[Chapter<T>]>>,
}

/// Returns cells without values.
fn empty_cells<T>(count: usize) -> Box<[OnceLock<T>]> {
    (0..count).map(|_| OnceLock::new()).collect()
}

/// Reads a number of four bytes. Returns `None` if there are fewer.
fn number(bytes: &[u8]) -> Option<u64> {
    let (number, _) = bytes.split_first_chunk()?;
    Some(u32::from_le_bytes(*number).into())
}

impl<T> Items<T> {
    pub(super) fn new(source: Arc<dyn Source>, extent: Extent) -> Self {
        Self {
            source,
            extent,
            decoded: OnceLock::new(),
        }
    }

    /// Returns the items of a table, layer by layer.
    pub(super) fn of(table: Table) -> Vec<Self> {
        let parts = table.parts.into_iter();
        parts
            .map(|(source, extent)| Self::new(source, extent))
            .collect()
    }

    pub(super) fn len(&self) -> usize {
        self.extent.count as usize
    }

    /// Returns the bytes of an item. Returns `None` if there is no such item.
    ///
    /// The ends of all items follow the last item. An item starts where the one before it ends.
    pub(super) fn raw(&self, index: usize) -> Option<Bytes> {
        if index >= self.len() {
            return None;
        }
        let ends = self.extent.ends()?;
        let (start, end) = match index.checked_sub(1) {
            None => (0, number(&self.source.read(ends, END)?)?),
            Some(before) => {
                let both = self.source.read(ends + (before * END) as u64, 2 * END)?;
                (number(&both)?, number(both.get(END..)?)?)
            }
        };
        let length = usize::try_from(end.checked_sub(start)?).ok()?;
        if end > self.extent.bytes {
            return None;
        }
        self.source.read(self.extent.start + start, length)
    }

    /// Returns whether the key with this hash may be here. Only `false` is certain.
    pub(super) fn may_have(&self, key: KeyHash) -> bool {
        self.filter_part(key).is_none_or(|part| key.is_in(&part))
    }

    /// Reads the part of the filter that covers the key. Returns `None` if there is no filter.
    fn filter_part(&self, key: KeyHash) -> Option<Bytes> {
        let parts = self.extent.filter_parts;
        if parts == 0 {
            return None;
        }
        let before = u64::from(key.part(parts)) * PART as u64;
        let at = self.extent.filter()?.checked_add(before)?;
        self.source.read(at, PART)
    }

    /// Returns the cell for an item. Allocates the cell's page if this is the first use.
    pub(super) fn cell(&self, index: usize) -> Option<&Cell<T>> {
        let count = self.len().div_ceil(WIDTH * WIDTH);
        let chapters = self.decoded.get_or_init(|| empty_cells(count));
        let chapter = chapters.get(index / (WIDTH * WIDTH))?;
        let pages = chapter.get_or_init(|| empty_cells(WIDTH));
        let page = pages.get(index / WIDTH % WIDTH)?;
        let cells = page.get_or_init(|| empty_cells(WIDTH));
        cells.get(index % WIDTH)
    }
}

impl<T: DeserializeOwned> Items<T> {
    /// Returns an item. Reads and decodes it if this is the first use.
    pub(super) fn get(&self, index: usize) -> Option<&T> {
        self.cell(index)?
            .get_or_init(|| self.decode(index))
            .as_deref()
    }

    fn decode(&self, index: usize) -> Option<Box<T>> {
        postcard::from_bytes(&self.raw(index)?).ok()
    }
}
