//! Files that a check needs and that no commit has, such as `.env.test`.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

use git_quorum_repository::repo::{Prepared, remove_all};
use serde::Deserialize;

use crate::error::{Error, Result};
use crate::masking::is_name_of_secret;

/// The longest value that can be ordinary, in bytes.
const ORDINARY_BYTES: usize = 12;

/// For each path in the directory of a job, the file that is copied there.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(try_from = "BTreeMap<PathBuf, PathBuf>")]
pub struct ExtraFiles(BTreeMap<PathBuf, PathBuf>);

impl TryFrom<BTreeMap<PathBuf, PathBuf>> for ExtraFiles {
    type Error = &'static str;

    fn try_from(files: BTreeMap<PathBuf, PathBuf>) -> std::result::Result<Self, Self::Error> {
        for target in files.keys() {
            let mut parts = target.components();
            if target.file_name().is_none() || !parts.all(|it| matches!(it, Component::Normal(_))) {
                return Err("each name in `files` must be a relative path without `.` and `..`");
            }
        }
        Ok(Self(files))
    }
}

impl ExtraFiles {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn sources_mut(&mut self) -> impl Iterator<Item = &mut PathBuf> {
        self.0.values_mut()
    }

    /// Copies the files among those of a commit. They replace whatever is in their way.
    pub(super) fn copy_into(&self, prepared: &Prepared) -> Result<()> {
        for (target, source) in &self.0 {
            let path = clear_way(prepared.path(), target).map_err(|it| Error::file(target, it))?;
            fs::copy(source, path).map_err(|error| Error::file(source, error))?;
        }
        Ok(())
    }

    /// Returns what may be secret in the files: the value of each `NAME=VALUE`, and all other lines.
    /// An ordinary value is a secret only if its name says so.
    pub(super) fn values(&self) -> Result<Vec<String>> {
        let mut values = Vec::new();
        for source in self.0.values() {
            let bytes = fs::read(source).map_err(|error| Error::file(source, error))?;
            // The output is decoded in the same way before these values are masked in it.
            for line in String::from_utf8_lossy(&bytes).lines() {
                // A line without a name may be a whole password.
                let (name, value) = line.split_once('=').unwrap_or(("password", line));
                let value = value.trim().trim_matches(['"', '\'']);
                if is_name_of_secret(name) || !is_ordinary(value) {
                    values.push(value.to_owned());
                }
            }
        }
        Ok(values)
    }
}

/// Returns whether a value is a short word, number or address, such as `localhost` or `5432`.
fn is_ordinary(value: &str) -> bool {
    let is_word = value.chars().skip(1).all(|it| it.is_ascii_lowercase())
        || value.chars().all(|it| it.is_ascii_uppercase());
    let is_number = value.chars().all(|it| it.is_ascii_digit() || it == '.');
    value.len() <= ORDINARY_BYTES && (is_word || is_number)
}

/// Makes each directory on the way to `target` a real one, and removes `target`.
///
/// Why: the author chose these files. A link among them would lead the copy to any file of the user.
fn clear_way(top: &Path, target: &Path) -> io::Result<PathBuf> {
    let mut path = top.to_owned();
    let mut parts = target.components().peekable();
    while let Some(part) = parts.next() {
        path.push(part);
        let is_last = parts.peek().is_none();
        if !is_last && path.symlink_metadata().is_ok_and(|it| it.is_dir()) {
            continue;
        }
        remove_all(&path)?;
        if !is_last {
            fs::create_dir(&path)?;
        }
    }
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_cannot_leave_the_directory_of_the_job() {
        let parse = |name: &str| ExtraFiles::try_from(BTreeMap::from([(name.into(), "x".into())]));
        for name in ["", ".", "../a", "a/../../b", "/etc/a"] {
            assert!(parse(name).is_err(), "{name}");
        }
        assert!(parse("config/.env.test").is_ok());
    }

    #[test]
    fn a_file_that_is_not_utf_8_has_secrets_and_a_missing_one_is_an_error() {
        let directory = tempfile::tempdir().unwrap();
        let source = directory.path().join("env");
        let files = ExtraFiles(BTreeMap::from([(".env".into(), source.clone())]));
        assert_eq!(files.values().unwrap_err().code, crate::Code::Io);
        fs::write(source, b"# caf\xe9\nTOKEN=hunter22\n").unwrap();
        assert!(files.values().unwrap().contains(&"hunter22".to_owned()));
    }

    #[test]
    fn an_ordinary_value_is_secret_only_under_the_name_of_a_secret() {
        let source = tempfile::NamedTempFile::new().unwrap();
        let text = "DEBUG=True\nHOST='localhost'\nIP=127.0.0.1\nDB_PASS=sesame\nX=a7f3\nalone\n";
        fs::write(&source, text).unwrap();
        let files = ExtraFiles(BTreeMap::from([(".env".into(), source.path().into())]));
        assert_eq!(files.values().unwrap(), ["sesame", "a7f3", "alone"]);
    }

    #[test]
    fn a_link_in_the_proposed_files_leads_no_copy_outside() {
        let (top, outside) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let key = outside.path().join("key");
        fs::write(&key, "mine").unwrap();
        std::os::unix::fs::symlink(&key, top.path().join(".env")).unwrap();
        std::os::unix::fs::symlink(outside.path(), top.path().join("config")).unwrap();
        for target in [".env", "config/key"] {
            fs::write(clear_way(top.path(), target.as_ref()).unwrap(), "copy").unwrap();
        }
        assert_eq!(fs::read_to_string(key).unwrap(), "mine");
    }
}
