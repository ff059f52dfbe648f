//! Options of git itself, such as `git --git-dir=DIR quorum` and `git -c KEY=VALUE quorum`. A
//! command follows them or refuses them. It never answers for another repository.

use testutils::fixtures::git_options::{empty, git, shown, team};

#[test]
fn variables_that_lead_outside_the_repository_are_refused() {
    let team = team(&["alice", "bob"]);
    let seat = &team.seats[0];
    let other = empty(&seat.world, "other").join(".git/objects");
    let objects = other.to_str().unwrap();
    for (name, value) in [
        ("GIT_OBJECT_DIRECTORY", objects),
        ("GIT_ALTERNATE_OBJECT_DIRECTORIES", objects),
        ("GIT_NAMESPACE", "x"),
    ] {
        let refused = seat.with(name, value).no(2, "BAD_ENVIRONMENT", &["status"]);
        assert!(
            refused["message"].as_str().unwrap().contains(name),
            "{refused}"
        );
    }
    let run = git(
        seat,
        &seat.dir,
        &["--namespace=x", "quorum", "status", "--json"],
        &[],
    );
    assert_eq!(shown(&run), "BAD_ENVIRONMENT");
}

#[test]
fn a_setting_that_would_skip_hooks_has_no_effect_and_is_named() {
    let team = team(&["alice", "bob"]);
    let seat = &team.seats[0];
    seat.world
        .script(seat.dir.join(".git/hooks/pre-push"), ": >.git/ran");
    seat.commit("one", "one");
    let args = [
        "-c",
        "core.hooksPath=/nowhere",
        "quorum",
        "propose",
        "-m",
        "one",
    ];
    let run = git(seat, &seat.dir, &args, &[]);
    assert_eq!(run.code, 0, "{run:?}");
    assert!(run.err.contains("core.hookspath"), "{run:?}");
    assert!(
        seat.dir.join(".git/ran").exists(),
        "the hook of the clone ran"
    );
}

#[test]
fn a_repository_of_somebody_else_can_be_read_if_the_user_calls_it_safe() {
    let team = team(&["alice", "bob"]);
    let seat = &team.seats[0];
    let stranger = ("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1");
    let run = git(
        seat,
        &seat.dir,
        &["quorum", "verify", "--json"],
        &[stranger],
    );
    assert_eq!(shown(&run), "UNSAFE_REPOSITORY");
    let safe = [
        stranger,
        ("GIT_CONFIG_COUNT", "1"),
        ("GIT_CONFIG_KEY_0", "safe.directory"),
        ("GIT_CONFIG_VALUE_0", "*"),
    ];
    let run = git(seat, &seat.dir, &["quorum", "verify", "--offline"], &safe);
    assert_eq!(run.code, 0, "{run:?}");
    // The hooks of the clone ignore these variables, and do not need them.
    seat.ok(&["install"]);
    let args = ["commit", "-q", "--allow-empty", "-m", "x"];
    seat.git(&["switch", "-q", "-c", "topic"]);
    let run = git(seat, &seat.dir, &args, &safe);
    assert_eq!(run.code, 0, "{run:?}");
    seat.git(&["switch", "-q", "main"]);
    let run = git(seat, &seat.dir, &args, &safe);
    assert!(run.err.contains("NO_PROPOSAL"), "{run:?}");
}
