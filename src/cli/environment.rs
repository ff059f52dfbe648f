//! Reads what the environment of the process says about keys and the sign state, and asks for
//! passphrases at the terminal. Lower layers receive the results as plain values.

use std::fs::File;
use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use git_quorum_repository::quote;
use git_quorum_repository::repo::Environment;
use git_quorum_repository::signer::state::{StateError, StateRoot};
use git_quorum_repository::signer::{Attempt, PassphraseSource, Secret};
use git_quorum_team::agent_program::{AGENT_PROGRAMS, Agent};
use git_quorum_team::{Code, Error};

/// The variable that holds a passphrase.
const PASSPHRASE: &str = "GIT_QUORUM_PASSPHRASE";
/// The variable that names a file with a passphrase.
const PASSPHRASE_FILE: &str = "GIT_QUORUM_PASSPHRASE_FILE";

/// Returns the sources of a passphrase: `GIT_QUORUM_PASSPHRASE`, `GIT_QUORUM_PASSPHRASE_FILE`,
/// the terminal. An empty variable counts as unset.
pub(crate) fn passphrases() -> PassphraseSource {
    let mut source = PassphraseSource::none().with_prompt(ask);
    if let Some(text) = variable(PASSPHRASE) {
        let secret = text.into_encoded_bytes().into();
        source = source.with_text(secret, PASSPHRASE);
    }
    if let Some(file) = passphrase_file() {
        source = source.with_file(&file);
    }
    source
}

/// Returns the file that `GIT_QUORUM_PASSPHRASE_FILE` names.
pub(crate) fn passphrase_file() -> Option<PathBuf> {
    path_variable(PASSPHRASE_FILE)
}

/// The socket of the ssh-agent, if `SSH_AUTH_SOCK` names one.
pub(crate) fn agent_socket() -> Option<PathBuf> {
    path_variable("SSH_AUTH_SOCK")
}

/// Returns the directory of the sign states that `GIT_QUORUM_STATE`, `XDG_STATE_HOME` and `HOME`
/// name.
pub(crate) fn state_root() -> Result<PathBuf, StateError> {
    let root = StateRoot {
        chosen: path_variable("GIT_QUORUM_STATE"),
        xdg_state_home: path_variable("XDG_STATE_HOME"),
        home: path_variable("HOME"),
    };
    root.resolve()
}

/// Returns the directory for the files of watchers and panels, which `XDG_DATA_HOME` or `HOME` names.
pub(crate) fn data_directory() -> Result<PathBuf, Error> {
    Environment::of_process().data_directory().ok_or_else(|| {
        let next = "set one of them to a directory of yours";
        Error::new(Code::BadConfig, "Neither XDG_DATA_HOME nor HOME is set.").hint(next)
    })
}

/// Returns the path of this program at the first call. After an update has replaced the file, Linux
/// reports a path that does not exist.
///
/// If the `PATH` has a link to the program, this is that link. Homebrew and Nix keep it through an
/// update, and delete its old target.
pub(crate) fn program() -> io::Result<PathBuf> {
    static PATH: OnceLock<PathBuf> = OnceLock::new();
    if let Some(known) = PATH.get() {
        return Ok(known.clone());
    }
    let file = std::env::current_exe()?.canonicalize()?;
    let directories = variable("PATH").unwrap_or_default();
    let name = std::env::split_paths(&directories)
        .map(|directory| directory.join("git-quorum"))
        .find(|name| name.is_absolute() && name.canonicalize().is_ok_and(|real| real == file));
    Ok(PATH.get_or_init(|| name.unwrap_or(file)).clone())
}

/// Returns whether a coding agent's program has started this process. Some give their commands a
/// terminal.
pub(crate) fn is_run_by_agent() -> bool {
    let mut names = AGENT_PROGRAMS.iter().flat_map(|program| program.variables);
    names.any(|name| variable(name).is_some())
}

/// Returns that agent, if its variables leave no doubt.
pub(crate) fn coding_agent() -> Option<Agent> {
    Agent::of_process(|name| variable(name)?.into_string().ok())
}

/// Returns whether Codex runs this process in a sandbox without network.
pub(crate) fn is_offline_in_codex() -> bool {
    variable("CODEX_SANDBOX_NETWORK_DISABLED").is_some()
}

/// Returns the proxy of Claude Code's sandbox. `None` outside of that sandbox.
pub(crate) fn proxy_of_sandbox() -> Option<std::ffi::OsString> {
    variable("SANDBOX_RUNTIME").and(variable("http_proxy"))
}

fn path_variable(name: &str) -> Option<PathBuf> {
    variable(name).map(PathBuf::from)
}

/// The value of a variable, unless it is empty.
fn variable(name: &str) -> Option<std::ffi::OsString> {
    std::env::var_os(name).filter(|value| !value.is_empty())
}

/// Asks for the passphrase of the key in a file. `None` if nobody can be asked.
pub(crate) fn ask(key: &Path, attempt: Attempt) -> io::Result<Option<Secret>> {
    if !has_terminal() {
        return Ok(None);
    }
    // The members of a watcher run in threads, and must ask one after another.
    let _turn = io::stdin().lock();
    let prompt = format!("Passphrase for {}: ", quote::path(key));
    let typed = super::terminal::passphrase(&prompt, attempt)?;
    Ok(Some(typed.as_bytes().to_vec().into()))
}

/// Whether somebody can be asked. Both conditions are needed: a process whose input is a pipe may
/// still have a controlling terminal, and must not wait there for an answer.
pub(crate) fn has_terminal() -> bool {
    io::stdin().is_terminal() && File::open("/dev/tty").is_ok()
}
