//! Sends long output through Git's pager, if a person reads it on a terminal.

use std::io::{self, IsTerminal as _, Write as _};
use std::process::{Command, Stdio};

use anstream::{AutoStream, ColorChoice};
use git_quorum_repository::interrupt;
use git_quorum_repository::repo::{Repo, RepoError};

use super::style::{Text, pager_has_colours};

/// What Git sets for a pager, unless the user has: quit after a short text, and pass colours on.
const DEFAULTS: [(&str, &str); 2] = [("LESS", "FRX"), ("LV", "-c")];

/// The statuses with which a shell says that it could not start a command.
const NOT_STARTED: [i32; 2] = [126, 127];

/// The pager that a user has chosen.
#[derive(Debug)]
pub(crate) struct Pager {
    command: String,
    has_colours: bool,
}

impl Pager {
    /// Returns `None` unless the output goes to a terminal that can page, and Git would page it.
    pub(crate) fn of(repo: &Repo) -> Result<Option<Self>, RepoError> {
        let can_page = std::env::var_os("TERM").is_some_and(|it| it != "dumb");
        if !can_page || !io::stdout().is_terminal() {
            return Ok(None);
        }
        let Some(command) = repo.pager()? else {
            return Ok(None);
        };
        let is_coloured = AutoStream::choice(&io::stdout()) != ColorChoice::Never;
        Ok(Some(Self {
            command,
            has_colours: is_coloured && pager_has_colours(repo)?,
        }))
    }

    /// Shows a text, and waits until the reader leaves. Returns `false` if the pager did not start.
    pub(crate) fn show(&self, text: &Text) -> io::Result<bool> {
        let mut shell = Command::new("sh");
        // The setting can contain options and quotation marks, so the shell reads it, as Git does.
        // The trap keeps that shell waiting for the pager after Ctrl-C.
        let script = format!("trap : INT; {}", self.command);
        shell.args(["-c", &script]).stdin(Stdio::piped());
        for (name, value) in DEFAULTS {
            if std::env::var_os(name).is_none() {
                shell.env(name, value);
            }
        }
        let Ok(mut child) = shell.spawn() else {
            return Ok(false);
        };
        let mut page = text.coloured();
        if !self.has_colours {
            page = anstream::adapter::strip_str(&page).to_string();
        }
        let ended = interrupt::while_paging(|| {
            if let Some(mut input) = child.stdin.take() {
                // The write fails if the reader leaves early, which is no error.
                let _ = writeln!(input, "{page}");
            }
            child.wait()
        });
        let status = ended?.code();
        Ok(!status.is_some_and(|code| NOT_STARTED.contains(&code)))
    }
}
