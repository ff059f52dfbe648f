//! Creates files and directories that only their owner can use.

use std::fs::{self, File, Metadata, OpenOptions, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::Path;

use tempfile::NamedTempFile;

/// The mode of a file that only its owner may read and write.
pub(super) const OWNER_ONLY: u32 = 0o600;
/// The mode of a file that everybody may read.
pub(super) const READABLE: u32 = 0o644;

/// Returns the permission bits of a key file that the current user owns and others can access. Such
/// a key is refused. Returns `None` for other files.
///
/// This is the rule of OpenSSH, which does not check files that another user owns. So a
/// container can mount a key as root:group 0440.
pub(super) fn exposed_key(metadata: &Metadata) -> Option<u32> {
    if metadata.uid() != rustix::process::getuid().as_raw() {
        return None;
    }
    exposed(metadata)
}

/// Returns the permission bits if they give anybody but the owner access. `None` otherwise.
pub(super) fn exposed(metadata: &Metadata) -> Option<u32> {
    let mode = metadata.mode() & 0o7777;
    (mode & 0o077 != 0).then_some(mode)
}

/// Removes the permissions of other users on `dir`.
pub(super) fn close_dir(dir: &Path) -> io::Result<()> {
    if exposed(&dir.metadata()?).is_none() {
        return Ok(());
    }
    fs::set_permissions(dir, Permissions::from_mode(0o700))
}

/// Opens a file for reading and writing. A missing one is created for its owner only.
pub(super) fn open_or_create(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.read(true).write(true).create(true).truncate(false);
    options.mode(OWNER_ONLY).open(path)
}

/// Creates a temporary file in `dir` with the given mode. Dropping the value deletes the file.
pub(super) fn temporary(dir: &Path, mode: u32) -> io::Result<NamedTempFile> {
    let mut builder = tempfile::Builder::new();
    builder.permissions(Permissions::from_mode(mode));
    builder.tempfile_in(dir)
}

/// Syncs the names in `dir` to disk. A new file survives a crash only after that.
pub(super) fn sync_dir(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}
