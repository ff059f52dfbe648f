//! Removes from a job's directory everything that a job has written, or that the next one must not get.

use std::collections::BTreeMap;
use std::fs::{self, Metadata, Permissions};
use std::io;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::Path;

use super::contents::{CACHE, Content, Contents, Entry, FILES, Key, Stamp, key_below, modified};
use crate::private_directory;
use crate::repo::objects::export::files::path_below;
use crate::repo::process::removal::{remove, unlock};

/// Gives `top` a new directory, with the files and the cache of the old one. The rest goes to `trash`.
///
/// Why: Landlock ties rights to a directory. A process that has outlived its job loses them so.
pub(super) fn renew(top: &Path, trash: &Path) -> io::Result<()> {
    if is_directory(top) {
        unlock(top)?;
        fs::rename(top, trash)?;
    }
    remove(top)?;
    private_directory::create(top)?;
    for name in [FILES, CACHE] {
        let old = path_below(trash, name);
        if is_directory(&old) {
            unlock(&old)?;
            fs::rename(old, path_below(top, name))?;
        }
    }
    Ok(())
}

pub(super) fn is_directory(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|it| it.is_dir())
}

/// Returns what stays below `top`: the wanted directories, and the untouched files with the wanted
/// content. The entries have the dates and stamps that were found.
pub(super) fn sweep(
    top: &Path,
    present: &Contents,
    wanted: &Contents,
) -> io::Result<BTreeMap<Key, Entry>> {
    let trusts_stamps = stamps_show_writes(top)?;
    let has_same_attributes = present.attributes == wanted.attributes;
    let mut kept = BTreeMap::new();
    let mut pending = vec![Key::new()];
    while let Some(directory) = pending.pop() {
        for (key, metadata) in entries(top, &directory)? {
            let stamp = Some(Stamp::of(&metadata));
            let untouched = present.entries.get(&key).filter(|it| it.stamp == stamp);
            let content = match wanted.entries.get(&key) {
                Some(Entry {
                    content: Content::Directory { mode },
                    ..
                }) if metadata.is_dir() => {
                    if untouched.is_none() || metadata.mode() & 0o7777 != *mode {
                        reset_directory(&path_below(top, &key), *mode)?;
                    }
                    pending.push(key.clone());
                    Content::Directory { mode: *mode }
                }
                Some(entry)
                    if trusts_stamps
                        && (has_same_attributes || !entry.is_tracked())
                        && untouched.is_some_and(|it| it.content == entry.content) =>
                {
                    entry.content.clone()
                }
                _ => {
                    remove(&path_below(top, &key))?;
                    continue;
                }
            };
            let found = Entry {
                content,
                modified: modified(&metadata),
                stamp,
            };
            kept.insert(key, found);
        }
    }
    Ok(kept)
}

/// Lists a directory. The metadata of a link are its own.
pub(super) fn entries(top: &Path, directory: &[u8]) -> io::Result<Vec<(Key, Metadata)>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(path_below(top, directory))? {
        let entry = entry?;
        let key = key_below(directory, entry.file_name().as_bytes());
        found.push((key, entry.metadata()?));
    }
    Ok(found)
}

/// Takes back what a job can set on a directory itself: its mode, access lists and attributes.
fn reset_directory(path: &Path, mode: u32) -> io::Result<()> {
    unlock(path)?;
    #[cfg(target_os = "linux")]
    {
        // Linux limits the list to 64 KiB. A file system without attributes has nothing to remove.
        let mut names = vec![0; 1 << 16];
        let length = rustix::fs::llistxattr(path, &mut names).unwrap_or(0);
        names.truncate(length);
        for name in names.split(|byte| *byte == 0) {
            if name.starts_with(b"user.") || name.starts_with(b"system.posix_acl_") {
                rustix::fs::lremovexattr(path, name)?;
            }
        }
    }
    fs::set_permissions(path, Permissions::from_mode(mode))
}

/// Returns whether each write to a file changes its stamp. On tmpfs, a write through `mmap` does not.
#[cfg(target_os = "linux")]
pub(super) fn stamps_show_writes(directory: &Path) -> io::Result<bool> {
    const TMPFS: rustix::fs::FsWord = 0x0102_1994;
    Ok(rustix::fs::statfs(directory)?.f_type != TMPFS)
}

#[cfg(not(target_os = "linux"))]
pub(super) fn stamps_show_writes(_: &Path) -> io::Result<bool> {
    Ok(true)
}
