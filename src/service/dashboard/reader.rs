//! One reading of a ledger and of its panel.

use std::path::{Path, PathBuf};

use crate::charter::MemberName;
use crate::client::changes::attention::Need;
use crate::client::changes::proposal::ProposalView;
use crate::client::{Context, Result, Session};
use crate::id::EntryId;
use crate::repo::Repo;
use crate::service::panel::Report;
use crate::service::state::{Health, RunningJob};
use crate::service::takeover;

/// A ledger as it was at one moment, with what its panel said about itself then.
pub(crate) struct Reader {
    pub(super) session: Session,
    /// `None` if no panel on this machine serves the ledger.
    pub(super) panel_directory: Option<PathBuf>,
    /// `None` also if that panel does not run.
    pub(super) health: Option<Health>,
    pub(super) takeover: Option<Need>,
}

impl Reader {
    pub fn open(repo: Repo, panel_directory: Option<&Path>, context: &Context) -> Result<Self> {
        // The file of a panel that has failed tells of jobs that have ended.
        let mut health = None;
        if let Some(directory) = panel_directory
            && Report::read(directory)?.is_none_or(|report| report.failure.is_none())
        {
            health = Health::read(directory)?;
        }
        let session = Session::open(repo, context)?;
        Ok(Self {
            takeover: takeover::notice(&session, context)?,
            session,
            panel_directory: panel_directory.map(Path::to_owned),
            health,
        })
    }

    /// Returns the panel's jobs on a change, or on the batch that carries it.
    fn jobs(&self, view: &ProposalView) -> impl Iterator<Item = &RunningJob> {
        let ids = [Some(view.change_id), view.status.open_batch];
        let all = self.health.iter().flat_map(|health| &health.jobs);
        all.filter(move |job| job.change.is_some() && ids.contains(&job.change))
    }

    pub(super) fn is_reviewing(&self, view: &ProposalView, reviewer: &MemberName) -> bool {
        self.jobs(view)
            .any(|job| job.check.is_none() && job.member == *reviewer)
    }

    pub(super) fn running_check(
        &self,
        view: &ProposalView,
        name: &MemberName,
    ) -> Option<&RunningJob> {
        self.jobs(view).find(|job| job.check.as_ref() == Some(name))
    }

    /// Returns the time that an entry claims, in seconds since 1970.
    pub(super) fn time_of(&self, entry: EntryId) -> u64 {
        let dag = self.session.loaded.tally.dag();
        dag.find(entry).map_or(0, |index| dag.entry(index).time)
    }
}
