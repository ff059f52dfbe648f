//! Lists refs from Git's own files, because starting `git for-each-ref` takes longer than reading
//! them.
//!
//! Reads only what has one plain meaning, and asks git about everything else. That is refs in
//! tables, symbolic refs, refs of a single worktree, and damaged files. Links of the file system
//! are left to git too, and so are file systems that do not distinguish all names.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use git_quorum_core::id::{ObjectFormat, Oid};

use super::list::{RefValue, matches_prefix, valid_ref_name};
use super::symbolic::is_of_worktree;
use crate::repo::Repo;

/// The largest `packed-refs` to read, in bytes. Git finds a name in a larger file without reading
/// all of it.
const MOST_PACKED: u64 = 1 << 20;

impl Repo {
    /// Returns the branch that `HEAD` names, if that is a plain ref. `None` if git must be asked.
    pub(super) fn head_from_files(&self) -> Option<String> {
        let text = fs::read_to_string(self.worktree_git_dir().join("HEAD")).ok()?;
        let name = text.strip_prefix("ref: ")?.strip_suffix('\n')?;
        if !valid_ref_name(name) {
            return None;
        }
        value_of(&fs::read(self.git_dir().join(name)).ok()?)?;
        Some(name.to_owned())
    }

    /// Lists the refs with these names, and the refs below them. Returns `None` if git must be
    /// asked.
    pub(super) fn list_from_files(&self, prefixes: &[&str]) -> Option<BTreeMap<String, RefValue>> {
        let are_shared = prefixes.iter().all(|prefix| {
            let name = prefix.trim_end_matches('/');
            name != "refs" && !is_of_worktree(name.as_bytes())
        });
        if prefixes.is_empty() || !are_shared || !self.refs_are_files().ok()? {
            return None;
        }
        // Such a file system finds a file by other names than the one that git lists.
        for setting in ["core.ignoreCase", "core.precomposeUnicode"] {
            if self.is_on(setting).ok()? {
                return None;
            }
        }
        let mut reading = Reading {
            format: self.object_format(),
            found: BTreeMap::new(),
        };
        for prefix in prefixes {
            let name = prefix.trim_end_matches('/');
            let kind = fs::symlink_metadata(self.git_dir().join(name)).map(|meta| meta.file_type());
            match kind {
                // With a slash at its end, the prefix stands for a directory only.
                Ok(kind) if kind.is_file() && name != *prefix => {}
                Ok(kind) => reading.add(self.git_dir(), name, kind)?,
                Err(error) if is_gone(&error) => {}
                Err(_) => return None,
            }
        }
        // Reading `packed-refs` last misses no ref: Git packs a ref before it removes the ref's own
        // file. If a ref is in both places, its own file has the latest value.
        reading.add_packed(&self.git_dir().join("packed-refs"), prefixes)?;
        Some(reading.found)
    }
}

/// What was read so far. Its functions return `None` if git must be asked.
struct Reading {
    format: ObjectFormat,
    found: BTreeMap<String, RefValue>,
}

impl Reading {
    /// Adds the ref with this name, or all refs below this directory.
    fn add(&mut self, git_dir: &Path, name: &str, kind: fs::FileType) -> Option<()> {
        let path = git_dir.join(name);
        if kind.is_file() {
            return match fs::read(&path) {
                Ok(bytes) => self.insert(name, value_of(&bytes)?),
                Err(error) if is_gone(&error) => Some(()),
                Err(_) => None,
            };
        }
        if !kind.is_dir() {
            return None;
        }
        let entries = match fs::read_dir(&path) {
            Ok(entries) => entries,
            Err(error) if is_gone(&error) => return Some(()),
            Err(_) => return None,
        };
        // Writers move lanes before the refs that they back. Those have earlier names, and are read
        // first, as Git reads them.
        let mut entries = entries.collect::<Result<Vec<_>, _>>().ok()?;
        entries.sort_by_cached_key(fs::DirEntry::file_name);
        for entry in entries {
            let file_name = entry.file_name();
            let part = file_name.to_str()?;
            // Locks, and files of other programs.
            if part.starts_with('.') || part.ends_with(".lock") {
                continue;
            }
            self.add(git_dir, &format!("{name}/{part}"), entry.file_type().ok()?)?;
        }
        Some(())
    }

    /// Adds the refs of `packed-refs` that have no file of their own.
    fn add_packed(&mut self, path: &Path, prefixes: &[&str]) -> Option<()> {
        let bytes = match fs::metadata(path) {
            Ok(meta) if meta.len() > MOST_PACKED => return None,
            Ok(_) => fs::read(path).ok()?,
            Err(error) if is_gone(&error) => return Some(()),
            Err(_) => return None,
        };
        if !bytes.is_empty() && !bytes.ends_with(b"\n") {
            return None;
        }
        for line in bytes.split(|byte| *byte == b'\n') {
            // Skips comments, and the lines that give the target of a tag.
            if let [] | [b'#' | b'^', ..] = line {
                continue;
            }
            let space = line.iter().position(|byte| *byte == b' ')?;
            let (value, raw_name) = (line.get(..space)?, line.get(space + 1..)?);
            if prefixes
                .iter()
                .any(|prefix| matches_prefix(raw_name, prefix))
            {
                let name = std::str::from_utf8(raw_name).ok()?;
                if !self.found.contains_key(name) {
                    self.insert(name, value_of(value)?)?;
                }
            }
        }
        Some(())
    }

    fn insert(&mut self, name: &str, oid: Oid) -> Option<()> {
        if !valid_ref_name(name) || oid.format() != self.format || oid.is_zero() {
            return None;
        }
        let symbolic = None;
        self.found
            .insert(name.to_owned(), RefValue { oid, symbolic });
        Some(())
    }
}

/// Reads an id in the form in which Git writes it.
fn value_of(bytes: &[u8]) -> Option<Oid> {
    let text = std::str::from_utf8(bytes).ok()?;
    text.strip_suffix('\n').unwrap_or(text).parse().ok()
}

/// Returns whether there is certainly no file. A directory in the place of a file is none of these
/// cases: another process has just put it there, so git must be asked.
fn is_gone(error: &std::io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    /// A repository with packed refs, refs of their own files, and refs that have both.
    fn mixed(sandbox: &Sandbox) -> Repo {
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]).to_string();
        let two = sandbox.commit_text(&repo, &[], &[("f", "2")]).to_string();
        let git = |args: &[&str]| sandbox.git(repo.git_dir(), args);
        for name in ["a/x", "a/y", "ab", "c"] {
            git(&["update-ref", &format!("refs/heads/{name}"), &one]);
        }
        git(&["tag", "-a", "-m", "t", "v1", &one]);
        git(&["pack-refs", "--all"]);
        git(&["update-ref", "refs/heads/a/y", &two]);
        git(&["update-ref", "refs/heads/a/z", &two]);
        git(&["update-ref", "-d", "refs/heads/c"]);
        repo
    }

    #[test]
    #[cfg_attr(
        not(has_exact_names),
        ignore = "the file system folds or refuses names"
    )]
    fn the_files_say_what_git_says() {
        let sandbox = Sandbox::new();
        let repo = mixed(&sandbox);
        std::fs::write(repo.git_dir().join("refs/heads/a/x.lock"), "").unwrap();
        for prefixes in [
            &["refs/heads"][..],
            &["refs/heads/"],
            &["refs/heads/a", "refs/tags"],
            &["refs/heads/a/", "refs/heads/a/y", "refs/none"],
            &["refs/heads/a/x/below"],
            &["refs/heads/c"],
            &["refs/heads/ab/", "refs/heads/a/z/"],
        ] {
            let read = repo.list_from_files(prefixes);
            let asked = repo.ask_for_values(prefixes).unwrap();
            assert_eq!(read, Some(asked), "{prefixes:?}");
        }
    }

    #[test]
    #[cfg_attr(
        not(has_exact_names),
        ignore = "the file system folds or refuses names"
    )]
    fn git_is_asked_about_everything_unusual() {
        let sandbox = Sandbox::new();
        let repo = mixed(&sandbox);
        let heads = repo.git_dir().join("refs/heads");
        let id = std::fs::read_to_string(heads.join("a/z")).unwrap();
        for text in [
            "",
            "x\n",
            "ref: refs/heads/ab\n",
            &id[1..],
            &id.to_uppercase(),
            &format!("{}\n", "0".repeat(id.len() - 1)),
            &format!("{id}{id}"),
        ] {
            std::fs::write(heads.join("odd"), text).unwrap();
            assert_eq!(repo.list_from_files(&["refs/heads"]), None, "{text:?}");
            assert!(repo.list_from_files(&["refs/heads/a"]).is_some());
        }
        std::fs::remove_file(heads.join("odd")).unwrap();
        for own in ["refs", "refs/bisect", "refs/worktree/x"] {
            assert_eq!(repo.list_from_files(&[own]), None, "{own}");
        }
        assert_eq!(repo.list_from_files(&[]), None);
        repo.set_config("core.ignoreCase", "true").unwrap();
        assert_eq!(repo.list_from_files(&["refs/heads"]), None);
        repo.unset_config("core.ignoreCase").unwrap();
        std::os::unix::fs::symlink("ab", heads.join("link")).unwrap();
        assert_eq!(repo.list_from_files(&["refs/heads"]), None);
    }

    /// `git pack-refs` moves refs from their files into one. A reader must never miss one meanwhile.
    #[test]
    #[cfg_attr(
        not(has_exact_names),
        ignore = "the file system folds or refuses names"
    )]
    fn no_ref_is_missed_while_git_packs_refs() {
        let sandbox = Sandbox::new();
        let repo = mixed(&sandbox);
        let expected = repo.list_from_files(&["refs/heads"]).unwrap();
        let own = repo.git_dir().join("refs/heads/a/z");
        let id = std::fs::read(&own).unwrap();
        std::thread::scope(|scope| {
            let packing = scope.spawn(|| {
                for _ in 0..15 {
                    sandbox.git(repo.git_dir(), &["pack-refs", "--all"]);
                    // The same value again, in a file of its own.
                    let new = sandbox.path().join("new");
                    std::fs::write(&new, &id).unwrap();
                    std::fs::create_dir_all(own.parent().unwrap()).unwrap();
                    std::fs::rename(&new, &own).unwrap();
                }
            });
            while !packing.is_finished() {
                let listed = repo.list_from_files(&["refs/heads"]);
                assert_eq!(listed.as_ref(), Some(&expected));
            }
        });
    }
}
