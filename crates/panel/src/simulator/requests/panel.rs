//! One panel in pull-request mode: a machine, and a process with its driver.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::EntryId;
use serde_json::json;

use crate::service::forge::driver::DriverSettings;
use crate::service::forge::requests::LiveProposal;
use crate::service::panel::planner::Roster;
use crate::simulator::forge::clone::Files;
use crate::simulator::forge::git::Git;
use crate::simulator::forge::site::{WORKFLOW, account};
use crate::simulator::forge::tasks::{Tasks, mirror_settings};
use crate::simulator::panel::{Ledger, Machine, Process, Quality, name};

/// The text of a line that reviewers reject.
pub(crate) const BUG: &str = "bug";

/// The text of a line that fails the local tests.
pub(crate) const BROKEN: &str = "broken";

/// How many jobs run at once.
const JOBS: usize = 200;

pub(crate) struct Panel {
    /// A change of these two takes effect at the next restart.
    pub settings: DriverSettings,
    pub roster: Roster,
    pub machine: Machine,
    pub files: Files,
    /// `None` while the panel is off.
    pub running: Option<Running>,
}

pub(crate) struct Running {
    pub process: Process,
    pub tasks: Tasks,
}

impl Panel {
    /// Starts a panel that has the keys of a proposer and of the members in its roster.
    pub(crate) fn new(proposer: &str, roster: Roster, ledger: Ledger) -> Self {
        let table = json!({
            "forge": {"kind": "github", "api": "", "owner": "team", "repository": "app"},
            "token_file": "",
            "expect": [WORKFLOW],
            "auto_merge": ["bot/*"],
            "mention": "@agent",
        });
        let mut members = BTreeSet::from([name(proposer)]);
        members.extend(
            roster
                .reviewers
                .iter()
                .chain(roster.testers.keys())
                .cloned(),
        );
        let mut panel = Self {
            settings: DriverSettings {
                mirror: mirror_settings(proposer),
                requests: Some(serde_json::from_value(table).unwrap()),
                members: Vec::from_iter(members),
            },
            roster,
            machine: Machine::new(ledger, 0),
            files: Files::default(),
            running: None,
        };
        panel.machine.programs.remark = " It crashes, says @somebody.";
        panel.restart();
        panel
    }

    pub(crate) fn stop(&mut self) {
        if let Some(running) = self.running.take() {
            running.process.kill(&mut self.machine);
        }
    }

    /// Starts a process that knows nothing of the last one.
    pub(crate) fn restart(&mut self) {
        self.stop();
        self.machine.power.fail_after(None);
        let process = Process::new(self.roster.clone(), JOBS, self.machine.now);
        self.running = Some(Running {
            process: process.with_keys(&self.settings.members),
            tasks: Tasks::new(self.settings.clone()),
        });
    }

    pub(crate) fn set_maintainers(&mut self, logins: &[&str]) {
        self.settings.requests.as_mut().unwrap().maintainers =
            logins.iter().copied().map(account).collect();
        self.restart();
    }

    pub(crate) fn tasks(&self) -> &Tasks {
        &self.running.as_ref().unwrap().tasks
    }

    pub(crate) fn next_wake(&self) -> Option<i64> {
        let Running { process, tasks } = self.running.as_ref()?;
        process
            .next_wake()
            .into_iter()
            .chain(tasks.next_wake(self.machine.now))
            .min()
    }

    /// Tells the simulated programs what they will find in these proposals.
    pub(crate) fn brief_programs(&mut self, git: &Git, live: &BTreeMap<EntryId, LiveProposal>) {
        let programs = &mut self.machine.programs;
        for (id, proposal) in live {
            let change = self.machine.disk.ledger.tally.ref_change(*id).unwrap();
            if git.adds((change.from.unwrap(), change.to.unwrap()), BUG) {
                programs.qualities.insert(change.change, Quality::Buggy);
                self.machine.disk.with_bug.insert(*id);
            }
            let head = proposal.checked.head;
            if git.files(head).values().any(|it| it == BROKEN) {
                programs.broken_heads.insert(head);
            }
        }
    }
}
