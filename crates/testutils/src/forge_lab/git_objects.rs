//! Git objects in memory. Computes digests and merges on its own, so that it can serve as an oracle
//! for the program.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::write::ZlibEncoder;
use git_quorum_core::id::{Digest, ObjectFormat, Oid};

/// The text of each file, by its path.
pub type Files = BTreeMap<String, String>;

/// New texts for some paths. An empty text deletes the file.
pub type Edits<'a> = &'a [(&'a str, &'a str)];

/// An object: `blob`, `tree` or `commit`, and its bytes.
#[derive(Debug, Clone, PartialEq)]
pub struct GitObject {
    pub kind: String,
    pub raw: Vec<u8>,
}

/// An object database. A test may remove objects, or give them other bytes.
#[derive(Debug, Clone)]
pub struct GitObjects {
    pub format: ObjectFormat,
    pub all: BTreeMap<Oid, GitObject>,
}

impl GitObjects {
    pub fn new(format: ObjectFormat) -> Self {
        let all = BTreeMap::new();
        Self { format, all }
    }

    /// Stores an object, even if it is malformed.
    pub fn store(&mut self, kind: &str, raw: Vec<u8>) -> Oid {
        let format = match self.format {
            ObjectFormat::Sha1 => git2::ObjectFormat::Sha1,
            ObjectFormat::Sha256 => git2::ObjectFormat::Sha256,
        };
        let object_type = git2::ObjectType::from_str(kind).unwrap();
        let hashed = git2::Oid::hash_object_ext(object_type, &raw, format).unwrap();
        let oid = Oid::read_bytes(hashed.as_bytes()).unwrap();
        let kind = kind.to_owned();
        self.all.insert(oid, GitObject { kind, raw });
        oid
    }

    /// Stores files and their trees. Returns the tree at the top.
    pub fn store_tree(&mut self, files: &Files) -> Oid {
        let mut directories: BTreeMap<&str, Files> = BTreeMap::new();
        // Git sorts a directory as if its name ended with a slash.
        let mut entries = BTreeMap::new();
        for (path, text) in files {
            if let Some((name, rest)) = path.split_once('/') {
                let below = directories.entry(name).or_default();
                below.insert(rest.to_owned(), text.clone());
            } else {
                let blob = self.store("blob", text.clone().into_bytes());
                entries.insert(path.clone(), (format!("100644 {path}\0"), blob));
            }
        }
        for (name, below) in directories {
            let tree = self.store_tree(&below);
            entries.insert(format!("{name}/"), (format!("40000 {name}\0"), tree));
        }
        let mut raw = Vec::new();
        for (start, oid) in entries.values() {
            raw.extend_from_slice(start.as_bytes());
            raw.extend_from_slice(oid.bytes());
        }
        self.store("tree", raw)
    }

    /// Returns the bytes of a commit or blob as text.
    pub fn text(&self, oid: Oid) -> &str {
        str::from_utf8(&self.all[&oid].raw).unwrap()
    }

    /// Returns the first line of a commit that begins with this word.
    pub fn header(&self, commit: Oid, word: &str) -> Option<&str> {
        self.text(commit).lines().find(|it| it.starts_with(word))
    }

    pub fn tree_of(&self, commit: Oid) -> Oid {
        self.header(commit, "tree ").unwrap()[5..].parse().unwrap()
    }

    pub fn parents(&self, commit: Oid) -> Vec<Oid> {
        let lines = self.text(commit).lines().skip(1);
        let ids = lines.map_while(|line| line.strip_prefix("parent "));
        ids.map(|id| id.parse().unwrap()).collect()
    }

    /// Returns the names in a tree, each with its object.
    fn entries(&self, tree: Oid) -> Vec<(&str, Oid)> {
        let mut rest = self.all[&tree].raw.as_slice();
        let mut entries = Vec::new();
        while let Some(end) = rest.iter().position(|byte| *byte == 0) {
            let (_, name) = str::from_utf8(&rest[..end])
                .unwrap()
                .split_once(' ')
                .unwrap();
            let (id, after) = rest[end + 1..].split_at(self.format.id_bytes());
            entries.push((name, Oid::read_bytes(id).unwrap()));
            rest = after;
        }
        entries
    }

    /// Returns the files of a commit.
    pub fn files(&self, commit: Oid) -> Files {
        let mut files = Files::new();
        let mut open = vec![(String::new(), self.tree_of(commit))];
        while let Some((directory, tree)) = open.pop() {
            for (name, oid) in self.entries(tree) {
                if self.all[&oid].kind == "tree" {
                    open.push((format!("{directory}{name}/"), oid));
                } else {
                    files.insert(format!("{directory}{name}"), self.text(oid).to_owned());
                }
            }
        }
        files
    }

    /// Returns the files of a commit with these edits.
    pub fn edited(&self, commit: Oid, edits: Edits<'_>) -> Files {
        let mut files = self.files(commit);
        for (path, text) in edits {
            files.insert((*path).to_owned(), (*text).to_owned());
        }
        files.retain(|_, text| !text.is_empty());
        files
    }

    /// Returns the paths that differ between two commits, sorted.
    pub fn changed_paths(&self, from: Oid, to: Oid) -> BTreeSet<String> {
        let old = self.files(from);
        let new = self.files(to);
        let paths = old.keys().chain(new.keys());
        let changed = paths.filter(|path| old.get(*path) != new.get(*path));
        changed.cloned().collect()
    }

    /// Returns the change digest of `ledger-spec/change.md`.
    pub fn change_digest(&self, from: Oid, to: Oid) -> Digest {
        let sides = [self.files(from), self.files(to)];
        let mut records = String::new();
        for path in self.changed_paths(from, to) {
            let [(old_mode, old), (new_mode, new)] =
                sides.each_ref().map(|files| match files.get(&path) {
                    Some(text) => ("100644", Digest::of(text.as_bytes())),
                    None => ("000000", Digest::new([0; 32])),
                });
            records += &format!("{path}\0{old_mode} {new_mode} {old} {new}\n");
        }
        Digest::of(records.as_bytes())
    }

    /// Returns the files of `onto` with the change from `from` to `to`. If both sides change a
    /// file, each must keep its number of lines.
    pub fn merged(&self, from: Oid, to: Oid, onto: Oid) -> Files {
        let old = self.files(from);
        let new = self.files(to);
        let mut files = self.files(onto);
        for path in self.changed_paths(from, to) {
            let text = match (old.get(&path), new.get(&path), files.remove(&path)) {
                (Some(old), Some(new), Some(latest)) if *old != latest => {
                    let lines = old.lines().zip(new.lines()).zip(latest.lines());
                    let taken =
                        lines.map(|((old, new), latest)| [new, latest][usize::from(old == new)]);
                    Some(taken.flat_map(|line| [line, "\n"]).collect())
                }
                (_, new, _) => new.cloned(),
            };
            files.extend(text.map(|text| (path, text)));
        }
        files
    }

    /// Removes the objects that none of these commits reaches.
    pub fn prune(&mut self, mut open: Vec<Oid>) {
        let mut reached = BTreeSet::new();
        while let Some(oid) = open.pop() {
            if !reached.insert(oid) {
                continue;
            }
            match self.all[&oid].kind.as_str() {
                "commit" => open.extend(self.parents(oid).into_iter().chain([self.tree_of(oid)])),
                "tree" => open.extend(self.entries(oid).into_iter().map(|(_, oid)| oid)),
                _ => {}
            }
        }
        self.all.retain(|oid, _| reached.contains(oid));
    }

    /// Writes all objects into a repository as loose objects.
    pub fn write_to(&self, git_dir: &Path) {
        for (oid, object) in &self.all {
            write_loose(git_dir, *oid, &object.kind, &object.raw);
        }
    }
}

/// Returns the file of a loose object.
pub fn loose_path(git_dir: &Path, oid: Oid) -> PathBuf {
    let name = oid.to_string();
    git_dir.join("objects").join(&name[..2]).join(&name[2..])
}

/// Writes a loose object under this id, whatever its bytes are. Keeps a file that is there.
pub fn write_loose(git_dir: &Path, oid: Oid, kind: &str, raw: &[u8]) {
    let path = loose_path(git_dir, oid);
    if path.exists() {
        return;
    }
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::fast());
    write!(encoder, "{kind} {}\0", raw.len()).unwrap();
    encoder.write_all(raw).unwrap();
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, encoder.finish().unwrap()).unwrap();
}
