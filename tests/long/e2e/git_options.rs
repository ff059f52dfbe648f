//! The long stories that go with `tests/program/e2e/git_options.rs`.

use std::path::Path;

use testutils::fixtures::git_options::{empty, git, shown, team};
use testutils::world::Seat;

#[test]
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
