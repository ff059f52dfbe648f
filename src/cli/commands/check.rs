//! `git quorum check`: reports the result of a check, or runs it and reports.

use std::ffi::OsString;
use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use git_quorum_audit::evidence_line::EvidenceLine;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ConditionKind, ConditionReport};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{CheckReport, limits};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Lacking;
use git_quorum_repository::wording::with_commas;
use git_quorum_team::changes::checks::by_hand::{is_waiver, mark_if_by_hand, replaces_command};
use git_quorum_team::changes::checks::early_success::{RUNS_AGAIN, announce_early_success};
use git_quorum_team::changes::checks::no_result::announce_no_result;
use git_quorum_team::changes::checks::unusual_passes::changes_setup_after_failure;
use git_quorum_team::changes::landing::renew::renew_for_check;
use git_quorum_team::changes::reviewing::check::{
    CheckRequest, check, check_is_tested, check_may_report, check_name_is_known,
};
use git_quorum_team::changes::reviewing::response::ProposalAnswer;
use git_quorum_team::changes::reviewing::review::note_on_renewal;
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::file::digest_and_size;
use git_quorum_team::runtime::jobs::ci::{CiRun, RunResult, ScratchBranches};
use git_quorum_team::runtime::jobs::reruns::Candidate;
use git_quorum_team::runtime::jobs::schedule::is_approved;
use git_quorum_team::runtime::jobs::{
    CheckCommand, CheckFiles, CheckId, CheckRun, Launcher, Logs, Purpose, Tested, disputed_version,
    is_deletion, nothing_to_test,
};
use git_quorum_team::session::test_settings::WatcherTests;
use git_quorum_team::{
    Code, Error, Outcome, Session, WriteOptions, Writer, check_may_judge, parse_name,
};

use crate::cli::confining::ConfineArgs;
use crate::cli::output::note_if_possible;
use crate::cli::quoted_output::QuotedOutput;
use crate::cli::reply::{never, reply};
use crate::cli::run_options::{RunArgs, TIMEOUT, host};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::{parse_line, parse_text, text_input};
use crate::cli::{CommandResult, forge_ci, texts};

/// Report whether a proposal passed a check, and push.
///
/// The charter says which checks there are, and who may report on them. Without a command, --pass or
/// --fail, this runs the command that the charter names. A failure is reported only if a second run
/// fails too, and the command passes without the change. If it fails there as well, a comment tells
/// the author.
///
/// With a command after `--`, this runs that command, and reports a pass if its exit status is 0. In
/// confinement, its failure is confirmed in the same way.
///
/// If the charter names a command or workflows, a pass by --pass or by another command needs a terminal
/// and a reason (-m). Reviewers, `why` and `audit` are told of it. A script that reports for another CI
/// needs a check without a command.
///
/// A command runs on the proposed files, confined or through quorum.runner (`git quorum try --help`).
/// It gets an empty home, and neither the key nor the ssh-agent.
///
/// The charter's command runs as under your watcher: with its time limit, and once the change is
/// approved also with its --env and the services of this machine. An earlier success that may have
/// lacked those is signed as a notice, and is no pass. If the author has commented on your failure,
/// the command runs on the version that has failed.
///
/// If the charter names workflows of the forge in place of a command, this pushes the approved
/// commit to a new branch below quorum-ci/, waits for them, and deletes the branch.
///
/// The directory has the files of submodules and of Git LFS too. A team's clone fetches those that
/// it lacks, but from an address that the proposal adds only once the proposal has its approvals.
/// If some are still missing, the command does not run, and nothing is reported.
///
/// If the command is interrupted, or it or its runner cannot be started, nothing is reported. If the
/// check fails, that is reported, its masked log is sent beside the ledger (quorum.logLines), and the
/// exit status is 6. If the author has withdrawn or replaced the
/// proposal, nothing is reported, and the exit status is 6 too.
#[derive(Debug, clap::Args)]
#[command(
    group = clap::ArgGroup::new("result").args(["pass", "fail", "command"]),
    mut_arg("confine", |it| it.conflicts_with_all(["pass", "fail"])),
)]
pub(crate) struct CheckArgs {
    /// The proposal's id; the first digits are enough.
    id: String,
    /// The name of the check in the charter.
    #[arg(
        value_name = "NAME",
        required_unless_present = "name",
        conflicts_with = "name"
    )]
    check: Option<String>,
    /// The name of the check, if you prefer to give it as an option.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// The check passed.
    #[arg(long)]
    pass: bool,
    /// The check failed.
    #[arg(long)]
    fail: bool,
    /// What happened, at most 16384 bytes.
    #[arg(short = 'm', long = "message", value_name = "TEXT", value_parser = parse_text)]
    text: Option<String>,
    /// Read what happened from a file, or from standard input if it is -.
    #[arg(short = 'F', long, value_name = "FILE", conflicts_with = "text")]
    file: Option<PathBuf>,
    /// A link or a digest that the report rests on. Repeat for each: at most 16, of at most 1024
    /// bytes each.
    #[arg(long, value_name = "LINE", value_parser = parse_line)]
    evidence: Vec<String>,
    /// The log of the check. With --pass or --fail, its SHA-256 is part of the report, and the file
    /// stays here. With a command, its output is written to this file.
    #[arg(long, value_name = "FILE")]
    log: Option<PathBuf>,
    /// How many seconds the command may run [default: 3600, or the --check-timeout of your watcher].
    #[arg(long, value_name = "SECONDS")]
    timeout: Option<u64>,
    /// An environment variable that the command gets: NAME for its present value, or NAME=VALUE.
    /// Repeat for each. PATH, LANG, TERM and TZ are given anyway.
    #[arg(long = "env", value_name = "NAME[=VALUE]")]
    environment: Vec<OsString>,
    /// Run the command even if submodules or files of Git LFS are missing. The report names them.
    #[arg(long)]
    incomplete: bool,
    #[command(flatten)]
    confine: ConfineArgs,
    /// Report even if the author has withdrawn or replaced the proposal.
    #[arg(long)]
    anyway: bool,
    #[command(flatten)]
    write: WriteArgs,
    /// The command to run on the proposed files.
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum check 1f3a tests",
        "Run the command that the charter names for tests, and report how it ended.",
    ),
    (
        "git quorum check 1f3a --name unit -- cargo test",
        "Run the tests on the proposed files, and report how they ended.",
    ),
    (
        "git quorum check 1f3a --name unit --pass -m '212 tests' --log test.log",
        "Report what a CI job found.",
    ),
];

pub(crate) const DATA: Data = Data::of::<ProposalAnswer>();

/// What a run has led to.
#[derive(PartialEq, Eq)]
enum ToSign {
    Report,
    EarlySuccess,
}

pub(crate) fn run(args: CheckArgs) -> CommandResult {
    let text = text_input(args.text.clone(), args.file.as_deref())?;
    let context = shell::context();
    let options = args.write.clone().into();
    let mut writer = Writer::open(shell::open_session(&context)?, &context, &options)?;
    check_may_judge(writer.session(), writer.member())?;
    let asked = writer.session().proposal(&args.id)?;
    let mut report = CheckReport {
        evidence: args.evidence.clone(),
        log: None,
        name: parse_name(
            args.check
                .as_deref()
                .or(args.name.as_deref())
                .unwrap_or_default(),
        )?,
        passed: args.pass,
        proposal: asked,
        text,
    };
    check_name_is_known(writer.session(), &report.name)?;
    let is_by_hand = args.pass || args.fail;
    let (_, charter) = writer.session().charter()?;
    let anyway = args.anyway;
    if !args.fail
        && charter.command_of(&report.name).is_some()
        && is_deletion(&writer.session().loaded.tally, asked)
    {
        let name = report.name;
        let report = nothing_to_test(asked, name.clone());
        let answer = check(&mut writer, CheckRequest { report, anyway })?;
        return reply(answer, |view| text_of(view, &name, true), never);
    }
    if (args.pass || !args.command.is_empty())
        && replaces_command(charter, &report.name, &args.command)
    {
        check_person_gives_reason(&report)?;
    }
    if is_by_hand {
        if let Some(path) = &args.log {
            report.log = Some(digest_and_size(path)?.0);
        }
        mark_if_by_hand(charter, &mut report, &[]);
    }
    // A waiver must not land files that nobody has tested.
    let waives = is_waiver(charter, writer.member(), &report);
    let name = report.name.clone();
    let mut disputed = None;
    if !is_by_hand {
        disputed = disputed_version(writer.session(), asked, &name, writer.member())?;
    }
    let mut renewal = None;
    if let Some(version) = disputed {
        report.proposal = version;
    } else {
        if !waives {
            renew_for_check(&mut writer, asked)?;
        }
        renewal = note_on_renewal(writer.session(), &args.id)?;
        report.proposal = writer.session().current_proposal(&args.id)?;
    }
    if is_by_hand {
        if !waives {
            check_is_tested(writer.session(), asked, &report)?;
        }
        let answer = check(&mut writer, CheckRequest { report, anyway })?;
        return reply(answer, |view| text_of(view, &name, args.pass), never);
    }
    check_may_report(
        &writer,
        &CheckRequest {
            report: report.clone(),
            anyway,
        },
    )?;
    let member = writer.member().clone();
    let remote = writer.remote_in_use().filter(|_| !args.incomplete);
    let mut files = CheckFiles::of(writer.session(), report.proposal, remote)?;
    files.may_be_incomplete = args.incomplete;
    let ci_run = prepare_ci(&args, &writer, &report)?;
    let is_ci = ci_run.is_some();
    // The writer holds the lock of the key, which others need while the command runs.
    drop(writer);
    let session = shell::open_session(&context)?;
    let ran = if let Some(ci_run) = ci_run {
        wait_for_ci(&args, ci_run, &mut report).map(|()| ToSign::Report)
    } else {
        let purpose = match args.command.as_slice() {
            [] => Purpose::Charter(&name),
            words => Purpose::Own(&name, words),
        };
        let launcher = launcher(&args, &session, &member, report.proposal)?;
        let mut command = launcher.command(&session, report.proposal, purpose)?;
        command.lacks_variables = withholds_variables(&args, &session, &member, report.proposal);
        let setup = evidence_of_run(&args, &command);
        let tally = &session.loaded.tally;
        if changes_setup_after_failure(tally, report.proposal, &name, &member, &setup) {
            check_person_changes_setup(&name)?;
        }
        report.evidence.splice(..0, setup);
        report.evidence.truncate(limits::EVIDENCE);
        let id = CheckId::new(tally, report.proposal, &name, &member);
        // The confinement can be the cause of a failure, and the change must not be blamed for that.
        let tested = if args.command.is_empty() || command.is_confined() {
            Tested::Proposal(Candidate::of(tally, &id))
        } else {
            Tested::Once
        };
        let run = CheckRun::new(&name, command, files, tested, &Logs::of(&session.repo))?;
        run_command(&args, &session, run, &mut report)
    };
    let to_sign = match ran {
        Ok(to_sign) => to_sign,
        Err(error) => {
            if args.command.is_empty()
                && matches!(error.code, Code::CommandFailed | Code::NoCommand)
            {
                let mut writer = Writer::open(session, &context, &options)?;
                announce_no_result(&mut writer, report.proposal, &name, &error)?;
            }
            return Err(error.into());
        }
    };
    let passed = report.passed;
    // Fetches again: the author may have withdrawn the proposal while the command ran.
    let mut writer = Writer::open(session, &context, &options)?;
    if to_sign == ToSign::EarlySuccess {
        announce_early_success(&mut writer, report.proposal, &name, &report.text)?;
        let answer = ProposalAnswer::of(&writer, report.proposal)?.notes(renewal);
        return reply(answer, |view| text_of_early_success(view, &name), never);
    }
    let mut answer = check(&mut writer, CheckRequest { report, anyway })?.notes(renewal);
    if is_ci && let Err(error) = ScratchBranches::default().delete_unused(&writer, None) {
        note_if_possible(format!("A branch for CI may be left. {}", error.message));
    }
    if !passed {
        answer.outcome = Outcome::No(Code::CheckFailed);
    }
    reply(
        answer,
        |view| text_of(view, &name, passed),
        |answer| failure(answer, &name),
    )
}

/// Refuses a pass by hand, unless a person at a terminal says why the tests need not run.
fn check_person_gives_reason(report: &CheckReport) -> Result<(), Error> {
    let name = &report.name;
    if !shell::has_person() {
        let message = format!(
            "The charter names what must run for {name}, so only a person at a terminal can pass it in \
             another way. Nothing was signed."
        );
        let id = report.proposal.short();
        let hint = Hint::after(
            "run what the charter names, and ask a person if that cannot pass",
            format!("git quorum check {id} {name}"),
        );
        return Err(Error::new(Code::NotConfirmed, message).hint(hint));
    }
    if report.text.trim().is_empty() {
        let message = format!(
            "A pass of {name} without the charter's command needs a reason, which reviewers and \
             auditors will read. Nothing was signed."
        );
        return Err(Error::new(Code::Usage, message).hint("repeat the command with -m WHY"));
    }
    Ok(())
}

/// Refuses to overturn a failure with another runner or other variables, unless a person does it. The
/// change may have all its approvals, so no reviewer would hear of it.
fn check_person_changes_setup(name: &MemberName) -> Result<(), Error> {
    if shell::has_person() {
        return Ok(());
    }
    let message = format!(
        "{name} has failed with another runner or other variables, so only a person at a terminal can \
         run it in this way. Nothing was run."
    );
    let hint = "fix the change, or ask a person if the failure is the tester's fault";
    Err(Error::new(Code::NotConfirmed, message).hint(hint))
}

/// Returns the lines that say how a command runs. Typed variables can turn the charter's tests off.
fn evidence_of_run(args: &CheckArgs, command: &CheckCommand) -> Vec<String> {
    let mut lines = command.evidence.clone();
    if args.command.is_empty() && !args.environment.is_empty() {
        let typed = args.environment.iter().map(|text| text.to_string_lossy());
        let names = typed.map(|text| name_of_variable(&text).escape_default().to_string());
        let mut line = EvidenceLine::Variables(&with_commas(names)).text();
        line.truncate(limits::EVIDENCE_BYTES);
        lines.push(line);
    }
    lines
}

/// Returns `None` unless the forge's CI is to perform the check.
fn prepare_ci(
    args: &CheckArgs,
    writer: &Writer,
    report: &CheckReport,
) -> Result<Option<CiRun>, Error> {
    if !args.command.is_empty() {
        return Ok(None);
    }
    let watcher = WatcherTests::read(&writer.session().repo, writer.member());
    let seconds = args.timeout.or(watcher.map(|it| it.timeout));
    let time_limit = Duration::from_secs(seconds.unwrap_or(TIMEOUT));
    let check = (report.proposal, report.name.clone());
    CiRun::of(writer, &check, forge_ci::connect, time_limit)
}

/// Lets the forge test the proposal, and puts the result into the report.
fn wait_for_ci(args: &CheckArgs, run: CiRun, report: &mut CheckReport) -> Result<(), Error> {
    note_if_possible(format!("{}: {}", report.name, run.describe()));
    let log = run.log_path().map(Path::to_owned);
    let RunResult { outcome, evidence } = run.run_anew()?;
    if let (Some(log), Some(copy)) = (log, &args.log) {
        std::fs::copy(log, copy).map_err(|error| Error::file(copy, error))?;
    }
    report.passed = outcome.passed;
    report.log = Some(outcome.log);
    report.evidence.splice(..0, evidence);
    report.evidence.truncate(limits::EVIDENCE);
    if report.text.is_empty() {
        report.text = outcome.text;
    }
    Ok(())
}

/// Returns how the command runs. That of the charter also gets the options of the member's watcher.
fn launcher(
    args: &CheckArgs,
    session: &Session,
    member: &MemberName,
    proposal: EntryId,
) -> Result<Launcher, Error> {
    let mut environment = Vec::new();
    let mut timeout = TIMEOUT;
    let mut is_warm = false;
    if args.command.is_empty()
        && let Some(watcher) = WatcherTests::read_confirmed(&session.repo, member)?
    {
        timeout = watcher.timeout;
        is_warm = watcher.is_warm;
        // The values may be secrets.
        if is_approved(&session.loaded.tally, proposal) {
            environment.extend(watcher.environment.into_iter().map(OsString::from));
        }
    }
    // A later value of a variable replaces an earlier one.
    environment.extend_from_slice(&args.environment);
    let run = RunArgs {
        variables: &environment,
        seconds: args.timeout.unwrap_or(timeout),
        confine: args.confine.choice(),
        key: WriteOptions::from(args.write.clone()).key,
        is_warm,
    };
    run.launcher(&host(false)?, &session.repo)
}

/// Returns whether the charter's command runs without a variable that the member's watcher gives it.
fn withholds_variables(
    args: &CheckArgs,
    session: &Session,
    member: &MemberName,
    proposal: EntryId,
) -> bool {
    if !args.command.is_empty() || is_approved(&session.loaded.tally, proposal) {
        return false;
    }
    let Some(watcher) = WatcherTests::read(&session.repo, member) else {
        return false;
    };
    let typed = Vec::from_iter(args.environment.iter().map(|text| text.to_string_lossy()));
    watcher.environment.iter().any(|given| {
        typed
            .iter()
            .all(|text| name_of_variable(text) != name_of_variable(given))
    })
}

/// Returns the name in an argument of `--env`.
fn name_of_variable(argument: &str) -> &str {
    argument.split_once('=').map_or(argument, |(name, _)| name)
}

/// What a failed check means for the proposal.
fn failure(answer: &ProposalAnswer, name: &MemberName) -> String {
    let consequence = match condition_of(answer, name) {
        Some(condition) if condition.satisfied => ", but another member reported that it passed",
        Some(_) if answer.proposal.status.blocker() != Some(Blocker::FailedCheck) => {
            ", and another member runs it once more"
        }
        Some(_) => ", and the proposal cannot be accepted without it",
        None => "",
    };
    format!("The check failed{consequence}.")
}

/// Runs the job, and puts its result into the report.
fn run_command(
    args: &CheckArgs,
    session: &Session,
    mut run: CheckRun,
    report: &mut CheckReport,
) -> Result<ToSign, Error> {
    let is_of_charter = args.command.is_empty();
    let mut lacking = None;
    if args.incomplete {
        lacking = announce_lacking(&run.lacking()?, report)?;
    }
    let mut log = args.log.as_deref().map(create).transpose()?;
    let mut failed = None;
    let mut quoted = QuotedOutput::default();
    let finished = run.run(&AtomicBool::new(false), &mut |piece: &[u8]| {
        if is_of_charter {
            quoted.print(piece);
        } else {
            // A closed standard error must not prevent the report.
            let _ = std::io::stderr().write_all(piece);
        }
        if let Some(file) = &mut log
            && let Err(error) = file.write_all(piece)
        {
            failed.get_or_insert(error);
        }
    });
    drop(quoted);
    let outcome = finished?.outcome;
    if let (Some(error), Some(path)) = (failed, &args.log) {
        return Err(Error::file(path, error));
    }
    report.passed = outcome.passed;
    report.log = Some(outcome.log);
    if report.text.is_empty() {
        report.text = outcome.text;
    }
    if let Some(lacking) = lacking {
        report.text = format!("{lacking}\n{}", report.text);
    }
    if !is_of_charter {
        mark_if_by_hand(session.charter()?.1, report, &args.command);
    }
    if let Some(path) = Logs::of(&session.repo).failure(outcome.log) {
        note_if_possible(format!("The log of the failure is {}", quote::path(path)));
    }
    Ok(if outcome.is_early_success {
        ToSign::EarlySuccess
    } else {
        ToSign::Report
    })
}

/// Says what a run will lack, and returns that sentence for the report.
fn announce_lacking(lacking: &Lacking, report: &CheckReport) -> Result<Option<String>, Error> {
    if lacking.is_empty() {
        return Ok(None);
    }
    let sentence = format!("The check ran without {lacking}.");
    note_if_possible(sentence.clone());
    // Better now than after a long run.
    let longest = limits::TEXT_BYTES.saturating_sub(sentence.len() + 1);
    if report.text.len() > longest {
        let message = format!("Beside what is missing, the text can have {longest} bytes.");
        return Err(Error::new(Code::BadInput, message));
    }
    Ok(Some(sentence))
}

fn condition_of<'a>(answer: &'a ProposalAnswer, name: &MemberName) -> Option<&'a ConditionReport> {
    let mut conditions = answer.proposal.conditions.iter();
    conditions.find(|condition| {
        condition.kind == ConditionKind::Check && condition.name.as_ref() == Some(name)
    })
}

/// The proposal, and what was signed. A pass that is not the last one needed shows nowhere else.
fn text_of(answer: &ProposalAnswer, name: &MemberName, passed: bool) -> Text {
    let mut text = texts::proposal::lines(&answer.proposal);
    let result = if passed { "passed" } else { "failed" };
    text.push_str(&format!("\nsigned: {name} {result}"));
    if let Some(ConditionReport { by, needed, .. }) = condition_of(answer, name) {
        text.push_str(&format!("; passes: {} of {needed} needed", by.len()));
    }
    text
}

fn text_of_early_success(answer: &ProposalAnswer, name: &MemberName) -> Text {
    let mut text = texts::proposal::lines(&answer.proposal);
    text.push_str(&format!(
        "\nsigned: {name} succeeded early, which is no pass. {RUNS_AGAIN}"
    ));
    text
}

fn create(path: &Path) -> Result<File, Error> {
    File::create(path).map_err(|error| Error::file(path, error))
}
