//! Damage to the files of a snapshot, as a disk, a crash or another program can leave it behind.
//!
//! Bytes are changed. Files are cut, synced or missing, or come from an earlier snapshot.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{LedgerRefs, parse};
use git_quorum_repository::repo::{Environment, Expect, RefEdit, Repo};
use git_quorum_repository::store::{Trust, despite_damage, load};
use tempfile::TempDir;

use super::known;
use super::told::told;

/// The bytes that describe one change: what to do, in which file, and where, in two bytes.
const CHANGE: usize = 4;
/// The most changes that an input makes.
const CHANGES: usize = 8;

/// Whatever became of its snapshot, the ledger is the one that the refs lead to.
pub fn check(input: &[u8]) {
    PLACE.with(|place| place.get_or_init(Place::new).check(input));
}

/// The files of a snapshot, by path.
type Files = BTreeMap<PathBuf, Vec<u8>>;

/// A repository with a ledger of the vectors, and two snapshots of it.
struct Place {
    _directory: TempDir,
    repo: Repo,
    ledger: EntryId,
    expected: String,
    /// The snapshot of the first entries, which is whole and no longer up to date.
    old: Files,
    new: Files,
}

thread_local! {
    static PLACE: OnceCell<Place> = const { OnceCell::new() };
}

impl Place {
    fn new() -> Self {
        let directory = tempfile::tempdir().expect("a temporary folder");
        let mut options = git2::RepositoryInitOptions::new();
        options.bare(true).external_template(false);
        git2::Repository::init_opts(directory.path(), &options).expect("a repository");
        let path = std::env::var_os("PATH").unwrap_or_default();
        let variables = [
            ("PATH", path),
            ("HOME", directory.path().into()),
            ("GIT_CONFIG_NOSYSTEM", "1".into()),
        ];
        let variables = variables.map(|(name, value)| (OsString::from(name), value));
        let repo = Repo::open_with(directory.path(), Environment::scrubbed(variables));
        let repo = repo.expect("the repository opens");
        let objects = repo.objects().expect("objects");
        for raw in known::ENTRIES {
            objects.write_commit(raw).expect("an entry is written");
        }
        let ledger = parse(known::ENTRIES[0]).expect("a vector").id;
        let snapshot = |entries| {
            point_to(&repo, &ledger_of(entries));
            load(&repo, ledger, Trust::Cache).expect("the ledger loads");
            let written = directory.path().join("quorum");
            let files = files_below(&written);
            fs::remove_dir_all(written).expect("the folder is there");
            files
        };
        let (old, new) = (snapshot(18), snapshot(usize::MAX));
        assert!(old != new && new.len() > 2, "both snapshots were written");
        let expected = load(&repo, ledger, Trust::Nothing).expect("the ledger loads");
        Self {
            ledger,
            expected: told(&expected.tally),
            repo,
            old,
            new,
            _directory: directory,
        }
    }

    fn check(&self, input: &[u8]) {
        let mut files = self.new.clone();
        for change in input.as_chunks::<CHANGE>().0.iter().take(CHANGES) {
            self.change(&mut files, change);
        }
        let directory = self.repo.git_dir().join("quorum");
        let _ = fs::remove_dir_all(&directory);
        fs::create_dir_all(directory.join("layers")).expect("a folder");
        for (path, bytes) in &files {
            fs::write(path, bytes).expect("a file is written");
        }
        let found = despite_damage(|| {
            let loaded = load(&self.repo, self.ledger, Trust::CacheReadOnly);
            told(&loaded.expect("the ledger loads").tally)
        });
        assert_eq!(found, self.expected);
    }

    /// Makes one change. A number that is too large starts again at zero.
    fn change(&self, files: &mut Files, change: &[u8]) {
        let [what, file, high, low] = change else {
            return;
        };
        let paths: Vec<_> = self.old.keys().chain(self.new.keys()).collect();
        let path = paths[usize::from(*file) % paths.len()];
        let number = usize::from(u16::from_be_bytes([*high, *low]));
        let bytes = files.entry(path.clone()).or_default();
        let at = number % bytes.len().max(1);
        match what % 7 {
            0 => bytes
                .iter_mut()
                .skip(at)
                .take(1)
                .for_each(|byte| *byte ^= 1 << (what / 7 % 8)),
            1 => bytes.truncate(at),
            2 => bytes.extend(self.new.values().flatten().skip(number).take(number % 9)),
            3 => *bytes = self.old.get(path).cloned().unwrap_or_default(),
            4 => {
                let other = self.new.values().nth(number % self.new.len());
                bytes.clone_from(other.expect("a file"));
            }
            5 => drop(files.remove(path)),
            // A block in the place of another one.
            _ => {
                let block = 4096;
                let from = at / block * block;
                let copy: Vec<_> = bytes.iter().skip(from).take(block).copied().collect();
                let into = bytes.iter_mut().skip((from + block) % (2 * block));
                into.zip(copy).for_each(|(byte, new)| *byte = new);
            }
        }
    }
}

/// The first entries of the vectors. Leaves out every second commit of one entry, and what builds on
/// it, because a snapshot has no room for them.
fn ledger_of(entries: usize) -> Tally {
    let mut tally = known::ledger(1);
    for raw in &known::ENTRIES[1..] {
        let entry = parse(raw).expect("a vector");
        if tally.dag().find(entry.id).is_none() && tally.dag().entries().len() < entries {
            let _ = tally.insert(entry, known::oid_of(raw));
        }
    }
    tally
}

/// Moves the refs of the ledger to its last entries.
fn point_to(repo: &Repo, tally: &Tally) {
    let (dag, refs) = (tally.dag(), LedgerRefs::of(tally.dag().ledger()));
    let edit = |name, oid| RefEdit {
        name,
        old: Expect::Any,
        new: Some(oid),
    };
    let genesis = dag.find(dag.ledger()).expect("the genesis");
    let lanes = dag.authors().map(|member| {
        let tips = dag.tips(member);
        let last = tips.last().expect("a lane has an end");
        edit(refs.lane(member), dag.entry(*last).oid)
    });
    let edits: Vec<_> = lanes
        .chain([edit(refs.genesis(), dag.entry(genesis).oid)])
        .collect();
    repo.transaction(&edits).expect("the refs move");
}

fn files_below(directory: &Path) -> Files {
    let mut found = Files::new();
    for file in fs::read_dir(directory).expect("a folder").flatten() {
        if file.path().is_dir() {
            found.extend(files_below(&file.path()));
        } else {
            found.insert(file.path(), fs::read(file.path()).expect("a file"));
        }
    }
    found
}
