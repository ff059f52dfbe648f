//! The settings file of a panel (`docs/panels/reference/panel-settings.md`).

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::num::{NonZeroU8, NonZeroU16, NonZeroU64};
use std::path::{Path, PathBuf};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::reader::read_text;
use git_quorum_repository::repo::{Environment, Keeping};
use git_quorum_repository::store::charter_in_force;
use git_quorum_team::approver::models;
use git_quorum_team::file::directory_of;
use git_quorum_team::host::toolchains::chooses_versions;
use git_quorum_team::host::{Host, Words};
use git_quorum_team::network::{NETWORK, is_proxy};
use git_quorum_team::runtime::jobs::ExtraFiles;
use git_quorum_team::{Code, Error, Result, WriteOptions};
use serde::Deserialize;

use super::proxy_logins::ProxyLogins;
use super::ssh_agent;
use super::team_settings::TeamDuties;
use crate::reviewer::settings::ReviewerSettings;
use crate::service::forge::MirrorSettings;
use crate::service::forge::driver::DriverSettings;
use crate::service::forge::requests::RequestSettings;
use crate::service::state::signed::SignedSettings;

/// The largest settings file, in bytes.
const FILE_BYTES: usize = 1 << 20;

/// The settings of a panel. Its paths are absolute.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Settings {
    /// The settings file.
    #[serde(skip)]
    pub file: PathBuf,
    /// What these settings were parsed from.
    #[serde(skip)]
    text: String,
    /// What events call the panel.
    #[serde(skip)]
    pub name: String,
    /// Whether its reviewers are the models of a team, and run in that team's watcher.
    #[serde(skip)]
    pub reads_first: bool,
    /// A clone of the repository. Empty until the file is read.
    #[serde(default)]
    pub clone: PathBuf,
    pub remote: Option<String>,
    /// The clone in which people work. Checks get its tags, submodules and files of Git LFS.
    pub source: Option<PathBuf>,
    /// Where the panel keeps verdicts, homes, caches and its log. Empty until the file is read.
    #[serde(default)]
    pub directory: PathBuf,
    /// Whether the panel moves protected refs to their decisions.
    #[serde(default = "yes")]
    pub land: bool,
    /// How many runs of reviewers the changes of one author get in a day.
    #[serde(default = "reviews_per_day")]
    pub reviews_per_day: u32,
    /// How many reviews run at once. `None` lets them share the jobs of the process.
    pub parallel_reviews: Option<NonZeroU16>,
    /// After how many seconds without a reviewer's result a quorum is enough.
    #[serde(default = "wait_for_reviewer")]
    pub wait_for_reviewer: u64,
    /// Whether reviewers judge a disputed finding before the owner does.
    #[serde(default)]
    pub hear_disputes: bool,
    /// Whether a change that adds or edits a binary file, other than media, needs the owner.
    #[serde(default)]
    pub guard_binaries: bool,
    pub notify: Option<Words>,
    /// Whether jobs are confined.
    #[serde(default = "yes")]
    confine: bool,
    /// More paths that jobs must never read.
    #[serde(default)]
    hide: Vec<PathBuf>,
    /// Variables of all jobs, in place of those of the process.
    #[serde(default)]
    environment: BTreeMap<String, String>,
    /// The variables with which version managers choose the programs of reviewers.
    #[serde(default)]
    versions: BTreeMap<String, String>,
    #[serde(default)]
    pub reviewers: BTreeMap<MemberName, ReviewerSettings>,
    #[serde(default)]
    pub testers: BTreeMap<MemberName, TesterSettings>,
    pub mirror: Option<MirrorSettings>,
    pub pull_requests: Option<RequestSettings>,
    /// The key of each member.
    #[serde(skip)]
    pub keys: BTreeMap<MemberName, PathBuf>,
}

/// A member that runs the commands of the charter's checks.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct TesterSettings {
    key: PathBuf,
    /// Variables, each as `NAME` or `NAME=VALUE`.
    #[serde(default)]
    pub env: Vec<String>,
    /// Variables whose values are in these files.
    #[serde(default)]
    pub secrets: BTreeMap<String, PathBuf>,
    /// Whether a command gets what projects expect of CI, with `variables` and `home`.
    #[serde(default)]
    pub ci: bool,
    /// Variables that are no secrets.
    #[serde(default)]
    pub variables: BTreeMap<String, String>,
    /// The text of files in the home of a command.
    #[serde(default)]
    pub home: BTreeMap<String, String>,
    /// More paths that a confined command may read.
    #[serde(default)]
    pub read: Vec<PathBuf>,
    /// A line of the shell that runs before the command of each check.
    pub setup: Option<String>,
    #[serde(default)]
    pub files: ExtraFiles,
    /// How many seconds a run may take.
    timeout: Option<NonZeroU64>,
    #[serde(default = "yes")]
    pub confine: bool,
    /// How many jobs of one check run at once, each in a fixed directory. Without it, any number run,
    /// in new directories.
    pub parallel: Option<NonZeroU8>,
    /// `true` keeps all that a run on the main branch leaves. Without it, only dependencies stay.
    /// `false` also drops those among the files, which leaves the cache.
    pub warm: Option<bool>,
}

impl TesterSettings {
    /// Returns whether its variables or files could be secrets.
    pub(crate) fn has_secrets(&self) -> bool {
        let inherits = self.env.iter().any(|variable| !variable.contains('='));
        inherits || !self.files.is_empty() || !self.secrets.is_empty()
    }

    pub(crate) fn keeping(&self) -> Keeping {
        match self.warm {
            Some(true) => Keeping::Everything,
            Some(false) | None => Keeping::Dependencies,
        }
    }

    pub(crate) fn time_limit(&self, host: &Host) -> Duration {
        let own = self.timeout.map(|it| Duration::from_secs(it.get()));
        own.unwrap_or(host.options.time_limit)
    }
}

fn yes() -> bool {
    true
}

fn reviews_per_day() -> u32 {
    300
}

fn wait_for_reviewer() -> u64 {
    600
}

impl Settings {
    /// Reads a settings file. `file` must be absolute. A path in it may begin with `~/`, which
    /// stands for the home of `host`.
    pub(crate) fn read(file: &Path, host: &Host) -> Result<Self> {
        if SignedSettings::exists(file) {
            let message = format!("Only the service runs the panel of {}.", quote::path(file));
            let hint = Hint::after("start the service", "git quorum start");
            return Err(Error::new(Code::BadConfig, message).hint(hint));
        }
        let text = read_text(file, FILE_BYTES).map_err(|it| Error::input(it, Code::BadConfig))?;
        Self::parse(&text, file, host)
    }

    /// Parses the text of a settings file.
    pub(crate) fn parse(text: &str, file: &Path, host: &Host) -> Result<Self> {
        let settings = Self::as_written(text, file)?;
        if settings.clone.as_os_str().is_empty() {
            return Err(invalid(file, "It names no `clone`."));
        }
        Self::completed(settings, file, host)
    }

    /// Parses the settings of a team's models. The watcher of `clone` does all but the reviews.
    pub(crate) fn of_models(text: &str, file: &Path, clone: &Path, host: &Host) -> Result<Self> {
        let written = Self::as_written(text, file)?;
        if !written.testers.is_empty() || written.mirror.is_some() {
            return Err(invalid(
                file,
                "The models of a team have no [testers] and no [mirror].",
            ));
        }
        let settings = Self {
            reads_first: true,
            clone: clone.to_owned(),
            directory: directory_of(file).to_owned(),
            land: false,
            ..written
        };
        Self::completed(settings, file, host)
    }

    fn as_written(text: &str, file: &Path) -> Result<Self> {
        let mut settings: Self = toml::from_str(text).map_err(|error| {
            let start = error.span().map_or(0, |span| span.start);
            let line = text.get(..start).unwrap_or_default().split('\n').count();
            invalid(file, &format!("line {line}: {}.", error.message().trim()))
        })?;
        settings.file = file.to_owned();
        settings.text = text.to_owned();
        settings.name = quote::path(file.file_stem().unwrap_or_default());
        Ok(settings)
    }

    /// Applies the presets, and makes all paths absolute.
    fn completed(mut settings: Self, file: &Path, host: &Host) -> Result<Self> {
        if settings.directory.as_os_str().is_empty() {
            settings.directory = file.with_extension("d");
        }
        let mut keys = Vec::new();
        let mut paths = vec![&mut settings.clone, &mut settings.directory];
        paths.extend(settings.hide.iter_mut().chain(&mut settings.source));
        for (name, reviewer) in &mut settings.reviewers {
            let completed = std::mem::take(reviewer).with_preset(name.as_str());
            *reviewer = completed.map_err(|error| invalid(file, &error.message))?;
            let Some(key) = reviewer.key.clone() else {
                return Err(invalid(file, &format!("The reviewer {name} has no key.")));
            };
            keys.push((name.clone(), key));
            paths.extend(reviewer.read.iter_mut().flatten());
            paths.extend(reviewer.secrets.iter_mut().flat_map(BTreeMap::values_mut));
            if let Some(other) = reviewer.stand_in.as_deref_mut() {
                let completed = std::mem::take(other).with_preset(&format!("{name}.stand_in"));
                *other = completed.map_err(|error| invalid(file, &error.message))?;
                paths.extend(other.read.iter_mut().flatten());
                paths.extend(other.secrets.iter_mut().flat_map(BTreeMap::values_mut));
            }
        }
        for (name, tester) in &mut settings.testers {
            keys.push((name.clone(), tester.key.clone()));
            paths.extend(tester.read.iter_mut().chain(tester.secrets.values_mut()));
            paths.extend(tester.files.sources_mut());
        }
        if keys.is_empty() {
            let why = "It has neither [reviewers.NAME] nor [testers.NAME].";
            return Err(invalid(file, why));
        }
        if let Some(requests) = &mut settings.pull_requests {
            if settings.mirror.is_none() {
                return Err(invalid(
                    file,
                    "[pull_requests] needs [mirror] for the Git address.",
                ));
            }
            requests.wait_for_reviewer = Duration::from_secs(settings.wait_for_reviewer);
            paths.push(&mut requests.token_file);
            paths.extend(&mut requests.copy);
        }
        if let Some(mirror) = &mut settings.mirror {
            mirror.check().map_err(|why| invalid(file, why))?;
            keys.push((mirror.member.clone(), mirror.key.clone()));
            paths.extend(mirror.ssh_key.iter_mut().chain(&mut mirror.token_file));
        }
        for path in paths.into_iter().chain(keys.iter_mut().map(|(_, key)| key)) {
            *path = match (path.strip_prefix("~"), host.variable("HOME")) {
                (Ok(rest), Some(home)) => Path::new(home).join(rest),
                _ => directory_of(file).join(&*path),
            };
        }
        settings.keys = BTreeMap::from_iter(keys);
        Ok(settings)
    }

    /// Returns `None` unless the charter in force lists this panel as a machine.
    pub(crate) fn assignment(&self, tally: &Tally) -> Option<TeamDuties> {
        TeamDuties::of(tally, &self.mirror.as_ref()?.member)
    }

    /// Returns the models of the charter in force. There are none for a panel.
    pub(crate) fn models_under(&self, tally: &Tally) -> Vec<MemberName> {
        match charter_in_force(tally) {
            Some(charter) if self.reads_first => models(charter).into_iter().cloned().collect(),
            _ => Vec::new(),
        }
    }

    /// Returns the settings with which the panel runs under a ledger.
    pub(crate) fn under(&self, tally: &Tally, host: &Host) -> Result<Self> {
        if self.reads_first {
            // The settings come before the charter admits a model, and stay after it has left.
            let admitted = self.models_under(tally);
            let mut settings = self.clone();
            settings.reviewers.retain(|name, _| admitted.contains(name));
            settings.keys.retain(|name, _| admitted.contains(name));
            return Ok(settings);
        }
        let Some(assignment) = self.assignment(tally) else {
            return Ok(self.clone());
        };
        let parsed = Self::parse(&assignment.apply(&self.text)?, &self.file, host);
        Ok(Self {
            name: self.name.clone(),
            mirror: self.mirror.clone(),
            ..parsed.map_err(invalid_for_team)?
        })
    }

    /// Returns `None` for a panel without a forge.
    pub(crate) fn of_driver(&self) -> Option<DriverSettings> {
        Some(DriverSettings {
            mirror: self.mirror.clone()?,
            requests: self.pull_requests.clone(),
            members: self.keys.keys().cloned().collect(),
        })
    }

    /// Returns what the process provides to the jobs of this panel.
    pub(crate) fn host(&self, process: &Host) -> Host {
        let mut host = process.with(&self.environment);
        host.is_unconfined |= !self.confine;
        host
    }

    /// Returns what the process provides to the reviewers of this panel. Unlike tests, they get the
    /// login of a proxy and the owner's default versions.
    pub(crate) fn host_of_reviewers(&self, process: &Host) -> Result<Host> {
        let mut host = process.clone();
        let is_signed = SignedSettings::exists(&self.file);
        host.environment.retain(|(name, _)| {
            let name = name.to_string_lossy();
            // An agent may have started the service, with versions of its choice.
            let is_unsigned = is_signed && chooses_versions(&name);
            !is_unsigned && !self.versions.contains_key(&*name)
        });
        for (name, value) in &self.versions {
            host.environment.push((name.into(), value.into()));
        }
        let mut host = self.host(&host);
        let logins = ProxyLogins::read(self.base())?;
        for (name, value) in &self.environment {
            if is_proxy(name) {
                host.set(name, logins.complete(value, None));
            }
        }
        Ok(host)
    }

    /// Returns how a member of the panel writes.
    pub(crate) fn options_of(&self, member: &MemberName) -> WriteOptions {
        WriteOptions {
            member: Some(member.to_string()),
            key: self.keys.get(member).cloned(),
            remote: self.remote.clone(),
            ..WriteOptions::default()
        }
    }

    /// Returns the environment of the panel's own Git. The service has none of the variables of the
    /// owner's shell, so it takes those that `start` has recorded.
    pub(crate) fn git(&self, process: &Environment) -> Result<Environment> {
        let mut git = process.clone();
        if !SignedSettings::exists(&self.file) {
            return Ok(git);
        }
        let logins = ProxyLogins::read(self.base())?;
        for (name, value) in &self.environment {
            if is_proxy(name) {
                let of_process = process.get(name).and_then(OsStr::to_str);
                git.set(name, logins.complete(value, of_process));
            } else if NETWORK.contains(&name.as_str()) {
                git.set(name, value);
            }
        }
        ssh_agent::choose(self.base(), &mut git)?;
        Ok(git)
    }

    /// Returns how long the slowest review or run of a check may take.
    pub(crate) fn longest_job(&self, host: &Host) -> Duration {
        let tests = self.testers.values().map(|it| it.time_limit(host));
        let reviews = self.reviewers.values().map(ReviewerSettings::time_limit);
        tests.chain(reviews).max().unwrap_or(Duration::ZERO)
    }

    /// Returns the directory at which relative paths start.
    pub(crate) fn base(&self) -> &Path {
        directory_of(&self.file)
    }

    /// Returns what jobs must never read, beside clone and sign state.
    pub(crate) fn secrets(&self) -> impl Iterator<Item = PathBuf> {
        let own = [&self.file, &self.directory].into_iter().chain(&self.hide);
        let logins = self.mirror.iter().flat_map(MirrorSettings::secrets);
        let tokens = self.pull_requests.iter().map(|it| &it.token_file);
        let files = self.keys.values().chain(own).chain(logins).chain(tokens);
        files.cloned()
    }

    /// Says in an error which settings it is about.
    pub(crate) fn blame(&self, mut error: Error) -> Error {
        error.message = format!("{}: {}", quote::path(&self.file), error.message);
        error
    }
}

fn invalid_for_team(error: Error) -> Error {
    let message = format!(
        "The panel cannot run with the team's settings, so an owner must correct them with \
         `git quorum machines settings`. They replace a part of {}",
        error.message
    );
    Error::new(Code::BadConfig, message)
}

fn invalid(file: &Path, why: &str) -> Error {
    let message = format!("{}: {}", quote::path(file), quote::line(why));
    let hint = "correct the file; `git quorum serve --help` has an example";
    Error::new(Code::BadConfig, message).hint(hint)
}
