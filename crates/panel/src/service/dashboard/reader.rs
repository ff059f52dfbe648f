//! One reading of a ledger and of its panel.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::repo::Repo;
use git_quorum_team::changes::attention::{Need, takeover};
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::{Clock, Context, Result, Session};

use crate::service::health::PanelHealth;
use crate::service::state::RunningJob;

/// A ledger as it was at one moment, with what its panel said about itself then.
pub struct Reader {
    pub(super) session: Session,
    /// `None` if no panel on this machine serves the ledger.
    pub(super) panel_directory: Option<PathBuf>,
    pub(super) health: Option<PanelHealth>,
    pub(super) takeover: Option<Need>,
    pub(super) clock: Arc<dyn Clock>,
}

impl Reader {
    pub fn open(repo: Repo, panel_directory: Option<&Path>, context: &Context) -> Result<Self> {
        let session = Session::open(repo, context)?;
        Ok(Self {
            takeover: takeover::notice(&session, context)?,
            session,
            clock: context.clock.clone(),
            panel_directory: panel_directory.map(Path::to_owned),
            health: panel_directory.map(PanelHealth::read).transpose()?,
        })
    }

    pub fn session(&self) -> &Session {
        &self.session
    }

    pub(super) fn is_reviewing(&self, view: &ProposalView, reviewer: &MemberName) -> bool {
        let mut jobs = self.health.iter().flat_map(|health| health.jobs_on(view));
        jobs.any(|job| job.check.is_none() && job.member == *reviewer)
    }

    pub(super) fn running_check(
        &self,
        view: &ProposalView,
        name: &MemberName,
    ) -> Option<&RunningJob> {
        let mut jobs = self.health.as_ref()?.jobs_on(view);
        jobs.find(|job| job.check.as_ref() == Some(name))
    }
}
