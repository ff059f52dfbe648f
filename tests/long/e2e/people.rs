//! People beside agents: approvers, roles, and what a person is told without a watcher.

use serde_json::{Value, json};
use testutils::fixtures::bypass::slip;
use testutils::fixtures::team::{app, has_landed, soon};
use testutils::world::{Seat, Team, id, script_args};

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

fn directory_of(app: &Seat, name: &str) -> Seat {
    app.at(app.world.path(&format!("app-{name}")))
}

fn names(list: &Value) -> Vec<&str> {
    let items = list.as_array().unwrap().iter();
    items.map(|it| it["name"].as_str().unwrap()).collect()
}

/// Lets the agents `a` and `b` vote and land, and nobody else.
fn let_agents_work(app: &Seat) {
    for _ in 0..4 {
        app.works("git quorum team watch --once --as a --as b");
    }
}

#[test]
fn a_change_needs_an_approver_but_not_her_machine_and_her_proposal_is_her_approval() {
    let app = app();
    app.ok(&words(
        "team new a b --approver erin --approver frank --no-passphrase",
    ));
    let [a, b, erin] = ["a", "b", "erin"].map(|it| directory_of(&app, it));
    app.git(&["config", "quorum.patience", "50ms"]);
    let one = a.propose("one");
    b.approve(&one);
    let_agents_work(&app);
    let waiting = a.ok(&["status", &one]);
    assert_eq!(waiting["proposal"]["missing"], json!(["erin", "frank"]));

    let two = erin.propose("two");
    let (_, notes) = erin.noted(&["approve", &one]);
    assert!(!notes.contains("watch"), "{notes}");
    a.approve(&two);
    b.approve(&two);
    let have_landed = || {
        let_agents_work(&app);
        has_landed(&app, "one") && has_landed(&app, "two")
    };
    soon(have_landed, || a.run(&["status"]).out);

    a.ok(&["verify", "--strict"]);
    let audit = a.ok(&["audit"]);
    let records = audit["records"].as_array().unwrap();
    let own = records.iter().find(|it| it["title"] == "two").unwrap();
    assert_eq!(own["exceptions"], json!([]));
    assert_eq!(own["other_people"], Value::Null);
    let seen = records.iter().find(|it| it["title"] == "one").unwrap();
    assert_eq!(names(&seen["other_people"]), ["erin"]);
    // A question has no requirement, so her approval of her own answer would not count.
    erin.ok(&["ask", "colour", "-m", "Which?"]);
    erin.ok(&["answer", "colour", "red", "-m", "Why not?"]);
}

#[test]
fn every_line_that_says_who_approved_names_the_approver() {
    let app = app();
    app.ok(&words("team new a --approver erin --no-passphrase"));
    let [a, erin] = ["a", "erin"].map(|it| directory_of(&app, it));
    let change = a.propose("one");
    let answer = erin.works(&format!("git quorum approve {change}"));
    assert!(answer.contains("(a), also approved by erin"), "{answer}");
    let log = a.works("git quorum watch --once --land");
    assert!(log.contains("; approved by a and erin)"), "{log}");
    for line in ["git quorum propose --wait", "git quorum why origin/main"] {
        let text = a.works(line);
        assert!(text.contains("approved by a and erin"), "{line}: {text}");
    }
    let view = &a.ok(&["status", &change])["proposal"];
    assert_eq!(view["approved_by"], json!(["a", "erin"]));
    assert_eq!(view["approvals"], json!(["a"]));

    let server = app.world.path("server.git");
    slip(&app.world.seat("operator", server.to_str().unwrap()));
    let ratified = a.propose_ratifying("keep");
    erin.approve(&ratified);
    a.works("git quorum watch --once --land");
    assert!(
        a.works("git quorum audit")
            .contains("accepted by a and erin")
    );
}

#[test]
fn a_sole_approver_signs_her_consent_to_a_newcomer_although_no_rule_counts_it() {
    let app = app();
    app.ok(&words("team new a b --approver erin --no-passphrase"));
    let [a, b, erin] = ["a", "b", "erin"].map(|it| directory_of(&app, it));
    let key = format!("{}.pub", app.world.key("gina").display());
    let (hire, notes) = a.noted(&["charter", "add-member", "gina", &key, "--kind=human"]);
    let hire = id(&hire);
    assert!(notes.contains("unless erin consents"), "{notes}");
    b.approve(&hire);
    let_agents_work(&app);
    assert_eq!(a.state(&hire), "decided");
    a.no(7, "VERIFICATION_FAILED", &["verify", "--strict"]);

    erin.approve(&hire);
    a.sync();
    a.ok(&["verify", "--strict"]);
    assert!(!a.works("git quorum status --all").contains("NOT_A_VOTER"));
    let other = id(&a.ok(&words("charter protect refs/tags/*")));
    let seen = a.ok(&["charter", "show", &other])["digest"].take();
    erin.no(
        6,
        "WOULD_NOT_COUNT",
        &["approve", &other, "--seen", seen.as_str().unwrap()],
    );
}

#[test]
fn no_approver_is_warned_of_a_newcomer_to_whom_her_colleague_consents() {
    let app = app();
    app.ok(&words(
        "team new a --approver erin --approver frank --no-passphrase",
    ));
    let [a, erin, frank] = ["a", "erin", "frank"].map(|it| directory_of(&app, it));
    let key = format!("{}.pub", app.world.key("gina").display());
    let hire = id(&a.ok(&["charter", "add-member", "gina", &key, "--approver"]));
    let is_warned = || frank.works("git quorum sync").contains("WEAKENS");
    assert!(is_warned());
    erin.approve(&hire);
    assert!(!is_warned());
}

#[test]
fn an_approver_who_overrides_the_quorum_for_her_own_change_needs_attention() {
    let app = app();
    app.ok(&words(
        "team new a b --approver erin --override erin --no-passphrase",
    ));
    let erin = directory_of(&app, "erin");
    erin.commit("fix", "fix");
    erin.ok(&["propose", "--override", "-m", "The site is down"]);
    let_agents_work(&app);
    let audit = erin.ok(&["audit"]);
    let exceptions = audit["records"][0]["exceptions"].as_array();
    let mut exceptions = exceptions.unwrap().iter();
    let own = exceptions.find(|it| it["kind"] == "self-approval");
    assert_eq!(own.unwrap()["weight"], "attention");
}

#[test]
fn approvers_guard_the_charter_only_if_one_of_them_can_be_removed() {
    let guarded = ["approver", "approver-for-charter"];
    for (arguments, requirements, has_few_voters) in [
        ("a e --approver e --no-passphrase", &guarded[..1], true),
        (
            "a b c d --approver e --approver f --no-passphrase",
            &guarded[..],
            false,
        ),
    ] {
        let app = app();
        let (_, notes) = app.noted(&words(&format!("team new {arguments} --check true")));
        let charter = app.ok(&["charter", "show"])["charter"].take();
        assert_eq!(names(&charter["rules"]["requirements"]), requirements);
        let mut members = charter["members"].as_array().unwrap().iter();
        let e = members.find(|it| it["name"] == "e").unwrap();
        assert_eq!(
            json!([e["kind"], e["vote"], e["roles"]]),
            json!(["human", false, ["approver"]])
        );
        assert_eq!(notes.contains("do not guard"), requirements.len() == 1);
        assert_eq!(notes.contains("fewer than four"), has_few_voters);
    }
}

#[test]
fn a_newcomer_asks_to_be_an_approver_and_a_mixed_team_names_that_option() {
    let app = app();
    app.ok(&words("team new a --approver erin --no-passphrase"));
    let [a, erin] = ["a", "erin"].map(|it| directory_of(&app, it));
    let server = app.world.path("server.git");
    let frank = app.world.seat("frank", server.to_str().unwrap());

    let (request, notes) = frank.noted(&words("join --as frank --request"));
    let planned = a.works(&format!(
        "{} --dry-run",
        request["command"].as_str().unwrap()
    ));
    for text in [notes, planned] {
        assert!(
            text.contains("--kind human") && text.contains("--approver"),
            "{text}"
        );
    }

    let request = frank.ok(&words(
        "join --as frank --request --approver --no-passphrase",
    ));
    let command = request["command"].as_str().unwrap();
    let proposed = a.sh(&format!("{command} --no-approve --json")).out;
    let envelope: serde_json::Value = serde_json::from_str(&proposed).unwrap();
    let hire = id(&envelope["data"]);
    erin.approve(&hire);
    a.approve(&hire);
    a.sync();
    let (joined, notes) = frank.noted(&["join", "--genesis", &a.git(&["config", "quorum.ledger"])]);
    assert_eq!(joined["member"], "frank");
    assert!(!notes.contains("team watch"), "{notes}");

    // Two approvers guard the charter, so the only voter no longer changes it alone.
    let guarded = id(&a.ok(&words("charter unrequire approver")));
    a.sync();
    assert_eq!(a.state(&guarded), "open");
    let refused = erin.no(2, "BAD_CHARTER", &words("charter remove-member frank"));
    assert_eq!(
        refused["next"],
        "git quorum charter unrequire approver-for-charter"
    );
}

#[test]
fn only_a_person_whose_vote_is_missing_hears_of_her_watcher() {
    let app = app();
    app.ok(&words("team new a b carol --human carol"));
    let [a, b, carol] = ["a", "b", "carol"].map(|it| directory_of(&app, it));
    let names_watcher = |seat: &Seat, change: &str| {
        let (_, notes) = seat.noted(&["approve", change]);
        notes.contains("team watch")
    };
    let one = a.propose("one");
    assert!(names_watcher(&carol, &one));
    assert!(!names_watcher(&b, &one));
    let_agents_work(&app);
    assert!(!names_watcher(&carol, &one));
}

#[test]
fn a_role_that_no_rule_uses_is_named_and_override_is_no_such_role() {
    let team = Team::with_options(&["alice"], &["--format", "3"]);
    let alice = &team.seats[0];
    let give = words("charter role alice --give override");
    let refused = alice.no(2, "USAGE", &give);
    assert_eq!(refused["next"], "git quorum charter set --override alice");

    let (_, notes) = alice.noted(&words("charter role alice --give lead"));
    assert!(notes.contains("No rule uses the role lead"), "{notes}");
    let is_marked = || alice.run(&["charter", "show"]).out.contains("no rule uses");
    assert!(is_marked());
    alice.ok(&words("charter set --override role=lead"));
    assert!(!is_marked());
    let refused = alice.no(2, "USAGE", &give);
    assert_eq!(refused["next"], "git quorum charter role alice --give lead");
}

#[test]
fn readers_fetch_for_an_unknown_id_and_for_no_other() {
    let team = Team::new(&["alice", "bob"]);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    let mut last = String::new();
    for command in ["show", "diff", "status"] {
        last = alice.propose(command);
        bob.ok(&[command, &last]);
    }
    alice.propose("unseen");
    for command in ["show", "diff", "status"] {
        bob.ok(&[command, &last]);
    }
    assert!(!bob.run(&["next", "--all"]).out.contains("unseen"));
    bob.no(3, "NOT_FOUND", &["show", "0123456789ab"]);
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn next_fetches_on_a_terminal() {
    let team = Team::new(&["alice", "bob"]);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    alice.propose("one");
    assert!(!bob.works("git quorum next").contains("one"));
    let arguments = script_args("'git quorum next'").join(" ");
    assert!(
        bob.works(&format!("script {arguments}"))
            .contains("\"one\"")
    );
}

#[test]
fn a_notifier_hears_of_each_task_once() {
    let team = Team::with_seats(&["alice", "bob", "carol", "dave"], 3);
    let [alice, bob, carol] = &team.seats[..] else {
        panic!()
    };
    team.world.script("tell", r#"cat >>"$HOME/events""#);
    let notify = format!("--notify={}", team.world.path("tell").display());
    let new_tasks = |seat: &Seat| {
        let file = team.world.path("home/events");
        std::fs::write(&file, "").unwrap();
        assert_eq!(seat.run(&["watch", "--once", &notify]).code, 0);
        let text = std::fs::read_to_string(file).unwrap();
        let events = serde_json::Deserializer::from_str(&text).into_iter::<Value>();
        let tasks = events
            .map(Result::unwrap)
            .filter(|it| it["event"] == "task");
        Value::from_iter(tasks.map(|it| json!([it["member"], it["kind"], it["title"]])))
    };
    let one = alice.propose("one");
    assert_eq!(new_tasks(bob), json!([["bob", "review", "one"]]));
    assert_eq!(new_tasks(alice), json!([]));
    carol.ok(&["reject", &one, "-m", "It panics."]);
    assert_eq!(new_tasks(bob), json!([]));
    assert_eq!(new_tasks(alice), json!([["alice", "revise", "one"]]));
}

#[test]
fn a_tag_and_a_backport_are_named_for_what_they_are() {
    let protect = [
        "--protect",
        "refs/tags/*",
        "--protect",
        "refs/heads/release/*",
    ];
    let team = Team::with_options(&["alice"], &protect);
    let alice = &team.seats[0];
    team.decide("one");
    let tagged = alice.works("git quorum propose HEAD --onto refs/tags/v1 -m v1");
    assert!(tagged.contains("which has landed on main"), "{tagged}");

    alice.works("git quorum propose HEAD --onto release/1 -m release && git quorum land");
    team.decide("two");
    alice.works("git switch --detach origin/release/1");
    let fix = alice.commit("fix", "fix");
    let refused = alice.no(4, "NOT_DESCENDANT", &["propose", &fix, "-m", "Fix"]);
    let hint = refused["hint"].as_str().unwrap();
    assert!(hint.contains("--onto release/1"), "{refused}");
}
