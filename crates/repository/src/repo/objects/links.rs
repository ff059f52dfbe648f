//! Follows the symbolic links of a commit, without a working tree.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;

use git_quorum_core::id::Oid;

use super::{ObjectKind, Objects};
use crate::repo::{ChangedFile, RepoError, TreeFile, fold};

/// How many links one path may pass. Linux allows as many.
const MOST_LINKS: usize = 40;

/// How many names are followed for one path. A longer way counts as leaving the repository.
const MOST_NAMES: usize = 512;

/// The longest target that Linux stores, in bytes. A longer one is not read.
const TARGET_BYTES: u64 = 4095;

/// The links of a commit.
#[derive(Debug, Clone, Default)]
pub struct Links {
    /// The target of each link, by its path.
    targets: BTreeMap<String, String>,
}

/// Where a path leads.
#[derive(Debug, PartialEq, Eq)]
pub enum Destination {
    Inside(Way),
    /// It is above the top directory, or in a `.git`.
    Outside,
    /// No system follows so many links.
    Circle,
}

/// The way of a path that stays in the repository.
#[derive(Debug, PartialEq, Eq)]
pub struct Way {
    /// The links that it passes.
    pub links: Vec<String>,
    /// The path without links. It need not exist.
    pub end: String,
}

impl ChangedFile {
    /// Returns whether the path is a link before or after the change. No other change can alter
    /// where a link leads.
    pub(crate) fn concerns_link(&self) -> bool {
        self.old.into_iter().chain(self.new).any(TreeFile::is_link)
    }
}

impl Links {
    /// Reads the links of a commit. `None` stands for an empty tree.
    pub fn of(objects: &Objects, commit: Option<Oid>) -> Result<Self, RepoError> {
        Self::default().after(objects, &objects.changed_files(None, commit)?)
    }

    /// Returns the links after a change.
    pub fn after(&self, objects: &Objects, files: &[ChangedFile]) -> Result<Self, RepoError> {
        let mut targets = self.targets.clone();
        for file in files.iter().filter(|it| it.concerns_link()) {
            let path = String::from_utf8_lossy(&file.path).into_owned();
            match file.new {
                Some(new) if new.is_link() => targets.insert(path, read_target(objects, new)?),
                _ => targets.remove(&path),
            };
        }
        Ok(Self { targets })
    }

    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.targets.keys().map(String::as_str)
    }

    /// Follows a path. A name that is no link counts as a directory, because a build may create it.
    pub fn follow(&self, path: &str) -> Destination {
        resolve_among(path, |here| self.targets.get(here))
    }

    /// Returns the links that leave the repository, unless they did so before with the same target.
    pub(crate) fn newly_escaping(&self, before: &Self) -> BTreeSet<String> {
        let mut paths = self.escaping();
        for path in before.escaping() {
            if before.targets.get(&path) == self.targets.get(&path) {
                paths.remove(&path);
            }
        }
        paths
    }

    /// Returns the links that leave the repository, also only where names ignore case.
    fn escaping(&self) -> BTreeSet<String> {
        let folded = BTreeMap::from_iter(self.targets.iter().map(|(path, to)| (fold(path), to)));
        let mut paths = BTreeSet::new();
        for path in self.paths() {
            let ignoring_case = resolve_among(path, |here| {
                let exact = self.targets.get(here);
                exact.or_else(|| folded.get(&fold(here)).copied())
            });
            if ignoring_case == Destination::Outside || self.follow(path) == Destination::Outside {
                paths.insert(path.to_owned());
            }
        }
        paths
    }
}

fn read_target(objects: &Objects, link: TreeFile) -> Result<String, RepoError> {
    if objects.size_of(link.oid)? > TARGET_BYTES {
        return Ok("/".to_owned());
    }
    let bytes = objects.expect(link.oid, ObjectKind::Blob)?;
    // A checkout ends the target at a NUL.
    let target = bytes.split(|byte| *byte == 0).next().unwrap_or_default();
    Ok(String::from_utf8_lossy(target).into_owned())
}

fn resolve_among<'a>(path: &str, target_of: impl Fn(&str) -> Option<&'a String>) -> Destination {
    let Ok(destination) = resolve::<Infallible>(path, |here| Ok(target_of(here).cloned()));
    destination
}

/// Follows a path. `target_of` returns `None` for a path that is no link.
fn resolve<E>(
    path: &str,
    target_of: impl Fn(&str) -> Result<Option<String>, E>,
) -> Result<Destination, E> {
    let mut pending = Vec::from_iter(path.rsplit('/').map(str::to_owned));
    let mut names = Vec::new();
    let mut links = Vec::new();
    for _ in 0..MOST_NAMES {
        let Some(name) = pending.pop() else {
            let end = names.join("/");
            return Ok(Destination::Inside(Way { links, end }));
        };
        match name.as_str() {
            "" | "." => continue,
            ".." if names.is_empty() => return Ok(Destination::Outside),
            ".." => {
                names.pop();
                continue;
            }
            _ if fold(&name) == ".git" => return Ok(Destination::Outside),
            _ => names.push(name),
        }
        let here = names.join("/");
        if let Some(target) = target_of(&here)? {
            if target.starts_with('/') {
                return Ok(Destination::Outside);
            }
            if links.len() == MOST_LINKS {
                return Ok(Destination::Circle);
            }
            names.pop();
            pending.extend(target.rsplit('/').map(str::to_owned));
            links.push(here);
        }
    }
    Ok(Destination::Outside)
}

impl Objects {
    /// Follows one path of a commit, as [`Links::follow`] does. Reads only what is on its way.
    pub fn follow(&self, commit: Oid, path: &str) -> Result<Destination, RepoError> {
        resolve(path, |here| {
            match self.entry_at(commit, here.as_bytes())? {
                Some(file) if file.is_link() => read_target(self, file).map(Some),
                _ => Ok(None),
            }
        })
    }

    /// Returns the links that a change makes leave the repository. It need not touch them.
    pub fn escaping_links(
        &self,
        from: Option<Oid>,
        to: Oid,
    ) -> Result<BTreeSet<String>, RepoError> {
        let files = self.changed_files(from, Some(to))?;
        if !files.iter().any(ChangedFile::concerns_link) {
            return Ok(BTreeSet::new());
        }
        let before = Links::of(self, from)?;
        Ok(before.after(self, &files)?.newly_escaping(&before))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses links such as `a>b c>d`.
    fn links(text: &str) -> Links {
        let pairs = text.split_whitespace().filter_map(|it| it.split_once('>'));
        let targets = pairs.map(|(path, target)| (path.to_owned(), target.to_owned()));
        Links {
            targets: targets.collect(),
        }
    }

    #[test]
    fn a_change_is_blamed_for_each_link_that_it_makes_leave() {
        for (before, after, escaping) in [
            ("", "a>b d/a>../b d/e/top>../.. later>build/out", ""),
            ("", "a>a b>c c>b readme>README git>.github", ""),
            ("", "a>/etc", "a"),
            ("", "a>.. d/a>../../x d/b>e/../../..", "a d/a d/b"),
            ("", "back>../project/file", "back"),
            ("", "a>.git b>d/../.GIT/hooks c>sub/.git/config", "a b c"),
            ("", "d/top>.. a>d/top/..", "a"),
            ("", "d/top>.. a>D/TOP/..", "a"),
            // The change leaves `a` alone.
            ("a>d/top/..", "a>d/top/.. d/top>..", "a"),
            ("a>d/../.. d>x/y", "a>d/../..", "a"),
            // The owner has allowed `a`, with this target only.
            ("a>/opt", "a>/opt b>c", ""),
            ("a>/opt", "a>/home", "a"),
            ("a>/opt", "a>/opt b>a/x", "b"),
            ("a>/opt", "", ""),
        ] {
            let found = Vec::from_iter(links(after).newly_escaping(&links(before)));
            assert_eq!(found.join(" "), escaping, "{before} | {after}");
        }
    }

    #[test]
    fn an_endless_way_ends() {
        let long = links(&format!("a>{}", "x/../".repeat(800)));
        assert_eq!(long.follow("a"), Destination::Outside);
        assert_eq!(links("a>b b>a").follow("a"), Destination::Circle);
    }
}
