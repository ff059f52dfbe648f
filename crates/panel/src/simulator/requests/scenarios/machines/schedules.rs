//! Random schedules for four machines, with crashes, delays and one liar. In the end all honest
//! machines are up, and the liar goes on.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use git_quorum_forge::{CheckState, MergeMethod};

use super::super::super::panel::BUG;
use super::super::super::world::World;
use super::lies::{Liar, Lie};
use super::{WAIT, WITNESSES, four_machines};
use crate::simulator::panel::{Dice, minutes, variable};

const LIES: [Lie; 5] = [
    Lie::ApprovesAll,
    Lie::RejectsAll,
    Lie::Invents,
    Lie::ProposesWithoutEnd,
    Lie::StaysSilent,
];

const REQUESTS: u64 = 3;

/// How many waits the requests get in the end.
const LAST_WAITS: usize = 8;

struct Schedule {
    dice: Dice,
    world: World,
    liar: Liar,
    /// What happened, for the report of a failure.
    story: Vec<String>,
}

impl Schedule {
    fn new(seed: u64) -> Self {
        let mut dice = Dice::new(seed);
        let mut world = four_machines();
        world.site.method = dice.pick(&[MergeMethod::Squash, MergeMethod::Merge]);
        let lie = LIES[seed as usize % LIES.len()];
        let liar = Liar::take_over(&mut world, dice.pick(&[0, 0, 1, 3]), lie);
        let story = vec![format!("{liar:?}")];
        Self {
            dice,
            world,
            liar,
            story,
        }
    }

    fn play(&mut self) {
        for _ in 0..8 + self.dice.below(12) {
            let told = self.happen();
            let seconds = self.dice.pick(&[3, 15, 40, 120, 400]);
            let pause = Duration::from_millis(self.dice.below(seconds * 1000));
            self.story.push(format!("{told}, and then {pause:?}"));
            self.liar.run_for(&mut self.world, pause);
        }
        self.calm_down();
        for _ in 0..LAST_WAITS {
            let waiting = self.good_and_open();
            for number in &waiting {
                self.world.give_command(*number, "dismiss");
            }
            self.liar.run_for(&mut self.world, WAIT);
            if waiting.is_empty() {
                break;
            }
        }
        self.check();
        self.follow_a_page();
        let [observer, lost @ ..] = [1, 2, 3].map(|it| (self.liar.index + it) % 4);
        self.world.check_health_through_loss(observer, lost);
    }

    /// Lets one thing happen, and says what.
    fn happen(&mut self) -> String {
        let Self { dice, world, .. } = self;
        let index = dice.below(4) as usize;
        let panel = &mut world.panels[index];
        match dice.below(10) {
            _ if panel.running.is_none() => {
                panel.restart();
                format!("machine {index} is back")
            }
            0 => {
                panel.stop();
                format!("machine {index} is off")
            }
            1 | 2 => {
                panel.machine.power.fail_after(Some(dice.below(6) as usize));
                format!("machine {index} is about to crash")
            }
            3 => {
                let time = Duration::from_millis(dice.below(3000));
                world
                    .site
                    .call_times
                    .insert(WITNESSES[index].to_owned(), time);
                format!("a call by machine {index} takes {time:?}")
            }
            _ => self.act_on_request(),
        }
    }

    fn act_on_request(&mut self) -> String {
        let Self {
            dice, world, story, ..
        } = self;
        let site = &mut world.site;
        let good = format!("version {}", story.len());
        let text = dice.pick(&[&good, &good, BUG]);
        let ci = dice.pick(&[
            CheckState::Success,
            CheckState::Success,
            CheckState::Pending,
            CheckState::Failure,
        ]);
        site.first_run = Some(ci);
        let number = (1 + dice.below(REQUESTS)).min(site.pulls.len() as u64 + 1);
        let line = format!("shared:{number}");
        let act = match dice.below(4) {
            _ if !site.pulls.contains_key(&number) => {
                site.open(&line, text);
                "is opened"
            }
            _ if !site.is_open(number) => "is merged already",
            0 => {
                site.push(number, &line, text);
                "is revised"
            }
            1 => {
                site.run_ci(number, ci);
                "is tested again"
            }
            2 => {
                site.update(number);
                "is updated"
            }
            _ => {
                site.automate(number);
                "may be merged"
            }
        };
        format!("#{number} {act} ({text}, {ci:?})")
    }

    fn calm_down(&mut self) {
        let world = &mut self.world;
        world.site.call_times.clear();
        for panel in &mut world.panels {
            panel.restart();
        }
        for number in 1..=world.site.pulls.len() as u64 {
            world.site.run_ci(number, CheckState::Success);
            world.site.automate(number);
        }
        self.liar.run_for(world, minutes(2));
    }

    /// Has people get one request with a bug cleared, if possible one that the schedule has left.
    fn follow_a_page(&mut self) {
        let site = &mut self.world.site;
        let left = site.pulls.keys().copied().find(|it| site.is_open(*it));
        let number = left.unwrap_or_else(|| site.open("last:1", BUG));
        let ci = self.dice.pick(&[CheckState::Success, CheckState::Failure]);
        site.run_ci(number, ci);
        self.story
            .push(format!("people follow the page of #{number} ({ci:?})"));
        let liar = self.liar;
        self.world
            .follow_page_with(number, |world, time| liar.run_for(world, time));
    }

    fn good_and_open(&self) -> Vec<u64> {
        let site = &self.world.site;
        let open = site.pulls.keys().copied().filter(|it| site.is_open(*it));
        open.filter(|it| !site.git.adds(site.change_of(*it), BUG))
            .collect()
    }

    fn check(&self) {
        let site = &self.world.site;
        let stuck = Vec::from_iter(
            self.good_and_open()
                .into_iter()
                .map(|it| (it, site.status(site.head(it)))),
        );
        assert!(stuck.is_empty(), "these are not merged: {stuck:?}");
        assert!(site.git.files(site.main).values().all(|it| it != BUG));
        self.world.check_record();
    }
}

/// `PANEL_SCHEDULES` sets the number of schedules, and `PANEL_SEED` the first seed.
#[test]
#[ignore = "takes long"]
fn exactly_the_good_requests_are_merged_whatever_one_machine_does() {
    let first = variable("PANEL_SEED").unwrap_or(0);
    let count = variable("PANEL_SCHEDULES").unwrap_or(LIES.len() as u64);
    let mut failed = Vec::new();
    let mut merges = 0;
    for seed in first..first + count {
        let mut schedule = Schedule::new(seed);
        if catch_unwind(AssertUnwindSafe(|| schedule.play())).is_err() {
            eprintln!("seed {seed}:\n{}", schedule.story.join("\n"));
            failed.push(seed);
        }
        merges += schedule.world.site.merges.len();
    }
    eprintln!("{count} schedules: {merges} merges");
    assert!(failed.is_empty(), "these seeds fail: {failed:?}");
    assert!(merges > 0);
}
