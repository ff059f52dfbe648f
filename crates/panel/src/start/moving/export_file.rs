//! The file in which a panel moves to another machine.
//!
//! It has a line with its format, and a line with its [`Header`]. Each file follows as a line with
//! its [`Entry`], and its bytes. The last line has the SHA-256 of all that precedes it.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, BufWriter, Read as _, Seek as _, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Component, Path, PathBuf};

use digest_io::IoWrapper;
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{Digest, EntryId, LedgerNonce};
use git_quorum_repository::{failpoint, quote};
use git_quorum_team::file::{
    create_private_directory, digest_and_size, directory_of, json_line, remove_if_present,
};
use git_quorum_team::{Error, Result};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::service::state::StateFile;
use crate::start::request::usage;

/// How the first line begins, and how it ends in this version of the format.
const FORMAT: &str = "git-quorum panel ";
const VERSION: &str = "1\n";

/// The longest line, and the length of the last one, in bytes.
const LINE_BYTES: u64 = 8 << 10;
const CHECKSUM_BYTES: u64 = 65;

/// The files and directories of a panel that move as they are. A list of what stays behind could
/// miss a login.
pub(crate) const MOVED: [&str; 10] = [
    "keys",
    "state",
    "forge",
    "reviews",
    "events.jsonl",
    StateFile::SIGNED_SETTINGS.name,
    StateFile::RUNS.name,
    StateFile::REJECTIONS.name,
    StateFile::DISMISSED.name,
    StateFile::MIRROR.name,
];

/// The Git bundle of the repository with the gate.
pub(crate) const BUNDLE: &str = "repo.bundle";

/// The directory with files of Git LFS, each named by its SHA-256.
pub(crate) const LFS: &str = "lfs";

/// The directory with the copies that the settings name.
const COPIES: &str = "copies";

/// Says which panel a file holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Header {
    pub ledger: EntryId,
    /// The id of the move.
    pub id: LedgerNonce,
    pub branch: RefName,
}

#[derive(Serialize, Deserialize)]
struct Entry {
    path: PathBuf,
    bytes: u64,
    executable: bool,
}

/// Returns the path that a copied script or secret has in the file.
pub(crate) fn path_of_copy(copy: &Path) -> PathBuf {
    let directory = directory_of(copy).file_name().unwrap_or_default();
    let name = copy.file_name().unwrap_or_default();
    Path::new(COPIES).join(directory).join(name)
}

/// A file that is being written. It gets its name when it is whole.
pub(crate) struct NewExport {
    path: PathBuf,
    /// The name until then. It is fixed, so that the next run replaces what a killed one has left.
    part: PathBuf,
    file: BufWriter<File>,
}

impl NewExport {
    pub(crate) fn create(path: &Path, header: &Header) -> Result<Self> {
        let mut part = path.as_os_str().to_owned();
        part.push(".part");
        let part = PathBuf::from(part);
        remove_if_present(&part)?;
        let file = create_private(&part, false).map_err(|error| Error::file(path, error))?;
        let mut export = Self {
            path: path.to_owned(),
            part,
            file: BufWriter::new(file),
        };
        export.write(&format!("{FORMAT}{VERSION}{}", json_line(header)?))?;
        Ok(export)
    }

    /// Adds the file `source` under the relative path `path`.
    pub(crate) fn add(&mut self, path: &Path, source: &Path) -> Result<()> {
        let file = File::open(source).map_err(|error| Error::file(source, error))?;
        let metadata = file.metadata().map_err(|it| Error::file(source, it))?;
        self.write(&json_line(&Entry {
            path: path.to_owned(),
            bytes: metadata.len(),
            executable: metadata.mode() & 0o100 != 0,
        })?)?;
        let copied = copy_exactly(file, metadata.len(), &mut self.file);
        copied.map_err(|error| Error::file(&self.path, error))
    }

    /// Adds the checksum, and names the file once it is on the disk.
    pub(crate) fn finish(mut self) -> Result<()> {
        let flushed = failpoint::check("move.writing").and_then(|()| self.file.flush());
        flushed.map_err(|error| Error::file(&self.path, error))?;
        let (checksum, _) = digest_and_size(&self.part)?;
        self.write(&format!("{checksum}\n"))?;
        self.persist().map_err(|it| Error::file(&self.path, it))
    }

    fn persist(&mut self) -> io::Result<()> {
        self.file.flush()?;
        self.file.get_ref().sync_all()?;
        fs::rename(&self.part, &self.path)
    }

    fn write(&mut self, text: &str) -> Result<()> {
        let written = self.file.write_all(text.as_bytes());
        written.map_err(|error| Error::file(&self.path, error))
    }
}

impl Drop for NewExport {
    fn drop(&mut self) {
        // The part is gone after `finish`. Otherwise the error that has stopped the export matters.
        let _ = fs::remove_file(&self.part);
    }
}

/// A file whose checksum is right.
pub(crate) struct Export {
    pub header: Header,
    path: PathBuf,
    /// What follows the header, without the checksum.
    entries: BufReader<io::Take<File>>,
}

impl Export {
    /// Checks a whole file, and reads its header.
    pub(crate) fn open(path: &Path) -> Result<Self> {
        let metadata = path.metadata().map_err(|error| Error::file(path, error))?;
        // Opening a pipe would block.
        if !metadata.is_file() {
            return Err(not_an_export(path));
        }
        let mut file = File::open(path).map_err(|error| Error::file(path, error))?;
        let first = read_line(&mut BufReader::new(&file)).map_err(|it| Error::file(path, it))?;
        match first.strip_prefix(FORMAT.as_bytes()) {
            None => return Err(not_an_export(path)),
            Some(version) if is_other_version(version) => {
                let message = format!("A newer git-quorum wrote {}.", quote::path(path));
                return Err(usage(message, "install that version here too"));
            }
            Some(_) => {}
        }
        let bytes = metadata.len().saturating_sub(CHECKSUM_BYTES);
        if !has_checksum_at(&mut file, bytes).map_err(|error| Error::file(path, error))? {
            return Err(damaged(
                path,
                "its checksum is wrong, or its end is missing",
            ));
        }
        let mut entries = BufReader::new(file.take(bytes));
        read_line(&mut entries).map_err(|error| Error::file(path, error))?;
        let header = read_json(path, &mut entries)?;
        Ok(Self {
            header: header.ok_or_else(|| damaged(path, "it has no header"))?,
            path: path.to_owned(),
            entries,
        })
    }

    /// Writes all files below an empty directory. It creates no links, so no path leads out of it.
    pub(crate) fn unpack(mut self, directory: &Path) -> Result<()> {
        while let Some(entry) = read_json::<Entry>(&self.path, &mut self.entries)? {
            if !belongs_to_panel(&entry.path) {
                let why = format!("{} is no file of a panel", quote::path(&entry.path));
                return Err(damaged(&self.path, &why));
            }
            let target = directory.join(&entry.path);
            create_private_directory(directory_of(&target))?;
            let written = create_private(&target, entry.executable).and_then(|mut file| {
                copy_exactly(&mut self.entries, entry.bytes, &mut file)?;
                file.sync_all()
            });
            written.map_err(|error| match error.kind() {
                io::ErrorKind::UnexpectedEof | io::ErrorKind::AlreadyExists => {
                    damaged(&self.path, "a file in it is cut short or repeated")
                }
                _ => Error::file(&target, error),
            })?;
        }
        Ok(())
    }
}

/// Returns whether the rest of the first line is the number of another format. Anything else is
/// damage, such as the `\r` that a copy in text mode adds.
fn is_other_version(rest: &[u8]) -> bool {
    let Some(number) = rest.strip_suffix(b"\n") else {
        return false;
    };
    !number.is_empty() && number.iter().all(u8::is_ascii_digit) && rest != VERSION.as_bytes()
}

fn belongs_to_panel(path: &Path) -> bool {
    let mut tops = MOVED.iter().chain(&[BUNDLE, LFS, COPIES]);
    let mut components = path.components();
    tops.any(|top| path.starts_with(top)) && components.all(|it| matches!(it, Component::Normal(_)))
}

fn create_private(path: &Path, is_executable: bool) -> io::Result<File> {
    let mode = if is_executable { 0o700 } else { 0o600 };
    let mut options = File::options();
    options.write(true).create_new(true).mode(mode).open(path)
}

fn copy_exactly(from: impl io::Read, bytes: u64, to: &mut impl io::Write) -> io::Result<()> {
    if io::copy(&mut from.take(bytes), to)? < bytes {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    Ok(())
}

/// Returns whether the checksum of the first `bytes` follows them. Rewinds the file.
fn has_checksum_at(file: &mut File, bytes: u64) -> io::Result<bool> {
    let mut hash = IoWrapper(Sha256::new());
    file.rewind()?;
    copy_exactly(&mut *file, bytes, &mut hash)?;
    let mut found = Vec::new();
    (&mut *file).take(CHECKSUM_BYTES).read_to_end(&mut found)?;
    file.rewind()?;
    Ok(found == format!("{}\n", Digest::new(hash.0.finalize().into())).as_bytes())
}

fn read_line(reader: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let mut line = Vec::new();
    reader.take(LINE_BYTES).read_until(b'\n', &mut line)?;
    Ok(line)
}

/// Parses the next line. Returns `None` at the end.
fn read_json<T: DeserializeOwned>(path: &Path, reader: &mut impl BufRead) -> Result<Option<T>> {
    let line = read_line(reader).map_err(|error| Error::file(path, error))?;
    if line.is_empty() {
        return Ok(None);
    }
    let parsed = serde_json::from_slice(&line);
    // The words of the parser could quote a key.
    parsed
        .map(Some)
        .map_err(|_| damaged(path, "a line in it is malformed"))
}

fn not_an_export(path: &Path) -> Error {
    let message = format!("{} is not an exported panel.", quote::path(path));
    usage(
        message,
        "name the file that `git quorum stop --export FILE` has written",
    )
}

pub(crate) fn damaged(path: &Path, why: &str) -> Error {
    let message = format!(
        "{} is damaged: {why}. Nothing was imported.",
        quote::path(path)
    );
    let next =
        "copy it again, or write a new one on the old machine: git quorum stop --export FILE";
    usage(message, next)
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;

    fn header() -> Header {
        Header {
            ledger: "ab".repeat(32).parse().unwrap(),
            id: LedgerNonce::new([7; 16]),
            branch: "refs/heads/main".parse().unwrap(),
        }
    }

    /// Writes the file `export`, which has an executable file under each of these paths.
    fn exported(paths: &[&str]) -> TempDir {
        let directory = tempfile::tempdir().unwrap();
        let source = directory.path().join("source");
        let mut file = create_private(&source, true).unwrap();
        file.write_all(b"two\nlines").unwrap();
        let mut export = NewExport::create(&directory.path().join("export"), &header()).unwrap();
        for path in paths {
            export.add(Path::new(path), &source).unwrap();
        }
        export.finish().unwrap();
        directory
    }

    fn unpack(directory: &TempDir) -> Result<()> {
        Export::open(&directory.path().join("export"))?.unpack(&directory.path().join("a/panel"))
    }

    #[test]
    fn files_arrive_with_their_bytes_and_only_the_user_may_read_them() {
        let directory = exported(&["keys/a", "copies/1/review.sh"]);
        let export = directory.path().join("export");
        assert_eq!(export.metadata().unwrap().mode() & 0o777, 0o600);
        assert_eq!(Export::open(&export).unwrap().header, header());
        unpack(&directory).unwrap();
        let script = directory.path().join("a/panel/copies/1/review.sh");
        assert_eq!(fs::read(&script).unwrap(), b"two\nlines");
        assert_eq!(script.metadata().unwrap().mode() & 0o777, 0o700);
    }

    #[test]
    fn a_file_that_is_cut_or_changed_anywhere_is_refused() {
        let directory = exported(&["keys/a"]);
        let export = directory.path().join("export");
        let whole = fs::read(&export).unwrap();
        for index in 0..whole.len() {
            let mut changed = whole.clone();
            changed[index] ^= 1;
            for bytes in [&whole[..index], &changed[..]] {
                fs::write(&export, bytes).unwrap();
                let error = Export::open(&export).err().unwrap();
                assert!(error.offered_hint().is_some(), "{index}: {error:?}");
            }
        }
    }

    #[test]
    fn a_copy_in_text_mode_is_damaged_and_not_of_a_newer_version() {
        let directory = exported(&["keys/a"]);
        let export = directory.path().join("export");
        let whole = fs::read_to_string(&export).unwrap();
        for (old, new, words) in [
            ("\n", "\r\n", "is damaged"),
            ("panel 1", "panel 2", "newer"),
        ] {
            fs::write(&export, whole.replace(old, new)).unwrap();
            let error = Export::open(&export).err().unwrap();
            assert!(error.message.contains(words), "{error:?}");
        }
    }

    #[test]
    fn a_path_outside_of_the_moved_files_is_refused() {
        for path in [
            "../x",
            "keys/../../x",
            "homes/a/x",
            "owner/key",
            "repo.git/hooks/x",
            "",
        ] {
            let directory = exported(&[path]);
            let error = unpack(&directory).unwrap_err();
            assert!(error.message.contains("no file of a panel"), "{error:?}");
            assert!(!directory.path().join("a").exists());
        }
        assert!(!belongs_to_panel(Path::new("/keys/a")));
        assert!(unpack(&exported(&["keys/a", "keys/a"])).is_err());
    }
}
