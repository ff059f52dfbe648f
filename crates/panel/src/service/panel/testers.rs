//! How the testers of a panel run the command of a check: setup, files, cache and confinement.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{Checkout, Keeping};
use git_quorum_team::changes::checks::check::proposed_commit;
use git_quorum_team::host::Host;
use git_quorum_team::runtime::jobs::{
    CheckCommand, CheckRun, Logs, RunOptions, create_log, shell_command,
};
use git_quorum_team::session::Session;
use git_quorum_team::{Error, Result};

use super::cache::{CacheCopy, Caches};
use super::check_directory::CheckDirectory;
use super::planner::{MainBranch, TestEnvironment, Tester};
use super::reruns::Candidate;
use super::settings::{Settings, TesterSettings};
use super::survey::main_branch;
use super::test_run::{NewDirectoryRun, TestRun};
use super::warm_run::{Directories, Tested, WarmRun};
use crate::reviewer::isolation::Isolation;
use crate::service::forge::requests::CheckedHead;
use crate::service::state::checks_directory;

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
    /// The fixed directories that jobs have used, by the start of their paths.
    directories: RefCell<BTreeMap<PathBuf, Directories>>,
    pub logs: Logs,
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
            directories: RefCell::default(),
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
    fn is_confined(&self, name: &MemberName) -> bool {
        self.settings_of(name).is_some_and(|tester| tester.confine)
            && self.isolation.is_confined()
            && !self.isolation.has_runner()
    }

    fn keeping(&self, name: &MemberName) -> Keeping {
        self.settings_of(name)
            .map_or(Keeping::Dependencies, TesterSettings::keeping)
    }

    /// Prepares a run on a proposal.
    pub(crate) fn on_proposal(
        &self,
        session: &Session,
        (tester, check): (&MemberName, &MemberName),
        (proposal, candidate): (EntryId, Candidate),
    ) -> Result<TestRun> {
        let tally = &session.loaded.tally;
        if let Some(change) = tally.ref_change(proposal)
            && self.has_fixed_directories(tester)
        {
            let commit = proposed_commit(session, proposal)?;
            let checkout =
                Checkout::new(&session.repo, change.name.as_str(), (change.from, commit));
            let tested = Tested::Proposal {
                before: change.from,
                candidate,
            };
            return self.warm_run(
                session,
                (tester, check),
                (checkout, tested),
                &proposal.short(),
            );
        }
        let is_approved = tally.is_reviewed(proposal);
        let (command, cache) = self.cached(session, (tester, check), is_approved)?;
        Ok(TestRun::InNewDirectory(Box::new(NewDirectoryRun {
            check: CheckRun::on_proposal(session, proposal, check, command, &self.logs)?,
            cache,
            keeps_cache: is_approved && !self.is_confined(tester),
            keeping: self.keeping(tester),
        })))
    }

    /// Prepares a run on the head of a pull request. After an update from the branch, the head has
    /// other files than the proposal.
    pub(crate) fn on_head(
        &self,
        session: &Session,
        (tester, check): (&MemberName, &MemberName),
        proposal: EntryId,
        CheckedHead { head, base }: CheckedHead,
    ) -> Result<TestRun> {
        let tally = &session.loaded.tally;
        let updated = tally
            .ref_change(proposal)
            .filter(|it| it.from != Some(base));
        let Some(change) = updated else {
            return self.on_proposal(session, (tester, check), (proposal, Candidate::Change));
        };
        if self.has_fixed_directories(tester) {
            let before = Some(base);
            let checkout = Checkout::new(&session.repo, change.name.as_str(), (before, head));
            let run = (
                checkout,
                Tested::Proposal {
                    before,
                    candidate: Candidate::Change,
                },
            );
            return self.warm_run(session, (tester, check), run, &proposal.short());
        }
        let is_approved = tally.is_reviewed(proposal);
        let (command, cache) = self.cached(session, (tester, check), is_approved)?;
        Ok(TestRun::InNewDirectory(Box::new(NewDirectoryRun {
            check: CheckRun::on_commit(&session.repo, head, check, command, &self.logs)?,
            cache,
            keeps_cache: is_approved && !self.is_confined(tester),
            keeping: self.keeping(tester),
        })))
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
        let commit = main.commit;
        if self.has_fixed_directories(tester) {
            let checkout = Checkout::new(&session.repo, main.name.as_str(), (None, commit));
            let tested = Tested::Main { must_run };
            return self.warm_run(
                session,
                (tester, check),
                (checkout, tested),
                &commit.short(),
            );
        }
        let (command, cache) = self.cached(session, (tester, check), true)?;
        Ok(TestRun::InNewDirectory(Box::new(NewDirectoryRun {
            check: CheckRun::on_commit(&session.repo, commit, check, command, &self.logs)?,
            cache,
            keeps_cache: true,
            keeping: self.keeping(tester),
        })))
    }

    /// Prepares a run in a fixed directory. `id` begins the name of its log.
    fn warm_run(
        &self,
        session: &Session,
        (name, check): (&MemberName, &MemberName),
        (checkout, tested): (Checkout, Tested),
        id: &str,
    ) -> Result<TestRun> {
        let (tester, options, words) = self.invocation(session, name, check)?;
        let mut command = CheckCommand::new(options.request(&session.repo, &words)?);
        command.files = tester.files.clone();
        let objects = session.loaded.objects();
        let main = match tested {
            Tested::Main { .. } => Some(checkout.commit),
            Tested::Proposal { .. } => main_branch(session)?.map(|main| main.commit),
        };
        let confinement = (self.isolation.clone(), tester.read.clone());
        Ok(TestRun::InFixedDirectory(Box::new(WarmRun {
            directories: self.directories(name, check)?,
            main_tree: main.map(|commit| objects.tree_of(commit)).transpose()?,
            log: create_log(
                &session.repo,
                &self.logs,
                &format!("{id}.{check}"),
                &command,
            )?,
            check: check.clone(),
            command,
            confinement: self.is_confined(name).then_some(confinement),
            has_secrets: tester.has_secrets(),
            may_be_warm: tester.warm != Some(false),
            keeping: tester.keeping(),
            checkout,
            tested,
            panel: self.panel.clone(),
        })))
    }

    /// Returns the directories of a check. Each tester has its own, because one may have secrets.
    fn directories(&self, name: &MemberName, check: &MemberName) -> Result<Directories> {
        let Some((name, tester)) = self.entry_of(name) else {
            return Err(Error::internal("A run has no tester."));
        };
        let temporary = self.host.variable("TMPDIR").map(Path::new);
        let places = checks_directory::ensure(&self.panel, temporary)?.join(check.as_str());
        let stores = self.panel.join("warm").join(check.as_str());
        let (key, mut known) = (places.join(name.as_str()), self.directories.borrow_mut());
        if let Some(directories) = known.get(&key) {
            return Ok(directories.clone());
        }
        let mut directories = Vec::new();
        for number in 1..=tester.parallel.map_or(1, |count| count.get()) {
            let name = format!("{name}.{number}");
            let directory =
                CheckDirectory::open(places.join(&name), stores.join(&name), tester.keeping())?;
            directories.push(Mutex::new(directory));
        }
        Ok(known.entry(key).or_insert(directories.into()).clone())
    }

    /// Returns the settings of a tester, its options, and the words that run its setup and a check.
    fn invocation(
        &self,
        session: &Session,
        name: &MemberName,
        check: &MemberName,
    ) -> Result<(&TesterSettings, RunOptions, Vec<OsString>)> {
        let line = session.charter()?.1.command_of(check);
        let (Some(tester), Some(line)) = (self.settings_of(name), line) else {
            return Err(Error::internal("A run has no tester, or no command."));
        };
        let options = RunOptions {
            environment: tester.environment(&self.host)?,
            time_limit: tester.time_limit(&self.host),
            scratch: self.host.options.scratch.clone(),
        };
        let mut words = Vec::new();
        // A container has its own home and toolchains.
        if !self.isolation.has_runner() {
            words = tester.prefix(&options.environment);
        }
        if let Some(setup) = &tester.setup {
            words.extend(shell_command(AFTER_SETUP));
            words.push(setup.into());
        }
        words.extend(shell_command(line));
        Ok((tester, options, words))
    }

    /// Returns the command of a run in a new directory, and its copy of the cache.
    fn cached(
        &self,
        session: &Session,
        (name, check): (&MemberName, &MemberName),
        is_approved: bool,
    ) -> Result<(CheckCommand, Option<CacheCopy>)> {
        let (tester, options, words) = self.invocation(session, name, check)?;
        let mut command = options.command_with_cache(&session.repo, &words, is_approved)?;
        command.files = tester.files.clone();
        if self.is_confined(name) {
            let prefix = self.isolation.prefix(&tester.read)?;
            command.request.command.splice(..0, prefix);
        }
        let mut cache = None;
        // Only a copy can be pruned while other jobs run.
        let is_pruned = tester.keeping() == Keeping::Dependencies && !self.isolation.has_runner();
        if self.is_confined(name) || is_pruned {
            let copy = self.caches.new_copy(check)?;
            let variable = ("XDG_CACHE_HOME".into(), copy.path().into());
            command.request.environment.push(variable);
            cache = Some(copy);
        }
        Ok((command, cache))
    }
}
