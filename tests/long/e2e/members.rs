//! Teams whose members keep their own keys, and teams without a server.

use serde_json::json;
use testutils::fixtures::hints::{FOUR, says, typed, works};
use testutils::fixtures::team::{NEW, app, seats};
use testutils::world::{Seat, Team, id};

const WATCH: [&str; 3] = ["team", "watch", "--once"];

fn clone_for(app: &Seat, name: &str) -> Seat {
    app.world
        .seat(name, app.world.path("server.git").to_str().unwrap())
}

/// Returns a field of a request to join.
fn request(seat: &Seat, name: &str, field: &str) -> String {
    let answer = seat.ok(&["join", "--as", name, "--request"]);
    answer[field].as_str().unwrap().to_owned()
}

fn prints(seat: &Seat, line: &str, words: &[&str]) {
    let (_, text) = typed(seat, line);
    assert!(words.iter().all(|it| text.contains(it)), "{line}: {text}");
}

fn watch(seat: &Seat) {
    works(seat, "git quorum team watch --once");
}

fn take_turns(seats: &[&Seat]) {
    for seat in seats.repeat(4) {
        watch(seat);
    }
}

/// Approves the open charter with the command that `next` prints.
fn agree(seat: &Seat) {
    seat.sync();
    let task = &seat.ok(&["next"])["tasks"]["shown"][0];
    works(seat, task["charter"]["approval"].as_str().unwrap());
}

#[test]
fn each_step_of_the_set_up_can_be_repeated_and_a_lost_key_is_replaced() {
    let alice = app();
    let [bob, carol] = ["bob", "carol"].map(|name| clone_for(&alice, name));
    let line = request(&bob, "bob", "argument");
    assert_eq!(request(&bob, "bob", "argument"), line);
    let unquoted = request(&carol, "carol", "argument").replace('=', "=ssh-ed25519 ");
    prints(
        &alice,
        &format!("git quorum team new {unquoted} laptop"),
        &["[USAGE]"],
    );
    let new = format!(
        "git quorum team new alice {unquoted} carol {line} --check true --protect 'refs/tags/v*'"
    );
    for _ in 0..2 {
        prints(
            &alice,
            &new,
            &[
                "main and refs/tags/v*",
                "1 member may be away",
                "other tags",
                "can read your key",
            ],
        );
    }
    // The server's word for the ledger is not enough.
    request(&bob, "bob", "needs");
    says(&bob.no(3, "NOT_FOUND", &WATCH), "next", &["--genesis ID"]);
    let ledger = alice.git(&["config", "quorum.ledger"]);
    for seat in [&alice, &bob, &bob, &carol] {
        seat.ok(&["team", "watch", "--once", "--genesis", &ledger]);
        seat.ok(&["doctor"]);
        assert_eq!(seat.git(&["status", "--short", "--ignored"]), "");
    }
    assert_eq!(request(&bob, "bob", "needs"), "nothing");

    works(&bob, "rm \"$(git config quorum.key)\"");
    works(
        &alice,
        &(request(&bob, "bob", "command") + " --new-name robert"),
    );
    agree(&carol);
    take_turns(&[&alice, &carol]);
    watch(&bob);
    assert_eq!(bob.ok(&["status"])["member"], "robert");
    let proposal = alice.propose("hotfix");
    bob.approve(&proposal);
    assert_eq!(
        bob.ok(&["status", &proposal])["proposal"]["approvals"],
        json!(["alice", "robert"])
    );

    let second = bob.at(clone_for(&alice, "second").dir);
    // Whether this also runs the tests depends on the proposal's id.
    prints(
        &second,
        &format!("git quorum team watch --once --genesis {ledger} --as robert"),
        &["You have joined as robert"],
    );
    assert_eq!(second.ok(&["status"])["member"], "robert");
}

#[test]
fn the_command_for_members_elsewhere_lasts() {
    for check in ["", "--check true"] {
        let app = app();
        let key = app.world.key("bob");
        let said = app.works(&format!(
            "git quorum team new alice bob={}.pub {check}",
            key.display()
        ));
        let mut lines = said.lines();
        let command = lines
            .find(|it| it.contains("team watch --genesis"))
            .unwrap();
        assert!(command.ends_with(" --background"), "{command}");
    }
}

#[test]
fn whoever_joins_before_her_key_is_listed_learns_why_she_only_observes() {
    let app = app();
    app.ok(&NEW);
    let join = format!(
        "git quorum join --genesis {}",
        app.git(&["config", "quorum.ledger"])
    );
    let carol = clone_for(&app, "carol");
    assert!(!carol.works(&join).contains("Join again"));
    carol.ok(&["join", "--as", "carol", "--request"]);
    prints(&carol, &join, &["as an observer", "Join again"]);
}

#[test]
fn members_here_and_elsewhere_make_one_team() {
    let app = app();
    let carol = clone_for(&app, "carol");
    works(
        &carol,
        "git quorum join --as carol --request >../message 2>&1",
    );
    let team = app.ok(&[&NEW[..], &["carol=../message"]].concat());
    assert_eq!(team["elsewhere"], json!(["carol"]));
    assert!(!app.world.path("app-carol").exists());
    let [alice, _] = seats(&app, &team);
    let proposal = alice.propose("one");
    carol.ok(&["join", "--genesis", &app.git(&["config", "quorum.ledger"])]);
    carol.approve(&proposal);
    take_turns(&[&app, &carol]);
    assert_eq!(alice.state(&proposal), "landed");
}

#[test]
fn without_a_server_a_landing_waits_only_for_edits_that_are_in_its_way() {
    let app = app();
    app.git(&["remote", "remove", "origin"]);
    prints(&app, "git quorum team new alice bob", &["stop accidents"]);
    let [alice, bob] = seats(&app, &app.ok(&NEW));
    alice.commit("one", "one");
    bob.approve(&id(&alice.ok(&["propose", "-m", "One"])));
    works(
        &app,
        "echo edit >>.gitignore; echo hers | tee one staged; git add one staged",
    );
    for seat in [&alice, &bob, &alice] {
        seat.sync();
    }
    let refused = app.no(6, "CHECKED_OUT", &WATCH);
    says(&refused, "message", &["uncommitted work in one would"]);
    assert_eq!(app.works("cat one"), "hers\n");
    app.git(&["rm", "--force", "one"]);
    watch(&app);
    assert!(app.dir.join("one").exists());
    assert_eq!(
        app.works("git status --short"),
        " M .gitignore\nA  staged\n"
    );
    app.ok(&["verify"]);

    works(
        &app,
        "git clone --bare . ../late.git && git remote add origin ../late.git",
    );
    watch(&app);
    works(
        &app,
        "git quorum -C ../late.git install --server && git quorum verify",
    );
}

#[test]
fn a_new_voter_gets_only_the_roles_that_merely_run_checks() {
    let add = "git quorum charter add-member erin=$(cat ../keys/erin.pub) --dry-run";
    for (change, roles) in [
        ("protect other", ", in the role tester"),
        ("set --override role=tester", ""),
        ("require leads --role tester --path docs/", ""),
        ("role carol --take tester", ""),
    ] {
        let team = Team::with_options(&FOUR[..3], &["--check", "true", "--format", "3"]);
        let alice = &team.seats[0];
        alice.world.key("erin");
        prints(
            alice,
            &format!("git quorum charter {change}"),
            &["may be away"],
        );
        agree(&team.seats[1]);
        team.sync(3);
        prints(alice, add, &[&format!("with a vote{roles}\n")]);
        for option in ["--no-role", "--no-vote"] {
            prints(alice, &format!("{add} {option}"), &[" a vote\n"]);
        }
    }
}

#[test]
fn a_change_of_the_charter_says_what_limits_absences() {
    let team = Team::with_options(&FOUR, &["--check", "true"]);
    for (change, words) in [
        (
            "role dave --take tester",
            "No member may be away, because so few can satisfy `tests`.",
        ),
        ("role dave --give lead", "the roles lead and tester"),
        (
            "require docs --member bob --path docs/",
            "allow fewer: 0 for docs/ (`docs`).",
        ),
    ] {
        prints(
            &team.seats[0],
            &format!("git quorum charter {change} --dry-run"),
            &[words],
        );
    }
}

#[test]
fn every_member_can_bring_a_restored_server_up_to_date() {
    for history in ["merges", "linear"] {
        let team = Team::with_options(&FOUR, &["--history", history]);
        let alice = &team.seats[0];
        works(
            alice,
            "git quorum -C ../server.git install --server && cp -a ../server.git ../backup",
        );
        for change in [alice.propose("one"), team.seats[1].propose("two")] {
            for seat in &team.seats[2..] {
                seat.approve(&change);
            }
            team.sync(4);
        }
        alice.ok(&["land"]);
        team.sync(1);
        for seat in &team.seats {
            works(
                seat,
                "rm -rf ../server.git && cp -a ../backup ../server.git",
            );
            watch(seat);
            works(seat, "git --git-dir=../server.git cat-file -e main:two");
        }
    }
}

#[test]
fn doctor_warns_of_each_part_of_a_server_that_others_can_write() {
    let team = Team::new(&["alice"]);
    let server = team.seats[0].at(team.server.clone());
    server.ok(&["install", "--server"]);
    for part in ["refs/heads", "objects", "hooks/pre-receive"] {
        let text = works(
            &server,
            &format!("chmod -R go-w . && chmod go+w {part} && git quorum doctor"),
        );
        let (_, advice) = text
            .split_once(&format!("{part}, so the gate cannot stop them"))
            .unwrap();
        works(
            &server,
            advice
                .split_once("then: ")
                .unwrap()
                .1
                .lines()
                .next()
                .unwrap(),
        );
        assert!(!works(&server, "git quorum doctor").contains("other users"));
    }
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "the kernel has no Landlock")]
fn a_failure_in_confinement_names_it_to_the_tester_and_to_the_author() {
    let app = app();
    let check = format!("cat {}/.gitignore", app.dir.display());
    let [alice, bob] = seats(&app, &app.ok(&[&NEW[..], &["--check", &check]].concat()));
    let proposal = alice.propose("one");
    bob.approve(&proposal);
    let cause = "The confinement may also be the cause";
    prints(
        &app,
        "git quorum team watch --once --confine",
        &["can use the network", cause],
    );
    prints(
        &bob,
        &format!("git quorum check {proposal} tests --confine"),
        &[cause],
    );
    prints(
        &alice,
        &format!("git quorum show {proposal}"),
        &["it fails in confinement"],
    );
}

#[test]
fn a_member_learns_of_its_removal_although_its_key_has_signed_elsewhere() {
    let team = Team::new(&FOUR[..3]);
    let carol = &team.seats[2];
    carol.propose("one");
    let laptop = clone_for(carol, "laptop");
    laptop.join("carol");
    laptop.ok(&["ask", "why", "-m", "Why?"]);
    let removal = id(&team.seats[0].ok(&["charter", "remove-member", "carol"]));
    team.seats[1].approve(&removal);
    take_turns(&[&team.seats[0], &team.seats[1]]);
    carol.no(6, "MEMBER_REMOVED", &["sync"]);
}
