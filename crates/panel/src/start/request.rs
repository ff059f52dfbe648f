//! What `start` is asked to do, and where it runs.

use std::path::{Path, PathBuf};

use git_quorum_core::charter::{MemberName, PublicKey};
use git_quorum_core::id::EntryId;
use git_quorum_forge::Account;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;
use git_quorum_team::host::Host;
use git_quorum_team::session::Session;
use git_quorum_team::session::participant::Participant;
use git_quorum_team::setup::join::{Join, join};
use git_quorum_team::{Code, Context, Error, Result, WriteOptions, parse_name};
use zeroize::Zeroizing;

use super::names::OWNER;
use crate::service::daemon::Service;
use crate::service::panel::context_of_panel;
use crate::service::panel::settings::Settings;
use crate::service::state::{
    Home, MachineState, PanelHome, SignedSettings, check_signature, for_repair,
};

/// The options of `start`. What they leave out stays as it is. Paths are absolute.
#[derive(Debug, Clone, Default)]
pub struct Start {
    /// Each is a preset, `NAME=PRESET:MODEL`, or `NAME=COMMAND`.
    pub reviewers: Vec<String>,
    pub removed_reviewers: Vec<MemberName>,
    pub parallel_reviews: Option<u16>,
    pub reviews_per_day: Option<u32>,
    pub check: Option<String>,
    pub setup: Option<String>,
    pub check_files: Vec<PathBuf>,
    /// More paths that the confined tests may read.
    pub readable: Vec<PathBuf>,
    /// Each is `NAME` or `NAME=VALUE`. The values may be secrets.
    pub env: Vec<String>,
    pub authors: Vec<MemberName>,
    /// Further owners, with their public keys.
    pub owners: Vec<(MemberName, PublicKey)>,
    /// The panel's main branch.
    pub protect: Option<String>,
    pub branches: BranchOptions,
    pub notify: Option<String>,
    pub mirror: Option<bool>,
    pub publish_ledger: Option<bool>,
    pub deploy_key: bool,
    pub token_file: Option<PathBuf>,
    pub app: Option<AppOptions>,
    pub pull_requests: Option<bool>,
    pub requests: RequestOptions,
    pub unconfined: bool,
    pub logins: Vec<MemberName>,
    pub again: bool,
    /// The file of a panel that moves to this machine.
    pub import: Option<PathBuf>,
    pub cancel_export: bool,
    /// The ledger of which this becomes a further machine.
    pub join: Option<EntryId>,
    /// The name of that machine.
    pub machine: Option<MemberName>,
    pub port: Option<u16>,
    /// Where relative paths in commands start.
    pub directory: PathBuf,
}

/// The values of `--protect` and `--unprotect`.
#[derive(Debug, Clone, Default)]
pub struct BranchOptions {
    pub protect: Vec<String>,
    pub unprotect: Vec<String>,
}

impl BranchOptions {
    pub(super) fn is_empty(&self) -> bool {
        self.protect.is_empty() && self.unprotect.is_empty()
    }
}

/// The GitHub App as which a panel logs in.
#[derive(Debug, Clone)]
pub struct AppOptions {
    pub id: u64,
    pub key_file: PathBuf,
}

/// The options for pull-request mode. An optional list replaces that of the settings.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RequestOptions {
    pub auto_merge: Option<Vec<String>>,
    pub expect: Option<Vec<String>>,
    pub ignore: Option<Vec<String>>,
    pub mention: Option<String>,
    /// The logins to add, without `@`.
    pub maintainers: Vec<String>,
    /// Logins without `@`, or ids.
    pub removed_maintainers: Vec<String>,
}

impl RequestOptions {
    /// Returns whether the forge must be asked for an account, given the `listed` maintainers.
    pub(super) fn need_lookup(&self, listed: &[Account]) -> bool {
        let is_listed = |name: &String| listed.iter().any(|it| names_account(name, it));
        !self.maintainers.is_empty() || !self.removed_maintainers.iter().all(is_listed)
    }
}

/// Returns whether the value of an option is the login or the id of an account.
pub(super) fn names_account(name: &str, account: &Account) -> bool {
    account.login.eq_ignore_ascii_case(name) || account.id == name
}

/// The person at the terminal.
pub trait Person {
    /// Shows some lines and a question, and returns the line that she types.
    fn ask(&self, lines: &[String], question: &str) -> Result<String>;

    /// Lets her choose the passphrase of a new key. The context then unlocks that key.
    fn new_passphrase(&self) -> Result<Zeroizing<String>>;

    /// Says what takes time.
    fn tell(&self, line: &str);

    /// Shows a line until the next one replaces it.
    fn show_progress(&self, line: &str);
}

/// The clone, the machine and the person of one run.
pub struct Site<'a> {
    pub repo: &'a Repo,
    pub context: &'a Context,
    pub home: &'a Home,
    pub host: &'a Host,
    /// `None` without a terminal, and with `owner_key`.
    pub person: Option<&'a dyn Person>,
    /// The value of `--owner-key`.
    pub owner_key: Option<&'a Path>,
    /// The command that runs, for the person to repeat.
    pub command_line: String,
}

impl Site<'_> {
    pub(super) fn service(&self) -> Service<'_> {
        Service {
            home: self.home,
            host: self.host,
        }
    }

    /// Returns the directory that contains `.git`. `None` if the git directory has another name.
    pub(super) fn beside_git_dir(&self) -> Option<&Path> {
        let git_dir = self.repo.git_dir();
        if !git_dir.ends_with(".git") {
            return None;
        }
        git_dir.parent()
    }

    /// Returns the main working tree.
    pub(super) fn top(&self) -> &Path {
        self.beside_git_dir().unwrap_or(self.repo.work_dir())
    }

    /// Returns what people call the repository.
    pub(super) fn name(&self) -> String {
        let name = self.top().file_name().unwrap_or_default();
        name.to_string_lossy().into_owned()
    }

    /// Opens the ledger in the clone of a panel, after a fetch.
    pub(super) fn session_of(&self, panel: &PanelHome) -> Result<Session> {
        let clone = self.open(&panel.clone_directory())?;
        let session = Session::open(clone, &context_of_panel(self.context, &panel.0))?;
        Ok(Participant::observe(session, &WriteOptions::default())?.into_session())
    }

    /// Opens a ledger in the repository of its panel, or in this clone if the panel is gone.
    pub(super) fn home_session(&self, ledger: EntryId) -> Result<Session> {
        let repo = match self.home.panel(ledger).repository() {
            bare if bare.exists() => self.open(&bare)?,
            _ => self.repo.clone(),
        };
        Session::open(repo, self.context)
    }

    /// Returns whether the panel of a ledger on this machine is one of several, or waits to be.
    pub(super) fn is_machine(&self, ledger: EntryId) -> Result<bool> {
        let panel = self.home.panel(ledger);
        if !panel.repository().exists() || panel.is_untried() {
            return Ok(false);
        }
        Ok(MachineState::of(&panel, self.home_session(ledger)?.charter()?.1).is_some())
    }

    /// Returns the settings of a panel. `None` unless the owner has signed them for this ledger.
    pub(super) fn signed_settings(
        &self,
        panel: &PanelHome,
        session: &Session,
    ) -> Result<Option<Settings>> {
        let file = panel.settings();
        let has_owner = session.charter()?.1.may_override(&parse_name(OWNER)?);
        match for_repair(SignedSettings::read(&file))? {
            Some(signed) if check_signature(&signed, panel, session, has_owner).is_ok() => {
                Settings::parse(signed.text(), &file, self.host).map(Some)
            }
            _ => Ok(None),
        }
    }

    /// Opens another repository, without the variables and settings of this command.
    pub(super) fn open(&self, directory: &Path) -> Result<Repo> {
        let git = git_quorum_repository::repo::Environment::scrubbed(self.host.environment.clone());
        Ok(Repo::at(directory, git)?)
    }

    /// Pins a ledger in a repository.
    pub(super) fn join(&self, repo: &Repo, ledger: EntryId) -> Result<()> {
        let request = Join {
            genesis: Some(ledger.to_string()),
            ..Join::default()
        };
        join(repo, self.context, &request).map(drop)
    }

    /// Shows a plan, and fails if the person declines it. With `--owner-key` nobody is asked.
    pub(super) fn confirm(&self, plan: &[String]) -> Result<()> {
        let Some(person) = self.person else {
            return Ok(());
        };
        require_yes(&person.ask(plan, "Go on? [y/N] ")?)
    }

    /// Returns whether a person or her key is present.
    pub(super) fn has_owner(&self) -> bool {
        self.person.is_some() || self.owner_key.is_some()
    }

    /// Fails unless a person or her key is present. `what` says what needs her.
    pub(super) fn require_owner(&self, what: &str) -> Result<()> {
        if self.has_owner() {
            return Ok(());
        }
        let message = format!("Only the owner may {what}, and there is no terminal to ask her.");
        let next = format!("ask her to run this on her terminal: {}", self.command_line);
        Err(Error::new(Code::NotConfirmed, message).hint(next))
    }

    pub(super) fn tell(&self, line: &str) {
        if let Some(person) = self.person {
            person.tell(line);
        }
    }
}

pub(super) fn require_yes(typed: &str) -> Result<()> {
    match typed.to_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => Err(declined()),
    }
}

pub(super) fn declined() -> Error {
    let next = Hint::after("see the options", "git quorum start -h");
    Error::new(Code::NotConfirmed, "Nothing was changed.").hint(next)
}

/// Returns an error about the options, with what to do instead.
pub(super) fn usage(message: impl Into<String>, next: &str) -> Error {
    Error::new(Code::Usage, message).hint(next)
}

/// Returns the error for a step of the owner's own, whose name `start` needs for `purpose`.
pub(super) fn name_is_taken(name: &MemberName, purpose: &str) -> Error {
    let message = format!("The charter already has a step {name}. {purpose} needs that name.");
    let next = format!("remove it first: git quorum charter unrequire {name}");
    usage(message, &next)
}
