//! Ends a run that fills a disk, because its member could sign nothing afterwards.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

/// A disk with fewer free bytes or files counts as full.
const FREE_BYTES: u64 = 1 << 20;
const FREE_FILES: u64 = 64;

/// How often the disks of a run are looked at.
const LOOK: Duration = Duration::from_millis(100);

/// Returns whether the disk of a directory is full. One that reports no size never is.
pub(super) fn is_full(directory: &Path) -> bool {
    rustix::fs::statvfs(directory).is_ok_and(|disk| {
        (disk.f_blocks > 0 && disk.f_bavail.saturating_mul(disk.f_frsize) < FREE_BYTES)
            || (disk.f_files > 0 && disk.f_favail < FREE_FILES)
    })
}

/// Calls `run`, and returns its result and whether it has filled the disk of one of the directories.
/// The argument of `run` is set when that happens, or when `stop` is set.
pub(super) fn watching_disks<T>(
    mut directories: Vec<&Path>,
    stop: &AtomicBool,
    run: impl FnOnce(&AtomicBool) -> T,
) -> (T, bool) {
    directories.retain(|it| !is_full(it));
    let must_end = &AtomicBool::new(false);
    let has_filled = &AtomicBool::new(false);
    let result = std::thread::scope(|scope| {
        let (_running, ended) = channel::<()>();
        scope.spawn(move || {
            let mut is_running = true;
            while is_running && !stop.load(Ordering::Relaxed) {
                is_running = ended.recv_timeout(LOOK) == Err(RecvTimeoutError::Timeout);
                if directories.iter().any(|it| is_full(it)) {
                    has_filled.store(true, Ordering::Relaxed);
                    break;
                }
            }
            must_end.store(true, Ordering::Relaxed);
        });
        run(must_end)
    });
    (result, has_filled.load(Ordering::Relaxed))
}
