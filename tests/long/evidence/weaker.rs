//! A weaker charter is a finding, and the opposite change is none.

use testutils::world::Team;

use super::seen::kinds;

/// Runs each command, and checks whether it adds more than a note.
fn check(steps: &[(&str, bool)]) {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    for name in ["bob", "carol"] {
        let key = format!("{}.pub", team.world.key(name).display());
        alice.ok(&[
            "charter",
            "add-member",
            name,
            &key,
            "--no-vote",
            "--kind=ci",
        ]);
    }
    let mut expected = Vec::new();
    for (command, is_weaker) in steps {
        alice.works(command);
        expected.extend(is_weaker.then_some("rules-weakened"));
        let report = alice.ok(&["audit"]);
        let mut found = kinds(&report);
        found.retain(|it| *it != "rules-changed");
        assert_eq!(found, expected, "{command}");
    }
}

/// Returns a command that changes the charter with a script of sed.
fn edit(script: &str) -> String {
    format!(
        "git quorum charter show --toml | sed '{script}' >../new.toml &&
         git quorum charter propose -m Edit --file ../new.toml"
    )
}

#[test]
fn more_merges_without_a_review_are_weaker() {
    check(&[
        ("git quorum charter set --carry-over false", false),
        ("git quorum charter set --carry-over true", true),
        (
            "git quorum charter require-check tests --kind ci --not-author",
            false,
        ),
        ("git quorum charter set --lines docs/", false),
        ("git quorum charter set --lines '**'", true),
        ("git quorum charter set --lines docs/", false),
    ]);
}

#[test]
fn a_rule_for_all_paths_is_not_weaker() {
    check(&[
        (
            "git quorum charter require keys --member alice --path src/",
            false,
        ),
        (&edit("s,src/,**,"), false),
        (&edit("s,[*][*],src/,"), true),
    ]);
}

#[test]
fn a_split_of_a_domain_is_weaker_if_a_rule_counts_domains() {
    let join = edit(r#"s/^domain = "bob"/domain = "alice"/"#);
    let split = edit(r#"/^name = "bob"/,/^domain/s/"alice"/"bob"/"#);
    check(&[
        (&join, false),
        (&split, false),
        (&join, false),
        (
            "git quorum charter require second --kind ci --not-author --path src/",
            false,
        ),
        (&split, true),
    ]);
}

#[test]
fn another_command_and_a_holders_new_key_are_notes_but_no_command_is_weaker() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    let key = |name| format!("{}.pub", team.world.key(name).display());
    alice.ok(&["charter", "add-member", "bob", &key("bob"), "--no-vote"]);
    alice.ok(&[
        "charter", "require", "keys", "--member", "bob", "--path", "/keys",
    ]);
    alice.ok(&[
        "charter",
        "require-check",
        "tests",
        "--member",
        "alice",
        "--run",
        "make test",
    ]);
    alice.works(&edit("s,make test,make check,"));
    alice.ok(&["charter", "rotate", "bob", &key("new")]);
    let report = alice.ok(&["verify", "--strict"]);
    assert_eq!(kinds(&report), ["rules-changed"; 2]);
    let decisions = alice.ok(&["audit"])["decisions"].to_string();
    assert!(!decisions.contains("weakens-rule"), "{decisions}");
    assert!(
        report
            .to_string()
            .contains("`make check` in place of `make test`")
    );

    alice.works(&edit("/make check/d"));
    assert_eq!(kinds(&alice.ok(&["verify"]))[0], "rules-weakened");
}

#[test]
fn a_team_may_grow_from_one_voter_to_four_in_one_step() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    let mut members = String::new();
    for name in ["bob", "carol", "dave"] {
        let key = team.world.key(name).display().to_string();
        members += &format!("[[members]]\nname = \"{name}\"\nkey_file = \"{key}.pub\"\n");
    }
    std::fs::write(team.world.path("members.toml"), members).unwrap();
    alice.works(
        "git quorum charter show --toml | grep -v '^quorum *=' | cat - ../members.toml >../new.toml &&
         git quorum charter propose -m Grow --file ../new.toml",
    );
    assert_eq!(kinds(&alice.ok(&["verify", "--strict"])), ["rules-changed"]);
}
