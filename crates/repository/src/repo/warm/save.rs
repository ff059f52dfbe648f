//! Makes the ignored files and the cache that a job has left the warm state, or the part of them
//! that `kept` lists.
//!
//! A state that was saved with everything is dropped before the first job that follows the list.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::ffi::OsStringExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use super::contents::{
    CACHE, Content, Contents, Entry, FILES, Key, SAVED, Stamp, key_below, modified, path_in_commit,
    split,
};
use super::kept::{compiled_downloads, prune_cache};
use super::repository::NewRepository;
use super::restore::now;
use super::sweep::{entries, stamps_show_writes};
use super::{Keeping, WarmDirectory};
use crate::repo::objects::export::files::path_below;
use crate::repo::process::ignored::ignored;
use crate::repo::process::removal::{remove, unlock};
use crate::repo::{Repo, RepoError};

/// The largest `.gitignore` that is read, in bytes.
const RULES_BYTES: u64 = 1 << 20;

/// What is in a job's directory.
type Found = BTreeMap<Key, Metadata>;

impl WarmDirectory {
    /// Makes what the last job has left the warm state. Its code must be trusted.
    pub fn save(&mut self, repo: &Repo) -> Result<(), RepoError> {
        let (top, staging) = (self.top(), self.new_staging()?);
        let mut found = match self.keeping {
            Keeping::Dependencies => self.scan_dependencies()?,
            Keeping::Everything => self.scan().map_err(RepoError::io(&top))?,
        };
        let ignored = self.ignored(repo, &found, staging.0.path())?;
        let mut lasting = BTreeSet::new();
        for key in found.keys() {
            if key.starts_with(CACHE)
                || self.present.entries.contains_key(key)
                || ignored.contains(key)
            {
                let mut path = key.as_slice();
                while !path.is_empty() && lasting.insert(path.to_vec()) {
                    path = split(path).0;
                }
            }
        }
        found.retain(|key, _| lasting.contains(key));
        self.replace_warm(&found)
            .map_err(RepoError::io(&self.store))
    }

    /// Lists the files and the cache, without the repositories that each job gets anew.
    fn scan(&self) -> io::Result<Found> {
        let (top, mut found) = (self.top(), Found::new());
        let mut pending = vec![Key::new()];
        while let Some(directory) = pending.pop() {
            unlock(&path_below(&top, &directory))?;
            for (key, metadata) in entries(&top, &directory)? {
                let is_left_out = if directory.is_empty() {
                    key != FILES && key != CACHE
                } else {
                    split(&key).1 == b".git" && self.repositories.contains(&directory)
                };
                if is_left_out {
                    continue;
                }
                if metadata.is_dir() {
                    pending.push(key.clone());
                }
                found.insert(key, metadata);
            }
        }
        Ok(found)
    }

    /// Lists the tracked files, the dependencies, and the directories that lead to the latter.
    fn scan_dependencies(&self) -> Result<Found, RepoError> {
        let top = self.top();
        let failed = RepoError::io(&top);
        prune_cache(&self.cache(), &path_below(&top, FILES))?;
        let mut found = self.scan().map_err(failed)?;
        let mut compiled = BTreeSet::<PathBuf>::new();
        for key in found.keys() {
            let path = path_below(&top, key);
            compiled.extend(compiled_downloads(&path, &self.cache()).map_err(failed)?);
        }
        found.retain(|key, _| {
            let path = path_below(&top, key);
            let next = compiled.range(path.clone()..).next();
            key.starts_with(CACHE)
                || self.present.entries.get(key).is_some_and(Entry::is_tracked)
                || path.ancestors().any(|it| compiled.contains(it))
                || next.is_some_and(|it| it.starts_with(&path))
        });
        Ok(found)
    }

    /// Returns the new paths that Git ignores. It reads copies of the `.gitignore` files.
    fn ignored(
        &self,
        repo: &Repo,
        found: &Found,
        staging: &Path,
    ) -> Result<BTreeSet<Key>, RepoError> {
        let (top, rules) = (self.top(), path_below(staging, FILES));
        let repository = NewRepository::create(repo, rules.join(".git"))?;
        let mut new = Vec::new();
        for (key, metadata) in found {
            let Some(path) = path_in_commit(key) else {
                continue;
            };
            let (directory, name) = split(key);
            if name == b".gitignore" && metadata.is_file() && metadata.len() <= RULES_BYTES {
                fs::create_dir_all(path_below(staging, directory))
                    .and_then(|()| fs::copy(path_below(&top, key), path_below(staging, key)))
                    .map_err(RepoError::io(&rules))?;
            }
            if !self.present.entries.contains_key(key) {
                // Without `./`, Git would read a name that begins with a colon as a pattern.
                let end: &[u8] = if metadata.is_dir() { b"/" } else { b"" };
                new.push([b"./", path, end].concat());
            }
        }
        let command = repository.git("check-ignore").env("GIT_WORK_TREE", &rules);
        let lines = ignored(command, new)?;
        let paths = lines.iter().filter_map(|line| line.strip_prefix(b"./"));
        Ok(paths
            .map(|path| key_below(FILES, path.strip_suffix(b"/").unwrap_or(path)))
            .collect())
    }

    /// Copies the files that the store lacks, and then replaces the list of its contents.
    fn replace_warm(&mut self, found: &Found) -> io::Result<()> {
        let (top, saved) = (self.top(), self.store.join(SAVED));
        if self.warm.entries.is_empty() {
            // These are the files of a list that was damaged.
            remove(&saved)?;
        }
        fs::create_dir_all(&saved)?;
        let trusts_stamps = stamps_show_writes(&top)?;
        let mut warm = Contents {
            entries: self.present.entries.clone(),
            attributes: self.present.attributes,
            numbers: self.warm.numbers,
        };
        warm.entries.retain(|key, entry| {
            if entry.stamp != found.get(key).map(Stamp::of) {
                entry.stamp = None;
            }
            entry.is_tracked() || (entry.stamp.is_some() && trusts_stamps)
        });
        let (mut numbers, latest) = (BTreeMap::new(), now());
        for (key, metadata) in found {
            if warm.entries.contains_key(key) {
                continue;
            }
            let (path, mode) = (path_below(&top, key), metadata.mode() & 0o777);
            let content = if metadata.is_dir() {
                Content::Directory { mode: mode | 0o700 }
            } else if metadata.is_symlink() {
                let target = fs::read_link(path)?.into_os_string().into_vec();
                Content::Link { target }
            } else if metadata.is_file() && mode & 0o400 != 0 {
                // Hard links of one file are saved once.
                let number = *numbers.entry(metadata.ino()).or_insert(warm.numbers);
                if number == warm.numbers {
                    warm.numbers += 1;
                    let copy = saved.join(number.to_string());
                    remove(&copy)?;
                    fs::copy(path, copy)?;
                }
                let size = metadata.len();
                Content::Saved { mode, number, size }
            } else {
                continue;
            };
            let entry = Entry {
                content,
                modified: modified(metadata).min(latest),
                stamp: Some(Stamp::of(metadata)),
            };
            warm.entries.insert(key.clone(), entry);
        }
        warm.write(&self.store)?;
        let old = std::mem::replace(&mut self.warm, warm);
        self.present = self.warm.clone();
        let needed = self.warm.saved();
        for number in old.saved().keys().filter(|it| !needed.contains_key(it)) {
            remove(&saved.join(number.to_string()))?;
        }
        Ok(())
    }
}
