//! The commits of submodules that a change names, and where other clones would fetch them and its
//! files of Git LFS.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;

use super::Objects;
use crate::repo::{RepoError, TreeFile};

const GITMODULES: &[u8] = b".gitmodules";
const LFSCONFIG: &[u8] = b".lfsconfig";

/// The largest of these files that is read, in bytes. A larger one names no address.
const SETTINGS_BYTES: u64 = 1 << 20;

/// The values in a file of settings, by their keys.
type Settings = BTreeMap<String, String>;

/// A submodule in one commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SubmodulePointer {
    pub path: String,
    pub commit: Oid,
    /// Its `url` in `.gitmodules`, which is untrusted. `None` if that file has none.
    pub address: Option<String>,
}

/// What `.gitmodules` says about one path. It is untrusted.
pub(in crate::repo) struct ListedSubmodule {
    pub name: String,
    pub address: String,
}

/// An address that a change gives to a submodule or to Git LFS. It is untrusted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewAddress {
    /// The path of the submodule. `None` for Git LFS.
    pub submodule: Option<String>,
    pub address: String,
}

impl Objects {
    /// Returns the submodules that a change adds, or gives another commit or address.
    pub fn changed_submodules(
        &self,
        from: Option<Oid>,
        to: Oid,
    ) -> Result<Vec<SubmodulePointer>, RepoError> {
        let files = self.changed_files(from, Some(to))?;
        let mut paths = BTreeSet::new();
        for file in &files {
            if file.new.is_some_and(TreeFile::is_submodule) {
                paths.insert(file.path.clone());
            }
        }
        let edits_addresses = files.iter().any(|it| it.path == GITMODULES);
        if paths.is_empty() && !edits_addresses {
            return Ok(Vec::new());
        }
        let addresses = self.submodule_addresses(Some(to))?;
        if edits_addresses {
            let old = self.submodule_addresses(from)?;
            for path in old.keys().chain(addresses.keys()) {
                if old.get(path) != addresses.get(path) {
                    paths.insert(path.clone().into_bytes());
                }
            }
        }
        let mut pointers = Vec::new();
        for path in paths {
            if let Some(entry) = self.entry_at(to, &path)?
                && entry.is_submodule()
            {
                let path = String::from_utf8_lossy(&path).into_owned();
                pointers.push(SubmodulePointer {
                    address: addresses.get(&path).cloned(),
                    commit: entry.oid,
                    path,
                });
            }
        }
        Ok(pointers)
    }

    /// Returns the addresses in the `.gitmodules` of a commit, by the paths of their submodules.
    pub fn submodule_addresses(
        &self,
        commit: Option<Oid>,
    ) -> Result<BTreeMap<String, String>, RepoError> {
        let Some(commit) = commit else {
            return Ok(BTreeMap::new());
        };
        let listed = self.listed_submodules(commit)?.into_iter();
        Ok(listed.map(|(path, it)| (path, it.address)).collect())
    }

    /// Returns the addresses that `to` has in `.gitmodules` or `.lfsconfig`, and `from` has not there.
    pub fn new_addresses(&self, from: Oid, to: Oid) -> Result<Vec<NewAddress>, RepoError> {
        let mut found = Vec::new();
        if self.entry_at(from, GITMODULES)? != self.entry_at(to, GITMODULES)? {
            let old = self.submodule_addresses(Some(from))?;
            for (path, address) in self.submodule_addresses(Some(to))? {
                if old.get(&path) != Some(&address) {
                    let submodule = Some(path);
                    found.push(NewAddress { submodule, address });
                }
            }
        }
        if self.entry_at(from, LFSCONFIG)? != self.entry_at(to, LFSCONFIG)? {
            let old = self.lfs_addresses(from)?;
            for (key, address) in self.lfs_addresses(to)? {
                if old.get(&key) != Some(&address) {
                    let submodule = None;
                    found.push(NewAddress { submodule, address });
                }
            }
        }
        Ok(found)
    }

    /// Returns the submodules with an address in the `.gitmodules` of a commit, by their paths.
    pub(in crate::repo) fn listed_submodules(
        &self,
        commit: Oid,
    ) -> Result<BTreeMap<String, ListedSubmodule>, RepoError> {
        let settings = self.settings_in(commit, GITMODULES)?;
        let mut listed = BTreeMap::new();
        for (key, path) in &settings {
            if let Some(section) = key.strip_suffix(".path")
                && let Some(name) = section.strip_prefix("submodule.")
                && let Some(address) = settings.get(&format!("{section}.url"))
            {
                let submodule = ListedSubmodule {
                    name: name.to_owned(),
                    address: address.clone(),
                };
                listed.insert(path.clone(), submodule);
            }
        }
        Ok(listed)
    }

    /// Returns the paths of the submodules that `git submodule update` skips in a commit.
    pub(in crate::repo) fn skipped_submodules(
        &self,
        commit: Option<Oid>,
    ) -> Result<BTreeSet<String>, RepoError> {
        let mut skipped = BTreeSet::new();
        let Some(commit) = commit else {
            return Ok(skipped);
        };
        let settings = self.settings_in(self.peel(commit)?, GITMODULES)?;
        for (key, path) in &settings {
            if let Some(section) = key.strip_suffix(".path") {
                let key = format!("{section}.update");
                let own = self.repo().config(&key)?;
                if own
                    .as_ref()
                    .or(settings.get(&key))
                    .is_some_and(|it| it == "none")
                {
                    skipped.insert(path.clone());
                }
            }
        }
        Ok(skipped)
    }

    /// Returns the addresses in the `.lfsconfig` of a commit, by their keys.
    pub(in crate::repo) fn lfs_addresses(&self, commit: Oid) -> Result<Settings, RepoError> {
        let mut settings = self.settings_in(commit, LFSCONFIG)?;
        settings.retain(|key, _| {
            key == "lfs.url" || (key.starts_with("remote.") && key.ends_with(".lfsurl"))
        });
        Ok(settings)
    }

    /// Returns the last value of each key in a commit's file of settings.
    fn settings_in(&self, commit: Oid, name: &[u8]) -> Result<Settings, RepoError> {
        let blob = match self.entry_at(commit, name)? {
            Some(file) if file.is_regular() && self.size_of(file.oid)? <= SETTINGS_BYTES => {
                file.oid
            }
            _ => return Ok(Settings::new()),
        };
        let command = self.repo().git("config").arg(format!("--blob={blob}"));
        let listed = command
            .args(["--no-includes", "--null", "--list"])
            .output()?;
        // A file that Git cannot parse gives no clone an address.
        if !listed.status.success() {
            return Ok(BTreeMap::new());
        }
        let text = listed.text();
        let pairs = text.split('\0').filter_map(|it| it.split_once('\n'));
        Ok(pairs
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn only_an_address_that_a_tester_could_use_is_new() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let modules = "[submodule \"a\"]\npath = lib\nurl = ../lib\n";
        let old = [
            (".gitmodules", modules),
            (".lfsconfig", "[lfs]\nurl = old\n"),
        ];
        let from = sandbox.commit_text(&repo, &[], &old);
        let moved = modules.replace("= lib", "= other");
        for (file, text, expected) in [
            (0, moved.as_str(), &["../lib"][..]),
            (1, "[lfs]\nurl = old\nlocksverify = true\n", &[]),
            (1, "[LFS]\nurl = old\nURL = last\n", &["last"]),
            (1, "[remote \"origin\"]\nlfsurl = new\n", &["new"]),
        ] {
            let mut files = old;
            files[file].1 = text;
            let to = sandbox.commit_text(&repo, &[], &files);
            let found = repo.objects().unwrap().new_addresses(from, to).unwrap();
            assert_eq!(Vec::from_iter(found.iter().map(|it| &it.address)), expected);
        }
    }

    #[test]
    fn a_new_commit_and_a_new_or_lost_address_each_change_a_submodule() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let commit = |modules: &str, digit: &str| {
            let pointer = digit.repeat(40);
            let files = [
                (GITMODULES, "100644", modules.as_bytes()),
                (b"lib".as_slice(), "160000", pointer.as_bytes()),
            ];
            sandbox.commit(&repo, &[], &files)
        };
        let usual = "[submodule \"a.b\"]\npath = lib\nurl = ../lib\n";
        let from = commit(usual, "1");
        for (modules, digit, expected) in [
            (format!("# Comment\n{usual}"), "1", None),
            (usual.to_owned(), "2", Some(Some("../lib"))),
            (usual.replace("../", "/"), "1", Some(Some("/lib"))),
            (String::new(), "1", Some(None)),
            (format!("{usual}[broken"), "1", Some(None)),
        ] {
            let to = commit(&modules, digit);
            let found = repo.objects().unwrap().changed_submodules(Some(from), to);
            let found = found.unwrap().pop();
            let address = found.as_ref().map(|it| it.address.as_deref());
            assert_eq!(address, expected, "{modules}");
        }
    }
}
