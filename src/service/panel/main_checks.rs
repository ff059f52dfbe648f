//! The checks on the main branch. They show whether it is red, and they fill the lasting caches.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use super::round::{PanelJob, Round};
use super::slots::Priority;
use super::testers::Testers;
use crate::charter::{MemberName, RefName};
use crate::client::Result;
use crate::client::changes::check::CheckOutcome;
use crate::client::runtime::events::{Event, EventKind};
use crate::client::runtime::jobs::Logs;
use crate::client::session::Session;
use crate::consensus::Subject;
use crate::id::Oid;
use crate::service::state::health::{MainCheck, RunningJob};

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
    running: Option<PanelJob<MainCheck>>,
    /// The commit and the start of the last run.
    last_run: Option<(Oid, Instant)>,
}

/// `main` or `master`, or else the first protected branch.
#[derive(Clone)]
struct MainBranch {
    name: RefName,
    commit: Oid,
}

/// Runs each check once on the main branch, as the panel would, and waits for the results.
///
/// # Errors
/// If a command cannot be run at all. A failure is a result.
pub(super) fn check_main(
    testers: &Testers,
    session: &Session,
    stop: &AtomicBool,
) -> Result<Vec<MainCheck>> {
    let (Some(tester), Some(main)) = (testers.for_main(), MainBranch::of(session)?) else {
        return Ok(Vec::new());
    };
    let mut results = Vec::new();
    for check in checks_with_commands(session)? {
        let run = testers.on_main(session, (tester, check), main.commit)?;
        results.push(main.result(check, run.run(stop)?, &testers.logs));
    }
    Ok(results)
}

impl MainChecks {
    pub fn results(&self) -> impl Iterator<Item = &MainCheck> {
        self.0.values().filter_map(|it| it.result.as_ref())
    }

    pub fn jobs(&self) -> impl Iterator<Item = &RunningJob> {
        self.0
            .values()
            .filter_map(|it| Some(&it.running.as_ref()?.description))
    }

    /// Takes note of how a check ended on the base of a proposal. If that contradicts the result on
    /// the main branch, the check runs there again.
    pub fn observe(&mut self, check: &MemberName, base: Oid, passed: bool) {
        if let Some(tracked) = self.0.get_mut(check)
            && let Some(result) = &tracked.result
        {
            tracked.is_in_doubt |= result.commit == base && result.passed != passed;
        }
    }

    /// Collects the runs that have ended, and starts those that are due.
    pub fn advance(&mut self, round: &mut Round<'_>, testers: &Testers) -> Result<()> {
        let session = round.session;
        let checks = checks_with_commands(session)?;
        self.0.retain(|check, _| checks.contains(&check));
        let (Some(tester), Some(main)) = (testers.for_main(), MainBranch::of(session)?) else {
            return Ok(());
        };
        for check in checks {
            let tracked = self.0.entry(check.clone()).or_default();
            if let Some(result) = tracked.running.as_mut().and_then(PanelJob::take) {
                tracked.running = None;
                tracked.set(round, result?);
            }
            if tracked.running.is_some() {
                continue;
            }
            if !tracked.knows(main.commit) && main.was_tested(session, check, testers) {
                tracked.set(round, main.passed_before_landing(check));
            }
            if !tracked.is_due(main.commit, testers.is_confined(tester)) {
                continue;
            }
            let Some(slot) = round.slot(Priority::Early) else {
                continue;
            };
            (tracked.last_run, tracked.is_in_doubt) = (Some((main.commit, Instant::now())), false);
            let run = testers.on_main(session, (tester, check), main.commit)?;
            let job = round.describe(tester, None, Some(&run.check));
            let (main, check, logs) = (main.clone(), check.clone(), testers.logs.clone());
            let work = move |stop: &_| Ok(main.result(&check, run.run(stop)?, &logs));
            tracked.running = Some(round.start(slot, job, work));
        }
        Ok(())
    }
}

impl Tracked {
    fn knows(&self, commit: Oid) -> bool {
        self.result.as_ref().is_some_and(|it| it.commit == commit)
    }

    fn is_due(&self, commit: Oid, fills_cache: bool) -> bool {
        match self.last_run {
            _ if self.is_in_doubt => true,
            Some((tested, _)) if tested == commit => false,
            _ if !self.knows(commit) => true,
            Some((_, started)) => fills_cache && started.elapsed() >= CACHE_INTERVAL,
            None => fills_cache,
        }
    }

    /// Keeps a result, and reports it if it is a failure or ends one.
    fn set(&mut self, round: &mut Round<'_>, result: MainCheck) {
        let was_red = self.result.as_ref().is_some_and(|old| !old.passed);
        let kind = if result.passed {
            EventKind::Green
        } else {
            EventKind::Red
        };
        if was_red || !result.passed {
            round
                .events
                .push(Event::of_remote(kind, result.to_string()));
        }
        self.result = Some(result);
    }
}

impl MainBranch {
    fn of(session: &Session) -> Result<Option<Self>> {
        let values = session.protected_values()?.into_iter();
        let branches = values.map(|(name, commit)| Self { name, commit });
        Ok(branches
            .filter(|it| it.name.as_str().starts_with("refs/heads/"))
            .min_by_key(|it| !["main", "master"].contains(&it.short_name())))
    }

    fn short_name(&self) -> &str {
        self.name.as_str().trim_start_matches("refs/heads/")
    }

    /// Returns whether a tester of the panel passed this very commit before it landed. After a
    /// waiver none did.
    fn was_tested(&self, session: &Session, check: &MemberName, testers: &Testers) -> bool {
        let tally = &session.loaded.tally;
        let Some(slot) = tally.next_slot(&Subject::Ref(self.name.clone())) else {
            return false;
        };
        let mut reports = tally.check_results(slot.base).into_iter();
        tally.ref_change(slot.base).and_then(|it| it.to) == Some(self.commit)
            && reports.any(|it| it.passed && it.check == *check && testers.can_run(&it.member))
    }

    fn passed_before_landing(&self, check: &MemberName) -> MainCheck {
        MainCheck {
            check: check.clone(),
            branch: self.short_name().to_owned(),
            commit: self.commit,
            passed: true,
            text: "The command succeeded before the commit landed.".to_owned(),
            log: None,
        }
    }

    fn result(&self, check: &MemberName, outcome: CheckOutcome, logs: &Logs) -> MainCheck {
        MainCheck {
            passed: outcome.passed,
            log: if outcome.passed {
                None
            } else {
                logs.failure(outcome.log)
            },
            text: outcome.text,
            ..self.passed_before_landing(check)
        }
    }
}

fn checks_with_commands(session: &Session) -> Result<Vec<&MemberName>> {
    let steps = session.charter()?.1.workflow().steps.iter();
    let with_commands = steps.filter(|step| step.run.is_some());
    Ok(with_commands.map(|step| &step.name).collect())
}
