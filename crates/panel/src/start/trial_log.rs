//! Reads the log of a trial, for the owner who waits for it.

use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

use git_quorum_team::detection::test_output;

use crate::service::state::PanelHome;
use crate::service::state::directory::Tail;

/// How much of a log is read for each line that is asked for, in bytes.
const LINE_BYTES: usize = 1 << 10;

/// After this time without output, the progress line says so: a test may wait for input.
const SILENCE: Duration = Duration::from_secs(60);

/// How much of the end of a log is searched for the first error, in bytes.
const SEARCHED_BYTES: u64 = 4 << 20;

/// Returns the first line of a log that reports an error. Like [`last_lines`], it takes a log that
/// cannot be read for an empty one.
pub(super) fn first_error(log: &Path) -> Option<String> {
    test_output::first_error(&Tail::of(log, SEARCHED_BYTES).unwrap_or_default().text)
}

/// Returns the last lines of a log that are not empty, the last one first. A log only explains a
/// result, so one that cannot be read has no lines.
pub(super) fn last_lines(log: &Path, count: usize) -> Vec<String> {
    let most_bytes = count.saturating_mul(LINE_BYTES) as u64;
    let text = Tail::of(log, most_bytes).unwrap_or_default().text;
    let lines = text.rsplit(['\n', '\r']).filter(|it| !it.trim().is_empty());
    Vec::from_iter(lines.take(count).map(str::to_owned))
}

/// Says what the tests have printed last. `None` if none have run since `start`.
pub(super) fn progress(panel: &PanelHome, start: SystemTime) -> Option<String> {
    let logs = fs::read_dir(panel.0.join("logs")).ok()?.flatten();
    let dated = logs.filter_map(|it| Some((it.metadata().ok()?.modified().ok()?, it.path())));
    let (written, log) = dated.filter(|(written, _)| *written >= start).max()?;
    let last = last_lines(&log, 1).pop().unwrap_or_default();
    Some(match written.elapsed() {
        Ok(silence) if silence >= SILENCE => {
            format!("no output for {} s after: {last}", silence.as_secs())
        }
        _ => last,
    })
}
