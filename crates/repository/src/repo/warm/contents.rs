//! What a job's directory holds or should hold, as plain data.

use std::collections::BTreeMap;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::Duration;

pub(super) use crate::repo::objects::export::listing::key_below;
use crate::repo::remove_all;
use git_quorum_core::id::{Digest, Oid};
use serde::{Deserialize, Serialize};

/// The file with the contents of the warm state. Its name has the version of its format.
const FILE: &str = "contents.1";

/// The directory with the files of the warm state. Their names are numbers.
pub(super) const SAVED: &str = "saved";

/// The directories in a job's directory.
pub(super) const FILES: &[u8] = b"files";
pub(super) const CACHE: &[u8] = b"cache";
pub(super) const HOME: &[u8] = b"home";

/// A path below the job's directory. In the order of bytes, a directory comes before its entries.
pub(super) type Key = Vec<u8>;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Contents {
    pub entries: BTreeMap<Key, Entry>,
    /// The digest of all `.gitattributes`. They decide which bytes a tracked file gets.
    pub attributes: Option<Digest>,
    /// How many numbers were given to saved files. None is used twice.
    pub numbers: u64,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Entry {
    pub content: Content,
    /// The modification time, since 1970.
    pub modified: Duration,
    /// The stamp with which the file had this content. `None` if that is not certain.
    pub stamp: Option<Stamp>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Content {
    Directory {
        mode: u32,
    },
    /// A file or link of the commit, with Git's mode.
    Tracked {
        mode: u32,
        oid: Oid,
    },
    /// A file that a job wrote.
    Saved {
        mode: u32,
        number: u64,
        size: u64,
    },
    /// A link that a job made.
    Link {
        target: Vec<u8>,
    },
}

/// What differs after any write to a file. A job can set a modification time, but no change time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Stamp {
    pub inode: u64,
    pub changed: Duration,
    pub size: u64,
}

impl Stamp {
    pub(crate) fn of(metadata: &Metadata) -> Self {
        Self {
            inode: metadata.ino(),
            changed: time(metadata.ctime(), metadata.ctime_nsec()),
            size: metadata.len(),
        }
    }
}

pub(super) fn modified(metadata: &Metadata) -> Duration {
    time(metadata.mtime(), metadata.mtime_nsec())
}

/// A time before 1970 counts as 1970.
fn time(seconds: i64, nanoseconds: i64) -> Duration {
    Duration::from_secs(u64::try_from(seconds).unwrap_or(0))
        + Duration::from_nanos(u64::try_from(nanoseconds).unwrap_or(0))
}

impl Entry {
    /// Returns the entry of a file that is not written yet.
    pub(crate) fn unwritten(content: Content, modified: Duration) -> Self {
        Self {
            content,
            modified,
            stamp: None,
        }
    }

    pub(crate) fn is_directory(&self) -> bool {
        matches!(self.content, Content::Directory { .. })
    }

    pub(crate) fn is_tracked(&self) -> bool {
        matches!(self.content, Content::Tracked { .. })
    }
}

impl Contents {
    /// Reads the warm state. One that is missing or damaged is empty: the next job is only slower.
    pub(crate) fn read(store: &Path) -> Self {
        let bytes = fs::read(store.join(FILE)).unwrap_or_default();
        postcard::from_bytes(&bytes).unwrap_or_default()
    }

    /// Replaces the file, whole or not at all.
    pub(crate) fn write(&self, store: &Path) -> io::Result<()> {
        let draft = store.join(format!("{FILE}.new"));
        fs::write(&draft, postcard::to_vec(self).map_err(io::Error::other)?)?;
        fs::rename(draft, store.join(FILE))
    }

    pub(crate) fn remove(store: &Path) -> io::Result<()> {
        remove_all(&store.join(FILE))?;
        remove_all(&store.join(SAVED))
    }

    /// Returns the size of each saved file, by its number.
    pub(crate) fn saved(&self) -> BTreeMap<u64, u64> {
        let mut sizes = BTreeMap::new();
        for entry in self.entries.values() {
            if let Content::Saved { number, size, .. } = entry.content {
                sizes.insert(number, size);
            }
        }
        sizes
    }

    pub(crate) fn saved_bytes(&self) -> u64 {
        self.saved().values().sum()
    }
}

/// Returns the directory and the name of a key. The directory of a name at the top is empty.
pub(super) fn split(key: &[u8]) -> (&[u8], &[u8]) {
    let mut parts = key.rsplitn(2, |byte| *byte == b'/');
    let name = parts.next().unwrap_or_default();
    (parts.next().unwrap_or_default(), name)
}

/// Returns the path of a key in the commit. `None` if it lies elsewhere.
pub(super) fn path_in_commit(key: &[u8]) -> Option<&[u8]> {
    key.strip_prefix(FILES)?.strip_prefix(b"/")
}
