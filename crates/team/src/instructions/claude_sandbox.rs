//! Opens Claude Code's sandbox for what an author needs, in the user's personal settings for the project.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use serde_json::{Map, Value};

use crate::error::path_setting;
use crate::file::{directory_of, replace};
use crate::host::{Host, find_program};
use crate::{Code, Error, Result};

/// The file of those settings, below the top of the clone. It is never committed.
pub const SETTINGS: &str = ".claude/settings.local.json";

/// Returns whether the user or the project seems to work with Claude Code.
pub fn is_in_use(repo: &Repo, host: &Host) -> bool {
    repo.work_dir().join(".claude").is_dir()
        || find_program("claude", repo.work_dir(), host).is_ok()
}

/// Lets the sandbox write `directory`, and reach `server`. All other settings stay.
pub fn allow(repo: &Repo, directory: &Path, server: Option<&str>) -> Result<()> {
    let file = repo.work_dir().join(SETTINGS);
    let before = match fs::read(&file) {
        Err(error) if error.kind() == ErrorKind::NotFound => Value::Object(Map::new()),
        read => {
            let bytes = read.map_err(|error| Error::file(&file, error))?;
            serde_json::from_slice(&bytes).map_err(|error| Error::file(&file, error.into()))?
        }
    };
    let mut settings = before.clone();
    let mut entries = vec![(["filesystem", "allowWrite"], path_setting(directory)?)];
    entries.extend(server.map(|host| (["network", "allowedDomains"], host.to_owned())));
    for (place, entry) in entries {
        let Some(list) = list_at(&mut settings, place) else {
            let message = format!(
                "{} has sandbox settings of an unknown form.",
                quote::path(&file)
            );
            return Err(Error::new(Code::BadConfig, message));
        };
        if !list.iter().any(|present| *present == entry) {
            list.push(entry.into());
        }
    }
    if settings == before {
        return Ok(());
    }
    // Claude Code makes Git ignore the file only if it creates the file itself.
    exclude(repo)?;
    let parent = directory_of(&file);
    fs::create_dir_all(parent).map_err(|error| Error::file(parent, error))?;
    // A link to her dotfiles stays a link.
    let real = file.canonicalize().unwrap_or(file);
    replace(&real, format!("{settings:#}\n").as_bytes())
}

/// Returns a list below `sandbox`, and creates it if it is missing. `None` if another value is in the way.
fn list_at<'a>(settings: &'a mut Value, [section, name]: [&str; 2]) -> Option<&'a mut Vec<Value>> {
    let mut table = settings.as_object_mut()?;
    for key in ["sandbox", section] {
        table = table
            .entry(key)
            .or_insert(Map::new().into())
            .as_object_mut()?;
    }
    table
        .entry(name)
        .or_insert(Value::Array(Vec::new()))
        .as_array_mut()
}

fn exclude(repo: &Repo) -> Result<()> {
    let file = repo.git_dir().join("info/exclude");
    let pattern = format!("/{SETTINGS}\n");
    let mut text = match fs::read(&file) {
        Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
        read => read.map_err(|error| Error::file(&file, error))?,
    };
    if String::from_utf8_lossy(&text).contains(&pattern) {
        return Ok(());
    }
    if text.last().is_some_and(|byte| *byte != b'\n') {
        text.push(b'\n');
    }
    text.extend(pattern.bytes());
    let written = repo.sharing()?.write(&file, &text);
    written.map_err(|error| Error::file(&file, error))
}
