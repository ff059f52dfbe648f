//! Files that hold a layer of the snapshot. A file consists of blocks, each with a checksum of its
//! own. So a reader reads and checks only the blocks that it needs.
//!
//! Knows nothing of what the bytes mean.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::SystemTime;

use bytes::Bytes;
use git_quorum_core::lazy_table::{Sink, Source};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The size of a block in the file, in bytes. Only the last block can be shorter.
const BLOCK: usize = 4096;
/// The size of a checksum, in bytes. The checksum ends its block.
const CHECKSUM: usize = size_of::<u64>();
/// How many bytes of the layer are in a block.
const CONTENT: usize = BLOCK - CHECKSUM;
/// The most blocks of a snapshot's layer that stay in memory: 8 MiB.
const KEPT_BLOCKS: u64 = 2048;

/// Returns the checksum of a block. It differs for each place in each file, so a block in the wrong
/// place is detected.
fn checksum(content: &[u8], seed: u64, number: u64) -> [u8; CHECKSUM] {
    xxh3_64_with_seed(content, seed.wrapping_add(number)).to_le_bytes()
}

/// The sign that a block turned out to be damaged while the ledger was in use. A reader unwinds the
/// stack with this value, because no result may rest on the damaged ledger.
///
/// The snapshot is deleted before. So the same work succeeds if it is done again.
#[derive(Debug)]
pub(crate) struct SnapshotDamaged;

/// The heads of damaged snapshots that this process could not delete, as in a read-only repository.
static UNDELETABLE: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

/// Returns whether the snapshot with this head is damaged, although it is still there.
pub(super) fn is_known_as_damaged(head: &Path) -> bool {
    let undeletable = UNDELETABLE.lock().unwrap_or_else(PoisonError::into_inner);
    undeletable.contains(head)
}

/// An open layer.
#[derive(Debug)]
pub(super) struct LayerFile {
    file: File,
    /// How many bytes the layer has, without checksums.
    length: u64,
    seed: u64,
    /// The file that makes others use this layer. It is deleted if the layer is damaged. `None` if
    /// no other process can open the layer.
    head: Option<PathBuf>,
    /// A direct-mapped cache: the number of a block chooses its slot. So threads rarely share a lock.
    cache: Vec<CacheSlot>,
}

/// Identifies the content of a layer's file. Each layer has a random seed of its own.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct LayerVersion {
    seed: u64,
    modified: Option<SystemTime>,
}

/// The place in memory for one block at a time, with its number.
type CacheSlot = Mutex<Option<(u64, Bytes)>>;

fn empty_cache(slots: u64) -> Vec<CacheSlot> {
    (0..slots.max(1)).map(|_| Mutex::default()).collect()
}

impl LayerFile {
    /// Opens a layer of this many bytes. Returns `None` if the file is missing or has another size.
    pub(in crate::store) fn open(
        path: &Path,
        length: u64,
        seed: u64,
        head: PathBuf,
    ) -> Option<Self> {
        let file = File::open(path).ok()?;
        let blocks = length.div_ceil(CONTENT as u64);
        let expected = length.checked_add(blocks.checked_mul(CHECKSUM as u64)?)?;
        if file.metadata().ok()?.len() != expected {
            return None;
        }
        Some(Self {
            file,
            length,
            seed,
            head: Some(head),
            cache: empty_cache(blocks.min(KEPT_BLOCKS)),
        })
    }

    /// Returns the layer in a file that this process has just written, and that has no name.
    pub(super) fn without_name(file: File, length: u64, seed: u64) -> Self {
        Self {
            file,
            length,
            seed,
            head: None,
            // Whoever judges a whole ledger looks up keys all over its indexes.
            cache: empty_cache(length / BLOCK as u64 / 2),
        }
    }

    pub(in crate::store) fn version(&self) -> LayerVersion {
        LayerVersion {
            seed: self.seed,
            modified: self.file.metadata().and_then(|file| file.modified()).ok(),
        }
    }

    /// Reads and checks all blocks. Returns `None` if one is damaged, or if they do not fit into
    /// memory.
    pub(in crate::store) fn read_whole(&self) -> Option<Bytes> {
        tracing::trace!(length = self.length, "layer read whole");
        let mut bytes = Vec::new();
        let length = usize::try_from(self.length).ok()?;
        bytes.try_reserve_exact(length).ok()?;
        for number in 0..self.length.div_ceil(CONTENT as u64) {
            bytes.extend_from_slice(&self.read_block(number)?);
        }
        Some(bytes.into())
    }

    /// Returns the content of a block.
    fn block(&self, number: u64) -> Bytes {
        #[expect(
            clippy::indexing_slicing,
            reason = "a remainder is less than the length"
        )]
        let slot = &self.cache[number as usize % self.cache.len()];
        let mut kept = slot.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((held, block)) = &*kept
            && *held == number
        {
            return block.clone();
        }
        let Some(block) = self.read_block(number) else {
            self.give_up();
        };
        *kept = Some((number, block.clone()));
        block
    }

    /// Reads a block from the file. Returns `None` if it is damaged.
    fn read_block(&self, number: u64) -> Option<Bytes> {
        let before = number.checked_mul(CONTENT as u64)?;
        let content = self.length.checked_sub(before)?.min(CONTENT as u64) as usize;
        let mut block = vec![0; content + CHECKSUM];
        let offset = number.checked_mul(BLOCK as u64)?;
        self.file.read_exact_at(&mut block, offset).ok()?;
        let found = block.split_off(content);
        if found != checksum(&block, self.seed, number) {
            return None;
        }
        Some(block.into())
    }

    /// Deletes the snapshot, and unwinds the stack.
    fn give_up(&self) -> ! {
        // Another reader may have deleted the head. A panel must still use the next snapshot.
        if let Some(head) = &self.head
            && fs::remove_file(head).is_err_and(|it| it.kind() != io::ErrorKind::NotFound)
        {
            let mut undeletable = UNDELETABLE.lock().unwrap_or_else(PoisonError::into_inner);
            undeletable.insert(head.clone());
        }
        std::panic::resume_unwind(Box::new(SnapshotDamaged))
    }
}

impl Source for LayerFile {
    fn read(&self, start: u64, length: usize) -> Option<Bytes> {
        tracing::trace!(length, "snapshot read");
        let end = start.checked_add(length as u64)?;
        if end > self.length {
            return None;
        }
        let content = CONTENT as u64;
        let (mut number, within) = (start / content, (start % content) as usize);
        let first = self.block(number);
        if within + length <= first.len() {
            return Some(first.slice(within..within + length));
        }
        let mut bytes = Vec::with_capacity(length);
        bytes.extend_from_slice(first.get(within..)?);
        while bytes.len() < length {
            number += 1;
            let block = self.block(number);
            let missing = (length - bytes.len()).min(block.len());
            bytes.extend_from_slice(block.get(..missing)?);
        }
        Some(bytes.into())
    }
}

/// Writes a layer in blocks.
pub(super) struct BlockWriter<W: Write> {
    file: BufWriter<W>,
    seed: u64,
    /// The content of the block that is not full yet.
    block: Vec<u8>,
    written_blocks: u64,
    length: u64,
    /// The first error. After it, nothing more is written.
    result: io::Result<()>,
}

impl<W: Write> BlockWriter<W> {
    pub(in crate::store) fn new(file: W, seed: u64) -> Self {
        Self {
            file: BufWriter::with_capacity(16 * BLOCK, file),
            seed,
            block: Vec::with_capacity(BLOCK),
            written_blocks: 0,
            length: 0,
            result: Ok(()),
        }
    }

    fn write_block(&mut self) {
        if self.result.is_ok() {
            let sum = checksum(&self.block, self.seed, self.written_blocks);
            self.block.extend(sum);
            self.result = self.file.write_all(&self.block);
        }
        self.written_blocks += 1;
        self.block.clear();
    }

    /// Writes the last block. Returns the number of bytes in the layer.
    pub(in crate::store) fn finish(mut self) -> io::Result<u64> {
        if !self.block.is_empty() {
            self.write_block();
        }
        self.result?;
        self.file.flush()?;
        Ok(self.length)
    }
}

impl<W: Write> Sink for BlockWriter<W> {
    fn write(&mut self, mut bytes: &[u8]) {
        self.length += bytes.len() as u64;
        while !bytes.is_empty() {
            let room = CONTENT - self.block.len();
            let (now, later) = bytes.split_at(room.min(bytes.len()));
            self.block.extend_from_slice(now);
            if self.block.len() == CONTENT {
                self.write_block();
            }
            bytes = later;
        }
    }
}
