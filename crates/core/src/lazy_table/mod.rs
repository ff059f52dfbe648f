//! Lists and maps that read and decode their items on first use. A command needs few items of a
//! long ledger.
//!
//! The items of a table lie in *layers*. A layer never changes. New and changed items are stored
//! beside the layers, in memory, until they are written as another layer. The newest layer that has
//! a key wins.
//!
//! Knows nothing of what the items are, or of where the bytes of a layer are.

mod filter;
mod items;
mod layer;
mod list;
mod map;
mod merge;
mod stored;
#[cfg(test)]
mod tests;

pub use layer::{Extent, Layer, Sink, Source, TableReader, TableWriter, Tables};
pub(crate) use layer::{read_whole, write_whole};
pub use list::LazyList;
pub(crate) use map::LazyMap;
pub(crate) use stored::Stored;
