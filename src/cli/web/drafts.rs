//! What a reviewer has written in her browser and not signed yet, in a file of her clone.
//!
//! Any program with the page's token can write here, so all of it is untrusted until she has
//! confirmed it in her terminal.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use git_quorum_core::id::{Digest, EntryId};
use git_quorum_team::{Code, Error, Result};
use serde::{Deserialize, Serialize};

use super::draft::Edit;
use super::whole_drafts::WholeDraft;

/// How many unsigned items, and how many marks of files, are kept.
const ITEMS: usize = 5000;
const MARKS: usize = 2000;

/// How many deleted or signed items are remembered, so that a late edit does not bring them back.
const DELETIONS: usize = 2000;

#[derive(Default, Serialize, Deserialize)]
struct Stored {
    /// The last edit of each item, by its id.
    #[serde(default)]
    edits: BTreeMap<String, Edit>,
    /// What earlier releases have saved. Loading moves it to `edits`.
    #[serde(default, skip_serializing)]
    drafts: BTreeMap<EntryId, WholeDraft>,
    /// The patches of files that she has marked as read, the oldest first.
    read: Vec<Digest>,
}

impl Stored {
    fn apply(&mut self, edit: Edit) {
        if self
            .edits
            .get(&edit.id)
            .is_none_or(|it| it.time < edit.time)
        {
            self.edits.insert(edit.id.clone(), edit);
        }
    }

    fn forget_old_deletions(&mut self) {
        let deletions = self.edits.values().filter(|it| it.content.is_none());
        let mut times = Vec::from_iter(deletions.map(|it| it.time));
        times.sort_unstable();
        if let Some(&limit) = times.iter().rev().nth(DELETIONS) {
            self.edits
                .retain(|_, it| it.content.is_some() || it.time > limit);
        }
    }
}

/// The file. Each call reads it again, because she may run two commands at once.
pub(crate) struct Drafts {
    path: PathBuf,
}

impl Drafts {
    /// Fails if the file is damaged, so that no later draft overwrites what is left of it.
    pub(crate) fn at(path: PathBuf) -> Result<Self> {
        let drafts = Self { path };
        drafts.load()?;
        Ok(drafts)
    }

    /// Returns the last edit of each item, also of deleted ones, in the order of their ids.
    pub(crate) fn edits(&self) -> Result<Vec<Edit>> {
        Ok(self.load()?.edits.into_values().collect())
    }

    pub(crate) fn read_files(&self) -> Result<Vec<Digest>> {
        Ok(self.load()?.read)
    }

    /// Saves those of the edits that are later than the last one of their item.
    pub(crate) fn apply(&self, edits: impl IntoIterator<Item = Edit>) -> Result<()> {
        let _lock = self.lock()?;
        let mut stored = self.load()?;
        edits.into_iter().for_each(|edit| stored.apply(edit));
        if stored
            .edits
            .values()
            .filter(|it| it.content.is_some())
            .count()
            > ITEMS
        {
            let message = format!("There are {ITEMS} unsigned remarks. Sign some of them first.");
            return Err(Error::new(Code::BadInput, message));
        }
        stored.forget_old_deletions();
        self.store(&stored)
    }

    pub(crate) fn mark(&self, file: Digest, is_read: bool) -> Result<()> {
        let _lock = self.lock()?;
        let mut stored = self.load()?;
        stored.read.retain(|it| *it != file);
        if is_read {
            stored.read.push(file);
        }
        stored.read.drain(..stored.read.len().saturating_sub(MARKS));
        self.store(&stored)
    }

    /// Keeps other threads and commands from writing until the result is dropped.
    fn lock(&self) -> Result<File> {
        let path = self.path.with_extension("lock");
        lock(&path).map_err(|error| Error::file(&path, error))
    }

    fn load(&self) -> Result<Stored> {
        let mut stored = self.parse()?;
        for (change, whole) in std::mem::take(&mut stored.drafts) {
            whole
                .into_edits(change)
                .into_iter()
                .for_each(|edit| stored.apply(edit));
        }
        Ok(stored)
    }

    fn parse(&self) -> Result<Stored> {
        match std::fs::read(&self.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Stored::default()),
            Err(error) => Err(Error::file(&self.path, error)),
            Ok(bytes) => serde_json::from_slice(&bytes).map_err(|error| {
                let message = format!(
                    "Your drafts in {} are damaged: {error}.",
                    self.path.display()
                );
                Error::new(Code::BadInput, message).hint("copy what you need, and delete that file")
            }),
        }
    }

    fn store(&self, stored: &Stored) -> Result<()> {
        replace(&self.path, stored).map_err(|error| Error::file(&self.path, error))
    }
}

fn lock(path: &Path) -> io::Result<File> {
    std::fs::create_dir_all(path.parent().unwrap_or(path))?;
    let file = File::create(path)?;
    file.lock()?;
    Ok(file)
}

/// Replaces a file at once, so that a kill leaves the old or the new drafts.
fn replace(path: &Path, stored: &Stored) -> io::Result<()> {
    let directory = path.parent().unwrap_or(path);
    let mut new = tempfile::NamedTempFile::new_in(directory)?;
    new.write_all(&serde_json::to_vec(stored)?)?;
    new.as_file().sync_data()?;
    new.persist(path)?;
    Ok(())
}
