//! `decide` in a team without a panel, and in a long ledger.

use std::process::Stdio;

use git_quorum_core::charter::Charter;
use git_quorum_core::ledger::{AnswerProposal, Ask, Statement};
use serde_json::Value;
use testutils::forge_lab::files::write_ledger;
use testutils::formats::Formats;
use testutils::lab::{Lab, approve, charter, name, prevote};
use testutils::world::{Team, World, id};

#[test]
fn members_review_a_design_decision_like_any_proposal() {
    let team = Team::new(&["alice", "bob"]);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    let first = id(&alice.ok(&["decide", "storage", "SQLite"])["decision"]);
    assert_eq!(alice.ok(&["decide", "storage", "SQLite"])["existing"], true);
    let refused = bob.no(4, "REF_MOVED", &["decide", "storage", "Files"]);
    assert_eq!(refused["data"]["unseen"]["shown"][0]["member"], "alice");
    bob.no(
        6,
        "NOT_DECIDED",
        &["decide", "storage", "Files", "-m", "No."],
    );
    bob.approve(&first);
    team.sync(3);
    let listed = bob.run(&["decide"]).out;
    assert!(
        listed.contains("storage (by alice, in force): SQLite"),
        "{listed}"
    );
    bob.no(2, "BAD_INPUT", &["decide", "routes", " "]);
    bob.no(2, "BAD_INPUT", &["decide", "routes", &"x".repeat(20_000)]);
}

#[test]
fn a_choice_can_be_a_list_or_come_from_a_file() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    let list = alice.ok(&["decide", "routes", "- REST", "-m", "- It is simple."]);
    assert_eq!(list["decision"]["text"], "- REST\n- It is simple.");
    std::fs::write(
        alice.dir.join("choice.md"),
        "\u{feff}SQLite\r\nOne file.\r\n",
    )
    .unwrap();
    let file = alice.ok(&["decide", "storage", "-F", "choice.md", "-m", "Small."]);
    assert_eq!(file["decision"]["text"], "SQLite\nOne file.\nSmall.");
    // Standard input is empty.
    alice.no(2, "BAD_INPUT", &["decide", "layout", "-"]);
    assert_eq!(alice.run(&["decide", "layout", "--history"]).code, 2);
    let refused = alice.no(2, "BAD_NAME", &["decide", "data_model", "Tables"]);
    assert!(refused["hint"].as_str().unwrap().contains("data-model"));
}

#[test]
fn a_second_try_completes_a_failed_push_and_does_not_repeat_a_rejected_design_decision() {
    let team = Team::new(&["alice", "bob"]);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    let decide = ["decide", "storage", "SQLite"];
    alice.git(&["config", "remote.origin.pushurl", "missing.git"]);
    assert_ne!(alice.run(&decide).code, 0);
    alice.git(&["config", "--unset", "remote.origin.pushurl"]);
    let first = id(&alice.ok(&decide)["decision"]);
    assert_eq!(id(&bob.ok(&["decide"])["decisions"]["shown"][0]), first);
    bob.ok(&["reject", &first, "-m", "Two servers share the data."]);
    alice.no(6, "NOT_DECIDED", &decide);
}

#[test]
fn of_members_with_different_keys_that_decide_at_once_at_most_one_succeeds() {
    let team = Team::new(&["alice", "bob", "carol"]);
    let mut calls = Vec::new();
    for (number, seat) in team.seats.iter().enumerate() {
        let program = env!("CARGO_BIN_EXE_git-quorum");
        let mut command = team.world.command(program, &seat.dir);
        command.env("GIT_QUORUM_STATE", &seat.state);
        command.args(["decide", &format!("t{number}"), "A choice", "--json"]);
        calls.push(command.stdout(Stdio::piped()).spawn().unwrap());
    }
    let mut recorded = 0;
    for call in calls {
        let output = call.wait_with_output().unwrap();
        let envelope: Value = serde_json::from_slice(&output.stdout).unwrap();
        let is_recorded = envelope["ok"] == true;
        assert!(is_recorded || envelope["code"] == "REF_MOVED", "{envelope}");
        recorded += usize::from(is_recorded);
    }
    let listed = team.seats[0].ok(&["decide"]);
    assert!(recorded <= 1);
    assert_eq!(
        listed["decisions"]["shown"].as_array().unwrap().len(),
        recorded
    );
}

#[test]
fn the_second_attempt_of_an_agent_survives_a_race_unless_it_is_for_the_same_topic() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    let key = format!("{}.pub", team.world.key("agent").display());
    let charter = id(&alice.ok(&["charter", "add-member", "agent", &key, "--no-vote"]));
    team.seats[1].approve(&charter);
    team.settle(&charter);
    let agent = team.world.seat("agent", team.server.to_str().unwrap());
    agent.join("agent");
    // The agent signs its second attempt, and Alice decides before that reaches the server.
    let race = |topic: &str, rival_topic: &str| {
        let decide = ["decide", topic, "Mine"];
        alice.ok(&["decide"]);
        alice.ok(&["decide", &format!("before-{topic}"), "Hers"]);
        agent.no(4, "REF_MOVED", &decide);
        agent.git(&["config", "remote.origin.pushurl", "missing.git"]);
        assert_ne!(agent.run(&decide).code, 0);
        agent.git(&["config", "--unset", "remote.origin.pushurl"]);
        id(&alice.ok(&["decide", rival_topic, "Hers"])["decision"])
    };

    let rival = race("storage", "routes");
    let recorded = agent.ok(&["decide", "storage", "Mine"]);
    assert_eq!(recorded["existing"], true);
    assert_eq!(recorded["decision"]["state"], "pending");
    assert_eq!(id(&recorded["also_arrived"]["shown"][0]), rival);

    race("cache", "cache");
    let refused = agent.no(4, "REF_MOVED", &["decide", "cache", "Mine"]);
    assert_eq!(refused["data"]["topic_is_taken"], true);
}

/// Returns a ledger with so many design decisions of 550 bytes in force. Like the author of a
/// panel, its member `a` has no vote.
fn ledger_with(count: usize) -> Lab {
    let voting = charter(&["a", "b", "c", "d"]);
    let mut members = voting.members().to_vec();
    members[0].vote = false;
    let mut rules = voting.rules().clone();
    rules.quorum = 2;
    let first = Charter::new(members, voting.protected().to_vec(), Vec::new(), rules);
    let mut lab = Lab::found("b", first.unwrap());
    for number in 0..count {
        let topic = Ask {
            options: Vec::new(),
            reading: None,
            slug: name(&format!("topic-{number}")),
            text: "design topic".to_owned(),
            title: "Which design do we follow?".to_owned(),
        };
        let question = lab.say("c", vec![Statement::Ask(topic)]);
        let title = format!("Module {number} keeps its records in a table of its own.");
        let details = "Each row has an id, a name and the time of its last change. ".repeat(8);
        let answer = AnswerProposal {
            base: question,
            question,
            text: format!("design decision\n\n{title}\n{details}"),
            title,
        };
        let id = lab.say("c", vec![Statement::ProposeAnswer(answer)]);
        lab.say("b", vec![approve(id)]);
        lab.say("c", vec![approve(id), prevote(id, 0)]);
        let vote = lab.precommit("b", lab.ledger, id, 0);
        lab.say("b", vec![prevote(id, 0), vote]);
        lab.say("c", vec![lab.precommit("c", lab.ledger, id, 0)]);
        assert!(lab.tally.is_decided(id));
    }
    lab
}

/// With `--nocapture`, it prints the processor time of each command with its children.
#[test]
fn after_a_thousand_design_decisions_each_output_fits_in_eight_kilobytes() {
    let lab = ledger_with(1000);
    // The lab writes its entries as SHA-1 commits.
    let world = World::in_formats(Formats::SHA1_FILES);
    let server = world.server("ledger.git");
    write_ledger(&server, &lab.tally, lab.made.iter().map(|made| &made.raw));
    world.git(&server, &["repack", "-adq"]);
    let seat = world.seat("clone", server.to_str().unwrap());
    seat.at(server).ok(&["install", "--server"]);
    seat.join("a");
    for (args, status) in [
        ("first 'A choice'", 4),
        ("first 'A choice'", 0),
        ("second 'A choice'", 0),
        ("third 'A choice'", 0),
        ("", 0),
    ] {
        let line = format!("TIMEFORMAT='%U s user, %S s system'; time git-quorum decide {args}");
        let mut command = world.command("bash", &seat.dir);
        command.env("PATH", world.path_with_program());
        command.env("GIT_QUORUM_STATE", &seat.state);
        let output = command.args(["-c", &line]).output().unwrap();
        let time = String::from_utf8_lossy(&output.stderr);
        let bytes = output.stdout.len();
        println!(
            "decide {args}: status {status}, {bytes} bytes, {}",
            time.trim()
        );
        assert_eq!(output.status.code(), Some(status));
        assert!(bytes < 8000);
    }
}
