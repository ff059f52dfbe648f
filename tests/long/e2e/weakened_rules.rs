//! A person without a vote holds a requirement, and agents change the charter.

use serde_json::{Value, json};
use testutils::world::{Seat, Team, id};

/// Alice decides alone. Sola is a person without a vote, with the role `owner`.
fn team() -> (Team, Seat) {
    let team = Team::new(&["alice"]);
    add_member(&team, "sola");
    let sola = team.world.seat("sola", team.server.to_str().unwrap());
    sola.join("sola");
    (team, sola)
}

fn add_member(team: &Team, name: &str) -> String {
    let key = format!("{}.pub", team.world.key(name).display());
    let options = ["--kind", "human", "--no-vote", "--role", "owner"];
    id(&team.seats[0].ok(&[&["charter", "add-member", name, &key][..], &options].concat()))
}

/// Runs `charter` with these words. Returns the proposal and the notes.
fn charter(seat: &Seat, words: &str) -> (String, String) {
    let args: Vec<_> = ["charter"].into_iter().chain(words.split(' ')).collect();
    let (data, notes) = seat.noted(&args);
    (id(&data), notes)
}

fn exception(seat: &Seat, question: &str) -> Value {
    let report = seat.ok(&["audit"]);
    let mut all = report["exceptions"].as_array().unwrap().iter();
    all.find(|it| it["question"] == question).unwrap()["decisions"].clone()
}

#[test]
fn a_holder_is_told_of_a_proposed_and_of_a_decided_drop() {
    let (team, sola) = team();
    let alice = &team.seats[0];
    charter(alice, "require ci --member sola --path /ci/");
    assert!(!sola.noted(&["sync"]).1.contains("which you hold"));
    let (drop, _) = charter(alice, "unrequire ci --no-approve");
    let assert_told = |state: &str| {
        let words = format!("The {state} charter {drop:.12} DROPS the rule ci");
        for command in [&["sync"][..], &["next"], &["status"], &["watch", "--once"]] {
            let run = sola.run(command);
            assert!(run.err.contains(&words), "{command:?}: {run:?}");
        }
    };
    assert_told("proposed");
    alice.approve(&drop);
    // A later charter does not hide it.
    charter(alice, "set --patience 20");
    assert_told("decided");
    assert!(!alice.noted(&["sync"]).1.contains("which you hold"));

    let open = id(&alice.ok(&["charter", "set", "--patience", "30", "--no-approve"]));
    sola.ok(&["comment", &open, "-m", "Where is my rule?"]);
    assert!(!sola.noted(&["sync"]).1.contains("which you hold"));
}

#[test]
fn the_audit_lists_each_way_to_weaken_a_rule_and_no_tightening() {
    let (team, _) = team();
    let alice = &team.seats[0];
    let mut weaker = Vec::new();
    for (words, is_weaker) in [
        ("require ci --role owner --path /a/", false),
        ("require ci --role owner --path /a/ --path /b/", false),
        ("require ci --role owner --path /b/", true),
        ("require ci --role owner", false),
        ("require ci --role owner --on main", true),
        ("require ci --member alice --on main", true),
        ("protect release", false),
        ("unprotect release", false),
        ("protect other", false),
        ("unprotect main", true),
        ("unrequire ci", true),
        ("require all --role owner", false),
    ] {
        let (proposal, _) = charter(alice, words);
        if is_weaker {
            weaker.push(proposal);
        }
    }
    weaker.push(add_member(&team, "tom"));
    assert_eq!(exception(alice, "weakens-rule"), json!(weaker));
}

#[test]
fn a_new_requirement_comes_with_the_command_that_guards_it() {
    let (team, sola) = team();
    let alice = &team.seats[0];
    let (_, notes) = charter(alice, "require docs --member sola");
    assert!(notes.contains("its holders and 1 more"), "{notes}");
    add_member(&team, "tom");
    let (_, notes) = charter(alice, "require ci --role owner");
    let (_, command) = notes.split_once("git quorum charter ").expect(&notes);
    let command = command.lines().next().unwrap().replace("NAME", "guard");
    assert!(!charter(alice, &command).1.contains("The quorum can remove"));
    let (drop, _) = charter(alice, "unrequire ci");
    assert_eq!(alice.state(&drop), "open");
    sola.approve(&drop);
    assert!(!sola.noted(&["sync"]).1.contains("which you hold"));
}

#[test]
fn the_approval_of_a_person_without_a_vote_counts_in_the_audit() {
    let (team, sola) = team();
    let alice = &team.seats[0];
    charter(alice, "require ci --member sola --path /guarded");
    let free = json!(team.decide("free"));
    let guarded = alice.propose("guarded");
    sola.approve(&guarded);
    team.settle(&guarded);
    for question in ["agents-only", "own-domain-only", "one-domain-only"] {
        let found = exception(alice, question);
        let found = found.as_array().unwrap();
        assert!(
            found.contains(&free) && !found.contains(&json!(guarded)),
            "{question}"
        );
    }
    assert!(alice.run(&["audit"]).out.contains("  alice, sola\n"));
}
