//! `--confine` and the line in `doctor`. `tests/program/confine.rs` tests the single rules.

use std::fs;

use testutils::fixtures::checks::reports;
use testutils::fixtures::confinement::{team, watch, with_landlock};
use testutils::world::Team;

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_confined_trial_gets_no_token_but_the_toolchains_in_the_home() {
    let team = Team::new(&["alice", "bob"]);
    let world = &team.world;
    for directory in ["home/.pyenv/shims", "home/.pyenv/versions"] {
        fs::create_dir_all(world.path(directory)).unwrap();
    }
    world.script(
        "home/.pyenv/shims/tool",
        r#"exec "$PYENV_ROOT/versions/tool""#,
    );
    world.script("home/.pyenv/versions/tool", r#"test -z "$TOKEN""#);
    let shims = world.path("home/.pyenv/shims");
    let path = format!("{}:{}", shims.display(), world.path_with_program());
    let alice = team.seats[0].with("PATH", &path).with("TOKEN", "1");
    alice.ok(&["try", &alice.propose("a"), "--confine", "--", "tool"]);
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn unapproved_code_runs_only_where_sockets_are_blocked() {
    let team = team(&["alice", "bob"], "true");
    team.seats[0].propose("a");
    let bob = &team.seats[1];
    assert!(!watch(&with_landlock(bob, "6"), &[]).contains("checking"));
    assert!(!watch(bob, &["--env", "TOKEN=1"]).contains("checking"));
    let output = watch(bob, &[]);
    if cfg!(has_landlock_sockets) {
        assert!(output.contains("tests passed"), "{output}");
    } else {
        assert!(!output.contains("checking"), "{output}");
    }
}

#[test]
fn where_the_keys_are_not_protected_nothing_runs() {
    let team = team(&["alice"], "true");
    let proposal = team.seats[0].propose("a");
    for version in ["0", "2"] {
        for args in [
            &["try", &proposal, "--confine", "--", "true"][..],
            &["check", &proposal, "tests", "--confine"],
            &["watch", "--checks", "--once", "--confine"],
        ] {
            let run = with_landlock(&team.seats[0], version).run(args);
            assert!(
                run.code == 1 && run.err.contains("quorum.runner"),
                "{run:?}"
            );
        }
    }
    team.seats[0].git(&["config", "quorum.runner", "env"]);
    team.seats[0].no(2, "USAGE", &["check", &proposal, "tests", "--confine"]);
    assert_eq!(reports(&team, &proposal), 0);
}
