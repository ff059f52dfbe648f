//! Files and texts as people, editors and shells write them, with the real program.

use testutils::world::Team;

#[test]
fn a_file_of_owners_that_adds_no_rule_is_named() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    for (option, text, adds_nothing) in [
        ("--codeowners", "# Nobody yet.\n", true),
        ("--codeowners", "/docs/\n", true),
        ("--gitlab-codeowners", "[Docs]\n", true),
        ("--codeowners", "/docs/ @alice\n", false),
    ] {
        std::fs::write(alice.dir.join("CODEOWNERS"), text).unwrap();
        let (_, notes) = alice.noted(&["charter", "import", option, "CODEOWNERS"]);
        assert_eq!(notes.contains("no rule"), adds_nothing, "{text}: {notes}");
    }
}
