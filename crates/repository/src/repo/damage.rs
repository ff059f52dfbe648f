//! Finds the files of a repository that are cut off or empty, as after a power cut, and says how to
//! repair them. Starts no `git`, which may not even open such a repository.
//!
//! A file that cannot be read counts as whole: Git may just have packed it, and other errors have
//! messages of their own.

use std::cmp::Reverse;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use flate2::read::ZlibDecoder;
use git_quorum_core::id::Oid;
use walkdir::WalkDir;

use super::object_store::ObjectStore;
use crate::quote::{self, shell_path};

/// How long a search reads the loose objects of one store. It begins with the newest, which a
/// crash hits.
const SEARCH_TIME: Duration = Duration::from_millis(500);

/// How many bytes of one loose object a search inflates.
const MOST_INFLATED: u64 = 1 << 24;

/// The lengths of a checksum in bytes, for SHA-1 and SHA-256.
const CHECKSUMS: [usize; 2] = [20, 32];

/// A damaged file.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{} is cut off or damaged", quote::path(.file))]
pub struct Damage {
    pub file: PathBuf,
    /// What repairs the repository.
    pub cure: String,
}

impl Damage {
    /// Returns the first damaged file in a git directory, or among the objects that it borrows.
    pub fn find(git_dir: &Path) -> Option<Self> {
        Self::in_single_files(git_dir)
            .or_else(|| Self::in_refs(git_dir))
            .or_else(|| Self::in_tables(git_dir))
            .or_else(|| Self::in_packs(git_dir))
            .or_else(|| Self::in_loose_objects(git_dir))
    }

    fn in_single_files(git_dir: &Path) -> Option<Self> {
        let head = git_dir.join("HEAD");
        if fs::read(&head).is_ok_and(|it| !it.starts_with(b"ref: refs/") && !is_id(&it)) {
            let has_tables = git_dir.join("reftable").exists();
            let branch = if has_tables { ".invalid" } else { "BRANCH" };
            let cure = format!(
                "write it again: echo 'ref: refs/heads/{branch}' >{}",
                shell_path(&head)
            );
            return Some(Self { file: head, cure });
        }
        let config = git_dir.join("config");
        if config.metadata().is_ok_and(|it| it.len() == 0) {
            return Some(Self::needing_backup(config));
        }
        let packed = git_dir.join("packed-refs");
        if tail(&packed, 1).is_ok_and(|end| !matches!(end.as_slice(), b"" | b"\n")) {
            return Some(Self::needing_backup(packed));
        }
        None
    }

    fn in_refs(git_dir: &Path) -> Option<Self> {
        let mut files = WalkDir::new(git_dir.join("refs")).into_iter().flatten();
        files.find_map(|file| {
            let name = file.path().strip_prefix(git_dir).ok()?.to_str()?;
            Self::of_ref(git_dir, name)
        })
    }

    /// Examines the file of one ref. Files that other programs leave there hold no part of an id.
    pub(super) fn of_ref(git_dir: &Path, name: &str) -> Option<Self> {
        let file = git_dir.join(name);
        let bytes = fs::read(&file).ok()?;
        let is_part = bytes.iter().all(|it| it.is_ascii_hexdigit() || *it == 0);
        let is_ignored =
            name.ends_with(".lock") || name.contains("/.") || name.contains(char::is_control);
        if !is_part || is_id(&bytes) || is_ignored {
            return None;
        }
        let path = shell_path(&file);
        let cure = if name.starts_with("refs/quorum/") || name.starts_with("refs/remotes/") {
            format!("remove it, and the next sync of a member restores the ref: rm {path}")
        } else {
            format!(
                "look up its commit in the reflog or in another clone, then: echo COMMIT >{path}"
            )
        };
        Some(Self { file, cure })
    }

    /// Examines the list of tables, and each table. Its footer begins like its header.
    pub(super) fn in_tables(git_dir: &Path) -> Option<Self> {
        let list = git_dir.join("reftable/tables.list");
        let names = fs::read_to_string(&list).ok()?;
        if !names.ends_with('\n') {
            return Some(Self::needing_backup(list));
        }
        let mut tables = names.lines().map(|name| list.with_file_name(name));
        let cut = tables.find(|table| {
            let lacks_footer = |size| {
                tail(table, size).is_ok_and(|it| it.len() < size || !it.starts_with(b"REFT"))
            };
            lacks_footer(68) && lacks_footer(72)
        });
        cut.map(Self::needing_backup)
    }

    pub(super) fn in_packs(git_dir: &Path) -> Option<Self> {
        ObjectStore::all_of(git_dir)
            .iter()
            .find_map(Self::in_packs_of)
    }

    /// Compares each pack with its index, which repeats the pack's checksum before its own.
    fn in_packs_of(store: &ObjectStore) -> Option<Self> {
        let git_dir = &store.git_dir;
        let files = fs::read_dir(store.directory.join("pack")).ok()?.flatten();
        let index = files.map(|it| it.path()).find(|path| {
            path.extension().is_some_and(|it| it == "idx")
                && matches!(fits_its_pack(path), Ok(false))
        })?;
        let pack = index.with_extension("pack");
        // Git names a pack after its checksum.
        let checksum = hex::encode(tail(&pack, 20).ok()?);
        if checksum.len() < 40 || !pack.to_string_lossy().contains(&checksum) {
            return Some(Self::of_objects(git_dir, pack));
        }
        let cure = format!(
            "make it again: rm -f {} && git --git-dir={} index-pack {}",
            shell_path(&index),
            shell_path(git_dir),
            shell_path(&pack)
        );
        Some(Self { file: index, cure })
    }

    fn in_loose_objects(git_dir: &Path) -> Option<Self> {
        ObjectStore::all_of(git_dir)
            .iter()
            .find_map(Self::in_loose_objects_of)
    }

    fn in_loose_objects_of(store: &ObjectStore) -> Option<Self> {
        let mut files = Vec::from_iter(store.loose_objects());
        // Git writes new objects to other names first.
        files.retain(|it| {
            it.file_name()
                .as_encoded_bytes()
                .iter()
                .all(u8::is_ascii_hexdigit)
        });
        files.sort_by_cached_key(|it| Reverse(it.metadata().and_then(|it| it.modified()).ok()));
        let started = Instant::now();
        let mut in_time = files.iter().take_while(|_| started.elapsed() < SEARCH_TIME);
        in_time.find_map(|file| Self::of_loose(&store.git_dir, file.path(), MOST_INFLATED))
    }

    /// Returns the damage that keeps an object from being read.
    pub(super) fn of_object(git_dir: &Path, oid: Oid) -> Option<Self> {
        let id = oid.to_string();
        let (directory, name) = id.split_at(2);
        ObjectStore::all_of(git_dir).iter().find_map(|store| {
            let file = store.directory.join(directory).join(name);
            Self::of_loose(&store.git_dir, file, u64::MAX).or_else(|| Self::in_packs_of(store))
        })
    }

    fn of_loose(git_dir: &Path, file: PathBuf, most_bytes: u64) -> Option<Self> {
        let mut inflated = ZlibDecoder::new(File::open(&file).ok()?).take(most_bytes);
        match io::copy(&mut inflated, &mut io::sink()) {
            Ok(1..) => None,
            _ => Some(Self::of_objects(git_dir, file)),
        }
    }

    /// A fetch would not help, because Git assumes that it has whatever its refs lead to.
    fn of_objects(git_dir: &Path, file: PathBuf) -> Self {
        let cure = format!(
            "set it aside, and copy the objects of an intact clone or server: mv -f {} {dir}/damaged-{} && \
             git --git-dir=INTACT pack-objects --all --stdout </dev/null | git --git-dir={dir} index-pack --stdin",
            shell_path(&file),
            shell_path(file.file_name().unwrap_or_default().as_ref()),
            dir = shell_path(git_dir),
        );
        Self { file, cure }
    }

    fn needing_backup(file: PathBuf) -> Self {
        let cure = "restore that file from a backup, or clone the repository again".to_owned();
        Self { file, cure }
    }
}

fn is_id(bytes: &[u8]) -> bool {
    String::from_utf8_lossy(bytes).trim().parse::<Oid>().is_ok()
}

fn fits_its_pack(index: &Path) -> io::Result<bool> {
    for size in CHECKSUMS {
        let checksum = tail(&index.with_extension("pack"), size)?;
        if checksum.len() == size && tail(index, 2 * size)?.starts_with(&checksum) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the last bytes of a file, or all of a shorter one.
fn tail(path: &Path, most: usize) -> io::Result<Vec<u8>> {
    let file = File::open(path)?;
    let length = file.metadata()?.len();
    let start = length.saturating_sub(most as u64);
    let mut bytes = vec![0; (length - start) as usize];
    file.read_exact_at(&mut bytes, start)?;
    Ok(bytes)
}
