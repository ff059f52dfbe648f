//! The checks on the main branch. They show whether it is red, and they fill the lasting caches.

use std::collections::BTreeMap;
use std::time::Duration;

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::Oid;
use git_quorum_team::changes::reviewing::check::CheckOutcome;
use git_quorum_team::runtime::events::{Event, EventKind};
use git_quorum_team::runtime::jobs::{CheckId, waits_for_approvals};
use git_quorum_team::{Code, Result};

use super::load::Priority;
use super::plan::{JobId, Planning, Work};
use super::situation::MainBranch;
use crate::service::state::MainCheck;

/// The shortest time between two runs that only fill the cache of a check.
const CACHE_INTERVAL: Duration = Duration::from_secs(600);

/// The runs on the main branch, and their results, by check.
#[derive(Default)]
pub(super) struct MainChecks(BTreeMap<MemberName, Tracked>);

#[derive(Default)]
struct Tracked {
    result: Option<MainCheck>,
    /// Whether a run on a proposal has contradicted the result.
    is_in_doubt: bool,
    is_running: bool,
    /// The commit of the last run, and the uptime at its start.
    last_run: Option<(Oid, Duration)>,
}

impl MainChecks {
    pub(crate) fn results(&self) -> impl Iterator<Item = &MainCheck> {
        self.0.values().filter_map(|it| it.result.as_ref())
    }

    /// Returns the checks that run on the main branch now.
    pub(crate) fn running(&self) -> impl Iterator<Item = &MemberName> {
        let running = self.0.iter().filter(|(_, tracked)| tracked.is_running);
        running.map(|(check, _)| check)
    }

    /// Takes note of a run on a proposal. After a failure, the command ran on its base too. If that
    /// contradicts the result on the main branch, the check runs there again.
    pub(crate) fn observe(&mut self, tally: &Tally, run: &CheckId, result: &Result<CheckOutcome>) {
        let passed_on_base = match result {
            Ok(outcome) if !outcome.passed => true,
            Err(error) if waits_for_approvals(tally, run.proposal, error) => return,
            Err(error) if error.code == Code::CommandFailed => false,
            _ => return,
        };
        let base = tally.ref_change(run.proposal).and_then(|it| it.from);
        if let Some(tracked) = self.0.get_mut(&run.check)
            && let Some(known) = &tracked.result
        {
            tracked.is_in_doubt |= Some(known.commit) == base && known.passed != passed_on_base;
        }
    }

    pub(crate) fn finish(
        &mut self,
        planning: &mut Planning<'_>,
        check: &MemberName,
        result: Result<MainCheck>,
    ) {
        let Some(tracked) = self.0.get_mut(check) else {
            return;
        };
        tracked.is_running = false;
        match result {
            Ok(result) => tracked.set(planning, result),
            Err(error) => {
                let event = Event::of_remote(EventKind::Failed, error.to_string());
                planning.plan.events.push(event);
            }
        }
    }

    /// Starts the runs that are due.
    pub(crate) fn advance(&mut self, planning: &mut Planning<'_>) {
        let (situation, roster) = (planning.situation, planning.roster);
        let checks = checks_with_commands(situation.charter);
        self.0.retain(|check, tracked| {
            let is_wanted = checks.contains(&check);
            if !is_wanted && tracked.is_running {
                planning.plan.end.push(JobId::Main(check.clone()));
            }
            is_wanted
        });
        let (Some(tester), Some(main)) = (&roster.main_tester, &situation.main) else {
            return;
        };
        let fills_cache = roster.testers.get(tester).is_some_and(|it| it.fills_cache);
        for check in checks {
            let tracked = self.0.entry(check.clone()).or_default();
            if tracked.is_running {
                continue;
            }
            if !tracked.knows(main.commit) && was_tested(planning, main, check) {
                let text = "The command succeeded before the commit landed.";
                tracked.set(planning, main.result(check, true, text.to_owned()));
            }
            let work = Work::Main {
                check: check.clone(),
                tester: tester.clone(),
                branch: main.clone(),
                must_run: tracked.is_in_doubt,
            };
            if let Some(left) = tracked.until_run(main.commit, fills_cache, situation.uptime)
                && !planning.waits_for(left)
                && planning.start(work, Priority::Early)
            {
                tracked.last_run = Some((main.commit, situation.uptime));
                (tracked.is_running, tracked.is_in_doubt) = (true, false);
            }
        }
    }
}

impl Tracked {
    fn knows(&self, commit: Oid) -> bool {
        self.result.as_ref().is_some_and(|it| it.commit == commit)
    }

    /// Returns how long it takes until a run on a commit is due. `None` if none is needed.
    fn until_run(&self, commit: Oid, fills_cache: bool, uptime: Duration) -> Option<Duration> {
        match self.last_run {
            _ if self.is_in_doubt => Some(Duration::ZERO),
            Some((tested, _)) if tested == commit => None,
            _ if !self.knows(commit) => Some(Duration::ZERO),
            _ if !fills_cache => None,
            Some((_, started)) => Some((started + CACHE_INTERVAL).saturating_sub(uptime)),
            None => Some(Duration::ZERO),
        }
    }

    /// Keeps a result, and reports it if it is a failure or ends one.
    fn set(&mut self, planning: &mut Planning<'_>, result: MainCheck) {
        let was_red = self.result.as_ref().is_some_and(|old| !old.passed);
        let kind = if result.passed {
            EventKind::Green
        } else {
            EventKind::Red
        };
        if was_red || !result.passed {
            let event = Event::of_remote(kind, result.to_string());
            planning.plan.events.push(event);
        }
        self.result = Some(result);
    }
}

impl MainBranch {
    /// Returns a result of a check on this branch, without a log.
    pub(crate) fn result(&self, check: &MemberName, passed: bool, text: String) -> MainCheck {
        MainCheck {
            check: check.clone(),
            branch: self.name.short().to_owned(),
            commit: self.commit,
            passed,
            text,
            log: None,
            longest_run: None,
            findings: Vec::new(),
        }
    }
}

/// Returns whether a tester of the panel passed this very commit before it landed. After a waiver
/// none did.
fn was_tested(planning: &Planning<'_>, main: &MainBranch, check: &MemberName) -> bool {
    let (tally, testers) = (planning.tally, &planning.roster.testers);
    let Some(slot) = tally.next_slot(&Subject::Ref(main.name.clone())) else {
        return false;
    };
    let mut reports = tally.check_results(slot.base).into_iter();
    tally.ref_change(slot.base).and_then(|it| it.to) == Some(main.commit)
        && reports.any(|it| it.passed && it.check == *check && testers.contains_key(&it.member))
}

/// Returns the checks whose command the charter names.
pub(crate) fn checks_with_commands(charter: &Charter) -> Vec<&MemberName> {
    let steps = charter.workflow().steps.iter();
    let with_commands = steps.filter(|step| step.run.is_some());
    with_commands.map(|step| &step.name).collect()
}
