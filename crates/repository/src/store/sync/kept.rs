//! Remembers which remote showed which refs.
//!
//! A clone keeps the refs that a remote showed in a directory with the remote's name. The remote's
//! address is stored in this directory too. After `git remote rename`, `remove` or `set-url`, a
//! name can stand for another remote. The address shows that, so the refs of a former remote never
//! pass for those of a present one.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::consensus::leads_to;
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::{LaneRef, LedgerRefs, remote_part};

use crate::repo::{ObjectKind, Objects, RefEdit, RefError, Repo, RepoError, public_address};
use crate::store::read::loaded::{Loaded, note_moves};

/// A remote, as it was when this clone last synced with it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeptRemote {
    /// The name. If the remote was used without a name, this is its address.
    pub name: String,
    /// The address. `None` if it was not recorded.
    pub address: Option<String>,
}

impl KeptRemote {
    /// Describes a remote as it is configured now.
    fn now(repo: &Repo, remote: &str) -> Result<Self, RepoError> {
        let address = public_address(&repo.fetch_address(remote)?);
        let name = if repo.remote_exists(remote)? {
            remote.to_owned()
        } else {
            address.clone()
        };
        Ok(Self {
            name,
            address: Some(address),
        })
    }

    /// Parses the blob that [`LedgerRefs::address`] names. If the blob is missing or malformed,
    /// only the name of the directory is known.
    fn read(objects: &Objects, blob: Option<&Oid>, directory: &str) -> Result<Self, RepoError> {
        let bytes = match blob {
            Some(oid) if objects.contains(*oid)? => objects.expect(*oid, ObjectKind::Blob)?,
            _ => Vec::new(),
        };
        let text = String::from_utf8_lossy(&bytes);
        let (name, address) = match text.trim_end().split_once('\n') {
            Some((name, address)) => (name, Some(address.to_owned())),
            None => (directory, None),
        };
        Ok(Self {
            name: name.to_owned(),
            address,
        })
    }

    fn to_blob(&self) -> String {
        let address = self.address.as_deref().unwrap_or_default();
        format!("{}\n{address}\n", self.name)
    }

    /// Returns whether the remote was used by its address, without a name.
    fn is_nameless(&self) -> bool {
        self.address.as_ref() == Some(&self.name)
    }

    /// Returns whether both remotes have the same address. An unrecorded address matches any other.
    fn has_address_of(&self, other: &KeptRemote) -> bool {
        self.address.is_none() || self.address == other.address
    }
}

/// The remotes whose refs this clone keeps.
#[derive(Debug, Clone, Default)]
pub struct KeptRemotes {
    /// The names of remotes that still have the same address, by their part of a ref name.
    present: BTreeMap<String, String>,
    /// The remotes that are gone or have another address, by their part of a ref name.
    former: BTreeMap<String, KeptRemote>,
}

impl KeptRemotes {
    /// Finds the remotes whose refs are among `tips`, the ledger's refs in this clone. `usual` is
    /// the remote that the clone syncs with. It can be an address without a name.
    pub fn read(
        objects: &Objects,
        refs: &LedgerRefs,
        tips: &BTreeMap<String, Oid>,
        usual: Option<&str>,
    ) -> Result<Self, RepoError> {
        let repo = objects.repo();
        let mut remotes = repo.remotes()?;
        if let Some(usual) = usual {
            remotes.insert(usual.to_owned());
        }
        let configured: BTreeMap<_, _> = remotes
            .into_iter()
            .map(|remote| (remote_part(&remote), remote))
            .collect();
        // A plain `git fetch` also puts lanes into a remote's directory. Only a sync writes an
        // address and checked lanes.
        let mut directories = BTreeSet::new();
        for name in tips.keys() {
            let Some(directory) = refs.remote_of(name) else {
                continue;
            };
            let is_checked_lane = matches!(refs.read(name), Some(LaneRef::Remote(..)));
            if is_checked_lane || *name == refs.address(directory) {
                directories.insert(directory);
            }
        }
        let mut kept = Self::default();
        for directory in directories {
            let blob = tips.get(&refs.address(directory));
            let was = KeptRemote::read(objects, blob, directory)?;
            if let Some(remote) = configured.get(directory)
                && was.has_address_of(&KeptRemote::now(repo, remote)?)
            {
                kept.present.insert(directory.to_owned(), remote.clone());
            } else {
                kept.former.insert(directory.to_owned(), was);
            }
        }
        Ok(kept)
    }

    /// Returns the name of a present remote by its part of a ref name. Returns `None` for a former
    /// remote.
    pub fn present(&self, part: &str) -> Option<&str> {
        self.present.get(part).map(String::as_str)
    }

    /// Returns whether this clone keeps refs of the remote.
    pub fn holds(&self, remote: &str) -> bool {
        self.present.contains_key(&remote_part(remote))
    }

    /// Returns the remotes that were removed or renamed, or have another address now. Leaves out
    /// remotes without a name: their refs count only while the remote is used.
    pub fn former(&self) -> impl Iterator<Item = &KeptRemote> {
        self.former.values().filter(|remote| !remote.is_nameless())
    }
}

/// What happened to the refs of a former remote.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Resettled {
    /// The remote has another name now. Its refs were renamed.
    Renamed {
        /// The former name.
        from: String,
        /// The present name.
        to: String,
    },
    /// The remote is gone or has another address, so its refs were dropped. Its entries stay in the
    /// ledger.
    Forgotten(KeptRemote),
}

/// Drops the refs of former remotes, and records the address of `remote`. Without a remote, it only
/// drops them.
///
/// If one of the former remotes is `remote` under an earlier name, its refs are renamed instead.
/// `tips` are the ledger's refs in this clone. They are updated too.
pub fn resettle(
    repo: &Repo,
    loaded: &mut Loaded,
    remote: Option<&str>,
    tips: &mut BTreeMap<String, Oid>,
) -> Result<Vec<Resettled>, RefError> {
    let refs = loaded.refs.clone();
    let now = remote.map(|it| KeptRemote::now(repo, it)).transpose()?;
    let kept = KeptRemotes::read(loaded.objects(), &refs, tips, remote)?;
    let mut has_no_refs_yet = remote.is_some_and(|remote| !kept.holds(remote));
    let mut moves = Moves::new(loaded, tips);
    let mut resettled = Vec::new();
    for (directory, was) in &kept.former {
        let is_own_directory = remote.is_some_and(|remote| remote_part(remote) == *directory);
        // Another remote whose address changed keeps its refs until it is used: the new address may
        // be a mistake. A remote that never had a name keeps its refs too.
        if !is_own_directory && (is_configured(repo, directory)? || was.is_nameless()) {
            continue;
        }
        let has_this_address = now.as_ref().is_some_and(|now| now.address == was.address);
        let was_renamed = has_no_refs_yet && !is_own_directory && has_this_address;
        if was_renamed && let Some(remote) = remote {
            // The refs of a second directory would overwrite the renamed ones.
            has_no_refs_yet = false;
            moves.rename(directory, remote);
            resettled.push(Resettled::Renamed {
                from: was.name.clone(),
                to: remote.to_owned(),
            });
        } else {
            moves.forgotten.insert(directory.clone());
            resettled.push(Resettled::Forgotten(was.clone()));
        }
    }
    if let (Some(remote), Some(now)) = (remote, &now) {
        let blob = tips.get(&refs.address(remote));
        let recorded = KeptRemote::read(loaded.objects(), blob, &remote_part(remote))?;
        if recorded != *now {
            let blob = loaded.objects().write_blob(now.to_blob().as_bytes())?;
            moves.new.insert(refs.address(remote), blob);
        }
    }
    let edits = moves.edits();
    note_moves(tips, &edits);
    loaded.move_refs(repo, edits)?;
    Ok(resettled)
}

/// Returns whether git has a remote whose refs belong into this directory.
fn is_configured(repo: &Repo, directory: &str) -> Result<bool, RepoError> {
    let names = repo.remotes()?;
    Ok(names.iter().any(|name| remote_part(name) == directory))
}

/// The changes of refs that belong to remotes, before they are made.
struct Moves<'a> {
    loaded: &'a Loaded,
    tips: &'a BTreeMap<String, Oid>,
    /// The directories whose refs are dropped.
    forgotten: BTreeSet<String>,
    /// The new values of refs: of renamed refs, and of an address.
    new: BTreeMap<String, Oid>,
    /// The former names of renamed refs.
    renamed: BTreeSet<String>,
}

impl<'a> Moves<'a> {
    fn new(loaded: &'a Loaded, tips: &'a BTreeMap<String, Oid>) -> Self {
        Self {
            loaded,
            tips,
            forgotten: BTreeSet::new(),
            new: BTreeMap::new(),
            renamed: BTreeSet::new(),
        }
    }

    /// Moves all refs of a directory to the directory of `remote`.
    fn rename(&mut self, directory: &str, remote: &str) {
        let refs = &self.loaded.refs;
        for (name, oid) in self.tips {
            if refs.remote_of(name) != Some(directory) {
                continue;
            }
            if let Some(new_name) = refs.under_remote(name, remote) {
                self.new.insert(new_name, *oid);
                self.renamed.insert(name.clone());
            }
        }
    }

    fn is_forgotten(&self, name: &str) -> bool {
        let directory = self.loaded.refs.remote_of(name);
        directory.is_some_and(|directory| self.forgotten.contains(directory))
    }

    /// Returns new refs for entries that only dropped refs lead to. Entries are never lost.
    fn forks(&self) -> BTreeMap<String, Oid> {
        let (refs, dag) = (&self.loaded.refs, self.loaded.tally.dag());
        let mut kept_ends = Vec::new();
        for (name, oid) in self.tips {
            if refs.owner(name).is_some()
                && !self.is_forgotten(name)
                && let Some(end) = dag.find_oid(*oid)
            {
                kept_ends.push(end);
            }
        }
        let mut forks = BTreeMap::new();
        for (name, oid) in self.tips {
            let Some(LaneRef::Remote(_, member)) = refs.read(name) else {
                continue;
            };
            if !self.is_forgotten(name) {
                continue;
            }
            let Some(entry) = dag.find_oid(*oid) else {
                continue;
            };
            if !leads_to(dag, &kept_ends, entry) {
                forks.insert(refs.fork(&member, dag.entry(entry).id), *oid);
            }
        }
        forks
    }

    /// Returns one edit for each ref that changes.
    fn edits(&self) -> Vec<RefEdit> {
        let mut values: BTreeMap<String, Option<Oid>> = BTreeMap::new();
        for name in self.tips.keys() {
            if self.is_forgotten(name) || self.renamed.contains(name) {
                values.insert(name.clone(), None);
            }
        }
        // A new value takes the place of a dropped one.
        for (name, oid) in self.forks().iter().chain(&self.new) {
            values.insert(name.clone(), Some(*oid));
        }
        let mut edits = Vec::new();
        for (name, new) in values {
            let old = self.tips.get(&name).copied();
            if old != new {
                edits.push(RefEdit::change(name, old, new));
            }
        }
        edits
    }
}
