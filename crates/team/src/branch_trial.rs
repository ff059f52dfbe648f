//! Tries the command of a check on a protected branch, as a tester will run it
//! (`docs/reference/checks.md`, "The trial").

use std::fs;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;

use git_quorum_core::charter::limits::COMMAND_BYTES;
use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::{Digest, Oid};
use git_quorum_repository::repo::{Checkout, Repo};

use crate::detection::cause::{Cause, Failure, Tester};
use crate::detection::files::{Project, in_commit};
use crate::file::replace;
use crate::host::{Host, find_program};
use crate::runtime::jobs::{CheckFiles, CheckRun, Launcher, Logs, PassedTrial, Protection, Tested};
use crate::session::settings_record::TestSettings;
use crate::session::usual_remote;
use crate::{Code, Result, Session};

/// The setting with which a clone never tries its tests.
pub const SKIP_TRIAL_KEY: &str = "quorum.skipTrial";

/// How a shell ends that does not find a program, or may not run it.
const NOT_STARTED: [&str; 2] = ["status 126.", "status 127."];

/// One check on one branch.
pub struct BranchTrial {
    pub repo: Repo,
    pub check: MemberName,
    /// The shell command of the check.
    pub line: String,
    /// The full name of the branch, and its value.
    pub branch: String,
    pub commit: Oid,
    /// What the user writes before another command for the check, such as `--check`.
    pub option: String,
}

/// How a trial has ended.
pub enum TrialResult {
    Passed(PassedTrial),
    Failed(FailedTrial),
}

/// A trial that has not passed.
pub struct FailedTrial {
    /// Whether the tests could not run. Otherwise they ran, and the branch is probably red.
    pub cannot_run: bool,
    /// How the command ended, and its last lines.
    pub output: String,
    /// The file with all that it has printed.
    pub log: Option<PathBuf>,
    pub cause: Option<Cause>,
}

/// Returns the line that prepares and runs the tests of a commit. `None` if none are found.
pub fn find_tests(repo: &Repo, commit: Oid, host: &Host) -> Result<Option<String>> {
    let tests = with_project(repo, commit, host, |project| project.tests())?;
    let line = tests.map(|it| it.line());
    Ok(line.filter(|it| it.len() <= COMMAND_BYTES))
}

fn with_project<T>(
    repo: &Repo,
    commit: Oid,
    host: &Host,
    act: impl FnOnce(&Project<'_>) -> Result<T>,
) -> Result<T> {
    let top = repo.work_dir();
    let of_tests = host.as_tests_see_it(repo)?;
    in_commit(
        repo,
        commit,
        &|name| find_program(name, top, &of_tests).is_ok(),
        act,
    )?
}

impl BranchTrial {
    /// Returns a trial for each command that a member runs, on the first branch that needs it.
    pub fn all_of(session: &Session, member: &MemberName) -> Result<Vec<Self>> {
        let (_, charter) = session.charter()?;
        let protected = charter.protected().iter().filter_map(|it| it.exact());
        let branches =
            Vec::from_iter(protected.filter(|it| it.as_str().starts_with("refs/heads/")));
        let mut trials = Vec::new();
        for check in &charter.rules().checks {
            let name = &check.name;
            if charter.ci_of(name).is_none()
                && !charter.is_owner(member)
                && charter
                    .member(member)
                    .is_some_and(|it| check.by.include(it))
                && let Some(line) = charter.command_of(name)
                && let Some(branch) = branches.iter().find(|it| check.is_for(it))
                && let Some(commit) = session.ref_value(branch.as_str())?
                && session.loaded.objects().contains(commit)?
            {
                let command = format!("git quorum charter require-check {name}");
                trials.push(Self {
                    repo: session.repo.clone(),
                    check: name.clone(),
                    line: line.to_owned(),
                    branch: branch.to_string(),
                    commit,
                    option: format!("{command} --run"),
                });
            }
        }
        Ok(trials)
    }

    pub fn short_branch(&self) -> &str {
        RefName::shorten(&self.branch)
    }

    /// Returns whether the last trial of the check has passed with this command and these variables.
    pub fn has_passed(&self, launcher: &Launcher) -> Result<bool> {
        // Without the record, the tests are only tried once more.
        let recorded = fs::read_to_string(self.record()?).unwrap_or_default();
        Ok(recorded == self.fingerprint(launcher)?)
    }

    /// Runs the command as for an approved change, and then as before the approvals. `shell` is what the
    /// user has, and `output` receives what the command prints.
    pub fn run(
        &self,
        launcher: &Launcher,
        shell: &Host,
        output: &mut dyn FnMut(&[u8]),
    ) -> Result<TrialResult> {
        let repo = &self.repo;
        let checkout = Checkout::new(repo, &self.branch, (None, self.commit));
        let mut command = launcher.on_landed(checkout, &self.check, &self.line)?;
        if !launcher.runs_unapproved(&launcher.protector.protection(repo)?) {
            command.services = None;
        }
        let is_confined = command.is_confined();
        let files = CheckFiles::of_trial(repo, self.commit, usual_remote(repo)?.as_deref());
        let mut run = CheckRun::new(&self.check, command, files, Tested::Once, &Logs::of(repo))?;
        run.is_trial = true;
        let (ending, has_started) = match run.run(&AtomicBool::new(false), output) {
            Ok(finished) if finished.outcome.passed => {
                replace(&self.record()?, self.fingerprint(launcher)?.as_bytes())?;
                return Ok(TrialResult::Passed(finished.trial));
            }
            Ok(finished) => {
                let text = finished.outcome.text;
                let has_started = !NOT_STARTED.iter().any(|it| text.contains(it));
                (text, has_started)
            }
            Err(error) if error.code == Code::NoCommand => (error.message, false),
            Err(error) => return Err(error),
        };
        replace(&self.record()?, b"")?;
        let whole = format!("{ending}\n{}", run.log.masked_log().as_str());
        let cause = self.find_cause(launcher, shell, is_confined, &whole)?;
        Ok(TrialResult::Failed(FailedTrial {
            cannot_run: !has_started || cause.is_some(),
            output: match run.log.end() {
                Some(end) => format!("{ending}\n{end}"),
                None => ending,
            },
            log: run.log.path().map(PathBuf::from),
            cause,
        }))
    }

    fn find_cause(
        &self,
        launcher: &Launcher,
        shell: &Host,
        is_confined: bool,
        output: &str,
    ) -> Result<Option<Cause>> {
        let given = launcher.options.environment.iter();
        let variables = Vec::from_iter(given.map(|(name, _)| name.to_string_lossy())).join(" ");
        with_project(&self.repo, self.commit, shell, |project| {
            let failure = Failure {
                lines: Vec::from_iter(output.lines().map(str::to_owned)),
                project,
                clone: self.repo.work_dir(),
                host: shell,
                tester: Tester::Member {
                    variables: &variables,
                    is_confined,
                    option: &self.option,
                },
            };
            failure.cause()
        })
    }

    fn record(&self) -> Result<PathBuf> {
        let name = format!("{}.tried", self.check);
        Ok(self.repo.common_cache()?.join(name))
    }

    /// Returns the digest of all that could change the result, apart from the files.
    fn fingerprint(&self, launcher: &Launcher) -> Result<String> {
        let protection = match launcher.protector.protection(&self.repo)? {
            Protection::Confined(_) => "confined, with open and closed ports".to_owned(),
            Protection::Runner(line) => line,
            Protection::Waived | Protection::Unavailable(_) => String::new(),
        };
        let mut variables = launcher.options.environment.clone();
        variables.retain(|(name, _)| name != "TERM");
        let readable = TestSettings::of(&self.repo)?.readable();
        let described = format!(
            "{:?} {protection:?} {variables:?} {readable:?} {:?}",
            self.line, launcher.keeping
        );
        Ok(Digest::of(described.as_bytes()).to_string())
    }
}
