//! The long stories that go with `tests/program/e2e/charter_workflow.rs`.

use testutils::world::Team;

#[test]
fn a_team_of_any_size_can_hold_its_first_check() {
    let names = ["alice", "bob", "carol", "dave"];
    for (size, count, not_author) in [(1, 1, false), (2, 1, true), (4, 2, true)] {
        let team = Team::with_options(&names[..size], &["--check", "make test"]);
        let charter = &team.seats[0].ok(&["charter", "show"])["charter"];
        let check = &charter["rules"]["checks"][0];
        assert_eq!(check["count"], count);
        assert_eq!(check["not_author"], not_author);
        assert_eq!(charter["workflow"]["steps"][0]["run"], "make test");
        let lines = team.seats[0].run(&["charter", "set", "--lines", "/src/", "--dry-run"]);
        assert_eq!(lines.code == 0, not_author, "{lines:?}");
    }
}
