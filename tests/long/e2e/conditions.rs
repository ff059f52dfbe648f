//! Requirements and checks of a charter, with the real program.

use std::sync::Arc;

use git_quorum_core::ledger::{RefProposal, Statement};
use serde_json::{Value, json};
use testutils::world::{Seat, Team, World, id};

const MEMBERS: [&str; 5] = ["alice", "bob", "carol", "dave", "robot"];

/// Four members vote. Carol and dave have the role security. The robot only reports the check unit.
/// Changes of src/crypto need an approval by security.
pub fn guarded() -> Team {
    let world: Arc<World> = World::new();
    let server = world.server("server.git");
    let url = server.to_str().unwrap().to_owned();
    let founder = world.seat("alice", &url);
    founder.commit("readme", "readme");
    founder.git(&["push", "-q", "origin", "HEAD:main"]);
    let mut charter = "protect = [\"main\"]\n".to_owned();
    for member in MEMBERS {
        let key = format!("{}.pub", world.key(member).display());
        let more = match member {
            "robot" => "kind = \"ci\"\nvote = false",
            "carol" | "dave" => "roles = [\"security\"]",
            _ => "kind = \"human\"",
        };
        charter += &format!("[[members]]\nname = {member:?}\nkey_file = {key:?}\n{more}\n");
    }
    charter += "[[requirements]]\nname = \"crypto\"\nby = { role = \"security\" }\n\
                paths = [\"src/crypto/\"]\nnot_author = true\n\
                [[checks]]\nname = \"unit\"\nby = { kind = \"ci\" }\n";
    let file = world.path("charter.toml");
    std::fs::write(&file, charter).unwrap();
    let (file, key) = (file.to_str().unwrap(), world.key("alice"));
    founder.ok(&[
        "init",
        "--charter",
        file,
        "--as",
        "alice",
        "--key",
        key.to_str().unwrap(),
    ]);
    let mut seats = vec![founder];
    for member in &MEMBERS[1..] {
        let seat = world.seat(member, &url);
        seat.join(member);
        seats.push(seat);
    }
    Team {
        world,
        server,
        seats,
    }
}

/// Proposes a change of this file.
pub fn propose(seat: &Seat, file: &str) -> String {
    seat.git(&["fetch", "-q", "origin"]);
    seat.git(&["checkout", "-q", "--detach", "origin/main"]);
    std::fs::create_dir_all(seat.dir.join(file).parent().unwrap()).unwrap();
    seat.commit(file, file);
    id(&seat.ok(&["propose", "-m", file]))
}

pub fn condition<'a>(answer: &'a Value, name: &str) -> &'a Value {
    let conditions = answer["proposal"]["conditions"].as_array().unwrap();
    conditions
        .iter()
        .find(|c| c["name"] == name)
        .unwrap_or(&Value::Null)
}

/// gittuf, CVE-2026-128037: a global threshold replaced a rule's own list of people.
/// GitLab, CVE-2026-92528 and CVE-2026-107633: an author of a change approved it.
#[test]
fn a_change_needs_the_approvals_and_checks_that_its_paths_ask_for() {
    let team = guarded();
    let [alice, bob, carol, dave, robot] = team.seats.as_slice() else {
        panic!()
    };
    let plain = propose(alice, "notes");
    assert_eq!(
        condition(&alice.ok(&["status", &plain]), "crypto"),
        &Value::Null
    );

    let proposal = propose(alice, "src/crypto/key");
    bob.approve(&proposal);
    let shown = bob.ok(&["status", &proposal]);
    assert_eq!(
        condition(&shown, "crypto")["missing"],
        json!(["carol", "dave"])
    );
    assert_eq!(condition(&shown, "unit")["missing"], json!(["robot"]));
    let text = bob.run(&["status", &proposal]).out;
    assert!(
        text.contains("check unit: not yet satisfied, possible from robot"),
        "{text}"
    );
    carol.approve(&proposal);
    let shown = carol.ok(&["status", &proposal]);
    assert_eq!(condition(&shown, "crypto")["satisfied"], true);
    assert_eq!(
        (&shown["state"], &shown["proposal"]["needs"]),
        (&json!("open"), &json!("checks"))
    );

    robot.sync();
    let next = robot.ok(&["next"]).to_string();
    let run = format!("git quorum check {} --name unit -- ", &proposal[..12]);
    assert!(next.contains(&run), "{next}");

    let report = ["check", &proposal, "--name", "unit", "--pass"];
    alice.no(6, "WOULD_NOT_COUNT", &report);
    let passed = robot.ok(&[
        "check",
        &proposal,
        "--name",
        "unit",
        "-m",
        "fine",
        "--",
        "test",
        "-f",
        "src/crypto/key",
    ]);
    assert_eq!(condition(&passed, "unit")["by"], json!(["robot"]));
    dave.sync();
    team.settle(&proposal);
    alice.ok(&["land", &proposal]);
    alice.verify();
    team.assert_honest();
}

/// Proposed code must reach neither the clone's refs nor its keys.
#[test]
fn the_command_of_a_check_sees_the_proposed_files_and_nothing_else() {
    let team = guarded();
    let (alice, robot) = (&team.seats[0], &team.seats[4]);
    let proposal = propose(alice, "src/a");
    let robot = robot
        .with("SSH_AUTH_SOCK", "/nonexistent")
        .with("A_SECRET", "1");
    let before = robot.git(&["for-each-ref"]);
    let log = team.world.path("log");
    let probe = "cat src/a; pwd; ls -A $HOME; env; git rev-parse --git-dir; \
                 git update-ref refs/heads/stolen HEAD; exit 3";
    let failed = robot.no(
        6,
        "CHECK_FAILED",
        &[
            "check",
            &proposal,
            "--name",
            "unit",
            "--log",
            log.to_str().unwrap(),
            "--",
            "sh",
            "-c",
            probe,
        ],
    );
    assert_eq!(condition(&failed["data"], "unit")["satisfied"], false);
    let printed = std::fs::read_to_string(log).unwrap();
    assert!(
        printed.starts_with("src/a/"),
        "the file, then the folder: {printed}"
    );
    assert_eq!(
        printed.matches("not a git repository").count(),
        2,
        "{printed}"
    );
    for secret in [
        "A_SECRET",
        "SSH_AUTH_SOCK",
        "GIT_QUORUM_STATE",
        "known_hosts",
    ] {
        assert!(!printed.contains(secret), "{secret}: {printed}");
    }
    let refs = robot.git(&["for-each-ref", "refs/heads"]);
    assert!(before.contains(&refs), "no branch was made");
    let log = robot.run(&["show", &proposal]).out;
    assert!(log.contains("unit"), "{log}");
}

/// gittuf, CVE-2026-128034: rules for files missed names that Git prints in quotation marks.
#[test]
fn a_requirement_covers_names_that_git_quotes() {
    let team = guarded();
    let proposal = propose(&team.seats[0], "src/crypto/\"k\u{e9}y\"\t");
    let shown = team.seats[0].ok(&["status", &proposal]);
    assert_eq!(condition(&shown, "crypto")["name"], "crypto", "{shown}");
}

#[test]
fn a_proposal_that_hides_what_it_touches_is_refused() {
    let team = guarded();
    let (world, server) = (&team.world, &team.server);
    let honest = propose(&team.seats[0], "src/crypto/key").parse().unwrap();
    let honest: RefProposal = world.load(server).tally.ref_change(honest).unwrap().clone();
    assert_eq!(honest.touches.len(), 2);
    let lie = Statement::Propose(RefProposal {
        touches: vec![],
        ..honest
    });
    let (lie, oid) = world.forge(server, "dave", &[], vec![lie]);
    team.place("dave", oid);
    let refused = team.seats[1].no(
        7,
        "FALSE_PROPOSAL",
        &["review", &lie.to_string(), "--approve"],
    );
    let message = refused["message"].as_str().unwrap();
    assert!(
        message.contains("list of requirements and checks"),
        "{message}"
    );
}
