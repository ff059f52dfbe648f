//! Writing and reading a table or a value without naming its kind.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::layer::{TableReader, TableWriter};

/// Something that layers store.
pub(crate) trait Stored: Sized {
    /// Writes it as the next table or value.
    fn write_to(&self, writer: &mut TableWriter<'_>);

    /// Reads the next table or value. Returns `None` if the bytes are malformed.
    fn read_from(reader: &mut TableReader) -> Option<Self>;
}

impl<T: Serialize + DeserializeOwned> Stored for T {
    fn write_to(&self, writer: &mut TableWriter<'_>) {
        writer.value(self);
    }

    fn read_from(reader: &mut TableReader) -> Option<Self> {
        reader.value()
    }
}
