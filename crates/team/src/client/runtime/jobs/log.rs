//! The output of a command on proposed files: its file, and its end for the author.
//!
//! Each run writes a file of its own under `logs/`. The log of a failure is copied to
//! `failures/<SHA-256>.log`, where the digest in the report finds it. No report depends on a file.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Seek as _, Write as _};
use std::path::{Path, PathBuf};

use anstyle_parse::{Parser, Perform, Utf8Parser};
use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::limits;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;

use crate::client::error::Result;
use crate::client::input::number_in_settings;
use crate::client::masking::{SecretValues, mask_suspected};

/// How much of the start of the output a file keeps, in bytes.
const START_BYTES: usize = 1 << 24;
/// How much of the end of the output a file keeps, in bytes.
const END_BYTES: usize = 1 << 16;
/// How many logs of runs are kept.
const RUNS: usize = 20;
/// How many logs of failures are kept.
const FAILURES: usize = 200;

/// The setting that says how many lines a report quotes.
const LINES_SETTING: &str = "quorum.logLines";
const DEFAULT_LINES: usize = 20;
/// How many bytes a report quotes for each of these lines, on average.
const BYTES_PER_LINE: usize = 200;

/// Where logs are written, and how.
#[derive(Debug, Clone)]
pub struct Logs {
    /// Holds `logs/` and `failures/`. `None` if the user has no cache.
    directory: Option<PathBuf>,
    /// Whether the files have no secrets either. Reports never have them.
    is_masked: bool,
}

impl Logs {
    /// Returns the logs in the user's cache for a clone.
    pub fn of(repo: &Repo) -> Self {
        Self {
            directory: repo.cache_folder().ok(),
            is_masked: false,
        }
    }

    pub fn at(directory: &Path) -> Self {
        // People read these paths, so a `.` in the settings is left out.
        Self {
            directory: Some(directory.components().collect()),
            is_masked: false,
        }
    }

    pub fn masked(self, is_masked: bool) -> Self {
        Self { is_masked, ..self }
    }

    /// Returns the log of a failure. `None` if it is not kept.
    pub fn failure(&self, digest: Digest) -> Option<PathBuf> {
        self.failure_path(digest).filter(|path| path.exists())
    }

    /// Returns the log of the last run of a check on a proposal. `None` if it is not kept.
    pub fn last_run(&self, proposal: EntryId, check: &MemberName) -> Option<PathBuf> {
        let prefix = format!("{}.{check}.", proposal.short());
        let files = fs::read_dir(self.directory.as_ref()?.join("logs"))
            .ok()?
            .flatten();
        let own = files.filter(|file| file.file_name().to_string_lossy().starts_with(&prefix));
        let last = own.max_by_key(|file| file.metadata().and_then(|it| it.modified()).ok())?;
        Some(last.path())
    }

    fn failure_path(&self, digest: Digest) -> Option<PathBuf> {
        Some(
            self.directory
                .as_ref()?
                .join(format!("failures/{digest}.log")),
        )
    }

    fn create_file(&self, name: &str) -> io::Result<(File, PathBuf)> {
        let directory = self
            .directory
            .as_ref()
            .ok_or(io::ErrorKind::NotFound)?
            .join("logs");
        make_room(&directory, RUNS)?;
        let file = tempfile::Builder::new()
            .prefix(&format!("{name}."))
            .suffix(".log")
            .tempfile_in(&directory)?;
        Ok(file.keep()?)
    }
}

/// The output of one run.
pub struct RunLog {
    logs: Logs,
    /// `None` if the cache cannot be written.
    file: Option<(File, PathBuf)>,
    /// How many bytes the command has printed.
    length: usize,
    /// The last of these bytes.
    end: Vec<u8>,
    /// The start of a line, which waits for its end to be masked.
    pending: Vec<u8>,
    lines: usize,
    secrets: SecretValues,
}

impl RunLog {
    /// Creates the log of a command that gets these variables. `name` begins the name of its file.
    ///
    /// # Errors
    /// If `quorum.logLines` is not a number.
    pub fn create(repo: &Repo, name: &str, variables: &[(OsString, OsString)]) -> Result<Self> {
        Self::create_in(Logs::of(repo), repo, name, SecretValues::of(variables))
    }

    /// The same among other logs, for a command that knows these secrets.
    pub(super) fn create_in(
        logs: Logs,
        repo: &Repo,
        name: &str,
        secrets: SecretValues,
    ) -> Result<Self> {
        let lines = number_in_settings(repo, LINES_SETTING, DEFAULT_LINES)?;
        // A check runs without its file too. The report takes the end of the output from memory.
        let file = logs.create_file(name).inspect_err(|error| {
            tracing::warn!(cause = %error.kind(), "no file for the log of a check");
        });
        Ok(Self {
            file: file.ok(),
            logs,
            length: 0,
            end: Vec::new(),
            pending: Vec::new(),
            lines,
            secrets,
        })
    }

    /// Returns the file that grows while the command runs. `None` if there is none.
    pub fn path(&self) -> Option<&Path> {
        self.file.as_ref().map(|(_, path)| path.as_path())
    }

    pub fn write(&mut self, piece: &[u8]) {
        if !self.logs.is_masked || self.secrets.is_empty() {
            return self.append(piece);
        }
        self.pending.extend_from_slice(piece);
        match self.pending.iter().rposition(|byte| b"\r\n".contains(byte)) {
            Some(last) => self.mask_pending(last + 1),
            None if self.pending.len() > END_BYTES => self.mask_pending(self.pending.len()),
            None => {}
        }
    }

    fn mask_pending(&mut self, count: usize) {
        let lines = Vec::from_iter(self.pending.drain(..count));
        let text = masked(&String::from_utf8_lossy(&lines), &self.secrets);
        self.append(text.as_bytes());
    }

    fn append(&mut self, piece: &[u8]) {
        let room = START_BYTES.saturating_sub(self.length);
        if let Some((file, _)) = &mut self.file
            && file.write_all(piece.get(..room).unwrap_or(piece)).is_err()
        {
            self.file = None;
        }
        self.length = self.length.saturating_add(piece.len());
        self.end.extend_from_slice(piece);
        self.end.drain(..self.end.len().saturating_sub(END_BYTES));
    }

    /// Removes the file of a command that did not have to run.
    pub fn discard(&mut self) {
        if let Some((_, path)) = self.file.take() {
            // If it stays, later logs push it out.
            let _ = fs::remove_file(path);
        }
    }

    /// Empties the log for another run of the command.
    pub fn restart(&mut self) {
        (self.length, self.end, self.pending) = (0, Vec::new(), Vec::new());
        if let Some((file, _)) = &mut self.file
            && file.set_len(0).and_then(|()| file.rewind()).is_err()
        {
            self.file = None;
        }
    }

    /// Keeps the log of a failure under its digest. Returns its path, or `None` if it was not written.
    pub fn keep(&mut self, digest: Digest) -> Option<PathBuf> {
        self.mask_pending(self.pending.len());
        let path = self.logs.failure_path(digest)?;
        self.copy_to(&path).ok()?;
        Some(path)
    }

    fn copy_to(&mut self, path: &Path) -> io::Result<()> {
        let (Some((file, _)), Some(directory)) = (&mut self.file, path.parent()) else {
            return Err(io::ErrorKind::NotFound.into());
        };
        make_room(directory, FAILURES)?;
        let mut copy = tempfile::NamedTempFile::new_in(directory)?;
        file.rewind()?;
        io::copy(file, &mut copy)?;
        let unwritten = self.length.saturating_sub(START_BYTES);
        if unwritten > END_BYTES {
            writeln!(copy, "\n[{} bytes are left out]", unwritten - END_BYTES)?;
        }
        let first = self.end.len().saturating_sub(unwritten);
        copy.write_all(self.end.get(first..).unwrap_or_default())?;
        copy.persist(path)?;
        Ok(())
    }

    /// Appends the last lines of the output to the text of a report, as far as they fit.
    pub fn append_end(&self, text: &mut String) {
        let heading = if text.is_empty() {
            "The output ends with:\n"
        } else {
            "\nThe output ends with:\n"
        };
        let room = limits::TEXT_BYTES.saturating_sub(text.len() + heading.len());
        let bytes = room.min(self.lines.saturating_mul(BYTES_PER_LINE));
        let end = last_lines(&self.end, &self.secrets, self.lines, bytes);
        if !end.is_empty() {
            text.push_str(heading);
            text.push_str(&end);
        }
    }
}

impl Drop for RunLog {
    fn drop(&mut self) {
        self.mask_pending(self.pending.len());
    }
}

/// Creates a directory, and removes its oldest files, so that it has at most `most` with one more.
fn make_room(directory: &Path, most: usize) -> io::Result<()> {
    fs::create_dir_all(directory)?;
    let mut files: Vec<_> = fs::read_dir(directory)?.flatten().collect();
    files.sort_by_cached_key(|file| Reverse(file.metadata().and_then(|it| it.modified()).ok()));
    for file in files.iter().skip(most - 1) {
        // Another run may have removed it.
        let _ = fs::remove_file(file.path());
    }
    Ok(())
}

/// Returns an output without colors and secrets. A color could split a secret.
pub fn masked(output: &str, secrets: &SecretValues) -> String {
    secrets.mask(&without_colors(output))
}

/// Returns the end of an output as a text that the ledger accepts, with masked secrets.
fn last_lines(output: &[u8], secrets: &SecretValues, count: usize, bytes: usize) -> String {
    let text = mask_suspected(&masked(&String::from_utf8_lossy(output), secrets));
    let mut lines: Vec<_> = text
        .split(['\n', '\r'])
        .rev()
        .filter(|line| !line.trim().is_empty())
        .take(count)
        .map(|line| quote::line(line.trim_end()))
        .collect();
    lines.reverse();
    let end = lines.join("\n");
    let mut rests = (end.len().saturating_sub(bytes)..).filter_map(|first| end.get(first..));
    rests.next().unwrap_or_default().to_owned()
}

/// Removes the escape sequences with which programs color their output, or set a window's title.
/// Other control characters stay.
pub fn without_colors(text: &str) -> String {
    // Each line gets a new parser, so that a title without an end hides no later line.
    let lines: Vec<_> = text.split('\n').map(line_without_colors).collect();
    lines.join("\n")
}

fn line_without_colors(line: &str) -> Cow<'_, str> {
    if !line.contains('\x1b') {
        return line.into();
    }
    let mut parser = Parser::<Utf8Parser>::new();
    let mut plain = PlainText(String::new());
    for byte in line.bytes() {
        parser.advance(&mut plain, byte);
    }
    plain.0.into()
}

/// Collects the characters that are not part of an escape sequence.
struct PlainText(String);

impl Perform for PlainText {
    fn print(&mut self, character: char) {
        self.0.push(character);
    }

    fn execute(&mut self, control: u8) {
        // Any other byte is the rest of a character that began inside a sequence.
        if control.is_ascii() {
            self.0.push(control.into());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_title_and_a_link_go_and_a_broken_sequence_hides_no_later_line() {
        let text = "\x1b]0;title\x07{é}\x1b]8;;address\x1b\\link\r\n\x1b]0;open\nnext\n";
        assert_eq!(without_colors(text), "{é}link\r\n\nnext\n");
    }

    #[test]
    fn the_reset_of_tput_splits_no_secret_and_tabs_stay() {
        let output = "ses\x1b(B\x1b[mame\t\x1b[2 q✓\x1b7\r\n";
        let secrets = SecretValues::default().and(vec!["sesame".to_owned()]);
        assert_eq!(masked(output, &secrets), "***\t✓\r\n");
    }

    #[test]
    fn the_end_has_no_colors_control_characters_or_secrets() {
        let variables = [("KEY", "first\nsecond"), ("CI", "1"), ("LC_ALL", "POSIX")];
        let secrets = SecretValues::of(&variables.map(|(name, value)| (name.into(), value.into())));
        let output = b"early\n\x1b[1;31msec\x1b[0mond 1\r\n\nPOSIX\x07\xff\n";
        assert_eq!(
            last_lines(output, &secrets, 2, 100),
            "*** 1\nPOSIX\\u{7}\u{fffd}"
        );
    }

    #[test]
    fn a_masked_file_has_no_secret_that_came_in_two_pieces() {
        let sandbox = git_quorum_repository::repo::testing::Sandbox::new();
        let repo = sandbox.bare("r");
        let logs = Logs::at(repo.git_dir()).masked(true);
        let variables = [("KEY", "sesame"), ("CI", "true"), ("JAVA_HOME", "/usr")];
        let secrets = SecretValues::of(&variables.map(|(name, value)| (name.into(), value.into())));
        let mut log = RunLog::create_in(logs, &repo, "x", secrets).unwrap();
        let path = log.path().unwrap().to_owned();
        for piece in ["true ses", "ame\n/usr ses", "ame"] {
            log.write(piece.as_bytes());
        }
        drop(log);
        assert_eq!(fs::read_to_string(path).unwrap(), "true ***\n/usr ***");
    }

    #[test]
    fn a_long_line_loses_its_start_between_two_characters() {
        let none = SecretValues::default();
        assert_eq!(last_lines("aäöü".as_bytes(), &none, 5, 5), "öü");
        assert_eq!(last_lines(b"a", &none, 5, 0), "");
    }
}
