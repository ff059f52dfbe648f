//! Where the service and its panels keep their files (`docs/panels/service.md`).

use std::path::PathBuf;

use git_quorum_core::charter::{MemberName, PublicKey};
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::list_directory;
use git_quorum_team::background::lock;
use git_quorum_team::{Result, public_key};
use serde::{Deserialize, Serialize};

use super::{SignedSettings, StateFile, for_repair};
use crate::http::{Token, origin};

/// The directory that holds the panels of a user.
const PANELS: &str = "panels";

/// The data directory of a user.
#[derive(Debug, Clone)]
pub struct Home(pub PathBuf);

/// The directory of one panel.
#[derive(Debug, Clone)]
pub struct PanelHome(pub PathBuf);

/// What a panel guards.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Label {
    /// What people call the repository.
    pub name: String,
    /// The full name of the protected branch.
    pub branch: String,
}

/// A panel that has a marker.
pub struct InUse {
    pub ledger: EntryId,
    pub home: PanelHome,
    /// An error if the marker cannot be read. The panel does not run then.
    pub label: Result<Label>,
}

/// Where the service listens. It outlasts the process, because clones and bookmarks hold it.
#[derive(Clone, Serialize, Deserialize)]
pub struct Address {
    pub port: u16,
    /// Opens the dashboard. No clone has it.
    pub token: Token,
    /// The process that last listened there. `None` if the port is only a wish.
    pub process: Option<u32>,
}

impl Home {
    /// The service's own copy of the program. Hooks call it too.
    pub fn program(&self) -> PathBuf {
        self.0.join("bin/git-quorum")
    }

    /// The file that a running service keeps locked.
    pub(crate) fn lock_file(&self) -> PathBuf {
        self.0.join("service.lock")
    }

    /// The file that `start` keeps locked while it starts or replaces the service.
    pub(crate) fn start_lock_file(&self) -> PathBuf {
        self.0.join("start.lock")
    }

    /// The standard error of a service that systemd does not run.
    pub(crate) fn log(&self) -> PathBuf {
        self.0.join("service.log")
    }

    /// Where copies of reviewer scripts and of files for checks are. Jobs may read some, so they
    /// are outside of the panels.
    pub(crate) fn copies(&self) -> PathBuf {
        self.0.join("copies")
    }

    pub(crate) fn address(&self) -> Result<Option<Address>> {
        StateFile::ADDRESS.read(&self.0)
    }

    pub(crate) fn set_address(&self, address: &Address) -> Result<()> {
        StateFile::ADDRESS.write(&self.0, address)
    }

    /// Writes the address of the running service again, if its file is lost or damaged.
    pub(crate) fn keep_address(&self, address: &Address) {
        if let Ok(None) = self.address()
            && let Err(error) = self.set_address(address)
        {
            tracing::debug!(%error, "the address was not written again");
        }
    }

    /// Gives each panel that has a token a new one. Its clones get that from `start`.
    pub(crate) fn replace_tokens(&self) -> Result<()> {
        for ledger in self.ledgers()? {
            let panel = self.panel(ledger);
            if StateFile::TOKEN.path(&panel.0).exists() {
                StateFile::TOKEN.write(&panel.0, &Token::random()?)?;
            }
        }
        Ok(())
    }

    /// Returns whether a process of the service exists.
    pub(crate) fn is_served(&self) -> bool {
        // Whoever cannot read the lock cannot use the service either.
        lock::is_held(&self.lock_file()).unwrap_or(false)
    }

    pub fn panel(&self, ledger: EntryId) -> PanelHome {
        PanelHome(self.0.join(PANELS).join(ledger.to_string()))
    }

    /// Returns the directory in which a panel is built before its ledger has an id.
    pub fn draft(&self, name: &str) -> PanelHome {
        PanelHome(self.0.join("drafts").join(name))
    }

    /// Lists the ledgers that have a directory here, also if their panel is not in use.
    pub fn ledgers(&self) -> Result<Vec<EntryId>> {
        let entries = list_directory(&self.0.join(PANELS))?;
        let names = entries.iter().map(|entry| entry.file_name());
        Ok(Vec::from_iter(
            names.filter_map(|name| name.to_str()?.parse().ok()),
        ))
    }

    /// Lists the panels that are in use, by the id of their ledger.
    pub fn panels(&self) -> Result<Vec<InUse>> {
        let mut panels = Vec::new();
        for ledger in self.ledgers()? {
            let home = self.panel(ledger);
            if let Some(label) = home.label().transpose() {
                panels.push(InUse {
                    ledger,
                    home,
                    label,
                });
            }
        }
        panels.sort_by_key(|panel| panel.ledger);
        Ok(panels)
    }
}

impl InUse {
    /// Returns what people call the repository. Without a label, that is the id of its ledger.
    pub fn name(&self) -> String {
        match &self.label {
            Ok(label) => label.name.clone(),
            Err(_) => self.ledger.short().to_string(),
        }
    }
}

impl PanelHome {
    /// Returns the data directory that holds this panel. `None` if `serve` runs it by its file.
    pub(crate) fn service(&self) -> Option<Home> {
        let parent = self.0.parent()?;
        // A panel that was moved by hand has no signed settings, and may have kept its marker.
        let has_marker = self.is_in_use() && parent.ends_with(PANELS);
        if !has_marker && !SignedSettings::exists(&self.settings()) {
            return None;
        }
        Some(Home(parent.parent()?.to_owned()))
    }

    pub fn settings(&self) -> PathBuf {
        self.0.join("panel.toml")
    }

    /// The bare repository with the gate. The panel of a team's ledger has none.
    pub fn repository(&self) -> PathBuf {
        self.0.join("repo.git")
    }

    pub fn clone_directory(&self) -> PathBuf {
        self.0.join("clone")
    }

    /// The keys of the members for which the service signs.
    pub fn keys(&self) -> PathBuf {
        self.0.join("keys")
    }

    pub fn key(&self, member: &MemberName) -> PathBuf {
        self.keys().join(member.as_str())
    }

    /// Returns whether the panel has this key of a member. A member that has moved elsewhere with a
    /// new key leaves its old file behind, and must not pass for a rival.
    pub(crate) fn has_key(&self, member: &MemberName, key: PublicKey) -> bool {
        let file = self.key(member);
        match public_key(&file) {
            Ok(found) => found == key,
            // A damaged file may have held it.
            Err(_) => file.exists(),
        }
    }

    /// The key that signs the local settings of one of several machines.
    pub(crate) fn operator_key(&self) -> PathBuf {
        self.0.join("operator/key")
    }

    /// The owner's encrypted key, unless she has brought her own.
    pub(crate) fn owner_key(&self) -> PathBuf {
        self.0.join("owner/key")
    }

    /// Returns what opens the repository over HTTP. `None` until it has its gate.
    pub(crate) fn token(&self) -> Result<Option<Token>> {
        StateFile::TOKEN.read(&self.0)
    }

    /// Makes a token, unless the panel has a whole one.
    pub(crate) fn ensure_token(&self) -> Result<()> {
        if for_repair(self.token())?.is_none() {
            StateFile::TOKEN.write(&self.0, &Token::random()?)?;
        }
        Ok(())
    }

    pub(crate) fn is_in_use(&self) -> bool {
        StateFile::MARKER.path(&self.0).exists()
    }

    /// Returns whether no trial has passed yet. Such a panel guards nothing, and pushes nothing.
    pub(crate) fn is_untried(&self) -> bool {
        StateFile::UNTRIED.path(&self.0).exists()
    }

    /// Returns what the panel guards. `None` if it is not in use.
    pub(crate) fn label(&self) -> Result<Option<Label>> {
        StateFile::MARKER.read(&self.0)
    }

    pub(crate) fn put_in_use(&self, label: &Label) -> Result<()> {
        StateFile::MARKER.write(&self.0, label)
    }

    pub(crate) fn retire(&self) -> Result<()> {
        StateFile::MARKER.remove(&self.0)
    }
}

impl Address {
    pub fn repository(&self, ledger: EntryId) -> String {
        format!("{}/git/{ledger}", origin(self.port))
    }

    pub(crate) fn dashboard(&self) -> String {
        self.token.url(self.port)
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_repository::signer::keygen;

    use super::*;

    #[test]
    fn a_key_file_with_the_name_of_a_member_need_not_hold_its_key() {
        let directory = tempfile::tempdir().unwrap();
        let panel = PanelHome(directory.path().to_owned());
        let [old, new] = ["old", "new"].map(|name| {
            keygen(&panel.keys(), name, None).unwrap();
            public_key(&panel.keys().join(name)).unwrap()
        });
        assert!(panel.has_key(&"old".parse().unwrap(), old));
        assert!(!panel.has_key(&"old".parse().unwrap(), new));
        assert!(!panel.has_key(&"missing".parse().unwrap(), old));
    }
}
