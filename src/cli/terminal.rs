//! Asks the person at the terminal.

use std::fs::File;
use std::io::{self, Write as _};

use git_quorum_repository::interrupt::EchoGuard;
use git_quorum_repository::signer::Attempt;
use git_quorum_team::{Code, Error, Result};
use rustix::termios::{QueueSelector, tcflush};
use zeroize::Zeroizing;

use super::progress;

/// How often she may try to type one new passphrase twice.
const ATTEMPTS: usize = 3;

/// Asks a question that only "y" or "yes" confirms.
pub(crate) fn confirm(question: &str) -> Result<bool> {
    // What she has typed before the question appeared is no answer to it.
    tcflush(io::stdin(), QueueSelector::IFlush).map_err(|error| failed(error.into()))?;
    show(&format!("{question} [y/N] ")).map_err(failed)?;
    let mut typed = Vec::new();
    // The buffer of `stdin` would keep a second line for the next question.
    let mut byte = [0];
    while rustix::io::read(io::stdin(), &mut byte).map_err(|error| failed(error.into()))? == 1
        && byte != *b"\n"
    {
        typed.extend(byte);
    }
    let answer = typed.trim_ascii().to_ascii_lowercase();
    Ok(answer == b"y" || answer == b"yes")
}

/// Asks for a new passphrase, and then for the same again. `None` if she gives an empty one.
pub(crate) fn new_passphrase() -> Result<Option<Zeroizing<String>>> {
    for _ in 0..ATTEMPTS {
        let first = hidden("New passphrase: ").map_err(failed)?;
        if first.is_empty() {
            return Ok(None);
        }
        if first == hidden("The same again: ").map_err(failed)? {
            return Ok(Some(first));
        }
        tell("The two passphrases differ.");
    }
    Err(no_passphrase())
}

pub(crate) fn no_passphrase() -> Error {
    let message = "No passphrase was chosen, so nothing was created.";
    Error::new(Code::NotConfirmed, message)
}

/// Asks for the passphrase of a key that exists.
pub(crate) fn passphrase(prompt: &str, attempt: Attempt) -> io::Result<Zeroizing<String>> {
    if attempt == Attempt::AfterWrongAnswer {
        show("That passphrase is wrong.\n")?;
    }
    hidden(prompt)
}

/// Writes to the terminal itself, so that no redirection hides what she is asked about.
pub(crate) fn show(text: &str) -> io::Result<()> {
    progress::clear();
    File::options()
        .write(true)
        .open("/dev/tty")?
        .write_all(text.as_bytes())
}

/// Reads a line that the terminal does not show.
fn hidden(prompt: &str) -> io::Result<Zeroizing<String>> {
    progress::clear();
    let _echo = EchoGuard::start();
    rpassword::prompt_password(prompt).map(Zeroizing::new)
}

/// Prints a line that leads to a question.
pub(crate) fn tell(line: &str) {
    progress::clear();
    // A closed standard error must not stop the command.
    let _ = writeln!(io::stderr(), "{line}");
}

pub(crate) fn failed(error: io::Error) -> Error {
    Error::file("the terminal".as_ref(), error)
}
