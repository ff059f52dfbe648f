//! The health of a panel: whether it runs, and what its reviewers, checks and mirror do.
//!
//! `propose --wait`, `status`, `next`, `doctor` and the dashboard all show this one value. It comes
//! from the panel's files and locks, so it also tells of a service that cannot speak for itself.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{ErrorKind, Write as _};
use std::path::Path;
use std::time::Duration;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::failpoint;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::{Keeper, Repo};
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::changes::versions::replacements::replaced_changes;
use git_quorum_team::{Code, Error, Result, hints, pinned_ledger};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::http;
use crate::service::forge::MirrorState;
use crate::service::panel::Report;
use crate::service::state::directory::{Recorded, is_served};
use crate::service::state::memory::usage_by_change;
use crate::service::state::{
    Health, HealthStatus, Home, Move, MoveStage, PanelHome, Readiness, Rival, RunningJob,
    SignedSettings, StateFile, Usage,
};

/// After how long without a response the service counts as frozen.
const FROZEN_AFTER: Duration = Duration::from_secs(3);

/// The health of a panel on this machine.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct PanelHealth {
    #[serde(flatten)]
    pub state: PanelState,
    /// Whether the panel can clear changes now.
    #[serde(rename = "health")]
    pub readiness: Readiness,
    /// Empty unless the panel runs, because its file tells of the time before.
    #[serde(flatten)]
    pub work: Health,
    /// What failed in the panel's last round, and the files that cannot be read. Untrusted.
    pub failures: BTreeSet<String>,
    /// Where the forge stands. Absent without a mirror, and unless the panel runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mirror: Option<MirrorState>,
    /// Why all checks run cold, and what ends that. Absent while they may run warm.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warm_off: Option<String>,
    /// The subjects of the notices that the owner has dismissed.
    #[serde(skip)]
    pub dismissed: BTreeSet<Digest>,
    /// What reviewers have used for each change of the last week.
    #[serde(skip)]
    usage: BTreeMap<EntryId, Usage>,
}

/// The content of [`StateFile::DISMISSED`].
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Dismissed {
    pub notices: BTreeSet<Digest>,
}

/// Whether a panel runs, and why not.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(tag = "state", rename_all = "kebab-case")]
pub enum PanelState {
    /// A process serves the panel.
    Running,
    /// The service opens the panel, and may first try its tests and reviewers.
    Starting,
    /// The service has no process.
    ServiceDown,
    /// The process of the service exists, and does not answer.
    ServiceFrozen,
    /// The panel is not the service's, and no `git quorum serve` runs it.
    NotServed,
    /// The service cannot run the panel.
    Failed {
        /// Why not.
        reason: String,
        /// What helps.
        #[serde(skip)]
        step: Hint,
    },
}

impl PanelHealth {
    /// Reads the health of a clone's panel, and asks the service for a sign of life. Returns `None`
    /// if this user has no panel for the clone.
    pub fn of_clone(repo: &Repo, home: &Home) -> Result<Option<Self>> {
        let Some(panel) = pinned_ledger(repo)?.map(|ledger| home.panel(ledger)) else {
            return Ok(None);
        };
        // `stop --remove` leaves the directory, but takes the marker and the clone's setting.
        let is_connected = matches!(repo.kind()?.keeper, Keeper::Panel { .. });
        let is_removed = panel.service().is_some() && !panel.is_in_use() && !is_connected;
        // The service reports a record of a move that cannot be read.
        if let Ok(Some(record)) = Move::read(&panel)
            && !record.may_sign()
        {
            if !is_connected {
                return Ok(None);
            }
            return Ok(PanelState::of_move(record.stage).map(Self::idle));
        }
        if is_removed || !panel.0.exists() {
            return Ok(None);
        }
        // `read` reports an address that cannot be read.
        if let Ok(Some(address)) = home.address()
            && home.is_served()
            && http::is_silent(address.port, failpoint::deadline(FROZEN_AFTER))
        {
            return Ok(Some(Self::idle(PanelState::ServiceFrozen)));
        }
        Self::read(&panel.0).map(Some)
    }

    /// Reads the health of the panel in a directory.
    ///
    /// # Errors
    /// If this process may not read the files. A damaged or newer file is a part of the result.
    pub fn read(directory: &Path) -> Result<Self> {
        let panel = PanelHome(directory.to_owned());
        let state = match PanelState::read(&panel) {
            Ok(state) => state,
            Err(error) => PanelState::failed(about_content(error)?),
        };
        let mut health = Self::idle(state);
        if health.state == PanelState::ServiceDown
            && let Some(home) = panel.service()
            && !StateFile::STARTED.path(&home.0).exists()
        {
            health.readiness = Readiness::of(HealthStatus::Stopped);
        }
        let dismissed = health.or_failure(StateFile::DISMISSED.read::<Dismissed>(directory))?;
        health.dismissed = dismissed.unwrap_or_default().notices;
        if health.state == PanelState::Running {
            let recorded = health.or_failure(StateFile::HEALTH.read::<Recorded>(directory))?;
            let recorded = recorded.unwrap_or_default();
            health.work = recorded.health;
            health.readiness = recorded.readiness;
            health.failures.extend(recorded.failures);
            health.mirror = health.or_failure(MirrorState::read(directory))?;
            health.usage = health
                .or_failure(usage_by_change(directory))?
                .unwrap_or_default();
            health.warm_off = health.or_failure(StateFile::WARM_OFF.read(directory))?;
        }
        Ok(health)
    }

    fn idle(state: PanelState) -> Self {
        Self {
            readiness: state.readiness(),
            state,
            work: Health::default(),
            failures: BTreeSet::new(),
            mirror: None,
            warm_off: None,
            dismissed: BTreeSet::new(),
            usage: BTreeMap::new(),
        }
    }

    /// Counts a damaged or newer file among the failures.
    fn or_failure<T>(&mut self, read: Result<Option<T>>) -> Result<Option<T>> {
        read.or_else(|error| {
            self.failures.insert(about_content(error)?);
            Ok(None)
        })
    }

    /// Returns the jobs on a change, or on the batch that carries it.
    pub fn jobs_on(&self, view: &ProposalView) -> impl Iterator<Item = &RunningJob> {
        let ids = [Some(view.change_id), view.status.open_batch];
        let all = self.work.jobs.iter();
        all.filter(move |job| job.change.is_some() && ids.contains(&job.change))
    }

    /// Returns what reviewers have used for a change and those that it replaces. `None` without a run.
    pub fn usage_of(&self, tally: &Tally, change: EntryId) -> Option<Usage> {
        let versions = replaced_changes(tally, change).chain([change]);
        let sum: Usage = versions.filter_map(|it| self.usage.get(&it).copied()).sum();
        (sum.runs > 0).then_some(sum)
    }

    /// Returns a failure, if the panel neither works nor waits for a known time.
    pub fn stuck_on(&self) -> Option<&str> {
        let mut reviewers = self.work.reviewers.values();
        if !self.work.jobs.is_empty() || reviewers.any(|it| it.retry_at.is_some()) {
            return None;
        }
        self.failures.first().map(String::as_str)
    }
}

impl PanelState {
    fn failed(reason: impl Into<String>) -> Self {
        Self::Failed {
            reason: reason.into(),
            step: hints::start_service(),
        }
    }

    /// Returns the state of a departed panel for a clone that is still connected to it.
    fn of_move(stage: MoveStage) -> Option<Self> {
        let (reason, step) = match stage {
            MoveStage::Exported => (
                "It is exported, but the export has not finished in this clone.",
                "finish it: git quorum stop --export FILE",
            ),
            MoveStage::Gone => (
                "It has moved to another machine.",
                "let this clone work through the forge: git quorum start",
            ),
            MoveStage::Importing | MoveStage::Arrived => return None,
        };
        Some(Self::Failed {
            reason: reason.to_owned(),
            step: Hint::words(step),
        })
    }

    fn read(panel: &PanelHome) -> Result<Self> {
        if let Some(rival) = Rival::read(&panel.0)?
            && !StateFile::SUCCESSOR.path(&panel.0).exists()
        {
            return Ok(Self::Failed {
                reason: rival.reason(),
                step: Rival::next_step(),
            });
        }
        let runs = is_served(&panel.0)?;
        let Some(home) = panel.service() else {
            return Ok(if runs { Self::Running } else { Self::NotServed });
        };
        let process = home.address()?.and_then(|address| address.process);
        // The service opens no panel without signed settings, so `serve` runs this one by its file.
        if runs && !home.is_served() && !SignedSettings::exists(&panel.settings()) {
            return Ok(Self::Running);
        }
        if !home.is_served() {
            return Ok(Self::ServiceDown);
        }
        if panel.label()?.is_none() {
            return Ok(Self::failed("Its file in-use.json is missing."));
        }
        if panel.repository().exists() && panel.token()?.is_none() {
            return Ok(Self::failed("Its file token.json is missing."));
        }
        if is_disk_full(&home.0) {
            return Ok(Self::failed("The disk that holds its files is full."));
        }
        // A damaged report does not stop a panel that runs.
        let report = match Report::read(&panel.0) {
            Err(_) if runs => None,
            read => read?.filter(|it| it.is_current(&panel.0, process)),
        };
        Ok(match report.and_then(|report| report.failure) {
            // Each attempt to open it again holds the lock for a while.
            Some(reason) => Self::failed(reason),
            None if runs => Self::Running,
            None => Self::Starting,
        })
    }

    /// Returns the health of a panel that has not recorded its own.
    fn readiness(&self) -> Readiness {
        match (self, self.obstacle()) {
            // Whoever runs `serve` by hand also ends it by hand.
            (Self::NotServed, _) => Readiness::of(HealthStatus::Stopped),
            (Self::Failed { reason, .. }, _) => {
                Readiness::failing(&format!("It does not run: {reason}"))
            }
            (_, Some((why, _))) => Readiness::failing(why),
            (_, None) => Readiness::of(HealthStatus::Starting),
        }
    }

    /// Returns why the panel does not run, and what helps. `None` if it runs or starts.
    pub fn obstacle(&self) -> Option<(&str, Hint)> {
        Some(match self {
            Self::Running | Self::Starting => return None,
            Self::ServiceDown => ("The service is not running.", hints::start_service()),
            Self::ServiceFrozen => (
                "The process of the service does not answer.",
                Hint::words("continue or end that process, and then run: git quorum start"),
            ),
            Self::NotServed => (
                "No process serves it.",
                Hint::words("git quorum serve FILE"),
            ),
            Self::Failed { reason, step } => (reason, step.clone()),
        })
    }
}

/// Returns whether the service has panels, and none of them is failing or unreadable.
pub(crate) fn is_service_healthy(home: &Home) -> bool {
    let Ok(panels) = home.panels() else {
        return false;
    };
    !panels.is_empty()
        && panels.iter().all(|panel| {
            PanelHealth::read(&panel.home.0).is_ok_and(|it| !it.readiness.is_failing())
        })
}

/// Returns the message of an error about a damaged or newer file, and passes other errors on.
fn about_content(error: Error) -> Result<String> {
    match error.code {
        Code::StateDamaged | Code::StateNewer => Ok(error.message),
        _ => Err(error),
    }
}

/// A panel on a full disk cannot record that, so the reader tries a write that leaves no file.
fn is_disk_full(directory: &Path) -> bool {
    let written = tempfile::tempfile_in(directory).and_then(|mut file| file.write_all(b"\n"));
    written.is_err_and(|it| matches!(it.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded))
}
