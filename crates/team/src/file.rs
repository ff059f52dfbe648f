//! Files that people pass on: proofs, certificates, checkpoints and attestations.

use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use git_quorum_audit::proof::PROOF_BYTES;
use git_quorum_core::id::Digest;
use git_quorum_repository::quote;
use git_quorum_repository::reader;
use git_quorum_repository::reader::{ReadError, read_bytes, read_text};
use serde::Serialize;

use crate::Code;
use crate::error::{Error, Result};

/// Reads a proof.
pub(crate) fn read_proof(path: &Path) -> Result<Vec<u8>> {
    read_bytes(path, PROOF_BYTES).map_err(unreadable)
}

/// Reads a certificate or a checkpoint. Neither is larger than a proof.
pub(crate) fn read_json(path: &Path) -> Result<String> {
    read_text(path, PROOF_BYTES).map_err(unreadable)
}

fn unreadable(error: ReadError) -> Error {
    if error.is_missing() {
        Error::new(Code::NotFound, format!("{error}."))
    } else {
        Error::input(error, Code::BadProof)
    }
}

/// Returns a value as one line of JSON, as files hold it.
pub fn json_line(value: &impl Serialize) -> Result<String> {
    let text = serde_json::to_string(value).map_err(|error| Error::internal(error.to_string()))?;
    Ok(text + "\n")
}

/// Writes a new file, whole or not at all.
pub(crate) fn write_new(path: &Path, bytes: &[u8]) -> Result<()> {
    write_atomically(path, bytes).map_err(|error| {
        if error.kind() == std::io::ErrorKind::AlreadyExists {
            let message = format!(
                "{} exists already, and is not overwritten.",
                quote::path(path)
            );
            let next = "name another file, or move that one away";
            return Error::new(Code::FileExists, message).hint(next);
        }
        Error::file(path, error)
    })
}

fn write_atomically(path: &Path, bytes: &[u8]) -> std::io::Result<()> {
    let mut builder = tempfile::Builder::new();
    // The file is for other people, so it is as readable as any other new file.
    builder.permissions(std::fs::Permissions::from_mode(0o666));
    let mut file = builder.tempfile_in(directory_of(path))?;
    file.write_all(bytes)?;
    file.as_file().sync_all()?;
    file.persist_noclobber(path)?;
    Ok(())
}

/// Writes a file that only the user may read, whole or not at all. It may exist.
pub fn replace(path: &Path, bytes: &[u8]) -> Result<()> {
    let failed = |error| Error::file(path, error);
    let mut file = tempfile::NamedTempFile::new_in(directory_of(path)).map_err(failed)?;
    file.write_all(bytes).map_err(failed)?;
    file.persist(path).map_err(|it| failed(it.error))?;
    Ok(())
}

/// Returns the SHA-256 of a file and its size in bytes, without holding the file in memory.
pub fn digest_and_size(path: &Path) -> Result<(Digest, u64)> {
    reader::digest_and_size(path).map_err(|error| Error::file(path, error))
}

/// Removes a file, unless it is missing.
pub fn remove_if_present(path: &Path) -> Result<()> {
    match std::fs::remove_file(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(Error::file(path, error)),
        _ => Ok(()),
    }
}

/// Creates a directory that only the user may enter, unless it exists.
pub fn create_private_directory(path: &Path) -> Result<()> {
    git_quorum_repository::private_directory::create(path).map_err(|error| Error::file(path, error))
}

/// Returns the directory that holds `path`, or `.` for a bare name.
pub fn directory_of(path: &Path) -> &Path {
    match path.parent() {
        Some(directory) if !directory.as_os_str().is_empty() => directory,
        _ => Path::new("."),
    }
}

/// Resolves all of a path but its last part. The `python` of a venv is a link, and must stay one.
pub fn with_real_directory(path: &Path) -> PathBuf {
    match (directory_of(path).canonicalize(), path.file_name()) {
        (Ok(directory), Some(name)) => directory.join(name),
        _ => path.to_owned(),
    }
}
