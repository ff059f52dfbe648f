//! The commits of submodules that a change names, and where other clones would fetch them.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;

use super::Objects;
use crate::repo::{RepoError, TreeFile};

const GITMODULES: &[u8] = b".gitmodules";

/// The largest `.gitmodules` that is read, in bytes. A larger one names no address.
const GITMODULES_BYTES: u64 = 1 << 20;

/// A submodule in one commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SubmodulePointer {
    pub path: String,
    pub commit: Oid,
    /// Its `url` in `.gitmodules`, which is untrusted. `None` if that file has none.
    pub address: Option<String>,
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
        if let Some(commit) = commit
            && let Some(file) = self.entry_at(commit, GITMODULES)?
            && file.is_regular()
            && self.size_of(file.oid)? <= GITMODULES_BYTES
        {
            let command = self
                .repo()
                .git("config")
                .arg(format!("--blob={}", file.oid));
            let listed = command
                .args(["--no-includes", "--null", "--list"])
                .output()?;
            // A file that Git cannot parse gives no clone an address.
            if listed.status.success() {
                return Ok(parse_addresses(&listed.text()));
            }
        }
        Ok(BTreeMap::new())
    }
}

/// Parses the output of `git config --null --list`.
fn parse_addresses(listed: &str) -> BTreeMap<String, String> {
    let settings = BTreeMap::from_iter(listed.split('\0').filter_map(|it| it.split_once('\n')));
    let mut addresses = BTreeMap::new();
    for (key, path) in &settings {
        if let Some(section) = key.strip_suffix(".path")
            && section.starts_with("submodule.")
            && let Some(address) = settings.get(format!("{section}.url").as_str())
        {
            addresses.insert((*path).to_owned(), (*address).to_owned());
        }
    }
    addresses
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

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
