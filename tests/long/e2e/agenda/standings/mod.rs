//! Each change has one standing, and somebody has the turn (`ledger-spec/duties.md`, "Turns").

mod generated;
mod office;
mod promises;

use serde_json::Value;
use testutils::fixtures::dashboard::client::text;
use testutils::fixtures::dashboard::dashboard;
use testutils::fixtures::team::{app, has_instructions, soon};
use testutils::world::{Seat, id};

use office::{Office, Person, SetUp, turns};

/// Waits until her list has exactly these kinds of tasks, and returns them.
fn await_list(office: &Office, person: &Person, kinds: &[&str]) -> Vec<Value> {
    let mut list = Vec::new();
    office.await_that(|| {
        list = person.list();
        list.iter().map(|task| &task["kind"]).eq(kinds)
    });
    list
}

fn board(seat: &Seat) -> String {
    let page = dashboard(seat, &[]);
    text(&page.page(&page.ledger()))
}

#[test]
fn the_dashboard_has_the_reviews_of_next_with_an_override_and_with_two_approvers() {
    for set_up in [SetUp::PeopleAndBox, SetUp::TwoApprovers] {
        let office = Office::new(set_up);
        let her = office.her();
        office.offer("one", "one", None);
        her.seat.ok(&["sync"]);
        await_list(&office, her, &["review"]);
        let page = board(&her.seat);
        assert!(page.contains("One thing needs you"), "{page}");
        assert!(page.contains("This is the view of ann"), "{page}");
    }
}

#[test]
fn a_branch_that_has_moved_past_the_hooks_is_her_turn() {
    let office = Office::new(SetUp::Recipe);
    let agent = office.worktree("one", None);
    agent.commit("one", "one");
    agent.git(&["push", "-q", "--no-verify", "origin", "HEAD:main"]);
    let list = await_list(&office, office.her(), &["unblock"]);
    assert_eq!(list[0]["command"], "git quorum verify");
    let page = board(&office.machine);
    assert!(page.contains("One thing needs you"), "{page}");
    assert!(
        page.contains("main does not follow its decisions"),
        "{page}"
    );
}

#[test]
fn a_red_branch_is_her_turn_once_an_approved_change_waits_for_it() {
    let office = Office::new(SetUp::Recipe);
    let her = office.her();
    // The runner stands for a machine on which the tests of every commit have begun to fail.
    office
        .machine
        .world
        .script("red", r#"touch broken; exec "$@""#);
    let runner = office.machine.world.path("red");
    office
        .machine
        .git(&["config", "quorum.runner", runner.to_str().unwrap()]);
    office
        .machine
        .works("git quorum team watch --background --interval 1 --accept-settings");
    let (change, _) = office.offer("one", "one", None);
    await_list(&office, her, &["review"]);
    her.signs(&["approve", &change]);
    await_list(&office, her, &["unblock"]);
    let page = board(&office.machine);
    assert!(page.contains("One thing needs you"), "{page}");
    assert!(page.contains("main is red"), "{page}");
}

#[test]
fn after_a_reboot_she_gets_the_change_and_the_command_that_starts_the_watcher() {
    let mut office = Office::new(SetUp::Recipe);
    office.kill_watcher();
    let (change, work) = office.offer("one", "one", None);
    let waited = work
        .agent
        .unwrap()
        .run(&["propose", "--wait", "--timeout", "0"]);
    assert!(
        waited
            .out
            .contains("needs ann: the watcher of box does not run"),
        "{waited:?}"
    );
    let list = await_list(&office, office.her(), &["unblock", "review"]);
    office.machine.works(list[0]["command"].as_str().unwrap());
    office.her().signs(&["approve", &change]);
    office.await_that(|| office.machine.dir.join("one").exists());
}

#[test]
fn a_change_whose_agent_stays_away_is_counted_at_once_and_becomes_her_turn() {
    let office = Office::new(SetUp::Recipe);
    let her = office.her();
    let (first, _) = office.offer("first", "shared", None);
    let (second, work) = office.offer("second", "shared", None);
    her.signs(&["approve", &first]);
    office.await_that(|| office.machine.dir.join("shared").exists());
    let standing = Office::change(&office.machine, &second);
    assert_eq!(turns(&standing), ["agent propose-again member"]);
    assert_eq!(her.seat.ok(&["next", "--as", "ann"])["waiting"], 1);

    let later = her.later();
    let list = await_list(&office, &later, &["unblock"]);
    let task = later.seat.works(list[0]["command"].as_str().unwrap());
    assert!(
        task.contains("conflicts with") && task.contains("propose --replaces"),
        "{task}"
    );
    // A wait in its worktree shows that the agent is back.
    let agent = later.seat.at(work.agent.unwrap().dir);
    agent.ok(&["next", "--wait", "--timeout", "0"]);
    assert!(later.list().is_empty());
}

#[test]
fn the_step_that_takes_over_a_rejected_change_does_not_propose_it() {
    let office = Office::new(SetUp::Recipe);
    let (change, mut work) = office.offer("typo", "typo", None);
    office.end_agent(&mut work);
    office.her().signs(&["reject", &change, "-m", "A typo."]);
    await_list(&office, office.her(), &["unblock"]);
    let agent = office.worktree("new", None);
    let task = agent.ok(&["next"])["tasks"]["shown"][0].clone();
    agent.works(task["command"].as_str().unwrap());
    assert!(agent.dir.join("typo").exists());
    assert_eq!(Office::change(&agent, &change)["replaced_by"], Value::Null);
    assert_eq!(agent.ok(&["next"])["tasks"]["shown"][0]["kind"], "revise");
}

#[test]
fn a_closing_ends_a_change_at_once_and_the_level_above_returns_to_its_author() {
    let mut office = Office::new(SetUp::Recipe);
    // Without a watcher, nobody withdraws the change.
    office.kill_watcher();
    let (lower, work) = office.offer("lower", "lower", None);
    let (upper, _) = office.offer("upper", "upper", Some("lower"));
    office
        .her()
        .signs(&["reject", &lower, "--close", "-m", "Not wanted."]);
    let agent = work.agent.unwrap();
    for command in ["sync", "next", "status"] {
        let told = agent.works(&format!("git quorum {command} 2>&1"));
        assert!(
            !told.contains(&format!("--replaces {}", &lower[..12])),
            "{told}"
        );
    }
    let open = Office::unfinished(&office.machine);
    assert_eq!(open.len(), 1, "{open:?}");
    assert_eq!(open[0]["change_id"], upper);
    assert_eq!(turns(&open[0]), ["agent propose-again member"]);
}

#[test]
fn the_levels_above_a_rejected_change_stay_among_the_open_ones() {
    let office = Office::new(SetUp::Recipe);
    let (bottom, _) = office.offer("bottom", "bottom", None);
    office.offer("middle", "middle", Some("bottom"));
    let (top, _) = office.offer("highest", "highest", Some("middle"));
    office.her().signs(&["reject", &bottom, "-m", "No."]);
    assert_eq!(office.machine.ok(&["next", "--as", "ann"])["waiting"], 3);
    let standing = Office::change(&office.machine, &top);
    assert_eq!(turns(&standing), ["agent revise member"]);
    assert_eq!(standing["turns"][0]["on"], bottom);
    let page = board(&office.machine);
    assert!(
        page.contains("middle") && page.contains("highest"),
        "{page}"
    );
}

#[test]
fn her_edit_in_the_way_of_a_landing_is_her_turn_and_stops_the_agent() {
    let her = app();
    her.works("git remote remove origin && git switch -qC main");
    her.commit("numbers", "1\n2\n3\n4\n5\n");
    let _stop = crate::e2e::watchers::Stop(&her);
    her.works("git quorum team new --yes --no-passphrase --approver ann --check true");
    soon(|| has_instructions(&her), || her.works("git quorum status"));
    her.works("echo typed >>numbers && git worktree add -q -b one ../one main");
    let agent = her.at(her.world.path("one"));
    agent.commit("numbers", "one\n2\n3\n4\n5\n");
    let change = id(&agent.ok(&["propose"]));
    her.ok(&["approve", &change, "--as", "ann"]);
    let waited = agent.run(&["propose", "--wait"]);
    assert_eq!(waited.code, 9, "{waited:?}");
    assert!(waited.out.contains("tell your user"), "{waited:?}");
    assert!(!format!("{waited:?}").contains("stash"), "{waited:?}");
    let task = her.ok(&["next", "--as", "ann"])["tasks"]["shown"][0].clone();
    assert_eq!(task["kind"], "unblock");
    assert!(
        task["reason"].as_str().unwrap().contains("numbers"),
        "{task}"
    );
}

#[test]
fn prime_lists_the_status_with_which_a_conflict_ends_the_wait() {
    let office = Office::new(SetUp::Recipe);
    let (first, _) = office.offer("first", "shared", None);
    let (_, work) = office.offer("second", "shared", None);
    office.her().signs(&["approve", &first]);
    let agent = work.agent.unwrap();
    let status = agent.run(&["propose", "--wait"]).code;
    let guide = agent.works("git quorum prime");
    assert!(
        guide.contains(&format!("status {status}, conflict")),
        "{guide}"
    );
}
