//! Random schedules: a troubled time, and then a calm one in which each change must come to rest.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use git_quorum_core::consensus::State;
use git_quorum_core::ledger::{Statement, Verdict, Withdraw};
use git_quorum_team::changes::checks::retry::due_retries;
use git_quorum_team::changes::messages::notice_format::Notice;

use super::edits::CONTESTED;
use super::process::Disk;
use super::programs::{Dice, Habit, Quality, Suite};
use super::promises::{check_repetitions, check_safety};
use super::world::{AUTHORS, Fate, OWNER, Setup, World, minutes, review};

const QUALITIES: [Quality; 12] = [
    Quality::Good,
    Quality::Good,
    Quality::Good,
    Quality::Good,
    Quality::Buggy,
    Quality::Buggy,
    Quality::FailsTests,
    Quality::Clashes,
    Quality::Clashes,
    Quality::ForOwner,
    Quality::Huge,
    Quality::SlowTests,
];

const HABITS: [Habit; 13] = [
    Habit::Honest,
    Habit::Slow,
    Habit::ApprovesAll,
    Habit::RejectsAll,
    Habit::Mistaken,
    Habit::Mistaken,
    Habit::GivesIn,
    Habit::Hangs,
    Habit::Crashes,
    Habit::Overloaded,
    Habit::NoQuota,
    Habit::NoLogin,
    Habit::SmallContext,
];

struct Schedule {
    dice: Dice,
    world: World,
    backup: Option<Disk>,
    /// What happened, for the report of a failure.
    story: Vec<String>,
}

impl Schedule {
    fn new(seed: u64) -> Self {
        let mut dice = Dice::new(seed);
        let setup = Setup {
            is_team: false,
            reviewers: dice.pick(&[1, 2, 3, 3, 4]),
            has_check: dice.chance(85),
            is_confined: dice.chance(70),
            has_secrets: dice.chance(10),
            reviewers_test: dice.chance(20),
            parallel: dice.pick(&[0, 1, 1, 2]),
            jobs: dice.pick(&[1, 2, 4, 8]),
            reviews_per_day: dice.pick(&[6, 300, 300, 300]),
            hears_disputes: dice.chance(80),
            has_stand_in: dice.chance(40),
            mirror: None,
        };
        Self {
            dice,
            world: World::new(setup, seed),
            backup: None,
            story: vec![format!("{setup:?}")],
        }
    }

    fn play(&mut self) {
        self.world.propose(AUTHORS[0], Quality::Good);
        for _ in 0..4 + self.dice.below(12) {
            let seconds = self.dice.pick(&[1, 15, 15, 40, 40, 200, 1200]);
            self.world
                .run_for(Duration::from_millis(self.dice.below(seconds * 1000)));
            let told = self.happen();
            self.story
                .push(format!("{} ms: {told}", self.world.elapsed()));
        }
        // Reviewers keep their habits in half of the schedules. Then the owner must be told.
        let world = &mut self.world;
        if self.dice.chance(50) {
            world.machine.programs.habits.clear();
        }
        world.machine.is_connected = true;
        world.machine.programs.suite = Suite::Sound;
        world.machine.power.fail_after(None);
        if world.authors_wait {
            world.sync_authors();
        }
        world.run_for(minutes(10 * 60));

        check_safety(world);
        check_repetitions(world);
        for id in &world.changes {
            let fate = world.fate(*id);
            let names_nobody = matches!(fate, Fate::Open | Fate::Unchecked);
            assert!(!names_nobody, "{} is {fate:?}", world.describe(*id));
            assert!(
                due_retries(world.tally(), *id).is_empty(),
                "{id} awaits its retry"
            );
        }
        let faults = [
            Habit::NoLogin,
            Habit::NoQuota,
            Habit::NotInstalled,
            Habit::Crashes,
        ];
        world.check_health_through(self.dice.pick(&faults));
    }

    /// Lets one thing happen, and says what.
    fn happen(&mut self) -> String {
        let Self { dice, world, .. } = self;
        let (id, reviewer) = (
            dice.pick(&world.changes),
            dice.pick(&world.setup.reviewer_names()),
        );
        let author = world.tally().proposal(id).unwrap().author.to_string();
        let (fate, quality) = (world.fate(id), dice.pick(&QUALITIES));
        let is_over = matches!(fate, Fate::Landed | Fate::Withdrawn);
        let carriers = Vec::from_iter(
            world
                .tally()
                .versions(id)
                .chain(world.tally().batches_with(id)),
        );
        let is_past_stopping = is_over
            || carriers
                .iter()
                .any(|it| world.tally().state(*it) == Some(State::Approved));
        match dice.below(31) {
            0..=2 if !is_past_stopping => format!("{id} is revised: {}", world.revise(id, quality)),
            3 | 20..=23 if fate == Fate::Rejected => {
                world.comment(&author, id, "That is no bug.");
                format!("{id} is disputed")
            }
            4 if !is_over => {
                world.say(
                    &author,
                    vec![Statement::Withdraw(Withdraw { proposal: id })],
                );
                format!("{id} is withdrawn")
            }
            5 | 6 if matches!(fate, Fate::Owner(_)) => {
                world.say(OWNER, vec![review(id, Verdict::Approve)]);
                format!("the owner approves {id}")
            }
            7..=9 => {
                let habit = dice.pick(&HABITS);
                world.set_habit(reviewer.as_str(), habit);
                format!("{reviewer} is {habit:?}")
            }
            10 => {
                let suite = dice.pick(&[Suite::Flaky(40), Suite::Red, Suite::CannotStart]);
                world.machine.programs.suite = suite;
                format!("the tests are {suite:?}")
            }
            11 | 12 => {
                let writes = dice.below(12) as usize;
                world.machine.power.fail_after(Some(writes));
                format!("a crash comes after {writes} writes")
            }
            13 if world.machine.is_connected && !world.has_open_charter() => {
                world.add_author();
                "the charter changes".to_owned()
            }
            14 | 15 => match self.backup.take() {
                Some(backup) => {
                    world.restore(backup);
                    "the backup is restored".to_owned()
                }
                None => {
                    self.backup = Some(world.machine.disk.clone());
                    "a backup is made".to_owned()
                }
            },
            16 => {
                world.machine.is_connected = !world.machine.is_connected;
                format!("connected: {}", world.machine.is_connected)
            }
            17 => {
                world.authors_wait = !world.authors_wait;
                format!("the authors wait: {}", world.authors_wait)
            }
            18 => {
                let notices = [
                    Notice::Pause(reviewer.clone()),
                    Notice::Resume(reviewer.clone()),
                ];
                let notice = dice.pick(&notices).text();
                world.comment(OWNER, id, &notice);
                world.restarts.push(world.machine.now);
                notice
            }
            24 => {
                let change = world.draft(&format!("after {id}"), CONTESTED, quality);
                format!(
                    "contested, {quality:?}: {}",
                    world.submit(&author, change, None)
                )
            }
            25 | 26 => {
                let mut told = "a queue forms:".to_owned();
                for _ in 0..3 + dice.below(4) {
                    let quality =
                        dice.pick(&[Quality::Good, Quality::Good, Quality::Good, quality]);
                    told += &format!(
                        " {quality:?} {}",
                        world.propose(dice.pick(&AUTHORS), quality)
                    );
                }
                told
            }
            27..=29 if fate == Fate::FailedCheck => {
                world.ask_for_retry(&author, id);
                format!("{id} is retried")
            }
            30 if !is_past_stopping => {
                world.say(OWNER, vec![review(id, Verdict::Reject)]);
                format!("the owner rejects {id}")
            }
            _ => format!(
                "{quality:?}: {}",
                world.propose(dice.pick(&AUTHORS), quality)
            ),
        }
    }
}

pub(crate) fn variable(name: &str) -> Option<u64> {
    Some(std::env::var(name).ok()?.parse().unwrap())
}

/// Returns how many schedules to play. A run that includes the ignored tests has time for more.
pub(crate) fn schedule_count(quick: u64, thorough: u64) -> u64 {
    let has_time = std::env::args().any(|arg| arg == "--include-ignored");
    variable("PANEL_SCHEDULES").unwrap_or(if has_time { thorough } else { quick })
}

/// `PANEL_SCHEDULES` sets the number of schedules, and `PANEL_SEED` the first seed.
#[test]
fn each_change_lands_with_its_approvals_or_names_who_must_act() {
    let first = variable("PANEL_SEED").unwrap_or(0);
    let count = schedule_count(1, 15);
    let (mut fates, mut failed) = (BTreeMap::<String, usize>::new(), Vec::new());
    let (mut jobs, mut crashes) = (0, 0);
    let mut batches = BTreeMap::<&str, usize>::new();
    for seed in first..first + count {
        let mut schedule = Schedule::new(seed);
        if catch_unwind(AssertUnwindSafe(|| schedule.play())).is_err() {
            eprintln!("seed {seed}:\n{}", schedule.story.join("\n"));
            failed.push(seed);
            continue;
        }
        let world = schedule.world;
        for id in &world.changes {
            let fate = format!("{:?}", world.fate(*id));
            *fates.entry(fate.split('(').take(1).collect()).or_default() += 1;
        }
        let tally = world.tally();
        for batch in tally
            .proposals()
            .filter(|it| !tally.parts(it.id).is_empty())
        {
            let fate = if tally.is_decided(batch.id) {
                "landed"
            } else if tally.has_failed(batch.id) {
                "failed"
            } else {
                "given up"
            };
            *batches.entry(fate).or_default() += 1;
        }
        (jobs, crashes) = (
            jobs + world.machine.runs.len(),
            crashes + world.restarts.len(),
        );
    }
    eprintln!("{count} schedules, {jobs} jobs, {crashes} restarts or pauses: {fates:?}");
    eprintln!("batches: {batches:?}");
    assert!(failed.is_empty(), "these seeds fail: {failed:?}");
    assert!(count < 60 || fates.len() == 5, "a fate never came up");
    assert!(
        count < 60 || batches.len() == 3,
        "a fate of batches never came up"
    );
}
