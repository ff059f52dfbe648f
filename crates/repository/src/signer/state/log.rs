//! The log of signed entries: a file of JSON lines. Does not know about locks.

use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use git_quorum_core::id::{EntryId, Oid};
use serde::{Deserialize, Serialize};

use super::super::private_fs;
use super::error::StateError;
use super::record::{MAX_RAW, Repair, SignedRecord};
use crate::failpoint;

/// The version of a line's format.
const VERSION: u32 = 1;
/// The most bytes of a line: the largest entry in base64, and the other fields.
const MAX_LINE: usize = MAX_RAW / 3 * 4 + 512;
/// How many of the last records are checked when the log is opened. The number is high enough to
/// notice a damaged file, and low enough for every command to check.
const CHECKED_RECORDS: usize = 64;
/// The bytes at the end of the log that are read when it is opened. So a long log takes no more time
/// than a short one. They usually contain the records that are checked.
const WINDOW: u64 = 256 * 1024;
/// The bytes that are read if [`WINDOW`] holds too few records. They hold at least one whole line.
const LONG_WINDOW: u64 = 1024 * 1024;
const _: () = assert!(LONG_WINDOW > MAX_LINE as u64 + 1);

/// A log of more bytes than this is trimmed to half of them, which hold about 2,000 records.
const TRIMMED_ABOVE: u64 = 8 * LONG_WINDOW;

/// A record as a line of the log.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Line {
    v: u32,
    seq: u64,
    id: EntryId,
    oid: Oid,
    raw: String,
    /// Whether the record before this one was buried. Its entry may then have a higher sequence
    /// number.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    buries: bool,
}

/// The open log.
#[derive(Debug)]
pub(super) struct Log {
    path: PathBuf,
    file: File,
    /// Where the last whole line ends, in bytes.
    len: u64,
    last: Option<SignedRecord>,
    /// Whether the last record is buried: given up, because its entry can never be published.
    is_last_buried: bool,
    /// Whether a failed write could not be undone, so that the content of the file is unknown.
    unknown: bool,
}

impl Log {
    /// Opens the log, or creates it. Repairs the traces of a crash at its end, and checks the last
    /// records.
    pub(super) fn open(path: &Path) -> Result<(Self, Option<Repair>), StateError> {
        let file = private_fs::open_or_create(path).map_err(StateError::io("open", path))?;
        let len = file.metadata().map_err(StateError::io("open", path))?.len();
        let mut log = Self {
            path: path.to_owned(),
            file,
            len,
            last: None,
            is_last_buried: false,
            unknown: false,
        };
        let (start, mut end) = log.end()?;
        let repair = log.repair(start, &mut end)?;
        let skipped = start_of_last(CHECKED_RECORDS, &end);
        let checked = end.get(skipped..).unwrap_or_default();
        let mut records = log.parse_all(start + skipped as u64, checked)?;
        log.last = records.pop();
        Ok((log, repair))
    }

    /// Returns the last record. `None` if the log is empty.
    pub(super) fn last(&self) -> Option<&SignedRecord> {
        self.last.as_ref()
    }

    /// Gives the last record up, so that the next one may have a lower sequence number.
    pub(super) fn bury_last(&mut self) {
        self.is_last_buried = true;
    }

    /// Returns all records, oldest first.
    pub(super) fn records(&self) -> Result<Vec<SignedRecord>, StateError> {
        self.parse_all(0, &self.read(0)?)
    }

    /// Appends a record and syncs it to disk, or leaves the log unchanged.
    pub(super) fn write_record(&mut self, record: &SignedRecord) -> Result<(), StateError> {
        check_record(record).map_err(StateError::Inconsistent)?;
        self.check_unchanged()?;
        if let Some(last) = self.last()
            && record.seq <= last.seq
            && !self.is_last_buried
        {
            return Err(StateError::NotNewer {
                path: self.path.clone(),
                seq: record.seq,
                last: last.seq,
            });
        }
        let line = encode(record, self.is_last_buried)
            .map_err(|error| StateError::Inconsistent(error.to_string()))?;
        let written = append_whole(&mut self.file, self.len, &line);
        written.map_err(|failed| {
            self.unknown = !failed.undone;
            StateError::io("write to", &self.path)(failed.error)
        })?;
        self.len += line.len() as u64;
        self.last = Some(record.clone());
        self.is_last_buried = false;
        Ok(())
    }

    /// Replaces a long log by its last records. A crash leaves the old log or the new one.
    pub(super) fn trim(&mut self) -> Result<(), StateError> {
        if self.len <= TRIMMED_ABOVE {
            return Ok(());
        }
        self.check_unchanged()?;
        let end = self.read(self.len - TRIMMED_ABOVE / 2)?;
        let Some(lines) = end.splitn(2, |byte| *byte == b'\n').nth(1) else {
            return Ok(());
        };
        let shorter = self.path.with_extension("new");
        let replaced = private_fs::open_or_create(&shorter).and_then(|mut file| {
            file.set_len(0)?;
            file.write_all(lines)?;
            file.sync_all()?;
            fs::rename(&shorter, &self.path)?;
            Ok(file)
        });
        let Ok(file) = replaced else {
            // The long log is still whole, and a nearly full disk must not stop the next entry.
            let _ = fs::remove_file(&shorter);
            return Ok(());
        };
        self.file = file;
        self.len = lines.len() as u64;
        // Until the new name is on disk, a crash would lose the records that follow.
        let synced = self.path.parent().map_or(Ok(()), private_fs::sync_dir);
        self.unknown = synced.is_err();
        synced.map_err(StateError::io("trim", &self.path))
    }

    /// Completes or removes a last line that has no newline. `end` holds the bytes of the log from
    /// the offset `start` on, and gets the same repair.
    fn repair(&mut self, start: u64, end: &mut Vec<u8>) -> Result<Option<Repair>, StateError> {
        let last_newline = end.iter().rposition(|byte| *byte == b'\n');
        let whole = last_newline.map_or(0, |at| at + 1);
        let tail = end.get(whole..).unwrap_or_default();
        let from = start + whole as u64;
        if tail.is_empty() {
            return Ok(None);
        }
        if tail.len() > MAX_LINE {
            return Err(self.corrupt(from, "it is longer than any record".to_owned()));
        }
        if parse(tail).is_ok() {
            let ended = append_whole(&mut self.file, self.len, b"\n");
            ended.map_err(|failed| StateError::io("repair", &self.path)(failed.error))?;
            self.len += 1;
            end.push(b'\n');
            return Ok(Some(Repair::Kept));
        }
        let cut = self.file.set_len(from).and_then(|()| self.file.sync_all());
        cut.map_err(StateError::io("repair", &self.path))?;
        self.len = from;
        let repair = Repair::Cut(tail.len() as u64);
        end.truncate(whole);
        Ok(Some(repair))
    }

    /// Returns the last part of the log, and the offset where it begins. It begins with a whole
    /// line.
    fn end(&self) -> Result<(u64, Vec<u8>), StateError> {
        let mut start = self.len.saturating_sub(WINDOW);
        let mut end = self.read(start)?;
        if start > 0 && end.iter().filter(|byte| **byte == b'\n').count() <= CHECKED_RECORDS {
            start = self.len.saturating_sub(LONG_WINDOW);
            end = self.read(start)?;
        }
        if start == 0 {
            return Ok((0, end));
        }
        let Some(newline) = end.iter().position(|byte| *byte == b'\n') else {
            return Err(self.corrupt(start, "it is longer than any record".to_owned()));
        };
        end.drain(..=newline);
        Ok((start + newline as u64 + 1, end))
    }

    /// Reads the log from `start` to the end of the last whole line.
    fn read(&self, start: u64) -> Result<Vec<u8>, StateError> {
        let mut file = &self.file;
        file.seek(SeekFrom::Start(start))
            .map_err(StateError::io("read", &self.path))?;
        let mut bytes = Vec::new();
        file.take(self.len.saturating_sub(start))
            .read_to_end(&mut bytes)
            .map_err(StateError::io("read", &self.path))?;
        Ok(bytes)
    }

    /// Parses the records in `bytes`, which begin at the offset `start`. The sequence numbers must
    /// rise, except after a buried record.
    fn parse_all(&self, start: u64, bytes: &[u8]) -> Result<Vec<SignedRecord>, StateError> {
        let mut records: Vec<SignedRecord> = Vec::new();
        let mut at = start;
        for line in bytes.split_inclusive(|byte| *byte == b'\n') {
            let text = line.strip_suffix(b"\n").unwrap_or(line);
            let (record, buries) = parse(text).map_err(|problem| self.corrupt(at, problem))?;
            if let Some(last) = records.last()
                && record.seq <= last.seq
                && !buries
            {
                let problem = format!("number {} follows number {}", record.seq, last.seq);
                return Err(self.corrupt(at, problem));
            }
            records.push(record);
            at += line.len() as u64;
        }
        Ok(records)
    }

    /// Checks that nobody else wrote to the log in spite of the lock.
    fn check_unchanged(&self) -> Result<(), StateError> {
        if self.unknown {
            return Err(self.changed("an earlier write failed and could not be undone"));
        }
        let metadata = self
            .file
            .metadata()
            .map_err(StateError::io("look at", &self.path))?;
        if metadata.len() != self.len {
            return Err(self.changed("its length is different"));
        }
        Ok(())
    }

    fn changed(&self, problem: &'static str) -> StateError {
        StateError::Changed {
            path: self.path.clone(),
            problem,
        }
    }

    /// Returns the error for the line that begins at `offset`.
    fn corrupt(&self, offset: u64, problem: String) -> StateError {
        let line = match self.lines_before(offset) {
            Ok(before) => before + 1,
            Err(error) => return StateError::io("read", &self.path)(error),
        };
        StateError::Corrupt {
            path: self.path.clone(),
            line,
            problem,
        }
    }

    /// Counts the lines before `offset`. Reads the whole log, so it is for error messages only.
    fn lines_before(&self, offset: u64) -> io::Result<u64> {
        let mut file = &self.file;
        file.seek(SeekFrom::Start(0))?;
        let mut reader = BufReader::new(file.take(offset));
        let mut lines = 0;
        while reader.skip_until(b'\n')? > 0 {
            lines += 1;
        }
        Ok(lines)
    }
}

/// Returns the offset where the last `count` lines begin.
fn start_of_last(count: usize, bytes: &[u8]) -> usize {
    let mut newlines = bytes.iter().enumerate().filter(|(_, byte)| **byte == b'\n');
    // The last `count` newlines end these lines. The lines begin after the newline before those.
    let before = newlines.nth_back(count);
    before.map_or(0, |(at, _)| at + 1)
}

/// Checks the size and the id of a record. The error describes the problem.
///
/// The id is the SHA-256 of the signed bytes, so the check also finds a flipped bit.
fn check_record(record: &SignedRecord) -> Result<(), String> {
    if record.raw.len() > MAX_RAW {
        let bytes = record.raw.len();
        return Err(format!("it has {bytes} bytes, more than {MAX_RAW}"));
    }
    let signed =
        signed_bytes(&record.raw).ok_or("its bytes are not a commit with exactly one signature")?;
    if EntryId::of(&signed) != record.id {
        let id = record.id.short();
        return Err(format!("its id {id} is not the id of its bytes"));
    }
    Ok(())
}

/// Returns a raw commit without its signature header. `None` if there is not exactly one such
/// header.
fn signed_bytes(raw: &[u8]) -> Option<Vec<u8>> {
    let mut signed = Vec::with_capacity(raw.len());
    let (mut headers, mut in_signature, mut signatures) = (true, false, 0);
    for line in raw.split_inclusive(|byte| *byte == b'\n') {
        headers &= line != b"\n";
        let starts = line.starts_with(b"gpgsig ") || line.starts_with(b"gpgsig-sha256 ");
        in_signature = headers && (starts || (in_signature && line.starts_with(b" ")));
        signatures += u32::from(headers && starts);
        if !in_signature {
            signed.extend_from_slice(line);
        }
    }
    if signatures == 1 { Some(signed) } else { None }
}

/// Parses and checks a line. Also returns whether it buries the record before it.
fn parse(line: &[u8]) -> Result<(SignedRecord, bool), String> {
    let line: Line =
        serde_json::from_slice(line).map_err(|error| format!("it is not a record: {error}"))?;
    if line.v != VERSION {
        return Err(format!(
            "it has the unknown format version {}; a newer git-quorum may know it",
            line.v
        ));
    }
    let raw = STANDARD
        .decode(&line.raw)
        .map_err(|error| format!("its entry is not base64: {error}"))?;
    let record = SignedRecord {
        seq: line.seq,
        id: line.id,
        oid: line.oid,
        raw,
    };
    check_record(&record)?;
    Ok((record, line.buries))
}

fn encode(record: &SignedRecord, buries: bool) -> serde_json::Result<Vec<u8>> {
    let mut line = serde_json::to_vec(&Line {
        v: VERSION,
        seq: record.seq,
        id: record.id,
        oid: record.oid,
        raw: STANDARD.encode(&record.raw),
        buries,
    })?;
    line.push(b'\n');
    Ok(line)
}

/// The target of writes to the log: a file, or in tests a file that fails.
pub(super) trait Sink {
    /// Writes `bytes` at `offset`.
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()>;
    /// Removes all bytes after `len`.
    fn cut(&mut self, len: u64) -> io::Result<()>;
    /// Syncs everything to disk.
    fn sync(&mut self) -> io::Result<()>;
}

impl Sink for File {
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.seek(SeekFrom::Start(offset))?;
        failpoint::check("state.write")?;
        self.write_all(bytes)
    }

    fn cut(&mut self, len: u64) -> io::Result<()> {
        self.set_len(len)
    }

    fn sync(&mut self) -> io::Result<()> {
        failpoint::check("state.sync")?;
        self.sync_all()
    }
}

/// A failed write.
#[derive(Debug)]
pub(super) struct Failed {
    /// The system's error.
    pub(super) error: io::Error,
    /// Whether nothing of the write is left in the file.
    pub(super) undone: bool,
}

/// Appends `line` at the offset `len` and syncs it to disk. Restores the old length if either
/// fails: after a failed sync nobody knows what is on disk.
pub(super) fn append_whole(sink: &mut impl Sink, len: u64, line: &[u8]) -> Result<(), Failed> {
    let written = sink.write_at(len, line).and_then(|()| sink.sync());
    written.map_err(|error| {
        let undone = sink.cut(len).and_then(|()| sink.sync()).is_ok();
        Failed { error, undone }
    })
}

#[cfg(test)]
mod tests {
    use super::super::tests::record;
    use super::*;

    /// A file that is open for reading only takes neither a write nor the cut that would undo it.
    #[test]
    fn nothing_is_recorded_after_a_failed_write_that_could_not_be_undone() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("signed.log");
        let (mut log, _) = Log::open(&path).unwrap();
        let writable = std::mem::replace(&mut log.file, File::open(&path).unwrap());
        let failed = log.write_record(&record(1));
        assert!(matches!(failed, Err(StateError::Io { .. })), "{failed:?}");
        log.file = writable;
        let refused = log.write_record(&record(1));
        assert!(
            matches!(refused, Err(StateError::Changed { .. })),
            "{refused:?}"
        );
        assert_eq!(std::fs::read(&path).unwrap(), b"");
    }
}
