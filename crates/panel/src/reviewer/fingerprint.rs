//! Shows whether a program has changed a directory, without reading its files.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::{fs, io};

/// Returns a number that changes when anything below `top` is written, added, renamed or removed.
/// It covers the time of each last change of status, which no program can set.
pub(super) fn fingerprint(top: &Path) -> io::Result<u64> {
    let mut hasher = DefaultHasher::new();
    let mut pending = vec![top.to_owned()];
    while let Some(directory) = pending.pop() {
        for entry in fs::read_dir(directory)? {
            let entry = entry?;
            let found = entry.metadata()?;
            entry.file_name().hash(&mut hasher);
            (found.ino(), found.len(), found.ctime(), found.ctime_nsec()).hash(&mut hasher);
            if found.is_dir() {
                pending.push(entry.path());
            }
        }
    }
    Ok(hasher.finish())
}
