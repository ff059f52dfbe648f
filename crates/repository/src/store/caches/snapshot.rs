//! Keeps the judged ledger, so that a later run reads only what it needs and judges only new
//! entries.
//!
//! The snapshot consists of *layers* and a *head*. Each layer is a file that never changes. It
//! holds the items of all tables that were new or changed when it was written. The head names the
//! layers, and holds the values of the refs and the small values. A new head replaces the old one
//! in one step. So a reader sees the old snapshot or the new one, and never needs a lock.
//!
//! All files can be deleted at any time. The program trusts the verdicts in them, so anyone who can
//! write the files can falsify the verdicts. Only someone who can write the whole git directory can
//! do that.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::hash::{BuildHasher as _, RandomState};
use std::io::{self, Write as _};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::{Path, PathBuf};

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::lazy_table::{Extent, Layer, TableReader, TableWriter, Tables};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_128;

use super::layer_access::sources;
use super::layer_file::{BlockWriter, LayerFile, SnapshotDamaged, is_known_as_damaged};
use crate::failpoint;
use crate::file_lock::Lock;
use crate::repo::{FileKind, Repo, Sharing};

/// The first line of the head. A program of another version ignores the snapshot, because its rules
/// or layout may differ. Increase the number at the end when either changes between two versions.
const HEADER: &str = concat!(
    "git-quorum snapshot ",
    env!("CARGO_PKG_VERSION"),
    " form 23\n"
);

/// A new layer absorbs the layer below it if that layer has at most this many times its entries.
///
/// So each layer is much larger than the next one. A reader finds few layers, and an entry is
/// written again only a few times.
const GROWTH: usize = 2;

/// How often a reader looks for the layers while other processes replace them.
const ATTEMPTS: usize = 8;

/// A judged ledger, and the refs that held it.
pub(in crate::store) struct Snapshot {
    /// The values of the refs: the genesis and all lanes.
    pub(in crate::store) tips: BTreeMap<String, Oid>,
    pub(in crate::store) tally: Tally,
    pub(in crate::store) stored: Stored,
}

/// The layers that a tally was read from.
#[derive(Debug)]
pub(in crate::store) struct Stored {
    /// The checksum of the head. It tells whether the head is still the same.
    head: u128,
    layers: Vec<StoredLayer>,
}

/// The head: everything but the layers.
#[derive(Serialize, Deserialize)]
struct Head {
    tips: BTreeMap<String, Oid>,
    layers: Vec<StoredLayer>,
    tables: Tables,
}

/// A layer as the head describes it.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct StoredLayer {
    /// The name of the file.
    name: String,
    /// The seed of its checksums.
    seed: u64,
    /// How many bytes the layer has, without checksums.
    length: u64,
    /// How many entries of the ledger it holds.
    entries: usize,
    extents: Vec<Extent>,
}

fn head_path(caches: &Path) -> PathBuf {
    caches.join("snapshot")
}

fn layers_directory(caches: &Path) -> PathBuf {
    caches.join("layers")
}

/// Returns the part of a head after its checksum, and the checksum. Returns `None` if the head is
/// damaged or of another version.
fn parse_head(file: &[u8]) -> Option<(&[u8], u128)> {
    let (sum, body) = file
        .strip_prefix(HEADER.as_bytes())?
        .split_first_chunk::<{ size_of::<u128>() }>()?;
    let sum = u128::from_le_bytes(*sum);
    (xxh3_128(body) == sum).then_some((body, sum))
}

impl Snapshot {
    /// Reads the snapshot of this ledger. Returns `None` if there is no intact snapshot of this
    /// program version.
    ///
    /// A thread that reads lazily only opens the layers. If a block turns out to be damaged later,
    /// its reader unwinds with [`SnapshotDamaged`].
    pub(in crate::store) fn read(caches: &Path, ledger: EntryId) -> Option<Self> {
        let path = head_path(caches);
        if is_known_as_damaged(&path) {
            return None;
        }
        let mut previous_sum = None;
        for _ in 0..ATTEMPTS {
            let file = fs::read(&path).ok()?;
            let (body, sum) = parse_head(&file)?;
            if previous_sum == Some(sum) {
                // The last attempt could not open a layer, and the head is still the same. So no
                // other process replaced the layer: it is gone or damaged.
                return None;
            }
            previous_sum = Some(sum);
            let head: Head = postcard::from_bytes(body).ok()?;
            if let Some(layers) = open_layers(caches, &head.layers) {
                let snapshot = Self::open(head, layers, sum)?;
                return (snapshot.tally.dag().ledger() == ledger).then_some(snapshot);
            }
        }
        None
    }

    fn open(head: Head, layers: Vec<Layer>, sum: u128) -> Option<Self> {
        let mut reader = TableReader::new(layers, head.tables);
        let tally = Tally::read_from(&mut reader)?;
        if !reader.is_at_end() {
            return None;
        }
        Some(Self {
            tips: head.tips,
            tally,
            stored: Stored {
                head: sum,
                layers: head.layers,
            },
        })
    }
}

/// Opens all layers. Returns `None` if a file is missing, has another size, or is found damaged.
fn open_layers(caches: &Path, layers: &[StoredLayer]) -> Option<Vec<Layer>> {
    let directory = layers_directory(caches);
    let mut files = Vec::new();
    for layer in layers {
        let path = directory.join(&layer.name);
        let file = LayerFile::open(&path, layer.length, layer.seed, head_path(caches))?;
        files.push(file);
    }
    let mut opened = Vec::new();
    for (source, layer) in sources(files)?.into_iter().zip(layers) {
        let extents = layer.extents.clone();
        opened.push(Layer { source, extents });
    }
    Some(opened)
}

/// Writes what is new since the snapshot `stored`, which the tally was read from. Without it,
/// writes everything. Returns the new snapshot, or `None` if it could not be written. That is no
/// error: the next run judges more entries.
pub(in crate::store) fn save(
    repo: &Repo,
    tips: BTreeMap<String, Oid>,
    tally: &Tally,
    stored: Option<&Stored>,
) -> Option<Snapshot> {
    // Joining layers reads them. Damage is found again, and dealt with, when the ledger is used.
    let written = catch_unwind(AssertUnwindSafe(|| write(repo, tips, tally, stored)));
    match written {
        Ok(Ok(snapshot)) => Some(snapshot),
        Ok(Err(error)) => {
            tracing::debug!(kind = %error.kind(), "the snapshot was not saved");
            None
        }
        Err(cause) if cause.is::<SnapshotDamaged>() => None,
        Err(cause) => resume_unwind(cause),
    }
}

fn write(
    repo: &Repo,
    tips: BTreeMap<String, Oid>,
    tally: &Tally,
    stored: Option<&Stored>,
) -> io::Result<Snapshot> {
    let sharing = repo.sharing().map_err(io::Error::other)?;
    let directory = layers_directory(&repo.trusted_caches());
    // One process writes at a time. Another one need not wait: its entries come with the next
    // layer.
    let lock = Lock(sharing.open(&directory.join(LOCK))?);
    lock.0.try_lock()?;
    let head = head_path(&repo.trusted_caches());
    if let Some(stored) = stored {
        let now = fs::read(&head)?;
        if parse_head(&now).is_none_or(|(_, sum)| sum != stored.head) {
            return Err(io::Error::other("another process wrote a layer"));
        }
    }
    let mut layers = stored.map_or(Vec::new(), |stored| stored.layers.clone());
    let sizes: Vec<_> = layers.iter().map(|layer| layer.entries).collect();
    let kept = layers_to_keep(&sizes, tally.dag().entries().len());
    layers.truncate(kept);
    let (layer, tables) = write_layer(sharing, &directory, tally, &layers)?;
    layers.push(layer);
    let content = Head {
        tips,
        layers: layers.clone(),
        tables,
    };
    let body = postcard::to_vec(&content).map_err(io::Error::other)?;
    let mut file = sharing.temporary(&directory, UNFINISHED, FileKind::Plain)?;
    file.write_all(HEADER.as_bytes())?;
    file.write_all(&xxh3_128(&body).to_le_bytes())?;
    file.write_all(&body)?;
    // The head needs no sync: after a crash, its checksum exposes a half-written file.
    failpoint::check("snapshot.head")?;
    file.persist(head)?;
    failpoint::point("snapshot.old-layers");
    remove_others(&directory, &layers);
    // The lock is still held, so this is what was just written.
    let written = Snapshot::read(&repo.trusted_caches(), tally.dag().ledger());
    written.ok_or_else(|| io::Error::other("the new snapshot cannot be read"))
}

/// The name of the lock in the directory of layers.
const LOCK: &str = "lock";
/// The prefix of unfinished files.
const UNFINISHED: &str = "new-";

/// Returns how many layers stay as they are. The new layer absorbs the others. `layers` says how
/// many entries each one holds, and `entries` how many the ledger has.
pub(super) fn layers_to_keep(layers: &[usize], entries: usize) -> usize {
    let below: usize = layers.iter().sum();
    let mut size = entries.saturating_sub(below);
    let mut kept = layers.len();
    for layer in layers.iter().rev() {
        if *layer > size.saturating_mul(GROWTH) {
            break;
        }
        size += *layer;
        kept -= 1;
    }
    kept
}

/// Writes a layer with everything that is not in the first `kept` layers. Returns its size in bytes,
/// without checksums.
pub(super) fn write_tables(
    file: &File,
    seed: u64,
    tally: &Tally,
    kept: usize,
) -> io::Result<(u64, Tables)> {
    let mut blocks = BlockWriter::new(file, seed);
    let mut writer = TableWriter::new(&mut blocks, kept);
    tally.write_to(&mut writer);
    let tables = writer.finish();
    let length = blocks.finish()?;
    Ok((length, tables.ok_or(io::ErrorKind::FileTooLarge)?))
}

/// Writes everything that is not in the layers `below`.
fn write_layer(
    sharing: Sharing,
    directory: &Path,
    tally: &Tally,
    below: &[StoredLayer],
) -> io::Result<(StoredLayer, Tables)> {
    let file = sharing.temporary(directory, UNFINISHED, FileKind::Plain)?;
    let file_name = file.path().file_name().unwrap_or_default();
    let name = file_name.to_string_lossy().into_owned();
    let seed = RandomState::new().hash_one(&name);
    let (length, tables) = write_tables(file.as_file(), seed, tally, below.len())?;
    failpoint::check("snapshot.layer")?;
    // The head must not reach the disk before the layer does. Else a crash of the system would
    // leave damage that is only found while the ledger is in use.
    file.as_file().sync_data()?;
    file.keep()?;
    let entries: usize = below.iter().map(|layer| layer.entries).sum();
    let layer = StoredLayer {
        name,
        seed,
        length,
        entries: tally.dag().entries().len() - entries,
        extents: tables.extents.clone(),
    };
    Ok((layer, tables))
}

/// Removes the layers that the head no longer names, and unfinished files of killed writers. The
/// caller holds the lock. Ignores errors: the next writer tries again.
fn remove_others(directory: &Path, layers: &[StoredLayer]) {
    let Ok(files) = fs::read_dir(directory) else {
        return;
    };
    for file in files.flatten() {
        let name = file.file_name();
        let is_used = name == LOCK || layers.iter().any(|layer| name == *layer.name);
        if !is_used {
            let _ = fs::remove_file(file.path());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;
    use crate::store::testing::line;
    use crate::store::{Loaded, Trust, despite_damage, load, reading_lazily};

    /// Returns a repository with a small ledger and its snapshot, in one layer.
    fn saved() -> (Sandbox, Repo, EntryId, Loaded) {
        let (sandbox, repo, ledger) = line(3, None);
        let loaded = load(&repo, ledger, Trust::Nothing).unwrap();
        assert!(save(&repo, loaded.covered(), &loaded.tally, None).is_some());
        (sandbox, repo, ledger, loaded)
    }

    fn layers(repo: &Repo) -> Vec<PathBuf> {
        let files = fs::read_dir(layers_directory(&repo.trusted_caches())).unwrap();
        let paths = files.map(|file| file.unwrap().path());
        paths.filter(|path| !path.ends_with(LOCK)).collect()
    }

    #[test]
    fn a_damaged_or_foreign_head_or_one_of_another_version_is_ignored() {
        let (_sandbox, repo, ledger, loaded) = saved();
        let path = head_path(&repo.trusted_caches());
        let bytes = fs::read(&path).unwrap();
        let read = |bytes: &[u8], ledger| {
            fs::write(&path, bytes).unwrap();
            Snapshot::read(&repo.trusted_caches(), ledger)
        };
        let whole = read(&bytes, ledger).unwrap();
        assert_eq!(
            (whole.tips, whole.tally.to_bytes()),
            (loaded.covered(), loaded.tally.to_bytes())
        );
        for place in 0..bytes.len() {
            assert!(read(&bytes[..place], ledger).is_none(), "cut to {place}");
            let mut flipped = bytes.clone();
            flipped[place] ^= 1 << (place % 8);
            assert!(read(&flipped, ledger).is_none(), "a bit of byte {place}");
        }
        assert!(read(&[bytes.as_slice(), b"x"].concat(), ledger).is_none());
        assert!(
            read(&bytes, EntryId::new([1; 32])).is_none(),
            "another ledger's"
        );
        let older = format!("git-quorum snapshot {} form 7\n", env!("CARGO_PKG_VERSION"));
        let older = [older.as_bytes(), &bytes[HEADER.len()..]].concat();
        assert!(read(&older, ledger).is_none(), "another version's");
    }

    #[test]
    fn a_damaged_layer_is_noticed_and_deleted_and_the_work_is_done_again() {
        let (_sandbox, repo, ledger, loaded) = saved();
        let [layer] = layers(&repo).try_into().unwrap();
        let head = head_path(&repo.trusted_caches());
        let bytes = fs::read(&layer).unwrap();
        let head_bytes = fs::read(&head).unwrap();
        for place in (0..bytes.len()).step_by(7) {
            let mut flipped = bytes.clone();
            flipped[place] ^= 1 << (place % 8);
            fs::write(&layer, flipped).unwrap();
            fs::write(&head, &head_bytes).unwrap();
            let read = catch_unwind(AssertUnwindSafe(|| {
                let snapshot = reading_lazily(|| Snapshot::read(&repo.trusted_caches(), ledger));
                snapshot.map(|read| read.tally.to_bytes())
            }));
            let damage = read.unwrap_err();
            assert!(damage.is::<SnapshotDamaged>(), "a bit of byte {place}");
            assert!(!head.exists(), "the snapshot is not used again");

            fs::write(&head, &head_bytes).unwrap();
            let again = despite_damage(|| {
                let loaded = reading_lazily(|| load(&repo, ledger, Trust::CacheReadOnly));
                loaded.unwrap().tally.to_bytes()
            });
            assert_eq!(again, loaded.tally.to_bytes());
        }
        for length in [0, 1, bytes.len() - 1] {
            fs::write(&layer, &bytes[..length]).unwrap();
            fs::write(&head, &head_bytes).unwrap();
            assert!(
                Snapshot::read(&repo.trusted_caches(), ledger).is_none(),
                "cut to {length}"
            );
        }
        fs::remove_file(&layer).unwrap();
        assert!(Snapshot::read(&repo.trusted_caches(), ledger).is_none());
    }

    #[test]
    fn a_thread_reads_an_unchanged_layer_only_once() {
        let (_sandbox, repo, ledger, loaded) = saved();
        let [layer] = layers(&repo).try_into().unwrap();
        let modified = fs::metadata(&layer).unwrap().modified().unwrap();
        let mut file = File::options().write(true).open(&layer).unwrap();
        file.write_all(b"damage").unwrap();
        file.set_modified(modified).unwrap();
        let read = Snapshot::read(&repo.trusted_caches(), ledger).unwrap();
        assert_eq!(read.tally.to_bytes(), loaded.tally.to_bytes());

        file.set_modified(std::time::UNIX_EPOCH).unwrap();
        assert!(Snapshot::read(&repo.trusted_caches(), ledger).is_none());
    }

    #[test]
    fn a_new_layer_replaces_layers_that_are_not_much_larger() {
        let kept = |layers: &[usize], new: usize| {
            layers_to_keep(layers, layers.iter().sum::<usize>() + new)
        };
        assert_eq!(kept(&[], 64), 0);
        assert_eq!(kept(&[1_000_000], 64), 1);
        assert_eq!(kept(&[1_000_000, 64], 64), 1);
        assert_eq!(kept(&[1_000_000, 1000, 64], 64), 2);
        assert_eq!(
            kept(&[1_000_000, 250, 64], 64),
            1,
            "250 is not much more than 128"
        );
        // So there are few layers, and little is written again.
        let (mut layers, mut written, mut most) = (Vec::new(), 0, 0);
        for _ in 0..16_000 {
            let kept = kept(&layers, 64);
            let taken: usize = layers.drain(kept..).sum();
            layers.push(taken + 64);
            written += taken + 64;
            most = most.max(layers.len());
        }
        assert!(most <= 10, "{most} layers");
        assert!(written / (16_000 * 64) <= 20, "{written}");
    }

    #[test]
    fn two_writers_do_not_undo_each_other_and_unused_files_are_removed() {
        let (_sandbox, repo, ledger, loaded) = saved();
        let caches = repo.trusted_caches();
        let first = Snapshot::read(&caches, ledger).unwrap();
        let second = Snapshot::read(&caches, ledger).unwrap();
        let write =
            |from: &Snapshot| save(&repo, loaded.covered(), &from.tally, Some(&from.stored));
        let directory = layers_directory(&caches);
        fs::write(directory.join("new-killed"), "half").unwrap();
        {
            let lock = Lock(File::open(directory.join(LOCK)).unwrap());
            lock.0.try_lock().unwrap();
            assert!(write(&first).is_none(), "another process writes now");
        }
        assert!(write(&first).is_some(), "the lock is free again");
        assert!(write(&second).is_none(), "another process wrote meanwhile");
        let last = Snapshot::read(&caches, ledger).unwrap();
        assert_eq!(last.tally.to_bytes(), loaded.tally.to_bytes());
        assert_eq!(layers(&repo).len(), last.stored.layers.len());
    }
}
