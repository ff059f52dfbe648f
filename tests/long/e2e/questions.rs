//! Tests questions and answers, and that nobody approves a charter without having seen it.

use serde_json::{Value, json};
use testutils::world::{Seat, Team, id};

/// A team that has asked where it keeps recipes.
fn asked() -> Team {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let question = [
        "ask",
        "storage",
        "-m",
        "Where are recipes?",
        "--option",
        "SQLite",
    ];
    team.seats[0].ok(&question);
    team.sync(1);
    team
}

fn decide(team: &Team, seat: &Seat, answer: &str) -> String {
    let proposal = id(&seat.ok(&["answer", "storage", answer, "-m", "Because."]));
    for other in &team.seats {
        other.approve(&proposal);
    }
    team.settle(&proposal);
    team.sync(1);
    proposal
}

fn the_question(seat: &Seat) -> Value {
    let list = seat.ok(&["questions", "storage"]);
    list["questions"]["shown"][0].clone()
}

#[test]
fn an_answer_counts_once_it_is_decided_and_the_next_one_supersedes_it() {
    let team = asked();
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let misspelled = ["answer", "storge", "SQLite", "-m", "Because."];
    alice.no(3, "NOT_FOUND", &misspelled);
    bob.git(&["checkout", "-q", "--detach", "origin/main"]);
    bob.commit("schema", "a table");
    let change = ["propose", "-m", "a table", "--because", "storage"];
    bob.no(6, "NOT_DECIDED", &change);

    let first = decide(&team, alice, "SQLite");
    alice.no(
        6,
        "NOTHING_TO_PROPOSE",
        &["answer", "storage", "SQLite", "-m", "Again."],
    );
    let proposal = id(&bob.ok(&change));

    alice.sync();
    let next = ["answer", "storage", "Plain files", "-m", "Simpler."];
    let planned = alice.ok(&[&next[..], &["--dry-run"]].concat());
    let changes = [&planned["supersedes"], &planned["outdated"]];
    assert_eq!(changes, [&json!(first), &json!([proposal])]);
    let again = ["ask", "storage", "-m", "And pictures?", "--dry-run"];
    assert_eq!(alice.ok(&again)["same_slug"].as_array().unwrap().len(), 1);
    assert_eq!(alice.sync()["entries"], json!([]), "nothing was signed");
    let second = decide(&team, bob, "Plain files");

    let answers = the_question(alice)["answers"].clone();
    let decided = [&answers[0]["id"], &answers[1]["id"]];
    assert_eq!(decided, [&json!(first), &json!(second)]);
    // The change still rests on the first answer. A reviewer sees that another answer has
    // superseded it.
    let cited = alice.ok(&["show", &proposal])["because"][0].clone();
    assert_eq!(
        (&cited["answer"], &cited["superseded_by"]),
        (&json!("SQLite"), &json!(second))
    );
}

#[test]
fn of_two_answers_at_most_one_is_decided() {
    let team = asked();
    team.patience("50ms");
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let rivals = [(alice, "SQLite"), (bob, "Plain files")]
        .map(|(seat, answer)| seat.ok(&["answer", "storage", answer, "-m", "Because."]));
    for seat in &team.seats {
        rivals
            .iter()
            .for_each(|rival| seat.approve_rival(&id(rival)));
    }
    for _ in 0..60 {
        team.sync(1);
        if the_question(alice)["answers"] != json!([]) {
            break;
        }
    }
    let (here, there) = (the_question(alice), the_question(bob));
    assert_eq!(here["answers"].as_array().unwrap().len(), 1, "{here}");
    assert_eq!(here["answers"], there["answers"]);
}

#[test]
fn nobody_approves_a_charter_that_they_have_not_seen() {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let proposal = id(&alice.ok(&["charter", "protect", "refs/heads/release"]));
    let approve = ["review", &proposal, "--approve"];
    let refused = bob.no(6, "NOT_SEEN", &approve);
    let seen = refused["data"]["seen"].as_str().unwrap();
    let named = bob.no(6, "NOT_SEEN", &[&approve[..], &["--as", "bob"]].concat());
    let next = format!("git quorum approve {proposal:.12} --seen {seen:.12} --as bob");
    assert_eq!(named["next"], next);
    let other = "0".repeat(seen.len());
    bob.no(6, "NOT_SEEN", &[&approve[..], &["--seen", &other]].concat());
    assert_eq!(bob.ok(&["show", &proposal])["proposal"]["state"], "open");
    bob.ok(&[&approve[..], &["--seen", seen]].concat());
    team.settle(&proposal);
}

#[test]
fn one_member_cannot_keep_the_others_busy_with_questions() {
    let team = Team::new(&["alice", "bob", "carol", "dave"]);
    let [alice, bob, carol, _] = team.seats.as_slice() else {
        panic!()
    };
    let asks = |seat: &Seat, slug: &str| seat.ok(&["ask", slug, "-m", "Which one?"]);
    let asked_to_answer = |seat: &Seat| {
        seat.sync();
        let tasks = seat.ok(&["next"]).to_string();
        tasks.matches("git quorum answer").count()
    };
    for slug in ["storage", "licence", "colour"] {
        asks(alice, slug);
    }
    assert_eq!((asked_to_answer(alice), asked_to_answer(carol)), (3, 0));
    // One member may be faulty. So other members see a question as a task only if two members ask
    // it.
    asks(bob, "storage");
    assert_ne!(asked_to_answer(carol), 0);
}

/// How many questions wait for an answer, as a clone tells it.
fn unanswered(seat: &Seat) -> Value {
    seat.sync();
    seat.ok(&["status"])["questions"].clone()
}

#[test]
fn whoever_asked_a_question_can_withdraw_it() {
    let team = asked();
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    bob.no(6, "WOULD_NOT_COUNT", &["withdraw", "storage"]);
    let withdrawn = alice.run(&["withdraw", "storage"]);
    assert!(
        withdrawn.out.starts_with("withdrawn: question "),
        "{withdrawn:?}"
    );
    for seat in [alice, bob] {
        assert_eq!(unanswered(seat), json!(0));
        assert_eq!(seat.ok(&["next"])["tasks"]["shown"], json!([]));
        assert_eq!(the_question(seat)["withdrawn"], true);
    }
    // Somebody else still wants an answer.
    decide(&team, bob, "SQLite");
    assert_eq!(the_question(alice)["answers"][0]["answer"], "SQLite");
    alice.no(6, "ALREADY_DECIDED", &["withdraw", "storage"]);
}

#[test]
fn one_answer_settles_two_questions_with_one_name() {
    let team = asked();
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    bob.ok(&["ask", "storage", "-m", "Which database?"]);
    alice.sync();
    assert_eq!(unanswered(alice), json!(2));
    let answer = decide(&team, bob, "SQLite");
    for seat in [alice, bob] {
        assert_eq!(unanswered(seat), json!(0));
    }
    let list = alice.ok(&["questions"])["questions"]["shown"].clone();
    let settled = [&list[0]["answers"][0]["id"], &list[1]["settled_by"]["id"]];
    assert!(settled.contains(&&json!(answer)), "{list}");
    // Whoever asks again knows the answer, and wants another one.
    bob.ok(&["ask", "storage", "-m", "Is that fast enough?"]);
    assert_eq!(unanswered(alice), json!(1));
}

#[test]
fn nobody_is_told_to_answer_a_question_whose_twin_has_a_proposed_answer() {
    let team = asked();
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let twin = bob.run(&["ask", "storage", "-m", "In which files?"]);
    assert!(twin.out.ends_with("git quorum questions\n"), "{twin:?}");
    let answer = id(&alice.ok(&["answer", "storage", "SQLite", "-m", "One file."]));
    bob.sync();
    let tasks = bob.ok(&["next"])["tasks"]["shown"].take();
    let kinds: Vec<_> = tasks
        .as_array()
        .unwrap()
        .iter()
        .map(|task| &task["kind"])
        .collect();
    assert_eq!(kinds, ["review"]);

    bob.commit("store.rs", "early");
    let early = ["propose", "-m", "Store", "--because", "storage"];
    let hint = bob.no(6, "NOT_DECIDED", &early)["hint"].take();
    assert_eq!(hint, format!("git quorum status {}", &answer[..12]));
}
