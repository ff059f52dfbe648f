//! Directories that only their owner may enter.

use std::fs::DirBuilder;
use std::io;
use std::path::Path;

/// Creates a directory and its missing parents for the user only. One that exists stays as it is.
pub(crate) fn create(path: &Path) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(path)
}
