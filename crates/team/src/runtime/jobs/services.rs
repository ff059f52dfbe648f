//! What a tester knows about whether the tests of a check use a service of its machine
//! (`ledger-spec/steps.md`, "Early successes").
//!
//! It learns that from a *pair*: two runs on the same files, one with the ports open, and one with
//! them closed.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use git_quorum_core::charter::CheckName;
use git_quorum_core::id::{Digest, Oid};
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::with_or;
use serde::{Deserialize, Serialize};

use super::summary::Shown;
use crate::changes::checks::no_result::FailedInConfinement;
use crate::file::{create_private_directory, directory_of, json_line, replace};
use crate::session::settings_record::TestSettings;
use crate::{Code, Error, Result};

/// How many runs are remembered for a later pair.
const SAMPLES_KEPT: usize = 32;

/// Keeps the jobs of this process from undoing each other's edits of a record.
static EDITING: Mutex<()> = Mutex::new(());

/// The knowledge about one check.
pub struct Services {
    file: PathBuf,
    /// The digest of the check's command.
    command: Digest,
    /// What the user has said, which overrules the pairs. `None` if she has not.
    setting: Option<bool>,
}

/// A run that has succeeded.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Sample {
    pub tree: Oid,
    /// Empty if it could connect to every port.
    pub closed_ports: BTreeSet<u16>,
    pub shown: Shown,
}

#[derive(Default, Serialize, Deserialize)]
struct Record {
    need: Need,
    /// The digest of the command that made the samples.
    command: Option<Digest>,
    /// The latest first.
    samples: Vec<Sample>,
}

/// What the pairs have shown.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Need {
    #[default]
    Unknown,
    /// Closing these ports made no difference, and both runs skipped so many tests.
    Nothing { ports: BTreeSet<u16>, skipped: u64 },
    /// The tests use a service on one of these ports.
    Service {
        ports: BTreeSet<u16>,
        /// How many tests they skip without it. `None` if its absence shows in another way.
        skipped: Option<u64>,
    },
}

impl Need {
    /// Judges a pair. `closed` is `None` if that run has failed.
    pub(super) fn of_pair(open: &Shown, closed: Option<&Shown>, ports: BTreeSet<u16>) -> Self {
        match closed {
            Some(closed) if !closed.differs_from(open) => Self::Nothing {
                ports,
                skipped: closed.skipped(),
            },
            _ => Self::Service {
                ports,
                skipped: closed
                    .map(Shown::skipped)
                    .filter(|count| *count > open.skipped()),
            },
        }
    }

    /// Returns whether an early run may have lacked a service.
    fn may_have_lacked(&self, run: &Sample) -> bool {
        match self {
            Self::Service { .. } => true,
            _ if run.closed_ports.is_empty() => false,
            _ if run.shown.hides_skips => true,
            // The change may bring the first tests of a database, or the database may have started
            // after the pair.
            Self::Nothing { ports, skipped } if run.closed_ports.is_subset(ports) => {
                run.shown.skipped() > *skipped
            }
            Self::Nothing { .. } | Self::Unknown => run.shown.skipped() > 0,
        }
    }
}

impl Record {
    /// Without a record the need is unknown, so an early run that skips tests is no pass.
    fn read(file: &Path) -> Self {
        let bytes = fs::read(file).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    fn add(&mut self, sample: Sample) {
        let is_open = sample.closed_ports.is_empty();
        let partner = self
            .samples
            .iter()
            .find(|other| other.tree == sample.tree && other.closed_ports.is_empty() != is_open);
        // Two equal runs do not disprove a need, because the service may have been down.
        if let Some(partner) = partner
            && !matches!(self.need, Need::Service { .. })
        {
            let [open, closed] = if is_open {
                [&sample, partner]
            } else {
                [partner, &sample]
            };
            self.need = Need::of_pair(
                &open.shown,
                Some(&closed.shown),
                closed.closed_ports.clone(),
            );
        }
        self.samples.insert(0, sample);
        self.samples.truncate(SAMPLES_KEPT);
    }

    /// Returns the ports of which one probably belongs to a service that a run with open ports has
    /// missed. Empty if it has missed none.
    fn stopped_ports(&mut self, run: &Shown, listening: &BTreeSet<u16>) -> BTreeSet<u16> {
        let Need::Service {
            ports,
            skipped: Some(without_service),
        } = &mut self.need
        else {
            return BTreeSet::new();
        };
        if run.skipped() >= *without_service {
            return &*ports - listening;
        }
        // The run has had its service, so a port that is gone belonged to something else.
        ports.retain(|port| listening.contains(port));
        BTreeSet::new()
    }
}

impl Services {
    /// Returns the file in which a clone keeps its record of a check.
    pub(super) fn file_of(repo: &Repo, check: &CheckName) -> Result<PathBuf> {
        Ok(repo.common_cache()?.join(format!("{check}.services.json")))
    }

    /// Returns whether the user or a pair has said that the tests of a check need a service.
    pub(super) fn are_needed(repo: &Repo, check: &CheckName) -> Result<bool> {
        let record = Record::read(&Self::file_of(repo, check)?);
        let setting = TestSettings::of(repo)?.need_service();
        Ok(setting.unwrap_or(matches!(record.need, Need::Service { .. })))
    }

    /// `file` holds the record, and `line` is the command of the check.
    pub fn open(repo: &Repo, file: PathBuf, line: &str) -> Result<Self> {
        Ok(Self {
            file,
            command: Digest::of(line.as_bytes()),
            setting: TestSettings::of(repo)?.need_service(),
        })
    }

    /// Returns whether the user has said whether the tests need a service.
    pub(super) fn is_settled(&self) -> bool {
        self.setting.is_some()
    }

    /// Replaces what is known with the result of a trial.
    pub(super) fn start_over(&self, need: Need) {
        self.edit(|record| {
            // Both runs of the trial skip the tests of a service that is down.
            if let Need::Service {
                skipped: Some(without_service),
                ..
            } = record.need
                && matches!(need, Need::Nothing { skipped, .. } if skipped >= without_service)
            {
                return;
            }
            record.need = need;
            record.samples.clear();
        });
    }

    /// Takes note of a run before the approvals. Returns whether it may have lacked a service.
    pub(super) fn add_early_run(&self, run: Sample) -> bool {
        let may_have_lacked = self.edit(|record| {
            record.add(run.clone());
            record.need.may_have_lacked(&run)
        });
        self.setting.unwrap_or(may_have_lacked)
    }

    /// Takes note of a run on approved or landed files.
    pub(super) fn add_open_run(&self, run: Sample) {
        self.edit(|record| record.add(run));
    }

    /// Fails if a run with open ports has skipped the tests of a service that no longer listens.
    pub(super) fn check_none_has_stopped(
        &self,
        run: &Shown,
        listening: &BTreeSet<u16>,
    ) -> Result<()> {
        let stopped = self.edit(|record| record.stopped_ports(run, listening));
        if stopped.is_empty() || self.setting == Some(false) {
            return Ok(());
        }
        let message = format!(
            "The command succeeded, but skipped as many tests as without the services of this machine, \
             and nothing listens on port {} any longer. No result was signed.",
            with_or(stopped)
        );
        Err(FailedInConfinement::ServiceStopped.explain(Error::new(Code::NoCommand, message)))
    }

    fn edit<T>(&self, edit: impl FnOnce(&mut Record) -> T) -> T {
        let _guard = EDITING.lock().unwrap_or_else(PoisonError::into_inner);
        let mut record = Record::read(&self.file);
        if record.command.replace(self.command) != Some(self.command) {
            record.samples.clear();
        }
        let result = edit(&mut record);
        // A full disk must not cost a result.
        if let Err(error) = self.save(&record) {
            tracing::warn!(%error, "what a run has shown about services was not kept");
        }
        result
    }

    fn save(&self, record: &Record) -> Result<()> {
        create_private_directory(directory_of(&self.file))?;
        replace(&self.file, json_line(record)?.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DATABASE: u16 = 5432;
    const OTHER: u16 = 3000;

    /// Returns a run of ten tests.
    fn run(tree: u8, closed_ports: &[u16], skipped: u64) -> Sample {
        let output = format!("Ran 10 tests in 1s\nOK (skipped={skipped})");
        Sample {
            tree: Oid::read_bytes(&[tree; 20]).unwrap(),
            closed_ports: closed_ports.iter().copied().collect(),
            shown: Shown::read(&output).unwrap(),
        }
    }

    fn record_of(runs: impl IntoIterator<Item = Sample>) -> Record {
        let mut record = Record::default();
        runs.into_iter().for_each(|run| record.add(run));
        record
    }

    #[test]
    fn skips_are_harmless_only_as_far_as_a_pair_has_shown() {
        let unknown = record_of([run(1, &[OTHER], 2), run(2, &[], 2)]).need;
        assert!(!unknown.may_have_lacked(&run(3, &[OTHER], 0)));
        assert!(!unknown.may_have_lacked(&run(3, &[], 2)));
        assert!(unknown.may_have_lacked(&run(3, &[OTHER], 2)));

        let harmless = record_of([run(1, &[OTHER], 2), run(1, &[], 2)]).need;
        assert!(!harmless.may_have_lacked(&run(3, &[OTHER], 2)));
        assert!(harmless.may_have_lacked(&run(3, &[OTHER], 3)));
        assert!(harmless.may_have_lacked(&run(3, &[OTHER, DATABASE], 2)));
    }

    #[test]
    fn a_later_pair_that_differs_shows_a_need_which_no_equal_pair_ends() {
        let pairs = [(1, 0), (2, 4), (3, 0)]
            .map(|(tree, skipped)| [run(tree, &[DATABASE], skipped), run(tree, &[], 0)]);
        let need = record_of(pairs.concat()).need;
        assert!(need.may_have_lacked(&run(4, &[DATABASE], 0)));
    }

    #[test]
    fn a_service_has_stopped_only_if_its_tests_skip_and_a_port_that_can_be_its_own_is_gone() {
        let mut record = record_of([run(1, &[], 0), run(1, &[OTHER, DATABASE], 4)]);
        let mut stopped = |skipped, listening: &[u16]| {
            let listening = listening.iter().copied().collect();
            Vec::from_iter(record.stopped_ports(&run(2, &[], skipped).shown, &listening))
        };
        assert_eq!(stopped(4, &[OTHER]), [DATABASE]);
        assert!(stopped(1, &[DATABASE]).is_empty());
        assert!(stopped(4, &[DATABASE]).is_empty());
        assert_eq!(stopped(4, &[]), [DATABASE]);
    }
}
