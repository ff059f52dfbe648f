//! The formats of repositories: SHA-1 or SHA-256, refs in files or in tables. The same story is
//! true in each of them, and two object formats do not mix.
//!
//! `GIT_QUORUM_TEST_FORMATS=sha256,reftable` runs other end-to-end tests in other formats too.
#![cfg(unix)]

use std::path::Path;
use std::process::Output;

use serde_json::json;
use testutils::formats::{Formats, RefFormat};
use testutils::world::{Seat, Team, World};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Creates a team whose server has the gate, and whose first clone has the hooks.
fn team(formats: Formats) -> Team {
    let team = Team::within(World::in_formats(formats), &FOUR, 4);
    let alice = &team.seats[0];
    alice.at(team.server.clone()).ok(&["install", "--server"]);
    alice.ok(&["install"]);
    team
}

/// Runs git in a clone, and returns whether it succeeded and what it printed.
fn try_git(seat: &Seat, args: &[&str]) -> (bool, String) {
    let output = seat.world.command("git", &seat.dir).args(args).output();
    told(&output.unwrap())
}

fn told(output: &Output) -> (bool, String) {
    let text = [&output.stdout[..], &output.stderr].concat();
    let text = String::from_utf8_lossy(&text).into_owned();
    (output.status.success(), text)
}

/// Checks that the repositories have the formats that the test is about.
fn assert_formats(team: &Team, formats: Formats) {
    let clones = team.seats.iter().map(|seat| seat.dir.join(".git"));
    for git_dir in clones.chain([team.server.clone()]) {
        let format = team
            .world
            .git(&git_dir, &["rev-parse", "--show-object-format"]);
        assert_eq!(format, formats.objects.name(), "{}", git_dir.display());
        let has_tables = git_dir.join("reftable/tables.list").exists();
        assert_eq!(has_tables, formats.refs == RefFormat::Reftable);
    }
}

/// Proposes from a linked worktree, decides and lands, and tries to get past the gate, the hooks
/// and `verify`.
fn tell(formats: Formats) {
    let team = team(formats);
    assert_formats(&team, formats);
    let alice = &team.seats[0];

    // The gate and the hooks refuse what is not decided.
    alice.ok(&["doctor"]);
    alice.at(team.server.clone()).ok(&["doctor"]);
    let (went, text) = try_git(alice, &["commit", "--allow-empty", "-m", "undecided"]);
    assert!(!went && text.contains("[NO_PROPOSAL]"), "{text}");
    let push = ["push", "--no-verify", "origin", "HEAD~0:main", "--force"];
    alice.git(&["switch", "-q", "-c", "topic"]);
    alice.commit("undecided", "undecided");
    let (went, text) = try_git(alice, &push);
    assert!(!went && text.contains("refused [NO_PROPOSAL]"), "{text}");

    // A linked worktree has a HEAD of its own, and in tables also a store of its own.
    let linked = team.world.path("linked");
    alice.git(&[
        "worktree",
        "add",
        "-q",
        "--detach",
        linked.to_str().unwrap(),
    ]);
    let linked = alice.at(linked);
    let proposal = linked.propose("decided");
    for seat in &team.seats[1..] {
        seat.approve(&proposal);
    }
    team.settle(&proposal);
    linked.ok(&["land"]);
    let landed = linked.git(&["rev-parse", "HEAD"]);
    assert_eq!(team.world.git(&team.server, &["rev-parse", "main"]), landed);

    // The clone follows, and everything can be verified, after Git has packed the refs too.
    alice.git(&["switch", "-q", "main"]);
    alice.git(&["pull", "-q"]);
    assert_eq!(alice.git(&["rev-parse", "main"]), landed);
    for dir in [&alice.dir, &team.server] {
        team.world.git(dir, &["gc", "-q", "--prune=now"]);
    }
    let verified = alice.ok(&["verify", "--backed", "main"]);
    let decision = &verified["decisions"]["shown"][0]["proposal"];
    assert_eq!(decision, &json!(proposal));
    alice.ok(&["faults"]);
    let (went, text) = try_git(alice, &["branch", "-D", "topic"]);
    assert!(went, "an ordinary branch is free: {text}");
    team.assert_honest();
}

#[test]
fn the_story_is_the_same_with_sha256() {
    tell(Formats::SHA256_FILES);
}

#[test]
#[ignore = "needs a newer Git in GIT_QUORUM_NEWER_GIT"]
fn the_story_is_the_same_with_sha256_and_reftable() {
    tell(Formats::SHA256_REFTABLE);
}

/// A clone and a remote in different object formats, in both directions.
#[test]
fn a_remote_of_another_object_format_is_refused_with_an_explanation() {
    for (ours, theirs) in [
        (Formats::SHA1_FILES, Formats::SHA256_FILES),
        (Formats::SHA256_FILES, Formats::SHA1_FILES),
    ] {
        let team = Team::within(World::in_formats(ours), &["alice", "bob"], 2);
        let (world, alice) = (&team.world, &team.seats[0]);
        let format = format!("--object-format={}", theirs.objects.name());
        world.git(&world.path(""), &["init", "-q", "--bare", &format, "other"]);
        let other = world.path("other");
        alice.git(&["remote", "add", "other", other.to_str().unwrap()]);
        let refused = |seat: &Seat, args: &[&str]| {
            let envelope = seat.no(1, "OTHER_FORMAT", args);
            let message = envelope["message"].as_str().unwrap();
            let both = [ours, theirs].map(|formats| formats.objects.to_string());
            assert!(both.iter().all(|name| message.contains(name)), "{message}");
            envelope["next"].as_str().unwrap().to_owned()
        };
        // An empty remote shows no id. Only a push finds out.
        refused(alice, &["sync", "--remote", "other"]);
        let tree = world.git(&other, &["hash-object", "-t", "tree", "-w", "/dev/null"]);
        let commit = world.git(&other, &["commit-tree", "-m", "first", &tree]);
        world.git(&other, &["update-ref", "refs/heads/main", &commit]);
        for command in ["sync", "land", "join", "faults"] {
            refused(alice, &[command, "--remote", "other"]);
        }
        // A new ledger in such a clone stays here.
        let fresh = world.seat("fresh", alice.dir.to_str().unwrap());
        fresh.git(&["remote", "set-url", "origin", other.to_str().unwrap()]);
        let key = world.key("alice");
        let key = key.to_str().unwrap();
        let member = format!("alice={key}.pub");
        let mut init = vec!["init", "--as", "alice", "--key", key, "--protect", "main"];
        init.extend(["--member", &member]);
        let next = refused(&fresh, &init);

        // The next step leads to a clone that works.
        let clone = next.replace("URL", other.to_str().unwrap()) + " again";
        let mut shell = world.command("sh", &world.path(""));
        let (went, text) = told(&shell.args(["-c", &clone]).output().unwrap());
        assert!(went, "{clone}: {text}");
        let again = alice.at(world.path("again"));
        again.ok(&init);
    }
}

/// A repository with tables has one lock for all refs, and Git does not say which file that is.
#[test]
#[ignore = "needs a newer Git in GIT_QUORUM_NEWER_GIT"]
fn the_lock_that_a_killed_git_left_on_the_tables_is_named() {
    let team = team(Formats::SHA256_REFTABLE);
    let [alice, bob, ..] = team.seats.as_slice() else {
        panic!()
    };
    let proposal = alice.propose("one");
    let locked = |git_dir: &Path| {
        let lock = git_dir.join("reftable/tables.list.lock");
        std::fs::write(&lock, "").unwrap();
        lock
    };
    let lock = locked(&bob.dir.join(".git"));
    let partial = bob.no(1, "EXCHANGE_INCOMPLETE", &["sync"]);
    let notes = partial["notes"].to_string();
    assert!(notes.contains(lock.to_str().unwrap()), "{partial}");
    std::fs::remove_file(&lock).unwrap();
    bob.sync();
    locked(&bob.dir.join(".git"));
    let refused = bob.no(4, "LOCKED", &["review", &proposal, "--approve"]);
    let text = format!("{} {}", refused["message"], refused["hint"]);
    assert!(text.contains(lock.to_str().unwrap()), "{refused}");
    assert!(text.contains("if there is none, remove"), "{refused}");
    std::fs::remove_file(&lock).unwrap();
    for seat in &team.seats[1..] {
        seat.approve(&proposal);
    }
    team.settle(&proposal);

    let lock = locked(&team.server);
    let busy = bob.no(4, "BUSY", &["land"]);
    // The remote's message is broken into lines.
    let words = busy["message"].as_str().unwrap().split_whitespace();
    let message: String = words.collect();
    assert!(message.contains(lock.to_str().unwrap()), "{busy}");
    std::fs::remove_file(&lock).unwrap();
    bob.ok(&["land"]);
}

/// `git refs migrate` changes how an existing repository stores its refs.
#[test]
#[ignore = "needs a newer Git in GIT_QUORUM_NEWER_GIT"]
fn refs_can_migrate_under_a_ledger_a_gate_and_hooks() {
    let team = team(Formats::SHA1_REFTABLE);
    let alice = &team.seats[0];
    let server = alice.at(team.server.clone());
    for format in ["files", "reftable"] {
        let proposal = alice.propose(format);
        for seat in [alice, &server] {
            seat.git(&["refs", "migrate", &format!("--ref-format={format}")]);
        }
        server.ok(&["doctor"]);
        let (went, text) = try_git(alice, &["update-ref", "refs/heads/main", "HEAD"]);
        assert!(!went && text.contains("[NOT_DECIDED]"), "{text}");
        for seat in &team.seats[1..] {
            seat.approve(&proposal);
        }
        team.settle(&proposal);
        alice.ok(&["land"]);
        alice.git(&["fetch", "-q", ".", "origin/main:main"]);
        alice.ok(&["verify", "--backed", "main"]);
    }
}

/// Reads symbolic refs out of tables of many blocks, and compares them with the files of the same
/// refs.
#[test]
#[ignore = "needs a newer Git in GIT_QUORUM_NEWER_GIT"]
fn symbolic_refs_are_the_same_in_files_and_in_tables() {
    for formats in [Formats::SHA1_REFTABLE, Formats::SHA256_REFTABLE] {
        let world = World::in_formats(formats);
        let server = world.server("server");
        let git = |args: &[&str]| world.git(&server, args);
        let tree = git(&["hash-object", "-t", "tree", "-w", "/dev/null"]);
        let commit = git(&["commit-tree", "-m", "x", &tree]);
        let mut edits = String::new();
        for n in 0..3000 {
            let name = format!("refs/heads/{}/{n}", n % 7);
            edits += &match n % 10 {
                0 => format!("symref-create {name} refs/heads/1/1\n"),
                1 => format!("symref-create {name}-dangling refs/heads/none/{n}\n"),
                _ => format!("create {name} {commit}\n"),
            };
        }
        world.git_with(
            &server,
            &["update-ref", "--no-deref", "--stdin"],
            edits.as_bytes(),
        );
        git(&["tag", "-a", "-m", "t", "v1", &commit]);
        git(&["symbolic-ref", "--delete", "refs/heads/0/0"]);
        git(&["update-ref", "--no-deref", "refs/heads/3/10", &commit]);
        git(&["symbolic-ref", "refs/heads/3/3", "refs/heads/4/4"]);

        let symbolic = |directory: &str| {
            let repo = world.open(&server);
            let below = repo.symbolic_below(directory).unwrap();
            let names = below.keys().map(String::as_bytes).chain([&b"HEAD"[..]]);
            (repo.symbolic_among(names).unwrap(), below)
        };
        let directories = ["refs/", "refs/heads/3", "refs/heads/1/"];
        let in_tables = directories.map(symbolic);
        assert_eq!(in_tables[0].1.len(), 599);
        git(&["refs", "migrate", "--ref-format=files"]);
        assert_eq!(directories.map(symbolic), in_tables);
    }
}
