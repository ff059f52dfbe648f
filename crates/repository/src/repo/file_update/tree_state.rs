//! Reads what the index and the disk have at the paths of an update.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::io::ErrorKind;
use std::os::unix::ffi::{OsStrExt as _, OsStringExt as _};
use std::path::{Path, PathBuf};

use git_quorum_core::id::Oid;

use crate::repo::process::git::{parse_oid, unreadable};
use crate::repo::{ObjectKind, Repo, RepoError, TreeFile};

/// An entry of the index.
pub(super) struct Staged {
    pub file: TreeFile,
    /// Whether `git status` is told not to look at the file.
    pub is_unwatched: bool,
    /// Whether a sparse checkout may leave the file out.
    pub is_skipped: bool,
}

/// The entries of the index, by their paths.
pub(super) struct Index(BTreeMap<Vec<u8>, Staged>);

impl Index {
    pub(super) fn get(&self, path: &[u8]) -> Option<&Staged> {
        self.0.get(path)
    }

    /// Returns whether the index has this file at a path. `None` stands for no file.
    pub(super) fn has(&self, path: &[u8], file: Option<TreeFile>) -> bool {
        self.get(path).map(|staged| staged.file) == file
    }
}

/// What the disk has at a path.
#[derive(PartialEq, Eq)]
pub(super) enum OnDisk {
    Nothing,
    Directory,
    /// Also a symbolic link.
    File,
    /// The path leads through this one, which is no directory.
    Behind(Vec<u8>),
}

pub(super) fn as_path(bytes: &[u8]) -> &Path {
    Path::new(OsStr::from_bytes(bytes))
}

impl Repo {
    pub(super) fn read_index(&self) -> Result<Index, RepoError> {
        let listed = self.git("ls-files").args(["--stage", "-v", "-z"]).run()?;
        let mut entries = BTreeMap::new();
        for record in listed.stdout.split(|byte| *byte == 0) {
            // A record is "TAG MODE ID STAGE", a tab, and the path.
            let mut halves = record.splitn(2, |byte| *byte == b'\t');
            let (Some(fields), Some(path)) = (halves.next(), halves.next()) else {
                continue;
            };
            let fields = String::from_utf8_lossy(fields);
            let [tag, mode, id, _] = Vec::from_iter(fields.split(' '))[..] else {
                return Err(unreadable("ls-files", record).into());
            };
            let file = TreeFile {
                mode: u32::from_str_radix(mode, 8).map_err(|_| unreadable("ls-files", record))?,
                oid: parse_oid("ls-files", id.as_bytes())?,
            };
            let staged = Staged {
                file,
                is_unwatched: tag != "H",
                is_skipped: tag.eq_ignore_ascii_case("S"),
            };
            entries.insert(path.to_vec(), staged);
        }
        Ok(Index(entries))
    }

    /// Follows no symbolic link, so that nothing outside of the working tree is taken for its file.
    pub(super) fn on_disk(&self, path: &[u8]) -> Result<OnDisk, RepoError> {
        let mut walked = PathBuf::new();
        for part in as_path(path) {
            walked.push(part);
            let file = self.work_dir.join(&walked);
            match file.symlink_metadata() {
                Ok(metadata) if metadata.is_dir() => {}
                Ok(_) if walked == as_path(path) => return Ok(OnDisk::File),
                Ok(_) => return Ok(OnDisk::Behind(walked.into_os_string().into_vec())),
                Err(error) if error.kind() == ErrorKind::NotFound => return Ok(OnDisk::Nothing),
                Err(error) => return Err(RepoError::io(&file)(error)),
            }
        }
        Ok(OnDisk::Directory)
    }

    /// Returns the bytes of a file, or the target of a link.
    pub(super) fn content_on_disk(&self, path: &[u8]) -> Result<Vec<u8>, RepoError> {
        let file = self.work_dir.join(as_path(path));
        let content = if file.is_symlink() {
            fs::read_link(&file).map(|target| target.into_os_string().into_vec())
        } else {
            fs::read(&file)
        };
        content.map_err(RepoError::io(&file))
    }

    /// Returns whether `test` accepts what Git writes for a file. That is the blob, or its form after
    /// filters such as Git LFS and the conversion of line ends.
    pub(super) fn checks_out_as(
        &self,
        path: &[u8],
        file: TreeFile,
        test: impl Fn(&[u8]) -> bool,
    ) -> Result<bool, RepoError> {
        if file.is_submodule() {
            return Ok(false);
        }
        if test(&self.objects()?.expect(file.oid, ObjectKind::Blob)?) {
            return Ok(true);
        }
        Ok(self
            .filtered(path, file.oid)?
            .is_some_and(|form| test(&form)))
    }

    /// Returns `None` if a filter fails. Git cannot have written the file then.
    fn filtered(&self, path: &[u8], blob: Oid) -> Result<Option<Vec<u8>>, RepoError> {
        let output = self
            .git("cat-file")
            .args(["--filters", "--path"])
            .arg(as_path(path))
            .arg(blob.to_string())
            .output()?;
        Ok(output.status.success().then_some(output.stdout))
    }
}
