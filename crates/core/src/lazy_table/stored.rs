//! Writing and reading a table or a value without naming its kind.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::layer::{TableReader, TableWriter};
use super::list::LazyList;
use super::map::LazyMap;

/// Something that layers store.
pub(crate) trait Stored: Sized {
    /// Writes it as the next table or value.
    fn write_to(&self, writer: &mut TableWriter<'_>);

    /// Reads the next table or value. Returns `None` if the bytes are malformed.
    fn read_from(reader: &mut TableReader) -> Option<Self>;
}

impl<K, V> Stored for LazyMap<K, V>
where
    K: Serialize + DeserializeOwned + Ord + Clone,
    V: Serialize + DeserializeOwned + Clone,
{
    fn write_to(&self, writer: &mut TableWriter<'_>) {
        writer.map(self);
    }

    fn read_from(reader: &mut TableReader) -> Option<Self> {
        reader.map()
    }
}

impl<T: Serialize + DeserializeOwned + Clone> Stored for LazyList<T> {
    fn write_to(&self, writer: &mut TableWriter<'_>) {
        writer.list(self);
    }

    fn read_from(reader: &mut TableReader) -> Option<Self> {
        reader.list()
    }
}

impl<T: Serialize + DeserializeOwned> Stored for T {
    fn write_to(&self, writer: &mut TableWriter<'_>) {
        writer.value(self);
    }

    fn read_from(reader: &mut TableReader) -> Option<Self> {
        reader.value()
    }
}
