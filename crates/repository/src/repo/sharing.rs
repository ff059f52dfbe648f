//! Makes files and directories in a git directory, with the permissions that git gives its own
//! files there (`core.sharedRepository`). Otherwise only one of several users could use the
//! repository.
//!
//! Knows nothing of what the files hold.

use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

use super::{Repo, RepoError};

const KEY: &str = "core.sharedRepository";

/// The directory of our own files, directly inside a git directory.
pub const QUORUM_DIR: &str = "quorum";

/// The directory of the files of stacks, beside [`QUORUM_DIR`].
pub const STACKS_DIR: &str = "quorum-stacks";

/// The permissions of files that the program creates in a repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sharing {
    /// The umask of each process decides.
    Umask,
    /// Files get these permission bits in addition to those that the umask allows.
    AtLeast(u32),
    /// Files get these permission bits, whatever the umask is.
    Exactly(u32),
}

/// What a file is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileKind {
    /// A file to read and write.
    Plain,
    /// A file to run.
    Script,
}

impl Repo {
    /// Returns the directory of our own files that all worktrees share. It may not exist yet.
    pub fn quorum_dir(&self) -> PathBuf {
        self.git_dir().join(QUORUM_DIR)
    }

    /// Returns the permissions for files that the program creates in this repository.
    pub fn sharing(&self) -> Result<Sharing, RepoError> {
        Ok(self
            .config(KEY)?
            .map_or(Sharing::Umask, |value| Sharing::of_setting(&value)))
    }

    /// Replaces a file that only saves work. A failure costs time, so it is only logged.
    pub fn write_cache(&self, path: &Path, bytes: &[u8]) {
        let sharing = self.sharing().map_err(io::Error::other);
        if let Err(error) = sharing.and_then(|sharing| sharing.write(path, bytes)) {
            tracing::debug!(file = ?path.file_name(), kind = %error.kind(), "not saved");
        }
    }
}

impl Sharing {
    /// Parses the setting as git does. Git refuses to work with a value that cannot be parsed, so
    /// it does not matter here.
    fn of_setting(value: &str) -> Self {
        const GROUP: Sharing = Sharing::AtLeast(0o660);
        const EVERYBODY: Sharing = Sharing::AtLeast(0o664);
        let value = value.to_ascii_lowercase();
        match value.as_str() {
            "umask" | "false" | "no" | "off" => return Sharing::Umask,
            // A setting without a value means "true".
            "group" | "true" | "yes" | "on" | "" => return GROUP,
            "all" | "world" | "everybody" => return EVERYBODY,
            _ => {}
        }
        match u32::from_str_radix(&value, 8) {
            Ok(1) => GROUP,
            Ok(2) => EVERYBODY,
            Ok(mode) if mode & 0o600 == 0o600 => Sharing::Exactly(mode & 0o666),
            _ => Sharing::Umask,
        }
    }

    /// Returns the permissions that a file or directory should have which now has `mode`.
    pub fn wanted(self, mode: u32, is_directory: bool) -> u32 {
        let (mut given, kept) = match self {
            Sharing::Umask => return mode,
            Sharing::AtLeast(given) => (given, mode),
            Sharing::Exactly(given) => (given, mode & !0o777),
        };
        // If the owner may not write, nobody gains the permission to write.
        if mode & 0o200 == 0 {
            given &= !0o222;
        }
        // Whoever may read a directory or a script may also enter or run it.
        if is_directory || mode & 0o100 != 0 {
            given |= (given & 0o444) >> 2;
        }
        let wanted = kept | given;
        // With the setgid bit, new files in a directory belong to the directory's group.
        if is_directory && wanted & 0o060 != 0 {
            wanted | 0o2000
        } else {
            wanted
        }
    }

    /// Returns how a shell script changes its umask, so that the files that it makes get these
    /// permissions. Empty if the umask is right already.
    pub fn umask_change(self) -> String {
        match self {
            Sharing::Umask => String::new(),
            Sharing::AtLeast(mode) if mode & 0o007 == 0 => format!("g+{}", letters(mode >> 3)),
            Sharing::AtLeast(mode) => format!("g+{},o+{}", letters(mode >> 3), letters(mode)),
            Sharing::Exactly(mode) => format!("g={},o={}", letters(mode >> 3), letters(mode)),
        }
    }

    /// Returns whether an existing file or directory has the permissions that it should have.
    pub fn holds_for(self, path: &Path) -> bool {
        mode_of(path).is_ok_and(|(mode, is_directory)| self.wanted(mode, is_directory) == mode)
    }

    /// Gives a file or directory that this process has made the permissions that it should have.
    pub(super) fn adjust(self, path: &Path) -> io::Result<()> {
        if self == Sharing::Umask {
            return Ok(());
        }
        let (mode, is_directory) = mode_of(path)?;
        let wanted = self.wanted(mode, is_directory);
        if wanted == mode {
            Ok(())
        } else {
            fs::set_permissions(path, Permissions::from_mode(wanted))
        }
    }

    /// Creates a directory, and the directories above that are missing.
    pub fn create_folder(self, directory: &Path) -> io::Result<()> {
        self.create_up_to(directory, |_| false)
    }

    /// The same for a directory of our own files, but never creates the git directory around it. If
    /// that was just moved, a new one in its place would swallow it when somebody moves it back.
    pub fn create_own_folder(self, directory: &Path) -> io::Result<()> {
        self.create_up_to(directory, |it| {
            it.ends_with(QUORUM_DIR) || it.ends_with(STACKS_DIR)
        })
    }

    fn create_up_to(self, directory: &Path, is_top: fn(&Path) -> bool) -> io::Result<()> {
        if directory.is_dir() {
            return Ok(());
        }
        if !is_top(directory)
            && let Some(parent) = directory.parent()
        {
            self.create_up_to(parent, is_top)?;
        }
        match fs::create_dir(directory) {
            Ok(()) => self.adjust(directory),
            // Another process was faster.
            Err(error) if error.kind() == ErrorKind::AlreadyExists && directory.is_dir() => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Creates a temporary file, which is deleted unless it is persisted. Its name starts with
    /// `prefix`.
    pub fn temporary(
        self,
        directory: &Path,
        prefix: &str,
        kind: FileKind,
    ) -> io::Result<NamedTempFile> {
        let mut builder = tempfile::Builder::new();
        builder.prefix(prefix);
        // The umask takes permissions away. By default only the owner could use the file.
        builder.permissions(Permissions::from_mode(match kind {
            FileKind::Plain => 0o666,
            FileKind::Script => 0o777,
        }));
        let file = builder.tempfile_in(directory)?;
        self.adjust(file.path())?;
        Ok(file)
    }

    /// Opens a file for writing, and keeps its content. Creates the file and its directory if they
    /// are missing.
    pub fn open(self, path: &Path) -> io::Result<File> {
        if let Some(directory) = path.parent() {
            self.create_own_folder(directory)?;
        }
        let mut options = File::options();
        options.write(true);
        match options.clone().create_new(true).open(path) {
            Ok(file) => {
                self.adjust(path)?;
                Ok(file)
            }
            Err(error) if error.kind() == ErrorKind::AlreadyExists => options.open(path),
            Err(error) => Err(error),
        }
    }

    /// Writes a plain file, whole or not at all. Creates its directory if it is missing.
    pub fn write(self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let directory = path.parent().unwrap_or(path);
        self.create_own_folder(directory)?;
        let mut file = self.temporary(directory, ".tmp", FileKind::Plain)?;
        file.write_all(bytes)?;
        file.persist(path)?;
        Ok(())
    }
}

/// Returns the letters for the read and write permissions in the last octal digit of a mode.
fn letters(mode: u32) -> &'static str {
    match mode & 0o6 {
        0o6 => "rw",
        0o4 => "r",
        0o2 => "w",
        _ => "",
    }
}

/// Returns the permissions at a path, and whether a directory is there.
fn mode_of(path: &Path) -> io::Result<(u32, bool)> {
    let metadata = fs::metadata(path)?;
    Ok((metadata.permissions().mode() & 0o7777, metadata.is_dir()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    fn mode(path: &Path) -> u32 {
        fs::metadata(path).unwrap().permissions().mode() & 0o7777
    }

    #[test]
    fn a_write_does_not_create_a_git_directory_that_is_gone() {
        let sandbox = Sandbox::new();
        let git_dir = sandbox.path().join("server.git");
        let file = git_dir.join("quorum/layers/one");
        assert!(Sharing::Umask.write(&file, b"").is_err());
        assert!(Sharing::Umask.open(&file).is_err());
        assert!(!git_dir.exists());
        fs::create_dir(&git_dir).unwrap();
        Sharing::Umask.write(&file, b"").unwrap();
    }

    /// Git is the oracle: its own new files and directories have the same permissions.
    #[test]
    fn our_files_and_directories_have_the_permissions_of_gits_own() {
        let sandbox = Sandbox::new();
        let values = [
            "umask", "false", "0", "group", "true", "1", "all", "world", "2", "0660", "0640",
            "0600", "0664",
        ];
        for value in values {
            let repo = sandbox.bare(&format!("r{value}"));
            repo.set_config(KEY, value).unwrap();
            let tip = sandbox.commit_text(&repo, &[], &[("f", "x")]);
            sandbox.git(
                repo.git_dir(),
                &["update-ref", "refs/new/folder/x", &tip.to_string()],
            );
            let sharing = repo.sharing().unwrap();
            let ours = repo.git_dir().join("ours/folder");
            sharing.write(&ours.join("x"), b"").unwrap();
            drop(sharing.open(&ours.join("lock")).unwrap());
            let theirs = repo.git_dir().join("refs/new/folder");
            assert_eq!(mode(&ours), mode(&theirs), "directory: {value}");
            for file in ["x", "lock"] {
                assert_eq!(
                    mode(&ours.join(file)),
                    mode(&theirs.join("x")),
                    "{file}: {value}"
                );
            }
        }
    }

    #[test]
    fn whoever_may_read_a_script_may_run_it() {
        let sandbox = Sandbox::new();
        let script = |sharing: Sharing| {
            let file = sharing
                .temporary(sandbox.path(), "", FileKind::Script)
                .unwrap();
            mode(file.path())
        };
        assert_eq!(script(Sharing::Exactly(0o640)), 0o750);
        assert_eq!(script(Sharing::Exactly(0o600)), 0o700);
        assert_eq!(script(Sharing::AtLeast(0o660)) & 0o770, 0o770);
        assert_eq!(script(Sharing::Umask) & 0o700, 0o700);
    }

    #[test]
    fn an_existing_file_is_opened_as_it_is() {
        let sandbox = Sandbox::new();
        let path = sandbox.path().join("lock");
        fs::write(&path, "text").unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o604)).unwrap();
        drop(Sharing::AtLeast(0o660).open(&path).unwrap());
        assert_eq!(
            (mode(&path), fs::read_to_string(&path).unwrap()),
            (0o604, "text".to_owned())
        );
    }
}
