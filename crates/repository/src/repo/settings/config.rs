//! Reads and changes Git's configuration. Knows nothing of what the settings mean to other modules.

use std::fs;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use super::cache::Listing;
use super::clone_kind::CloneKind;
use crate::failpoint;
use crate::quote;
use crate::repo::process::git::{self, GitCommand};
use crate::repo::refs::transaction::PAUSES;
use crate::repo::text::means_on;
use crate::repo::{GitError, Repo, RepoError, list_directory};

/// The exit status of `git config` if there is nothing to unset.
const NOTHING_TO_UNSET: i32 = 5;

/// How often to retry a configuration file that another process has locked.
const LOCK_TRIES: u32 = 20;
/// The pause before each retry.
const LOCK_PAUSE: Duration = Duration::from_millis(50);

impl Repo {
    /// Returns the value of a setting from all files that git reads, the last one if there are
    /// several. Returns `None` if the setting has no value.
    pub fn config(&self, key: &str) -> Result<Option<String>, RepoError> {
        Ok(self.config_all(key)?.pop())
    }

    /// Returns all values of a setting, in git's order.
    pub fn config_all(&self, key: &str) -> Result<Vec<String>, RepoError> {
        let key = canonical_key(checked(key)?);
        let mut values = Vec::new();
        for (_, value) in self.settings()?.iter().filter(|(name, _)| *name == key) {
            let text = std::str::from_utf8(value).map_err(|_| git::unreadable("config", value))?;
            values.push(text.to_owned());
        }
        Ok(values)
    }

    /// Returns the value of a setting in the repository's own file. Ignores all other files.
    ///
    /// Returns `None` if the file does not set it.
    pub fn local_config(&self, key: &str) -> Result<Option<String>, RepoError> {
        if self.settings_without(key).is_some() {
            return Ok(None);
        }
        let printed = self
            .git("config")
            .args(["--local", "--get", checked(key)?])
            .look_up()?;
        Ok(printed.map(|it| {
            String::from_utf8_lossy(&it)
                .trim_end_matches('\n')
                .to_owned()
        }))
    }

    /// Returns a path that a setting holds. Returns `None` if the setting has no value.
    ///
    /// `~` stands for a home directory, as in git. A relative path counts from the directory that
    /// contains the git directory, so that it means the same in all worktrees and subdirectories.
    pub fn config_path(&self, key: &str) -> Result<Option<PathBuf>, RepoError> {
        self.config(key)?
            .map(|text| self.path_of_setting(&text))
            .transpose()
    }

    /// Returns the path for which the value of a setting stands.
    pub fn path_of_setting(&self, text: &str) -> Result<PathBuf, RepoError> {
        const KEY: &str = "git-quorum.path";
        let path = if text.starts_with('~') {
            let command = self.git("config").config(KEY, text);
            let expanded = command.args(["--type=path", "--get", KEY]).run()?.text();
            PathBuf::from(expanded.trim_end_matches('\n'))
        } else {
            PathBuf::from(text)
        };
        let directory = match self.common_dir.parent() {
            Some(parent) if self.common_dir.ends_with(".git") => parent,
            _ => &self.work_dir,
        };
        Ok(directory.join(path))
    }

    /// Returns the same repository, with the settings that its own file has now. It starts Git only
    /// after that file has changed, so a lasting process can call it often.
    pub fn with_latest_settings(&self) -> Repo {
        Repo {
            settings: self.settings.latest(&self.config_file()),
            ..self.clone()
        }
    }

    /// Returns whether a boolean setting is on. A value that is not a known form of "off" counts as
    /// on.
    pub fn is_on(&self, key: &str) -> Result<bool, RepoError> {
        Ok(self.config(key)?.as_deref().is_some_and(means_on))
    }

    /// Sets a setting in the repository's own file, and replaces all its values there.
    pub fn set_config(&self, key: &str, value: &str) -> Result<(), RepoError> {
        self.write_setting("--replace-all", key, value)
    }

    /// Adds a value to a setting in the repository's own file.
    pub fn add_config(&self, key: &str, value: &str) -> Result<(), RepoError> {
        self.write_setting("--add", key, value)
    }

    /// Removes all values of a setting from the repository's own file. There may be none.
    pub fn unset_config(&self, key: &str) -> Result<(), RepoError> {
        self.change_config(&["--unset-all", checked(key)?])
    }

    /// Removes one value of a setting from the repository's own file. The value may be absent.
    pub fn remove_config(&self, key: &str, value: &str) -> Result<(), RepoError> {
        self.change_config(&["--fixed-value", "--unset-all", checked(key)?, value])
    }

    /// Changes the text of the repository's own configuration file, under Git's lock.
    ///
    /// Other processes see the whole change or none of it. Returns whether `edit` changed anything.
    pub fn edit_config(&self, edit: impl Fn(&[u8]) -> Vec<u8>) -> Result<bool, RepoError> {
        self.settings.forget();
        let named = self.config_file();
        // Git does the same: a symbolic link stays a link, and its target changes.
        let path = named.canonicalize().unwrap_or(named);
        replace_under_lock(&path, edit).map_err(|source| RepoError::Settings { path, source })
    }

    /// Returns whether the repository is a partial clone, so that some objects may only be on a
    /// remote.
    pub fn is_partial(&self) -> Result<bool, RepoError> {
        Ok(self.has_partial_clone_setting()? || self.promisor_file()?.is_some())
    }

    /// Returns a `.promisor` file if no setting marks the repository as a partial clone.
    ///
    /// Git goes by the settings alone. But a local clone of a partial clone gets its packs without
    /// its settings, so it may lack objects, and only a walk over all of them can tell.
    pub fn leftover_promisor(&self) -> Result<Option<LeftoverPromisor>, RepoError> {
        if self.has_partial_clone_setting()? {
            return Ok(None);
        }
        Ok(self.promisor_file()?.map(|file| LeftoverPromisor { file }))
    }

    /// Returns the kind of this clone. Fails if the settings cannot be read.
    pub fn kind(&self) -> Result<Arc<CloneKind>, RepoError> {
        Ok(self.cached_settings()?.1)
    }

    /// Returns all settings, in git's order.
    pub(in crate::repo) fn settings(&self) -> Result<Arc<Listing>, RepoError> {
        Ok(self.cached_settings()?.0)
    }

    fn cached_settings(&self) -> Result<(Arc<Listing>, Arc<CloneKind>), RepoError> {
        self.settings
            .get_or_read(&self.config_file(), || all_settings(self.git("config")))
    }

    fn has_partial_clone_setting(&self) -> Result<bool, RepoError> {
        let settings = self.settings()?;
        Ok(settings.iter().any(|(key, _)| marks_partial_clone(key)))
    }

    fn promisor_file(&self) -> Result<Option<PathBuf>, RepoError> {
        let files = list_directory(&self.git_dir().join("objects").join("pack"))?;
        let mut paths = files.iter().map(|file| file.path());
        Ok(paths.find(|path| path.extension().is_some_and(|e| e == "promisor")))
    }

    fn config_file(&self) -> PathBuf {
        self.git_dir().join("config")
    }

    /// Returns the cached settings if they show that no file has this key. `None` if git must be asked.
    fn settings_without(&self, key: &str) -> Option<Arc<Listing>> {
        let key = canonical_key(checked(key).ok()?);
        let listing = self.settings.current(&self.config_file())?;
        if listing.iter().any(|(name, _)| *name == key) {
            return None;
        }
        Some(listing)
    }

    /// Writes a setting. The cache learns of a new key without another listing.
    fn write_setting(&self, option: &str, key: &str, value: &str) -> Result<(), RepoError> {
        let before = self.settings_without(key);
        self.change_config(&[option, checked(key)?, value])?;
        let key = canonical_key(key);
        if let Some(before) = before
            && !may_include_files(&key)
        {
            let mut listing = before.to_vec();
            listing.push((key, value.into()));
            self.settings
                .get_or_read(&self.config_file(), || Ok(listing))?;
        }
        Ok(())
    }

    fn change_config(&self, args: &[&str]) -> Result<(), RepoError> {
        self.change_config_in(&["--local"], args)
    }

    /// Changes the settings file that the options of `git config` name.
    pub(super) fn change_config_in(&self, file: &[&str], args: &[&str]) -> Result<(), RepoError> {
        self.settings.forget();
        let mut pauses = PAUSES.iter();
        loop {
            failpoint::point("settings.change");
            let output = self.git("config").args(file).args(args).output()?;
            failpoint::point("settings.changed");
            match output.status.code() {
                Some(0 | NOTHING_TO_UNSET) => return Ok(()),
                _ => match (git::failed("config", &output), pauses.next()) {
                    // Git waits for a locked ref by itself, but not for this lock.
                    (GitError::Locked { .. }, Some(pause)) => self.pause(*pause),
                    (error, _) => return Err(error.into()),
                },
            }
        }
    }
}

/// A file that marks a pack as part of a partial clone, in a repository without such settings.
pub struct LeftoverPromisor {
    pub file: PathBuf,
}

impl LeftoverPromisor {
    /// Returns a shell command that removes all such files, but only if no object is missing.
    pub fn removal_command(&self) -> String {
        let packs = quote::shell_path(self.file.parent().unwrap_or(&self.file));
        format!("git fsck --connectivity-only --no-dangling && rm -f {packs}/*.promisor")
    }
}

/// Returns whether a setting can make git read more files. `includeIf` can depend on a remote's URL.
fn may_include_files(key: &str) -> bool {
    key.starts_with("include") || key.starts_with("extensions.") || key.ends_with(".url")
}

fn marks_partial_clone(key: &str) -> bool {
    if key.starts_with("remote.") {
        key.ends_with(".promisor") || key.ends_with(".partialclonefilter")
    } else {
        key == "extensions.partialclone"
    }
}

fn replace_under_lock(path: &Path, edit: impl Fn(&[u8]) -> Vec<u8>) -> std::io::Result<bool> {
    let now = fs::read(path)?;
    if edit(&now) == now {
        return Ok(false);
    }
    let mut lock_path = path.as_os_str().to_owned();
    lock_path.push(".lock");
    let lock_path = Path::new(&lock_path);
    let lock = lock(lock_path)?;
    let replaced = replace(path, lock, lock_path, edit);
    if !matches!(replaced, Ok(true)) {
        fs::remove_file(lock_path)?;
    }
    replaced
}

fn lock(path: &Path) -> std::io::Result<fs::File> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create_new(true);
    for _ in 0..LOCK_TRIES {
        match options.open(path) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                std::thread::sleep(LOCK_PAUSE)
            }
            result => return result,
        }
    }
    options.open(path)
}

fn replace(
    path: &Path,
    mut lock: fs::File,
    lock_path: &Path,
    edit: impl Fn(&[u8]) -> Vec<u8>,
) -> std::io::Result<bool> {
    let before = fs::read(path)?;
    let after = edit(&before);
    if after == before {
        return Ok(false);
    }
    lock.write_all(&after)?;
    lock.set_permissions(fs::metadata(path)?.permissions())?;
    lock.sync_all()?;
    failpoint::check("settings.locked")?;
    fs::rename(lock_path, path)?;
    Ok(true)
}

/// Returns all settings that `git config` finds, in git's order.
pub(in crate::repo) fn all_settings(config: GitCommand) -> Result<Listing, RepoError> {
    let output = config.args(["--null", "--list"]).run()?;
    let listed = output.stdout.strip_suffix(b"\0").unwrap_or_default();
    Ok(listed.split(|b| *b == 0).map(parse_setting).collect())
}

/// Parses a key, a line feed and a value. A setting without `=` has only the key.
fn parse_setting(text: &[u8]) -> (String, Vec<u8>) {
    let mut parts = text.splitn(2, |b| *b == b'\n');
    let key = parts.next().unwrap_or_default();
    let value = parts.next().unwrap_or_default();
    (String::from_utf8_lossy(key).into_owned(), value.to_vec())
}

/// Returns a key as git lists it: the section and the name in lower case, the subsection unchanged.
fn canonical_key(key: &str) -> String {
    let (section, rest) = key.split_once('.').unwrap_or((key, ""));
    let section = section.to_ascii_lowercase();
    match rest.rsplit_once('.') {
        Some((subsection, name)) => {
            format!("{section}.{subsection}.{}", name.to_ascii_lowercase())
        }
        None => format!("{section}.{}", rest.to_ascii_lowercase()),
    }
}

/// Refuses a key that is not of the form `section.name` or `section.subsection.name`.
fn checked(key: &str) -> Result<&str, RepoError> {
    if let Some((section, _)) = key.split_once('.')
        && let Some((_, name)) = key.rsplit_once('.')
        && is_word(section)
        && is_word(name)
        && !key.contains(['\n', '\0'])
    {
        return Ok(key);
    }
    Err(RepoError::bad_name("the configuration key", key))
}

fn is_word(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
}

#[cfg(test)]
mod tests {
    use crate::repo::testing::Sandbox;

    #[test]
    fn settings_are_set_added_to_and_removed() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        assert_eq!(repo.config("quorum.x").unwrap(), None);
        repo.set_config("quorum.x", "-1\n2").unwrap();
        repo.add_config("quorum.x", "b").unwrap();
        assert_eq!(repo.config_all("quorum.x").unwrap(), ["-1\n2", "b"]);
        assert_eq!(repo.config("quorum.x").unwrap().as_deref(), Some("b"));
        repo.remove_config("quorum.x", "b").unwrap();
        repo.remove_config("quorum.x", "b").unwrap();
        assert_eq!(repo.config_all("quorum.x").unwrap(), ["-1\n2"]);
        repo.set_config("quorum.x", "").unwrap();
        assert_eq!(repo.config("quorum.x").unwrap().as_deref(), Some(""));
        repo.unset_config("quorum.x").unwrap();
        repo.unset_config("quorum.x").unwrap();
        assert_eq!(repo.config("quorum.x").unwrap(), None);
    }

    #[test]
    fn new_settings_need_no_second_listing_unless_another_writer_came_between() {
        let sandbox = Sandbox::new();
        let other = sandbox.bare("r");
        let trace = sandbox.path().join("trace");
        let env = sandbox.env_with(&[("GIT_TRACE", trace.to_str().unwrap())]);
        let repo = crate::repo::Repo::open_with(other.git_dir(), env).unwrap();
        for key in ["quorum.One", "quorum.two"] {
            assert_eq!(repo.config(key).unwrap(), None);
            assert_eq!(repo.local_config(key).unwrap(), None);
            repo.set_config(key, "1").unwrap();
            assert!(repo.is_on(key).unwrap());
        }
        let started = std::fs::read_to_string(trace).unwrap();
        assert_eq!(started.matches("git config").count(), 3, "{started}");

        other.set_config("quorum.three", "1").unwrap();
        assert!(repo.local_config("quorum.three").unwrap().is_some());
        repo.set_config("quorum.four", "1").unwrap();
        assert!(repo.is_on("quorum.three").unwrap());
    }

    #[test]
    fn a_path_in_a_setting_means_the_same_in_every_directory() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("r");
        let top = repo.git_dir().parent().unwrap().to_owned();
        assert_eq!(repo.config_path("quorum.key").unwrap(), None);
        for (text, path) in [
            ("../keys/bob", top.join("../keys/bob")),
            ("/keys/bob", "/keys/bob".into()),
        ] {
            repo.set_config("quorum.key", text).unwrap();
            assert_eq!(repo.config_path("quorum.key").unwrap(), Some(path));
        }
        repo.set_config("quorum.key", "~/bob").unwrap();
        let home = repo.config_path("quorum.key").unwrap().unwrap();
        assert!(home.is_absolute() && home.ends_with("bob"), "{home:?}");
        assert!(!home.to_string_lossy().contains('~'), "{home:?}");
    }

    #[test]
    fn keys_are_found_in_any_case_and_values_may_be_missing_or_long() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let file = repo.git_dir().join("config");
        let more = "[Quorum]\n\tMember = a\n\tbare\n[remote \"A.b\"]\n\tURL = x\n\turl = y\n";
        std::fs::write(&file, std::fs::read_to_string(&file).unwrap() + more).unwrap();
        assert_eq!(repo.config("quorum.MEMBER").unwrap().as_deref(), Some("a"));
        assert_eq!(repo.config("quorum.bare").unwrap().as_deref(), Some(""));
        assert_eq!(repo.config_all("remote.A.b.url").unwrap(), ["x", "y"]);
        assert_eq!(repo.config("remote.a.b.url").unwrap(), None);
        assert!(repo.remote_exists("A.b").unwrap() && !repo.remote_exists("A").unwrap());
    }

    #[test]
    fn a_key_that_git_could_take_for_something_else_is_refused() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        for key in ["", "x", "--list", "-x.y", "a.b\n.c", "a.", ".a", "a.b_c"] {
            assert!(repo.config(key).is_err(), "{key:?}");
        }
        assert!(repo.config("remote.a/b.c d.url").is_ok());
    }

    #[test]
    fn a_promisor_file_is_left_over_only_without_the_settings_of_a_partial_clone() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        assert!(repo.leftover_promisor().unwrap().is_none());
        let file = repo.git_dir().join("objects/pack/pack-1.promisor");
        std::fs::write(&file, "").unwrap();
        assert!(repo.is_partial().unwrap());
        assert_eq!(repo.leftover_promisor().unwrap().unwrap().file, file);
        repo.set_config("remote.origin.promisor", "true").unwrap();
        assert!(repo.leftover_promisor().unwrap().is_none());
    }

    #[test]
    fn shallow_and_partial_repositories_are_recognised() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        assert!(!repo.is_shallow() && !repo.is_partial().unwrap());
        repo.set_config("remote.origin.promisor", "true").unwrap();
        std::fs::write(repo.git_dir().join("shallow"), "").unwrap();
        assert!(repo.is_shallow() && repo.is_partial().unwrap());
    }
}
