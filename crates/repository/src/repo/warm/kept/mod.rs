//! Applies `list.toml`, the list of what a job keeps for the next one.
//!
//! We expire Go's test results with a file, because a Makefile can replace `GOFLAGS`.

mod cargo;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::contents::{Stamp, modified};
use super::sweep::is_directory;
use crate::repo::RepoError;
use crate::repo::process::removal::{remove, unlock};
pub(super) use cargo::compiled_downloads;

/// How much of one job reaches the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Keeping {
    /// What the list names. It cannot change a verdict.
    Dependencies,
    /// All ignored files and the whole cache, as in a developer's own tree.
    Everything,
}

/// The comment in `list.toml` describes the fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    #[expect(dead_code, reason = "it is for readers, and no entry may lack it")]
    reason: String,
    paths: Vec<String>,
    #[serde(default)]
    except: Vec<String>,
    #[serde(default)]
    linked: Vec<String>,
    own: Option<Marker>,
    #[serde(default)]
    unless: Vec<Marker>,
    #[serde(default)]
    adds: BTreeMap<String, String>,
}

/// A file that is known by its name and, unless `has` is empty, by one of these texts.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Marker {
    name: String,
    #[serde(default)]
    has: Vec<String>,
}

/// Removes from a job's cache all that the list does not name. `project` has the job's files.
/// Follows no link.
pub fn prune_cache(cache: &Path, project: &Path) -> Result<(), RepoError> {
    prune(cache, project).map_err(RepoError::io(cache))
}

fn prune(cache: &Path, project: &Path) -> io::Result<()> {
    let list: BTreeMap<String, Entry> =
        toml::from_str(include_str!("list.toml")).map_err(io::Error::other)?;
    let mut kept = BTreeSet::new();
    for entry in list.values() {
        let paths = expand(cache, &entry.paths)?;
        if paths.is_empty() || !find(project, &entry.unless)?.is_empty() {
            continue;
        }
        for path in expand(cache, &entry.except)? {
            remove(&path)?;
        }
        for package in expand(cache, &entry.linked)? {
            if was_edited_through_link(&package)? {
                remove(&package)?;
            }
        }
        for path in paths {
            entry.clean(&path)?;
            kept.insert(path);
        }
    }
    remove_others(cache, &kept)
}

impl Entry {
    /// Applies `own` and `adds` to one of the entry's directories.
    fn clean(&self, directory: &Path) -> io::Result<()> {
        for marker in find(directory, self.own.as_slice())? {
            remove(marker.parent().unwrap_or(&marker))?;
        }
        for (name, text) in &self.adds {
            let file = directory.join(name);
            remove(&file)?;
            fs::write(file, text)?;
        }
        Ok(())
    }
}

impl Marker {
    fn matches(&self, file: &Path) -> io::Result<bool> {
        if !has_name(file, &self.name) || !is_file(file) {
            return Ok(false);
        }
        if self.has.is_empty() {
            return Ok(true);
        }
        let bytes = fs::read(file)?;
        let text = String::from_utf8_lossy(&bytes);
        Ok(self.has.iter().any(|part| text.contains(part.as_str())))
    }
}

/// Returns whether a package has a file with a second name that was written after the package had
/// entered the cache. Moving or restoring the directory sets its change time, after all other writes.
fn was_edited_through_link(package: &Path) -> io::Result<bool> {
    let entered = Stamp::of(&package.symlink_metadata()?).changed;
    let mut pending = children(package)?;
    while let Some(path) = pending.pop() {
        let metadata = path.symlink_metadata()?;
        if metadata.is_dir() {
            pending.extend(children(&path)?);
        } else if metadata.nlink() > 1 && modified(&metadata) > entered {
            return Ok(true);
        }
    }
    Ok(false)
}

fn is_file(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|it| it.is_file())
}

/// Returns whether a name matches a pattern, in which one `*` stands for any text.
pub(super) fn matches_name(pattern: &str, name: &str) -> bool {
    match pattern.split_once('*') {
        Some((start, end)) => name.strip_prefix(start).is_some_and(|it| it.ends_with(end)),
        None => name == pattern,
    }
}

fn has_name(path: &Path, pattern: &str) -> bool {
    let name = path.file_name().unwrap_or_default();
    matches_name(pattern, &name.to_string_lossy())
}

/// Lists a directory. A link or a missing directory has no entries.
fn children(directory: &Path) -> io::Result<Vec<PathBuf>> {
    if !is_directory(directory) {
        return Ok(Vec::new());
    }
    unlock(directory)?;
    fs::read_dir(directory)?
        .map(|entry| Ok(entry?.path()))
        .collect()
}

/// Returns the directories below `top` that match one of the patterns.
fn expand(top: &Path, patterns: &[String]) -> io::Result<Vec<PathBuf>> {
    let mut all = Vec::new();
    for pattern in patterns {
        let mut found = vec![top.to_owned()];
        for name in pattern.split('/') {
            let mut below = Vec::new();
            for directory in &found {
                below.extend(children(directory)?);
            }
            below.retain(|path| has_name(path, name) && is_directory(path));
            found = below;
        }
        all.extend(found);
    }
    Ok(all)
}

/// Returns the files below `top` that match one of the markers. Skips installed packages.
fn find(top: &Path, markers: &[Marker]) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    if markers.is_empty() {
        return Ok(found);
    }
    let mut pending = children(top)?;
    while let Some(path) = pending.pop() {
        if !path.ends_with("node_modules") {
            pending.extend(children(&path)?);
        }
        for marker in markers {
            if marker.matches(&path)? {
                found.push(path.clone());
            }
        }
    }
    Ok(found)
}

/// Removes all below a directory that neither is one of `kept` nor leads to one.
fn remove_others(directory: &Path, kept: &BTreeSet<PathBuf>) -> io::Result<()> {
    for path in children(directory)? {
        if kept.contains(&path) {
            continue;
        }
        if kept.iter().any(|it| it.starts_with(&path)) {
            remove_others(&path, kept)?;
        } else {
            remove(&path)?;
        }
    }
    Ok(())
}
