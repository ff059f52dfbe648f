//! A panel in direct mode, with a forge that is away, refuses pushes, and loses commits.

use std::collections::BTreeSet;
use std::time::Duration;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::LedgerRefs;

use super::forge::clone::Files;
use super::forge::connection::RUBBISH;
use super::forge::site::Site;
use super::forge::tasks::{Tasks, mirror_settings};
use super::panel::{Dice, MAIN, Quality, Setup, World, minutes, variable};
use crate::service::forge::driver::DriverSettings;
use crate::service::forge::{MirrorCondition, MirrorState};
use crate::service::panel::readiness::assess;

struct Mirrored {
    panel: World,
    tasks: Tasks,
    files: Files,
    site: Site,
    /// The commit that had landed at the last step.
    landed: Oid,
}

fn new_tasks() -> Tasks {
    let settings = DriverSettings {
        mirror: mirror_settings("forge"),
        requests: None,
        members: Vec::new(),
    };
    Tasks::new(settings)
}

impl Mirrored {
    fn new() -> Self {
        let setup = Setup {
            reviewers: 1,
            has_check: false,
            ..Setup::default()
        };
        let panel = World::new(setup, 0);
        let site = Site::new();
        let mut world = Self {
            tasks: new_tasks(),
            panel,
            files: Files::default(),
            landed: site.main,
            site,
        };
        world.run_for(minutes(1));
        world
    }

    /// Lets time pass. The driver takes a step each second.
    fn run_for(&mut self, time: Duration) {
        for _ in 0..time.as_secs() {
            self.panel.run_for(Duration::from_secs(1));
            let landed = self.panel.machine.disk.main().commit;
            if landed != self.landed {
                self.site.git.adopt(landed, self.landed);
                self.landed = landed;
            }
            self.files.fetched.insert(landed);
            let machine = &mut self.panel.machine;
            self.tasks
                .step(machine, &mut self.files, &mut self.site, BTreeSet::new());
        }
        self.site.check_pace_of_pushes();
    }

    fn propose(&mut self) -> EntryId {
        self.panel.propose("ann", Quality::Good)
    }

    /// Lets a change land, and returns before its push.
    fn land(&mut self) -> EntryId {
        let before = self.landed;
        let id = self.propose();
        for _ in 0..60 {
            self.run_for(Duration::from_secs(1));
            if self.landed != before {
                return id;
            }
        }
        panic!("the change does not land");
    }

    fn restart(&mut self) {
        self.tasks = new_tasks();
    }

    fn state(&self) -> &MirrorState {
        self.files.mirror.as_ref().unwrap()
    }

    fn refs(&self) -> LedgerRefs {
        LedgerRefs::of(self.panel.tally().dag().ledger())
    }
}

#[test]
fn new_entries_wait_for_a_landing_and_a_landing_waits_only_for_the_push_interval() {
    let mut world = Mirrored::new();
    world.site.pushes.clear();
    world.panel.propose("ann", Quality::Buggy);
    world.run_for(Duration::from_secs(9));
    assert!(world.site.pushes.is_empty());
    world.land();
    world.run_for(Duration::from_secs(12));
    assert_eq!(world.site.main, world.landed);
}

#[test]
fn a_burst_of_landings_with_refusals_and_deletions_takes_at_most_six_pushes_a_minute() {
    let mut world = Mirrored::new();
    let rubbish = format!("{}{RUBBISH}", world.refs().prefix());
    world.site.ledger_refs.insert(rubbish.clone(), world.landed);
    for change in 0..30 {
        world.site.refuses = Box::new(move |_, _| (20..25).contains(&change));
        world.propose();
        world.run_for(Duration::from_secs(4));
    }
    assert!(!world.site.ledger_refs.contains_key(&rubbish));
    world.run_for(minutes(3));
    assert_eq!(world.site.main, world.landed);
    assert_eq!(world.state().condition, MirrorCondition::Current);
}

#[test]
fn a_refused_branch_is_pushed_ever_more_seldom_while_polls_go_on() {
    let mut world = Mirrored::new();
    world.site.refuses = Box::new(|_, update| update.name == MAIN);
    world.land();
    world.run_for(minutes(40));
    assert!(
        world
            .site
            .minutes_between_pushes()
            .ends_with(&[1, 2, 4, 8, 16])
    );
    let foreign = world.site.push_directly("a:1", "pushed");
    world.run_for(minutes(6));
    assert!(
        matches!(world.state().condition, MirrorCondition::Conflict { forge, .. } if forge == foreign)
    );
}

#[test]
fn a_refused_ledger_holds_no_landing_back() {
    let mut world = Mirrored::new();
    world.site.refuses = Box::new(|_, update| update.name != MAIN);
    for _ in 0..3 {
        world.land();
        world.run_for(Duration::from_secs(90));
        assert_eq!(world.site.main, world.landed);
        world.run_for(minutes(20));
        assert!(world.state().describe().contains("refuses the ledger"));
    }
}

#[test]
fn a_refused_commit_holds_no_later_proof_back() {
    let mut world = Mirrored::new();
    let first = world.land();
    let refused = world.refs().proposal(first);
    world.site.refuses = Box::new(move |_, update| update.name.starts_with(&refused));
    let later = world.land();
    world.run_for(minutes(4));
    assert!(world.site.has_commit_of(later));
    assert_eq!(world.state().condition, MirrorCondition::Current);
    assert!(
        world
            .tasks
            .driver
            .unpublished()
            .unwrap()
            .contains(&first.short())
    );
}

#[test]
fn a_landing_never_shares_its_push_with_a_refused_commit() {
    let mut world = Mirrored::new();
    let first = world.land();
    let refused = world.refs().proposal(first);
    world.site.refuses = Box::new(move |_, update| update.name.starts_with(&refused));
    world.run_for(minutes(2));
    for _ in 0..40 {
        world.land();
        assert_eq!(world.state().condition.words(), None);
    }
}

#[test]
fn nothing_is_pushed_before_the_state_is_saved() {
    let mut world = Mirrored::new();
    world.site.pushes.clear();
    world.panel.machine.is_full = true;
    world.land();
    world.run_for(minutes(10));
    assert!(world.site.pushes.is_empty());
    world.panel.machine.is_full = false;
    world.run_for(minutes(6));
    assert_eq!(world.site.main, world.landed);
}

/// `PANEL_SCHEDULES` sets the number of schedules, and `PANEL_SEED` the first seed.
#[test]
fn the_forge_catches_up_or_the_owner_is_asked_and_nothing_removed_returns() {
    let first = variable("PANEL_SEED").unwrap_or(0);
    for seed in first..first + variable("PANEL_SCHEDULES").unwrap_or(30) {
        play(seed);
    }
}

fn play(seed: u64) {
    let mut dice = Dice::new(seed);
    let mut world = Mirrored::new();
    // Whether the forge has lost a commit that the panel had seen there.
    let mut is_removed = false;
    let mut has_lost_memory = false;
    for _ in 0..dice.below(20) {
        match dice.below(9) {
            0..=2 => {
                world.propose();
            }
            3 if world.site.git_outage.is_none() => {
                let words = String::new();
                world.site.git_outage = Some(MirrorCondition::Unreachable { words, code: None });
            }
            3 | 4 => world.site.git_outage = None,
            5 if world.state().mirrored == Some(world.site.main) => {
                if let Some(parent) = world.site.git.commits[&world.site.main].parents.first() {
                    world.site.main = *parent;
                    is_removed = true;
                }
            }
            6 => {
                world.site.main = world.landed;
                is_removed = false;
            }
            7 => {
                world.files.mirror = None;
                has_lost_memory = true;
                // The time of the last push is lost too.
                world.site.pushes.clear();
                world.restart();
            }
            _ => world.restart(),
        }
        let before = world.site.main;
        world.run_for(Duration::from_secs(dice.pick(&[1, 5, 30, 400])));
        assert!(
            !is_removed || world.site.main == before,
            "seed {seed}: a removed commit is back"
        );
    }
    world.site.git_outage = None;
    world.run_for(minutes(6));
    let asks_owner = (is_removed || has_lost_memory) && world.state().next_step().is_some();
    assert!(
        world.site.main == world.landed || asks_owner,
        "seed {seed}: {:?}",
        world.state()
    );
    // A refused login lasts until a person acts, so unlike an outage it counts against health.
    let words = String::new();
    for denial in [Some(MirrorCondition::Denied { words }), None] {
        world.site.git_outage.clone_from(&denial);
        world.run_for(minutes(6));
        let panel = &world.panel;
        let health = assess(
            panel.tally(),
            &panel.process.health,
            Some(&world.tasks.driver),
        );
        assert_eq!(
            health.is_failing(),
            denial.is_some(),
            "seed {seed}: {health}"
        );
    }
}
