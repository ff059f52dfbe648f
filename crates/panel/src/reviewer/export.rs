//! Writes the proposed files for a reviewer, so that no agent program obeys or runs any of them.

use std::fs::{self, File};
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use git_quorum_core::charter::wildcard;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::{Objects, Scratch, TreeFile, fold, remove_all};
use git_quorum_repository::signer::new_nonce;
use git_quorum_team::Error;
use git_quorum_team::agent_program::OBEYED;
use git_quorum_team::file::{create_private_directory, directory_of, replace};

use super::fingerprint::fingerprint;
use super::no_result::{NoResult, Reaction, RunResult};

/// The file with the word that proves that a reviewer can read files.
pub(super) const WORD_FILE: &str = "check-word.txt";

/// The directory with the base's versions of the changed files. No proposed file gets this name.
pub(super) const BASE_DIRECTORY: &str = "renamed-base";

/// The directory with the design decisions that did not fit into a prompt. No proposed file gets
/// this name either.
pub(super) const DESIGN_DIRECTORY: &str = "renamed-design";

/// What stands before each name that an agent program could obey.
const PREFIX: &str = "renamed-";

/// The names of files and directories that choose or configure the interpreter of a reviewer, beside
/// those that begin with a dot. `*` stands for any text.
const TOOL_SETTINGS: [&str; 6] = [
    "bunfig.toml",
    "mise",
    "mise.*toml",
    "rust-toolchain",
    "rust-toolchain.toml",
    "uv.toml",
];

/// The most files that are written at once, and the most bytes in all of them.
const MOST: (usize, u64) = (1_000_000, 8 << 30);

/// How long an export is kept. Systems remove old files from temporary directories.
const LIFETIME: Duration = Duration::from_secs(24 * 3600);

/// The files of a commit in a temporary directory. None is executable, and a link becomes a file that
/// holds its target.
#[derive(Debug)]
pub(super) struct Export {
    _root: Scratch,
    pub files: PathBuf,
    /// The word in [`WORD_FILE`].
    pub word: String,
    /// The commit whose files are in [`BASE_DIRECTORY`].
    base: Option<Oid>,
    commit: Option<Oid>,
    created: SystemTime,
    /// The state of the files after they were written. `None` if nobody else can write them.
    fingerprint: Option<u64>,
}

/// Exports that are kept for reviewers which cannot write them. Reviews of one commit share one.
#[derive(Debug, Clone, Default)]
pub(crate) struct Exports {
    all: Arc<Mutex<Vec<Arc<Export>>>>,
    pub(super) is_checked: bool,
}

impl Exports {
    /// Returns exports for reviewers that could write them. One that was changed is never used again.
    pub(crate) fn checked() -> Self {
        Self {
            is_checked: true,
            ..Self::default()
        }
    }

    /// Returns an export of a commit. If one is not in use, only the difference is written.
    /// Fails early when `stop` is set.
    pub(super) fn of(
        &self,
        objects: &Objects,
        (base, commit): (Option<Oid>, Oid),
        scratch: &Path,
        stop: &AtomicBool,
    ) -> RunResult<Arc<Export>> {
        let mut all = self.all.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|it| {
            it.created.elapsed().is_ok_and(|age| age < LIFETIME)
                && it.files.join(WORD_FILE).exists()
                && it.is_untouched()
        });
        if let Some(same) = all
            .iter()
            .find(|it| (it.base, it.commit) == (base, Some(commit)))
        {
            return Ok(same.clone());
        }
        let unused = all.iter().position(|it| Arc::strong_count(it) == 1);
        let old = match unused.and_then(|index| Arc::into_inner(all.remove(index))) {
            Some(old) => old,
            None => Export::empty(scratch).map_err(|error| Error::file(scratch, error))?,
        };
        let mut moved = old.moved_to(objects, (base, commit), stop)?;
        if self.is_checked {
            let state = fingerprint(&moved.files).map_err(|it| Error::file(&moved.files, it))?;
            moved.fingerprint = Some(state);
        }
        let export = Arc::new(moved);
        all.push(export.clone());
        Ok(export)
    }
}

/// Returns the size of a file. A submodule has none.
pub(super) fn size_of(objects: &Objects, file: TreeFile) -> RunResult<u64> {
    if file.is_submodule() {
        return Ok(0);
    }
    Ok(objects.size_of(file.oid)?)
}

impl Export {
    fn empty(scratch: &Path) -> std::io::Result<Self> {
        let root = tempfile::tempdir_in(scratch)?;
        let files = root.path().canonicalize()?.join("files");
        fs::create_dir(&files)?;
        Ok(Self {
            _root: Scratch(root),
            files,
            word: String::new(),
            base: None,
            commit: None,
            created: SystemTime::now(),
            fingerprint: None,
        })
    }

    fn is_untouched(&self) -> bool {
        match self.fingerprint {
            Some(written) => fingerprint(&self.files).is_ok_and(|now| now == written),
            None => true,
        }
    }

    /// Adds a file below [`DESIGN_DIRECTORY`], whole or not at all. Another review may be reading it.
    pub(crate) fn add(&self, path: &str, text: &str) -> Result<(), Error> {
        let path = self.files.join(path);
        create_private_directory(directory_of(&path))?;
        replace(&path, text.as_bytes())
    }

    /// Writes the difference to another commit, and a new word. A failure removes the export.
    fn moved_to(
        mut self,
        objects: &Objects,
        (base, commit): (Option<Oid>, Oid),
        stop: &AtomicBool,
    ) -> RunResult<Self> {
        let (mut written, mut bytes) = (Vec::new(), 0);
        for change in objects.changed_files(self.commit, Some(commit))? {
            if change.old.is_some_and(|old| !old.is_submodule()) {
                let path = self.files.join(inert_path(&change.path));
                fs::remove_file(&path).map_err(|error| Error::file(&path, error))?;
                // This ends at the first directory that has other files, the top one at the latest.
                let _ = path.ancestors().skip(1).try_for_each(fs::remove_dir);
            }
            if let Some(new) = change.new.filter(|new| !new.is_submodule()) {
                bytes += objects.size_of(new.oid)?;
                written.push((self.files.join(inert_path(&change.path)), new.oid));
            }
        }
        let base_directory = self.files.join(BASE_DIRECTORY);
        for directory in [&base_directory, &self.files.join(DESIGN_DIRECTORY)] {
            remove_all(directory).map_err(|error| Error::file(directory, error))?;
        }
        for change in objects.changed_files(base.or(Some(commit)), Some(commit))? {
            if let Some(old) = change.old.filter(|old| !old.is_submodule()) {
                bytes += objects.size_of(old.oid)?;
                written.push((base_directory.join(inert_path(&change.path)), old.oid));
            }
        }
        if written.len() > MOST.0 || bytes > MOST.1 {
            let what = format!("its tree has {} files with {bytes} bytes", written.len());
            return Err(NoResult::too_large(what));
        }
        for (path, blob) in written {
            if stop.load(Ordering::Relaxed) {
                return Err(NoResult::retry("it was ended"));
            }
            let mut file = create(&path)?;
            objects.copy_blob(blob, &mut |piece| file.write_all(piece))?;
        }
        (self.word, self.base, self.commit) = (new_word()?, base, Some(commit));
        let path = self.files.join(WORD_FILE);
        fs::write(&path, format!("check-word: {}\n", self.word))
            .map_err(|error| Error::file(&path, error))?;
        Ok(self)
    }
}

/// Returns a random word, which no author can know.
pub(super) fn new_word() -> Result<String, Error> {
    Ok(new_nonce()?.to_string().chars().take(12).collect())
}

/// Creates a file with its directories.
fn create(path: &Path) -> RunResult<File> {
    let created = File::create_new(path).or_else(|_| {
        fs::create_dir_all(path.parent().unwrap_or(path))?;
        File::create_new(path)
    });
    created.map_err(|error| match error.kind() {
        ErrorKind::InvalidFilename | ErrorKind::AlreadyExists | ErrorKind::NotADirectory => {
            let cause = "the file system cannot hold the name of one of its files";
            NoResult::new(Reaction::LeaveToPerson, cause)
                .with_detail(Error::file(path, error).message)
        }
        _ => Error::file(path, error).into(),
    })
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
            || is_tool_setting(&folded)
        {
            inert.push(format!("{PREFIX}{name}"));
        } else {
            inert.push(&*name);
        }
    }
    inert
}

fn is_tool_setting(folded_name: &str) -> bool {
    let name = folded_name.as_bytes();
    let mut patterns = TOOL_SETTINGS.iter();
    patterns.any(|it| wildcard(it.as_bytes(), name, |byte| *byte == b'*', u8::eq))
}

/// Returns the path in the repository for a path in the export.
pub(super) fn original_path(inert: &str) -> String {
    let names = inert.split('/').skip_while(|name| *name == BASE_DIRECTORY);
    let originals: Vec<_> = names
        .map(|name| name.strip_prefix(PREFIX).unwrap_or(name))
        .collect();
    originals.join("/")
}

#[cfg(test)]
mod tests {
    use git_quorum_repository::repo::testing::Sandbox;

    use super::*;

    static GO_ON: AtomicBool = AtomicBool::new(false);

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

    /// Lists the directories and the files of an export, each file with its content.
    fn listing(directory: &Path, top: &Path) -> Vec<(PathBuf, Vec<u8>)> {
        let mut found = Vec::new();
        for path in fs::read_dir(directory)
            .unwrap()
            .map(|it| it.unwrap().path())
        {
            if path.is_dir() {
                found.extend(listing(&path, top));
            }
            let name = path.strip_prefix(top).unwrap().to_owned();
            found.push((name, fs::read(&path).unwrap_or_default()));
        }
        found.retain(|(name, _)| name != Path::new(WORD_FILE));
        found.sort();
        found
    }

    #[test]
    fn a_kept_export_equals_a_new_one_and_only_its_difference_is_written() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let (objects, kept) = (repo.objects().unwrap(), Exports::default());
        let versions: [&[(&str, &str)]; 5] = [
            &[("a/b/c", "1"), (".env", "1"), ("same", "")],
            &[("a", "file"), (".env", "2"), ("same", "")],
            &[("a/b", "2"), ("check-word.txt", "forged"), ("same", "")],
            &[("same", "")],
            &[("a/b/c", "1"), ("same", "")],
        ];
        let mut earlier: Option<(PathBuf, String)> = None;
        for files in versions {
            let commit = sandbox.commit_text(&repo, &[], files);
            let export = kept
                .of(&objects, (None, commit), sandbox.path(), &GO_ON)
                .unwrap();
            let new = Exports::default()
                .of(&objects, (None, commit), sandbox.path(), &GO_ON)
                .unwrap();
            assert_eq!(
                listing(&export.files, &export.files),
                listing(&new.files, &new.files)
            );
            let same = File::open(export.files.join("same")).unwrap();
            if let Some((files, word)) = earlier {
                assert!(files == export.files && word != export.word);
                assert_eq!(
                    same.metadata().unwrap().modified().unwrap(),
                    SystemTime::UNIX_EPOCH
                );
            }
            same.set_modified(SystemTime::UNIX_EPOCH).unwrap();
            earlier = Some((export.files.clone(), export.word.clone()));
        }
    }

    #[test]
    fn an_export_in_use_is_shared_and_never_changed_and_a_removed_one_is_made_again() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let (objects, kept) = (repo.objects().unwrap(), Exports::default());
        let [one, two] = ["1", "2"].map(|text| sandbox.commit_text(&repo, &[], &[("f", text)]));
        let export = |commit| {
            kept.of(&objects, (None, commit), sandbox.path(), &GO_ON)
                .unwrap()
        };
        let (first, second) = (export(one), export(two));
        assert_eq!(export(one).files, first.files);
        assert_eq!(fs::read(first.files.join("f")).unwrap(), b"1");
        fs::remove_dir_all(&second.files).unwrap();
        assert_eq!(fs::read(export(two).files.join("f")).unwrap(), b"2");
    }

    #[test]
    fn an_export_has_the_old_versions_of_the_changed_files_of_its_own_change() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let (objects, kept) = (repo.objects().unwrap(), Exports::default());
        let [one, two, three] = [["1", "1"], ["2", "1"], ["2", "3"]]
            .map(|[f, g]| sandbox.commit_text(&repo, &[], &[(".f", f), ("renamed-base/g", g)]));
        for (span, old) in [
            ((Some(one), two), "renamed-.f"),
            ((Some(two), three), "renamed-renamed-base/g"),
        ] {
            let export = kept.of(&objects, span, sandbox.path(), &GO_ON).unwrap();
            let base = export.files.join(BASE_DIRECTORY);
            assert_eq!(fs::read(base.join(old)).unwrap(), b"1");
            assert_eq!(fs::read_dir(base).unwrap().count(), 1);
        }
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
            (".tool-versions", "renamed-.tool-versions"),
            (".config/mise.toml", "renamed-.config/renamed-mise.toml"),
            ("Mise.toml", "renamed-Mise.toml"),
            ("mise.ci.local.toml", "renamed-mise.ci.local.toml"),
            ("mise/conf.d/a.toml", "renamed-mise/conf.d/a.toml"),
            ("bunfig.toml", "renamed-bunfig.toml"),
            ("src/mise.rs", "src/mise.rs"),
        ] {
            assert_eq!(inert_path(path.as_bytes()), Path::new(inert));
            assert_eq!(original_path(inert), path);
        }
    }
}
