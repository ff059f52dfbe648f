//! What a team reads about its steps, its reviewers and its incentives.

use insta::assert_snapshot;
use testutils::fixtures::answers::stage::{MEMBERS, Stage};
use testutils::fixtures::answers::story::team;
use testutils::world::id;

#[test]
fn a_charter_file_shows_its_flow() {
    let mut stage = Stage::new();
    let seat = stage.seat("writer");
    let mut charter = include_str!("../../../docs/reference/charters/design-first.toml").to_owned();
    for member in MEMBERS.into_iter().chain(["erin"]) {
        charter = charter.replace(&format!("keys/{member}"), &stage.key(member));
    }
    std::fs::write(seat.dir.join("next.toml"), charter).unwrap();
    let check = ["flow", "--check", "next.toml"];
    assert_snapshot!("flow_check", stage.show(&seat, &check));
    let chart = seat.run(&[&check[..], &["--as", "erin", "--format", "mermaid"]].concat());
    assert_snapshot!("flow_mermaid", chart.out);
}

#[test]
fn a_team_sees_its_parts_its_reviewers_and_its_incentives() {
    let mut stage = Stage::new();
    let seats = team(&stage);
    let [alice, bob, carol, dave] = &seats[..] else {
        panic!()
    };
    assert_snapshot!("flow_as", stage.show(bob, &["flow", "--as", "carol"]));
    assert_snapshot!("incentives", stage.show(bob, &["incentives"]));
    for wrong in [
        ["--members", "11"],
        ["--quorum", "2"],
        ["--quorum", "9999999999999"],
        ["--bad", "20"],
    ] {
        bob.no(2, "USAGE", &[&["incentives"][..], &wrong].concat());
    }

    stage.commit(alice, "greeting", "hello\n");
    let proposal = id(&alice.ok(&["propose", "-m", "Greet"]));
    for seat in [bob, carol] {
        seat.ok(&["approve", &proposal, "-m", "It greets."]);
    }
    for seat in [alice, bob, carol, dave] {
        seat.sync();
    }
    assert_snapshot!("spot_checks", stage.show(dave, &["spot-checks", "100"]));
    stage.answer(dave, &["audit", "--reviewers"]);
    let text = dave.run(&["audit", "--reviewers"]).out;
    let mut program = stage
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &dave.dir);
    let csv = program.args(["audit", "--reviewers", "--format", "csv"]);
    let table = String::from_utf8(csv.output().unwrap().stdout)
        .unwrap()
        .replace("\r\n", "\n");
    assert_snapshot!("audit_reviewers", stage.readable(&(text + &table)));
    for format in ["md", "html"] {
        let page = dave.run(&["audit", "--reviewers", "--format", format]).out;
        assert!(page.contains("found, missed, faulty"), "{page}");
    }
}
