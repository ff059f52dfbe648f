//! Whatever holds a request up, the page calls the right people and tells them what ends the wait.

use git_quorum_core::ledger::Verdict;
use git_quorum_forge::CheckState::{Failure, NeedsPerson, Pending, Skipped, Success};
use git_quorum_forge::ReviewState;

use super::super::panel::BUG;
use super::super::world::{MAINTAINERS, Setup, World};
use super::machines::four_machines;
use super::{team, world_with};
use crate::service::forge::requests::CiRule;
use crate::service::forge::requests::marker::Purpose;
use crate::simulator::forge::branch::LOCK_FILE;
use crate::simulator::forge::site::{WRITER, account};
use crate::simulator::panel::{Dice, minutes, schedule_count, variable};

fn calls(world: &World, number: u64) -> Vec<&str> {
    let posts = world.page(number).marked(Purpose::Call);
    posts.into_iter().map(|it| it.body.as_str()).collect()
}

/// Returns a panel with up to two maintainers, of whom one may lose her login while it runs.
fn some_team(dice: &mut Dice) -> World {
    let mut world = world_with(Setup {
        has_objections: true,
        has_tests: dice.chance(30),
        ..Setup::default()
    });
    world
        .site
        .push_directly(".github/workflows/ci.yml", "on: pull_request");
    let settings = world.panels[0].settings.requests.as_mut().unwrap();
    settings.expect.clear();
    settings.await_ci = Some(CiRule::Workflows);
    settings.require_run = true;
    world.panels[0].set_maintainers(&MAINTAINERS[..dice.pick(&[0, 1, 2, 2])]);
    world.wait();
    if dice.chance(50) {
        let login = dice.pick(&[Some("trixie".to_owned()), None]);
        world.site.new_logins.insert(account("bea").id, login);
    }
    world
}

fn troubled_request(world: &mut World, dice: &mut Dice) -> u64 {
    let site = &mut world.site;
    let runs = [Success, Success, Failure, Skipped, NeedsPerson];
    site.first_run = if dice.chance(15) {
        None
    } else {
        Some(dice.pick(&runs))
    };
    let line = dice.pick(&["a:1", ".claude/settings.json:1", ".quorum/charter.toml:1"]);
    let number = site.open(line, dice.pick(&["good", BUG]));
    site.first_run = Some(Success);
    site.credit_push(number, dice.pick(&[Some("author"), Some("carl"), None]));
    let request = &mut site.edit(number).request;
    request.author = account(dice.pick(&["author", "author", "carl"]));
    request.is_fork = dice.chance(25);
    world.wait();
    if dice.chance(20) {
        world.owner_reviews(number, Verdict::Reject);
    }
    if dice.chance(40) {
        let login = dice.pick(&["author", WRITER]);
        world.site.comment(number, login, "/quorum dispute No.");
    }
    world.wait();
    number
}

/// `PANEL_SCHEDULES` sets the number of schedules, and `PANEL_SEED` the first seed.
#[test]
#[ignore = "takes long"]
fn doing_what_the_page_says_ends_any_mix_of_troubles() {
    let first = variable("PANEL_SEED").unwrap_or(0);
    for seed in first..first + schedule_count(8, 40) {
        eprintln!("seed {seed}");
        let mut dice = Dice::new(seed);
        let mut world = some_team(&mut dice);
        let number = troubled_request(&mut world, &mut dice);
        world.follow_page(number);
    }
}

#[test]
fn a_maintainer_is_called_by_her_present_login_and_not_at_all_once_she_is_gone() {
    for (login, start) in [(Some("trixie"), "@trixie @carl This"), (None, "@carl This")] {
        let mut world = team();
        world
            .site
            .new_logins
            .insert(account("bea").id, login.map(str::to_owned));
        let number = world.site.open(".claude/settings.json:1", "good");
        world.wait();
        assert!(calls(&world, number)[0].starts_with(start));
    }
}

#[test]
fn a_rebase_that_the_page_has_asked_for_calls_nobody_again() {
    let mut world = team();
    let number = world.cleared(&format!("{LOCK_FILE}:1"));
    world.owner_reviews(number, Verdict::Approve);
    world
        .site
        .push_directly(&format!("{LOCK_FILE}:9"), "pushed");
    world.site.automate(number);
    world.wait();
    assert!(calls(&world, number)[0].starts_with("@author @bea @carl "));
    world.site.first_run = Some(Pending);
    world.site.update(number);
    world.expect(number, Pending, "Waiting for CI: ci.yml");
    world.site.run_ci(number, Success);
    world.check();
    assert!(world.site.is_merged(number));
    assert_eq!(calls(&world, number).len(), 1);
}

#[test]
#[ignore = "takes long"]
fn late_ci_stays_late_after_a_restart_but_not_after_an_update() {
    let mut world = team();
    world.site.first_run = Some(Pending);
    let number = world.site.open("a:1", "good");
    world.run_for(minutes(121));
    world.check();
    world.expect(number, Pending, "A maintainer must get CI to run");
    world.site.push_directly("b:1", "pushed");
    world.site.update(number);
    world.expect(number, Pending, "Waiting for CI: ci.yml");
}

#[test]
fn the_dispute_of_an_author_who_may_not_write_calls_once_for_each_version_and_is_not_signed() {
    let mut world = team();
    let number = world.with_bug("a:1");
    for version in 1..=2 {
        let entries = world.ledger().len();
        for _ in 0..2 {
            world.site.comment(number, "author", "/quorum dispute No.");
            world.expect_answer(number, "the maintainers are asked");
        }
        assert_eq!(calls(&world, number).len(), version);
        assert_eq!(world.ledger().len(), entries);
        world
            .site
            .push(number, "b:1", &format!("version {version}"));
        world.wait();
    }
    assert_eq!(world.page(number).answers().len(), 4);
}

#[test]
fn an_unknown_permission_holds_a_merge_and_grants_nothing() {
    let mut world = team();
    world.site.hides_access_of = Some("dan");
    let number = world.with_bug("a:1");
    world.site.automate(number);
    world
        .site
        .review(number, "dan", ReviewState::ChangesRequested);
    world.site.comment(number, "dan", "/quorum dispute No.");
    world.expect_answer(number, "does not tell the panel");
    world.site.push(number, "a:1", "good");
    world.site.credit_push(number, Some("dan"));
    world.expect_green(number);
    world.assert_summary(number, "dan has requested changes");
    world.site.review(number, "dan", ReviewState::Approved);
    world.wait();
    assert!(world.site.is_open(number));
}

#[test]
fn the_page_says_why_a_fork_takes_two_maintainers_also_if_there_is_only_one() {
    let mut world = team();
    let number = world.with_bug("a:1");
    world.site.edit(number).request.is_fork = true;
    world.site.credit_push(number, None);
    for count in [2, 1] {
        world.panels[0].set_maintainers(&MAINTAINERS[..count]);
        world.wait();
        world.assert_summary(number, "does not tell who has pushed to this fork");
    }
}

#[test]
fn the_page_names_the_rule_that_stops_a_merge_before_anybody_is_called() {
    let mut world = team();
    world.site.unmet_rule = Some("A writer must approve.");
    let number = world.cleared("a:1");
    world.site.automate(number);
    for count in [0, 1] {
        world.run_for(minutes(4));
        world.assert_summary(number, "A writer must approve.");
        assert_eq!(calls(&world, number).len(), count);
    }
    world.site.unmet_rule = None;
    world.site.review(number, WRITER, ReviewState::Approved);
    world.wait();
    assert!(world.site.is_merged(number));
}

#[test]
#[ignore = "takes long"]
fn with_several_machines_the_owner_gets_commands_that_work_on_her_laptop() {
    let mut world = four_machines();
    for panel in &mut world.panels {
        panel.settings.requests.as_mut().unwrap().writers = vec!["eve".to_owned()];
        panel.set_maintainers(&[]);
    }
    world.site.hides_access_of = Some("dan");
    let number = world.site.open("a:1", BUG);
    world.wait();
    for (login, command) in [
        (
            "eve",
            "`git quorum machines settings --maintainer LOGIN --token-file FILE`",
        ),
        (
            "dan",
            "`git quorum machines settings --writer=eve --writer=dan`",
        ),
    ] {
        world
            .site
            .comment(number, login, "/quorum accept 1234abcd Later.");
        world.expect_answer(number, command);
    }
}
