//! What the process provides to the client: the repository of the working directory, and the
//! values of environment variables.

use std::io::{self, IsTerminal as _};
use std::mem::ManuallyDrop;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::LedgerNonce;
use git_quorum_repository::repo::{Environment, Repo};
use git_quorum_repository::signer;
use git_quorum_team::changes::landing::queue_refresh::refresh_queue;
use git_quorum_team::session::backend;
use git_quorum_team::session::settings_record::apart_from_authors;
use git_quorum_team::{
    Code, Context, Participant, Session, SystemClock, Terminal, WriteOptions, parse_name,
};

use super::forge_ci::EXAMINE_CI;
use super::output::note_if_possible;
use super::signing_terminal::SigningTerminal;
use super::{Failure, environment, other_ledger, progress, style};

/// Where `--help` lists the options of [`WriteArgs`].
const HEADING: &str = "Member and remote";

/// Options of commands that write.
#[derive(Debug, Clone, Default, clap::Args)]
pub struct WriteArgs {
    /// The member to write as [default: quorum.member of this clone].
    #[arg(long = "as", value_name = "NAME", env = "GIT_QUORUM_MEMBER", help_heading = HEADING)]
    pub member: Option<String>,
    /// The member's private key file, or its public key file if an ssh-agent holds the private
    /// one [default: quorum.key of this clone].
    #[arg(long, value_name = "FILE", env = "GIT_QUORUM_KEY", help_heading = HEADING)]
    pub key: Option<PathBuf>,
    /// Sign with the ssh-agent at SSH_AUTH_SOCK.
    #[arg(long, help_heading = HEADING)]
    pub agent: bool,
    /// The remote to sync with [default: quorum.remote, or origin, or the only one].
    #[arg(long, value_name = "NAME", conflicts_with = "local", help_heading = HEADING)]
    pub remote: Option<String>,
    /// Use no network: neither fetch nor push. Votes are cast by the next command that reaches the
    /// home remote.
    #[arg(long, help_heading = HEADING)]
    pub local: bool,
}

impl From<WriteArgs> for WriteOptions {
    fn from(args: WriteArgs) -> Self {
        Self {
            member: args.member,
            key: args.key,
            agent: args.agent,
            remote: args.remote,
            local: args.local,
        }
    }
}

/// What the client needs from this process.
pub(crate) fn context() -> Context {
    let fixed_entry_time = std::env::var("GIT_QUORUM_TIME")
        .ok()
        .and_then(|text| text.parse().ok());
    let mut terminal: Option<Arc<dyn Terminal>> = None;
    if environment::has_terminal() {
        terminal = Some(Arc::new(SigningTerminal));
    }
    Context {
        examine_ci: EXAMINE_CI,
        coding_agent: environment::coding_agent(),
        clock: Arc::new(SystemClock { fixed_entry_time }),
        sign_state: environment::state_root().map_err(|error| error.to_string()),
        passphrase: Arc::new(environment::passphrases()),
        terminal,
        agent_socket: environment::agent_socket(),
        progress: progress::watcher(),
    }
}

/// Draws the nonce of a new ledger.
///
/// Debug builds take it from `GIT_QUORUM_NONCE`, so that tests get the same ids every time.
pub(crate) fn new_nonce() -> Result<LedgerNonce, Failure> {
    #[cfg(debug_assertions)]
    if let Ok(text) = std::env::var("GIT_QUORUM_NONCE") {
        use git_quorum_team::Error;
        let message = format!("GIT_QUORUM_NONCE is {text:?}, which is not a nonce.");
        let nonce = text.parse();
        return nonce.map_err(|_| Error::new(Code::BadConfig, message).into());
    }
    Ok(signer::new_nonce()?)
}

/// The value of `--json`.
static IS_JSON: OnceLock<bool> = OnceLock::new();

pub(crate) fn set_json(json: bool) {
    // The first choice counts: a process runs one command.
    let _ = IS_JSON.set(json);
}

/// Returns the time by the clock that times a panel's jobs, in seconds since 1970.
pub(crate) fn now() -> u64 {
    (context().clock.now() / 1000).unsigned_abs()
}

/// Whether the command prints JSON.
pub(crate) fn is_json() -> bool {
    IS_JSON.get() == Some(&true)
}

/// Returns whether a person both types and reads. A script or an agent has a pipe on at least one side.
pub(crate) fn has_person() -> bool {
    environment::has_terminal() && io::stdout().is_terminal() && !is_json()
}

/// Returns the working directory, without links in its path.
pub(crate) fn working_directory() -> git_quorum_team::Result<PathBuf> {
    let found = std::env::current_dir().and_then(|directory| directory.canonicalize());
    found.map_err(|error| git_quorum_team::Error::file(".".as_ref(), error))
}

/// Returns whether a person types and reads, and no agent's program says that it has started the command.
pub(crate) fn is_her_terminal() -> bool {
    has_person() && !environment::is_run_by_agent()
}

/// Returns the member for whom a command reads: the `named` one, or the person whose terminal shows the
/// output, or else the member of this working tree.
pub(crate) fn reader(
    session: &Session,
    named: Option<&str>,
) -> git_quorum_team::Result<Option<MemberName>> {
    if let Some(name) = named.filter(|name| !name.is_empty()) {
        return parse_name(name).map(Some);
    }
    match person_at_terminal(session)? {
        Some(person) => Ok(Some(person)),
        None => session.member(),
    }
}

/// Returns the approver who shares this working tree with her agents, if her terminal shows the output.
pub(crate) fn person_at_terminal(session: &Session) -> git_quorum_team::Result<Option<MemberName>> {
    if !is_read_on_terminal() || environment::is_run_by_agent() {
        return Ok(None);
    }
    session.person_beside_agents()
}

/// Returns whether a person reads the output. She can scroll, so no patch needs to be cut for her.
pub(crate) fn is_read_on_terminal() -> bool {
    // Under `git -p`, Git has put its pager between this program and the terminal.
    let is_paged = std::env::var_os("GIT_PAGER_IN_USE").is_some_and(|it| it == "true");
    (io::stdout().is_terminal() || is_paged) && !is_json()
}

/// Returns the columns of the terminal that shows the output. `None` if a program reads it.
pub(crate) fn terminal_width() -> Option<usize> {
    let (width, _) = terminal_size::terminal_size_of(io::stdout())?;
    Some(usize::from(width.0))
}

/// The repository that git would use: the one that `git --git-dir` names, or the one of the working
/// directory, which `-C` has set already.
pub(crate) fn open_repo() -> Result<Repo, Failure> {
    let found = Repo::of_user(Path::new("."), Environment::of_process())?;
    let mut repo = through_proxy(found)?.watched(progress::watcher());
    // Settings that cannot be read must not keep her from the commands that repair them.
    if is_her_terminal()
        && let Ok(apart) = apart_from_authors(repo.clone())
    {
        repo = apart;
    }
    style::apply_settings(&repo)?;
    let is_first = FIRST_REPO.set(repo.clone()).is_ok();
    if is_first && let Some(prepare) = BEFORE_FIRST_USE.get() {
        prepare(&repo);
    }
    // At once, because a command may go on to wait, or to ask for her passphrase.
    if is_first
        && !is_json()
        && let Some(note) = other_ledger::note(&repo, &context())
    {
        note_if_possible(note);
    }
    Ok(repo)
}

static FIRST_REPO: OnceLock<Repo> = OnceLock::new();
static BEFORE_FIRST_USE: OnceLock<fn(&Repo)> = OnceLock::new();

/// Sets what happens to the command's repository when it is first opened. Some commands open none.
pub(super) fn before_first_use(prepare: fn(&Repo)) {
    // The first choice counts: a process runs one command.
    let _ = BEFORE_FIRST_USE.set(prepare);
}

/// Returns the repository that the command has opened, without asking Git again.
pub(super) fn repo_of_command() -> Result<Repo, Failure> {
    FIRST_REPO.get().cloned().map_or_else(open_repo, Ok)
}

/// Returns the repository that the command has opened, if it has opened one.
pub(super) fn opened_repo() -> Option<&'static Repo> {
    FIRST_REPO.get()
}

/// The ledger in the repository of the working directory.
pub(crate) fn open_session(context: &Context) -> Result<Session, Failure> {
    Ok(Session::open(open_repo()?, context)?)
}

/// The same for a command that only reads. The ledger is never freed: that takes time, and the
/// process ends soon.
pub(crate) fn open_session_to_read() -> Result<ManuallyDrop<Session>, Failure> {
    open_session(&context()).map(ManuallyDrop::new)
}

/// Fetches, and signs nothing. If that fails, a note says so, and the session stays as it is.
pub(crate) fn fetch(session: &mut Session) -> git_quorum_team::Result<()> {
    let polling = Session::open(session.repo.polling(), &context())?;
    match Participant::observe(polling, &WriteOptions::default()) {
        Ok(observer) => {
            *session = observer.into_session();
            refresh_queue(session)?;
        }
        Err(error) => note_if_possible(format!("This may be out of date. {error}")),
    }
    Ok(())
}

/// Fetches if an id names nothing in this clone, because a colleague may just have sent it.
pub(crate) fn fetch_if_unknown(session: &mut Session, typed: &str) -> git_quorum_team::Result<()> {
    let is_unknown = session
        .proposal(typed)
        .is_err_and(|it| it.code == Code::NotFound)
        && session
            .loaded
            .tally
            .dag()
            .ids_beginning_with(typed)
            .is_empty()
        && session.stacked(typed)?.is_none();
    if is_unknown { fetch(session) } else { Ok(()) }
}

/// The working directory, from the top directory of the working tree. Empty for the top directory,
/// and outside of the working tree.
pub(crate) fn directory_in_tree(repo: &Repo) -> String {
    let (Ok(here), Ok(top)) = (working_directory(), repo.work_dir().canonicalize()) else {
        return String::new();
    };
    let directory = here.strip_prefix(top).unwrap_or(Path::new(""));
    directory.to_string_lossy().into_owned()
}

/// A path made absolute with the working directory.
pub(crate) fn absolute(path: &Path) -> Result<PathBuf, Failure> {
    let absolute = std::path::absolute(path);
    Ok(absolute.map_err(|e| git_quorum_team::Error::file(path, e))?)
}

/// Makes Git reach the service through the proxy of Claude Code's sandbox, if this is one.
///
/// Why: that sandbox has a loopback of its own, where nothing listens. Its proxy leads to the real
/// one, if the user has allowed that address.
fn through_proxy(repo: Repo) -> Result<Repo, Failure> {
    let Some(proxy) = environment::proxy_of_sandbox() else {
        return Ok(repo);
    };
    let git = Environment::of_process();
    Ok(backend::of(&repo)?.with_proxy(repo, Path::new("."), &proxy, git)?)
}
