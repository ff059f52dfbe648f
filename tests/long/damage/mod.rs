//! Cuts off, empties or locks each kind of file in a clone, on a server and in a panel.
//!
//! `DAMAGE_SEED` chooses the cases and the lengths. `DAMAGE_CASES` says how many cases each test
//! tries, and `DAMAGE_FILE` keeps the files whose path contains this text. A panel mostly waits, so
//! `DAMAGE_PANELS` of them can share the kinds of files.

mod panel;
mod team;

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use testutils::rng::{Rng, cases};
use testutils::world::write_program;
use walkdir::WalkDir;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Harm {
    /// Keeps this many percent.
    Cut(usize),
    Empty,
    Lock,
}

#[derive(Debug)]
struct Case {
    file: PathBuf,
    harm: Harm,
}

impl Case {
    fn apply(&self) {
        let bytes = fs::read(&self.file).unwrap();
        let kept = match self.harm {
            Harm::Lock => {
                let lock = File::create(format!("{}.lock", self.file.display())).unwrap();
                let yesterday = SystemTime::now() - Duration::from_secs(86_400);
                return lock.set_modified(yesterday).unwrap();
            }
            Harm::Empty => &[],
            // A list that ends with a whole line is a valid earlier state.
            Harm::Cut(percent) => bytes[..bytes.len() * percent / 100].trim_ascii_end(),
        };
        // Objects are read-only, and clones on one disk share their files.
        let permissions = self.file.metadata().unwrap().permissions();
        fs::remove_file(&self.file).unwrap();
        write_program(&self.file, kept);
        fs::set_permissions(&self.file, permissions).unwrap();
    }

    fn name(&self) -> &str {
        self.file.file_name().unwrap().to_str().unwrap()
    }
}

/// Returns the path of a file below a directory, without its ids and numbers.
fn kind_of(file: &Path, directory: &Path) -> String {
    let text = file.strip_prefix(directory).unwrap().to_str().unwrap();
    let is_id = |word: &str| word.chars().all(|c| c.is_ascii_hexdigit() || c == 'x');
    String::from_iter(text.split(['/', '-', '.']).filter(|it| !is_id(it)))
}

fn one_of_each_kind(directory: &Path) -> Vec<PathBuf> {
    let mut kinds = BTreeMap::new();
    for entry in WalkDir::new(directory).sort_by_file_name() {
        let path = entry.unwrap().into_path();
        if path.is_file() && path.metadata().unwrap().len() > 0 {
            kinds.insert(kind_of(&path, directory), path);
        }
    }
    kinds.into_values().collect()
}

/// Runs `check` on the chosen cases, and reports all that fail.
fn try_cases(files: Vec<PathBuf>, usual_count: u64, check: impl Fn(&Case) -> Result<(), String>) {
    let seed = cases("DAMAGE_SEED", 0);
    let wanted = std::env::var("DAMAGE_FILE").unwrap_or_default();
    let mut rng = Rng::new(seed);
    let mut all = Vec::new();
    for file in files {
        let mut harms = vec![Harm::Cut(10 + rng.below(85)), Harm::Empty];
        let locked = [
            "refs",
            "HEAD",
            "config",
            "index",
            "packed-refs",
            "tables.list",
        ];
        if file.iter().any(|part| locked.iter().any(|it| part == *it)) {
            harms.push(Harm::Lock);
        }
        all.extend(harms.into_iter().map(|harm| Case {
            file: file.clone(),
            harm,
        }));
    }
    rng.shuffle(&mut all);
    all.retain(|case| case.file.to_str().unwrap().contains(&wanted));
    all.truncate(cases("DAMAGE_CASES", usual_count) as usize);
    assert!(!all.is_empty(), "no path contains {wanted}");
    let mut failed = 0;
    for case in &all {
        let result = check(case);
        println!("{case:?}: {result:?}");
        failed += usize::from(result.is_err());
    }
    assert_eq!(failed, 0, "of {} cases, with DAMAGE_SEED={seed}", all.len());
}
