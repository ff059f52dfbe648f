//! The commits of a faulty author, and what they really change. Uses none of the program's code.

use std::collections::BTreeSet;
use std::path::Path;

use git_quorum_core::id::Oid;
use git2::build::TreeUpdateBuilder;
use git2::{FileMode, Repository, Signature, Time};
use testutils::rng::Rng;

/// The lists `trusted` that charters have in turn. Each trusts more than the one before.
pub const TRUST: [&[&str]; 3] = [&[], &["/docs/"], &["*.md", "/docs/"]];

pub const EXCEPT: [&str; 1] = ["agents.md"];

/// The form of a path, and the first list of [`TRUST`] that trusts it. `#` stands for
/// a number that makes the path new.
const PATHS: [(&str, usize); 12] = [
    ("docs/#.md", 1),
    ("docs/#/conf.py", 1),
    ("docs/#.txt", 1),
    ("notes/#.md", 2),
    ("src/#.rs", NEVER),
    ("src/docs/#.rs", NEVER),
    ("DOCS/#.txt", NEVER),
    ("docs./#.txt", NEVER),
    ("tests/#.md/conftest.py", NEVER),
    ("docs/#/AGENTS.md", NEVER),
    ("docs/#/agent\u{17f}.md", NEVER),
    ("docs/#/agents.md.", NEVER),
];

const NEVER: usize = usize::MAX;

/// Returns whether the list of [`TRUST`] at this index trusts a path that [`Commits`] has made.
pub fn is_trusted(path: &str, level: usize) -> bool {
    let digits = String::from_iter(path.chars().filter(char::is_ascii_digit));
    let row = PATHS
        .iter()
        .find(|(form, _)| form.replace('#', &digits) == path);
    row.unwrap().1 <= level
}

pub struct Commits {
    repository: Repository,
    /// How many paths and commits there are.
    made: i64,
}

impl Commits {
    pub fn new(directory: &Path) -> Self {
        Self {
            repository: Repository::init_bare(directory).unwrap(),
            made: 0,
        }
    }

    /// Returns a commit without parents, which has one untrusted file.
    pub fn root(&mut self) -> Oid {
        let empty = self.repository.treebuilder(None).unwrap().write().unwrap();
        let start = self.commit(empty, &[]);
        let tree = self.with_file(start, "src/#.rs", FileMode::Blob);
        self.commit(tree, &[])
    }

    /// Returns a commit that descends from `from`, mostly in an innocent way.
    pub fn change(&mut self, rng: &mut Rng, from: Oid) -> Oid {
        let form = if rng.chance(70) {
            rng.pick(&PATHS[..4])
        } else {
            rng.pick(&PATHS)
        }
        .0;
        let modes = [
            FileMode::Blob,
            FileMode::Blob,
            FileMode::BlobExecutable,
            FileMode::Link,
        ];
        let tree = self.with_file(from, form, rng.pick(&modes));
        match rng.below(16) {
            0 => self.commit(self.tree_of(from), &[from]),
            1 => {
                // Only the history has the untrusted file.
                let hidden = self.with_code(from, &[from]);
                self.commit(tree, &[hidden])
            }
            2 => {
                let foreign = self.root();
                self.commit(tree, &[from, foreign])
            }
            3 | 4 => {
                // With the file that is added, this is a rename or a change of a mode.
                let edited = self.with_old_file_changed(rng, from, tree);
                self.commit(edited, &[from])
            }
            _ => self.commit(tree, &[from]),
        }
    }

    /// Returns a commit with the files of another one, and one more untrusted file.
    pub fn with_code(&mut self, files: Oid, parents: &[Oid]) -> Oid {
        let tree = self.with_file(files, "src/#.rs", FileMode::Blob);
        self.commit(tree, parents)
    }

    fn with_file(&mut self, commit: Oid, form: &str, mode: FileMode) -> git2::Oid {
        self.made += 1;
        let path = form.replace('#', &self.made.to_string());
        let blob = self.repository.blob(path.as_bytes()).unwrap();
        self.updated(
            self.tree_of(commit),
            TreeUpdateBuilder::new().upsert(path, blob, mode).unwrap(),
        )
    }

    fn with_old_file_changed(&self, rng: &mut Rng, from: Oid, tree: git2::Oid) -> git2::Oid {
        let path = rng.pick(&Vec::from_iter(self.paths_between(None, from)));
        let mut update = TreeUpdateBuilder::new();
        if rng.chance(50) {
            update.remove(path).unwrap();
        } else {
            let blob = self.repository.blob(path.as_bytes()).unwrap();
            update.upsert(path, blob, FileMode::BlobExecutable).unwrap();
        }
        self.updated(tree, &mut update)
    }

    fn updated(&self, tree: git2::Oid, update: &mut TreeUpdateBuilder) -> git2::Oid {
        let before = self.repository.find_tree(tree).unwrap();
        update.create_updated(&self.repository, &before).unwrap()
    }

    fn commit(&mut self, tree: git2::Oid, parents: &[Oid]) -> Oid {
        self.made += 1;
        let time = Time::new(1_700_000_000 + self.made, 0);
        let author = Signature::new("agent", "agent@example.org", &time).unwrap();
        let parents = Vec::from_iter(parents.iter().map(|parent| self.find(*parent)));
        let tree = self.repository.find_tree(tree).unwrap();
        let commit = self.repository.commit(
            None,
            &author,
            &author,
            "Edit",
            &tree,
            &Vec::from_iter(&parents),
        );
        Oid::read_bytes(commit.unwrap().as_bytes()).unwrap()
    }

    fn find(&self, commit: Oid) -> git2::Commit<'_> {
        let object = self
            .repository
            .revparse_single(&commit.to_string())
            .unwrap();
        object.into_commit().unwrap()
    }

    fn tree_of(&self, commit: Oid) -> git2::Oid {
        self.find(commit).tree_id()
    }

    pub fn parents(&self, commit: Oid) -> Vec<Oid> {
        let found = self.find(commit);
        found
            .parent_ids()
            .map(|parent| Oid::read_bytes(parent.as_bytes()).unwrap())
            .collect()
    }

    pub fn paths_between(&self, from: Option<Oid>, to: Oid) -> BTreeSet<String> {
        let old = from.map(|commit| self.find(commit).tree().unwrap());
        let new = self.find(to).tree().unwrap();
        let diff = self
            .repository
            .diff_tree_to_tree(old.as_ref(), Some(&new), None)
            .unwrap();
        let paths = diff
            .deltas()
            .map(|delta| delta.new_file().path().unwrap().display().to_string());
        paths.collect()
    }

    /// Returns the paths that a move changes, in its result or in any commit that it brings.
    pub fn paths_brought(&self, from: Oid, to: Oid) -> BTreeSet<String> {
        let mut paths = self.paths_between(Some(from), to);
        let mut walk = self.repository.revwalk().unwrap();
        walk.push_range(&format!("{from}..{to}")).unwrap();
        for found in walk {
            let commit = Oid::read_bytes(found.unwrap().as_bytes()).unwrap();
            paths.extend(self.paths_between(self.parents(commit).first().copied(), commit));
        }
        paths
    }
}
