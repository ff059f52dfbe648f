//! Notices that a panel makes no progress (`ledger-spec/machines.md`, "Health"), and keeps its own
//! repositories usable.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

use git_quorum_gate::install::incomplete_gate_file;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Damage, Repo, remove_all_stale_locks};
use git_quorum_repository::store::find_ledgers;
use git_quorum_team::Result;

use crate::service::state::PanelHome;

/// How long rounds may fail before the panel counts as failing.
const GRACE: Duration = Duration::from_secs(25);

/// The time between two inspections. A push that fails on damage never reaches the panel, so an idle
/// panel inspects too.
const INTERVAL: Duration = Duration::from_secs(15);

#[derive(Default)]
pub(super) struct Watchdog {
    /// Since when something has failed in every round.
    failing_since: Option<Instant>,
    inspected: Option<Instant>,
    /// What the last inspection has found.
    pub problem: Option<String>,
    /// The times of the gate's files when the settings were in order. `None` to read them again.
    settings_read: Option<[Option<SystemTime>; 4]>,
}

impl Watchdog {
    /// Makes the next inspection read the settings, in which the user may have defined a new hook.
    /// That starts processes, which an idle panel avoids.
    pub(crate) fn note_push(&mut self) {
        self.settings_read = None;
    }

    /// Inspects the panel's own repositories if that is due. Returns the time until the next call.
    pub(crate) fn inspect_if_due(&mut self, directory: &Path, clone: &Repo) -> Duration {
        if let Some(left) = self
            .inspected
            .and_then(|it| INTERVAL.checked_sub(it.elapsed()))
        {
            return left;
        }
        let found = self.inspect(&PanelHome(directory.to_owned()), clone);
        self.problem = found.unwrap_or_else(|error| Some(error.message));
        self.inspected = Some(Instant::now());
        INTERVAL
    }

    pub(crate) fn record_round(&mut self, has_failed: bool) {
        if has_failed {
            self.failing_since.get_or_insert_with(Instant::now);
        } else {
            self.failing_since = None;
        }
    }

    pub(crate) fn keeps_failing(&self) -> bool {
        self.failing_since.is_some_and(|it| it.elapsed() >= GRACE)
    }

    fn inspect(&mut self, panel: &PanelHome, clone: &Repo) -> Result<Option<String>> {
        unlock_repositories(panel)?;
        let gate_files = [
            "config",
            "hooks/pre-receive",
            "hooks/proc-receive",
            "packed-refs",
        ];
        // A missing file has no time, which is a change too.
        let times =
            gate_files.map(|it| panel.repository().join(it).metadata().ok()?.modified().ok());
        for git_dir in own_git_dirs(panel) {
            let is_gate = git_dir == panel.repository();
            if let Some(damage) = Damage::find(&git_dir) {
                let cure = if is_gate {
                    &damage.cure
                } else {
                    "run: git quorum start"
                };
                return Ok(Some(format!("{damage}; {cure}")));
            }
            if self.settings_read == Some(times) {
                continue;
            }
            let repo = clone.open_other(&git_dir)?;
            if is_gate && let Some(problem) = incomplete_file(&repo)? {
                return Ok(Some(problem));
            }
            repo.disable_configured_hooks()?;
        }
        self.settings_read = Some(times);
        Ok(None)
    }
}

/// Describes a file of the gate that is well-formed, but lacks something that every push needs.
fn incomplete_file(gate: &Repo) -> Result<Option<String>> {
    let packed = gate.git_dir().join("packed-refs");
    let found = if packed.exists() && find_ledgers(gate)?.is_empty() {
        Some((packed, "restore that file from a backup"))
    } else {
        incomplete_gate_file(gate)?.map(|file| (file, "run: git quorum start"))
    };
    Ok(found.map(|(file, cure)| format!("{} is incomplete; {cure}", quote::path(file))))
}

/// Removes stale locks from the repositories that only this panel uses.
pub(crate) fn unlock_repositories(panel: &PanelHome) -> Result<()> {
    Ok(own_git_dirs(panel)
        .iter()
        .try_for_each(|it| remove_all_stale_locks(it))?)
}

/// The clone of a panel that `serve` runs from a file is the user's.
fn own_git_dirs(panel: &PanelHome) -> Vec<PathBuf> {
    let mut git_dirs = vec![panel.repository(), panel.clone_directory().join(".git")];
    git_dirs.retain(|it| panel.service().is_some() && it.exists());
    git_dirs
}
