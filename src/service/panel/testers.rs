//! How the testers of a panel run the command of a check: setup, files, cache and confinement.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicBool;

use super::cache::{CacheCopy, Caches};
use super::planner::Tester;
use super::settings::{Settings, TesterSettings};
use crate::charter::MemberName;
use crate::client::changes::by_hand::command_of;
use crate::client::changes::check::CheckOutcome;
use crate::client::runtime::jobs::{CheckCommand, CheckRun, Logs, RunOptions, shell_command};
use crate::client::session::Session;
use crate::client::{Error, Result};
use crate::id::{EntryId, Oid};
use crate::service::reviewer::isolation::{Host, Isolation};

/// Runs the line `$0`, and then the arguments. Each has its own shell, so a `cd` does not last.
const AFTER_SETUP: &str = r#"/bin/sh -c "$0" && exec "$@""#;

/// The testers of a panel.
pub(super) struct Testers {
    settings: BTreeMap<MemberName, TesterSettings>,
    /// The reviewers. `init --check` makes all voters holders, and a failure is final only after a
    /// second report. So they stand in for testers, with the settings of the first one.
    stand_ins: BTreeSet<MemberName>,
    host: Host,
    isolation: Isolation,
    caches: Caches,
    pub logs: Logs,
}

/// A run that is ready for another thread.
pub(super) struct TestRun {
    pub check: CheckRun,
    /// The cache of a confined command.
    cache: Option<CacheCopy>,
    /// Only a pass on the main branch may replace the lasting cache.
    keeps_cache: bool,
}

impl Testers {
    /// Creates the testers. No others may be at work in the panel's directory, because this removes
    /// the copies of caches.
    pub fn new(settings: &Settings, host: &Host, isolation: &Isolation) -> Result<Self> {
        for tester in settings.testers.values() {
            isolation.prefix(&tester.read)?;
        }
        Ok(Self {
            settings: settings.testers.clone(),
            stand_ins: settings.reviewers.keys().cloned().collect(),
            host: host.clone(),
            isolation: isolation.clone(),
            caches: Caches::open(&settings.directory)?,
            logs: Logs::at(&settings.directory),
        })
    }

    /// Returns the members that can run a check, as the planner sees them.
    pub fn roles(&self) -> BTreeMap<MemberName, Tester> {
        let mut roles = BTreeMap::new();
        let names = self.settings.keys().chain(&self.stand_ins);
        for name in names.filter(|name| self.settings_of(name).is_some()) {
            let tester = Tester {
                is_stand_in: !self.settings.contains_key(name),
                runs_early: self.runs_early(name),
                fills_cache: self.is_confined(name),
            };
            roles.insert(name.clone(), tester);
        }
        roles
    }

    /// Returns the tester of the main branch. A confined one comes first, because it fills the cache.
    pub fn for_main(&self) -> Option<&MemberName> {
        self.settings.keys().min_by_key(|it| !self.is_confined(it))
    }

    fn settings_of(&self, name: &MemberName) -> Option<&TesterSettings> {
        match self.settings.get(name) {
            None if self.stand_ins.contains(name) => self.settings.values().next(),
            own => own,
        }
    }

    /// A runner takes the place of the confinement, because it needs the socket of its engine.
    fn is_confined(&self, name: &MemberName) -> bool {
        self.settings_of(name).is_some_and(|tester| tester.confine)
            && self.isolation.is_confined()
            && !self.isolation.has_runner()
    }

    /// Whether a member may run code that nobody has read. Its variables and files could be secrets.
    fn runs_early(&self, name: &MemberName) -> bool {
        let has_no_secrets = self.settings_of(name).is_some_and(|it| !it.has_secrets());
        has_no_secrets && self.is_confined(name) && self.isolation.blocks_sockets()
    }

    /// Prepares a run on a proposal.
    pub fn on_proposal(
        &self,
        session: &Session,
        (tester, check): (&MemberName, &MemberName),
        proposal: EntryId,
    ) -> Result<TestRun> {
        let is_approved = session.loaded.tally.is_reviewed(proposal);
        let (command, cache) = self.command(session, tester, check, is_approved)?;
        Ok(TestRun {
            check: CheckRun::on_proposal(session, proposal, check, command, &self.logs)?,
            cache,
            keeps_cache: false,
        })
    }

    /// Prepares a run on the value of the main branch.
    pub fn on_main(
        &self,
        session: &Session,
        (tester, check): (&MemberName, &MemberName),
        commit: Oid,
    ) -> Result<TestRun> {
        let (command, cache) = self.command(session, tester, check, true)?;
        Ok(TestRun {
            check: CheckRun::on_commit(&session.repo, commit, check, command, &self.logs)?,
            cache,
            keeps_cache: true,
        })
    }

    fn command(
        &self,
        session: &Session,
        name: &MemberName,
        check: &MemberName,
        is_approved: bool,
    ) -> Result<(CheckCommand, Option<CacheCopy>)> {
        let line = command_of(session.charter()?.1, check);
        let (Some(tester), Some(line)) = (self.settings_of(name), line) else {
            return Err(Error::internal("A run has no tester, or no command."));
        };
        let mut words = Vec::new();
        if let Some(setup) = &tester.setup {
            words = shell_command(AFTER_SETUP);
            words.push(setup.into());
        }
        words.extend(shell_command(line));
        let options = self.options(tester);
        let mut request = options.request_with_cache(&session.repo, &words, is_approved)?;
        let mut cache = None;
        if self.is_confined(name) {
            let copy = self.caches.new_copy(check)?;
            let prefix = self.isolation.prefix(&tester.read)?;
            request.command.splice(..0, prefix);
            let variable = ("XDG_CACHE_HOME".into(), copy.path().into());
            request.environment.push(variable);
            cache = Some(copy);
        }
        let files = tester.files.clone();
        Ok((CheckCommand { request, files }, cache))
    }

    fn options(&self, tester: &TesterSettings) -> RunOptions {
        let usual = &self.host.options;
        RunOptions {
            environment: self.host.variables(&tester.env),
            time_limit: tester.time_limit(&self.host),
            scratch: usual.scratch.clone(),
        }
    }
}

impl TestRun {
    /// Runs the command. Ends early when `stop` is set.
    pub fn run(self, stop: &AtomicBool) -> Result<CheckOutcome> {
        if let Some(cache) = &self.cache {
            cache.fill()?;
        }
        let outcome = self.check.run(stop)?;
        if let Some(cache) = self.cache
            && self.keeps_cache
            && outcome.passed
        {
            cache.keep()?;
        }
        Ok(outcome)
    }
}
