//! The gate's lock: one push at a time is judged and moved. Knows nothing of rules.

use std::fs::{File, TryLockError};
use std::io;
use std::time::{Duration, Instant};

use git_quorum_repository::repo::Repo;

use super::refusal::{Refusal, RefusalCode, unreadable};
use super::server_state::number_setting;
use super::settings::PATIENCE_KEY;

/// How long a push waits for the lock if no setting says otherwise.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a push waits between two attempts to take the lock.
const PAUSE: Duration = Duration::from_millis(5);

/// Holds the lock until this value is dropped or the process ends.
pub(super) struct GateLock {
    _file: File,
}

impl GateLock {
    /// Waits for the lock and takes it.
    ///
    /// Two pushes that bring half a quorum each would otherwise both miss the decision.
    pub(super) fn take(repo: &Repo) -> Result<Self, Refusal> {
        let file = open(repo)?;
        let timeout = timeout(repo)?;
        let start = Instant::now();
        loop {
            match file.try_lock() {
                Ok(()) => return Ok(Self { _file: file }),
                Err(TryLockError::WouldBlock) if start.elapsed() < timeout => {
                    std::thread::sleep(PAUSE);
                }
                Err(TryLockError::WouldBlock) => return Err(busy(timeout)),
                Err(TryLockError::Error(error)) => return Err(failed(error)),
            }
        }
    }

    /// Takes the lock if nobody holds it. Returns `None` otherwise, or if [`GateLock::take`] would
    /// fail.
    pub(super) fn take_if_free(repo: &Repo) -> Option<Self> {
        timeout(repo).ok()?;
        let file = open(repo).ok()?;
        file.try_lock().ok()?;
        Some(Self { _file: file })
    }
}

fn open(repo: &Repo) -> Result<File, Refusal> {
    let sharing = repo.sharing().map_err(unreadable)?;
    let path = repo.quorum_dir().join("gate.lock");
    sharing.open(&path).map_err(failed)
}

fn failed(error: io::Error) -> Refusal {
    let reason = format!("the gate could not take its lock, quorum/gate.lock: {error}");
    let help = "the server's operator must let the server's user write the whole repository";
    Refusal::unavailable(reason, help)
}

fn busy(timeout: Duration) -> Refusal {
    let reason = format!(
        "this push waited {} s while other pushes were judged",
        timeout.as_secs()
    );
    Refusal::new(RefusalCode::Busy, reason, "push again")
}

fn timeout(repo: &Repo) -> Result<Duration, Refusal> {
    let seconds = number_setting(repo, PATIENCE_KEY, "seconds")?;
    Ok(seconds.map_or(DEFAULT_TIMEOUT, Duration::from_secs))
}
