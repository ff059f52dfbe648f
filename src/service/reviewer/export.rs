//! Writes the proposed files for a reviewer, so that no agent program obeys or runs any of them.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use super::no_result::{NoResult, Reaction};
use crate::client::Error;
use crate::id::Oid;
use crate::repo::{Objects, TreeFile, fold};

/// The file with the word that proves that a reviewer can read files.
pub(super) const WORD_FILE: &str = "check-word.txt";

/// What stands before each name that an agent program could obey.
const PREFIX: &str = "renamed-";

/// The names of files that agent programs obey, beside those that begin with a dot.
pub(crate) const OBEYED: [&str; 12] = [
    "agent.md",
    "agents.md",
    "agents.override.md",
    "claude.md",
    "claude.local.md",
    "crush.json",
    "crush.md",
    "gemini.md",
    "opencode.json",
    "opencode.jsonc",
    "qwen.md",
    "warp.md",
];

/// The most files of an export, and the most bytes in all of them.
const MOST: (usize, u64) = (1_000_000, 8 << 30);

/// All files of a commit, by path.
pub(super) type Files = BTreeMap<Vec<u8>, TreeFile>;

/// Lists the files of a commit. `None` has no files.
pub(super) fn files_of(objects: &Objects, commit: Option<Oid>) -> Result<Files, NoResult> {
    let files = objects.changed_files(None, commit)?.into_iter();
    Ok(files.filter_map(|it| Some((it.path, it.new?))).collect())
}

/// Returns the size of a file. A submodule has none.
pub(super) fn size_of(objects: &Objects, file: TreeFile) -> Result<u64, NoResult> {
    if file.is_submodule() {
        return Ok(0);
    }
    Ok(objects.size_of(file.oid)?)
}

/// Writes files into an empty directory. None is executable, and a link becomes a file that holds
/// its target.
pub(super) fn export(objects: &Objects, files: &Files, directory: &Path) -> Result<(), NoResult> {
    let mut bytes = 0;
    for file in files.values() {
        bytes += size_of(objects, *file)?;
    }
    if files.len() > MOST.0 || bytes > MOST.1 {
        let what = format!("its tree has {} files with {bytes} bytes", files.len());
        return Err(NoResult::too_large(what));
    }
    for (path, file) in files.iter().filter(|(_, file)| !file.is_submodule()) {
        let target = directory.join(inert_path(path));
        let parent = target.parent().unwrap_or(directory);
        let created = fs::create_dir_all(parent).and_then(|()| File::create_new(&target));
        let mut copy = created.map_err(|error| match error.kind() {
            ErrorKind::InvalidFilename | ErrorKind::AlreadyExists | ErrorKind::NotADirectory => {
                let cause = "the file system cannot hold the name of one of its files";
                NoResult::new(Reaction::LeaveToPerson, cause)
                    .with_detail(Error::file(&target, error).message)
            }
            _ => Error::file(&target, error).into(),
        })?;
        objects.copy_blob(file.oid, &mut |piece| copy.write_all(piece))?;
    }
    Ok(())
}

/// Returns the path of a file in the export.
fn inert_path(path: &[u8]) -> PathBuf {
    let mut inert = PathBuf::new();
    for bytes in path.split(|byte| *byte == b'/') {
        let name = String::from_utf8_lossy(bytes);
        let folded = fold(&name);
        // A name that has the prefix gets a second one, so no two files get the same name.
        if name.starts_with('.')
            || folded.starts_with('.')
            || folded.starts_with(&fold(PREFIX))
            || OBEYED
                .iter()
                .chain([&WORD_FILE])
                .any(|obeyed| fold(obeyed) == folded)
        {
            inert.push(format!("{PREFIX}{name}"));
        } else {
            inert.push(&*name);
        }
    }
    inert
}

/// Returns the path in the repository for a path in the export.
pub(super) fn original_path(inert: &str) -> String {
    let names = inert.split('/');
    let originals: Vec<_> = names
        .map(|name| name.strip_prefix(PREFIX).unwrap_or(name))
        .collect();
    originals.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn a_missing_object_does_not_count_as_an_empty_file() {
        let sandbox = Sandbox::new();
        let (here, there) = (sandbox.bare("here"), sandbox.bare("there"));
        let oid = there.objects().unwrap().write_blob(b"text").unwrap();
        let file = TreeFile {
            mode: 0o100_644,
            oid,
        };
        assert_eq!(size_of(&there.objects().unwrap(), file).unwrap(), 4);
        assert!(size_of(&here.objects().unwrap(), file).is_err());
    }

    #[test]
    fn names_that_agents_obey_are_renamed_at_every_depth_and_in_any_case() {
        for (path, inert) in [
            ("src/main.rs", "src/main.rs"),
            ("a/.CLAUDE/settings.json", "a/renamed-.CLAUDE/settings.json"),
            ("a/b/Agents.MD", "a/b/renamed-Agents.MD"),
            ("\u{200c}.env", "renamed-\u{200c}.env"),
            ("renamed-.env", "renamed-renamed-.env"),
            ("check-word.txt", "renamed-check-word.txt"),
        ] {
            assert_eq!(inert_path(path.as_bytes()), Path::new(inert));
            assert_eq!(original_path(inert), path);
        }
    }
}
