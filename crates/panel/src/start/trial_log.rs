//! Reads the log of a trial, for the owner who waits for it.

use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

use git_quorum_team::detection::patterns::{matches, words};

use crate::service::state::PanelHome;
use crate::service::state::directory::Tail;

/// How much of a log is read for each line that is asked for, in bytes.
const LINE_BYTES: usize = 1 << 10;

/// After this time without output, the progress line says so: a test may wait for input.
const SILENCE: Duration = Duration::from_secs(60);

/// How much of the end of a log is searched for the first error, in bytes.
const SEARCHED_BYTES: u64 = 4 << 20;

/// How many characters of that error are shown.
const ERROR_WIDTH: usize = 300;

/// The lines with which test runners begin, pass or skip a test, and those with which they fail one.
const PASSED: &str = "(pass) *|(skip) *|✓*|✔*|√*|▶*|ok *|# Subtest:*|=== RUN*|--- PASS*|--- SKIP*|PASS *|\
                      PASSED *|* PASSED*|* SKIPPED*|* ... ok|* ... ignored*|* ... skipped*";
const FAILED: &str = "(fail) *|✗*|✕*|✖*|×*|not ok *|--- FAIL*|* ... FAILED|* ... FAIL";

/// The words and the phrases of an error, and the lines that have them without being one.
const ERROR_WORDS: &str = "*error|*exception|err|fail|failed|failure|fatal|panic|panicked";
const ERROR_PHRASES: &str = "*: not found|*command not found*|*no such file*|*permission denied*";
const NO_ERROR: &str =
    "warn*|npm warn*|* 0 failed*|* 0 error*|* fail 0|Compiling *|Checking *|Download*|> *|$ *";

/// Returns whether a line reports a test. Its name may contain any words, which say nothing about
/// this run.
pub(super) fn names_a_test(line: &str) -> bool {
    matches(PASSED, line) || matches(FAILED, line)
}

/// Returns the first line of a log that reports an error. Like [`last_lines`], it takes a log that
/// cannot be read for an empty one.
pub(super) fn first_error(log: &Path) -> Option<String> {
    let text = Tail::of(log, SEARCHED_BYTES).unwrap_or_default().text;
    let mut lines = text.split(['\n', '\r']).map(str::trim);
    let line = lines.find(|line| is_error(line))?;
    Some(line.chars().take(ERROR_WIDTH).collect())
}

fn is_error(line: &str) -> bool {
    let is_suspect = matches(FAILED, line)
        || matches(ERROR_PHRASES, line)
        || words(line, "_-./").any(|word| matches(ERROR_WORDS, word));
    is_suspect && !matches(PASSED, line) && !matches(NO_ERROR, line)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_error_is_no_passing_test_no_warning_and_no_name_of_a_package() {
        let harmless = "   Compiling thiserror v2.0.1\nnpm warn deprecated: may fail\n\
                        (pass) reports an error\ntest result: ok. 3 passed; 0 failed\n\
                        tests/test_error.py ....\n";
        let log = tempfile::NamedTempFile::new().unwrap();
        for error in [
            "error[E0308]: mismatched types",
            "(fail) sums up: timed out after 5000ms",
            "ModuleNotFoundError: No module named 'a'",
            "src/a.ts(1,7): error TS2322: wrong type",
            "sh: 1: jest: not found",
        ] {
            fs::write(&log, format!("{harmless}  {error}\nerror: a later one\n")).unwrap();
            assert_eq!(first_error(log.path()).as_deref(), Some(error));
        }
        fs::write(&log, harmless).unwrap();
        assert_eq!(first_error(log.path()), None);
    }
}
