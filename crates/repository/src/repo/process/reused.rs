//! The directory in which a member tries commits. Ignored files that commands wrote stay there as
//! caches.
//!
//! Commands write to the directory, so nothing in it is trusted. No link in it is followed, and its
//! `.git` is made anew before git reads it.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

use git_quorum_core::id::{Digest, Oid};

use super::git::GitCommand;
use super::ignored::ignored;
use super::launch::{IsolatedCommand, Launch, Ran, Site};
use super::removal::{remove, unlock};
use super::runner;
use crate::reader::digest_and_size;
use crate::repo::{Lacking, Repo, RepoError, StartError};

/// The file that names the objects which the directory's repository borrows.
const ALTERNATES: &str = ".git/objects/info/alternates";

/// The user's variables that a runner should pass on to its container. Others may be secrets.
const PASSED_ON: [&str; 5] = ["LANG", "LC_ALL", "LC_CTYPE", "TERM", "TZ"];

/// The directory, locked for this process.
#[derive(Debug)]
pub struct ReusedFolder {
    repo: Repo,
    parent: PathBuf,
    files: PathBuf,
    /// The directory that a runner may offer as a cache.
    cache: PathBuf,
    no_hooks: Vec<(String, String)>,
    _lock: File,
}

impl Repo {
    /// Returns the directory of all caches of this user. `None` for a user without a home.
    pub fn cache_root(&self) -> Option<PathBuf> {
        self.env.user_directory("XDG_CACHE_HOME", ".cache")
    }

    /// Creates and returns the user's cache directory for this working tree.
    ///
    /// It lies outside the repository, because build tools look for settings and packages in the
    /// directories above their own. Only a user without a home gets a directory in the git
    /// directory.
    pub fn cache_folder(&self) -> Result<PathBuf, RepoError> {
        self.cache_of(self.worktree_git_dir())
    }

    /// The same for all working trees of this clone together.
    pub fn common_cache(&self) -> Result<PathBuf, RepoError> {
        self.cache_of(self.git_dir())
    }

    /// Returns the same repository, which trusts no cache in the git directory, because the sandbox of
    /// an agent can write there.
    pub fn with_private_caches(&self) -> Result<Repo, RepoError> {
        self.common_cache()?;
        let mut repo = self.clone();
        repo.env.has_private_caches = true;
        Ok(repo)
    }

    /// Returns the directory of the caches on which a verdict or a command can depend. It may not exist.
    pub fn trusted_caches(&self) -> PathBuf {
        if self.env.has_private_caches {
            self.cache_path(self.git_dir()).join("ledger")
        } else {
            self.quorum_dir()
        }
    }

    fn cache_of(&self, own: &Path) -> Result<PathBuf, RepoError> {
        let directory = self.cache_path(own);
        crate::private_directory::create(&directory).map_err(RepoError::io(&directory))?;
        Ok(directory)
    }

    fn cache_path(&self, own: &Path) -> PathBuf {
        let mut name = Digest::of(own.as_os_str().as_encoded_bytes()).to_string();
        name.truncate(16);
        match self.cache_root() {
            Some(root) => root.join(name),
            None => own.join("quorum-cache"),
        }
    }

    /// Checks a commit out in the user's working tree, with a detached HEAD.
    ///
    /// Runs no hook, because a hook manager reads its commands from the files of the commit.
    /// Overwrites no local change and no ignored file.
    pub fn switch_to(&self, commit: Oid) -> Result<(), RepoError> {
        self.git("switch")
            .configs(&self.no_hooks()?)
            .args(["--quiet", "--no-overwrite-ignore", "--detach"])
            .arg(commit.to_string())
            .run()?;
        Ok(())
    }
}

impl ReusedFolder {
    /// Locks the directory of a working tree. Returns `None` if another process uses it.
    pub fn lock(repo: &Repo) -> Result<Option<Self>, RepoError> {
        let parent = repo.cache_folder()?;
        let path = parent.join("try.lock");
        let lock = File::create(&path).map_err(RepoError::io(&path))?;
        match lock.try_lock() {
            Ok(()) => Ok(Some(Self {
                repo: repo.clone(),
                files: parent.join("try"),
                cache: parent.join("try.cache"),
                parent,
                no_hooks: repo.no_hooks()?,
                _lock: lock,
            })),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(RepoError::io(&path)(error)),
        }
    }

    /// Returns the top directory of the files. It does not exist before the first use.
    pub fn path(&self) -> &Path {
        &self.files
    }

    /// Removes all files, also the ignored ones.
    pub fn clear(&self) -> Result<(), RepoError> {
        remove(&self.cache).map_err(RepoError::io(&self.cache))?;
        remove(&self.files).map_err(RepoError::io(&self.files))
    }

    /// Makes the directory a working tree of a commit. Returns what this clone lacks for that.
    ///
    /// Unchanged files keep their times, so that build tools skip them.
    pub fn fill(&self, commit: Oid) -> Result<Lacking, RepoError> {
        let failed = RepoError::io(&self.files);
        let fresh = self.parent.join("try.new");
        remove(&fresh).map_err(failed)?;
        fs::create_dir(&fresh).map_err(failed)?;
        let lacking = self.repo.objects()?.export_whole(commit, &fresh)?;
        self.remove_earlier_files(&fresh)?;
        fs::create_dir_all(&self.cache).map_err(RepoError::io(&self.cache))?;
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
        let site = Site {
            files: &self.files,
            variables: &[],
            for_runner: &runner::user_variables(&self.repo.env),
            cache: &self.cache,
            is_passed_on: |name| PASSED_ON.iter().any(|it| name == *it),
        };
        let stop = &AtomicBool::new(false);
        Launch {
            request,
            site,
            stop,
        }
        .run(output)
    }

    /// Gives the directory's repository its own copy of the history, so that git works in a
    /// container.
    ///
    /// Why no mount of the clone's objects: they include commits that the member never published.
    pub fn copy_history(&self) -> Result<(), RepoError> {
        let repack = self.git("repack").config("pack.writeBitmaps", "false");
        // A partial clone lacks objects. Its repository goes on borrowing.
        if !repack.args(["-a", "-q", "-n"]).output()?.status.success() {
            return Ok(());
        }
        let alternates = self.files.join(ALTERNATES);
        remove(&alternates).map_err(RepoError::io(&alternates))
    }

    /// Removes the paths of the earlier commit that `fresh` lacks. They are no cache, even if the
    /// new commit ignores them. Then lists the paths of `fresh` for the next time.
    fn remove_earlier_files(&self, fresh: &Path) -> Result<(), RepoError> {
        let list = self.parent.join("try.paths");
        let mut paths = Vec::new();
        list_paths(fresh, Path::new(""), &mut paths).map_err(RepoError::io(fresh))?;
        let wanted: BTreeSet<_> = paths.iter().map(|path| bytes_of(path)).collect();
        match fs::read(&list) {
            Ok(text) if self.files.symlink_metadata().is_ok_and(|it| it.is_dir()) => {
                let earlier = text.split(|byte| *byte == 0).collect();
                remove_listed(&self.files, Path::new(""), &earlier, &wanted)
                    .map_err(RepoError::io(&self.files))?;
            }
            _ => self.clear()?,
        }
        // The list is complete before a file of this commit arrives, however this process ends.
        let draft = self.parent.join("try.paths.new");
        fs::write(&draft, Vec::from_iter(wanted).join(&0))
            .and_then(|()| fs::rename(&draft, &list))
            .map_err(RepoError::io(&list))
    }

    fn git(&self, name: &'static str) -> GitCommand {
        GitCommand::new(&self.repo.env, &self.files, name).configs(&self.no_hooks)
    }

    /// Makes a repository that borrows the objects and has the tags, for `git describe` in builds.
    fn make_repository(&self, commit: Oid) -> Result<(), RepoError> {
        let format = format!("--object-format={}", self.repo.object_format().name());
        self.git("init")
            .args(["--quiet", "--template=", &format])
            .run()?;
        let alternates = self.files.join(ALTERNATES);
        fs::write(&alternates, bytes_of(&self.repo.git_dir().join("objects")))
            .map_err(RepoError::io(&alternates))?;
        if self.repo.is_shallow() {
            let shallow = self.repo.git_dir().join("shallow");
            fs::copy(&shallow, self.files.join(".git/shallow")).map_err(RepoError::io(&shallow))?;
        }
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

    /// `git clean` would not look into the directories of submodules.
    fn remove_unless_ignored(&self, paths: &[PathBuf]) -> Result<(), RepoError> {
        let ignored = ignored(
            self.git("check-ignore"),
            paths.iter().map(|it| bytes_of(it)),
        )?;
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

/// Adds the paths below the directory `below` of `top` to a list, relative to `top`.
fn list_paths(top: &Path, below: &Path, paths: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in entries(&top.join(below))? {
        let path = below.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            list_paths(top, &path, paths)?;
        }
        paths.push(path);
    }
    Ok(())
}

/// Removes the `earlier` paths that are not `wanted`. A directory stays if a command wrote to it.
fn remove_listed(
    top: &Path,
    below: &Path,
    earlier: &BTreeSet<&[u8]>,
    wanted: &BTreeSet<&[u8]>,
) -> io::Result<()> {
    let directory = top.join(below);
    unlock(&directory)?;
    for entry in entries(&directory)? {
        let path = below.join(entry.file_name());
        if !earlier.contains(bytes_of(&path)) {
            continue;
        }
        let mut has_contents = false;
        if entry.file_type()?.is_dir() {
            remove_listed(top, &path, earlier, wanted)?;
            has_contents = fs::read_dir(entry.path())?.next().is_some();
        }
        if !has_contents && !wanted.contains(bytes_of(&path)) {
            remove(&entry.path())?;
        }
    }
    Ok(())
}

/// Moves what differs from `fresh` to `old`. Adds the paths that only `old` has to `strays`.
fn move_changed(fresh: &Path, old: &Path, strays: &mut Vec<PathBuf>) -> io::Result<()> {
    let wanted = fresh.symlink_metadata()?;
    let Ok(found) = old.symlink_metadata() else {
        return fs::rename(fresh, old);
    };
    if wanted.is_dir() && found.is_dir() {
        if wanted.permissions() != found.permissions() {
            fs::set_permissions(old, wanted.permissions())?;
        }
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
        && digest_and_size(fresh)?.0 == digest_and_size(old)?.0;
    if !is_same {
        remove(old)?;
        fs::rename(fresh, old)?;
    }
    Ok(())
}

fn entries(folder: &Path) -> io::Result<Vec<fs::DirEntry>> {
    fs::read_dir(folder)?.collect()
}
