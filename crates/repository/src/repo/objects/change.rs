//! Compares the files of two commits: the changed paths, and a digest of the change that does not
//! depend on SHA-1 (`ledger-spec/change.md`).
//!
//! Reads raw objects only. Knows nothing of what the comparison is for.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::{Digest, Oid};
use sha2::{Digest as _, Sha256};

use super::database::{Objects, check_limit};
use super::tree::{self, TreeEntry};
use crate::repo::RepoError;

/// The largest number of components of a path.
pub(crate) const MAX_DEPTH: usize = 128;
/// What an error calls that limit.
pub(super) const TOO_DEEP: &str = "components in a path";
/// The largest number of paths that a change may touch, and of pairs of directories that are
/// compared to find these paths. It is smaller in the tests of this crate, so that they reach it.
pub(crate) const MAX_PATHS: usize = if cfg!(test) { 4_000 } else { 4_000_000 };
/// The largest number of bytes of all paths of a change together.
pub(crate) const MAX_PATH_BYTES: usize = if cfg!(test) { 1 << 22 } else { 1 << 30 };

/// A change is walked only once if its paths have at most this many bytes. A larger one is counted
/// first.
const SMALL_CHANGE: usize = if cfg!(test) { 1 << 8 } else { 1 << 18 };
/// For how many pairs of directories a walk remembers what it has counted.
const SIZES_KEPT: usize = 1 << 14;

/// How many changed files are hashed together.
const FILES_AT_ONCE: usize = if cfg!(test) { 1 << 3 } else { 1 << 13 };

/// The first line of the bytes that a state digest covers.
const STATE_HEADER: &str = "git-quorum state v1\n";

/// A file, symbolic link or submodule on one side of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TreeFile {
    /// The mode, as the tree has it.
    pub mode: u32,
    /// The content.
    pub oid: Oid,
}

impl TreeFile {
    /// Returns whether this is neither a symbolic link nor a submodule.
    pub fn is_regular(self) -> bool {
        matches!(self.mode, 0o100_644 | 0o100_664 | 0o100_755)
    }

    pub fn is_executable(self) -> bool {
        self.mode == 0o100_755
    }

    pub fn is_directory(self) -> bool {
        self.mode == tree::TREE
    }

    pub fn is_link(self) -> bool {
        self.mode == 0o120_000
    }

    pub fn is_submodule(self) -> bool {
        self.mode == tree::GITLINK
    }
}

/// A path that differs between two commits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangedFile {
    /// The whole path.
    pub path: Vec<u8>,
    /// The file before. `None` if the change adds it.
    pub old: Option<TreeFile>,
    /// The file after. `None` if the change removes it.
    pub new: Option<TreeFile>,
}

impl Objects {
    /// Returns the digest of the change between the trees of two commits.
    ///
    /// The digest is the SHA-256 of one line for each changed path. Lines are sorted by the bytes
    /// of the path. A line has these parts: path, NUL, old mode, space, new mode, space, SHA-256 of
    /// the old content, space, SHA-256 of the new content, line feed. A mode has six octal digits.
    /// An absent side has mode `000000` and 64 zeros. The content of a submodule is its commit id
    /// in hexadecimal. `None` stands for an empty tree.
    ///
    /// # Errors
    /// If an object cannot be read, or the change exceeds a limit.
    pub fn change_digest(&self, from: Option<Oid>, to: Option<Oid>) -> Result<Digest, RepoError> {
        let mut digest = ChangeDigest::of(self);
        let before = self.tree_of_side(from)?;
        let after = self.tree_of_side(to)?;
        self.walk_trees(before, after, &mut |file| digest.add(file))?;
        digest.finish()
    }

    /// Returns the digest of the change from nothing to a commit, which covers all its files.
    pub(crate) fn state_root(&self, commit: Option<Oid>) -> Result<Digest, RepoError> {
        // Only `start` remembers such a digest, because a refused push must leave nothing.
        if self.remembers_digests
            && let Some(tree) = self.tree_of_side(commit)?
            && let Some(digest) = self.repo().known_digest(tree)
        {
            return Ok(digest);
        }
        // Each open change of a branch without a decision needs the same one.
        if let Some(&(known, digest)) = self.first_state_root.get()
            && commit == Some(known)
        {
            return Ok(digest);
        }
        let digest = self.change_digest(None, commit)?;
        if let Some(commit) = commit {
            self.first_state_root.get_or_init(|| (commit, digest));
        }
        Ok(digest)
    }

    /// Returns the digest of the state that a change leads to.
    ///
    /// The digest is the SHA-256 of four parts. First come three lines: a fixed one, the previous
    /// state in hexadecimal, and the change in hexadecimal. Then come the raw bytes of the commit
    /// or annotated tag `to`, if there is one.
    pub fn state_digest(
        &self,
        previous: Digest,
        change: Digest,
        to: Option<Oid>,
    ) -> Result<Digest, RepoError> {
        let mut hash = Sha256::new();
        hash.update(format!("{STATE_HEADER}{previous}\n{change}\n"));
        if let Some(value) = to {
            // A tag of anything but a commit has no state, so this is an error then.
            self.peel(value)?;
            hash.update(self.read_whole(value)?.data);
        }
        Ok(Digest::new(hash.finalize().into()))
    }

    /// Returns the changed paths between two commits, sorted by their bytes. `None` stands for an
    /// empty tree.
    pub fn changed_paths(
        &self,
        from: Option<Oid>,
        to: Option<Oid>,
    ) -> Result<Vec<Vec<u8>>, RepoError> {
        let mut paths = Vec::new();
        let (before, after) = (self.tree_of_side(from)?, self.tree_of_side(to)?);
        self.walk_trees(before, after, &mut |change| {
            paths.push(change.path);
            Ok(())
        })?;
        Ok(paths)
    }

    /// Returns the same paths as [`Objects::changed_paths`], each with both sides.
    pub fn changed_files(
        &self,
        from: Option<Oid>,
        to: Option<Oid>,
    ) -> Result<Vec<ChangedFile>, RepoError> {
        self.changed_files_of_trees(self.tree_of_side(from)?, self.tree_of_side(to)?)
    }

    /// Does what [`Objects::changed_files`] does, for two trees.
    pub fn changed_files_of_trees(
        &self,
        old: Option<Oid>,
        new: Option<Oid>,
    ) -> Result<Vec<ChangedFile>, RepoError> {
        let mut files = Vec::new();
        self.walk_trees(old, new, &mut |file| {
            files.push(file);
            Ok(())
        })?;
        Ok(files)
    }

    /// Passes each changed path to `sink`, but none of a change that exceeds a limit.
    fn walk_trees(
        &self,
        old: Option<Oid>,
        new: Option<Oid>,
        sink: Sink<'_>,
    ) -> Result<(), RepoError> {
        let mut files = Vec::new();
        let mut collect = |file| {
            files.push(file);
            Ok(())
        };
        let mut first = Walk::new(self, &mut collect, SMALL_CHANGE);
        first.trees(old, new)?;
        if first.only_counts() {
            Walk::new(self, sink, usize::MAX).trees(old, new)
        } else {
            files.into_iter().try_for_each(sink)
        }
    }

    /// Returns the tree of one side of a change. Returns `None` if that side has no commit.
    pub(super) fn tree_of_side(&self, commit: Option<Oid>) -> Result<Option<Oid>, RepoError> {
        match commit {
            Some(oid) => self.tree_of(self.peel(oid)?).map(Some),
            None => Ok(None),
        }
    }
}

/// A function that receives changed paths.
type Sink<'a> = &'a mut dyn FnMut(ChangedFile) -> Result<(), RepoError>;

/// A walk through two trees at once.
///
/// Git sorts a directory as if its name ended with a slash, so the walk visits paths in the order
/// of their bytes.
struct Walk<'a> {
    objects: &'a Objects,
    sink: Sink<'a>,
    /// After this many bytes of paths, the walk only counts.
    passed_bytes: usize,
    /// What it has counted in pairs of directories since then. Trees can repeat each other.
    sizes: BTreeMap<[Option<Oid>; 2], Size>,
    size: Size,
    /// The current path.
    path: Vec<u8>,
    depth: usize,
}

/// What the limits of a change count.
#[derive(Clone, Copy, Default)]
struct Size {
    /// The number of changed paths.
    paths: usize,
    /// The bytes of all changed paths.
    bytes: usize,
    /// The number of compared pairs of directories. A few trees that contain each other many
    /// times have more directories than any program can walk through. So this number has a limit.
    folders: usize,
}

impl<'a> Walk<'a> {
    fn new(objects: &'a Objects, sink: Sink<'a>, passed_bytes: usize) -> Self {
        Self {
            objects,
            sink,
            passed_bytes,
            sizes: BTreeMap::new(),
            size: Size::default(),
            path: Vec::new(),
            depth: 0,
        }
    }

    fn only_counts(&self) -> bool {
        self.size.bytes > self.passed_bytes
    }

    /// Counts what lies at the current path, which `more` leaves out of its bytes.
    fn count(&mut self, oid: Oid, more: Size) -> Result<(), RepoError> {
        let Size {
            paths,
            bytes,
            folders,
        } = &mut self.size;
        let prefixes = more.paths.saturating_mul(self.path.len());
        *folders += more.folders;
        *paths += more.paths;
        *bytes = (*bytes + more.bytes).saturating_add(prefixes);
        check_limit(oid, *folders, MAX_PATHS, "changed directories")?;
        check_limit(oid, *paths, MAX_PATHS, "changed paths")?;
        check_limit(oid, *bytes, MAX_PATH_BYTES, "bytes of changed paths")
    }

    /// Compares two directories, and everything in them. `None` stands for an absent directory.
    fn trees(&mut self, old: Option<Oid>, new: Option<Oid>) -> Result<(), RepoError> {
        if old == new {
            return Ok(());
        }
        let Some(oid) = new.or(old) else {
            return Ok(());
        };
        if let Some(known) = self.sizes.get(&[old, new]) {
            return self.count(oid, *known);
        }
        let before = self.size;
        self.count(
            oid,
            Size {
                folders: 1,
                ..Size::default()
            },
        )?;
        self.entries(old, new)?;
        if self.only_counts() && self.sizes.len() < SIZES_KEPT {
            let paths = self.size.paths - before.paths;
            let size = Size {
                paths,
                bytes: self.size.bytes - before.bytes - paths * self.path.len(),
                folders: self.size.folders - before.folders,
            };
            self.sizes.insert([old, new], size);
        }
        Ok(())
    }

    /// Compares the entries of two directories.
    fn entries(&mut self, old: Option<Oid>, new: Option<Oid>) -> Result<(), RepoError> {
        let old_raw = self.objects.raw_tree_if_any(old)?;
        let new_raw = self.objects.raw_tree_if_any(new)?;
        let old_entries = tree::entries_if_any(old, &old_raw)?;
        let new_entries = tree::entries_if_any(new, &new_raw)?;
        let mut left = old_entries.iter().copied().peekable();
        let mut right = new_entries.iter().copied().peekable();
        loop {
            // Both lists are sorted. An entry that comes first has no partner on the other side.
            let order = match (left.peek(), right.peek()) {
                (None, None) => return Ok(()),
                (Some(old), Some(new)) => old.key().cmp(new.key()),
                (Some(_), None) => Ordering::Less,
                (None, Some(_)) => Ordering::Greater,
            };
            match order {
                Ordering::Less => self.pair(left.next(), None)?,
                Ordering::Equal => self.pair(left.next(), right.next())?,
                Ordering::Greater => self.pair(None, right.next())?,
            }
        }
    }

    /// Compares two entries with the same name and kind, or handles one entry without a partner.
    fn pair(
        &mut self,
        old: Option<TreeEntry<'_>>,
        new: Option<TreeEntry<'_>>,
    ) -> Result<(), RepoError> {
        let Some(entry) = new.or(old) else {
            return Ok(());
        };
        let before = self.path.len();
        self.path.extend_from_slice(entry.name);
        if entry.is_tree() {
            self.folder(entry.oid, old.map(|e| e.oid), new.map(|e| e.oid))?;
        } else if old.map(item) != new.map(item) {
            self.count(
                entry.oid,
                Size {
                    paths: 1,
                    ..Size::default()
                },
            )?;
            if !self.only_counts() {
                (self.sink)(ChangedFile {
                    path: self.path.clone(),
                    old: old.map(item),
                    new: new.map(item),
                })?;
            }
        }
        self.path.truncate(before);
        Ok(())
    }

    /// Compares two directories below the current path. `oid` names one of them in errors.
    fn folder(&mut self, oid: Oid, old: Option<Oid>, new: Option<Oid>) -> Result<(), RepoError> {
        self.path.push(b'/');
        self.depth += 1;
        // A directory has at least one more component below it.
        check_limit(oid, self.depth + 1, MAX_DEPTH, TOO_DEEP)?;
        self.trees(old, new)?;
        self.depth -= 1;
        Ok(())
    }
}

fn item(entry: TreeEntry<'_>) -> TreeFile {
    TreeFile {
        mode: entry.mode,
        oid: entry.oid,
    }
}

fn mode(item: Option<TreeFile>) -> String {
    format!("{:06o}", item.map_or(0, |item| item.mode))
}

/// Hashes changed files in their order. It collects a few at a time, so that threads can read their
/// contents.
struct ChangeDigest<'a> {
    objects: &'a Objects,
    hash: Sha256,
    waiting: Vec<ChangedFile>,
    /// The digests of the blobs so far. Many paths can have one content.
    blobs: BTreeMap<Oid, Digest>,
}

impl<'a> ChangeDigest<'a> {
    fn of(objects: &'a Objects) -> Self {
        Self {
            objects,
            hash: Sha256::new(),
            waiting: Vec::new(),
            blobs: BTreeMap::new(),
        }
    }

    fn add(&mut self, file: ChangedFile) -> Result<(), RepoError> {
        self.waiting.push(file);
        if self.waiting.len() >= FILES_AT_ONCE {
            self.hash_waiting()?;
        }
        Ok(())
    }

    fn finish(mut self) -> Result<Digest, RepoError> {
        self.hash_waiting()?;
        Ok(Digest::new(self.hash.finalize().into()))
    }

    fn hash_waiting(&mut self) -> Result<(), RepoError> {
        let files = std::mem::take(&mut self.waiting);
        let sides = files.iter().flat_map(|it| [it.old, it.new]).flatten();
        let blobs = sides.filter(|it| !it.is_submodule()).map(|it| it.oid);
        let mut new = BTreeSet::from_iter(blobs);
        new.retain(|it| !self.blobs.contains_key(it));
        let digests = self.objects.blob_digests(&Vec::from_iter(new))?;
        self.blobs.extend(digests);
        for file in files {
            let modes = format!("{} {}", mode(file.old), mode(file.new));
            let old = self.content(file.old)?;
            let new = self.content(file.new)?;
            self.hash.update(file.path);
            self.hash.update(format!("\0{modes} {old} {new}\n"));
        }
        Ok(())
    }

    /// Returns the digest of the content of one side of a change.
    fn content(&self, side: Option<TreeFile>) -> Result<Digest, RepoError> {
        match side {
            None => Ok(Digest::new([0; 32])),
            Some(it) if it.is_submodule() => Ok(Digest::of(it.oid.to_string().as_bytes())),
            Some(it) => (self.blobs.get(&it.oid).copied()).ok_or(RepoError::Missing(it.oid)),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use git_quorum_core::id::ObjectFormat;

    use super::*;
    use crate::repo::Repo;
    use crate::repo::testing::{Dice, Sandbox};

    const EMPTY_TREE: Oid = ObjectFormat::Sha1.empty_tree();

    /// Computes the change digest from git's own diff, `git cat-file` and a sort.
    fn by_git(sandbox: &Sandbox, dir: &Path, from: Oid, to: Oid) -> (Digest, Vec<Vec<u8>>) {
        let args = [
            "diff-tree",
            "-r",
            "-z",
            "--no-renames",
            "--raw",
            "--no-abbrev",
            &from.to_string(),
            &to.to_string(),
        ];
        let printed = sandbox.git_bytes(dir, &args, b"");
        let fields: Vec<&[u8]> = printed
            .split(|b| *b == 0)
            .filter(|f| !f.is_empty())
            .collect();
        let mut lines = BTreeMap::new();
        for pair in fields.chunks(2) {
            let words: Vec<&str> = std::str::from_utf8(&pair[0][1..])
                .unwrap()
                .split(' ')
                .collect();
            let content = |mode: &str, oid: &str| match mode {
                "000000" => "0".repeat(64),
                "160000" => Digest::of(oid.as_bytes()).to_string(),
                _ => {
                    Digest::of(&sandbox.git_bytes(dir, &["cat-file", "blob", oid], b"")).to_string()
                }
            };
            let (old, new) = (content(words[0], words[2]), content(words[1], words[3]));
            let text = format!("{} {} {old} {new}\n", words[0], words[1]);
            // Git lists each path once. A file that becomes a directory gives two different paths.
            assert!(lines.insert(pair[1].to_vec(), text).is_none());
        }
        let mut bytes = Vec::new();
        for (path, text) in &lines {
            bytes.extend_from_slice(path);
            bytes.push(0);
            bytes.extend_from_slice(text.as_bytes());
        }
        (Digest::of(&bytes), lines.into_keys().collect())
    }

    /// Returns files at random paths. There are few names, so that a name is a file in one commit
    /// and a directory in another one.
    fn random_files(dice: &mut Dice) -> BTreeMap<Vec<u8>, (&'static str, Vec<u8>)> {
        const NAMES: [&[u8]; 7] = [b"a", b"a-b", b"a.b", b"a0", b"\xff\xfe", b"line\nend", b"z"];
        let mut files: BTreeMap<Vec<u8>, (&str, Vec<u8>)> = BTreeMap::new();
        for _ in 0..14 {
            let depth = 1 + dice.roll(3);
            let path = (0..depth)
                .map(|_| NAMES[dice.roll(NAMES.len())])
                .collect::<Vec<_>>()
                .join(&b'/');
            let clash = |other: &Vec<u8>| {
                let below = |a: &[u8], b: &[u8]| a.starts_with(b) && a.get(b.len()) == Some(&b'/');
                below(other, &path) || below(&path, other)
            };
            if files.keys().any(clash) {
                continue;
            }
            let mode = ["100644", "100644", "100755", "120000", "160000"][dice.roll(5)];
            let content = match mode {
                "160000" => format!("{:040x}", 1 + dice.roll(3)).into_bytes(),
                _ => format!("content {}", dice.roll(3)).into_bytes(),
            };
            files.insert(path, (mode, content));
        }
        files
    }

    fn commit(
        sandbox: &Sandbox,
        repo: &Repo,
        files: &BTreeMap<Vec<u8>, (&'static str, Vec<u8>)>,
    ) -> Oid {
        let files: Vec<_> = files
            .iter()
            .map(|(path, (mode, content))| (&**path, *mode, &**content))
            .collect();
        sandbox.commit(repo, &[], &files)
    }

    #[test]
    fn the_digest_and_the_paths_agree_with_gits_own_diff_on_random_trees() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let mut dice = Dice(1);
        let empty = sandbox.commit(&repo, &[], &[]);
        let mut commits = vec![empty];
        for _ in 0..10 {
            commits.push(commit(&sandbox, &repo, &random_files(&mut dice)));
        }
        let mut lengths_seen = BTreeSet::new();
        for pair in commits
            .windows(2)
            .chain([&[commits[3], commits[3]][..], &[commits[4], empty][..]])
        {
            let (digest, paths) = by_git(&sandbox, repo.git_dir(), pair[0], pair[1]);
            assert_eq!(
                objects.change_digest(Some(pair[0]), Some(pair[1])).unwrap(),
                digest
            );
            assert_eq!(
                objects.changed_paths(Some(pair[0]), Some(pair[1])).unwrap(),
                paths
            );
            lengths_seen.insert(paths.len().min(3));
        }
        assert_eq!(
            lengths_seen.len(),
            2,
            "some listings must be empty, and some long"
        );
        let (from_empty, _) = by_git(&sandbox, repo.git_dir(), empty, commits[5]);
        assert_eq!(objects.state_root(Some(commits[5])).unwrap(), from_empty);
        assert_eq!(objects.state_root(None).unwrap(), Digest::of(b""));
    }

    #[test]
    fn the_digest_of_one_file_follows_the_documented_rule() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let commit = sandbox.commit(&repo, &[], &[(b"d/f", "100755", b"hi")]);
        let line = format!(
            "d/f\0000000 100755 {} {}\n",
            "0".repeat(64),
            Digest::of(b"hi")
        );
        let objects = repo.objects().unwrap();
        let change = objects.state_root(Some(commit)).unwrap();
        assert_eq!(change, Digest::of(line.as_bytes()));

        let raw = sandbox.git_bytes(
            repo.git_dir(),
            &["cat-file", "commit", &commit.to_string()],
            b"",
        );
        let previous = Digest::new([0xab; 32]);
        let head = format!("git-quorum state v1\n{}\n{change}\n", "ab".repeat(32));
        let with_commit = objects
            .state_digest(previous, change, Some(commit))
            .unwrap();
        assert_eq!(with_commit, Digest::of(&[head.as_bytes(), &raw].concat()));
        assert_eq!(
            objects.state_digest(previous, change, None).unwrap(),
            Digest::of(head.as_bytes())
        );
    }

    fn store(sandbox: &Sandbox, repo: &Repo, kind: &str, raw: &[u8]) -> Oid {
        let args = ["hash-object", "-t", kind, "--literally", "-w", "--stdin"];
        let printed = sandbox.git_bytes(repo.git_dir(), &args, raw);
        std::str::from_utf8(&printed)
            .unwrap()
            .trim()
            .parse()
            .unwrap()
    }

    fn commit_of(sandbox: &Sandbox, repo: &Repo, tree: Oid) -> Oid {
        store(
            sandbox,
            repo,
            "commit",
            format!("tree {tree}\nauthor a <a> 1 +0000\ncommitter a <a> 1 +0000\n\n").as_bytes(),
        )
    }

    fn tree_entry(mode: &str, name: &str, oid: Oid) -> Vec<u8> {
        [mode.as_bytes(), b" ", name.as_bytes(), b"\0", oid.bytes()].concat()
    }

    #[test]
    fn an_object_that_is_missing_malformed_or_of_the_wrong_kind_is_an_error() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let blob = store(&sandbox, &repo, "blob", b"x");
        let inner = store(&sandbox, &repo, "tree", &tree_entry("100644", "f", blob));
        let absent = Oid::new([9; 20]);
        let entry = tree_entry;
        for raw in [
            entry("100644", "f", absent),
            entry("40000", "d", absent),
            entry("100644", "f", inner),
            entry("40000", "d", blob),
            entry("40000", ".git", inner),
            [entry("100644", "b", blob), entry("100644", "a", blob)].concat(),
        ] {
            let commit = commit_of(&sandbox, &repo, store(&sandbox, &repo, "tree", &raw));
            assert!(objects.state_root(Some(commit)).is_err(), "{raw:?}");
            assert!(
                objects.change_digest(Some(commit), None).is_err(),
                "{raw:?}"
            );
        }
        assert!(objects.change_digest(Some(absent), Some(absent)).is_err());
        assert!(objects.state_root(Some(blob)).is_err());
        assert!(
            objects
                .state_root(Some(commit_of(&sandbox, &repo, blob)))
                .is_err()
        );
        assert!(
            objects
                .state_root(Some(commit_of(&sandbox, &repo, inner)))
                .is_ok()
        );
        let submodule = store(&sandbox, &repo, "tree", &entry("160000", "s", absent));
        assert!(
            objects
                .state_root(Some(commit_of(&sandbox, &repo, submodule)))
                .is_ok()
        );
    }

    #[test]
    fn equal_directories_are_not_read_and_the_empty_tree_can_be_missing() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let blob = store(&sandbox, &repo, "blob", b"x");
        let folder = tree_entry("40000", "unread", Oid::new([9; 20]));
        let one = commit_of(&sandbox, &repo, store(&sandbox, &repo, "tree", &folder));
        let raw = [tree_entry("100644", "f", blob), folder].concat();
        let two = commit_of(&sandbox, &repo, store(&sandbox, &repo, "tree", &raw));
        assert_eq!(
            objects.changed_paths(Some(one), Some(two)).unwrap(),
            [b"f".to_vec()]
        );
        assert_eq!(
            objects.change_digest(Some(one), Some(one)).unwrap(),
            Digest::of(b"")
        );
        let empty = commit_of(&sandbox, &repo, EMPTY_TREE);
        assert_eq!(objects.state_root(Some(empty)).unwrap(), Digest::of(b""));
    }

    #[test]
    fn a_path_has_at_most_128_components() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let path = |components: usize| vec!["d"; components].join("/");
        let just = sandbox.commit_text(&repo, &[], &[(&path(MAX_DEPTH), "x")]);
        let over = sandbox.commit_text(&repo, &[], &[(&path(MAX_DEPTH + 1), "x")]);
        assert_eq!(
            objects.changed_paths(None, Some(just)).unwrap(),
            [path(MAX_DEPTH).into_bytes()]
        );
        assert!(matches!(
            objects.changed_paths(None, Some(over)),
            Err(RepoError::TooLarge { .. })
        ));
    }

    #[test]
    #[ignore = "takes long"]
    fn trees_that_contain_each_other_many_times_are_refused() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let blob = store(&sandbox, &repo, "blob", b"x");
        let long = "x".repeat(1 << 20);
        let file = store(&sandbox, &repo, "tree", &tree_entry("100644", "f", blob));
        // Trees without a file, trees with a file in each directory, and trees with long paths.
        for (inner, name, levels) in [
            (EMPTY_TREE, "d", 5),
            (file, "d", 5),
            (file, long.as_str(), 2),
        ] {
            let wide = |inner: Oid| -> Oid {
                let entries: Vec<u8> = (10..60)
                    .flat_map(|n| tree_entry("40000", &format!("{n}{name}"), inner))
                    .collect();
                store(&sandbox, &repo, "tree", &entries)
            };
            let bomb = commit_of(
                &sandbox,
                &repo,
                (0..levels).fold(inner, |inner, _| wide(inner)),
            );
            let refused = objects.change_digest(None, Some(bomb));
            assert!(
                matches!(refused, Err(RepoError::TooLarge { .. })),
                "{refused:?}"
            );
        }
    }

    #[test]
    fn in_a_shallow_clone_an_unknown_ancestry_is_an_error() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let two = sandbox.commit_text(&repo, &[one], &[("f", "2")]);
        let three = sandbox.commit_text(&repo, &[two], &[("f", "3")]);
        let other = sandbox.commit_text(&repo, &[], &[("f", "4")]);
        sandbox.git(
            repo.git_dir(),
            &["update-ref", "refs/heads/main", &three.to_string()],
        );
        sandbox.git(
            repo.git_dir(),
            &["update-ref", "refs/heads/other", &other.to_string()],
        );
        let url = format!("file://{}", repo.git_dir().display());
        let depth = [
            "clone",
            "--quiet",
            "--bare",
            "--depth=2",
            "--no-single-branch",
            &url,
            "cut",
        ];
        sandbox.git(sandbox.path(), &depth);
        let cut = Repo::open_with(&sandbox.path().join("cut"), sandbox.env()).unwrap();
        let objects = cut.objects().unwrap();
        assert!(cut.is_shallow());
        assert!(objects.is_ancestor(two, three).unwrap());
        assert!(
            matches!(objects.is_ancestor(other, three), Err(RepoError::Shallow(oid)) if oid == one)
        );
        assert!(objects.change_digest(Some(two), Some(three)).is_ok());
    }

    #[test]
    fn an_annotated_tag_is_peeled_to_its_commit_and_other_objects_are_refused() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("tags");
        let dir = repo.work_dir();
        let commit = sandbox.commit_text(&repo, &[], &[("a", "1")]);
        let tag = |name: &str, of: &str| -> Oid {
            sandbox.git(dir, &["tag", "-a", "-m", name, name, of]);
            sandbox
                .git(dir, &["rev-parse", name])
                .trim()
                .parse()
                .unwrap()
        };
        let once = tag("once", &commit.to_string());
        let twice = tag("twice", "once");
        let tree = tag("tree", &format!("{commit}^{{tree}}"));
        let objects = repo.objects().unwrap();
        assert_eq!(objects.peel(twice).unwrap(), commit);
        let change = objects.change_digest(None, Some(commit)).unwrap();
        assert_eq!(objects.change_digest(None, Some(twice)).unwrap(), change);
        let state = |oid| objects.state_digest(change, change, Some(oid)).unwrap();
        assert_ne!(state(once), state(commit), "the state binds the tag itself");
        assert!(objects.is_ancestor(commit, once).unwrap());
        assert_eq!(repo.resolve_tag("once").unwrap(), Some(once));
        assert_eq!(repo.resolve("once").unwrap(), Some(commit));
        assert_eq!(repo.resolve_tag("tree").unwrap(), None);
        assert!(
            objects.change_digest(None, Some(tree)).is_err()
                && objects.state_digest(change, change, Some(tree)).is_err()
        );
    }
}
