//! How the testers of a panel run the command of a check: setup, files, cache and confinement.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, Oid};
use git_quorum_repository::confine::Confinement;
use git_quorum_repository::repo::{Checkout, Keeping};
use git_quorum_team::host::Host;
use git_quorum_team::runtime::jobs::reruns::Candidate;
use git_quorum_team::runtime::jobs::schedule::is_approved;
use git_quorum_team::runtime::jobs::{
    Access, CheckCommand, CheckFiles, CheckId, CheckRun, Checks, FixedDirectory, JobEnvironment,
    Location, Logs, Reuse, RunOptions, Services, Tested, ports_of_early_test, shell_command,
};
use git_quorum_team::session::Session;
use git_quorum_team::{Code, Error, Result};

use super::cache::{CacheCopy, Caches};
use super::planner::{MainBranch, TestEnvironment, Tester};
use super::settings::{Settings, TesterSettings};
use super::survey::main_branch;
use super::test_run::TestRun;
use crate::reviewer::isolation::{Isolation, read_secrets};
use crate::service::forge::requests::CheckedHead;
use crate::service::state::{StateFile, checks_directory};

/// The checks of all panels of this process.
static CHECKS: LazyLock<Arc<Checks>> = LazyLock::new(Arc::default);

/// The variables that are `true` with `ci = true`. Turborepo and Nx would repeat a cached pass after a
/// change of a file that the project has not declared as an input.
const IN_CI: [&str; 3] = ["CI", "TURBO_FORCE", "NX_SKIP_NX_CACHE"];

/// The directory of a panel that has what its checks keep between runs.
const WARM: &str = "warm";

/// What the report of a pass adds if the tester keeps everything.
const WARM_NOTE: &str =
    " With `warm = true`, it may have reused build output and test results of earlier runs.";

/// What it adds after a run in the cache of a runner, which nobody here can prune.
const RUNNER_NOTE: &str =
    " The runner may have reused build output and test results of earlier runs.";

/// Runs the line `$0`, and then the arguments. Each has its own shell, so a `cd` does not last.
const AFTER_SETUP: &str = concat!(
    r#"/bin/sh -c "$0" && exec "$@"; status=$?; "#,
    r#"echo "The setup failed, so the check did not run." >&2; exit $status"#
);

/// The testers of a panel.
pub(super) struct Testers {
    settings: BTreeMap<MemberName, TesterSettings>,
    /// The reviewers. `init --check` makes all voters holders, and a failure is final only after a
    /// second report. So they stand in for testers, with the settings of the first one.
    stand_ins: BTreeSet<MemberName>,
    host: Host,
    isolation: Isolation,
    caches: Caches,
    /// The directory of the panel.
    panel: PathBuf,
    pub logs: Logs,
}

/// One job, before it has a command.
struct Order<'a> {
    tester: &'a MemberName,
    check: &'a MemberName,
    /// The full name of the ref.
    target: &'a str,
    files: CheckFiles,
    tested: Tested,
    /// The value of the main branch.
    main: Option<Oid>,
    is_approved: bool,
}

impl Testers {
    /// Creates the testers. No others may be at work in the panel's directory, because this removes
    /// the copies of caches.
    pub(crate) fn new(settings: &Settings, host: &Host, isolation: &Isolation) -> Result<Self> {
        for tester in settings.testers.values() {
            isolation.prefix(&tester.read)?;
        }
        if !isolation.has_runner() && settings.testers.values().all(|it| it.parallel.is_some()) {
            Caches::remove(&settings.directory)?;
        }
        Ok(Self {
            settings: settings.testers.clone(),
            stand_ins: settings.reviewers.keys().cloned().collect(),
            host: host.clone(),
            isolation: isolation.clone(),
            caches: Caches::open(&settings.directory)?,
            panel: settings.directory.components().collect(),
            logs: Logs::at(&settings.directory).masked(settings.testers.values().any(|it| it.ci)),
        })
    }

    /// Returns the members that can run a check, as the planner sees them.
    pub(crate) fn roles(&self) -> BTreeMap<MemberName, Tester> {
        let mut roles = BTreeMap::new();
        for name in self.settings.keys().chain(&self.stand_ins) {
            let Some(settings) = self.settings_of(name) else {
                continue;
            };
            let environment = TestEnvironment {
                is_confined: self.is_confined(name),
                blocks_sockets: self.isolation.blocks_sockets(),
                has_secrets: settings.has_secrets(),
                has_fixed_directories: self.has_fixed_directories(name),
                parallel: settings.parallel,
            };
            let is_reviewer = !self.settings.contains_key(name);
            roles.insert(name.clone(), Tester::new(environment, is_reviewer));
        }
        roles
    }

    /// Returns the tester of the main branch. A confined one comes first, because it fills the cache.
    pub(crate) fn for_main(&self) -> Option<&MemberName> {
        self.settings.keys().min_by_key(|it| !self.is_confined(it))
    }

    /// Returns the tester whose settings a member uses, and these.
    fn entry_of(&self, name: &MemberName) -> Option<(&MemberName, &TesterSettings)> {
        match self.settings.get_key_value(name) {
            None if self.stand_ins.contains(name) => self.settings.first_key_value(),
            own => own,
        }
    }

    fn settings_of(&self, name: &MemberName) -> Option<&TesterSettings> {
        Some(self.entry_of(name)?.1)
    }

    /// The container of a runner may leave files of another user, which nobody here could remove.
    fn has_fixed_directories(&self, name: &MemberName) -> bool {
        self.settings_of(name)
            .is_some_and(|it| it.parallel.is_some())
            && !self.isolation.has_runner()
    }

    /// A runner takes the place of the confinement, because it needs the socket of its engine.
    fn confinement_of(&self, name: &MemberName) -> Option<&Confinement> {
        if !self.settings_of(name)?.confine || self.isolation.has_runner() {
            return None;
        }
        self.isolation.confinement()
    }

    fn is_confined(&self, name: &MemberName) -> bool {
        self.confinement_of(name).is_some()
    }

    /// Prepares a run on a proposal. After an update from its branch, the `head` of a pull request has
    /// other files than the proposal.
    pub(crate) fn on_proposal(
        &self,
        session: &Session,
        id: &CheckId,
        head: Option<CheckedHead>,
    ) -> Result<TestRun> {
        let tally = &session.loaded.tally;
        let mut files = CheckFiles::of(session, id.proposal, None)?;
        let mut candidate = Candidate::of(tally, id);
        if let Some(CheckedHead { head, base }) = head {
            candidate = Candidate::Change;
            if files.before != Some(base) {
                files.before = Some(base);
                files.tested = head;
            }
        }
        let Some(change) = tally.ref_change(id.proposal) else {
            return Err(Error::internal("A proposal with a commit has no ref."));
        };
        let order = Order {
            tester: &id.member,
            check: &id.check,
            target: change.name.as_str(),
            files,
            tested: Tested::Proposal(candidate),
            main: main_branch(session)?.map(|main| main.commit),
            is_approved: is_approved(tally, id.proposal),
        };
        self.prepare(session, order)
    }

    /// Prepares a run on the value of the main branch. Unless it `must_run`, a fixed directory may
    /// know its result.
    pub(crate) fn on_main(
        &self,
        session: &Session,
        (tester, check): (&MemberName, &MemberName),
        main: &MainBranch,
        must_run: bool,
    ) -> Result<TestRun> {
        let order = Order {
            tester,
            check,
            target: main.name.as_str(),
            files: CheckFiles::of_landed(&session.repo, main.commit),
            tested: Tested::Main { must_run },
            main: Some(main.commit),
            is_approved: true,
        };
        self.prepare(session, order)
    }

    fn prepare(&self, session: &Session, order: Order<'_>) -> Result<TestRun> {
        let line = session.charter()?.1.command_of(order.check);
        let (Some((name, tester)), Some(line)) = (self.entry_of(order.tester), line) else {
            return Err(Error::internal("A run has no tester, or no command."));
        };
        let (options, words) = self.invocation(tester, line)?;
        let mut access = Access::Full;
        if self.is_confined(name) && !order.is_approved {
            access = Access::Early(ports_of_early_test(&options.environment)?);
        }
        let mut cache = None;
        let mut command;
        if self.has_fixed_directories(name) {
            command = CheckCommand::new(options.request(&session.repo, &words)?);
            command.files = tester.files.clone();
            self.give_directory(&mut command, session, (name, tester), &order)?;
        } else {
            command = options.command_with_cache(&session.repo, &words, order.is_approved)?;
            command.files = tester.files.clone();
            cache = self.give_cache(&mut command, (name, tester), order.check)?;
        }
        if let Some(confinement) = self.confinement_of(name) {
            command
                .confine(confinement, &tester.read, access)
                .map_err(|error| Error::new(Code::BadConfig, error.to_string()))?;
        }
        if self.roles().get(name).is_some_and(|role| role.runs_early) {
            let file = self
                .panel
                .join(WARM)
                .join(format!("{}.services.json", order.check));
            command.services = Some(Services::open(&session.repo, file, line)?);
        }
        command.note_on_reuse = match tester.keeping() {
            Keeping::Everything => WARM_NOTE,
            Keeping::Dependencies if self.isolation.has_runner() => RUNNER_NOTE,
            Keeping::Dependencies => "",
        };
        let commit = order.files.tested;
        let mut check = CheckRun::new(order.check, command, order.files, order.tested, &self.logs)?;
        check.company = CHECKS.clone();
        let is_main = matches!(order.tested, Tested::Main { .. });
        Ok(TestRun {
            check,
            cache,
            keeps_cache: is_main || (order.is_approved && !self.is_confined(name)),
            commit,
            panel: self.panel.clone(),
        })
    }

    /// Returns the options of a tester, and the words that run its setup and the line of a check.
    fn invocation(
        &self,
        tester: &TesterSettings,
        line: &str,
    ) -> Result<(RunOptions, Vec<OsString>)> {
        // A later value wins.
        let mut environment = Vec::new();
        if tester.ci {
            environment.extend(IN_CI.map(|name| (name.into(), "true".into())));
        }
        environment.extend(self.host.variables(&tester.env));
        environment.extend(read_secrets(&tester.secrets)?);
        let mut words = Vec::new();
        // A container has its own home and toolchains.
        if tester.ci && !self.isolation.has_runner() {
            let job = JobEnvironment {
                variables: tester.variables.clone(),
                home: tester.home.clone(),
            };
            words = job.prefix(&environment);
        }
        if let Some(setup) = &tester.setup {
            words.extend(shell_command(AFTER_SETUP));
            words.push(setup.into());
        }
        words.extend(shell_command(line));
        let options = RunOptions {
            environment,
            time_limit: tester.time_limit(&self.host),
            scratch: self.host.options.scratch.clone(),
        };
        Ok((options, words))
    }

    /// Lets a command run in a fixed directory. Each tester has its own, because one may have secrets.
    fn give_directory(
        &self,
        command: &mut CheckCommand,
        session: &Session,
        (name, tester): (&MemberName, &TesterSettings),
        order: &Order<'_>,
    ) -> Result<()> {
        let temporary = self.host.variable("TMPDIR").map(Path::new);
        let location = Location {
            places: checks_directory::ensure(&self.panel, temporary)?.join(order.check.as_str()),
            stores: self.panel.join(WARM).join(order.check.as_str()),
            name: name.to_string(),
        };
        let commits = (order.files.before, order.files.tested);
        let checkout = Checkout::new(&session.repo, order.target, commits);
        let reuse = Reuse::OfLanded(order.main, tester.keeping());
        let mut directory = FixedDirectory::take(&location, checkout, reuse)?;
        let top = directory.files.top();
        let request = &mut command.request;
        let described = format!(
            "{top:?} {:?} {:?} {:?}",
            request.command, request.environment, command.files
        );
        directory.adopt(Digest::of(described.as_bytes()), tester.has_secrets())?;
        let is_turned_off = StateFile::WARM_OFF.read::<String>(&self.panel)?.is_some();
        directory.may_be_warm = tester.warm != Some(false) && !is_turned_off;
        let cache = ("XDG_CACHE_HOME".into(), directory.files.cache().into());
        request.environment.push(cache);
        command.directory = Some(directory);
        Ok(())
    }

    /// Lets a command run in new directories. Returns its copy of the cache, if it gets one.
    fn give_cache(
        &self,
        command: &mut CheckCommand,
        (name, tester): (&MemberName, &TesterSettings),
        check: &MemberName,
    ) -> Result<Option<CacheCopy>> {
        // Only a copy can be pruned while other jobs run.
        let is_pruned = tester.keeping() == Keeping::Dependencies && !self.isolation.has_runner();
        if !self.is_confined(name) && !is_pruned {
            return Ok(None);
        }
        let copy = self.caches.new_copy(check)?;
        let variable = ("XDG_CACHE_HOME".into(), copy.path().into());
        command.request.environment.push(variable);
        if is_pruned {
            command.pruned_cache = Some(copy.path().to_owned());
        }
        Ok(Some(copy))
    }
}
