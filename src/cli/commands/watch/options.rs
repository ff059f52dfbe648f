//! The options of `watch` and `team watch`. Only their defaults differ.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args as _, FromArgMatches as _};
use git_quorum_core::charter::MemberName;
use git_quorum_repository::repo::Repo;
use git_quorum_team::background::{WatchCommand, WatcherOptions};
use git_quorum_team::delivery::ResumeCommand;
use git_quorum_team::host::{Host, Notifier, Words};
use git_quorum_team::runtime::jobs::{Checker, Confine, Launcher};
use git_quorum_team::session::settings_record::{CONFINE_KEY, Setting, TestSettings};
use git_quorum_team::session::watch_mark::{Mark, is_watching};
use git_quorum_team::{Code, Error, Result, WriteOptions};

use crate::cli::confining::ConfineArgs;
use crate::cli::run_options::{ReadArgs, RunArgs, TIMEOUT, host};
use crate::cli::{Failure, forge_ci};

/// The longest pause between two syncs unless an option sets it, in seconds.
const INTERVAL: u64 = 10;

/// How many checks run at once unless an option says otherwise. Many suites share a port.
const JOBS: u8 = 1;

/// Where `--help` lists the options that choose them.
const MEMBER: &str = "Member and remote";

#[derive(Debug, Default, clap::Args)]
pub(in crate::cli::commands) struct WatchOptions {
    /// The ledger id, as a member gave it to you. You need it only the first time.
    #[arg(long, value_name = "ID")]
    pub genesis: Option<String>,
    /// Run in the background, and start again after a reboot. Given alone, it reuses your earlier
    /// options. `git quorum stop` ends it.
    #[arg(long, conflicts_with = "once")]
    pub background: bool,
    /// Be the watcher that --background has started.
    #[arg(long, hide = true, conflicts_with_all = ["background", "once"])]
    pub detached: bool,
    /// A command that gets each event as JSON on standard input. This also turns on the event `task`,
    /// which says that something needs a member's judgement. A voter's watcher also reports `waiting`,
    /// which says whom a change is waiting for.
    #[arg(long, value_name = "COMMAND")]
    pub notify: Option<String>,
    /// A command that resumes an agent whose conversation has ended, when its change needs it. That
    /// spends your quota. PROGRAM is claude or codex. The words {conversation} and {message} stand for
    /// the conversation's id and for what the agent is told. Repeat for each program.
    #[arg(long, value_name = "PROGRAM=COMMAND", conflicts_with = "once")]
    resume: Vec<String>,
    /// Move protected refs to the decided commits. Needs no member, and goes on after a refusal.
    #[arg(long)]
    pub land: bool,
    /// Never try to land. This sets quorum.landingAccount, so it lasts, and your other commands obey
    /// it too. Without it, the clone learns of a landing account from the host's first refusal.
    #[arg(long, conflicts_with = "land")]
    pub no_land: bool,
    /// Run the commands that the charter names for checks, in turns with the other members, and
    /// report them. They run confined, or through quorum.runner.
    #[arg(long)]
    pub checks: bool,
    /// The longest pause between two syncs, in seconds. After news, pauses are shorter.
    #[arg(long, value_name = "S", default_value_t = INTERVAL, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    interval: u64,
    /// Sync once, print what is new, and exit.
    #[arg(long)]
    pub once: bool,
    #[command(flatten)]
    pub confine: ConfineArgs,
    /// A variable for the checks, as in `git quorum check`. Repeat for each. In the foreground, give a
    /// secret by its name alone, because every user can read the arguments of a process.
    #[arg(long = "env", value_name = "NAME[=VALUE]")]
    pub environment: Vec<OsString>,
    /// How many seconds each check may run.
    #[arg(long, value_name = "SECONDS", default_value_t = TIMEOUT)]
    check_timeout: u64,
    #[command(flatten)]
    pub read: ReadArgs,
    /// How many checks each member runs at once. Raise it only if your tests share no port or database.
    #[arg(long, value_name = "N", default_value_t = JOBS, value_parser = clap::value_parser!(u8).range(1..=64))]
    jobs: u8,
    /// Start each confined check with all ignored files, such as .venv or target, of a run on landed
    /// files. Broken code can then pass, if your build tool fails to notice an edit.
    #[arg(long)]
    warm: bool,
    /// Confirm the clone's Git settings for tests, such as quorum.runner. A tester that shares its
    /// clone with an author needs that. If an approver's key has a passphrase, she confirms them on a
    /// terminal instead.
    #[arg(long)]
    pub accept_settings: bool,
    /// Do not try the checks on the protected branch first. That happens if their commands or variables
    /// are new, except with --once.
    #[arg(long)]
    pub no_trial: bool,
    /// Watch only for this member. Repeat for each.
    #[arg(long = "as", value_name = "NAME", help_heading = MEMBER)]
    pub members: Vec<String>,
    /// The private key file of this clone's only member, or its public key file if an ssh-agent holds
    /// the private one [default: the one that it has made or joined with].
    #[arg(long, value_name = "FILE", env = "GIT_QUORUM_KEY", help_heading = MEMBER)]
    pub key: Option<PathBuf>,
    /// Sign with the ssh-agent at SSH_AUTH_SOCK.
    #[arg(long, help_heading = MEMBER)]
    agent: bool,
    /// The remote to sync with [default: quorum.remote, or origin, or the only one].
    #[arg(long, value_name = "NAME", conflicts_with = "local", help_heading = MEMBER)]
    remote: Option<String>,
    /// Use no network: neither fetch nor push.
    #[arg(long, help_heading = MEMBER)]
    local: bool,
}

impl WatchOptions {
    /// Returns the options of an empty command line.
    pub(super) fn usual() -> Self {
        Self {
            interval: INTERVAL,
            check_timeout: TIMEOUT,
            jobs: JOBS,
            ..Self::default()
        }
    }

    /// Parses what [`Self::for_background`] has written.
    pub(super) fn of_arguments(arguments: &[String]) -> Result<Self> {
        let parser = Self::augment_args(clap::Command::new("watch").no_binary_name(true));
        let parsed = parser
            .try_get_matches_from(arguments)
            .and_then(|matches| Self::from_arg_matches(&matches));
        // The words of the parser could quote a secret.
        parsed.map_err(|_| {
            let message = "This program does not know the options of the clone's last watcher.";
            Error::new(Code::BadConfig, message).hint("repeat the command with its options")
        })
    }

    /// Returns the options that belong in the record of settings.
    pub(super) fn settings(&self) -> Vec<Setting> {
        let mut settings = Vec::from_iter(self.notify.clone().map(Setting::Notify));
        settings.extend(self.resume.iter().cloned().map(Setting::Resume));
        if self.confine.choice() == Confine::Never {
            settings.push(Setting::UnconfinedWatcher);
        }
        if self.warm {
            settings.push(Setting::Warm);
        }
        for variable in &self.environment {
            settings.push(Setting::Variable(variable.to_string_lossy().into_owned()));
        }
        settings
    }

    /// Replaces those options by the `recorded` ones.
    pub(super) fn replace_settings(&mut self, recorded: &TestSettings) {
        self.confine
            .set_unconfined(recorded.has(&Setting::UnconfinedWatcher));
        self.warm = recorded.has(&Setting::Warm);
        self.notify = None;
        self.resume.clear();
        self.environment.clear();
        for setting in recorded.iter() {
            match setting {
                Setting::Notify(line) => self.notify = Some(line.clone()),
                Setting::Resume(given) => self.resume.push(given.clone()),
                Setting::Variable(given) => self.environment.push(given.into()),
                _ => {}
            }
        }
    }

    pub(super) fn interval(&self) -> Duration {
        Duration::from_secs(self.interval)
    }

    /// Returns the options with which the first named member, or else that of the clone, syncs.
    pub(super) fn write_options(&self) -> WriteOptions {
        WriteOptions {
            member: self.members.first().cloned(),
            key: self.key.clone(),
            agent: self.agent,
            remote: self.remote.clone(),
            local: self.local,
        }
    }

    /// Returns how the member in `repo` runs proposed code, with the variables of `shell`.
    pub(super) fn launcher(&self, shell: &Host, repo: &Repo) -> Result<Launcher> {
        let run = RunArgs {
            variables: &self.environment,
            seconds: self.check_timeout,
            confine: self.confine.choice(),
            key: self.key.clone(),
            is_warm: self.warm,
        };
        run.launcher(shell, repo)
    }

    /// Makes `--confine` last in a clone, if it works on this machine.
    pub(super) fn keep_confining(&self, shell: &Host, repo: &Repo) -> Result<()> {
        if !repo.is_on(CONFINE_KEY)? {
            self.launcher(shell, repo)?.protector.protection(repo)?;
            repo.set_config(CONFINE_KEY, "true")?;
        }
        Ok(())
    }

    /// Returns what runs the checks of a member, and tells `check` and `next` how it does so.
    pub(super) fn checker(
        &self,
        shell: &Host,
        repo: &Repo,
        member: &MemberName,
    ) -> Result<Checker> {
        let launcher = self.launcher(shell, repo)?;
        let tests = launcher.as_recorded(repo, &self.environment)?;
        // A single sync leaves the record to the watcher that runs beside it.
        if !(self.once && is_watching(repo, member, Mark::Checks)) {
            // A full disk must not keep the member from voting, and no protection rests on this file.
            let _ = tests.save(repo, member);
        }
        Ok(Checker::new(launcher)
            .with_jobs(self.jobs.into())
            .reading_ci(forge_ci::connect))
    }

    /// Returns the words of `--notify`.
    pub(super) fn notify_command(&self) -> std::result::Result<Option<Words>, Failure> {
        let parsed = self.notify.as_deref().map(str::parse).transpose();
        parsed.map_err(|why| {
            Failure::of_code(Code::Usage, format!("--notify: {why}.")).hint("correct the command")
        })
    }

    pub(super) fn resume_commands(&self) -> std::result::Result<Vec<ResumeCommand>, Failure> {
        let parsed = self.resume.iter().map(|given| given.parse());
        parsed
            .collect::<std::result::Result<_, String>>()
            .map_err(|why| {
                Failure::of_code(Code::Usage, format!("--resume: {why}."))
                    .hint("correct the command")
            })
    }

    /// Starts the thread for `--notify`. The command runs at the top of the working tree.
    pub(super) fn notifier(&self, repo: &Repo) -> std::result::Result<Option<Notifier>, Failure> {
        let Some(words) = self.notify_command()? else {
            return Ok(None);
        };
        let directory = repo.work_dir().to_owned();
        Ok(Some(Notifier::start(&words, directory, &host(false)?)?))
    }

    /// Returns the options that differ from their defaults, for a watcher in the background. The
    /// clone remembers `--genesis`, `--no-land` and `--read` by then.
    pub(super) fn for_background(&self, command: WatchCommand) -> WatcherOptions {
        let is_plain = command == WatchCommand::Watch;
        let flags = [
            ("--land", self.land && is_plain),
            ("--checks", self.checks && is_plain),
            ("--confine", self.confine.choice() == Confine::Always),
            ("--unconfined", self.confine.choice() == Confine::Never),
            ("--warm", self.warm),
            ("--agent", self.agent),
            ("--local", self.local),
        ];
        let mut arguments = Vec::new();
        for (flag, is_set) in flags {
            if is_set {
                arguments.push(flag.to_owned());
            }
        }
        if self.interval != INTERVAL {
            arguments.push(format!("--interval={}", self.interval));
        }
        if self.check_timeout != TIMEOUT {
            arguments.push(format!("--check-timeout={}", self.check_timeout));
        }
        if self.jobs != JOBS {
            arguments.push(format!("--jobs={}", self.jobs));
        }
        let mut variables = Vec::new();
        for variable in self.environment.iter().map(|it| it.to_string_lossy()) {
            arguments.push(format!("--env={variable}"));
            if !variable.contains('=') {
                variables.push(variable.into_owned());
            }
        }
        arguments.extend(self.members.iter().map(|it| format!("--as={it}")));
        arguments.extend(self.key.iter().map(|it| format!("--key={}", it.display())));
        arguments.extend(self.notify.iter().map(|it| format!("--notify={it}")));
        arguments.extend(self.resume.iter().map(|given| format!("--resume={given}")));
        arguments.extend(self.remote.iter().map(|it| format!("--remote={it}")));
        WatcherOptions {
            command,
            arguments,
            variables,
            test_variables: None,
        }
    }
}
