//! Keeps the directory of a panel small.
//!
//! It removes only what no decision needs. Git objects are packed, and none is removed. Sign states,
//! rejections and the mirror's memory are never touched. The logs limit themselves.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use git_quorum_core::ledger::Verdict;
use git_quorum_repository::repo::{list_directory, remove_all};
use git_quorum_team::changes::standing::view::open_ids;
use git_quorum_team::session::Session;
use git_quorum_team::{Error, Result};

use super::{PanelHome, Record};
use crate::reviewer::prompt::review_key;

/// The shortest time between two runs.
const INTERVAL: Duration = Duration::from_secs(10);

/// How many runs of reviewers on closed changes keep their prompt and their answer.
const KEPT_RUNS: usize = 60;

/// How many runs of reviewers are pruned at once. The panel waits for that.
const PRUNED_AT_ONCE: usize = 500;

/// How many loose objects a repository may have. Each takes a block of the disk.
const LOOSE_OBJECTS: usize = 100;

/// The files of a reviewer's run beside its verdict. A run counts as pruned when the last has gone.
const TRANSCRIPTS: [&str; 3] = ["output", "answer", "prompt"];

#[derive(Default)]
pub(super) struct Upkeep {
    last_run: Option<Instant>,
    /// The slow part of the last run.
    thread: Option<JoinHandle<Result<()>>>,
}

impl Upkeep {
    /// Prunes, and starts the slow part in a thread. Returns the error of an earlier slow part too.
    pub(crate) fn run_if_due(&mut self, directory: &Path, session: &Session) -> Result<()> {
        if let Some(ended) = self.thread.take_if(|thread| thread.is_finished()) {
            let crashed = |_| Error::internal("The thread of the upkeep crashed.");
            ended.join().map_err(crashed)??;
        }
        if self.thread.is_some() || self.last_run.is_some_and(|it| it.elapsed() < INTERVAL) {
            return Ok(());
        }
        self.last_run = Some(Instant::now());

        let steps = session.charter()?.1.workflow().steps.iter();
        let checks = BTreeSet::from_iter(steps.map(|step| step.name.to_string()));
        let (panel, clone) = (PanelHome(directory.to_owned()), session.repo.clone());
        self.thread = Some(std::thread::spawn(move || {
            // The clone of a panel that `serve` runs is elsewhere, and is the user's to pack.
            for git_dir in [panel.repository(), panel.clone_directory().join(".git")] {
                if git_dir.exists() {
                    clone.pack_objects_of(&git_dir, LOOSE_OBJECTS)?;
                }
            }
            for caches in ["caches", "warm"].map(|name| panel.0.join(name)) {
                prune_caches(&caches, &checks).map_err(|error| Error::file(&caches, error))?;
            }
            Ok(())
        }));

        let open = open_ids(session)?;
        let tally = &session.loaded.tally;
        let keys = open
            .iter()
            .filter_map(|id| review_key(tally, session.change_id(*id)));
        let keys = BTreeSet::from_iter(keys.map(|key| key.to_string()));
        let reviews = directory.join("reviews");
        prune_reviews(&reviews, &keys).map_err(|error| Error::file(&reviews, error))
    }
}

/// Prunes the oldest runs of reviewers on changes that are not `open`.
fn prune_reviews(reviews: &Path, open: &BTreeSet<String>) -> io::Result<()> {
    let mut runs = Vec::new();
    for change in directories_except(reviews, open)? {
        for run in directories_except(&change, &BTreeSet::new())? {
            match run.join("prompt").metadata() {
                Ok(prompt) => runs.push((prompt.modified()?, run)),
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => return Err(error),
            }
        }
    }
    runs.sort_by_key(|(time, _)| Reverse(*time));
    for (_, run) in runs.into_iter().skip(KEPT_RUNS).take(PRUNED_AT_ONCE) {
        prune_run(&Record(run))?;
    }
    Ok(())
}

/// A rejection stays, so that proposing the same change again gets no second verdict. A verdict that
/// cannot be read may be one.
fn prune_run(record: &Record) -> io::Result<()> {
    let may_reject = match record.reading() {
        Ok(reading) => reading.is_some_and(|it| it.verdict == Verdict::Reject),
        Err(_) => true,
    };
    if may_reject {
        let mut files = TRANSCRIPTS.iter();
        return files.try_for_each(|name| remove_all(&record.0.join(name)));
    }
    remove_all(&record.0)?;
    match record.0.parent().map(fs::remove_dir) {
        Some(Err(error)) if error.kind() != ErrorKind::DirectoryNotEmpty => Err(error),
        _ => Ok(()),
    }
}

/// Removes the caches of checks that the charter no longer has.
fn prune_caches(caches: &Path, checks: &BTreeSet<String>) -> io::Result<()> {
    let old = directories_except(caches, checks)?;
    old.iter().try_for_each(|cache| remove_all(cache))
}

/// Lists the directories in a directory, except those with these names. A missing one has none.
fn directories_except(parent: &Path, names: &BTreeSet<String>) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in list_directory(parent).map_err(io::Error::other)? {
        if entry.file_type()?.is_dir() && !names.contains(&*entry.file_name().to_string_lossy()) {
            found.push(entry.path());
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use git_quorum_core::id::Digest;
    use serde_json::json;

    use super::*;

    /// Makes the files of a run whose prompt was written at this second.
    fn run_at(second: u64, directory: &Path, verdict: &str) {
        fs::create_dir_all(directory).unwrap();
        let digest = Digest::of(b"");
        let reading = json!({"verdict": verdict, "text": "", "program": "", "prompt": digest,
            "answer": digest, "not_read": []});
        fs::write(directory.join("verdict.json"), reading.to_string()).unwrap();
        for name in TRANSCRIPTS {
            let file = fs::File::create(directory.join(name)).unwrap();
            let time = SystemTime::UNIX_EPOCH + Duration::from_secs(second);
            file.set_modified(time).unwrap();
        }
    }

    fn count(directory: &Path) -> usize {
        fs::read_dir(directory).unwrap().count()
    }

    #[test]
    fn old_runs_go_and_open_changes_rejections_and_unreadable_verdicts_stay() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        run_at(1, &path("open/a"), "approve");
        run_at(2, &path("landed/a"), "approve");
        run_at(3, &path("rejected/a"), "approve");
        run_at(4, &path("rejected/b"), "reject");
        run_at(5, &path("damaged/a"), "nonsense");
        for number in 0..KEPT_RUNS {
            run_at(6, &path(&format!("recent/r{number}")), "approve");
        }
        for _ in 0..2 {
            prune_reviews(directory.path(), &["open".to_owned()].into()).unwrap();
            assert!(!path("landed").exists() && !path("rejected/a").exists());
            for kept in ["rejected/b", "damaged/a"] {
                assert!(path(kept).join("verdict.json").exists());
                assert_eq!(count(&path(kept)), 1);
            }
            assert_eq!(count(&path("open/a")), 4);
            assert_eq!(count(&path("recent")), KEPT_RUNS);
        }
    }

    #[test]
    fn only_the_caches_of_former_checks_go() {
        let caches = tempfile::tempdir().unwrap();
        for name in ["tests/target", "former/target"] {
            fs::create_dir_all(caches.path().join(name)).unwrap();
        }
        prune_caches(caches.path(), &["tests".to_owned()].into()).unwrap();
        assert!(caches.path().join("tests/target").exists());
        assert_eq!(count(caches.path()), 1);
    }
}
