//! Replays the releases of a crate as a long history of decisions, through the library that the
//! program uses.
//!
//! ```sh
//! bench/ledgers/history/fetch RELEASES                                     # downloads them once
//! cargo run --release --example history -- DIR 2000 RELEASES    # minutes
//! cargo run --example history -- DIR 60                         # needs no releases
//! ```
//!
//! `DIR/repo` becomes a bare repository in which `main` moved by as many decisions. Each of them
//! is a real change between two releases, cut into single files or directories. Beside them there
//! are renames, merged branches, reverts, questions, rejected and withdrawn proposals, reports of
//! tests, new keys, and one move of `main` that nobody decided. Every run makes the same ledger.

mod commits;
mod releases;
mod stage;
mod team;

use std::error::Error;
use std::path::{Path, PathBuf};

use git_quorum_core::id::EntryId;

use commits::Line;
pub use releases::Releases;
use stage::Stage;
use team::Team;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// A replayed history.
#[allow(dead_code, reason = "each caller needs a part of it")]
pub struct History {
    /// The bare repository.
    pub repo: PathBuf,
    /// The id of the ledger.
    pub ledger: EntryId,
    /// The number of decisions.
    pub decided: usize,
}

/// Replays this many steps of `main` in an empty directory.
pub fn replay(directory: &Path, releases: &Releases, steps: usize) -> Result<History> {
    let stage = Stage::new(directory)?;
    let repo = stage.path("repo");
    let init = ["init", "-q", "--bare", "--initial-branch", "main", "repo"];
    stage.git(&stage.path(""), &init)?;
    stage.git(&repo, &["config", "gc.auto", "0"])?;
    let Line { root, steps } = commits::write(&stage, &repo, releases, steps)?;
    stage.git(&repo, &["update-ref", "refs/heads/main", &root.to_string()])?;

    let mut team = Team::found(&stage)?;
    let count = steps.len();
    let is_forced = |number: usize| number == count / 2;
    for (place, step) in steps.iter().enumerate() {
        let number = place + 1;
        if is_forced(number) {
            let forced = step.commit.to_string();
            stage.git(&repo, &["update-ref", "refs/heads/main", &forced])?;
            continue;
        }
        team.play(number, step, is_forced(number - 1))?;
        // The history ends with a change of files, however many steps it has.
        if number.is_multiple_of(count / 3) && number < count {
            team.rotate(1 + number * 3 / count % 3, number * 3 / count + 1)?;
        }
    }
    let (ledger, decided) = (team.ledger, team.decided);
    drop(team);

    let delete = |refs: &[&str]| {
        let list = ["for-each-ref", "--format=delete %(refname)"];
        let deletions = stage.git(&repo, &[&list, refs].concat())? + "\n";
        stage.git_with(&repo, &["update-ref", "--stdin"], deletions.as_bytes())
    };
    // A gate removes the refs of proposals that have landed.
    delete(&["--merged=main", "refs/quorum/*/proposal/*"])?;
    // What the commits were made from is not part of the history.
    delete(&["refs/releases", "refs/replay"])?;
    stage.git(&repo, &["repack", "-adq"])?;
    stage.git(&repo, &["pack-refs", "--all"])?;
    stage.git(&repo, &["config", "--remove-section", "quorum"])?;
    stage.git(&repo, &["config", "quorum.ledger", &ledger.to_string()])?;
    Ok(History {
        repo,
        ledger,
        decided,
    })
}

#[allow(dead_code, reason = "tests and benchmarks run `replay`")]
fn main() -> Result<()> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let (directory, steps, releases) = match arguments.as_slice() {
        [directory, steps] => (directory, steps, own_sources()),
        [directory, steps, releases] => {
            let list =
                Path::new(env!("CARGO_MANIFEST_DIR")).join("bench/ledgers/history/releases.txt");
            (
                directory,
                steps,
                Releases::fetched(Path::new(releases), &list)?,
            )
        }
        _ => return Err("usage: history DIR STEPS [RELEASES]".into()),
    };
    let history = replay(Path::new(directory), &releases, steps.parse()?)?;
    println!(
        "{}: ledger {}, {} decisions",
        history.repo.display(),
        history.ledger,
        history.decided
    );
    Ok(())
}

/// A history that needs no download: part of this project's own sources, written bit by bit.
pub fn own_sources() -> Releases {
    Releases::Growing {
        directory: Path::new(env!("CARGO_MANIFEST_DIR")).join("crates/core/src/ledger/statement"),
        count: 8,
    }
}
