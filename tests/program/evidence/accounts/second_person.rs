//! Who counts as the second person of a change or a charter, and who is responsible for a rejection
//! (`ledger-spec/records.md`, sections 6 to 10, and `accounts.md`, section 8).

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Verdict};
use serde_json::{Value, json};
use testutils::lab::{self, approve, override_of, prevote, review, withdraw};

use super::borderline::accounts;
use super::crew::{Crew, Mode, Name, hire, member, remove, replace_key, rule_of_approvers};
use super::ledger::MAIN;
use super::office::{COMMAND, set_command};
use super::project::Server;
use super::write_vector;

const ALONE: &str = "without-second-person";

type Edit = fn(&mut Value);

/// What Erin can change alone, and Frank must consent to.
const SAFEGUARDS: [(&str, Edit); 6] = [
    ("command", |it| set_command(it, "true")),
    ("tester", |it| member(it, "dave")["kind"] = json!("ci")),
    ("newcomer", |it| hire(it, "gina")),
    ("own-key", |it| {
        replace_key(it, "erin", "erin-2");
        it["policy"]["override"] = Value::Null;
    }),
    ("override", |it| it["policy"]["override"] = Value::Null),
    ("more-tests", |it| {
        it["rules"]["checks"][0]["count"] = json!(2)
    }),
];

fn record_of(report: &Value, id: EntryId) -> &Value {
    let mut records = report["records"].as_array().unwrap().iter();
    records.find(|it| it["proposal"] == json!(id)).unwrap()
}

/// Returns the kind of each exception of a change, with those who are responsible.
fn exceptions(server: &Server, id: EntryId) -> Value {
    let report = server.report(&[]);
    let all = record_of(&report, id)["exceptions"].as_array().unwrap();
    all.iter()
        .map(|it| json!([it["kind"], it["responsible"]]))
        .collect()
}

fn printed(server: &Server, args: &[&str]) -> String {
    let output = server.run(args);
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

fn write_class(name: &str, crew: &Crew, charter: EntryId, class: &str) {
    write_vector(&format!("safeguard-{name}-{class}"), || {
        let mut vector = crew.project.ledger.vector(&crew.project.refs);
        vector["about"] = json!(format!("one person changes a safeguard: {name}"));
        vector["accounts"] = accounts(&crew.project.server().report(&["--commits"]));
        vector["classes"] = json!({format!("safeguards {charter}"): class});
        if ["newcomer", "own-key", "other-key"].contains(&name) {
            vector["classes"][format!("people {charter}")] = json!("note");
        }
        vector["head"] = Value::Null;
        vector
    });
}

#[test]
fn one_persons_change_of_a_safeguard_is_an_exception_until_the_other_does_what_next_asks() {
    for (name, edit) in SAFEGUARDS {
        let mut crew = Crew::office();
        let id = crew.amend(&["erin"], edit);
        let server = crew.project.server();
        assert_eq!(server.kinds(&[]), [ALONE], "{name}");
        assert_eq!(server.charters_for("frank"), [id], "{name}");
        write_class(name, &crew, id, "exception");

        crew.say("frank", approve(id));
        let server = crew.project.server();
        assert!(server.passes_strictly(&[]), "{name}");
        assert_eq!(server.charters_for("frank"), [], "{name}");
        write_class(name, &crew, id, "note");
    }
}

#[test]
fn neither_a_newcomer_nor_an_agent_nor_a_refusal_ends_the_exception() {
    let mut crew = Crew::office();
    let id = crew.amend(&["erin"], |it| hire(it, "gina"));
    crew.say("gina", approve(id));
    crew.say("bob", approve(id));
    crew.say("frank", review(id, Verdict::Reject));
    let server = crew.project.server();
    assert_eq!(server.kinds(&[]), [ALONE]);
    for member in ["erin", "frank", "gina"] {
        assert_eq!(server.charters_for(member), [], "{member}");
    }
}

#[test]
fn nobody_is_asked_who_is_not_there_or_whom_the_rules_do_not_ask_for() {
    let mut crew = Crew::office();
    let id = crew.amend(&["erin"], |it| replace_key(it, "frank", "frank-2"));
    write_class("other-key", &crew, id, "note");
    let change = crew.propose("erin");
    crew.land_tested(change, &["frank-2"]);
    let server = crew.project.server();
    assert!(server.passes_strictly(&[]));
    let report = server.report(&[]);
    let person = &record_of(&report, change)["other_people"][0];
    assert_eq!(person["is_vouched_by_author"], true);

    // Here an author's own approval counts.
    let mut crew = Crew::new(Mode::RuleForChanges, &["erin", "frank"]);
    crew.amend(&["erin"], |it| remove(it, "frank"));
    assert!(crew.project.server().passes_strictly(&[]));
}

#[test]
fn a_change_that_passed_one_persons_command_has_not_passed_its_tests() {
    let mut crew = Crew::office();
    let weaker = crew.amend(&["erin"], |it| set_command(it, "true"));
    let broken = crew.propose(crew.coder());
    crew.land_tested(broken, &["erin"]);
    let restored = crew.amend(&["erin"], |it| set_command(it, COMMAND));
    let sound = crew.propose(crew.coder());
    crew.land_tested(sound, &["erin"]);

    let text = crew.project.server().audit(&[]);
    let commit = crew.commit_of(broken).short();
    let sentence = format!("The tests passed for 1 of 2 changes. The other one is {commit} ");
    assert!(text.contains(&sentence), "{text}");
    assert!(text.contains("Rules changed by one person (2)"), "{text}");

    crew.say("frank", approve(weaker));
    crew.say("frank", approve(restored));
    let text = crew.project.server().audit(&[]);
    assert!(
        text.contains("The tests passed for all 2 changes."),
        "{text}"
    );
    assert!(text.contains("Nothing needs attention."), "{text}");
}

#[test]
fn a_successor_marks_the_keys_that_its_founder_adds_and_may_not_change_the_tests() {
    for (approver, is_marked) in [("frank", Value::Null), ("gina", json!(true))] {
        let mut crew = Crew::office();
        crew.recover("erin", |it| hire(it, "gina"));
        let change = crew.propose("erin");
        crew.land_tested(change, &[approver]);
        let server = crew.project.server();
        let why: Value =
            serde_json::from_slice(&server.run(&["why", "main", "--json"]).stdout).unwrap();
        for answer in [&server.report(&[]), &why["data"]] {
            let person = &record_of(answer, change)["other_people"][0];
            assert_eq!(person["name"], approver);
            assert_eq!(person["is_vouched_by_author"], is_marked, "{approver}");
        }
    }
    let mut crew = Crew::office();
    crew.recover("erin", |it| set_command(it, "true"));
    assert_eq!(crew.project.server().kinds(&[]), [ALONE]);
}

#[test]
fn whoever_proposed_a_commit_is_no_second_person_of_a_change_that_lets_it_in() {
    for (approvers, others) in [
        (&["erin"][..], Value::Null),
        (
            &["erin", "frank"],
            json!([{"name": "frank", "basis": "signed"}]),
        ),
    ] {
        let mut crew = Crew::office();
        let own = crew.propose("erin");
        crew.say("erin", withdraw(own));
        let change = crew.propose_on_top(own);
        crew.land_tested(change, approvers);
        let server = crew.project.server();
        let report = server.report(&[]);
        assert_eq!(
            record_of(&report, change)["further_authors"],
            json!(["erin"])
        );
        assert_eq!(record_of(&report, change)["other_people"], others);
        let expected = match approvers {
            [only] => json!([["self-approval", [only]]]),
            _ => json!([]),
        };
        assert_eq!(exceptions(&server, change), expected);
    }
}

#[test]
fn a_tag_or_a_merge_of_decided_commits_has_no_further_author_but_one_of_an_undecided_commit_has() {
    const RELEASE: &str = "refs/heads/release/1";
    let mut crew = Crew::office();
    let land = |crew: &mut Crew, name: &str, to| {
        let id = crew.project.propose("dave", name, to);
        crew.test(id, true);
        crew.decide(id, &["erin"]);
        crew.project.refs.insert(name.to_owned(), to);
        id
    };
    let start = crew.project.refs[MAIN];
    land(&mut crew, RELEASE, start);
    // Her first version is never decided, but its commit comes in with the second one.
    let first = crew.propose("erin");
    let below = crew.commit_of(first);
    let top = crew.project.ledger.commit(Some(below), false);
    let second = crew.project.propose("erin", MAIN, top);
    crew.land_tested(second, &["frank"]);
    let third = crew.propose("dave");
    crew.land_tested(third, &["frank"]);
    let main = crew.project.refs[MAIN];
    land(&mut crew, RELEASE, main);
    land(&mut crew, "refs/tags/v1", main);
    assert!(crew.project.server().passes_strictly(&[]));

    let undecided = crew.propose("erin");
    let commit = crew.commit_of(undecided);
    let tag = land(&mut crew, "refs/tags/v2", commit);
    let expected = json!([["self-approval", ["erin"]]]);
    assert_eq!(exceptions(&crew.project.server(), tag), expected);
}

#[test]
fn an_approver_whom_a_commit_names_gets_a_mark_and_no_exception() {
    // Each commit of these projects is by Ann.
    let mut crew = Crew::new(Mode::Table, &["ann", "frank"]);
    let change = crew.land("frank", &["ann"]);
    let server = crew.project.server();
    let report = server.report(&[]);
    let person = &record_of(&report, change)["other_people"][0];
    assert_eq!(person["is_git_author"], true);
    assert!(server.passes_strictly(&[]));
    let text = server.audit(&[]);
    assert_eq!(text.matches("that person's Git name").count(), 1, "{text}");
    assert!(!text.contains("also a Git author"), "{text}");
    assert!(
        server
            .audit(&["--format=csv"])
            .contains("ann (also a Git author)")
    );
    assert!(attest(&server, "4").contains("SLSA_SOURCE_LEVEL_4"));
}

#[test]
fn only_those_who_knew_a_rejection_are_responsible_for_it() {
    // How many of the steps to the decision come before the rejection of the replaced version.
    for (steps_before, expected) in [
        (
            0,
            json!([["over-objection", ["alice", "bob", "carol", "erin"]]]),
        ),
        (1, json!([["over-objection", ["alice", "bob", "carol"]]])),
        (3, json!([["over-objection", ["carol"]]])),
        (4, json!([])),
        (7, json!([])),
    ] {
        let mut crew = Crew::office();
        let first = crew.propose("dave");
        let commit = crew.project.commit_on_main();
        let ledger = &mut crew.project.ledger;
        let revised = ledger.proposal(MAIN, Some(crew.project.refs[MAIN]), commit);
        let id = ledger
            .lab
            .say("dave", vec![Statement::Propose(revised), withdraw(first)]);
        crew.test(id, true);
        let voters: [Name; 3] = ["alice", "bob", "carol"];
        for step in 0..=7 {
            if step == steps_before {
                // He has not synced since he read the first version.
                let lab = &mut crew.project.ledger.lab;
                let parents = lab.above("frank", &[first]);
                let rejection = review(first, Verdict::Reject);
                lab.entry("frank", lab.ledger, &parents, vec![rejection]);
            }
            let lab = &crew.project.ledger.lab;
            match step {
                0 => crew.say("erin", approve(id)),
                1..=3 => crew.say(voters[step - 1], prevote(id, 0)),
                4..=6 => {
                    let vote = lab.precommit(voters[step - 4], lab.ledger, id, 0);
                    crew.say(voters[step - 4], vote);
                }
                _ => {}
            }
        }
        crew.project.refs.insert(MAIN.to_owned(), commit);
        let server = crew.project.server();
        assert_eq!(exceptions(&server, id), expected, "{steps_before}");
        let is_honest = expected == json!([]);
        assert_eq!(server.passes_strictly(&[]), is_honest, "{steps_before}");
        let csv = server.audit(&["--format=csv"]);
        assert_eq!(csv.contains("standing-objection"), !is_honest, "{csv}");
    }
}

#[test]
fn next_tells_the_other_approver_of_an_override_until_she_has_signed_again() {
    let mut crew = Crew::office();
    let change = crew.propose("erin");
    let statements = vec![approve(change), override_of(change)];
    crew.project.ledger.lab.say("erin", statements);
    crew.land_tested(change, &[]);
    let is_told = |crew: &Crew, member| {
        let text = printed(&crew.project.server(), &["next", "--as", member]);
        text.contains(&format!(
            "erin approved {} \"Add files\" by an override",
            change.short()
        ))
    };
    assert!(is_told(&crew, "frank"));
    assert!(!is_told(&crew, "erin") && !is_told(&crew, "dave"));
    crew.say("frank", lab::comment_on(change));
    assert!(!is_told(&crew, "frank"));
}

#[test]
fn a_new_holder_of_an_unchanged_override_is_a_change_of_people() {
    let mut crew = Crew::office();
    let both = ["erin", "frank"];
    crew.amend(&both, |it| {
        it["policy"]["override"] = json!({"kind": "human"})
    });
    assert_eq!(crew.project.server().kinds(&[]), ["rules-weakened"]);
    let charter = crew.amend(&both, |it| hire(it, "gina"));
    let kinds = crew.project.server().kinds(&[]);
    assert_eq!(kinds, ["rules-weakened", "rules-changed"]);
    crew.amend(&both, |it| {
        it["policy"]["override"] = json!({"kind": "agent"})
    });
    let kinds = crew
        .project
        .server()
        .kinds(&["--from", &charter.to_string()]);
    assert!(kinds.contains(&"rules-weakened".to_owned()), "{kinds:?}");
}

fn attest(server: &Server, level: &str) -> String {
    let key = server.world.key("auditor").display().to_string();
    let file = format!("../level-{level}.json");
    let uri = "https://example.org/app";
    let options = [
        "--key",
        &key,
        "-o",
        &file,
        "--level",
        level,
        "--resource-uri",
        uri,
    ];
    printed(server, &[&["attest", "main"], &options[..]].concat())
}

#[test]
fn attest_says_since_when_level_4_holds_and_warns_unless_the_rules_demand_two_people() {
    const CAVEAT: &str = "demands two people for every change";
    let mut crew = Crew::new(Mode::Table, &["erin", "frank"]);
    crew.land("dave", &["erin"]);
    let since = crew.land("frank", &["erin"]);
    let server = crew.project.server();
    let text = attest(&server, "4");
    assert!(
        text.contains(&format!("since decision {}", since.short())),
        "{text}"
    );
    assert!(text.contains("for the last 1 of 2 decisions"), "{text}");
    assert!(text.contains(CAVEAT), "{text}");
    assert!(!attest(&server, "3").contains(CAVEAT));

    // Frank is an author of this one, which the tally cannot see.
    let own = crew.propose("frank");
    let change = crew.propose_on_top(own);
    crew.land_proposal(change, &["erin", "frank"]);
    assert!(attest(&crew.project.server(), "4").contains("LEVEL_NOT_MET"));

    crew.mode = Mode::RuleForChanges;
    crew.amend(&["erin"], |it| {
        it["approval"]["changes"] = rule_of_approvers(2, false)
    });
    crew.land("dave", &["erin", "frank"]);
    let text = attest(&crew.project.server(), "4");
    assert!(
        text.contains("SLSA_SOURCE_LEVEL_4") && !text.contains(CAVEAT),
        "{text}"
    );
}

#[test]
fn attest_warns_if_another_protected_ref_fails() {
    const RELEASE: &str = "refs/heads/release/1";
    let mut crew = Crew::new(Mode::Requirement, &["erin"]);
    crew.land("dave", &["erin"]);
    let main = crew.project.refs[MAIN];
    let created = crew.project.propose("dave", RELEASE, main);
    crew.decide(created, &["erin"]);
    crew.project.refs.insert(RELEASE.to_owned(), main);
    assert!(!attest(&crew.project.server(), "1").contains("WARNING"));

    let bypass = crew.project.commit_on_main();
    crew.project.refs.insert(RELEASE.to_owned(), bypass);
    let text = attest(&crew.project.server(), "1");
    assert!(
        text.contains("fails for another protected ref: release/1"),
        "{text}"
    );
}

#[test]
fn the_changes_of_an_earlier_ledger_that_is_missing_are_unknown_and_no_bypass() {
    let mut crew = Crew::office();
    let old = crew.propose("erin");
    crew.land_tested(old, &["frank"]);
    let commit = crew.commit_of(old);
    crew.recover("erin", |_| {});
    let new = crew.propose("erin");
    crew.land_tested(new, &["frank"]);
    let earlier = crew.project.ledger.earlier.as_mut().unwrap();
    let genesis = earlier.tally.dag().charter(earlier.ledger).unwrap();
    *earlier = lab::Lab::found("alice", genesis.charter.clone());

    let report = crew.project.server().report(&["--commits"]);
    assert_eq!(accounts(&report)[MAIN][commit.to_string()], "unknown");
}
