//! Waits for the lock of a file at which many processes take turns.
//!
//! A queue may be long without being stuck, so patience counts for each holder anew. A holder sets
//! the time of the file, which shows the others that the lock has changed hands.

use std::fs::{File, TryLockError};
use std::time::{Duration, Instant, SystemTime};

/// The pause before another attempt to lock.
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// A file whose lock is released when it is dropped. Closing the file may not be enough: a child
/// process that another thread starts can still have a copy of the file.
#[derive(Debug)]
pub(crate) struct Lock(pub File);

impl Drop for Lock {
    fn drop(&mut self) {
        // A failure has no consequence that the caller could handle, and the file is closed next.
        let _ = self.0.unlock();
    }
}

/// Why a lock was not acquired.
pub(crate) enum LockError {
    /// Its last holder has kept the caller waiting for this long.
    Busy(Duration),
    Io(std::io::Error),
}

/// Locks a file. Waits up to `patience` for each holder, until `gives_up` says otherwise.
pub(crate) fn acquire(
    file: &File,
    patience: Duration,
    gives_up: impl Fn() -> bool,
) -> Result<(), LockError> {
    let mut holder = taken_at(file);
    let mut turn_began = Instant::now();
    loop {
        match file.try_lock() {
            Ok(()) => {
                let _ = file.set_modified(SystemTime::now());
                return Ok(());
            }
            Err(TryLockError::Error(error)) => return Err(LockError::Io(error)),
            Err(TryLockError::WouldBlock) => {}
        }
        if taken_at(file) != holder {
            holder = taken_at(file);
            turn_began = Instant::now();
        }
        let waited = turn_began.elapsed();
        if waited >= patience || gives_up() {
            return Err(LockError::Busy(waited.min(patience)));
        }
        std::thread::sleep(RETRY_PAUSE.min(patience));
    }
}

/// Returns when the last holder took the lock. Where that time cannot be read or set, all holders
/// count as one.
fn taken_at(file: &File) -> Option<SystemTime> {
    file.metadata().ok()?.modified().ok()
}
