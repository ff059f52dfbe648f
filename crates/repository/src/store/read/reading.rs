//! Reads single entries from the object database. Knows nothing of the ledger that they belong to.

use std::collections::HashSet;

use git_quorum_core::id::{Digest, Oid};
use git_quorum_core::ledger::{ParsedEntry, Reject, RejectReason, limits, parse, parse_again};

use crate::repo::{ObjectKind, Objects, RepoError};

/// An entry that was read and is not in the ledger yet.
pub(super) struct ReadEntry {
    pub oid: Oid,
    pub entry: ParsedEntry,
    /// The size of the entry in bytes.
    pub size: usize,
    /// The digest of the entry's bytes. `None` if no results of earlier runs are trusted.
    pub digest: Option<Digest>,
    /// Whether the entry was checked in an earlier run.
    pub is_verified: bool,
}

/// Reads the raw bytes of a commit that could be an entry. The inner error says why it cannot be
/// one.
pub(super) fn read_entry(
    objects: &Objects,
    oid: Oid,
) -> Result<Result<Vec<u8>, Reject>, RepoError> {
    // The header is enough to refuse a large object, which might not fit into memory.
    let size = match objects.read_header(oid)? {
        Some((ObjectKind::Commit, size)) => size,
        Some(_) => {
            let found = format!("object {oid}");
            return Ok(Err(Reject::new(RejectReason::NotACommit, found)));
        }
        None => return Ok(Err(missing(oid))),
    };
    if size > limits::ENTRY_BYTES as u64 {
        let found = format!("{size} bytes");
        return Ok(Err(Reject::new(RejectReason::TooLarge, found)));
    }
    match objects.read(oid)? {
        Some(object) => Ok(Ok(object.data)),
        None => Ok(Err(missing(oid))),
    }
}

fn missing(oid: Oid) -> Reject {
    Reject::new(RejectReason::NotACommit, format!("object {oid} is missing"))
}

/// Reads and parses the entry at a commit. The inner error says why the commit is not an entry.
///
/// `verified` are the digests of entries that were checked in earlier runs. `None` if those runs
/// are not trusted.
pub(super) fn read_and_parse(
    objects: &Objects,
    oid: Oid,
    verified: Option<&HashSet<Digest>>,
) -> Result<Result<ReadEntry, Reject>, RepoError> {
    Ok(read_entry(objects, oid)?.and_then(|raw| {
        let (is_verified, digest) = match verified {
            Some(known) => {
                let digest = Digest::of(&raw);
                (known.contains(&digest), Some(digest))
            }
            None => (false, None),
        };
        let entry = if is_verified {
            parse_again(&raw)?
        } else {
            parse(&raw)?
        };
        entry.check_format(oid.format())?;
        Ok(ReadEntry {
            oid,
            entry,
            size: raw.len(),
            digest,
            is_verified,
        })
    }))
}
