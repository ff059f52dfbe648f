//! What a forge's rules were before a reservation. It is written before each change, so that a run
//! which is killed can be finished or undone.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use git_quorum_repository::quote;
use git_quorum_repository::wording::with_and;
use git_quorum_team::file::{json_line, remove_if_present, replace};
use git_quorum_team::{Code, Error, Result};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::names::LABEL;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Record {
    /// The page of the repository's settings.
    pub page: String,
    /// The earlier settings of each rule, by its name. `None` if the rule did not exist.
    pub rules: BTreeMap<String, Option<Value>>,
    /// Whether the pushes have been tried, and all rules read back.
    pub is_proven: bool,
}

fn file_beside(key: &Path) -> PathBuf {
    key.with_added_extension("json")
}

impl Record {
    /// Returns `None` if nothing has been reserved for this key.
    pub(super) fn read(key: &Path) -> Result<Option<Self>> {
        let file = file_beside(key);
        let bytes = match std::fs::read(&file) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            read => read.map_err(|error| Error::file(&file, error))?,
        };
        serde_json::from_slice(&bytes).map(Some).map_err(|error| {
            let message = format!("{} is damaged: {error}.", quote::path(&file));
            Error::new(Code::BadConfig, message)
                .hint("delete it, and run `git quorum team reserve` again")
        })
    }

    pub(super) fn save(&self, key: &Path) -> Result<()> {
        replace(&file_beside(key), json_line(self)?.as_bytes())
    }

    pub(super) fn remove(key: &Path) -> Result<()> {
        remove_if_present(&file_beside(key))
    }

    pub(super) fn way_back(&self) -> String {
        format!(
            "To push again, open {}. Delete or reset the rules {}, and delete the deploy key {LABEL}.",
            quote::line(&self.page),
            with_and(self.rules.keys().map(|name| format!("{name:?}")))
        )
    }
}
