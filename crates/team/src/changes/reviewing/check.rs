//! Reporting the result of a check, and running a check on the files of a proposal.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{CheckReport, Statement};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::{Ending, IsolatedCommand, Lacking, Ran, Repo, StartError};
use git_quorum_repository::wording::with_and;
use git_quorum_repository::{confine, quote};
use serde_json::json;

use super::checked_verdict::{check_not_superseded, check_objects};
use super::doubts::doubts_to_sign;
use super::last_word::check_may_still_count;
use super::response::ProposalAnswer;
use super::withdrawn::check_not_withdrawn;
use crate::answer::Answer;
use crate::change_step::ChangeStep;
use crate::changes::checks::by_hand::is_waiver;
use crate::changes::checks::retry::SECOND_RUN;
use crate::changes::planning::proposal_step::{after_objection, next_step};
use crate::changes::standing::blocker::Blocker;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::versions::open::can_go_on;
use crate::error::{Error, Result};
use crate::session::Session;
use crate::session::writer::Writer;
use crate::{Code, hints};

/// How a command ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckOutcome {
    /// Whether the command ended with status 0 in time.
    pub passed: bool,
    /// Whether it did so before the approvals, and may have lacked something that the tests use. Such a
    /// success is no pass.
    pub is_early_success: bool,
    /// How the command ended, in a few words.
    pub text: String,
    /// The SHA-256 of everything that the command printed.
    pub log: Digest,
}

/// A report to sign.
#[derive(Debug, Clone)]
pub struct CheckRequest {
    pub report: CheckReport,
    /// Whether to report although the author has withdrawn the proposal.
    pub anyway: bool,
}

impl From<CheckReport> for CheckRequest {
    fn from(report: CheckReport) -> Self {
        Self {
            report,
            anyway: false,
        }
    }
}

/// Adds the report, casts the votes that it makes due, and pushes.
///
/// Reporting a pass needs all objects of the proposal, which must be what the proposal says. A
/// report is refused when the author has withdrawn the proposal ([`Code::Withdrawn`]).
pub fn check(
    writer: &mut Writer,
    request: impl Into<CheckRequest>,
) -> Result<Answer<ProposalAnswer>> {
    let CheckRequest { report, anyway } = request.into();
    if !anyway {
        check_not_withdrawn(writer, report.proposal)?;
    }
    let report = writer.masked(report);
    let id = report.proposal;
    let session = writer.session();
    let waives = is_waiver(session.charter()?.1, writer.member(), &report);
    let outlives_slot = if waives {
        session.view(id)?.state.is_open()
    } else {
        is_run_about_failure(&session.loaded.tally, &report)
    };
    if !outlives_slot {
        check_not_superseded(writer, id)?;
    }
    if report.passed {
        check_may_still_count(writer, id, Some(&report.name))?;
        check_objects(writer, id)?;
    }
    let passed = report.passed;
    let mut statements = Vec::new();
    if waives {
        statements = waivers_of_other_versions(writer, &report);
    }
    if passed {
        // In one entry, so that no voter knows the pass without them.
        statements.extend(doubts_to_sign(writer.session(), id)?);
    }
    statements.push(Statement::Check(report));
    writer.append(statements, None)?;
    writer.finish(&[])?;
    if passed {
        return ProposalAnswer::of(writer, id);
    }
    ProposalAnswer::with_step(writer, id, |it| step_after_failure(writer, it))
}

/// Returns whether a report comes from a run that has failed, or that follows a failure of its version.
/// Such a report matters for as long as the change can go on, also after the version has lost its slot.
fn is_run_about_failure(tally: &Tally, report: &CheckReport) -> bool {
    let has_failed = !report.passed || report.text.starts_with(SECOND_RUN);
    report.log.is_some()
        && ((has_failed && can_go_on(tally, report.proposal)) || follows_failure(tally, report))
}

fn follows_failure(tally: &Tally, report: &CheckReport) -> bool {
    let mut results = tally.check_results(report.proposal).into_iter();
    results.any(|it| it.check == report.name && !it.passed) && can_go_on(tally, report.proposal)
}

/// Whoever reports a failure must not read that a review is the next step.
fn step_after_failure(writer: &Writer, proposal: &ProposalView) -> Option<Hint> {
    let session = writer.session();
    let member = Some(writer.member());
    let step = match next_step(session, proposal, member)? {
        ChangeStep::Review(id) | ChangeStep::OthersReview(id) => match proposal.status.blocker() {
            Some(Blocker::FailedCheck) => after_objection(session, proposal, member),
            _ => ChangeStep::OthersCheck(id),
        },
        usual => usual,
    };
    Some(step.hint())
}

/// Repeats a waiver for the other versions of its change on which the check has failed.
fn waivers_of_other_versions(writer: &Writer, waiver: &CheckReport) -> Vec<Statement> {
    let tally = &writer.session().loaded.tally;
    let mut statements = Vec::new();
    for version in tally.versions(waiver.proposal) {
        let mut results = tally.check_results(version);
        results.retain(|result| result.check == waiver.name);
        let has_failed = results.iter().any(|it| !it.passed);
        let is_waived = results
            .iter()
            .any(|it| it.passed && it.member == *writer.member());
        if version != waiver.proposal && has_failed && !is_waived {
            statements.push(Statement::Check(CheckReport {
                proposal: version,
                ..waiver.clone()
            }));
        }
    }
    statements
}

/// Fails if the charter in force has no such check, so that no later hint repeats a mistyped name.
pub fn check_name_is_known(session: &Session, name: &MemberName) -> Result<()> {
    let checks = &session.charter()?.1.rules().checks;
    if checks.iter().any(|check| check.name == *name) {
        return Ok(());
    }
    let mut message = format!("The charter has no check {name}, so nothing was signed.");
    if !checks.is_empty() {
        let known = with_and(checks.iter().map(|check| &check.name));
        message.push_str(&format!(" It has {known}."));
    }
    let hint = Hint::after("see which checks it asks for", "git quorum charter show");
    Err(Error::new(Code::WouldNotCount, message).hint(hint))
}

/// Fails if a report is about another version than the one that was `tested`.
///
/// Why: a renewal or batch has other files, and the check is all that looks at them.
pub fn check_is_tested(session: &Session, tested: EntryId, report: &CheckReport) -> Result<()> {
    let proposal = report.proposal;
    if tested == proposal {
        return Ok(());
    }
    let message = format!(
        "{} was carried over to {}, which has other files. A report must name the version that was \
         tested, so nothing was signed.",
        tested.short(),
        proposal.short()
    );
    let next = if session.view(proposal)?.state.is_open() {
        ChangeStep::Check {
            proposal,
            name: report.name.clone(),
            has_command: false,
        }
        .hint()
    } else {
        hints::status(tested)
    };
    Err(Error::new(Code::Superseded, message).hint(next))
}

/// Fails if [`check()`] would refuse a report by the member on this check. So nobody runs a long
/// check in vain.
pub fn check_may_report(writer: &Writer, request: &CheckRequest) -> Result<()> {
    let report = &request.report;
    if !request.anyway {
        check_not_withdrawn(writer, report.proposal)?;
    }
    if !follows_failure(&writer.session().loaded.tally, report) {
        check_not_superseded(writer, report.proposal)?;
    }
    check_may_still_count(writer, report.proposal, Some(&report.name))?;
    let below = writer
        .session()
        .loaded
        .tally
        .undecided_below(report.proposal);
    for proposal in below.chain([report.proposal]) {
        check_objects(writer, proposal)?;
    }
    writer.check_counts(Statement::Check(report.clone()))
}

pub fn proposed_commit(session: &Session, proposal: EntryId) -> Result<Oid> {
    let change = session.loaded.tally.ref_change(proposal);
    change.and_then(|change| change.to).ok_or_else(|| {
        let message = "The proposal has no files: it changes the charter, or deletes a ref.";
        Error::new(Code::BadInput, message).hint(hints::show(proposal))
    })
}

/// Refuses to check files of which some are not here.
///
/// Why: a test that finds no input often passes, and the members would take that for a result.
pub(crate) fn refuse_lacking(
    session: &Session,
    proposal: EntryId,
    lacking: &Lacking,
) -> Result<()> {
    let commit = proposed_commit(session, proposal)?;
    let change = session.loaded.tally.ref_change(proposal);
    let from = change.and_then(|change| change.from);
    refuse_lacking_in(&session.repo, (from, commit), lacking)
}

/// The same for the change from one commit to another.
pub(crate) fn refuse_lacking_in(
    repo: &Repo,
    (from, commit): (Option<Oid>, Oid),
    lacking: &Lacking,
) -> Result<()> {
    let lacking = repo.needed_of(lacking, (from, commit))?;
    if lacking.is_empty() {
        return Ok(());
    }
    let steps = fetch_steps(&lacking, commit);
    let mut message = format!(
        "This clone lacks {lacking}, so the command was not run. Without them, a test could pass \
         because it finds no input. Nothing was signed."
    );
    // A panel shows only the message.
    if let Some(source) = repo.source_directory().map(quote::path) {
        message = format!("The clone {source} lacks {lacking}. Run this there: {steps}");
    }
    let next =
        format!("bring them: {steps}\nor check the rest, and let the report say so: --incomplete");
    let details = json!({"submodules": lacking.submodules, "lfs": lacking.large_files});
    Err(Error::new(Code::FilesMissing, message)
        .hint(next)
        .details(details))
}

/// Returns what a report says about missing files. Empty if none is missing.
pub(crate) fn note_on_lacking(repo: &Repo, lacking: &Lacking, commit: Oid) -> String {
    if lacking.is_empty() {
        return String::new();
    }
    let mut note = format!(" It ran without {lacking}.");
    if repo.source_directory().is_some() {
        let steps = fetch_steps(lacking, commit);
        note += &format!(" To bring them, run this in the owner's clone: {steps}");
    }
    note
}

/// Returns the commands that bring the missing files into a clone.
fn fetch_steps(lacking: &Lacking, commit: Oid) -> String {
    let mut steps = Vec::new();
    if !lacking.submodules.is_empty() {
        steps.push(format!(
            "git checkout {commit} && git submodule update --init --recursive && git checkout \
             --recurse-submodules -"
        ));
    }
    if !lacking.large_files.is_empty() {
        steps.push(format!("git lfs fetch REMOTE {commit}"));
    }
    steps.join("; ")
}

/// Says how a command ended, or why it did not start.
pub(crate) fn outcome_of(
    request: &IsolatedCommand,
    result: std::result::Result<Ran, StartError>,
) -> Result<CheckOutcome> {
    let ran = result.map_err(|error| {
        let message = format!("{error}. Nothing was checked, and nothing was signed.");
        let next = if error.is_of_runner() {
            "start what the runner needs, or correct it: git config quorum.runner"
        } else {
            "correct the command after --; it runs in the top directory of the proposed files"
        };
        Error::new(Code::NoCommand, message).hint(next)
    })?;
    if confine::is_confined(&request.command)
        && ran.ending == Ending::Status(confine::NOT_STARTED.into())
    {
        let message = "The command could not be started in confinement (status 125). \
                       Nothing was checked, and nothing was signed.";
        let next = Hint::after(
            "read the reason in its output, and see what holds here",
            "git quorum doctor",
        );
        return Err(Error::new(Code::NoCommand, message).hint(next));
    }
    let text = match ran.ending {
        Ending::Status(0) => "The command succeeded.".to_owned(),
        Ending::Status(status) => format!("The command ended with status {status}."),
        Ending::Killed => "The command was killed by a signal.".to_owned(),
        Ending::TooLate => {
            format!(
                "The command took longer than {} s.",
                request.time_limit.as_secs()
            )
        }
    };
    Ok(CheckOutcome {
        passed: ran.ending == Ending::Status(0),
        is_early_success: false,
        text,
        log: ran.output,
    })
}
