//! A list that grows at its end.

use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::items::Items;
use super::layer::{TableReader, TableWriter, encode};
use super::stored::Stored;

/// A list that grows at its end. Copies share their items.
#[derive(Debug, Clone)]
pub struct LazyList<T> {
    layers: Arc<[Part<T>]>,
    /// Items that are in no layer.
    changed: Vec<Arc<T>>,
}

/// The items of one layer.
#[derive(Debug)]
struct Part<T> {
    /// How many items the list has up to the end of this layer.
    end: usize,
    items: Items<T>,
}

impl<T> Default for LazyList<T> {
    fn default() -> Self {
        Self::stored(Vec::new())
    }
}

impl<T> LazyList<T> {
    /// Returns the list that consists of the items of these layers.
    pub(super) fn stored(layers: Vec<Items<T>>) -> Self {
        let mut end = 0;
        let parts = layers.into_iter().map(|items| {
            end += items.len();
            Part { end, items }
        });
        Self {
            layers: parts.collect(),
            changed: Vec::new(),
        }
    }

    /// Returns how many items are in layers.
    fn stored_len(&self) -> usize {
        self.layers.last().map_or(0, |part| part.end)
    }
}

impl<T: Serialize + DeserializeOwned + Clone> LazyList<T> {
    /// Returns the number of items.
    pub fn len(&self) -> usize {
        self.stored_len() + self.changed.len()
    }

    /// Returns whether the list is empty.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Iterates over all items in order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &T> {
        (0..self.len()).filter_map(|index| self.get(index))
    }

    pub(crate) fn get(&self, index: usize) -> Option<&T> {
        match index.checked_sub(self.stored_len()) {
            None => {
                let number = self.layers.partition_point(|part| part.end <= index);
                let Part { end, items } = self.layers.get(number)?;
                items.get(index + items.len() - end)
            }
            Some(changed) => self.changed.get(changed).map(|item| &**item),
        }
    }

    pub(crate) fn push(&mut self, item: T) {
        self.changed.push(Arc::new(item));
    }

    /// Returns the last item. Returns `None` if it is in a layer.
    pub(crate) fn last_mut(&mut self) -> Option<&mut T> {
        self.changed.last_mut().map(Arc::make_mut)
    }
}

impl<T: Serialize + DeserializeOwned + Clone> Stored for LazyList<T> {
    /// Writes the items that are not in the first `kept` layers.
    fn write_to(&self, tables: &mut TableWriter<'_>) {
        let kept = tables.kept;
        let mut writer = tables.items(self.len());
        for Part { items, .. } in self.layers.iter().skip(kept) {
            for item in (0..items.len()).filter_map(|index| items.raw(index)) {
                writer.add(&item);
            }
        }
        for item in &self.changed {
            writer.add(&encode(&**item));
        }
        writer.finish();
    }

    fn read_from(reader: &mut TableReader) -> Option<Self> {
        Some(Self::stored(Items::of(reader.table()?)))
    }
}

impl<'a, T: Serialize + DeserializeOwned + Clone> IntoIterator for &'a LazyList<T> {
    type Item = &'a T;
    type IntoIter = Box<dyn Iterator<Item = &'a T> + 'a>;

    fn into_iter(self) -> Self::IntoIter {
        Box::new(self.iter())
    }
}

impl<T: Serialize + DeserializeOwned + Clone + PartialEq> PartialEq for LazyList<T> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}
