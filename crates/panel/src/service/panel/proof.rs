//! Tries a panel's tests, reviewers and mirror once, in the process that will run them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Environment;
use git_quorum_team::host::Host;
use git_quorum_team::session::Session;
use git_quorum_team::{Context, Result};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::main_branch::check_main;
use super::opening::{open_clone, open_programs};
use super::settings::Settings;
use super::testers::Testers;
use crate::reviewer::isolation::Isolation;
use crate::reviewer::no_result::{Lack, Reaction};
use crate::reviewer::patch_only::PatchOnly;
use crate::reviewer::program::Program;
use crate::reviewer::prompt::Assignment;
use crate::service::forge::{DryPush, dry_push};
use crate::service::state::directory::new_scratch;

/// What was tried, and how it ended.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct Proof {
    /// Each check, run on the protected branch.
    pub checks: BTreeMap<MemberName, Trial>,
    /// The file with the whole output of each check.
    #[serde(default)]
    pub logs: BTreeMap<MemberName, PathBuf>,
    /// What each passed check has counted, and whether it needs a service, in sentences. Absent if there
    /// is nothing to say.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub findings: BTreeMap<MemberName, String>,
    /// Each reviewer, given a small change.
    pub reviewers: BTreeMap<MemberName, Trial>,
    /// Whether a command could read a key with the rights of a reviewer.
    pub reads_keys: bool,
    /// What a confined job can still reach on this kernel, in sentences. Absent if the confinement
    /// has stopped every attempt, and without confinement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub still_reachable: Option<String>,
    /// The reviewers that read only the patch, each with the reason. Absent if there are none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub patch_only: BTreeMap<MemberName, PatchOnly>,
    /// The login to the forge. `None` without a mirror.
    pub mirror: Option<DryPush>,
}

/// How one run ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "result", rename_all = "kebab-case")]
pub enum Trial {
    /// The check passed, or the reviewer gave a verdict.
    Passed,
    /// The reviewer is not logged in. `words` are untrusted text.
    NeedsLogin { words: String },
    /// `words` are untrusted text.
    Failed { words: String },
}

/// What a proof runs on.
pub(crate) struct Bench<'a> {
    pub settings: &'a Settings,
    pub session: &'a Session,
    pub host: &'a Host,
    pub isolation: &'a Isolation,
    pub stop: &'a AtomicBool,
}

impl Proof {
    /// Returns whether changes can land. They also land while the mirror fails.
    pub fn holds(&self) -> bool {
        let mut trials = self.checks.values().chain(self.reviewers.values());
        trials.all(|trial| *trial == Trial::Passed)
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.holds() && matches!(self.mirror, None | Some(DryPush::Possible { .. }))
    }

    /// Records what jobs can reach on this kernel, and what reviewers cannot read. Runs no job.
    pub(crate) fn record_limits(&mut self, settings: &Settings, isolation: &Isolation) {
        self.still_reachable = isolation.gaps();
        self.patch_only.clear();
        for (name, reviewer) in &settings.reviewers {
            if let Some(reason) = PatchOnly::of(reviewer, isolation.allows_shell()) {
                self.patch_only.insert(name.clone(), reason);
            }
        }
    }

    /// Tries what has not passed yet. Reviews cost money, so a pass is never repeated.
    pub(crate) fn complete(&mut self, bench: &Bench<'_>) -> Result<()> {
        let Bench {
            settings, session, ..
        } = bench;
        self.record_limits(settings, bench.isolation);
        let assignment = Assignment::trial(&session.repo)?;
        let (programs, stand_ins) = open_programs(settings, bench.host, bench.isolation)?;
        std::thread::scope(|scope| {
            let (mut reviews, assignment, stop) = (Vec::new(), &assignment, bench.stop);
            for (name, program) in &programs {
                self.reads_keys |= settings.keys.values().any(|key| program.can_read(key));
                if self.reviewers.get(name) != Some(&Trial::Passed) {
                    let kept = trial_directory(settings, name);
                    let stand_in = stand_ins.get(name).map(AsRef::as_ref);
                    let trial = move || review(name, (program, stand_in), assignment, &kept, stop);
                    reviews.push((name, scope.spawn(trial)));
                }
            }
            if self.checks.is_empty() || self.checks.values().any(|it| *it != Trial::Passed) {
                self.run_checks(bench)?;
            }
            if let Some(mirror) = &settings.mirror {
                self.mirror = Some(dry_push(session, mirror)?);
            }
            for (name, thread) in reviews {
                let words = "the review crashed".to_owned();
                let trial = thread.join().unwrap_or(Trial::Failed { words });
                self.reviewers.insert(name.clone(), trial);
            }
            Ok(())
        })
    }

    fn run_checks(&mut self, bench: &Bench<'_>) -> Result<()> {
        // The tests must meet paths of the same length as later.
        let scratch = new_scratch(&bench.host.options.scratch)?;
        let mut host = bench.host.clone();
        host.options.scratch = scratch.0.path().to_owned();
        let testers = Testers::new(bench.settings, &host, bench.isolation)?;
        for result in check_main(&testers, bench.session, bench.stop)? {
            let trial = if result.passed {
                Trial::Passed
            } else {
                Trial::Failed { words: result.text }
            };
            match result.log {
                Some(log) => self.logs.insert(result.check.clone(), log),
                None => self.logs.remove(&result.check),
            };
            if result.findings.is_empty() {
                self.findings.remove(&result.check);
            } else {
                self.findings
                    .insert(result.check.clone(), result.findings.join(" "));
            }
            self.checks.insert(result.check, trial);
        }
        Ok(())
    }
}

/// Gives each reviewer of some settings a small change. Needs no ledger.
pub(crate) fn try_reviewers(
    settings: &Settings,
    context: &Context,
    host: &Host,
) -> Result<BTreeMap<MemberName, Trial>> {
    let git = Environment::scrubbed(host.environment.clone());
    let of_jobs = settings.host(host);
    let (repo, isolation) = open_clone(settings, context, &of_jobs, &git)?;
    let assignment = Assignment::trial(&repo)?;
    let (programs, stand_ins) = open_programs(settings, &of_jobs, &isolation)?;
    let mut trials = BTreeMap::new();
    for (name, program) in &programs {
        let stand_in = stand_ins.get(name).map(AsRef::as_ref);
        let kept = trial_directory(settings, name);
        let stop = AtomicBool::new(false);
        let trial = review(name, (program, stand_in), &assignment, &kept, &stop);
        trials.insert(name.clone(), trial);
    }
    Ok(trials)
}

fn trial_directory(settings: &Settings, reviewer: &MemberName) -> PathBuf {
    settings.directory.join("trials").join(reviewer.as_str())
}

fn review(
    name: &MemberName,
    (program, stand_in): (&Program, Option<&Program>),
    assignment: &Assignment,
    kept: &Path,
    stop: &AtomicBool,
) -> Trial {
    if let Some(Err(failure)) = stand_in.map(|it| it.review(assignment, kept, stop)) {
        let words = format!("its stand-in: {failure}");
        return Trial::Failed { words };
    }
    let failure = match program.review(assignment, kept, stop) {
        Err(it) if stand_in.is_none() || it.reaction != Reaction::WaitForQuota => it,
        _ => return Trial::Passed,
    };
    let mut words = failure.to_string();
    if failure.lacks(Lack::Login) && program.has_login() {
        return Trial::NeedsLogin { words };
    }
    // Providers retire logins, each in words of its own.
    let keys = program.unused_keys();
    if failure.reaction == Reaction::RetrySoon && !keys.is_empty() {
        words += &format!(
            "\nIf its login is the cause, set {}, and run this on a terminal: \
             git quorum start --login {name}",
            keys.join(" or ")
        );
    }
    if kept.join("output").exists() {
        words += &format!("\nIts prompt and output are in {}", quote::path(kept));
    }
    Trial::Failed { words }
}
