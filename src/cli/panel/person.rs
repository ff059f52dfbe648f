//! The person at the terminal, whom `start` and `stop` ask.

use std::io::{self, Write as _};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use git_quorum_panel::start::{Person, Site};
use git_quorum_repository::quote;
use git_quorum_repository::signer::{Attempt, PassphraseSource};
use git_quorum_team::Result;
use zeroize::Zeroizing;

use crate::cli::panel::home::home;
use crate::cli::run_options::host;
use crate::cli::terminal::{self, failed};
use crate::cli::{Failure, environment, progress, shell};

/// How often she may give an empty passphrase.
const ATTEMPTS: usize = 3;

/// Asks for the owner's passphrase once in a run. No variable can provide it, because agents see those.
#[derive(Clone, Default)]
struct Terminal(Arc<Mutex<Option<Zeroizing<String>>>>);

/// Runs an action in the clone of the working directory. With `owner_key`, nobody is asked.
pub(crate) fn at_site<T>(
    owner_key: Option<&Path>,
    action: impl FnOnce(&Site<'_>) -> std::result::Result<T, Failure>,
) -> std::result::Result<T, Failure> {
    let owner_key = owner_key.map(shell::absolute).transpose()?;
    let terminal = (owner_key.is_none() && environment::has_terminal()).then(Terminal::default);
    let mut context = shell::context();
    // Most of the work is in the panel's repositories, whose progress would mean nothing to her.
    context.progress = Default::default();
    // These commands show their own plan, and unlock her key once for all its steps.
    context.terminal = None;
    if let Some(terminal) = terminal.clone() {
        let source = PassphraseSource::none().with_prompt(move |_, attempt| {
            let passphrase = terminal.passphrase(attempt)?;
            Ok(Some(passphrase.as_bytes().to_vec().into()))
        });
        context.passphrase = Arc::new(source);
    }
    action(&Site {
        repo: &shell::open_repo()?,
        context: &context,
        home: &home()?,
        host: &host(false)?,
        person: terminal.as_ref().map(|it| it as &dyn Person),
        owner_key: owner_key.as_deref(),
        command_line: command_line(),
    })
}

/// Shows some lines and a question, and returns the line that the user types.
pub(crate) fn ask_at_terminal(lines: &[String], question: &str) -> Result<String> {
    Terminal::default().ask(lines, question)
}

/// Returns the command that runs, without `--json` and the values of `--env`.
fn command_line() -> String {
    let mut line = "git quorum".to_owned();
    for word in std::env::args_os().skip(1).filter(|it| it != "--json") {
        let mut word = word.to_string_lossy().into_owned();
        if let Some(variable) = word.strip_prefix("--env=") {
            line += " --env";
            word = variable.to_owned();
        }
        if line.ends_with(" --env") {
            word.truncate(word.find('=').unwrap_or(word.len()));
        }
        line = line + " " + &quote::shell_word(&word);
    }
    line
}

impl Terminal {
    fn passphrase(&self, attempt: Attempt) -> io::Result<Zeroizing<String>> {
        let mut known = self.known();
        if let (Some(passphrase), Attempt::First) = (&*known, attempt) {
            return Ok(passphrase.clone());
        }
        let typed = terminal::passphrase("Passphrase of the owner's key: ", attempt)?;
        Ok(known.insert(typed).clone())
    }

    fn known(&self) -> MutexGuard<'_, Option<Zeroizing<String>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Person for Terminal {
    fn ask(&self, lines: &[String], question: &str) -> Result<String> {
        for line in lines {
            self.tell(line);
        }
        let mut typed = String::new();
        let asked = write!(io::stderr(), "{question}");
        asked
            .and_then(|()| io::stdin().read_line(&mut typed))
            .map_err(failed)?;
        Ok(typed.trim().to_owned())
    }

    fn new_passphrase(&self) -> Result<Zeroizing<String>> {
        self.tell("You are the owner. Your key gets a passphrase, which no agent may learn.");
        for _ in 0..ATTEMPTS {
            if let Some(passphrase) = terminal::new_passphrase()? {
                *self.known() = Some(passphrase.clone());
                return Ok(passphrase);
            }
            self.tell("The passphrase cannot be empty.");
        }
        Err(terminal::no_passphrase())
    }

    fn show_progress(&self, line: &str) {
        progress::say(line);
    }

    fn tell(&self, line: &str) {
        terminal::tell(&quote::line(line));
    }
}
