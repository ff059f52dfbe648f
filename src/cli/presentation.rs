//! What commands show, advise and wait for if the user's own panel keeps the ledger, and whether
//! they fetch first (ADR 0053).

use std::path::PathBuf;

use git_quorum_core::charter::MemberName;
use git_quorum_forge_types::GitAddress;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Keeper, REMOTE_KEY, Repo};
use git_quorum_team::approver::needs_no_watcher;
use git_quorum_team::overview::Overview;
use git_quorum_team::{Note, Result, Session};

use super::output::note_if_possible;
use super::panel::Panel;
use super::style::Text;
use super::{panel_health, shell, texts};

/// What each member of a team does after joining.
pub(crate) const KEEP_WATCHING: &str =
    "Each member votes, tests and lands by keeping this running: git quorum team watch";

/// The provided methods are those for a team.
pub(crate) trait Presentation {
    /// Returns the lines in which `install` asks to tell agents about the program.
    fn instruct_agents(&self, line: &str) -> String {
        format!("For agents, add this line to AGENTS.md:\n  {line}\n")
    }

    /// Returns what a member must do after joining.
    fn advice_for_member(&self, repo: Repo, member: &MemberName) -> Result<Option<String>> {
        let session = Session::open(repo, &shell::context())?;
        if session.has_panel_elsewhere() || needs_no_watcher(session.charter()?.1, member) {
            return Ok(None);
        }
        Ok(Some(KEEP_WATCHING.to_owned()))
    }

    /// Returns the directory in which this clone runs proposed code.
    fn directory_of_checks(&self, repo: &Repo) -> Option<PathBuf> {
        repo.cache_root()
    }

    /// Returns the host and the port on this machine that a sandbox must allow.
    fn local_server(&self, _: &Repo) -> Option<String> {
        None
    }

    /// Fetches before a change or a list is shown. A team's remote may be slow, so it is asked only
    /// for a change that is unknown here.
    fn catch_up(
        &self,
        session: &mut Session,
        _: Option<&dyn Panel>,
        change: Option<&str>,
    ) -> Result<()> {
        match change {
            Some(typed) => shell::fetch_if_unknown(session, typed),
            None => Ok(()),
        }
    }

    /// Drops the warnings that were news when the charter was made. Scripts find them among the
    /// data.
    fn drop_old_warnings(&self, notes: &mut Vec<Note>, wants_all: bool) {
        notes.retain(|note| wants_all || !matches!(note, Note::Charter(_)));
    }

    /// Returns the status without the words of the protocol. `None` if the reader needs them.
    fn plain_status(
        &self,
        _: &Session,
        _: &Overview,
        _: Option<&dyn Panel>,
    ) -> Result<Option<Vec<Text>>> {
        Ok(None)
    }

    /// Says why a wait goes on. Nothing else shows whether the members of a team are running.
    fn explain_wait(&self, why: String) {
        note_if_possible(why);
    }

    /// Returns the user's panel if no change can land without it. In a team, other members may take
    /// a change further.
    fn vital_panel<'a>(&self, _: Option<&'a dyn Panel>) -> Option<&'a dyn Panel> {
        None
    }
}

pub(crate) fn of(repo: &Repo) -> Result<&'static dyn Presentation> {
    Ok(match repo.kind()?.keeper {
        Keeper::Team => &Team,
        Keeper::Panel { .. } => &OwnPanel,
    })
}

struct Team;

impl Presentation for Team {}

struct OwnPanel;

impl Presentation for OwnPanel {
    /// `start` has written its own line for agents.
    fn instruct_agents(&self, _: &str) -> String {
        String::new()
    }

    fn advice_for_member(&self, _: Repo, _: &MemberName) -> Result<Option<String>> {
        Ok(None)
    }

    /// The service runs the checks.
    fn directory_of_checks(&self, _: &Repo) -> Option<PathBuf> {
        None
    }

    fn local_server(&self, repo: &Repo) -> Option<String> {
        // This only words a hint about another error.
        let remote = repo.config(REMOTE_KEY).ok()??;
        let url = repo.config(&format!("remote.{remote}.url")).ok()??;
        let server = GitAddress::parse(&url).http()?.printable_server()?;
        Some(quote::line(server))
    }

    fn catch_up(
        &self,
        session: &mut Session,
        panel: Option<&dyn Panel>,
        _: Option<&str>,
    ) -> Result<()> {
        panel_health::catch_up(session, panel)
    }

    fn drop_old_warnings(&self, notes: &mut Vec<Note>, _: bool) {
        Team.drop_old_warnings(notes, false);
    }

    fn plain_status(
        &self,
        session: &Session,
        view: &Overview,
        panel: Option<&dyn Panel>,
    ) -> Result<Option<Vec<Text>>> {
        if has_trouble(view) {
            return Ok(None);
        }
        texts::plain_status::lines(session, view, panel).map(Some)
    }

    /// A stopped panel ends the wait.
    fn explain_wait(&self, _: String) {}

    fn vital_panel<'a>(&self, panel: Option<&'a dyn Panel>) -> Option<&'a dyn Panel> {
        panel
    }
}

/// Returns whether the ledger has something that only the words of the protocol can say.
fn has_trouble(view: &Overview) -> bool {
    !view.pinned
        || !view.faults.shown.is_empty()
        || !view.forks.is_empty()
        || view.subjects.shown.iter().any(|it| !it.rivals.is_empty())
}
