//! Moves the judged part of a long ledger out of memory while the rest is read.
//!
//! The entries go into files without names, in the layers of a snapshot. No other process can open
//! them, so they deserve the same trust as the memory of this one. Judging a new entry reads back
//! the few old ones that it needs.

use std::fs::File;
use std::hash::{BuildHasher as _, RandomState};
use std::io;
use std::sync::Arc;

use git_quorum_core::consensus::Tally;
use git_quorum_core::lazy_table::{Layer, TableReader};

use super::layer_file::LayerFile;
use super::snapshot::{layers_to_keep, write_tables};

/// The largest number of judged entries that stay in memory.
const ENTRIES_IN_MEMORY: usize = if cfg!(test) { 5 } else { 1 << 15 };

/// The layers of a ledger that is being read.
#[derive(Debug, Default)]
pub(in crate::store) struct Spilled {
    layers: Vec<Layer>,
    /// How many entries each layer holds.
    entries: Vec<usize>,
    /// Whether a file could not be written. Then the rest of the ledger stays in memory.
    has_failed: bool,
}

impl Spilled {
    /// Returns whether this ledger has many entries that are in no file.
    pub(in crate::store) fn is_due(&self, tally: &Tally) -> bool {
        !self.has_failed && self.entries_in_memory(tally) >= ENTRIES_IN_MEMORY
    }

    fn entries_in_memory(&self, tally: &Tally) -> usize {
        let spilled: usize = self.entries.iter().sum();
        tally.dag().entries().len() - spilled
    }

    /// Moves out the rest too, if a part is in files already.
    pub(in crate::store) fn finish(
        &mut self,
        tally: &mut Tally,
        file: impl FnOnce() -> io::Result<File>,
    ) {
        if !self.layers.is_empty() && !self.has_failed && self.entries_in_memory(tally) > 0 {
            self.move_out(tally, file());
        }
    }

    /// Writes what is in no file yet into a new file. Then the ledger reads everything from files, and
    /// frees its memory. If that is not possible, the ledger stays as it is.
    pub(in crate::store) fn move_out(&mut self, tally: &mut Tally, file: io::Result<File>) {
        match file.and_then(|file| self.write_layer(tally, file)) {
            Ok(moved) => *tally = moved,
            Err(_) => self.has_failed = true,
        }
    }

    fn write_layer(&mut self, tally: &Tally, file: File) -> io::Result<Tally> {
        let entries = tally.dag().entries().len();
        let kept = layers_to_keep(&self.entries, entries);
        let seed = RandomState::new().hash_one(entries);
        let (length, tables) = write_tables(&file, seed, tally, kept)?;
        self.layers.truncate(kept);
        self.entries.truncate(kept);
        let below: usize = self.entries.iter().sum();
        self.entries.push(entries - below);
        self.layers.push(Layer {
            source: Arc::new(LayerFile::without_name(file, length, seed)),
            extents: tables.extents.clone(),
        });
        let mut reader = TableReader::new(self.layers.clone(), tables);
        Tally::read_from(&mut reader).ok_or_else(|| io::ErrorKind::InvalidData.into())
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_core::ledger::parse;

    use super::*;
    use crate::store::testing::line;
    use crate::store::{Trust, load};

    #[test]
    fn a_ledger_stays_the_same_while_it_moves_out_of_memory() {
        let (_sandbox, repo, ledger) = line(60, None);
        let loaded = load(&repo, ledger, Trust::Nothing).unwrap();
        let entries = loaded.tally.dag().entries().map(|(_, entry)| entry.oid);
        let mut commits = entries.map(|oid| {
            let raw = loaded.objects().read(oid).unwrap().unwrap().data;
            (parse(&raw).unwrap(), oid)
        });
        let (genesis, oid) = commits.next().unwrap();
        let mut in_memory = Tally::found(genesis, oid).unwrap();
        let mut moving = in_memory.clone();
        let (mut spilled, mut times) = (Spilled::default(), 0);
        for (entry, oid) in commits {
            in_memory.insert(entry.clone(), oid).unwrap();
            moving.insert(entry, oid).unwrap();
            if spilled.is_due(&moving) {
                spilled.move_out(&mut moving, repo.file_without_name());
                times += 1;
            }
        }
        assert!(times >= 10 && !spilled.has_failed && spilled.layers.len() > 1);
        assert_eq!(moving.to_bytes(), in_memory.to_bytes());
        assert_eq!(loaded.tally.to_bytes(), in_memory.to_bytes());
    }
}
