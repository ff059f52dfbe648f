//! Commands that start through `quorum.runner`. A script stands in for Docker.

use testutils::fixtures::checks::reports;
use testutils::world::Team;

/// Takes the options of `docker run`. It needs the user's context, and passes on only the variables
/// of `-e`. It hides the clone's objects, as a container does.
const DOCKER: &str = r#"
world=${0%/bin/docker}
test -f "${DOCKER_CONFIG:-$HOME/.docker}/config.json" || exit 125
test "$1" = run || exit 125
shift
mapped() { sed -n "s|:$1\$||p" "$world/mounts"; }
: >"$world/mounts"
variables=
while test "$1" != rust; do
    case $1 in
    --rm | --init) shift; continue ;;
    -u) ;;
    -v) test -d "${2%:*}" || exit 125; echo "$2" >>"$world/mounts" ;;
    -w) cd "$(mapped "$2")" ;;
    -e) case $2 in
        *=/cache) variables="$variables ${2%=*}=$(mapped /cache)" ;;
        *=*) variables="$variables $2" ;;
        *) variables="$variables $2=$(printenv "$2")" ;;
        esac ;;
    *) exit 125 ;;
    esac
    shift 2
done
shift
mv "$world/alice/.git/objects" "$world/hidden" || exit 125
env -i PATH="$PATH" $variables "$@"
status=$?
mv "$world/hidden" "$world/alice/.git/objects"
exit $status
"#;

#[test]
fn the_docker_example_has_the_context_the_cache_the_variables_and_git() {
    let command = r#"test $TOKEN = secret && test -z "$OTHER" && echo ran >>$XDG_CACHE_HOME/runs"#;
    let team = Team::with_options(&["alice"], &["--check", command]);
    let world = &team.world;
    for directory in ["bin", "home/.docker"] {
        std::fs::create_dir(world.path(directory)).unwrap();
    }
    std::fs::write(world.path("home/.docker/config.json"), "{}").unwrap();
    world.script("bin/docker", DOCKER);
    let path = format!(
        "{}:{}",
        world.path("bin").display(),
        world.path_with_program()
    );
    let alice = team.seats[0]
        .with("PATH", &path)
        .with("OTHER", "1")
        .with("TOKEN", "secret");
    let mut lines = include_str!("../../../docs/guides/checks.md").lines();
    let example = lines
        .find(|line| line.starts_with("git config quorum.runner 'docker"))
        .unwrap();
    let help = alice.run(&["try", "--help"]).out;
    assert!(help.replace("\\\n    ", "").contains(example), "{help}");
    alice.git(&[
        "config",
        "quorum.runner",
        example.split('\'').nth(1).unwrap(),
    ]);
    let proposal = alice.propose("a");

    for script in [
        r#"git log -p; test -z "$TOKEN$(git status -s 2>&1)"; touch $XDG_CACHE_HOME/tried"#,
        "test -e $XDG_CACHE_HOME/tried",
    ] {
        alice.ok(&["try", &proposal, "--", "sh", "-ec", script]);
    }
    let is_clean = "test ! -e $XDG_CACHE_HOME/tried";
    alice.ok(&["try", &proposal, "--clean", "--", "sh", "-c", is_clean]);

    alice.ok(&["check", &proposal, "tests", "--env", "TOKEN"]);
    let caches = world.open(&alice.dir.join(".git")).cache_folder().unwrap();
    assert!(caches.join("approved/runs").exists());
}

#[test]
fn a_runner_that_cannot_start_or_cannot_fail_gives_no_result() {
    let team = Team::with_options(&["alice"], &["--check", "test ! -e a"]);
    let alice = &team.seats[0];
    alice.ok(&["charter", "require-check", "lint", "--role", "tester"]);
    let proposal = alice.propose("a");
    let once = format!(
        "mkdir {} && exit 125; env",
        team.world.path("once").display()
    );
    for runner in [
        &once,
        "echo no engine; exit 1; :",
        "no-such-runner",
        "kill $$; :",
        "true",
        "echo",
        "cd / &&",
        r#"sh -c '"$@"; true' -"#,
    ] {
        alice.git(&["config", "quorum.runner", runner]);
        let refused = alice.no(1, "NO_COMMAND", &["check", &proposal, "lint", "--", "true"]);
        assert!(
            refused["hint"].to_string().contains("quorum.runner"),
            "{refused}"
        );
    }
    alice.no(
        1,
        "NO_COMMAND",
        &["review", &proposal, "--reject", "-m", "no", "--run", "true"],
    );
    alice.git(&["config", "quorum.runner", "echo no engine; exit 1; :"]);
    let news = alice.run(&["watch", "--checks", "--once"]).out;
    assert!(news.contains("does not work (no engine)"), "{news}");
    assert!(
        alice
            .run(&["status", &proposal])
            .out
            .contains("could not check tests")
    );

    alice.git(&["config", "quorum.runner", "env"]);
    alice.no(
        1,
        "NO_COMMAND",
        &["check", &proposal, "lint", "--", "no-such-program"],
    );
    assert_eq!(reports(&team, &proposal), 0);
    alice.no(
        6,
        "CHECK_FAILED",
        &["check", &proposal, "lint", "--", "sh", "-c", "exit 127"],
    );
}
