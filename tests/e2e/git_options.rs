//! Options of git itself, such as `git --git-dir=DIR quorum` and `git -c KEY=VALUE quorum`. A
//! command follows them or refuses them. It never answers for another repository.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::Value;

use crate::world::{Run, Seat, Team, World};

/// Returns a team in a world in which `git quorum` works.
fn team(members: &[&str]) -> Team {
    let program = Path::new(env!("CARGO_BIN_EXE_git-quorum"));
    let directory = program.parent().unwrap().display();
    let path = format!("{directory}:{}", std::env::var("PATH").unwrap());
    Team::within(World::with_path(path), members, 1)
}

/// Runs plain git in a directory, with these variables.
fn git(seat: &Seat, dir: &Path, args: &[&str], vars: &[(&str, &str)]) -> Run {
    let mut command = seat.world.command("git", dir);
    command.env("GIT_QUORUM_STATE", &seat.state);
    let output = command.envs(vars.iter().copied()).args(args).output();
    let output = output.unwrap();
    Run {
        code: output.status.code().unwrap_or(-1),
        out: String::from_utf8(output.stdout).unwrap(),
        err: String::from_utf8(output.stderr).unwrap(),
    }
}

/// Returns the ledger that `status` shows, or the code of its refusal.
fn shown(run: &Run) -> String {
    let envelope: Value = serde_json::from_str(&run.out).unwrap_or_else(|_| panic!("{run:?}"));
    let ledger = envelope["data"]["ledger"].as_str();
    ledger
        .or(envelope["code"].as_str())
        .unwrap_or_else(|| panic!("{run:?}"))
        .to_owned()
}

fn empty(world: &Arc<World>, name: &str) -> PathBuf {
    world.git(&world.path(""), &["init", "-q", name]);
    world.path(name)
}

#[test]
#[ignore = "takes long"]
fn a_command_answers_for_the_repository_that_git_would_use() {
    let team = team(&["alice", "bob"]);
    let seat = &team.seats[0];
    let ledger = seat.git(&["config", "quorum.ledger"]);
    let other = empty(&seat.world, "other");
    seat.git(&["worktree", "add", "-q", "--detach", "../linked"]);
    let linked = seat.world.path("linked");
    let submodule = [
        "-c",
        "protocol.file.allow=always",
        "submodule",
        "--quiet",
        "add",
    ];
    let source = seat.dir.to_str().unwrap();
    git(
        seat,
        &other,
        &[&submodule[..], &[source, "sub"]].concat(),
        &[],
    );
    let joined = git(seat, &other.join("sub"), &["quorum", "join"], &[]);
    assert_eq!(joined.code, 0, "{joined:?}");

    let status = ["quorum", "status", "--json"];
    let none = "NO_LEDGER";
    type Case<'a> = (&'a Path, &'a [&'a str], &'a [(&'a str, &'a str)], &'a str);
    let cases: [Case<'_>; 12] = [
        (&seat.dir, &["--git-dir=../other/.git"], &[], none),
        (&seat.dir, &["-C", "../other"], &[], none),
        (&seat.dir, &[], &[("GIT_DIR", "../other/.git")], none),
        (&other, &[], &[("GIT_DIR", "../alice/.git")], &ledger),
        (
            &other,
            &["--git-dir=../alice/.git", "--work-tree=."],
            &[],
            &ledger,
        ),
        (&other, &["-C", "../alice", "--git-dir=.git"], &[], &ledger),
        (&other, &["--git-dir=../linked/.git"], &[], &ledger),
        (&linked, &[], &[], &ledger),
        (&linked, &["--git-dir=../other/.git"], &[], none),
        (&other.join("sub"), &[], &[], &ledger),
        (&other, &["--git-dir=.git/modules/sub"], &[], &ledger),
        (&seat.dir, &["--git-dir=nowhere"], &[], "NO_REPOSITORY"),
    ];
    for (dir, options, vars, expected) in cases {
        let run = git(seat, dir, &[options, &status].concat(), vars);
        assert_eq!(shown(&run), expected, "{options:?} {vars:?}: {run:?}");
    }
    // The command's own `-C` sets the directory, and paths in git's variables start there.
    let run = git(
        seat,
        &other,
        &["quorum", "-C", "../alice", "status", "--json"],
        &[],
    );
    assert_eq!(shown(&run), ledger);
}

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
#[ignore = "takes long"]
fn settings_of_one_command_are_heeded_by_that_command_alone() {
    let team = team(&["alice", "bob"]);
    let seat = &team.seats[0];
    let run = git(
        seat,
        &seat.dir,
        &["-c", "quorum.remote=nope", "quorum", "sync", "--json"],
        &[],
    );
    assert_eq!(shown(&run), "NO_REMOTE");
    // A remote that exists for one command.
    seat.world.git(
        &seat.world.path(""),
        &["clone", "-q", "--mirror", "server.git", "second.git"],
    );
    let second = seat.world.path("second.git");
    seat.propose("one");
    let before = refs(seat, &second);
    let remote = format!("remote.second.url={}", second.display());
    let args = ["-c", &remote, "quorum", "sync", "--remote", "second"];
    let run = git(seat, &seat.dir, &args, &[]);
    assert_eq!(run.code, 0, "{run:?}");
    assert_ne!(refs(seat, &second), before, "the entry went there");
    // The address of a remote, rewritten for one command.
    let third = seat.world.path("third.git");
    seat.world.git(
        &seat.world.path(""),
        &["clone", "-q", "--mirror", "server.git", "third.git"],
    );
    let before = refs(seat, &third);
    seat.propose("two");
    let key = format!("url.{}.insteadOf", third.display());
    let vars = [
        ("GIT_CONFIG_COUNT", "1"),
        ("GIT_CONFIG_KEY_0", key.as_str()),
        ("GIT_CONFIG_VALUE_0", team.server.to_str().unwrap()),
    ];
    let run = git(seat, &seat.dir, &["quorum", "sync"], &vars);
    assert_eq!(run.code, 0, "{run:?}");
    assert_ne!(
        refs(seat, &third),
        before,
        "the entry went to the third server"
    );

    // `install` must not depend on settings that exist for this command only.
    let ledger = seat.git(&["config", "quorum.ledger"]);
    let pin = format!("quorum.ledger={ledger}");
    let server = team.server.to_str().unwrap();
    let args = ["-C", server, "-c", &pin, "quorum", "install", "--server"];
    let run = git(seat, &seat.dir, &args, &[]);
    assert_eq!(run.code, 0, "{run:?}");
    assert_eq!(
        seat.world
            .git(&team.server, &["config", "--local", "quorum.ledger"]),
        ledger
    );
}

fn refs(seat: &Seat, git_dir: &Path) -> String {
    seat.world.git(git_dir, &["for-each-ref"])
}

#[test]
fn a_setting_that_would_skip_hooks_has_no_effect_and_is_named() {
    let team = team(&["alice", "bob"]);
    let seat = &team.seats[0];
    let tried = seat.tried();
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
    assert!(seat.tried() > tried, "the hook of the clone ran");
}

#[test]
#[ignore = "takes long"]
fn a_bare_server_can_be_managed_where_git_wants_it_to_be_named() {
    let team = team(&["alice", "bob"]);
    let seat = &team.seats[0];
    seat.git(&["config", "--global", "safe.bareRepository", "explicit"]);
    let run = git(seat, &team.server, &["quorum", "doctor", "--json"], &[]);
    assert_eq!(shown(&run), "UNSAFE_REPOSITORY");
    assert!(run.out.contains("git --git-dir="), "{run:?}");
    for (args, ends) in [
        (&["install", "--server"][..], 0),
        (&["doctor"], 0),
        (&["status"], 0),
    ] {
        let run = git(
            seat,
            &team.server,
            &[&["--git-dir=.", "quorum"], args].concat(),
            &[],
        );
        assert_eq!(run.code, ends, "{args:?}: {run:?}");
    }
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
    let run = git(seat, &seat.dir, &["quorum", "verify"], &safe);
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
