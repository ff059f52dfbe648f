//! The files that a process keeps locked while it runs a watcher, the service or a panel.

use std::fs::{File, TryLockError};
use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

use crate::file::{create_private_directory, directory_of};
use crate::{Error, Result};

/// Locks a file until the value is dropped. Returns `None` if another process keeps it locked.
pub fn acquire(path: &Path) -> Result<Option<File>> {
    let file = File::create(path).map_err(|error| Error::file(path, error))?;
    // `is_held` takes the lock for a moment.
    for _ in 0..20 {
        match file.try_lock() {
            Err(TryLockError::WouldBlock) => std::thread::sleep(Duration::from_millis(50)),
            // A file system without locks keeps nobody out.
            Ok(()) | Err(TryLockError::Error(_)) => return Ok(Some(file)),
        }
    }
    Ok(None)
}

/// Locks a file until the value is dropped, after another process has released it.
pub fn wait_for(path: &Path) -> Result<File> {
    create_private_directory(directory_of(path))?;
    let file = File::create(path).map_err(|error| Error::file(path, error))?;
    // A file system without locks keeps nobody out.
    let _ = file.lock();
    Ok(file)
}

pub fn is_held(path: &Path) -> Result<bool> {
    match File::open(path) {
        Ok(file) => Ok(matches!(
            file.try_lock_shared(),
            Err(TryLockError::WouldBlock)
        )),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        Err(error) => Err(Error::file(path, error)),
    }
}
