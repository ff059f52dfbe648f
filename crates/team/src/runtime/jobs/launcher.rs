//! Makes every command that a member runs on proposed files: for watchers, `check`, `try` and
//! `review --run` (`ledger-spec/steps.md`, "Running proposed code").

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::slice;

use git_quorum_audit::evidence_line::EvidenceLine;
use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_repository::confine::Confinement;
use git_quorum_repository::repo::{Checkout, Keeping, Repo};

use super::checks_directory;
use super::closed_ports::{ports_of_early_test, ports_to_close};
use super::command::{Access, CheckCommand, RunOptions, shell_command};
use super::files::landed_value;
use super::fixed_directory::{FixedDirectory, Location, Reuse};
use super::job_environment::JobEnvironment;
use super::protection::{Protection, Protector, USE_RUNNER};
use super::services::Services;
use crate::Code;
use crate::change_step::ChangeStep;
use crate::changes::checks::no_result::FailedInConfinement;
use crate::changes::reviewing::check::proposed_commit;
use crate::changes::versions::stacks::is_approved;
use crate::error::{Error, Result};
use crate::file::{create_private_directory, replace};
use crate::session::Session;
use crate::session::settings_record::{READ_KEY, TestSettings};
use crate::session::test_settings::{WatcherTests, has_approvals_of_quorum};

/// The directory in a cache that has what confined checks keep.
const STORES: &str = "confined";

/// The file in that directory with the path at which they run.
const PLACE: &str = "place";

/// What the report of a pass adds if its tester keeps everything.
const WARM_NOTE: &str =
    " With --warm, it may have reused build output and test results of earlier runs.";

/// Why a command runs.
#[derive(Debug, Clone, Copy)]
pub enum Purpose<'a> {
    /// The command that the charter names for this check.
    Charter(&'a MemberName),
    /// A member's own command for this check.
    Own(&'a MemberName, &'a [OsString]),
    /// A command that a reviewer tries.
    Trial(&'a [OsString]),
}

/// How a member runs proposed code.
#[derive(Debug, Clone)]
pub struct Launcher {
    pub options: RunOptions,
    pub protector: Protector,
    pub environment: JobEnvironment,
    /// Whether the options have variables of `--env`, whose values may be secrets.
    pub has_secrets: bool,
    /// How much of a passed run on landed files the next confined run of the charter's command gets.
    pub keeping: Keeping,
}

/// A command, and the files on which it runs.
struct Launch<'a> {
    purpose: Purpose<'a>,
    words: Vec<OsString>,
    checkout: Checkout,
    /// The present value of the ref.
    landed: Option<Oid>,
    is_approved: bool,
}

impl Launcher {
    /// Returns the command to run on the files of a proposal, with its protection.
    ///
    /// # Errors
    /// [`Code::NotConfirmed`] if nothing would protect the keys, and neither the user nor a quorum has
    /// accepted that.
    pub fn command(
        &self,
        session: &Session,
        proposal: EntryId,
        purpose: Purpose<'_>,
    ) -> Result<CheckCommand> {
        let repo = &session.repo;
        let tally = &session.loaded.tally;
        let words = words_of(session, proposal, purpose)?;
        let protection = self.protector.protection(repo)?;
        let is_approved = is_approved(tally, proposal);
        if let Protection::Unavailable(why) = &protection
            && !(is_approved && has_approvals_of_quorum(tally, proposal))
        {
            let message =
                format!("The change could read your keys, because {why}. Nothing was run.");
            let hint = format!("read the change and add --unconfined, or {USE_RUNNER}");
            return Err(Error::new(Code::NotConfirmed, message).hint(hint));
        }
        let commit = proposed_commit(session, proposal)?;
        let Some(change) = tally.ref_change(proposal) else {
            return Err(Error::internal("A proposal with a commit has no ref."));
        };
        let launch = Launch {
            purpose,
            words,
            checkout: Checkout::new(repo, change.name.as_str(), (change.from, commit)),
            landed: landed_value(session, change.name.as_str())?,
            is_approved,
        };
        self.protected(launch, protection)
    }

    /// Returns the command that runs the line of a check on a commit that has landed, in the same way.
    pub(crate) fn on_landed(
        &self,
        checkout: Checkout,
        check: &MemberName,
        line: &str,
    ) -> Result<CheckCommand> {
        let protection = self.protector.protection(&checkout.repo)?;
        let launch = Launch {
            purpose: Purpose::Charter(check),
            words: shell_command(line),
            landed: Some(checkout.commit),
            checkout,
            is_approved: true,
        };
        self.protected(launch, protection)
    }

    fn protected(&self, launch: Launch<'_>, protection: Protection) -> Result<CheckCommand> {
        let is_of_charter = matches!(launch.purpose, Purpose::Charter(_));
        let mut words = launch.words.clone();
        // A container has its own home and toolchains.
        if is_of_charter && !matches!(protection, Protection::Runner(_)) {
            words.splice(..0, self.environment.prefix(&self.options.environment));
        }
        if let Protection::Confined(confinement) = &protection {
            return self.confined(launch, confinement, words);
        }
        let repo = &launch.checkout.repo;
        let mut command = if is_of_charter {
            self.options
                .command_with_cache(repo, &words, launch.is_approved)?
        } else {
            CheckCommand::new(self.options.request(repo, &words)?)
        };
        if let Protection::Runner(line) = &protection {
            command
                .evidence
                .push(EvidenceLine::Runner(&name_of_runner(line)).text());
        }
        Ok(command)
    }

    /// Returns what a clone remembers of a watcher that tests in this way. `given` are the arguments
    /// of its `--env`.
    pub fn as_recorded(&self, repo: &Repo, given: &[OsString]) -> Result<WatcherTests> {
        let protection = self.protector.protection(repo)?;
        Ok(WatcherTests {
            environment: Vec::from_iter(given.iter().map(|it| it.to_string_lossy().into_owned())),
            timeout: self.options.time_limit.as_secs(),
            blocks_sockets: matches!(protection, Protection::Confined(_))
                && self.runs_unapproved(&protection),
            is_unprotected: matches!(protection, Protection::Unavailable(_)),
            is_warm: self.keeping == Keeping::Everything,
        })
    }

    /// Lets the confined commands of a clone read these absolute paths from now on.
    ///
    /// # Errors
    /// If a path is or contains a key or the clone.
    pub fn allow_reading(&self, repo: &Repo, paths: &[PathBuf]) -> Result<()> {
        for path in paths {
            fs::metadata(path).map_err(|error| Error::file(path, error))?;
            if let Protection::Confined(confinement) = self.protector.protection(repo)? {
                confinement
                    .prefix(slice::from_ref(path), &[])
                    .map_err(|error| {
                        let hint = "give --read a path that has neither a key nor this clone";
                        Error::new(Code::BadInput, error.to_string()).hint(hint)
                    })?;
            }
            let text = path.to_string_lossy().into_owned();
            if !repo.config_all(READ_KEY)?.contains(&text) {
                repo.add_config(READ_KEY, &text)?;
            }
        }
        Ok(())
    }

    /// Returns whether a watcher may test code that lacks approvals.
    pub(crate) fn runs_unapproved(&self, protection: &Protection) -> bool {
        match protection {
            _ if self.has_secrets => false,
            Protection::Runner(_) => true,
            // Through the socket of systemd or Docker, code could start outside of the confinement.
            Protection::Confined(confinement) if confinement.holds().sockets => {
                ports_of_early_test(&self.options.environment).is_ok()
            }
            _ => false,
        }
    }

    fn confined(
        &self,
        launch: Launch<'_>,
        confinement: &Confinement,
        words: Vec<OsString>,
    ) -> Result<CheckCommand> {
        let repo = &launch.checkout.repo;
        let readable = TestSettings::of(repo)?.readable();
        let mut access = Access::Full;
        let mut note_on_reuse = "";
        let mut services = None;
        if let Purpose::Charter(check) = launch.purpose {
            if !launch.is_approved {
                access = Access::Early(ports_to_close(&self.options.environment)?);
            }
            if self.keeping == Keeping::Everything {
                note_on_reuse = WARM_NOTE;
            }
            let file = Services::file_of(repo, check)?;
            services = Some(Services::open(repo, file, &format!("{:?}", launch.words))?);
        }
        let mut request = self.options.direct_request(repo, words)?;
        let directory = self.take_directory(launch)?;
        let cache = ("XDG_CACHE_HOME".into(), directory.files.cache().into());
        request.environment.insert(0, cache);
        let mut command = CheckCommand::new(request);
        command.directory = Some(directory);
        command.limitation = Some(FailedInConfinement::HiddenFiles);
        command.services = services;
        command.note_on_reuse = note_on_reuse;
        command
            .confine(confinement, &readable, access)
            .map_err(|error| Error::new(Code::NoCommand, error.to_string()))?;
        Ok(command)
    }

    fn take_directory(&self, launch: Launch<'_>) -> Result<FixedDirectory> {
        let (mut name, reuse) = match launch.purpose {
            Purpose::Charter(check) => (
                format!("{check}.charter"),
                Reuse::OfLanded(launch.landed, self.keeping),
            ),
            Purpose::Own(check, _) => (
                format!("{check}.own"),
                Reuse::OfLanded(launch.landed, Keeping::Dependencies),
            ),
            Purpose::Trial(_) => ("try".to_owned(), Reuse::OfLastRun),
        };
        // A secret may be in the cache, where unapproved code must not find it.
        if self.has_secrets {
            name += ".env";
        }
        let repo = &launch.checkout.repo;
        // So the members of one clone download a dependency only once, in the trial of the set-up.
        let (owner, cache) = match reuse {
            Reuse::OfLanded(..) => (repo.git_dir(), repo.common_cache()?),
            Reuse::OfLastRun => (repo.worktree_git_dir(), repo.cache_folder()?),
        };
        let stores = cache.join(STORES);
        let location = Location {
            places: places(owner, &stores, &self.options.scratch)?,
            stores,
            name,
        };
        let mut directory = FixedDirectory::take(&location, launch.checkout, reuse)?;
        if matches!(reuse, Reuse::OfLanded(..)) {
            let command = Digest::of(format!("{:?}", launch.words).as_bytes());
            directory.adopt(command, self.has_secrets)?;
        }
        // A team has no daily run on its branch, so its changes run cold until such a run has landed.
        if directory.files.keeping() == Keeping::Everything && directory.is_cold_run_due() {
            directory.files.limit_size()?;
            directory.may_be_warm = false;
        }
        Ok(directory)
    }
}

/// Returns the parent of the directories that belong to a git directory.
fn places(owner: &Path, stores: &Path, scratch: &Path) -> Result<PathBuf> {
    // Without the record, a new directory does as well.
    let recorded = recorded_place(stores);
    let path = checks_directory::ensure(owner, recorded.clone(), Some(scratch))?;
    if recorded.as_ref() != Some(&path) {
        create_private_directory(stores)?;
        replace(&stores.join(PLACE), path.as_os_str().as_encoded_bytes())?;
    }
    Ok(path)
}

fn recorded_place(stores: &Path) -> Option<PathBuf> {
    fs::read_to_string(stores.join(PLACE))
        .ok()
        .map(PathBuf::from)
}

/// Returns the directories outside of a clone's caches in which its confined checks have run.
pub fn places_of_checks(repo: &Repo) -> Result<Vec<PathBuf>> {
    let stores = [repo.cache_folder()?, repo.common_cache()?].map(|it| it.join(STORES));
    Ok(Vec::from_iter(
        stores.iter().filter_map(|it| recorded_place(it)),
    ))
}

fn words_of(session: &Session, proposal: EntryId, purpose: Purpose<'_>) -> Result<Vec<OsString>> {
    let name = match purpose {
        Purpose::Charter(name) => name,
        Purpose::Own(_, words) | Purpose::Trial(words) => return Ok(words.to_vec()),
    };
    let Some(line) = session.charter()?.1.command_of(name) else {
        let message =
            format!("The charter names no command for {name}. Give a command, --pass or --fail.");
        return Err(
            Error::new(Code::Usage, message).with_step(ChangeStep::Check {
                proposal,
                name: name.clone(),
                has_command: false,
            }),
        );
    };
    Ok(shell_command(line))
}

/// Names a runner for the ledger, by its program and the start of its digest. The whole line can have
/// secrets and paths of this machine.
fn name_of_runner(line: &str) -> String {
    let words = shlex::split(line).unwrap_or_default();
    let path = words.iter().find(|word| !word.contains('='));
    let program = path
        .and_then(|it| it.rsplit('/').next())
        .unwrap_or_default();
    let plain = program.chars().filter(char::is_ascii_graphic).take(40);
    let digest = Digest::of(line.as_bytes()).short();
    format!("{} ({digest})", String::from_iter(plain))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_runner_has_neither_its_secrets_nor_its_paths() {
        let name = name_of_runner("TOKEN='a secret' /home/ann/bin/docker run -e KEY=sesame");
        assert!(name.starts_with("docker (") && name.len() == 21, "{name}");
        assert_ne!(name, name_of_runner("docker run"));
    }
}
