//! What leads a program to a provider, and how the files with that choice are read.

use std::collections::BTreeMap;
use std::io::ErrorKind::{NotADirectory, NotFound};
use std::path::{Path, PathBuf};

use git_quorum_repository::quote;
use git_quorum_repository::reader::{read_bytes, to_text_lossy};
use git_quorum_team::host::Host;
use git_quorum_team::{Code, Error, Result};

/// The largest settings file, in bytes.
const FILE_BYTES: usize = 8 << 20;

/// What a reviewer gets beside its preset.
#[derive(Debug, Default)]
pub(in crate::preview) struct Route {
    /// Other users of the machine can see these, so keys belong in `variables`.
    pub args: Vec<String>,
    pub variables: BTreeMap<String, String>,
    /// The arguments that ask the program for its login, if it would send a prompt without one.
    pub login_check: Option<&'static [&'static str]>,
}

/// Returns the directory that `variable` names, or else `usual` in the user's home.
pub(super) fn directory(host: &Host, variable: &str, usual: &str) -> Option<PathBuf> {
    match host.variable(variable) {
        Some(path) if !path.is_empty() => Some(path.into()),
        _ => Some(Path::new(host.variable("HOME")?).join(usual)),
    }
}

/// Returns an empty text if there is no such file. A `.env` is often a directory.
pub(super) fn read(path: &Path) -> Result<String> {
    let is_file = match path.metadata() {
        Ok(found) => found.is_file(),
        Err(error) if matches!(error.kind(), NotFound | NotADirectory) => false,
        Err(error) => return Err(malformed(path, &error.to_string())),
    };
    if !is_file {
        return Ok(String::new());
    }
    let bytes = read_bytes(path, FILE_BYTES).map_err(|it| Error::input(it, Code::BadConfig))?;
    Ok(to_text_lossy(&bytes))
}

/// `why` must not quote the file, which can hold keys.
pub(super) fn malformed(path: &Path, why: &str) -> Error {
    let message = format!(
        "Cannot tell which provider {} chooses, so nothing was sent: {why}.",
        quote::path(path)
    );
    Error::new(Code::BadConfig, message).hint("correct that file")
}
