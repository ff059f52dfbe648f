//! The output of a command on proposed files, on the machine that runs it.
//!
//! Each run writes a file of its own under `logs/`. The masked log of a failure is kept as
//! `failures/<SHA-256>.log`, where the digest in the report finds it. No report depends on a file.

use std::cmp::Reverse;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Seek as _, Write as _};
use std::path::{Path, PathBuf};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::repo::Repo;

use crate::changes::checks::no_result::with_output;
use crate::error::{Error, Result};
use crate::logs::{END_HEADING, MaskedLog, OutputEnds, last_lines, masked, shown_lines, store_log};
use crate::masking::SecretValues;

/// How much of the start of the output the file of a run keeps, in bytes.
const FILE_BYTES: usize = 1 << 24;
/// How long a line may wait for its end before it is masked, in bytes.
const PENDING_BYTES: usize = 1 << 16;
/// How many logs of runs are kept.
const RUNS: usize = 20;
/// How many logs of failures are kept.
const FAILURES: usize = 200;

/// Where logs are written, and how.
#[derive(Debug, Clone)]
pub struct Logs {
    /// Holds `logs/` and `failures/`. `None` if the user has no cache.
    directory: Option<PathBuf>,
    /// Whether the files of runs have no secrets either. The logs of failures never have them.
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

    fn keep_failure(&self, log: &MaskedLog) -> io::Result<()> {
        let path = self
            .failure_path(log.digest())
            .ok_or(io::ErrorKind::NotFound)?;
        let directory = path.parent().ok_or(io::ErrorKind::NotFound)?;
        make_room(directory, FAILURES)?;
        let mut file = tempfile::NamedTempFile::new_in(directory)?;
        file.write_all(log.as_str().as_bytes())?;
        file.persist(&path)?;
        Ok(())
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
    repo: Repo,
    logs: Logs,
    /// `None` if the cache cannot be written.
    file: Option<(File, PathBuf)>,
    /// How many bytes were meant for the file.
    length: usize,
    output: OutputEnds,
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
        let lines = shown_lines(repo)?;
        // A check runs without its file too. The log of a failure comes from memory.
        let file = logs.create_file(name).inspect_err(|error| {
            tracing::warn!(cause = %error.kind(), "no file for the log of a check");
        });
        Ok(Self {
            repo: repo.clone(),
            file: file.ok(),
            logs,
            length: 0,
            output: OutputEnds::default(),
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
        self.output.push(piece);
        if !self.logs.is_masked || self.secrets.is_empty() {
            return self.append(piece);
        }
        self.pending.extend_from_slice(piece);
        match self.pending.iter().rposition(|byte| b"\r\n".contains(byte)) {
            Some(last) => self.mask_pending(last + 1),
            None if self.pending.len() > PENDING_BYTES => self.mask_pending(self.pending.len()),
            None => {}
        }
    }

    fn mask_pending(&mut self, count: usize) {
        let lines = Vec::from_iter(self.pending.drain(..count));
        let text = masked(&String::from_utf8_lossy(&lines), &self.secrets);
        self.append(text.as_bytes());
    }

    fn append(&mut self, piece: &[u8]) {
        let room = FILE_BYTES.saturating_sub(self.length);
        if let Some((file, _)) = &mut self.file
            && file.write_all(piece.get(..room).unwrap_or(piece)).is_err()
        {
            self.file = None;
        }
        self.length = self.length.saturating_add(piece.len());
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
        self.length = 0;
        self.output = OutputEnds::default();
        self.pending.clear();
        if let Some((file, _)) = &mut self.file
            && file.set_len(0).and_then(|()| file.rewind()).is_err()
        {
            self.file = None;
        }
    }

    /// Keeps the masked log of a failure, for this tester and for the writer that sends it. Returns
    /// the digest to sign.
    pub fn keep(&self) -> Digest {
        self.store(&self.masked_log())
    }

    fn store(&self, log: &MaskedLog) -> Digest {
        if let Err(error) = self.logs.keep_failure(log) {
            tracing::warn!(cause = %error.kind(), "no file for the log of a failure");
        }
        store_log(&self.repo, log);
        log.digest()
    }

    /// Adds this log to the error that has left its run without a result.
    pub(crate) fn explain(&self, error: Error) -> Error {
        let log = self.masked_log();
        match self.end_of(&log) {
            Some(end) => with_output(error, &end, self.store(&log)),
            None => error,
        }
    }

    /// Returns the last lines of the output below a heading, which nobody may sign. `None` if there
    /// are none to show.
    pub fn end(&self) -> Option<String> {
        self.end_of(&self.masked_log())
    }

    fn end_of(&self, log: &MaskedLog) -> Option<String> {
        let end = last_lines(log.as_str(), self.lines);
        (!end.is_empty()).then(|| format!("{END_HEADING}\n{end}"))
    }

    pub(crate) fn masked_log(&self) -> MaskedLog {
        self.output.to_log(|text| masked(text, &self.secrets))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_has_no_colors_control_characters_or_secrets() {
        let variables = [("KEY", "first\nsecond"), ("CI", "1"), ("LC_ALL", "POSIX")];
        let secrets = SecretValues::of(&variables.map(|(name, value)| (name.into(), value.into())));
        let mut output = OutputEnds::default();
        output.push(b"early\n\x1b[1;31msec\x1b[0mond 1\r\n\nPOSIX\x07\xff\n");
        let log = output.to_log(|text| masked(text, &secrets));
        assert_eq!(last_lines(log.as_str(), 2), "*** 1\nPOSIX\\u{7}\u{fffd}");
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
}
