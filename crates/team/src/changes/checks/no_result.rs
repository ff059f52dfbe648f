//! Tells authors that a check had no result (`ledger-spec/steps.md`, "Running checks"). The
//! notice is a comment, which no rule reads.

use std::error::Error as _;
use std::fmt;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ProposalReport, Tally};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{Comment, Entry, Statement};
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Lacking, NotFetched, Obstacle};
use serde_json::json;

use super::ci_cause::ci_cause;
use crate::Code;
use crate::changes::messages::notice_format::Notice;
use crate::error::{Error, Result};
use crate::excerpt::start_of;
use crate::logs::log_line;
use crate::session::writer::Writer;

/// How the cause in a notice begins if the tester could not fetch the files, or a toolchain.
pub(super) const CANNOT_FETCH: &str = "it cannot fetch ";

/// The longest reason that a status shows, in characters. Those that a tester writes are shorter.
const REASON: usize = 2000;

/// Why a tester still lacks files. The text names nothing of its machine.
#[derive(Debug, thiserror::Error)]
pub(crate) struct FilesNotFetched {
    lacking: Lacking,
    pub obstacle: Obstacle,
}

impl fmt::Display for FilesNotFetched {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let start = match self.obstacle {
            Obstacle::NewAddress => "it has yet to fetch ",
            _ => CANNOT_FETCH,
        };
        write!(f, "{start}{}. {}", self.lacking, self.obstacle)
    }
}

impl FilesNotFetched {
    /// Adds to the refusal of a check why its files could not be fetched.
    pub(crate) fn explain(mut refusal: Error, lacking: Lacking, failure: &NotFetched) -> Error {
        let obstacle = failure.obstacle;
        refusal.message += &format!(" {obstacle}");
        if !failure.words.is_empty() {
            let words = quote::without_credentials(&failure.words);
            refusal.message += &format!(" ({words})");
        }
        refusal.caused_by(Self { lacking, obstacle })
    }

    pub(crate) fn behind(error: &Error) -> Option<&Self> {
        error.source()?.downcast_ref()
    }
}

/// Why the tools of a tester cannot test a change. The text names nothing of its machine.
#[derive(Debug, Clone, Copy, thiserror::Error)]
pub(crate) enum UnfitTools {
    #[error(
        "{CANNOT_FETCH}a toolchain that the tests need. Somebody must install it on the tester's \
         machine."
    )]
    MissingToolchain,
    #[error("the tester's Python imports the project from a working tree. Uninstall it there.")]
    ImportsWorkingTree,
}

impl UnfitTools {
    fn behind(error: &Error) -> Option<&Self> {
        error.source()?.downcast_ref()
    }
}

/// Attaches the masked end of a run's output, and the digest of its log, to the error that the run has
/// caused.
pub(crate) fn with_output(error: Error, output: &str, log: Digest) -> Error {
    error.details(json!({ "output": output, "log": log }))
}

fn log_of(error: &Error) -> Option<Digest> {
    error.details.as_ref()?.get("log")?.as_str()?.parse().ok()
}

pub(crate) fn output_of(error: &Error) -> Option<&str> {
    error.details.as_ref()?.get("output")?.as_str()
}

/// A possible cause of a failure that a change is not to blame for.
#[derive(Debug, Clone, Copy, thiserror::Error)]
pub(crate) enum FailedInConfinement {
    #[error(
        "The confinement may also be the cause, because it hides files outside the repository and \
         the system. Commit what the command needs, set quorum.runner, or add --unconfined."
    )]
    HiddenFiles,
    #[error(
        "Until the change has its approvals, its tests cannot connect to the services of this machine."
    )]
    ClosedPorts,
    #[error("So the tests wait until the change has its approvals.")]
    WebServer,
    #[error(
        "Start the service. If the tests no longer need one: git config quorum.testsNeedService false"
    )]
    ServiceStopped,
}

impl FailedInConfinement {
    /// Adds this cause to the error of a run.
    pub(crate) fn explain(self, mut error: Error) -> Error {
        error.message += &format!(" {self}");
        error.caused_by(self)
    }

    pub(crate) fn behind(error: &Error) -> Option<&Self> {
        error.source()?.downcast_ref()
    }
}

/// Tells the author of a proposal, or those of all parts of a batch, that the member's run of a
/// check had no result. Says the same only once. `error` is why there is no result.
pub fn announce_no_result(
    writer: &mut Writer,
    tested: EntryId,
    check: &MemberName,
    error: &Error,
) -> Result<()> {
    let notices = no_result_notices(
        &writer.session().loaded.tally,
        writer.member(),
        tested,
        check,
        error,
    );
    if !notices.is_empty() {
        writer.append(notices, None)?;
    }
    writer.finish(&[])
}

/// Returns the comments of [`announce_no_result`] that the member has not signed yet.
pub fn no_result_notices(
    tally: &Tally,
    member: &MemberName,
    tested: EntryId,
    check: &MemberName,
    error: &Error,
) -> Vec<Statement> {
    let Some(change) = tally.ref_change(tested) else {
        return Vec::new();
    };
    if let Some(cause) = ci_cause(error) {
        return notices_with_cause(tally, member, tested, check, cause);
    }
    // The message of the error may name paths of this machine, and the ledger keeps a text for ever.
    let branch = change.name.short();
    if let Some(cause) = FilesNotFetched::behind(error) {
        return notices_with_cause(tally, member, tested, check, &cause.to_string());
    }
    let mut cause = match FailedInConfinement::behind(error) {
        Some(FailedInConfinement::HiddenFiles) => {
            format!("it fails in confinement, which may hide a file. Or {branch} is red.")
        }
        Some(FailedInConfinement::WebServer) => {
            "the tester's machine has a web server, so only approved code runs there.".to_owned()
        }
        Some(FailedInConfinement::ServiceStopped) => {
            "it skips the tests that need a service, which has stopped on the tester's machine."
                .to_owned()
        }
        Some(FailedInConfinement::ClosedPorts) => format!(
            "it fails on {branch} too. Before the approvals, it cannot reach the tester's services."
        ),
        None if let Some(tools) = UnfitTools::behind(error) => tools.to_string(),
        None if error.code == Code::CommandFailed && change.from.is_some() => format!(
            "it fails on {branch} too. Either {branch} is red, or this machine lacks a tool."
        ),
        None => error.code.meaning().to_owned(),
    };
    if let Some(log) = log_of(error) {
        cause += &format!("\n{}", log_line(log));
    }
    notices_with_cause(tally, member, tested, check, &cause)
}

/// The same as [`no_result_notices`] for a cause in words.
pub fn notices_with_cause(
    tally: &Tally,
    member: &MemberName,
    tested: EntryId,
    check: &MemberName,
    cause: &str,
) -> Vec<Statement> {
    let notice = Notice::CouldNotCheck {
        check: Some(check.clone()),
        cause,
        tested,
    };
    let text = notice.text();
    let mut notices = Vec::new();
    for proposal in tally.parts_or_itself(tested) {
        let mut earlier = tally.comments(proposal).into_iter();
        if !earlier.any(|(entry, old)| entry.member == *member && says_the_same(&old.text, &text)) {
            let text = text.clone();
            notices.push(Statement::Comment(Comment { proposal, text }));
        }
    }
    notices
}

/// Compares the cause and the tested version of two notices. The log between them differs from
/// run to run.
fn says_the_same(old: &str, new: &str) -> bool {
    old.lines().next() == new.lines().next() && old.lines().last() == new.lines().last()
}

/// Returns the latest notice on a change by a holder that has still not reported on `tested`, which is
/// its latest version or its batch.
pub(crate) fn last_notice<'a>(
    tally: &'a Tally,
    id: EntryId,
    tested: &ProposalReport,
) -> Option<(&'a Entry, &'a Comment)> {
    let comments = tally
        .versions(id)
        .flat_map(|version| tally.comments(version));
    let notices = comments.filter(|(entry, comment)| {
        matches!(Notice::parse(&comment.text),
            Some(Notice::CouldNotCheck { tested: named, .. }) if named == tested.id)
            && tally
                .due_checks(tested)
                .iter()
                .any(|due| due.holders.contains(&entry.member))
    });
    notices.max_by_key(|(entry, _)| entry.seq)
}

/// Returns that notice as a sentence about its member.
pub(crate) fn could_not_check(
    tally: &Tally,
    id: EntryId,
    tested: &ProposalReport,
) -> Option<String> {
    let (entry, notice) = last_notice(tally, id, tested)?;
    let cause = start_of(&notice.text, REASON);
    Some(format!("{} {cause}", entry.member))
}
