//! A weaker charter is a finding, and the opposite change is none.

use testutils::world::Team;

use super::seen::kinds;

/// Runs each command, and checks whether it adds a finding.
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
        assert_eq!(kinds(&alice.ok(&["audit"])), expected, "{command}");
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
