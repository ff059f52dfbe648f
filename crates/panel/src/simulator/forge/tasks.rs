//! Runs the tasks of the real driver in virtual time, in place of threads.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_team::Error;
use serde_json::json;

use super::api::Api;
use super::clone::{Files, ModelClone};
use super::connection::ModelConnection;
use super::site::Site;
use crate::service::forge::MirrorSettings;
use crate::service::forge::driver::{Driver, DriverSettings, Step};
use crate::service::forge::requests::SigningPlan;
use crate::service::forge::task::{Report, Task};
use crate::simulator::panel::{Machine, millis};

/// After how many milliseconds a task makes all its calls. Its report arrives when their time and
/// its pauses have passed too.
const LATENCY: i64 = 1000;

/// Returns the default settings of a mirror that publishes the ledger.
pub(crate) fn mirror_settings(member: &str) -> MirrorSettings {
    let table = json!({"url": "forge", "member": member, "key": "", "publish_ledger": true});
    serde_json::from_value(table).unwrap()
}

/// A driver with its running tasks. A crash loses all of it.
pub(crate) struct Tasks {
    pub driver: Driver,
    panel: MemberName,
    /// Each with the time of its calls.
    started: Vec<(i64, Task)>,
    /// Each with the time at which it arrives.
    reports: Vec<(i64, Report)>,
    /// What failed in the last step.
    pub errors: Vec<Error>,
    /// Whether a call of the last visit in pull-request mode has failed.
    pub has_visit_failed: bool,
}

impl Tasks {
    pub(crate) fn new(settings: DriverSettings) -> Self {
        Self {
            panel: settings.mirror.member.clone(),
            driver: Driver::new(settings, true),
            started: Vec::new(),
            reports: Vec::new(),
            errors: Vec::new(),
            has_visit_failed: false,
        }
    }

    /// Returns when the next step is due without a new entry.
    pub(crate) fn next_wake(&self, now: i64) -> Option<i64> {
        let pauses = [self.driver.until_step(now), self.driver.until_relay(now)];
        let timers = pauses.into_iter().flatten().map(|it| now + millis(it));
        let calls = self.started.iter().map(|(time, _)| *time);
        timers
            .chain(calls)
            .chain(self.reports.iter().map(|(time, _)| *time))
            .min()
    }

    /// Lets the tasks go on, and the driver take a step. Returns what the members sign, and the task
    /// that the step has begun.
    pub(crate) fn step(
        &mut self,
        machine: &mut Machine,
        files: &mut Files,
        site: &mut Site,
        reading: BTreeSet<EntryId>,
    ) -> (SigningPlan, Option<&Task>) {
        let now = machine.now;
        for (_, task) in self.started.extract_if(.., |(time, _)| *time <= now) {
            site.now = now;
            let report = task.run(&ModelConnection {
                api: Arc::new(Api::new(site, self.panel.as_str())),
                panel: self.panel.clone(),
                ledger: RefCell::new(&mut machine.disk.ledger),
                fetched: RefCell::new(&mut files.fetched),
            });
            self.reports.push((site.now, report));
        }
        for (_, report) in self.reports.extract_if(.., |(time, _)| *time <= now) {
            if let Report::Requests(visit) = &report {
                self.has_visit_failed = visit.contact.has_failed
                    || visit
                        .observed
                        .attempts
                        .iter()
                        .any(|(_, failure)| failure.is_some());
            }
            self.driver.finish(report, now);
        }
        if let Some(poll) = self.driver.begin_relay(now) {
            self.started.push((now + LATENCY, poll));
        }
        let tally = &machine.disk.ledger.tally;
        let mut clone = ModelClone {
            machine,
            files,
            site,
        };
        let effects = self.driver.step(
            &mut clone,
            Step {
                tally,
                reading,
                now,
            },
        );
        self.errors = effects.errors;
        let Some(task) = effects.task else {
            return (effects.signing, None);
        };
        self.started.push((now + LATENCY, task));
        (effects.signing, self.started.last().map(|(_, task)| task))
    }
}
