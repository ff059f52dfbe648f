//! What the files of this user's panels tell the everyday commands.

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_gate::doctor::Finding;
use git_quorum_panel::service::attention::{attention, dismiss};
use git_quorum_panel::service::health::{PanelHealth, PanelState};
use git_quorum_panel::service::own_machine;
use git_quorum_panel::service::state::HealthStatus;
use git_quorum_panel::service::takeover::notice_in_clone;
use git_quorum_panel::start;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_team::changes::agenda::progress::Progress;
use git_quorum_team::changes::attention::Need;
use git_quorum_team::changes::forge::roster::MachineRoster;
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::changes::standing::value::Stage;
use git_quorum_team::{Note, Result, Session};
use serde_json::Value;

use super::home::{health_of, home};
use super::interface::Panel;
use super::{doctor, texts};
use crate::cli::run_options::host;
use crate::cli::shell::{self, now};
use crate::cli::style::Text;

/// The type whose schema describes the JSON of a panel.
pub(crate) type Health = PanelHealth;

/// Returns `None` if this user has no panel for the clone, or may not read its files.
pub(crate) fn of_clone(repo: &Repo) -> Option<Box<dyn Panel>> {
    Some(Box::new(health_of(repo)?))
}

/// Returns `None` unless the ledger has several machines.
pub(crate) fn roster(session: &Session) -> Result<Option<MachineRoster>> {
    // A user without a home directory has no panel.
    let panel = home().ok().map(|it| it.panel(session.ledger()));
    own_machine::roster(session, panel.as_ref())
}

/// Returns the notice that `start --again` has replaced the ledger of this clone within a week.
pub(crate) fn takeover(session: &Session) -> Result<Option<Need>> {
    // Without a data directory, this user has no panels.
    notice_in_clone(session, home().ok().as_ref(), &shell::context())
}

/// Removes the keys of exported panels that another machine has taken over. No service runs for
/// such a panel, so the everyday commands do that.
pub(crate) fn finish_moves() {
    let finished = home().and_then(|home| start::finish_moves(&home, &host(false)?));
    if let Err(error) = finished {
        // The command itself may need no data directory.
        tracing::debug!("{error}");
    }
}

/// Fails in a program that was built without the panel.
pub(crate) fn require() -> Result<()> {
    Ok(())
}

impl Panel for PanelHealth {
    fn to_json(&self) -> serde_json::Result<Value> {
        serde_json::to_value(self)
    }

    fn obstacle(&self) -> Option<(&str, Hint)> {
        self.state.obstacle()
    }

    fn is_down(&self) -> bool {
        self.state == PanelState::ServiceDown
    }

    fn is_frozen(&self) -> bool {
        self.state == PanelState::ServiceFrozen
    }

    fn cannot_run(&self) -> bool {
        matches!(self.state, PanelState::Failed { .. })
    }

    /// Sizes tell that without reading both programs. A sandbox may hide that of the service.
    fn note_on_update(&self) -> Option<Note> {
        let served = home().ok()?.program().metadata().ok()?;
        let own = std::env::current_exe().ok()?.metadata().ok()?;
        let warning =
            "The service runs another build of git-quorum. To use this one: git quorum start";
        (served.len() != own.len()).then(|| Note::Install(warning.to_owned()))
    }

    fn status_lines(&self, all: bool) -> Text {
        texts::lines(self, now(), all)
    }

    fn usage_text(&self, tally: &Tally, change: EntryId) -> Option<String> {
        Some(texts::usage(&self.usage_of(tally, change)?, "of reviewers"))
    }

    fn request_state(&self, progress: &Progress) -> Option<String> {
        let request = self.work.request_of(progress.proposal.id)?;
        // An automatic merge can need the owner while the status is green.
        if request.state.is_green() && progress.stage == Stage::NeedsPerson {
            return None;
        }
        Some(quote::line(&request.sentence()))
    }

    fn unproposed_lines(&self) -> Vec<Text> {
        texts::requests("not under review:", self.work.unproposed_requests())
    }

    fn needs(&self, session: &Session, open: &[ProposalView]) -> Result<Vec<Need>> {
        attention(session, open, Some(self))
    }

    fn rival_ledgers(&self) -> &[EntryId] {
        &self.work.rival_ledgers
    }

    fn dismiss_notices(&mut self, session: &Session) -> Result<()> {
        dismiss(session, &home()?, self)
    }

    fn work_lines(&self, shows_needs: bool) -> Vec<Text> {
        let mut lines = Vec::new();
        let is_told = shows_needs && self.state.obstacle().is_some();
        if self.state != PanelState::Running && !is_told {
            lines.push(texts::state(&self.state).into());
        }
        // What waits for the owner is among her needs.
        let held_up = self
            .work
            .requests
            .iter()
            .filter(|it| it.waits_for_colleague());
        lines.extend(texts::requests(
            "pull requests that wait for somebody:",
            held_up,
        ));
        lines.extend(texts::jobs(self, now()).into_iter().map(Text::from));
        lines
    }

    fn is_reading(&self, change: &ProposalView) -> bool {
        self.jobs_on(change).any(|job| job.check.is_none())
    }

    fn work_on(&self, change: &ProposalView) -> Option<String> {
        // The panel's other jobs do not delay a change that waits for the forge.
        let status = &change.status;
        let has_turn = status.request.is_none() || status.blocker() == Some(Blocker::Reviews);
        if !has_turn && self.state == PanelState::Running {
            return None;
        }
        texts::work_on(self, change, now())
    }

    fn stall(&self) -> Option<(String, Hint)> {
        if let Some((_, step)) = self.state.obstacle() {
            return Some((texts::state(&self.state), step));
        }
        Some((
            format!("the panel fails: {}", self.stuck_on()?),
            Hint::words("tell the owner; `git quorum next` shows it to her"),
        ))
    }

    fn red_checks(&self) -> Vec<String> {
        Vec::from_iter(
            self.work
                .red_checks()
                .map(|it| format!("{it}\n{}", it.text)),
        )
    }

    fn detail_lines(&self, all: bool) -> Vec<Text> {
        texts::details(self, now(), all)
    }

    fn note_on_mirror(&self, repo: &Repo) -> Result<Option<Note>> {
        match &self.mirror {
            Some(mirror) => start::note_on_mirror(repo, mirror.branch.as_str(), &mirror.url),
            None => Ok(None),
        }
    }

    fn findings(&self, session: &Session) -> Result<Vec<Finding>> {
        doctor::findings(session)
    }

    fn verdict(&self) -> String {
        self.readiness.to_string()
    }

    fn is_failing(&self) -> bool {
        self.readiness.is_failing()
    }

    fn was_stopped(&self) -> bool {
        self.readiness.status == HealthStatus::Stopped
    }
}
