//! Finds symbolic refs, including those whose target does not exist yet.
//!
//! `git for-each-ref` does not list a symbolic ref without a target. But a push to such a ref
//! creates the target. So this module reads Git's own files. Knows nothing of what the refs are
//! for.

use std::collections::BTreeMap;
use std::fs;
use std::io::{ErrorKind, Read as _};
use std::path::{Path, PathBuf};

use super::tables;
use crate::repo::text::os_string;
use crate::repo::{Repo, RepoError, valid_ref_name};

/// The largest number of bytes to read of a ref's file. Git follows no name of this length.
const MOST_BYTES: u64 = 1 << 16;

/// The target of a symbolic ref. `None` if it is not certain which ref Git would move.
pub type Target = Option<String>;

impl Repo {
    /// Returns the symbolic refs among the given refs, with their targets. Names need not be UTF-8.
    pub fn symbolic_among<'a>(
        &self,
        names: impl IntoIterator<Item = &'a [u8]>,
    ) -> Result<BTreeMap<String, Target>, RepoError> {
        let mut found = BTreeMap::new();
        let mut storage = self.ref_storage()?;
        for raw in names {
            let name = String::from_utf8_lossy(raw).into_owned();
            // Git refuses an invalid name, so it cannot be a symbolic ref.
            if name != "HEAD" && !valid_ref_name(&name) {
                continue;
            }
            let target = match &mut storage {
                Storage::Files(directories) => self.read_loose(raw, directories)?,
                Storage::Tables(symbolic) => symbolic.get(&name).cloned(),
                Storage::Unknown => self.ask_for_target(raw)?,
            };
            if let Some(target) = target {
                found.insert(name, target);
            }
        }
        Ok(found)
    }

    /// Returns the symbolic refs below a directory of refs.
    ///
    /// In a repository with an unknown storage of refs, leaves out symbolic refs whose target does
    /// not exist.
    pub fn symbolic_below(&self, directory: &str) -> Result<BTreeMap<String, Target>, RepoError> {
        match self.ref_storage()? {
            Storage::Files(_) => self.loose_below(directory),
            Storage::Tables(mut symbolic) => {
                let directory = format!("{}/", directory.trim_end_matches('/'));
                symbolic.retain(|name, _| name.starts_with(&directory));
                Ok(symbolic)
            }
            Storage::Unknown => {
                let mut found = BTreeMap::new();
                for (name, value) in self.list_values(&[directory])? {
                    if let Some(target) = value.symbolic {
                        found.insert(name, valid_target(&target));
                    }
                }
                Ok(found)
            }
        }
    }

    /// Returns the symbolic refs below a directory, in a repository that stores refs in files.
    fn loose_below(&self, directory: &str) -> Result<BTreeMap<String, Target>, RepoError> {
        let mut found = BTreeMap::new();
        let mut open = vec![directory.trim_end_matches('/').to_owned()];
        while let Some(directory) = open.pop() {
            let path = self.loose_path(directory.as_bytes());
            for entry in entries(&path)? {
                let name = format!("{directory}/{}", entry.file_name().to_string_lossy());
                let path = entry.path();
                if !path.is_dir() {
                    if let Some(target) = read_file(&path)? {
                        found.insert(name, target);
                    }
                } else if path.is_symlink() {
                    // A linked directory gives one file two names.
                    found.insert(name, None);
                } else {
                    open.push(name);
                }
            }
        }
        Ok(found)
    }

    /// Returns whether refs are files, and not records in tables.
    pub fn refs_are_files(&self) -> Result<bool, RepoError> {
        let storage = self.config("extensions.refStorage")?;
        Ok(storage.is_none_or(|storage| storage == "files"))
    }

    fn ref_storage(&self) -> Result<Storage, RepoError> {
        Ok(match self.config("extensions.refStorage")?.as_deref() {
            None | Some("files") => Storage::Files(Directories::default()),
            Some("reftable") => Storage::Tables(self.read_tables()?),
            Some(_) => Storage::Unknown,
        })
    }

    /// Returns all symbolic refs of a repository that stores refs in tables.
    fn read_tables(&self) -> Result<BTreeMap<String, Target>, RepoError> {
        let mut symbolic = tables::read_symbolic(self.git_dir())?;
        if self.worktree_git_dir() != self.git_dir() {
            symbolic.retain(|name, _| !is_of_worktree(name));
            symbolic.extend(tables::read_symbolic(self.worktree_git_dir())?);
        }
        let mut targets = BTreeMap::new();
        for (name, bytes) in symbolic {
            let target = std::str::from_utf8(&bytes).ok().and_then(valid_target);
            targets.insert(String::from_utf8_lossy(&name).into_owned(), target);
        }
        Ok(targets)
    }

    /// Returns the path of a ref's file.
    fn loose_path(&self, name: &[u8]) -> PathBuf {
        let base = if is_of_worktree(name) {
            self.worktree_git_dir()
        } else {
            self.git_dir()
        };
        base.join(os_string(name))
    }

    /// Reads the file of a ref. Returns `None` if the ref is not symbolic or does not exist.
    fn read_loose(
        &self,
        name: &[u8],
        directories: &mut Directories,
    ) -> Result<Option<Target>, RepoError> {
        let path = self.loose_path(name);
        // The directories below `refs`. The git directory itself may be a link.
        let slashes = name.iter().filter(|byte| **byte == b'/').count();
        let mut parents = path.ancestors().skip(1).take(slashes.saturating_sub(1));
        let is_link = |directory: &Path| {
            let known = directories.entry(directory.to_owned());
            *known.or_insert_with(|| directory.is_symlink())
        };
        if parents.any(is_link) {
            // A linked directory gives one file two names.
            return Ok(Some(None));
        }
        read_file(&path)
    }

    /// Asks git for the target of a ref. Returns `None` if the ref is not symbolic or does not
    /// exist.
    fn ask_for_target(&self, name: &[u8]) -> Result<Option<Target>, RepoError> {
        let printed = self
            .git("symbolic-ref")
            .args(["--quiet", "--no-recurse"])
            .arg(os_string(name))
            .look_up()?;
        Ok(printed.map(|it| valid_target(std::str::from_utf8(it.trim_ascii_end()).ok()?)))
    }
}

/// How a repository stores refs.
enum Storage {
    /// Each symbolic ref has a file. Other refs can be in `packed-refs`.
    Files(Directories),
    /// The refs are in tables. These are the symbolic ones.
    Tables(BTreeMap<String, Target>),
    /// This program does not know the storage, or the refs are in another directory.
    Unknown,
}

/// Returns whether each worktree has its own ref of this name, in its own git directory.
pub(super) fn is_of_worktree(name: &[u8]) -> bool {
    let own: [&[u8]; 4] = [b"HEAD", b"refs/bisect", b"refs/worktree", b"refs/rewritten"];
    own.into_iter()
        .any(|directory| matches!(name.strip_prefix(directory), Some([] | [b'/', ..])))
}

/// A cache of which directories are symbolic links.
type Directories = BTreeMap<PathBuf, bool>;

/// Lists a directory. An absent directory is empty.
fn entries(directory: &Path) -> Result<Vec<fs::DirEntry>, RepoError> {
    match fs::read_dir(directory) {
        Err(error) if is_absent(&error) => Ok(Vec::new()),
        listing => listing
            .and_then(Iterator::collect)
            .map_err(RepoError::io(directory)),
    }
}

/// Returns whether Git treats this error as "no such ref".
fn is_absent(error: &std::io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::NotFound
            | ErrorKind::NotADirectory
            | ErrorKind::IsADirectory
            | ErrorKind::InvalidFilename
    )
}

/// Reads the file of a ref as Git does. Returns `None` if the ref is not symbolic or does not
/// exist.
fn read_file(path: &Path) -> Result<Option<Target>, RepoError> {
    // An old form of symbolic ref is a symbolic link with the target's name. Git never opens it.
    if let Ok(link) = fs::read_link(path)
        && let Some(name) = link.to_str()
        && valid_ref_name(name)
    {
        return Ok(Some(Some(name.to_owned())));
    }
    let mut bytes = Vec::new();
    let opened = fs::File::open(path);
    match opened.and_then(|file| file.take(MOST_BYTES).read_to_end(&mut bytes)) {
        Ok(_) => {}
        Err(error) if is_absent(&error) => return Ok(None),
        Err(error) => return Err(RepoError::io(path)(error)),
    }
    let Some(target) = bytes.trim_ascii_end().strip_prefix(b"ref:") else {
        return Ok(None);
    };
    let target = std::str::from_utf8(target.trim_ascii_start()).ok();
    Ok(Some(target.and_then(valid_target)))
}

/// Returns the target if it is a valid ref name. Git also follows targets such as
/// `refs/heads/../heads/x`. But these are second names of a file, so `None` is returned.
fn valid_target(target: &str) -> Target {
    if target == "HEAD" || valid_ref_name(target) {
        Some(target.to_owned())
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    fn among(repo: &Repo, names: &[&str]) -> BTreeMap<String, Target> {
        repo.symbolic_among(names.iter().map(|name| name.as_bytes()))
            .unwrap()
    }

    #[test]
    fn every_symbolic_ref_that_git_follows_is_found() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        sandbox.git(
            repo.git_dir(),
            &["update-ref", "refs/heads/main", &one.to_string()],
        );
        sandbox.git(
            repo.git_dir(),
            &["symbolic-ref", "refs/heads/a/alias", "refs/heads/main"],
        );
        sandbox.git(
            repo.git_dir(),
            &["symbolic-ref", "refs/heads/dangling", "refs/heads/none"],
        );
        let heads = repo.git_dir().join("refs/heads");
        for (name, text) in [
            ("tight", "ref:refs/heads/main"),
            ("wide", "ref: \t refs/heads/main \n\n"),
            ("dots", "ref: refs/heads/../heads/main\n"),
            ("head", "ref: HEAD\n"),
            ("no-name", "ref: main\n"),
            ("bytes", "ref: refs/heads/\u{7f}\n"),
        ] {
            std::fs::write(heads.join(name), text).unwrap();
        }
        let found = repo.symbolic_below("refs/heads/").unwrap();
        let target = |name: &str| found.get(&format!("refs/heads/{name}")).cloned();
        let main = Some(Some("refs/heads/main".to_owned()));
        assert_eq!(
            (target("a/alias"), target("tight"), target("wide")),
            (main.clone(), main.clone(), main)
        );
        assert_eq!(target("dangling"), Some(Some("refs/heads/none".to_owned())));
        assert_eq!(target("head"), Some(Some("HEAD".to_owned())));
        for odd in ["dots", "no-name", "bytes"] {
            assert_eq!(target(odd), Some(None), "{odd}");
        }
        assert_eq!(target("main"), None);
        let names: Vec<_> = found.keys().map(String::as_str).collect();
        assert_eq!(among(&repo, &names), found);
        assert_eq!(
            among(&repo, &["HEAD"])["HEAD"],
            Some("refs/heads/main".to_owned())
        );
        let others = [
            "refs/heads/main",
            "refs/heads/x",
            "refs/heads/a",
            "refs/heads/main/x",
            "refs/../config",
            "x",
        ];
        assert_eq!(among(&repo, &others), BTreeMap::new());
        assert_eq!(
            among(&repo, &[&format!("refs/heads/{}", "x".repeat(300))]),
            BTreeMap::new()
        );
        assert_eq!(repo.symbolic_below("refs/none/").unwrap(), BTreeMap::new());
    }

    #[test]
    fn symbolic_links_of_the_file_system_count_as_symbolic_refs() {
        use std::os::unix::fs::symlink;
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        sandbox.git(
            repo.git_dir(),
            &["update-ref", "refs/heads/main", &one.to_string()],
        );
        sandbox.git(
            repo.git_dir(),
            &["symbolic-ref", "refs/heads/alias", "refs/heads/main"],
        );
        let refs = repo.git_dir().join("refs");
        symlink("refs/heads/main", refs.join("heads/old")).unwrap();
        symlink("alias", refs.join("heads/twice")).unwrap();
        symlink("main", refs.join("heads/copy")).unwrap();
        symlink("heads", refs.join("same")).unwrap();
        let main = Some("refs/heads/main".to_owned());
        let names = [
            "refs/heads/old",
            "refs/heads/twice",
            "refs/heads/copy",
            "refs/same/main",
            "refs/same/x",
        ];
        let expected: [(&str, Target); 4] = [
            ("refs/heads/old", main.clone()),
            ("refs/heads/twice", main),
            ("refs/same/main", None),
            ("refs/same/x", None),
        ];
        let expected = expected.map(|(name, target)| (name.to_owned(), target));
        assert_eq!(among(&repo, &names), BTreeMap::from(expected));
        assert_eq!(repo.symbolic_below("refs/").unwrap()["refs/same"], None);
    }
}
