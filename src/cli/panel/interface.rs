//! What the other commands can ask of a panel.

use std::path::Path;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_gate::doctor::Finding;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;
use git_quorum_team::changes::agenda::progress::Progress;
use git_quorum_team::changes::attention::Need;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::{Note, Result, Session, WriteOptions};
use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::cli::style::Text;

/// The panel that this user runs for a clone, as it was when its files were read.
pub(crate) trait Panel: std::fmt::Debug {
    /// Returns the field `panel` of a command's JSON.
    fn to_json(&self) -> serde_json::Result<Value>;

    /// Returns why the panel does not run, and what helps. `None` if it runs or starts.
    fn obstacle(&self) -> Option<(&str, Hint)>;

    /// Returns whether the service has no process.
    fn is_down(&self) -> bool;

    /// Returns whether the process of the service exists, and does not answer.
    fn is_frozen(&self) -> bool;

    /// Returns whether the service cannot run the panel.
    fn cannot_run(&self) -> bool;

    /// Warns if the service runs another build than this command.
    fn note_on_update(&self) -> Option<Note>;

    // For `status`.

    /// Returns the verdict on the panel, its details, and what its reviewers have used.
    fn status_lines(&self, all: bool) -> Text;

    /// Says what reviewers have used for a change. `None` without a run.
    fn usage_text(&self, tally: &Tally, change: EntryId) -> Option<String>;

    /// Returns the words of a pull request's commit status. `None` if the ledger says it best.
    fn request_state(&self, progress: &Progress) -> Option<String>;

    /// Lists the pull requests that have no proposal.
    fn unproposed_lines(&self) -> Vec<Text>;

    // For `next`.

    /// Returns what needs the owner, the most urgent first. `open` has all open proposals.
    fn needs(&self, session: &Session, open: &[ProposalView]) -> Result<Vec<Need>>;

    /// Returns the ledgers on the forge that claim to continue this one.
    fn rival_ledgers(&self) -> &[EntryId];

    /// Hides the present notices, also on the dashboard.
    fn dismiss_notices(&mut self, session: &Session) -> Result<()>;

    /// Lists what the panel works on. If the owner's needs are shown, they name its obstacle.
    fn work_lines(&self, shows_needs: bool) -> Vec<Text>;

    // For `propose --wait`.

    /// Returns whether a reviewer reads a change.
    fn is_reading(&self, change: &ProposalView) -> bool;

    /// Says what a pending change waits for in the panel. `None` if the ledger says it best.
    fn work_on(&self, change: &ProposalView) -> Option<String>;

    /// Returns why waiting is useless, and what helps. `None` if the panel works.
    fn stall(&self) -> Option<(String, Hint)>;

    /// Describes each check that fails on a protected branch itself.
    fn red_checks(&self) -> Vec<String>;

    // For `doctor`.

    /// Returns a line for each job, and for each trouble that the verdict does not tell.
    fn detail_lines(&self, all: bool) -> Vec<Text>;

    /// Returns the note on a mirror that does not fit the clone's forge.
    fn note_on_mirror(&self, repo: &Repo) -> Result<Option<Note>>;

    /// Examines the reviewers, the guarded files and the forge.
    fn findings(&self, session: &Session) -> Result<Vec<Finding>>;

    /// Says whether changes can get through.
    fn verdict(&self) -> String;

    /// Returns whether the verdict is that they cannot.
    fn is_failing(&self) -> bool;

    /// Returns whether the user has stopped the panel.
    fn was_stopped(&self) -> bool;
}

impl Serialize for dyn Panel {
    fn serialize<S: Serializer>(&self, serializer: S) -> std::result::Result<S::Ok, S::Error> {
        let json = self.to_json().map_err(serde::ser::Error::custom)?;
        json.serialize(serializer)
    }
}

/// What `review --with` asks for.
#[cfg_attr(not(feature = "panel"), expect(dead_code, reason = "it is refused"))]
pub(crate) struct ProgramReview<'a> {
    /// A preset, or `NAME=COMMAND`.
    pub reviewer: &'a str,
    /// The settings file of a panel that has this reviewer.
    pub settings: Option<&'a Path>,
    pub is_unconfined: bool,
    pub write: WriteOptions,
    /// The first digits of the proposal's id.
    pub proposal: &'a str,
}

/// How to propose the charter that admits new models.
#[derive(Default)]
#[cfg_attr(not(feature = "panel"), expect(dead_code, reason = "it is refused"))]
pub(crate) struct ModelProposal {
    /// `None` for a title that names the models.
    pub title: Option<String>,
    pub description: String,
    pub withholds_approval: bool,
    pub write: WriteOptions,
}
