//! Puts files of Git LFS in place of their pointers.
//!
//! With Git LFS, a commit holds a small pointer, and the file itself is in a store of the clone,
//! or of one of its sources. Downloads nothing.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};

use git_quorum_core::id::{Digest, Oid};
use sha2::{Digest as _, Sha256};

use super::budget::Budget;
use crate::repo::process::git::{self, GitCommand, parse_oid};
use crate::repo::{ObjectKind, Objects, Repo, RepoError, TreeFile};

/// A pointer of Git LFS is shorter than this many bytes.
pub(super) const POINTER_BYTES: usize = 1024;

/// How many bytes are copied at once.
const PIECE_BYTES: usize = 1 << 16;

/// The first lines of a pointer. Git LFS wrote the older ones before its release.
const VERSIONS: [&str; 3] = [
    "version https://git-lfs.github.com/spec/v1",
    "version https://hawser.github.com/spec/v1",
    "version http://git-media.io/v/2",
];

/// A file of a commit that looks like a pointer of Git LFS.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::repo) struct Pointer {
    /// Where the pointer was written.
    pub path: PathBuf,
    /// The SHA-256 of the file itself.
    pub content: Digest,
    /// How many bytes it says that the file has.
    pub size: u64,
}

/// The directories in which Git LFS keeps files: that of a repository, then those of its sources.
pub(super) struct Stores(Vec<PathBuf>);

/// Returns whether a working tree has the file itself at this path, and not its pointer.
pub(in crate::repo) fn is_filled(path: &Path) -> bool {
    match path.metadata() {
        Ok(file) if file.is_file() && file.len() < POINTER_BYTES as u64 => {
            !fs::read(path).is_ok_and(|bytes| Pointer::parse(path, &bytes).is_some())
        }
        Ok(file) => file.is_file(),
        Err(_) => false,
    }
}

impl Objects {
    /// Returns whether a file of a commit is a pointer of Git LFS.
    pub fn is_lfs_pointer(&self, file: TreeFile) -> Result<bool, RepoError> {
        Ok(self.lfs_pointer(file)?.is_some())
    }

    pub(in crate::repo) fn lfs_pointer(
        &self,
        file: TreeFile,
    ) -> Result<Option<Pointer>, RepoError> {
        if !file.is_regular() || self.size_of(file.oid)? >= POINTER_BYTES as u64 {
            return Ok(None);
        }
        let bytes = self.expect(file.oid, ObjectKind::Blob)?;
        Ok(Pointer::parse(Path::new(""), &bytes))
    }
}

impl Pointer {
    /// Parses the whole content of the file at `path`. Returns `None` if it is no pointer.
    pub(crate) fn parse(path: &Path, bytes: &[u8]) -> Option<Self> {
        if bytes.len() >= POINTER_BYTES {
            return None;
        }
        let mut lines = std::str::from_utf8(bytes).ok()?.lines();
        if !VERSIONS.contains(&lines.next()?) {
            return None;
        }
        let content = lines.find_map(|line| line.strip_prefix("oid sha256:"))?;
        let size = lines.find_map(|line| line.strip_prefix("size ")?.trim_end().parse().ok());
        Some(Self {
            path: path.to_owned(),
            content: content.trim_end().parse().ok()?,
            size: size.unwrap_or(0),
        })
    }

    /// Returns the pointer as Git LFS writes it.
    pub(crate) fn text(&self) -> String {
        let [version, ..] = VERSIONS;
        format!(
            "{version}\noid sha256:{}\nsize {}\n",
            self.content, self.size
        )
    }

    /// Returns the path of the file in the first store that has it.
    fn find(&self, stores: &Stores) -> Option<PathBuf> {
        let mut paths = stores.0.iter().map(|store| path_in(store, self.content));
        paths.find(|path| path.is_file())
    }

    fn open(&self, stores: &Stores) -> Option<File> {
        File::open(self.find(stores)?).ok()
    }

    /// Replaces the pointer by its file. Returns `false` if the stores lack the file, or have other
    /// bytes in its place.
    pub(super) fn fill(&self, stores: &Stores, budget: &mut Budget) -> Result<bool, RepoError> {
        let Some(mut stored) = self.open(stores) else {
            return Ok(false);
        };
        let failed = RepoError::io(&self.path);
        budget.take_bytes(stored.metadata().map_err(failed)?.len())?;
        let pointer = fs::read(&self.path).map_err(failed)?;
        let mut file = OpenOptions::new()
            .write(true)
            .truncate(true)
            .open(&self.path)
            .map_err(failed)?;
        if copy(&mut stored, &mut file).map_err(failed)? == self.content {
            return Ok(true);
        }
        fs::write(&self.path, pointer).map_err(failed)?;
        Ok(false)
    }
}

/// Returns where a store keeps the file with this SHA-256.
fn path_in(store: &Path, content: Digest) -> PathBuf {
    let name = content.to_string();
    let (first, rest) = name.split_at(2);
    let (second, _) = rest.split_at(2);
    store.join("objects").join(first).join(second).join(&name)
}

/// Copies a file to a new `target`, whole or not at all, if it has the SHA-256 `content`.
fn keep(mut file: File, content: Digest, target: &Path) -> io::Result<()> {
    if !target.exists()
        && let Some(directory) = target.parent()
    {
        fs::create_dir_all(directory)?;
        let mut draft = tempfile::NamedTempFile::new_in(directory)?;
        if copy(&mut file, draft.as_file_mut())? == content {
            draft.as_file().sync_all()?;
            draft.persist(target)?;
        }
    }
    Ok(())
}

/// Copies a file. Returns the SHA-256 of its bytes.
fn copy(from: &mut File, to: &mut File) -> io::Result<Digest> {
    let mut hash = Sha256::new();
    let mut buffer = vec![0; PIECE_BYTES];
    loop {
        let count = from.read(&mut buffer)?;
        let piece = buffer.get(..count).unwrap_or_default();
        if piece.is_empty() {
            return Ok(Digest::new(hash.finalize().into()));
        }
        hash.update(piece);
        to.write_all(piece)?;
    }
}

impl Repo {
    /// Returns where Git LFS keeps its files for this clone and for its sources.
    pub(super) fn lfs_store(&self) -> Result<Stores, RepoError> {
        let stores = self.and_sources().map(Repo::own_lfs_store);
        Ok(Stores(stores.collect::<Result<_, _>>()?))
    }

    /// Copies into this clone the files that `new` and its history name, and `old` does not. So they
    /// outlast `git lfs prune` in a source. Returns whether the commits name any.
    pub fn keep_lfs_files(&self, old: Option<Oid>, new: Oid) -> Result<bool, RepoError> {
        let stores = self.lfs_store()?;
        let pointers = self.new_pointers(&stores, old, new)?;
        for pointer in &pointers {
            if let Some(stored) = pointer.open(&stores) {
                self.add_lfs_file(pointer.content, stored)?;
            }
        }
        Ok(!pointers.is_empty())
    }

    /// Returns whether `new` and its history name a file that `old` does not.
    pub(in crate::repo) fn names_lfs_files(
        &self,
        old: Option<Oid>,
        new: Oid,
    ) -> Result<bool, RepoError> {
        Ok(!self.new_pointers(&self.lfs_store()?, old, new)?.is_empty())
    }

    /// Finds the files that `new` and its history name, and `old` does not. Returns the paths of
    /// those that this clone or a source has, by their SHA-256.
    pub fn find_lfs_files(
        &self,
        old: Option<Oid>,
        new: Oid,
    ) -> Result<BTreeMap<Digest, PathBuf>, RepoError> {
        let stores = self.lfs_store()?;
        let pointers = self.new_pointers(&stores, old, new)?;
        let found = pointers
            .iter()
            .filter_map(|pointer| Some((pointer.content, pointer.find(&stores)?)));
        Ok(found.collect())
    }

    /// Copies a file into the store of this clone. Does nothing unless its SHA-256 is `content`.
    pub fn add_lfs_file(&self, content: Digest, file: File) -> Result<(), RepoError> {
        let target = path_in(&self.own_lfs_store()?, content);
        keep(file, content, &target).map_err(RepoError::io(&target))
    }

    /// Copies the files of these pointers from another store, as far as it has them.
    pub(in crate::repo) fn add_lfs_files(
        &self,
        pointers: &[Pointer],
        store: &Path,
    ) -> Result<(), RepoError> {
        let stores = Stores(vec![store.to_owned()]);
        for pointer in pointers {
            if let Some(file) = pointer.open(&stores) {
                self.add_lfs_file(pointer.content, file)?;
            }
        }
        Ok(())
    }

    /// Returns those of the pointers whose files are in no store of this clone.
    pub(in crate::repo) fn lacking_lfs_files(
        &self,
        pointers: &[Pointer],
    ) -> Result<Vec<Pointer>, RepoError> {
        let stores = self.lfs_store()?;
        let lacking = pointers.iter().filter(|it| it.find(&stores).is_none());
        Ok(lacking.cloned().collect())
    }

    /// Returns the pointers in `new` and its history that `old` lacks. Does not look for any if no
    /// store exists, which saves most projects the search.
    fn new_pointers(
        &self,
        stores: &Stores,
        old: Option<Oid>,
        new: Oid,
    ) -> Result<Vec<Pointer>, RepoError> {
        if !stores.0.iter().any(|store| store.join("objects").is_dir()) {
            return Ok(Vec::new());
        }
        let listed = self
            .git("rev-list")
            .args(["--objects", "--filter=object:type=blob"])
            .arg(format!("--filter=blob:limit={POINTER_BYTES}"))
            // What a partial clone lacks has come from a remote.
            .arg("--missing=allow-any")
            .arg(new.to_string())
            .args(old.map(|old| format!("^{old}")))
            .arg("--")
            .run()?;
        let objects = self.objects()?;
        let text = listed.text();
        let mut pointers = Vec::new();
        // The line of a commit has no path.
        for (id, path) in text.lines().filter_map(|line| line.split_once(' ')) {
            let blob = objects.read_whole(parse_oid("rev-list", id.as_bytes())?)?;
            pointers.extend(Pointer::parse(Path::new(path), &blob.data));
        }
        Ok(pointers)
    }

    pub(in crate::repo) fn own_lfs_store(&self) -> Result<PathBuf, RepoError> {
        // Git LFS starts a relative path in the git directory, and expands no `~`.
        let setting = self.config("lfs.storage")?.unwrap_or_default();
        let store = if setting.is_empty() { "lfs" } else { &setting };
        Ok(self.git_dir().join(store))
    }

    /// Returns those pointers that belong to Git LFS according to the `.gitattributes` files in
    /// `directory`. The others are ordinary files, for example the test data of a tool.
    pub(super) fn tracked_by_lfs(
        &self,
        directory: &Path,
        pointers: Vec<Pointer>,
    ) -> Result<Vec<Pointer>, RepoError> {
        if pointers.is_empty() {
            return Ok(pointers);
        }
        // An empty repository, so that no attribute of this clone has an effect.
        let empty = self.empty_repository()?;
        let mut input = Vec::new();
        for pointer in &pointers {
            let path = pointer
                .path
                .strip_prefix(directory)
                .unwrap_or(&pointer.path);
            input.extend_from_slice(path.as_os_str().as_encoded_bytes());
            input.push(0);
        }
        let output = GitCommand::new(self.environment(), directory, "check-attr")
            .git_dir(empty.path())
            .env("GIT_WORK_TREE", directory)
            .env("GIT_ATTR_NOSYSTEM", "1")
            .config("core.attributesFile", "")
            .args(["-z", "--stdin", "filter"])
            .input(input)
            .run()?;
        // Git prints three fields for each path, in the order of the paths.
        let fields: Vec<_> = output.stdout.split(|byte| *byte == 0).collect();
        let (rows, _) = fields.as_chunks::<3>();
        if rows.len() != pointers.len() {
            return Err(git::unreadable("check-attr", &output.stdout).into());
        }
        let mut tracked = Vec::new();
        for (pointer, [_path, _attribute, value]) in pointers.into_iter().zip(rows) {
            if *value == b"lfs" {
                tracked.push(pointer);
            }
        }
        Ok(tracked)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_form_of_git_lfs_is_a_pointer() {
        let digest = "ab".repeat(32);
        let parse = |text: &str| Pointer::parse(Path::new("f"), text.as_bytes()).is_some();
        let usual = format!("{}\noid sha256:{digest}\nsize 9\n", VERSIONS[0]);
        assert!(parse(&usual));
        assert!(parse(&usual.replace("git-lfs", "hawser")));
        assert!(!parse(&usual.replace("/v1", "/v7")));
        assert!(!parse(&usual.replace("ab", "x")));
        assert!(!parse(&format!("# a comment\n{usual}")));
        assert!(!parse(&format!("{usual}{}", "x".repeat(POINTER_BYTES))));
        assert!(!parse(""));
    }
}
