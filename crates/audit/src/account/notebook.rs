//! The starts and sightings of one clone, whether or not anybody has signed them. Each has a file of
//! its own, so that worktrees need no lock.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::repo::{Repo, Sharing};
use serde::{Deserialize, Serialize};

use super::notices::Seen;

/// Something that this clone has seen.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Noted {
    pub seen: Seen,
    /// Who signs it. `None` stands for each member that works in this clone.
    pub signer: Option<MemberName>,
    /// In seconds since 1970.
    pub time: u64,
    /// The charter that was in force. Earlier releases did not note it.
    pub charter: Option<EntryId>,
}

pub struct Notebook(PathBuf);

impl Notebook {
    pub fn of(repo: &Repo, ledger: EntryId) -> Self {
        Self(repo.quorum_dir().join(format!("seen/{ledger}")))
    }

    pub fn directory(&self) -> &Path {
        &self.0
    }

    pub fn read(&self) -> io::Result<Vec<Noted>> {
        let files = match fs::read_dir(&self.0) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            files => files?,
        };
        let mut all: Vec<Noted> = Vec::new();
        for file in files {
            let path = file?.path();
            if path.extension().is_some_and(|it| it == "json") {
                // A file that a crash has cut off counts as not written.
                all.extend(serde_json::from_slice::<Noted>(&fs::read(path)?));
            }
        }
        all.sort_by(|a, b| (a.seen.topic(), &a.signer).cmp(&(b.seen.topic(), &b.signer)));
        Ok(all)
    }

    pub fn write(&self, sharing: Sharing, noted: &Noted) -> io::Result<()> {
        let name = Digest::of(&serde_json::to_vec(&(noted.seen.topic(), &noted.signer))?);
        let path = self.0.join(format!("{name}.json"));
        sharing.write(&path, &serde_json::to_vec(noted)?)
    }
}
