//! What a caller provides: the clock, key material, the place of the sign state, and a progress
//! listener. The client reads none of it from the process.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::Statement;
use git_quorum_repository::repo::Watcher;
use git_quorum_repository::signer::PassphraseSource;

use crate::agent_program::Agent;
use crate::ci_change::ExamineCi;
use crate::clock::{Clock, SystemClock};
use crate::code::Code;
use crate::error::Error;

/// The terminal of a person who runs an action.
pub trait Terminal: Send + Sync {
    /// Shows some lines.
    fn tell(&self, lines: &[String]);

    /// Shows some lines and a question. Returns whether she has answered yes.
    fn confirm(&self, lines: &[String], question: &str) -> Result<bool, Error>;

    /// Returns the lines that say what a member does with a statement.
    fn describe(&self, tally: &Tally, member: &MemberName, statement: &Statement) -> Vec<String>;
}

/// Everything that actions need from their caller beside their arguments.
#[derive(Clone)]
pub struct Context {
    /// The clock.
    pub clock: Arc<dyn Clock>,
    /// The directory that holds what each key has signed on this machine. All clones of one user
    /// must share it, since it keeps a key from contradicting itself. An error says why there is no
    /// such directory; then nothing can be signed.
    pub sign_state: std::result::Result<PathBuf, String>,
    /// How to unlock an encrypted key file.
    pub passphrase: Arc<PassphraseSource>,
    /// Where a person reads what she signs, and confirms what only a person may do. With a terminal, a
    /// passphrase is asked for just before the first signature. `None` if nobody is there.
    pub terminal: Option<Arc<dyn Terminal>>,
    /// The socket of the ssh-agent. `None` if there is no agent.
    pub agent_socket: Option<PathBuf>,
    /// Receives the progress of long work.
    pub progress: Watcher,
    /// How `propose` reads the workflows of a change. `None` leaves that to the tester.
    pub examine_ci: Option<ExamineCi>,
    /// The coding agent that has started this process. `None` if none is known.
    pub coding_agent: Option<Agent>,
}

impl Context {
    /// Shows some lines to the person at the terminal, and fails unless she agrees. Without a terminal,
    /// the error has those lines.
    pub fn confirm(&self, lines: &[String], question: &str) -> Result<(), Error> {
        let mut message = "Nothing was changed.".to_owned();
        match &self.terminal {
            Some(terminal) if terminal.confirm(lines, question)? => return Ok(()),
            Some(_) => {}
            None => message = format!("{}\n{message}", lines.join("\n")),
        }
        let hint = "to accept all that, repeat the command with --yes";
        Err(Error::new(Code::NotConfirmed, message).hint(hint))
    }

    /// A context with the machine's clock, no passphrase, no terminal, no agent and no progress listener.
    pub fn new(sign_state: PathBuf) -> Self {
        Self {
            clock: Arc::new(SystemClock::default()),
            sign_state: Ok(sign_state),
            passphrase: Arc::new(PassphraseSource::none()),
            terminal: None,
            agent_socket: None,
            progress: Watcher::default(),
            examine_ci: None,
            coding_agent: None,
        }
    }

    pub fn sign_state_root(&self) -> Result<&Path, Error> {
        self.sign_state.as_deref().map_err(|why| {
            let message = format!("There is no directory for the sign state: {why}.");
            Error::new(Code::SignState, message)
        })
    }
}

/// The member that writes, its key, and the remote to sync with.
#[derive(Debug, Clone, Default)]
pub struct WriteOptions {
    /// The member. `None` means the setting `quorum.member` of the clone.
    pub member: Option<String>,
    /// The private key file, or the public key file if the agent signs. `None` means the setting
    /// `quorum.key` of the clone.
    pub key: Option<PathBuf>,
    /// Whether the ssh-agent signs.
    pub agent: bool,
    /// The remote. `None` means the setting `quorum.remote`, or `origin`, or the only remote.
    pub remote: Option<String>,
    /// Whether to do without any network.
    pub local: bool,
}
