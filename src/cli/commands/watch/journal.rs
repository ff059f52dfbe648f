//! Finds out whether systemd's journal gets a watcher's output. It adds a time to each line.

use std::fs::File;
use std::os::fd::AsFd as _;
use std::os::unix::fs::MetadataExt as _;

/// Returns whether standard output is the stream that `JOURNAL_STREAM` names. The variable alone does
/// not show that, because a process with other output inherits it too.
pub(super) fn is_journal() -> bool {
    let Ok(named) = std::env::var("JOURNAL_STREAM") else {
        return false;
    };
    let output = std::io::stdout().as_fd().try_clone_to_owned();
    output
        .and_then(|it| File::from(it).metadata())
        .is_ok_and(|it| named == format!("{}:{}", it.dev(), it.ino()))
}
