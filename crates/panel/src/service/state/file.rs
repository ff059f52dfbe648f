//! The table of the files of state, and the one way to read and write them.
//!
//! A file that holds a JSON object has its version in the field `version`. A file without that
//! field has version 1. So every later version of a file must be an object.
//!
//! `docs/panels/reference/state.md` lists the files for users.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use git_quorum_repository::hint::Hint;
use git_quorum_repository::{failpoint, quote};
use git_quorum_team::file::{directory_of, json_line, remove_if_present};
use git_quorum_team::hints;
use git_quorum_team::{Code, Error, Result};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// The field that holds the version of a file.
const VERSION: &str = "version";

/// One kind of file. Its methods take the directory that holds the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct StateFile {
    pub name: &'static str,
    /// The version that this program writes, and the newest that it reads.
    version: u64,
    format: Format,
    damage: Damage,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Format {
    Json,
    /// One string, without quotes.
    Text,
}

/// What follows if a file is damaged. Only `Rebuilt` files are not flushed to the disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Damage {
    /// The file counts as missing, and the next write replaces it.
    Rebuilt,
    /// Reading fails until `start` has written the file again. The text says what stops.
    NeedsStart(&'static str),
    /// Reading fails until the owner restores or removes the file. The text says what a removal does.
    NeedsOwner(&'static str),
}

macro_rules! files {
    ($($(#[$doc:meta])* $constant:ident $name:literal $version:literal $format:ident $damage:expr;)*) => {
        impl StateFile {
            $($(#[$doc])* pub(crate) const $constant: Self = {
                use Damage::*;
                Self { name: $name, version: $version, format: Format::$format, damage: $damage }
            };)*

            #[cfg(test)]
            const ALL: &[Self] = &[$(Self::$constant),*];
        }
    };
}

files! {
    /// Where the service listens. It is in the data directory.
    ADDRESS "service.json" 1 Json Rebuilt;
    /// Its presence tells a crash of the service from a `stop`. It is in the data directory.
    STARTED "started" 1 Text Rebuilt;
    /// Its presence makes the service run a panel.
    MARKER "in-use.json" 1 Json NeedsStart("the panel does not run");
    /// Its presence keeps a new panel from opening, until `start` has seen its trial pass.
    UNTRIED "untried" 1 Text Rebuilt;
    TOKEN "token.json" 1 Json NeedsStart("no clone reaches the panel");
    SIGNED_SETTINGS "panel.signed" 1 Json
        NeedsStart("the panel does not run until the owner signs its settings again");
    /// The ledger that `start --again` has put in a panel's place.
    SUCCESSOR "successor" 1 Text NeedsOwner("this ledger counts as not replaced");
    /// How far a panel has moved from or to this machine.
    MOVE "move.json" 1 Json
        NeedsOwner("this copy of the panel may sign, although another machine may do so too");
    /// Its presence keeps a panel from signing, because another copy of it has signed.
    RIVAL "rival.json" 1 Json
        NeedsOwner("this copy of the panel may sign, although another copy has done so too");
    /// The socket of the ssh-agent with which a panel logs in.
    SSH_AGENT "ssh-agent" 1 Text Rebuilt;
    /// The addresses of proxies with their logins, on a line each.
    PROXY_LOGINS "proxy-logins" 1 Text Rebuilt;
    REQUEST "request" 1 Text Rebuilt;
    REPORT "report.json" 1 Json Rebuilt;
    HEALTH "health.json" 1 Json Rebuilt;
    /// The directory in which the jobs of a panel run.
    TEMPORARY "temporary" 1 Text Rebuilt;
    /// The directory in which the checks of a panel run.
    CHECKS_DIRECTORY "checks-directory" 1 Text Rebuilt;
    /// Its presence makes all checks of a panel run cold. It says why.
    WARM_OFF "warm-off" 1 Text Rebuilt;
    DISMISSED "dismissed.json" 1 Json Rebuilt;
    RUNS "runs.json" 1 Json NeedsOwner("the count of today's reviews starts again");
    REJECTIONS "rejections.json" 1 Json NeedsOwner("the count of rejected versions starts again");
    /// It is in the directory of one reviewer's run on one change.
    VERDICT "verdict.json" 1 Json NeedsOwner("the reviewer reads the change again");
    CLONES "clones.json" 1 Json NeedsStart("the panel does not run");
    MIRROR "mirror.json" 1 Json NeedsOwner("the mirror forgets what the forge has held");
}

impl StateFile {
    pub(crate) fn path(self, directory: &Path) -> PathBuf {
        directory.join(self.name)
    }

    /// Reads the file. Returns `None` if it is missing, or if it is damaged and can be rebuilt.
    ///
    /// # Errors
    /// [`Code::StateDamaged`], [`Code::StateNewer`] for a newer version, and [`Code::Io`].
    pub(crate) fn read<T: DeserializeOwned>(self, directory: &Path) -> Result<Option<T>> {
        let path = self.path(directory);
        let Some(bytes) = self.known_bytes(&path)? else {
            return Ok(None);
        };
        match self.parse(&bytes) {
            Ok(value) => Ok(Some(value)),
            Err(why) => self.damaged(&path, &why).map_or(Ok(None), Err),
        }
    }

    /// Replaces the file, whole or not at all. Only the user may read it.
    ///
    /// # Errors
    /// [`Code::StateNewer`] if the file has a newer version, and [`Code::Io`].
    pub(crate) fn write(self, directory: &Path, value: &impl Serialize) -> Result<()> {
        let path = self.path(directory);
        self.known_bytes(&path)?;
        let value = serde_json::to_value(value).map_err(|it| Error::internal(it.to_string()))?;
        let text = match value {
            Value::String(text) if self.format == Format::Text => text,
            Value::Object(mut fields) => {
                fields.insert(VERSION.to_owned(), self.version.into());
                json_line(&fields)?
            }
            other => json_line(&other)?,
        };
        let replaced = self.replace(&path, &text);
        replaced.map_err(|error| Error::file(&path, error))
    }

    /// Removes the file, unless it is missing. Fails if it has a newer version.
    pub(crate) fn remove(self, directory: &Path) -> Result<()> {
        let path = self.path(directory);
        self.known_bytes(&path)?;
        remove_if_present(&path)
    }

    /// Returns the content, or `None` if the file is missing. Fails if it has a newer version.
    fn known_bytes(self, path: &Path) -> Result<Option<Vec<u8>>> {
        let bytes = match fs::read(path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(Error::file(path, error)),
        };
        if let Ok(value) = serde_json::from_slice::<Value>(&bytes)
            && let Some(found) = value.get(VERSION).and_then(Value::as_u64)
            && found > self.version
        {
            let message = format!(
                "A newer git-quorum wrote {}. The file has version {found}, and this program \
                 reads version {}, so update it first.",
                quote::path(path),
                self.version
            );
            let next = Hint::after(
                "install the newer git-quorum again, and run",
                "git quorum start",
            );
            return Err(Error::new(Code::StateNewer, message).hint(next));
        }
        Ok(Some(bytes))
    }

    fn parse<T: DeserializeOwned>(self, bytes: &[u8]) -> std::result::Result<T, String> {
        let parsed = match self.format {
            _ if bytes.is_empty() => return Err("it is empty".to_owned()),
            Format::Json => serde_json::from_slice(bytes),
            Format::Text => serde_json::from_value(String::from_utf8_lossy(bytes).into()),
        };
        // The words of the parser could quote a token.
        parsed.map_err(|_| "its content is malformed".to_owned())
    }

    /// Returns the error for a damaged file. `None` if the file can be rebuilt.
    ///
    /// The message itself says what helps, because the service passes on only the message.
    fn damaged(self, path: &Path, why: &str) -> Option<Error> {
        let found = format!("{} is damaged: {why}.", quote::path(path));
        let (message, next) = match self.damage {
            Damage::Rebuilt => {
                tracing::debug!("{found} It is written again.");
                return None;
            }
            Damage::NeedsStart(effect) => (format!("{found} So {effect}."), hints::start_service()),
            Damage::NeedsOwner(effect) => (
                format!("{found} The owner can restore it, or remove it: then {effect}."),
                Hint::words("the owner restores or removes the file"),
            ),
        };
        Some(Error::new(Code::StateDamaged, message).hint(next))
    }

    fn replace(self, path: &Path, text: &str) -> io::Result<()> {
        let (directory, is_durable) = (directory_of(path), self.damage != Damage::Rebuilt);
        let mut file = tempfile::NamedTempFile::new_in(directory)?;
        file.write_all(text.as_bytes())?;
        if is_durable {
            file.as_file().sync_all()?;
        }
        failpoint::check("state.persist")?;
        file.persist(path)?;
        failpoint::point("state.persisted");
        if is_durable {
            File::open(directory)?.sync_all()?;
        }
        Ok(())
    }
}

/// Lets a damaged file count as missing, for a caller that is about to write it again.
pub(crate) fn for_repair<T>(read: Result<Option<T>>) -> Result<Option<T>> {
    match read {
        Err(error) if error.code == Code::StateDamaged => Ok(None),
        other => other,
    }
}

#[cfg(test)]
mod tests;
