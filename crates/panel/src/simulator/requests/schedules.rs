//! Random schedules: a troubled time, and then a calm one in which each request must come to rest.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use git_quorum_core::ledger::Verdict;
use git_quorum_forge::{CheckState, Error, MergeMethod, RequestState};

use super::health::FAULTS;
use super::panel::BUG;
use super::world::{LIAR, Setup, World};
use crate::service::state::request::HeadState;
use crate::simulator::forge::site::{BRANCH, Site, WORKFLOW, WRITER};
use crate::simulator::panel::{Dice, commit, minutes, schedule_count, variable};

const MOST_REQUESTS: usize = 6;

const METHODS: [MergeMethod; 3] = [MergeMethod::Squash, MergeMethod::Merge, MergeMethod::Rebase];

const RESULTS: [CheckState; 5] = [
    CheckState::Success,
    CheckState::Success,
    CheckState::Success,
    CheckState::Pending,
    CheckState::Failure,
];

struct Schedule {
    dice: Dice,
    world: World,
    /// What happened, for the report of a failure.
    story: Vec<String>,
}

/// Lets a person do one of twelve things to a request, if it is possible. Says what happened.
fn act(site: &mut Site, number: u64, choice: u64) -> &'static str {
    if site.is_merged(number) || site.has_merge_of(number) {
        return "nothing";
    }
    if !site.is_open(number) {
        site.set_state(number, RequestState::Open);
        return "reopened";
    }
    if site.request(number).target != BRANCH {
        site.retarget(number, BRANCH);
        return "put back";
    }
    let heads = site.pulls[&number].heads.clone();
    match choice {
        0 | 1 => {
            let text = format!("version {}", heads.len());
            site.push(number, &format!("shared:{number}"), &text);
            "revised"
        }
        2..=4 => {
            site.update(number);
            "updated"
        }
        5 if heads.len() > 1 => {
            site.force_push(number, heads[heads.len() - 2]);
            "pushed back"
        }
        6 => {
            site.retarget(number, "release");
            "retargeted"
        }
        7 => {
            site.set_state(number, RequestState::Closed);
            "closed"
        }
        8 => {
            site.merge(number);
            "merged by an administrator"
        }
        9 if site.is_green(site.head(number)) => {
            let is_merged = site.merge_by_hand(number, site.method).is_some();
            if is_merged && number.is_multiple_of(2) {
                site.set_state(number, RequestState::Closed);
            }
            "merged by hand"
        }
        10 | 11 if site.is_green(site.head(number)) => {
            site.merge(number);
            "merged"
        }
        _ => "nothing",
    }
}

impl Schedule {
    fn new(seed: u64) -> Self {
        let mut dice = Dice::new(seed);
        let setup = Setup {
            has_liar: dice.chance(50),
            has_objections: dice.chance(50),
            has_maintainers: dice.chance(50),
            ..Setup::default()
        };
        let mut world = World::new(setup);
        world.site.method = dice.pick(&METHODS);
        world.site.requires_update = dice.chance(30);
        let story = vec![format!("{setup:?}, {:?}", world.site.method)];
        Self { dice, world, story }
    }

    fn play(&mut self) {
        self.open();
        self.open();
        for _ in 0..10 + self.dice.below(25) {
            let seconds = self.dice.pick(&[1, 3, 15, 40, 40, 120]);
            let pause = Duration::from_millis(self.dice.below(seconds * 1000));
            self.world.run_for(pause);
            self.world.check_health_after(pause);
            self.world.site.first_run = Some(self.dice.pick(&RESULTS));
            let told = self.happen();
            self.story.push(format!("after {pause:?}: {told}"));
        }
        self.calm_down();
        self.world.check();
        let site = &self.world.site;
        for number in self.waiting() {
            let status = site.status(site.head(number));
            let is_good = !site.git.adds(site.change_of(number), BUG);
            let is_green = site.is_green(site.head(number));
            let is_excused = !is_good && self.world.excused.contains(&number);
            assert!(
                is_green == is_good || is_excused,
                "#{number} has {status:?}"
            );
            let request = site.request(number);
            let is_automatic =
                request.branch.starts_with("bot/") && !request.is_fork && !request.is_draft;
            assert!(!(is_good && is_automatic), "#{number} is not merged");
        }
        for number in self.waiting() {
            self.world.follow_page(number);
        }
        self.world.check_health_through(self.dice.pick(&FAULTS));
    }

    /// Returns the open requests for the branch that nobody has merged by hand.
    fn waiting(&self) -> Vec<u64> {
        let site = &self.world.site;
        let numbers = site.pulls.keys().copied();
        let open = numbers.filter(|it| site.is_open(*it) && site.request(*it).target == BRANCH);
        open.filter(|it| !site.has_merge_of(*it)).collect()
    }

    /// Ends all faults, lets CI pass, and has people do what the statuses ask of them.
    fn calm_down(&mut self) {
        let world = &mut self.world;
        world.site.outage = None;
        world.site.refuses = Box::new(|_, _| false);
        world.site.lost_response = None;
        world.site.interruption = None;
        world.site.first_run = Some(CheckState::Success);
        world.site.merges_differently = false;
        for head in Vec::from_iter(world.site.runs.keys().copied()) {
            world.site.run(head, WORKFLOW, CheckState::Success);
        }
        world.power().fail_after(None);
        if world.panel().running.is_none() {
            world.restart();
        }
        world.run_for(minutes(12));
        for _ in 0..2 {
            for number in self.world.site.pulls.keys().copied().collect::<Vec<_>>() {
                self.follow_status(number);
            }
            self.world.run_for(minutes(2));
        }
    }

    fn follow_status(&mut self, number: u64) {
        let world = &mut self.world;
        let open = world
            .panel()
            .tasks()
            .driver
            .requests()
            .unwrap()
            .open_requests();
        let request = open.iter().find(|it| it.number == number);
        match request.map(|it| it.state.clone()) {
            Some(HeadState::NeedsLabel) => world.site.label(number, WRITER),
            Some(
                HeadState::NeedsUpdate
                | HeadState::Cleared {
                    has_conflict: true, ..
                },
            ) => {
                world.site.update(number);
            }
            Some(HeadState::NeedsOwner { .. }) => world.owner_reviews(number, Verdict::Approve),
            _ if world.rejected.contains(&number) || world.site.is_merged(number) => {
                world.owner_reviews(number, Verdict::Approve)
            }
            _ => {}
        }
    }

    fn open(&mut self) -> String {
        let Self { dice, world, .. } = self;
        let site = &mut world.site;
        let text = dice.pick(&["good", "good", "good", "good", BUG]);
        let number = site.open(&format!("shared:{}", site.pulls.len() + 1), text);
        if dice.chance(30) {
            site.automate(number);
        }
        let request = &mut site.edit(number).request;
        request.is_draft = dice.chance(10);
        request.is_fork = dice.chance(10);
        format!("a {text} change: {request:?}")
    }

    /// Lets one thing happen, and says what.
    fn happen(&mut self) -> String {
        let has_room = self.world.site.pulls.len() < MOST_REQUESTS;
        let Self { dice, world, .. } = self;
        let number = 1 + dice.below(world.site.pulls.len() as u64);
        let choice = dice.below(12);
        let line = format!("other:{}", self.story.len());
        match dice.below(46) {
            0..=3 if has_room => self.open(),
            4 if has_room => format!("{} is local", world.propose_locally(&line, "good")),
            5..=9 => {
                let state = dice.pick(&RESULTS);
                world.site.run_ci(number, state);
                format!("the CI of #{number} is {state:?}")
            }
            10..=12 => {
                let mut verdict = Verdict::Reject;
                if world.rejected.contains(&number) {
                    verdict = Verdict::Approve;
                }
                world.owner_reviews(number, verdict);
                format!("the owner on #{number}: {verdict:?}")
            }
            13 if !world
                .tally()
                .unsettled()
                .any(|it| it.slot.subject.is_charter()) =>
            {
                world.change_charter();
                "the charter changes".to_owned()
            }
            14 => {
                world.site.label(number, WRITER);
                format!("#{number} gets the label")
            }
            15 => format!("{} is pushed", world.site.push_directly(&line, "pushed")),
            16 | 17 => {
                let calls = dice.below(8) as usize;
                let interruption = Box::new(move |site: &mut Site| {
                    act(site, number, choice);
                });
                world.site.interruption = Some((calls, interruption));
                format!("#{number} gets choice {choice} after {calls} calls")
            }
            18 => {
                world.site.merges_differently ^= true;
                "merges change their result".to_owned()
            }
            19..=24 => self.fail(),
            40.. => self.write_on_page(number),
            25..=28 if world.setup.has_liar => self.lie(number),
            _ => format!("#{number}: {}", act(&mut world.site, number, choice)),
        }
    }

    /// Lets somebody give a command, or tamper with the posts of a request.
    fn write_on_page(&mut self, number: u64) -> String {
        let Self { dice, world, .. } = self;
        // People wait for the summary, and turn to a request that asks for a decision.
        world.run_for(minutes(1));
        let verb = dice.pick(&["accept", "accept", "dismiss", "waive"]);
        let mut numbers = world.site.pulls.keys().copied();
        let asking = numbers.find(|it| world.site.pulls[it].page.offered(verb).is_some());
        let number = asking.unwrap_or(number);
        let page = &world.site.pulls[&number].page;
        let command = page
            .offered(verb)
            .unwrap_or_else(|| "/quorum dispute It is fine.".to_owned());
        let login = dice.pick(&["bea", "bea", "author", WRITER]);
        let ids = Vec::from_iter(page.posts.iter().map(|it| it.id));
        if ids.is_empty() || !world.site.is_open(number) || dice.chance(70) {
            if login == "bea" && page.offered(verb).is_some() {
                world.excused.insert(number);
            }
            world.site.comment(number, login, &command);
            return format!("{login} on #{number}: {command}");
        }
        let id = dice.pick(&ids);
        world.site.edit_post(id, &command);
        format!("post {id} on #{number} is edited into {command}")
    }

    /// Begins or ends a fault of the forge or of the panel's machine.
    fn fail(&mut self) -> String {
        let Self { dice, world, .. } = self;
        if world.panel().running.is_none() {
            world.run_for(minutes(24 * 60));
            world.restart();
            return "the panel is back after a day".to_owned();
        }
        if world.site.outage.take().is_some() {
            return "the API is back".to_owned();
        }
        match dice.below(7) {
            0 => {
                let errors = [Error::Unauthorized, Error::RateLimited { seconds: 60 }];
                world.site.outage = Some(dice.pick(&errors));
                format!("{:?}", world.site.outage)
            }
            1 | 2 => {
                let reason = "timeout".to_owned();
                let message = "oops".to_owned();
                let status = 502;
                let errors = [
                    Error::Unreachable { reason },
                    Error::Server { status, message },
                ];
                world.site.lost_response = Some(dice.pick(&errors));
                format!("the next write reports {:?}", world.site.lost_response)
            }
            3 | 4 => {
                let writes = dice.below(8) as usize;
                world.power().fail_after(Some(writes));
                format!("a crash comes after {writes} entries")
            }
            5 => {
                world.site.refuses = Box::new(|_, it| it.name.starts_with("refs/quorum/"));
                "the forge refuses the ledger".to_owned()
            }
            _ => {
                world.stop();
                "the panel is off".to_owned()
            }
        }
    }

    fn lie(&mut self, number: u64) -> String {
        let Self { dice, world, .. } = self;
        let Some(id) = world.proposals(number).pop() else {
            return "the liar waits".to_owned();
        };
        let choice = dice.below(8);
        match choice {
            0 | 1 => {
                let mut copy = world.copy_of(number);
                if choice == 1 {
                    copy.to = Some(commit("missing"));
                }
                world.liar_proposes(number, copy, None);
            }
            2 => {
                world.liar_tips(id, world.site.head(1));
            }
            3 => world.liar_revokes(id),
            4 => {
                let receipt = world.false_receipt(id);
                world.say(LIAR, receipt.into_iter().map(Into::into).collect());
            }
            // Under `objections` its rejection would wait for an overruling, which no script signs.
            5 if !world.setup.has_objections => world.liar_reviews(id, Verdict::Reject),
            6 => world.liar_reviews(id, Verdict::Abstain),
            _ => world.liar_reviews(id, Verdict::Approve),
        }
        format!("lie {choice} about #{number}")
    }
}

/// `PANEL_SCHEDULES` sets the number of schedules, and `PANEL_SEED` the first seed.
#[test]
fn only_cleared_heads_are_green_and_each_good_request_gets_there() {
    let first = variable("PANEL_SEED").unwrap_or(0);
    let count = schedule_count(2, 6);
    let mut seen = BTreeMap::<&str, usize>::new();
    let mut failed = Vec::new();
    for seed in first..first + count {
        let mut schedule = Schedule::new(seed);
        if catch_unwind(AssertUnwindSafe(|| schedule.play())).is_err() {
            eprintln!("seed {seed}:\n{}", schedule.story.join("\n"));
            failed.push(seed);
            continue;
        }
        let world = schedule.world;
        let branch = world.branch();
        let statuses = world.site.statuses.values().flatten();
        let revoked = statuses.filter(|it| it.description.starts_with("No longer"));
        for (what, number) in [
            ("backed merges", branch.chosen.len()),
            ("automatic merges", world.site.merged_by_panel.len()),
            ("rulings", world.excused.len()),
            ("gaps", branch.open_gaps().len()),
            ("revoked heads", revoked.count()),
            ("vetoes", world.tally().vetoes(&world.period).len()),
        ] {
            *seen.entry(what).or_default() += number;
        }
    }
    eprintln!("{count} schedules: {seen:?}");
    assert!(failed.is_empty(), "these seeds fail: {failed:?}");
    let has_all = seen.values().all(|it| *it > 0);
    assert!(count < 20 || has_all, "something never came up");
}
