//! The folder in which a member tries commits. Ignored files stay there as caches.
//!
//! Commands write to the folder, so nothing in it is trusted. No link in it is followed, and its
//! `.git` is made anew before git reads it.

use std::collections::BTreeSet;
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

use sha2::{Digest as _, Sha256};

use super::git::{self, GitCommand};
use super::isolated::{IsolatedCommand, Ran, run_to_end};
use crate::id::{Digest, Oid};
use crate::repo::{Lacking, Repo, RepoError, StartError};

/// The folder, locked for this process.
#[derive(Debug)]
pub struct ReusedFolder {
    repo: Repo,
    parent: PathBuf,
    files: PathBuf,
    _lock: File,
}

impl Repo {
    /// Creates and returns the user's cache folder for this working tree.
    ///
    /// It lies outside the repository, because build tools look for settings and packages in the
    /// folders above their own. Only a user without a home gets a folder in the git directory.
    pub fn cache_folder(&self) -> Result<PathBuf, RepoError> {
        let own = self.worktree_git_dir();
        let places = [
            self.env.get("XDG_CACHE_HOME").map(PathBuf::from),
            self.env
                .get("HOME")
                .map(|home| Path::new(home).join(".cache")),
        ];
        let mut name = Digest::of(own.as_os_str().as_encoded_bytes()).to_string();
        name.truncate(16);
        let folder = match places.iter().flatten().find(|place| place.is_absolute()) {
            Some(caches) => caches.join("git-quorum").join(name),
            None => own.join("quorum-cache"),
        };
        let mut builder = DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        builder
            .recursive(true)
            .create(&folder)
            .map_err(RepoError::io(&folder))?;
        Ok(folder)
    }

    /// Checks a commit out in the user's working tree, with a detached HEAD.
    ///
    /// Runs no hook from a folder, because `core.hooksPath` can name files of the commit. Overwrites
    /// no local change and no ignored file.
    pub fn switch_to(&self, commit: Oid) -> Result<(), RepoError> {
        self.git("switch")
            .config("core.hooksPath", "/dev/null")
            .args(["--quiet", "--no-overwrite-ignore", "--detach"])
            .arg(commit.to_string())
            .run()?;
        Ok(())
    }
}

impl ReusedFolder {
    /// Locks the folder of a working tree. Returns `None` if another process uses it.
    pub fn lock(repo: &Repo) -> Result<Option<Self>, RepoError> {
        let parent = repo.cache_folder()?;
        let path = parent.join("try.lock");
        let lock = File::create(&path).map_err(RepoError::io(&path))?;
        match lock.try_lock() {
            Ok(()) => Ok(Some(Self {
                repo: repo.clone(),
                files: parent.join("try"),
                parent,
                _lock: lock,
            })),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(RepoError::io(&path)(error)),
        }
    }

    /// Returns the top folder of the files. It does not exist before the first use.
    pub fn path(&self) -> &Path {
        &self.files
    }

    /// Removes all files, also the ignored ones.
    pub fn clear(&self) -> Result<(), RepoError> {
        remove(&self.files).map_err(RepoError::io(&self.files))
    }

    /// Makes the folder a working tree of a commit. Returns what this clone lacks for that.
    ///
    /// Unchanged files keep their times, so that build tools skip them.
    pub fn fill(&self, commit: Oid) -> Result<Lacking, RepoError> {
        let failed = RepoError::io(&self.files);
        let fresh = self.parent.join("try.new");
        remove(&fresh).map_err(failed)?;
        fs::create_dir(&fresh).map_err(failed)?;
        let lacking = self.repo.objects()?.export_whole(commit, &fresh)?;
        let mut strays = Vec::new();
        move_changed(&fresh, &self.files, &mut strays).map_err(failed)?;
        remove(&fresh).map_err(failed)?;
        let git_dir = self.files.join(".git");
        remove(&git_dir).map_err(failed)?;
        self.make_repository(commit)?;
        strays.retain(|path| *path != git_dir);
        // Only the rules of this commit say what stays. A stray `.gitignore` could ignore itself.
        for path in &strays {
            if path
                .file_name()
                .is_some_and(|name| name.eq_ignore_ascii_case(".gitignore"))
            {
                remove(path).map_err(failed)?;
            }
        }
        self.remove_unless_ignored(&strays)?;
        Ok(lacking)
    }

    /// Runs a command on the files. `output` receives what the command prints.
    pub fn run(
        &self,
        request: &IsolatedCommand,
        output: &mut dyn FnMut(&[u8]),
    ) -> Result<Ran, StartError> {
        let mut command = request.in_folder(&self.files);
        command.env("PWD", &self.files);
        let program = command.get_program().to_owned();
        run_to_end(command, request.time_limit, &AtomicBool::new(false), output)
            .map_err(|source| StartError::new(&program, &self.files, source))
    }

    fn git(&self, name: &'static str) -> GitCommand {
        GitCommand::new(&self.repo.env, &self.files, name)
            .config("core.hooksPath", "/dev/null")
            .config("core.fsmonitor", "false")
    }

    /// Makes a repository that borrows the objects and has the tags, for `git describe` in builds.
    fn make_repository(&self, commit: Oid) -> Result<(), RepoError> {
        let format = format!("--object-format={}", self.repo.object_format().name());
        self.git("init")
            .args(["--quiet", "--template=", &format])
            .run()?;
        let alternates = self.files.join(".git/objects/info/alternates");
        fs::write(&alternates, bytes_of(&self.repo.git_dir().join("objects")))
            .map_err(RepoError::io(&alternates))?;
        let mut updates = format!("update HEAD {commit}\n");
        for (name, value) in self.repo.list(&["refs/tags/"])? {
            updates.push_str(&format!("update {name} {value}\n"));
        }
        self.git("update-ref")
            .args(["--no-deref", "--stdin"])
            .input(updates.into_bytes())
            .run()?;
        self.git("read-tree").arg(commit.to_string()).run()?;
        Ok(())
    }

    /// `git clean` would not look into the folders of submodules.
    fn remove_unless_ignored(&self, paths: &[PathBuf]) -> Result<(), RepoError> {
        let mut input = Vec::new();
        for path in paths {
            input.extend_from_slice(bytes_of(path));
            input.push(0);
        }
        let output = self
            .git("check-ignore")
            .args(["--no-index", "-z", "--stdin"])
            .input(input)
            .output()?;
        // Status 1 means that no path is ignored.
        if !matches!(output.status.code(), Some(0 | 1)) {
            return Err(git::failed("check-ignore", &output).into());
        }
        let ignored: BTreeSet<_> = output.stdout.split(|byte| *byte == 0).collect();
        for path in paths {
            if !ignored.contains(bytes_of(path)) {
                remove(path).map_err(RepoError::io(path))?;
            }
        }
        Ok(())
    }
}

fn bytes_of(path: &Path) -> &[u8] {
    path.as_os_str().as_encoded_bytes()
}

/// Moves what differs from `fresh` to `old`. Adds the paths that only `old` has to `strays`.
fn move_changed(fresh: &Path, old: &Path, strays: &mut Vec<PathBuf>) -> io::Result<()> {
    let wanted = fresh.symlink_metadata()?;
    let Ok(found) = old.symlink_metadata() else {
        return fs::rename(fresh, old);
    };
    if wanted.is_dir() && found.is_dir() {
        for entry in entries(old)? {
            if fresh.join(entry.file_name()).symlink_metadata().is_err() {
                strays.push(entry.path());
            }
        }
        for entry in entries(fresh)? {
            move_changed(&entry.path(), &old.join(entry.file_name()), strays)?;
        }
        return Ok(());
    }
    let is_same = wanted.is_file()
        && found.is_file()
        && wanted.permissions() == found.permissions()
        && wanted.len() == found.len()
        && digest_of(fresh)? == digest_of(old)?;
    if !is_same {
        remove(old)?;
        fs::rename(fresh, old)?;
    }
    Ok(())
}

fn entries(folder: &Path) -> io::Result<Vec<fs::DirEntry>> {
    fs::read_dir(folder)?.collect()
}

fn digest_of(path: &Path) -> io::Result<Digest> {
    let mut hash = Sha256::new();
    io::copy(&mut File::open(path)?, &mut hash)?;
    Ok(Digest::new(hash.finalize().into()))
}

/// Removes a file, link or folder, if it exists.
fn remove(path: &Path) -> io::Result<()> {
    match path.symlink_metadata() {
        Ok(found) if found.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}
