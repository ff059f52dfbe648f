//! Runs a failed check again, with the change and without it, before a tester blames the change.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};

use super::command::CheckCommand;
use super::files::CheckFiles;
use crate::changes::checks::check::CheckOutcome;
use crate::changes::checks::no_result::FailedInConfinement;
use crate::changes::checks::retry::SECOND_RUN;
use crate::{Code, Error, Result, Session};

/// What a failure adds if its run could not connect to the services of this machine.
const CLOSED_PORTS: &str = " If it needs a service on the tester's machine, ask for a retry once the \
                            change has its approvals.";

/// The further runs that come before a failure of the charter's command is signed.
pub struct SecondOpinion {
    files: CheckFiles,
    /// Whether no other holder could outweigh a failure.
    is_final: bool,
    is_batch: bool,
    /// When the first run began.
    since: Instant,
}

impl SecondOpinion {
    pub fn on(session: &Session, proposal: EntryId, check: &MemberName) -> Result<Self> {
        let tally = &session.loaded.tally;
        let due = tally.due_checks(&session.report(proposal)?);
        let is_final = due
            .iter()
            .any(|due| due.name == *check && due.has_no_spare_run);
        Ok(Self {
            files: CheckFiles::of(session, proposal, None)?,
            is_final,
            is_batch: !tally.parts(proposal).is_empty(),
            since: Instant::now(),
        })
    }

    /// Lets the further runs fetch what their files lack.
    pub fn with_files(self, files: CheckFiles) -> Self {
        Self { files, ..self }
    }

    /// Returns what to report after a first run. Its log stays that of the report.
    ///
    /// # Errors
    /// [`Code::CommandFailed`] if the command also fails without the change.
    pub fn settle(
        &self,
        mut first: CheckOutcome,
        command: &mut CheckCommand,
        stop: &AtomicBool,
    ) -> Result<CheckOutcome> {
        if first.passed || stop.load(Ordering::Relaxed) {
            return Ok(first);
        }
        let is_timed_out = self.since.elapsed() >= command.request.time_limit;
        self.confirm_failure(command, stop)?;
        let is_repeated = self.is_final || !(self.is_batch || is_timed_out);
        if is_repeated && self.passes_on(command, self.files.proposed, stop)? {
            return Ok(passed_again(first));
        }
        if command.has_closed_ports {
            first.text += CLOSED_PORTS;
        }
        Ok(first)
    }

    fn passes_on(
        &self,
        command: &mut CheckCommand,
        commit: Oid,
        stop: &AtomicBool,
    ) -> Result<bool> {
        let prepared = self.files.prepare(command, commit, stop)?;
        Ok(command.run(prepared, stop, &mut |_| {})?.passed)
    }

    /// Confirms that a change causes a failure: the command passes without the change. A tool that this
    /// machine lacks is not the fault of the change.
    fn confirm_failure(&self, command: &mut CheckCommand, stop: &AtomicBool) -> Result<()> {
        if let Some(commit) = self.files.before
            && self.passes_on(command, commit, stop)?
        {
            return Ok(());
        }
        let mut error = unconfirmed_failure(self.files.before);
        if !command.is_confined() {
            return Err(error);
        }
        let cause = if command.has_closed_ports {
            FailedInConfinement::ClosedPorts
        } else {
            FailedInConfinement::HiddenFiles
        };
        error.message += &format!(" {cause}");
        Err(error.caused_by(cause))
    }
}

/// Returns the error for a failure that the change may not have caused. `before` is the value of its
/// ref, on which the command has failed too.
pub fn unconfirmed_failure(before: Option<Oid>) -> Error {
    let why = match before {
        Some(_) => "It also fails without the change",
        None => "The ref has no earlier value to compare with",
    };
    let message = format!(
        "The command failed. {why}, so the branch may be red, or this machine may lack a tool. No result was signed."
    );
    let next = "install what is missing, or pass variables with --env; if the change is at fault, \
                report that with --fail";
    Error::new(Code::CommandFailed, message).hint(next)
}

/// Returns what to report if a first run has failed, and a second one has passed.
pub fn passed_again(first: CheckOutcome) -> CheckOutcome {
    CheckOutcome {
        passed: true,
        text: format!("{SECOND_RUN} The first one did not: {}", first.text),
        log: first.log,
    }
}
