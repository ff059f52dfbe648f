//! Reads symbolic refs from the tables in which Git stores refs with `reftable`. Git's
//! documentation describes the format (`technical/reftable`).
//!
//! Git does not list a symbolic ref whose target does not exist. It finds such a ref by name, but
//! then each ref of a push needs a process. So this module reads the tables.

use std::collections::BTreeMap;
use std::io::{Error, ErrorKind};
use std::path::Path;

use crate::repo::RepoError;

/// How often to read the list of tables. Git merges tables and deletes the old ones meanwhile.
const TRIES: usize = 10;

/// The type of a block that holds refs. They come first in a table.
const REFS: u8 = b'r';

/// Symbolic refs by name, with their targets as Git stored them.
pub(super) type SymbolicRefs = BTreeMap<Vec<u8>, Vec<u8>>;

/// Returns all symbolic refs in the tables of a git directory.
pub(super) fn read_symbolic(git_dir: &Path) -> Result<SymbolicRefs, RepoError> {
    let directory = git_dir.join("reftable");
    for _ in 1..TRIES {
        match read_tables(&directory) {
            Err(RepoError::Io { source, .. }) if source.kind() == ErrorKind::NotFound => {}
            result => return result,
        }
    }
    read_tables(&directory)
}

fn read_tables(directory: &Path) -> Result<SymbolicRefs, RepoError> {
    let list = read(&directory.join("tables.list"))?;
    let mut found = SymbolicRefs::new();
    for name in String::from_utf8_lossy(&list).lines() {
        let path = directory.join(name);
        let table = read(&path)?;
        if add_table(&mut found, &table).is_none() {
            let source = Error::new(ErrorKind::InvalidData, "it is not a table of refs");
            return Err(RepoError::Io { path, source });
        }
    }
    Ok(found)
}

fn read(path: &Path) -> Result<Vec<u8>, RepoError> {
    std::fs::read(path).map_err(RepoError::io(path))
}

/// Applies the refs of a table. They replace the refs of earlier tables. Returns `None` if the
/// table is malformed.
fn add_table(found: &mut SymbolicRefs, table: &[u8]) -> Option<()> {
    let mut header = Reader(table);
    if header.take(4)? != b"REFT" {
        return None;
    }
    let version = header.number(1)?;
    let block_size = header.number(3)?;
    // Skips the lowest and the highest update index, of eight bytes each.
    header.take(16)?;
    let (header_size, footer_size, id_bytes) = match version {
        1 => (24, 68, 20),
        2 if header.0.starts_with(b"sha1") => (28, 72, 20),
        2 => (28, 72, 32),
        _ => return None,
    };
    let blocks = table.get(..table.len().checked_sub(footer_size)?)?;
    let mut start = 0;
    loop {
        // The first block contains the header of the table.
        let skipped = if start == 0 { header_size } else { 0 };
        let mut head = Reader(blocks.get(start + skipped..).unwrap_or_default());
        if head.0.first() != Some(&REFS) {
            return Some(());
        }
        head.take(1)?;
        let length = head.number(3)?;
        let block = blocks.get(start..)?.get(..length)?;
        // After the records come offsets of three bytes for searches, and their count.
        let (rest, count) = block.split_last_chunk::<2>()?;
        let offsets = 3 * usize::from(u16::from_be_bytes(*count));
        let records = rest.get(skipped + 4..rest.len().checked_sub(offsets)?)?;
        add_records(found, Reader(records), id_bytes)?;
        let end = start + length;
        // Zeros fill a block up to its size, unless the next block follows at once.
        let is_padded = blocks.get(end) == Some(&0);
        start = if is_padded {
            end.max(start + block_size)
        } else {
            end
        };
    }
}

/// Applies the refs of one block. Returns `None` if the block is malformed.
fn add_records(found: &mut SymbolicRefs, mut records: Reader<'_>, id_bytes: usize) -> Option<()> {
    let mut name = Vec::new();
    while !records.0.is_empty() {
        // A name begins with a part of the name before it.
        let shared = records.varint()?;
        let length_and_type = records.varint()?;
        name.truncate(shared);
        name.extend(records.take(length_and_type >> 3)?);
        let _update_index = records.varint()?;
        let target = match length_and_type & 7 {
            // The ref is deleted (0), has an object (1), or has a tag and its target (2).
            ids @ 0..=2 => {
                records.take(ids * id_bytes)?;
                None
            }
            // The ref is symbolic.
            3 => {
                let length = records.varint()?;
                Some(records.take(length)?.to_vec())
            }
            _ => return None,
        };
        match target {
            Some(target) => found.insert(name.clone(), target),
            None => found.remove(&name),
        };
    }
    Some(())
}

/// The bytes that are not read yet. The methods return `None` if too few bytes are left.
struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        self.0.split_off(..count)
    }

    /// Reads a number of at most three bytes, the highest byte first.
    fn number(&mut self, bytes: usize) -> Option<usize> {
        let mut number = 0;
        for byte in self.take(bytes)? {
            number = (number << 8) | usize::from(*byte);
        }
        Some(number)
    }

    /// Reads a number of any length. Each byte has seven bits of the number. Its highest bit says
    /// whether another byte follows.
    fn varint(&mut self) -> Option<usize> {
        let mut byte = self.number(1)?;
        let mut value = byte & 0x7f;
        while byte & 0x80 != 0 {
            byte = self.number(1)?;
            value = value.checked_add(1)?.checked_mul(0x80)? | (byte & 0x7f);
        }
        Some(value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The tables of a bare repository in the SHA-1 format, as Git 2.55 wrote them.
    const SHA1: [&str; 3] = [
        "524546540100100000000000000000010000000000000002720000ab002348454144000f726566732f6865\
         6164732f6d61696e008003726566732f68656164732f616c696173010f726566732f68656164732f6d6169\
         6e0b23676f6e65010f726566732f68656164732f6d61696e0b216d61696e01cf0b7887803f69ad9cb52fdc\
         25398de9af468fba0b236e6f6e650112726566732f68656164732f6e6f7468696e6700001c000033000252\
         45465401001000000000000000000100000000000000020000000000000000000000000000000000000000\
         000000000000000000000000000000000000000055f64028",
        "524546540100100000000000000000030000000000000003720000580062726566732f746167732f763100\
         675bb04690de44c9d4a4f67cf6d46efdc6ac476bcf0b7887803f69ad9cb52fdc25398de9af468fba00001c\
         00015245465401001000000000000000000300000000000000030000000000000000000000000000000000\
         0000000000000000000000000000000000000000000000782088ee",
        "524546540100100000000000000000040000000000000004720000330078726566732f68656164732f676f\
         6e650000001c00015245465401001000000000000000000400000000000000040000000000000000000000\
         000000000000000000000000000000000000000000000000000000000097bfb0b1",
    ];

    /// The tables of a bare repository in the SHA-256 format, as Git 2.55 wrote them.
    const SHA256: [&str; 2] = [
        "5245465402001000000000000000000100000000000000037332353672000105002348454144000f726566\
         732f68656164732f6d61696e008003726566732f68656164732f616c696173010f726566732f6865616473\
         2f6d61696e0b23676f6e65010f726566732f68656164732f6d61696e0b216d61696e01ea32d025d56475e9\
         cc650eacbc69426f198d7877287711f6841076511bdb03820b236e6f6e650112726566732f68656164732f\
         6e6f7468696e67053a746167732f76310296f3e385d291f721e02f4eb7bf472c7e631f80d6bec7586ebb4a\
         6217425ca869ea32d025d56475e9cc650eacbc69426f198d7877287711f6841076511bdb03820000200000\
         37000252454654020010000000000000000001000000000000000373323536000000000000000000000000\
         00000000000000000000000000000000000000000000000000000000de05e8d4",
        "52454654020010000000000000000004000000000000000473323536720000370078726566732f68656164\
         732f676f6e6500000020000152454654020010000000000000000004000000000000000473323536000000\
         000000000000000000000000000000000000000000000000000000000000000000000000005cce4ab6",
    ];

    fn read_all(tables: &[&str]) -> SymbolicRefs {
        let mut found = SymbolicRefs::new();
        for table in tables {
            add_table(&mut found, &hex::decode(table).unwrap()).unwrap();
        }
        found
    }

    #[test]
    fn a_symbolic_ref_is_found_unless_a_newer_table_replaces_or_deletes_it() {
        let expected = |pairs: &[(&str, &str)]| {
            let bytes = |text: &str| text.as_bytes().to_vec();
            let pairs = pairs.iter().map(|(n, t)| (bytes(n), bytes(t)));
            pairs.collect::<SymbolicRefs>()
        };
        let all = [
            ("HEAD", "refs/heads/main"),
            ("refs/heads/alias", "refs/heads/main"),
            ("refs/heads/none", "refs/heads/nothing"),
            ("refs/heads/gone", "refs/heads/main"),
        ];
        for tables in [&SHA1[..], &SHA256[..]] {
            let (last, before) = tables.split_last().unwrap();
            assert_eq!(read_all(before), expected(&all));
            assert_eq!(read_all(&[before, &[*last]].concat()), expected(&all[..3]));
        }
    }

    #[test]
    fn a_damaged_table_causes_no_panic_and_no_endless_loop() {
        for table in [SHA1[0], SHA256[0]] {
            let good = hex::decode(table).unwrap();
            for cut in 0..good.len() {
                add_table(&mut SymbolicRefs::new(), &good[..cut]);
            }
            for place in 0..good.len() {
                for value in [0, 1, 0x7f, 0xff] {
                    let mut bad = good.clone();
                    bad[place] = value;
                    add_table(&mut SymbolicRefs::new(), &bad);
                }
            }
        }
        assert!(add_table(&mut SymbolicRefs::new(), b"ref: refs/heads/main").is_none());
    }
}
