//! Reads and writes the raw objects of a repository within this process.
//!
//! Ignores replace refs, grafts and shallow boundaries. Knows nothing of refs.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use git_quorum_core::id::{Digest, ObjectFormat, Oid};
use git2::{ErrorCode, ObjectType, Odb, Repository};

use super::commit_cache::CommitCache;
use super::hashed_blobs::HashedBlobs;
use crate::failpoint;
use crate::repo::process::git::parse_oid;
use crate::repo::{Damage, Repo, RepoError};

/// The largest number of bytes of an object that is read into memory as a whole.
pub(crate) const MAX_BYTES: u64 = if cfg!(test) { 1 << 20 } else { 1 << 26 };

/// The four kinds of object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ObjectKind {
    /// The content of a file.
    Blob,
    /// A directory.
    Tree,
    /// A commit.
    Commit,
    /// An annotated tag.
    Tag,
}

/// An object, without the header that Git stores before it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Object {
    /// The kind of the object.
    pub kind: ObjectKind,
    /// The raw bytes of the object.
    pub data: Vec<u8>,
}

/// The object database of a repository. Inside the hook of a push, it includes the pushed objects.
///
/// It also finds objects that other processes write after it was opened.
pub struct Objects {
    repo: Repo,
    pub(super) commits: Mutex<CommitCache>,
    reader: OnceLock<Odb<'static>>,
    writer: OnceLock<Option<Mutex<Repository>>>,
    has_empty_tree: OnceLock<()>,
    damaged_pack: OnceLock<Option<Damage>>,
    pub(super) remembers_digests: bool,
    /// The first result of `state_root`, with its commit.
    pub(super) first_state_root: OnceLock<(Oid, Digest)>,
    pub(super) hashed_blobs: Option<Arc<HashedBlobs>>,
}

impl std::fmt::Debug for Objects {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Objects")
            .field("repo", &self.repo)
            .finish_non_exhaustive()
    }
}

impl Repo {
    /// Opens the object database of the repository.
    pub fn objects(&self) -> Result<Objects, RepoError> {
        Objects::open(self)
    }
}

/// Returns the id of a commit with these raw bytes in a repository of this format. Stores nothing.
pub fn commit_id(raw: &[u8], format: ObjectFormat) -> Result<Oid, RepoError> {
    let hashed = git2::Oid::hash_object_ext(ObjectType::Commit, raw, git2_format(format));
    from_git2(hashed.map_err(|e| database("hash a commit", &e))?)
}

/// Returns the id of a blob with these bytes in a repository of this format. Stores nothing.
pub(crate) fn blob_id(raw: &[u8], format: ObjectFormat) -> Result<Oid, RepoError> {
    let hashed = git2::Oid::hash_object_ext(ObjectType::Blob, raw, git2_format(format));
    from_git2(hashed.map_err(|e| database("hash a blob", &e))?)
}

/// Returns the id of a tree with these bytes in a repository of this format. Stores nothing.
pub(super) fn tree_id(raw: &[u8], format: ObjectFormat) -> Result<Oid, RepoError> {
    let hashed = git2::Oid::hash_object_ext(ObjectType::Tree, raw, git2_format(format));
    from_git2(hashed.map_err(|e| database("hash a tree", &e))?)
}

impl Objects {
    /// Opens the object database of a repository.
    pub fn open(repo: &Repo) -> Result<Objects, RepoError> {
        Ok(Objects {
            repo: repo.clone(),
            commits: Mutex::default(),
            reader: reader(repo)?.into(),
            writer: OnceLock::new(),
            has_empty_tree: OnceLock::new(),
            damaged_pack: OnceLock::new(),
            remembers_digests: false,
            first_state_root: OnceLock::new(),
            hashed_blobs: None,
        })
    }

    /// Returns another handle on this database, which hashes each blob only once. It does not notice
    /// if such a blob is damaged later, so drop it after one run.
    pub fn hashing_once(&self) -> Objects {
        Objects {
            hashed_blobs: Some(Arc::default()),
            ..self.another_handle()
        }
    }

    pub(super) fn another_handle(&self) -> Objects {
        Objects {
            repo: self.repo.clone(),
            commits: Mutex::default(),
            reader: OnceLock::new(),
            writer: OnceLock::new(),
            has_empty_tree: OnceLock::new(),
            damaged_pack: OnceLock::new(),
            remembers_digests: self.remembers_digests,
            first_state_root: self.first_state_root.clone(),
            hashed_blobs: self.hashed_blobs.clone(),
        }
    }

    /// Frees libgit2's copies of objects, and the memory into which it has mapped packs. The next use
    /// opens the database again.
    ///
    /// Packs stay mapped as long as any database of this process has them open.
    pub(crate) fn close(&mut self) {
        self.reader = OnceLock::new();
    }

    /// Returns the repository of this object database.
    pub fn repo(&self) -> &Repo {
        &self.repo
    }

    /// Returns an object. Returns `None` if it is not in the database.
    ///
    /// libgit2 checks the bytes against the id.
    pub fn read(&self, oid: Oid) -> Result<Option<Object>, RepoError> {
        let found = self.look_up("read", oid, |odb, id| {
            let object = odb.read(id)?;
            Ok((object.kind(), object.data().to_vec()))
        })?;
        let Some((kind, data)) = found else {
            return Ok(None);
        };
        let kind = known_kind(oid, kind)?;
        tracing::trace!(?kind, "object read");
        Ok(Some(Object { kind, data }))
    }

    /// Returns the kind of an object and its size in bytes, without loading the object.
    ///
    /// Returns `None` if the object is not in the database.
    pub fn read_header(&self, oid: Oid) -> Result<Option<(ObjectKind, u64)>, RepoError> {
        let found = self.look_up("look at", oid, |odb, id| odb.read_header(id))?;
        let Some((size, kind)) = found else {
            return Ok(None);
        };
        Ok(Some((known_kind(oid, kind)?, size as u64)))
    }

    /// Returns the size of an object in bytes. Fails if it is missing.
    pub fn size_of(&self, oid: Oid) -> Result<u64, RepoError> {
        let (_, size) = self.read_header(oid)?.ok_or(RepoError::Missing(oid))?;
        Ok(size)
    }

    /// Returns whether the object is in the database.
    pub fn contains(&self, oid: Oid) -> Result<bool, RepoError> {
        Ok(self.read_header(oid)?.is_some())
    }

    /// Returns an object that must be in the database and not exceed [`MAX_BYTES`].
    ///
    /// The limit protects the memory of this process: a few compressed bytes of a push can become
    /// a huge object.
    pub(crate) fn read_whole(&self, oid: Oid) -> Result<Object, RepoError> {
        check_limit(oid, self.size_of(oid)?, MAX_BYTES, "bytes")?;
        self.read(oid)?.ok_or(RepoError::Missing(oid))
    }

    /// Returns the raw bytes of an object that must be in the database and have this kind.
    pub fn expect(&self, oid: Oid, kind: ObjectKind) -> Result<Vec<u8>, RepoError> {
        let object = self.read_whole(oid)?;
        if object.kind == kind {
            return Ok(object.data);
        }
        Err(RepoError::Malformed {
            oid,
            why: wrong_kind_reason(kind),
        })
    }

    /// Stores a commit with these raw bytes, and the empty tree. Returns the commit's id.
    pub fn write_commit(&self, raw: &[u8]) -> Result<Oid, RepoError> {
        if self.has_empty_tree.get().is_none() {
            self.write(ObjectKind::Tree, b"")?;
            let _ = self.has_empty_tree.set(());
        }
        self.write(ObjectKind::Commit, raw)
    }

    /// Stores a blob with these bytes. Returns its id.
    pub fn write_blob(&self, raw: &[u8]) -> Result<Oid, RepoError> {
        self.write(ObjectKind::Blob, raw)
    }

    /// Stores an object of this kind. Returns its id.
    pub(super) fn write(&self, kind: ObjectKind, raw: &[u8]) -> Result<Oid, RepoError> {
        failpoint::point("objects.write");
        let Some(writer) = self.writer.get_or_init(|| writer(&self.repo)) else {
            return self.write_through_git(kind, raw);
        };
        let repository = writer.lock().unwrap_or_else(PoisonError::into_inner);
        let directory = self.repo.git_dir().join("objects");
        let written = repository
            .odb()
            .and_then(|odb| odb.write(raw_kind(kind), raw))
            .map_err(|error| database(&format!("write to {}", directory.display()), &error))?;
        let oid = from_git2(written)?;
        self.share(&directory, oid)?;
        Ok(oid)
    }

    /// Gives the file of a new object, and its directory, the permissions that git would give them.
    /// libgit2 uses only the umask, so other users could not add objects to the directory.
    fn share(&self, objects: &Path, oid: Oid) -> Result<(), RepoError> {
        let sharing = self.repo.sharing()?;
        let name = oid.to_string();
        let (start, rest) = name.split_at(2);
        let directory = objects.join(start);
        for path in [directory.join(rest), directory] {
            let Err(source) = sharing.adjust(&path) else {
                continue;
            };
            // The object was in a pack already, or another user has stored it.
            let harmless = [ErrorKind::NotFound, ErrorKind::PermissionDenied];
            if !harmless.contains(&source.kind()) {
                return Err(RepoError::Io { path, source });
            }
        }
        Ok(())
    }

    /// Stores an object in a repository that libgit2 cannot open.
    fn write_through_git(&self, kind: ObjectKind, raw: &[u8]) -> Result<Oid, RepoError> {
        let command = self.repo.git("hash-object").args([
            "-w",
            "--literally",
            "--stdin",
            "-t",
            raw_kind(kind).str(),
        ]);
        let output = command.input(raw.to_vec()).run()?;
        Ok(parse_oid("hash-object", output.stdout.trim_ascii())?)
    }

    /// Looks up an object with `find`. Returns `None` if the object is not in the database.
    /// `action` names the operation in errors.
    ///
    /// libgit2 looks for new packs by itself. It fails if a pack was removed meanwhile, so a
    /// failure is retried with a newly opened database.
    fn look_up<T>(
        &self,
        action: &str,
        oid: Oid,
        find: impl Fn(&Odb<'_>, git2::Oid) -> Result<T, git2::Error>,
    ) -> Result<Option<T>, RepoError> {
        let id = to_git2(oid)?;
        let open = match self.reader.get() {
            Some(open) => open,
            None => {
                let opened = reader(&self.repo)?;
                self.reader.get_or_init(|| opened)
            }
        };
        let first = find(open, id);
        let result = match &first {
            Err(error) if error.code() != ErrorCode::NotFound => find(&reader(&self.repo)?, id),
            _ => first,
        };
        let error = match result {
            Ok(found) => return Ok(Some(found)),
            Err(error) => error,
        };
        let git_dir = self.repo.git_dir();
        let is_missing = error.code() == ErrorCode::NotFound;
        let damage = if is_missing {
            // libgit2 skips a damaged pack without a word.
            self.damaged_pack
                .get_or_init(|| Damage::in_packs(git_dir))
                .clone()
        } else {
            Damage::of_object(git_dir, oid)
        };
        match damage {
            Some(damage) => Err(RepoError::Database {
                action: format!("{action} {oid}"),
                message: format!("{damage}, so restore it from another clone"),
            }),
            None if is_missing => Ok(None),
            None => Err(database(&format!("{action} {oid}"), &error)),
        }
    }
}

/// Refuses a count above the limit, at the object where it was exceeded.
pub(super) fn check_limit<N: Ord + std::fmt::Display>(
    oid: Oid,
    count: N,
    limit: N,
    unit: &str,
) -> Result<(), RepoError> {
    if count <= limit {
        return Ok(());
    }
    Err(RepoError::TooLarge {
        oid,
        what: format!("at most {limit} {unit}"),
    })
}

/// Opens a database to read from.
///
/// The directories are added as alternates, so that libgit2 need not understand the configuration
/// of the repository.
fn reader(repo: &Repo) -> Result<Odb<'static>, RepoError> {
    let format = git2_format(repo.object_format());
    let odb = Odb::new_ext(format).map_err(|e| database("open", &e))?;
    let own = std::iter::once(repo.git_dir().join("objects"));
    let scratch = repo.scratch_objects().map(Path::to_owned);
    for directory in own.chain(repo.quarantine()).chain(scratch) {
        let path = utf8(directory)?;
        odb.add_disk_alternate(&path)
            .map_err(|e| database(&format!("open {path}"), &e))?;
    }
    Ok(odb)
}

/// Opens a database to write to. Returns `None` if libgit2 cannot open the repository, or if new
/// objects go elsewhere.
fn writer(repo: &Repo) -> Option<Mutex<Repository>> {
    if repo.scratch_objects().is_some() {
        return None;
    }
    Repository::open(repo.git_dir()).ok().map(Mutex::new)
}

/// Returns a path as text, because libgit2 takes no other form.
fn utf8(path: PathBuf) -> Result<String, RepoError> {
    path.into_os_string()
        .into_string()
        .map_err(|path| RepoError::Path(path.into()))
}

pub(super) fn database(action: &str, error: &git2::Error) -> RepoError {
    RepoError::Database {
        action: action.to_owned(),
        message: crate::repo::text::clean_text(error.message()),
    }
}

fn to_git2(oid: Oid) -> Result<git2::Oid, RepoError> {
    git2::Oid::from_bytes(oid.bytes()).map_err(|e| database("name an object", &e))
}

fn from_git2(id: git2::Oid) -> Result<Oid, RepoError> {
    Oid::read_bytes(id.as_bytes()).ok_or_else(|| RepoError::Database {
        action: "name an object".to_owned(),
        message: "its id is neither a SHA-1 nor a SHA-256".to_owned(),
    })
}

fn git2_format(format: ObjectFormat) -> git2::ObjectFormat {
    match format {
        ObjectFormat::Sha1 => git2::ObjectFormat::Sha1,
        ObjectFormat::Sha256 => git2::ObjectFormat::Sha256,
    }
}

fn known_kind(oid: Oid, kind: ObjectType) -> Result<ObjectKind, RepoError> {
    match kind {
        ObjectType::Blob => Ok(ObjectKind::Blob),
        ObjectType::Tree => Ok(ObjectKind::Tree),
        ObjectType::Commit => Ok(ObjectKind::Commit),
        ObjectType::Tag => Ok(ObjectKind::Tag),
        ObjectType::Any => Err(RepoError::Malformed {
            oid,
            why: "its kind is unknown",
        }),
    }
}

fn raw_kind(kind: ObjectKind) -> ObjectType {
    match kind {
        ObjectKind::Blob => ObjectType::Blob,
        ObjectKind::Tree => ObjectType::Tree,
        ObjectKind::Commit => ObjectType::Commit,
        ObjectKind::Tag => ObjectType::Tag,
    }
}

fn wrong_kind_reason(kind: ObjectKind) -> &'static str {
    match kind {
        ObjectKind::Blob => "it is not a blob",
        ObjectKind::Tree => "it is not a tree",
        ObjectKind::Commit => "it is not a commit",
        ObjectKind::Tag => "it is not a tag",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    const EMPTY_TREE: Oid = ObjectFormat::Sha1.empty_tree();
    const RAW: &[u8] = b"tree 4b825dc642cb6eb9a060e54bf8d69288fbee4904\n\
        author a <a> 1 +0000\ncommitter a <a> 1 +0000\n\nx\n";

    #[test]
    fn commits_are_stored_as_given_with_the_empty_tree() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let oid = objects.write_commit(RAW).unwrap();
        let stored = objects.read(oid).unwrap().unwrap();
        assert_eq!(
            stored,
            Object {
                kind: ObjectKind::Commit,
                data: RAW.to_vec()
            }
        );
        assert_eq!(
            objects.read_header(oid).unwrap(),
            Some((ObjectKind::Commit, RAW.len() as u64))
        );
        assert_eq!(
            sandbox.git(repo.git_dir(), &["cat-file", "-t", &EMPTY_TREE.to_string()]),
            "tree"
        );
        assert_eq!(
            sandbox.git_bytes(
                repo.git_dir(),
                &["cat-file", "commit", &oid.to_string()],
                b""
            ),
            RAW
        );
        assert_eq!(
            objects.write_through_git(ObjectKind::Commit, RAW).unwrap(),
            oid
        );
        assert!(objects.contains(EMPTY_TREE).unwrap());
    }

    #[test]
    fn an_open_database_finds_objects_that_others_write_and_pack() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let mut commits = Vec::new();
        for round in ["1", "2", "3"] {
            let commit = sandbox.commit_text(&repo, &commits, &[("f", round)]);
            assert!(objects.contains(commit).unwrap());
            sandbox.git(
                repo.git_dir(),
                &["update-ref", "refs/heads/main", &commit.to_string()],
            );
            sandbox.git(repo.git_dir(), &["repack", "-adq"]);
            commits = vec![commit];
            assert!(objects.read(commit).unwrap().is_some());
            assert!(objects.changed_paths(None, Some(commit)).is_ok());
        }
    }

    #[test]
    fn an_absent_object_is_none_and_a_broken_object_is_an_error() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let oid = objects.write_commit(RAW).unwrap();
        assert_eq!(objects.read(Oid::new([7; 20])).unwrap(), None);
        assert_eq!(objects.read_header(Oid::new([7; 20])).unwrap(), None);
        let hex = oid.to_string();
        let file = repo
            .git_dir()
            .join("objects")
            .join(&hex[..2])
            .join(&hex[2..]);
        let other = objects
            .write_commit(&[RAW, b"y"].concat())
            .unwrap()
            .to_string();
        std::fs::remove_file(&file).unwrap();
        std::fs::copy(
            repo.git_dir()
                .join("objects")
                .join(&other[..2])
                .join(&other[2..]),
            &file,
        )
        .unwrap();
        let fresh = repo.objects().unwrap();
        assert!(matches!(fresh.read(oid), Err(RepoError::Database { .. })));
        assert!(matches!(
            objects.expect(EMPTY_TREE, ObjectKind::Blob),
            Err(RepoError::Malformed { .. })
        ));
    }
}
