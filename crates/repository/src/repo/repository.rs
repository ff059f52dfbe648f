//! An open repository: where it is, how git runs in it, and the commits that revisions name.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use git_quorum_core::id::{ObjectFormat, Oid};
use tempfile::TempDir;

use super::damage::Damage;
use super::discover::{self, Found};
use super::error::RepoError;
use super::other_fetches::OtherFetches;
use super::process::environment::Environment;
use super::process::git::{self, GitCommand, parse_oid};
use super::process::time_limit::Deadline;
use super::process::watch::Watcher;
use super::refs::lookup::{name_of_revision, refs_meant_by};
use super::remotes::poll_memory::PollMemory;
use super::settings::cache::SettingsCache;
use super::text::clean_text;

/// The fewest digits of an id that git shows by default.
const SHORT_ID: usize = 7;
/// The fewest digits that git takes for the beginning of an id.
const SHORTEST_ID: usize = 4;

/// A Git repository that was found and checked. Cloning it is cheap.
#[derive(Debug, Clone)]
pub struct Repo {
    pub(super) common_dir: PathBuf,
    pub(super) own_dir: PathBuf,
    pub(super) work_dir: PathBuf,
    pub(super) bare: bool,
    pub(super) format: ObjectFormat,
    pub(super) env: Environment,
    pub(super) settings: SettingsCache,
    pub(super) watcher: Watcher,
    /// A temporary directory for new objects (`scratch.rs`). `None` if they go into the repository.
    pub(super) scratch: Option<Arc<TempDir>>,
    /// What polls have found (`remotes/poll.rs`). `None` unless the repository polls.
    pub(super) polls: Option<PollMemory>,
    /// The user's fetches (`yielding.rs`). `None` unless the repository yields to them.
    pub(super) yields_to: Option<Arc<OtherFetches>>,
    /// A remote whose refs are read from its files, with its name.
    pub(super) local_remote: Option<Arc<(String, Repo)>>,
    /// When network processes and waits end (`remotes/deadline.rs`). `None` without a deadline.
    pub(super) deadline: Option<Deadline>,
    /// When waits for the key and for a shared fetch end. `None` without a deadline.
    pub(super) lock_deadline: Option<Deadline>,
    /// Whether the remote lists its refs at once if it works (`remotes/deadline.rs`).
    pub(super) expects_quick_listing: bool,
    /// The clones that provide submodules and files of Git LFS (`sources.rs`).
    pub(super) sources: Arc<[Repo]>,
    /// A revision that keeps naming one commit ([`Repo::pinning`]).
    pub(super) pinned: Option<Arc<(String, Oid)>>,
    /// Refs that are listed as if they had moved already ([`Repo::with_pending_refs`]).
    pub(super) pending_refs: Arc<BTreeMap<String, Oid>>,
}

impl Repo {
    /// Finds the repository that contains `start`, as git finds it: from a subdirectory, from a
    /// linked worktree, in a bare repository. `GIT_DIR` is ignored.
    ///
    /// Commands run with the environment of this process.
    pub fn discover(start: &Path) -> Result<Repo, RepoError> {
        Self::discover_with(start, Environment::of_process())
    }

    /// Opens the repository with the given git directory.
    ///
    /// Commands run with the environment of this process.
    pub fn open(git_dir: &Path) -> Result<Repo, RepoError> {
        Self::open_with(git_dir, Environment::of_process())
    }

    /// Finds a repository as [`Repo::discover`] does. Commands run with the given environment.
    ///
    /// A relative `start` is resolved against the working directory of the process.
    pub fn discover_with(start: &Path, env: Environment) -> Result<Repo, RepoError> {
        let found = discover::find(GitCommand::new(&env, start, "rev-parse"), start)?;
        Ok(Self::of(found, env))
    }

    /// Opens a repository as [`Repo::open`] does. Commands run with the given environment.
    ///
    /// A relative `git_dir` is resolved against the working directory of the process.
    pub fn open_with(git_dir: &Path, env: Environment) -> Result<Repo, RepoError> {
        let absolute = std::path::absolute(git_dir).map_err(RepoError::io(git_dir))?;
        // In a linked worktree and in a submodule, `.git` is a file that names the git directory.
        let dir = match absolute.parent() {
            Some(parent) if absolute.is_file() => parent,
            _ => &absolute,
        };
        let command = GitCommand::new(&env, dir, "rev-parse").git_dir(&absolute);
        Ok(Self::of(discover::find(command, dir)?, env))
    }

    /// Opens a directory that the user or this program has named: a working tree, or a bare
    /// repository. With `safe.bareRepository`, Git would not discover the latter.
    pub fn at(directory: &Path, env: Environment) -> Result<Repo, RepoError> {
        if directory.join("HEAD").is_file() && !directory.join(".git").exists() {
            return Self::open_with(directory, env);
        }
        Self::discover_with(directory, env)
    }

    pub(super) fn of(found: Found, env: Environment) -> Repo {
        Repo {
            common_dir: found.common_dir,
            own_dir: found.own_dir,
            work_dir: found.work_dir,
            bare: found.bare,
            format: found.format,
            env,
            settings: SettingsCache::default(),
            watcher: Watcher::default(),
            scratch: None,
            polls: None,
            yields_to: None,
            local_remote: None,
            deadline: None,
            lock_deadline: None,
            expects_quick_listing: false,
            sources: Arc::default(),
            pinned: None,
            pending_refs: Arc::default(),
        }
    }

    /// Returns the git directory that all worktrees share.
    pub fn git_dir(&self) -> &Path {
        &self.common_dir
    }

    /// Returns the git directory of this worktree, which contains its `HEAD`.
    pub fn worktree_git_dir(&self) -> &Path {
        &self.own_dir
    }

    /// Returns the top directory of the working tree, or the git directory of a bare repository.
    pub fn work_dir(&self) -> &Path {
        &self.work_dir
    }

    /// Returns whether the repository was moved or deleted since it was opened.
    pub fn is_gone(&self) -> bool {
        !self.work_dir.exists() || !has_head(&self.own_dir)
    }

    /// Returns whether the repository has no working tree.
    pub fn is_bare(&self) -> bool {
        self.bare
    }

    /// Returns how the repository names its objects.
    pub fn object_format(&self) -> ObjectFormat {
        self.format
    }

    /// Returns whether the repository is a shallow clone.
    pub fn is_shallow(&self) -> bool {
        self.common_dir.join("shallow").exists()
    }

    /// Returns the same repository, whose long operations report their progress to `watcher`.
    pub fn watched(self, watcher: Watcher) -> Repo {
        Repo { watcher, ..self }
    }

    /// Returns the watcher that long operations report their progress to.
    pub fn watcher(&self) -> &Watcher {
        &self.watcher
    }

    /// Returns the environment of the commands that run in this repository.
    pub fn environment(&self) -> &Environment {
        &self.env
    }

    /// Returns the directory with the objects of the push whose hook this process is.
    ///
    /// Refs cannot be updated as long as the objects are there. `None` outside of such a hook.
    pub(crate) fn quarantine(&self) -> Option<PathBuf> {
        let path = PathBuf::from(self.env.get("GIT_QUARANTINE_PATH")?);
        let parent = path.parent()?.canonicalize().ok()?;
        let objects = self.common_dir.join("objects").canonicalize().ok()?;
        if parent == objects { Some(path) } else { None }
    }

    /// Returns the commit that a revision names: a branch, a tag, an id, `HEAD~2`.
    ///
    /// Returns `None` if the revision does not name a commit. Fails if refs with several values
    /// have the name: others can push a tag that has the name of a branch here, or the first digits
    /// of a commit.
    pub fn resolve(&self, rev: &str) -> Result<Option<Oid>, RepoError> {
        if let Some((revision, commit)) = self.pinned.as_deref()
            && revision == rev
        {
            return Ok(Some(*commit));
        }
        let name = name_of_revision(rev);
        let Some(commit) = self.rev_parse(rev, "^{commit}")? else {
            self.check_short_id(name)?;
            return Ok(None);
        };
        let is_whole_id = name.parse::<Oid>().is_ok();
        let meant = if is_whole_id {
            Vec::new()
        } else {
            refs_meant_by(name)
        };
        if meant.is_empty() {
            return Ok(Some(commit));
        }
        let mut found = self.list_at_least(meant.iter().map(String::as_str))?;
        found.retain(|name, _| meant.contains(name));
        if name.starts_with("refs/") {
            // If no ref has this full name, Git has resolved another ref in its place.
            return Ok(if found.is_empty() { None } else { Some(commit) });
        }
        let values: BTreeSet<_> = found.values().collect();
        // People could take the name of the ref for the short id of an object that is here.
        let is_short_id = values.len() == 1
            && name.len() >= SHORT_ID
            && !self.ids_that_begin_with(name)?.is_empty();
        if values.len() > 1 || is_short_id {
            return Err(RepoError::Ambiguous {
                name: clean_text(name),
                meanings: found.into_keys().collect(),
            });
        }
        Ok(Some(commit))
    }

    /// Returns the same repository, in which a revision resolves as it does now, even if it moves.
    pub fn pinning(&self, rev: &str) -> Result<Repo, RepoError> {
        Ok(Repo {
            pinned: self
                .resolve(rev)?
                .map(|commit| Arc::new((rev.to_owned(), commit))),
            ..self.clone()
        })
    }

    /// Fails if the ids of several commits begin with this text. Git then says that it finds none.
    fn check_short_id(&self, text: &str) -> Result<(), RepoError> {
        let mut commits = Vec::new();
        for id in self.ids_that_begin_with(text)? {
            let id = id.to_string();
            if self.rev_parse(&id, "^{commit}")?.is_some() {
                commits.push(id);
            }
        }
        if commits.len() > 1 {
            return Err(RepoError::Ambiguous {
                name: clean_text(text),
                meanings: commits,
            });
        }
        Ok(())
    }

    /// Returns the objects whose ids begin with this text. Returns none if Git does not take the
    /// text for a short id.
    fn ids_that_begin_with(&self, text: &str) -> Result<Vec<Oid>, RepoError> {
        if text.len() < SHORTEST_ID || !text.bytes().all(|b| b.is_ascii_hexdigit()) {
            return Ok(Vec::new());
        }
        let option = format!("--disambiguate={text}");
        let output = self.git("rev-parse").arg(option).output()?;
        Ok(git::parse_oids("rev-parse", &output.stdout)?)
    }

    /// Returns the commit or the annotated tag that a revision names. The tag is not peeled.
    ///
    /// Returns `None` if the revision names neither.
    pub fn resolve_tag(&self, rev: &str) -> Result<Option<Oid>, RepoError> {
        Ok(self.resolve(rev)?.and(self.rev_parse(rev, "")?))
    }

    /// Returns the tree that the last merge in this working tree has computed.
    pub fn merged_tree(&self) -> Result<Option<Oid>, RepoError> {
        self.rev_parse("AUTO_MERGE", "^{tree}")
    }

    fn rev_parse(&self, rev: &str, peel: &str) -> Result<Option<Oid>, RepoError> {
        if rev.is_empty() || rev.starts_with('^') || rev.contains('\0') {
            return Ok(None);
        }
        let output = self
            .git("rev-parse")
            .args(["--verify", "--quiet", "--end-of-options"])
            .arg(format!("{rev}{peel}"))
            .output()?;
        match output.status.code() {
            Some(0) => Ok(Some(parse_oid("rev-parse", output.stdout.trim_ascii())?)),
            Some(1 | 128) if output.stderr.is_empty() => Ok(None),
            // Git has the same statuses for an unknown name and for an object that it cannot read.
            Some(1 | 128) => match Damage::find(self.git_dir()) {
                Some(damage) => Err(damage.into()),
                None => Ok(None),
            },
            _ => Err(git::failed("rev-parse", &output).into()),
        }
    }

    /// Runs the hooks of this name as Git would, without arguments and input. There may be no hook.
    ///
    /// The inner error is the message of a hook that refused.
    pub(crate) fn run_hook(&self, name: &str) -> Result<Result<(), String>, RepoError> {
        let output = self
            .git("hook")
            .args(["run", "--ignore-missing", name])
            .output()?;
        Ok(if output.status.success() {
            Ok(())
        } else {
            Err(output.message())
        })
    }

    /// Runs the hooks of this name as Git would in a working tree in which `branch` is checked out.
    ///
    /// The inner error is the message of a hook that refused.
    pub fn run_hook_on(&self, name: &str, branch: &str) -> Result<Result<(), String>, RepoError> {
        if self.head()?.as_deref() == Some(branch) {
            return self.run_hook(name);
        }
        // A git directory like that of a linked worktree, which nobody else sees.
        let parent = self.env.temp_dir();
        let failed = RepoError::io(&parent);
        let directory = tempfile::tempdir_in(&parent).map_err(failed)?;
        let write = |name: &str, bytes: &[u8]| std::fs::write(directory.path().join(name), bytes);
        let common = self.common_dir.as_os_str().as_encoded_bytes();
        write("commondir", common).map_err(failed)?;
        write("HEAD", format!("ref: {branch}\n").as_bytes()).map_err(failed)?;
        if let Ok(settings) = std::fs::read(self.own_dir.join("config.worktree")) {
            write("config.worktree", &settings).map_err(failed)?;
        }
        let elsewhere = Repo {
            own_dir: directory.path().to_owned(),
            settings: SettingsCache::default(),
            ..self.clone()
        };
        if !self.refs_are_files()? {
            // With reftable, the file HEAD only marks a git directory.
            std::fs::create_dir(directory.path().join("reftable")).map_err(failed)?;
            elsewhere.git("symbolic-ref").args(["HEAD", branch]).run()?;
        }
        elsewhere.run_hook(name)
    }

    /// Returns a git command in another git directory, with the environment of this repository.
    pub(super) fn git_in(&self, git_dir: &Path, name: &'static str) -> GitCommand {
        GitCommand::new(&self.env, git_dir, name).git_dir(git_dir)
    }

    /// Returns a git command in this repository.
    pub(super) fn git(&self, name: &'static str) -> GitCommand {
        let command = GitCommand::new(&self.env, &self.work_dir, name).git_dir(&self.own_dir);
        if let Some(scratch) = self.scratch_objects() {
            let own = quoted(&self.common_dir.join("objects"));
            return command
                .env("GIT_OBJECT_DIRECTORY", scratch)
                .env("GIT_ALTERNATE_OBJECT_DIRECTORIES", own);
        }
        match self.quarantine() {
            Some(path) => command.env("GIT_ALTERNATE_OBJECT_DIRECTORIES", quoted(&path)),
            None => command,
        }
    }
}

/// Quotes a path for a list of paths, so that git does not split it at a colon.
pub(super) fn quoted(path: &Path) -> std::ffi::OsString {
    let text = path.to_string_lossy();
    if text.contains([':', '"', '\\', '\n']) {
        let escaped = text
            .replace('\\', "\\\\")
            .replace('"', "\\\"")
            .replace('\n', "\\n");
        return format!("\"{escaped}\"").into();
    }
    path.into()
}

/// Returns whether a git directory is still one. That it exists proves nothing: Git or a build cache
/// may create it again at the old path, by writing while the clone is moved.
pub(super) fn has_head(git_dir: &Path) -> bool {
    // With `core.preferSymlinkRefs`, this is a link that dangles while its branch is packed.
    git_dir.join("HEAD").symlink_metadata().is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;
    use crate::repo::{Expect, ObjectKind, RefEdit, RefError};

    fn environment_with(sandbox: &Sandbox, extra: &[(&str, &Path)]) -> Environment {
        let own = ["HOME", "GIT_CONFIG_GLOBAL", "GIT_CONFIG_NOSYSTEM", "PATH"];
        let kept = own
            .iter()
            .map(|name| ((*name).into(), sandbox.env().get(name).unwrap().to_owned()));
        Environment::scrubbed(kept.chain(extra.iter().map(|(n, v)| ((*n).into(), (*v).into()))))
    }

    #[test]
    fn a_repository_is_gone_without_its_head_but_not_with_a_dangling_link_there() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("main");
        let head = repo.git_dir().join("HEAD");
        std::fs::remove_file(&head).unwrap();
        assert!(repo.is_gone());
        std::os::unix::fs::symlink("refs/heads/packed", &head).unwrap();
        assert!(!repo.is_gone());
    }

    #[test]
    fn a_repository_is_found_from_a_subdirectory_a_worktree_and_its_git_directory() {
        let sandbox = Sandbox::new();
        let main = sandbox.with_worktree("main");
        let top = sandbox.path().join("main").canonicalize().unwrap();
        let commit = sandbox.commit_text(&main, &[], &[("sub/f", "x")]);
        sandbox.git(&top, &["update-ref", "HEAD", &commit.to_string()]);
        sandbox.git(&top, &["reset", "--quiet", "--hard"]);
        sandbox.git(
            &top,
            &["worktree", "add", "--quiet", "-b", "other", "../linked"],
        );

        let sub = Repo::discover_with(&top.join("sub"), sandbox.env()).unwrap();
        assert_eq!(
            (sub.git_dir(), sub.work_dir(), sub.is_bare()),
            (&*top.join(".git"), &*top, false)
        );

        let linked = Repo::discover_with(&sandbox.path().join("linked"), sandbox.env()).unwrap();
        assert_eq!(linked.git_dir(), top.join(".git"));
        assert_eq!(
            linked.work_dir(),
            sandbox.path().join("linked").canonicalize().unwrap()
        );
        assert_eq!(linked.head().unwrap().as_deref(), Some("refs/heads/other"));
        assert_eq!(main.head().unwrap().as_deref(), Some("refs/heads/main"));

        let opened = Repo::open_with(&top.join(".git"), sandbox.env()).unwrap();
        assert_eq!(
            (opened.git_dir(), opened.work_dir()),
            (&*top.join(".git"), &*top)
        );

        let bare = sandbox.bare("bare");
        let found = Repo::discover_with(&bare.git_dir().join("refs"), sandbox.env()).unwrap();
        assert!(found.is_bare() && found.git_dir() == bare.git_dir());
    }

    #[test]
    fn no_variable_of_the_caller_leads_to_another_repository() {
        let sandbox = Sandbox::new();
        let here = sandbox.bare("here");
        let other = sandbox.bare("other");
        let commit = sandbox.commit_text(&other, &[], &[("f", "x")]);
        sandbox.git(
            other.git_dir(),
            &["update-ref", "refs/heads/main", &commit.to_string()],
        );
        let objects = other.git_dir().join("objects");
        let env = environment_with(
            &sandbox,
            &[
                ("GIT_DIR", other.git_dir()),
                ("GIT_COMMON_DIR", other.git_dir()),
                ("GIT_OBJECT_DIRECTORY", &objects),
                ("GIT_NAMESPACE", Path::new("x")),
            ],
        );
        let repo = Repo::discover_with(here.git_dir(), env).unwrap();
        assert_eq!(repo.git_dir(), here.git_dir());
        assert!(repo.list(&[]).unwrap().is_empty());
        assert_eq!(repo.resolve(&commit.to_string()).unwrap(), None);
        assert!(!repo.objects().unwrap().contains(commit).unwrap());
    }

    #[test]
    fn a_directory_without_a_readable_repository_is_refused_with_the_reason() {
        let sandbox = Sandbox::new();
        let nowhere = Repo::discover_with(&sandbox.path().join("home"), sandbox.env());
        assert!(matches!(nowhere, Err(RepoError::NotARepository { .. })));
    }

    #[test]
    fn revisions_resolve_to_commits_and_ignore_grafts_and_replacements() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let two = sandbox.commit_text(&repo, &[one], &[("f", "2")]);
        let stranger = sandbox.commit_text(&repo, &[], &[("f", "3")]);
        sandbox.git(
            repo.git_dir(),
            &["update-ref", "refs/heads/main", &two.to_string()],
        );
        sandbox.git(repo.git_dir(), &["tag", "-a", "-m", "t", "v1", "main"]);
        std::fs::create_dir_all(repo.git_dir().join("info")).unwrap();
        std::fs::write(
            repo.git_dir().join("info/grafts"),
            format!("{two} {stranger}\n"),
        )
        .unwrap();
        sandbox.git(
            repo.git_dir(),
            &["replace", &one.to_string(), &stranger.to_string()],
        );

        assert_eq!(repo.resolve("v1").unwrap(), Some(two));
        assert_eq!(repo.resolve("main~1").unwrap(), Some(one));
        for none in [
            "",
            "nothing",
            "main^{tree}",
            "main:f",
            "^main",
            "--all",
            "-h",
            "a\0b",
            "main..main",
            "@{u}",
        ] {
            assert_eq!(repo.resolve(none).unwrap(), None, "{none:?}");
        }
        let objects = repo.objects().unwrap();
        assert!(objects.is_ancestor(one, two).unwrap());
        assert!(!objects.is_ancestor(stranger, two).unwrap());
        assert_ne!(objects.read(one).unwrap(), objects.read(stranger).unwrap());
    }

    #[test]
    fn a_revision_names_its_own_ref_and_no_other() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let two = sandbox.commit_text(&repo, &[one], &[("f", "2")]);
        let put = |name: &str, value: Oid| {
            let value = value.to_string();
            sandbox.git(repo.git_dir(), &["update-ref", name, &value]);
        };
        // Git finds this one by the full name of a branch that does not exist.
        put("refs/tags/refs/heads/topic", one);
        assert_eq!(repo.resolve("refs/heads/topic").unwrap(), None);
        put("refs/heads/topic", two);
        assert_eq!(repo.resolve("refs/heads/topic").unwrap(), Some(two));
        assert_eq!(repo.resolve("refs/heads/topic~1").unwrap(), Some(one));
        assert_eq!(repo.resolve("topic").unwrap(), Some(two));
        // A tag that somebody pushed, with the name of the branch.
        put("refs/tags/topic", one);
        for ambiguous in ["topic", "topic~0", "topic^{commit}"] {
            let found = repo.resolve(ambiguous);
            assert!(
                matches!(&found, Err(RepoError::Ambiguous { meanings, .. }) if meanings.len() == 2),
                "{ambiguous}: {found:?}"
            );
        }
        assert_eq!(repo.resolve("heads/topic").unwrap(), Some(two));
        put("refs/tags/topic", two);
        assert_eq!(repo.resolve("topic").unwrap(), Some(two));
        // And one with the short id of a commit.
        let (whole, short) = (two.to_string(), two.short());
        assert_eq!(repo.resolve(&short).unwrap(), Some(two));
        put(&format!("refs/tags/{short}"), one);
        let found = repo.resolve(&short);
        assert!(
            matches!(found, Err(RepoError::Ambiguous { .. })),
            "{found:?}"
        );
        put(&format!("refs/tags/{whole}"), one);
        assert_eq!(repo.resolve(&whole).unwrap(), Some(two));
    }

    #[test]
    fn a_short_id_that_begins_several_commits_is_ambiguous() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let first = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let objects = repo.objects().unwrap();
        let raw = objects.expect(first, ObjectKind::Commit).unwrap();
        // Among some hundred commits, two begin with the same four digits.
        let mut known = std::collections::BTreeMap::new();
        let (short, pair) = (0..)
            .find_map(|n| {
                let other = [&raw[..], n.to_string().as_bytes()].concat();
                let id = objects.write_commit(&other).unwrap().to_string();
                let short = id[..SHORTEST_ID].to_owned();
                let before = known.insert(short.clone(), id.clone())?;
                Some((short, BTreeSet::from([before, id])))
            })
            .unwrap();
        for rev in [short.clone(), format!("{short}~0")] {
            let found = repo.resolve(&rev);
            let Err(RepoError::Ambiguous { meanings, .. }) = found else {
                panic!("{rev}: {found:?}")
            };
            assert_eq!(meanings.into_iter().collect::<BTreeSet<_>>(), pair);
        }
        assert_eq!(repo.resolve("nowhere").unwrap(), None);
    }

    #[test]
    fn objects_in_quarantine_can_be_read_and_refs_cannot_move() {
        let sandbox = Sandbox::new();
        let plain = sandbox.bare("a:b");
        let known = sandbox.commit_text(&plain, &[], &[("f", "1")]);
        let other = sandbox.bare("other");
        let pushed = sandbox.commit_text(&other, &[], &[("f", "2")]);
        let quarantine = plain
            .git_dir()
            .join("objects")
            .join("tmp_objdir-incoming-x");
        std::fs::rename(other.git_dir().join("objects"), &quarantine).unwrap();
        assert!(!plain.objects().unwrap().contains(pushed).unwrap());

        let env = environment_with(&sandbox, &[("GIT_QUARANTINE_PATH", &quarantine)]);
        let repo = Repo::open_with(plain.git_dir(), env).unwrap();
        let objects = repo.objects().unwrap();
        assert!(objects.contains(pushed).unwrap() && objects.contains(known).unwrap());
        assert_eq!(repo.resolve(&pushed.to_string()).unwrap(), Some(pushed));
        let edit = RefEdit {
            name: "refs/heads/main".into(),
            old: Expect::Absent,
            new: Some(known),
        };
        assert!(matches!(
            repo.transaction(&[edit]),
            Err(RefError::Refused { .. })
        ));
        assert_eq!(plain.read("refs/heads/main").unwrap(), None);
    }
}
