//! The long stories that go with `tests/program/e2e/surroundings.rs`.

use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};
use testutils::world::{Seat, Team, World, id};

use super::story::Look;

#[test]
fn the_error_names_what_a_repository_lacks() {
    let world = World::new();
    let nowhere = Seat {
        world: world.clone(),
        dir: world.path("home"),
        state: world.path("s"),
        env: vec![],
    };
    nowhere.no(3, "NO_REPOSITORY", &["status"]);
    nowhere.no(3, "NO_FOLDER", &["-C", "missing", "status"]);
    nowhere.no(2, "USAGE", &["frobnicate"]);
    nowhere.no(2, "BAD_NAME", &["keygen", "Not a name"]);
    let made = nowhere.ok(&["keygen", "alice", "--dir", "keys"]);
    assert!(made["key"].as_str().unwrap().starts_with("ssh-ed25519 "));
    nowhere.no(4, "KEY_EXISTS", &["keygen", "alice", "--dir", "keys"]);

    world.git(&world.path(""), &["init", "-q", "alone"]);
    let alone = nowhere.at(world.path("alone"));
    for args in [
        &["status"][..],
        &["log"],
        &["verify"],
        &["sync"],
        &["join"],
        &["charter", "show"],
        &["land"],
        &["next"],
        &["propose", "-m", "First"],
        &["review", "0123456789ab", "--approve"],
    ] {
        let hint = alone.no(3, "NO_LEDGER", args)["hint"].to_string();
        assert!(hint.contains("git quorum start"), "{args:?}: {hint}");
    }
    let key = world.path("home/keys/alice");
    let member = format!("alice={}.pub", key.display());
    let args = [
        "init",
        "--as",
        "alice",
        "--key",
        key.to_str().unwrap(),
        "--member",
        &member,
        "--protect",
        "main",
    ];
    alone.no(2, "BAD_CHARTER", &[&args[..], &["--quorum", "2"]].concat());
    alone.no(
        2,
        "BAD_REF",
        &[&args[..7], &["--protect", "refs/quorum/x"]].concat(),
    );
    alone.no(
        2,
        "BAD_MEMBER",
        &[
            "init",
            "--as",
            "a",
            "--key",
            "k",
            "--member",
            "alice",
            "--protect",
            "main",
        ],
    );
    let founded = alone.ok(&args);
    assert_eq!(
        (&founded["pushed_to"], &founded["existing"]),
        (&json!(null), &json!(false))
    );
    // The same command again is no error, and signs no second genesis. Another charter is an error.
    let again = alone.ok(&args);
    assert_eq!(
        (&again["ledger"], &again["existing"]),
        (&founded["ledger"], &json!(true))
    );
    alone.no(
        4,
        "LEDGER_EXISTS",
        &[&args[..], &["--protect", "refs/heads/other"]].concat(),
    );

    // One member without a remote: first without any commit, then with a commit on a detached HEAD.
    alone.no(3, "NOT_FOUND", &["propose", "-m", "nothing there"]);
    alone.commit("f", "one");
    alone.git(&["checkout", "-q", "--detach"]);
    alone.git(&["branch", "-D", "-q", "main"]);
    let first = alone.ok(&["propose", "-m", "first"]);
    assert_eq!(first["proposal"]["state"], "decided", "one of one");
    alone.ok(&["land"]);
    assert_eq!(
        alone.git(&["rev-parse", "main"]),
        alone.git(&["rev-parse", "HEAD"])
    );
    assert_eq!(alone.verify()["refs"]["shown"][0]["backing"], "backed");
    alone.git(&["checkout", "-q", "main"]);
    alone.commit("f", "two");
    alone.git(&["checkout", "-q", "--detach"]);
    alone.git(&["branch", "-q", "-f", "main", "HEAD^"]);
    alone.ok(&["propose", "-m", "second"]);
    alone.git(&["checkout", "-q", "main"]);
    std::fs::write(alone.dir.join("f"), "unsaved").unwrap();
    let checked_out = alone.no(6, "CHECKED_OUT", &["land"]);
    let step = checked_out["next"].as_str().unwrap();
    assert!(step.ends_with(" stash push --all -- f"), "{step}");

    // The same ledger from a subdirectory, from a linked worktree, and from the git directory.
    std::fs::create_dir_all(alone.dir.join("sub/folder")).unwrap();
    alone.git(&["worktree", "add", "-q", "--detach", "../linked"]);
    for dir in ["alone/sub/folder", "linked", "alone/.git"] {
        assert_eq!(
            nowhere.at(world.path(dir)).ok(&["status"])["entries"],
            alone.ok(&["status"])["entries"],
            "{dir}"
        );
    }
    assert_eq!(nowhere.ok(&["-C", "../alone", "status"])["n"], 1);
    let linked = nowhere.at(world.path("linked"));
    linked.commit("g", "from the linked one");
    let look = Look::at(&alone);
    linked.ok(&["propose", "-m", "beside"]);
    look.assert_same(&alone);
}

#[test]
fn an_unreachable_remote_is_reported_and_gets_the_entries_later() {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let bob = &team.seats[1];
    let proposal = team.seats[0].propose("one");
    bob.sync();
    bob.git(&["remote", "set-url", "origin", "/nowhere/at/all"]);
    let gone = bob.no(4, "UNREACHABLE", &["review", &proposal, "--approve"]);
    assert!(gone["hint"].as_str().unwrap().contains("--local"));
    bob.no(4, "UNREACHABLE", &["sync"]);
    bob.ok(&["status"]);
    bob.ok(&["verify", "--offline"]);
    bob.ok(&["review", &proposal, "--approve", "--local"]);
    bob.git(&["remote", "set-url", "origin", team.server.to_str().unwrap()]);
    bob.sync();
    team.seats[0].sync();
    assert_eq!(
        team.seats[0].ok(&["show", &proposal])["proposal"]["approvals"],
        json!(["alice", "bob"]),
        "what was signed offline is pushed"
    );
    bob.git(&["config", "quorum.remote", "elsewhere"]);
    bob.no(3, "NO_REMOTE", &["sync"]);
    bob.git(&["config", "quorum.remote", "origin"]);
    bob.no(3, "NO_REMOTE", &["sync", "--remote", "unheard-of"]);
    bob.git(&["config", "quorum.patience", "soon"]);
    bob.no(1, "BAD_CONFIG", &["sync"]);
    bob.git(&["config", "quorum.ledger", "what"]);
    bob.no(1, "BAD_CONFIG", &["status"]);
}

/// Returns the finding about the value of a ref at a place.
fn at<'a>(found: &'a Value, place: &str) -> &'a Value {
    found["refs"]["shown"]
        .as_array()
        .unwrap()
        .iter()
        .find(|r| r["place"] == place)
        .unwrap()
}

/// A clone has a branch of its own, and it knows the one of the server.
#[test]
fn verify_tells_a_local_branch_from_the_one_of_the_server() {
    let team = Team::with_seats(&["alice", "bob", "carol", "dave"], 3);
    let alice = &team.seats[0];
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    let middle = alice.commit("one", "one");
    alice.commit("two", "two");
    let proposal = testutils::world::id(&alice.ok(&["propose", "-m", "two commits"]));
    team.seats[1..]
        .iter()
        .for_each(|seat| drop(seat.approve(&proposal)));
    team.settle(&proposal);
    alice.ok(&["land", &proposal]);
    alice.sync();
    let backing = |found: &Value| at(found, "here")["backing"].clone();
    let verify = ["verify", "--backed", "main"];
    let of_server = ["verify", "--backed", "origin/main"];

    assert_eq!(backing(&alice.ok(&verify)), "nothing-landed");
    // No decision leads to this commit, but the decided value contains it.
    alice.git(&["branch", "-q", "-f", "main", &middle]);
    assert_eq!(backing(&alice.ok(&verify)), "older");
    let own = alice.commit("own", "own");
    alice.git(&["checkout", "-q", "--detach", &middle]);
    let diverged = alice.commit("diverged", "diverged");
    for commit in [own, diverged] {
        alice.git(&["branch", "-q", "-f", "main", &commit]);
        alice.no(7, "VERIFICATION_FAILED", &verify);
        alice.ok(&["verify", "--backed"]);
        let found = alice.ok(&of_server);
        let shown = found["refs"]["shown"].as_array().unwrap();
        assert!(
            shown.iter().all(|value| value["place"] != "here"),
            "{found}"
        );
    }
    alice.git(&["branch", "-q", "-D", "main"]);
    alice.ok(&verify);
    alice.no(3, "NOT_PROTECTED", &["verify", "origin/other"]);
    alice.no(3, "NOT_PROTECTED", &["verify", "nowhere/main"]);

    // The value of the server must be right.
    alice.git(&["push", "-q", "-f", "origin", &format!("{middle}:main")]);
    alice.sync();
    alice.no(7, "VERIFICATION_FAILED", &of_server);
}

#[test]
fn verify_names_a_ref_that_no_decision_backs() {
    let team = Team::with_seats(&["alice", "bob", "carol", "dave"], 3);
    let [alice, bob, _] = team.seats.as_slice() else {
        panic!()
    };
    assert_eq!(
        alice.verify()["refs"]["shown"][0]["backing"],
        "nothing-decided"
    );
    let proposal = team.decide("one");
    let found = alice.verify();
    assert_eq!(at(&found, "origin")["backing"], "backed");
    assert_eq!(
        at(&found, "here")["backing"],
        "nothing-landed",
        "the branch here has not followed"
    );
    assert_eq!(found["decisions"]["shown"][0]["proposal"], json!(proposal));
    let good = alice.git(&["rev-parse", "HEAD"]);

    // Somebody moves main on the server by force, to a commit that nobody decided.
    bob.commit("evil", "evil");
    bob.git(&["push", "-q", "-f", "origin", "HEAD:main"]);
    alice.sync();
    let broken = alice.no(7, "VERIFICATION_FAILED", &["verify"]);
    let origin = at(&broken["data"], "origin");
    assert_eq!(
        (&origin["ref"], &origin["backing"]),
        (&json!("refs/heads/main"), &json!("not-backed"))
    );
    assert!(
        broken["message"]
            .as_str()
            .unwrap()
            .contains("refs/heads/main"),
        "{broken}"
    );
    alice.no(7, "VERIFICATION_FAILED", &["verify", "main"]);
    alice.no(3, "NOT_PROTECTED", &["verify", "other"]);
    alice.no(2, "USAGE", &["verify", "--at", &good]);
    alice.no(3, "NOT_FOUND", &["verify", "main", "--at", "nothing"]);
    alice.ok(&["verify", "main", "--at", &good]);
    alice.no(6, "CANNOT_LAND", &["land", &proposal]);

    // Git itself fetched this commit, after the last sync. So it is not unfinished work of this
    // clone.
    team.world
        .git(&team.server, &["update-ref", "refs/heads/main", &good]);
    alice.sync();
    let tree = format!("{good}^{{tree}}");
    let past = team.world.git(
        &team.server,
        &["commit-tree", "-p", &good, "-m", "past the gate", &tree],
    );
    team.world
        .git(&team.server, &["update-ref", "refs/heads/main", &past]);
    alice.git(&["fetch", "-q"]);
    let pulled = alice.no(7, "VERIFICATION_FAILED", &["verify", "--offline"]);
    assert!(
        pulled["message"].as_str().unwrap().contains(&past),
        "{pulled}"
    );
    assert!(
        pulled["hint"].as_str().unwrap().contains("git quorum sync"),
        "{pulled}"
    );
    alice.no(7, "VERIFICATION_FAILED", &["verify", "main"]);

    // Somebody deletes main on the server without a decision.
    team.world
        .git(&team.server, &["update-ref", "refs/heads/main", &good]);
    alice.sync();
    alice.git(&["fetch", "-q"]);
    alice.verify();
    team.world
        .git(&team.server, &["update-ref", "-d", "refs/heads/main"]);
    alice.sync();
    let gone = alice.no(7, "VERIFICATION_FAILED", &["verify"]);
    assert!(
        gone["message"]
            .as_str()
            .unwrap()
            .contains("(origin) is absent"),
        "the branch here does not stand for it"
    );
    alice.git(&["branch", "-q", "-D", "main"]);
    let gone = alice.no(7, "VERIFICATION_FAILED", &["verify"]);
    assert!(
        gone["message"].as_str().unwrap().contains("absent"),
        "{gone}"
    );

    // A clone without its history certifies nothing.
    team.world
        .git(&team.server, &["update-ref", "refs/heads/main", &good]);
    let url = format!("file://{}", team.server.display());
    team.world.git(
        &team.world.path(""),
        &["clone", "-q", "--depth=1", &url, "shallow"],
    );
    let shallow = bob.at(team.world.path("shallow"));
    shallow.ok(&["join"]);
    let refused = shallow.no(7, "INCOMPLETE_CLONE", &["verify"]);
    assert!(refused["hint"].as_str().unwrap().contains("--unshallow"));
    let key = team.world.key("bob");
    let key = key.to_str().unwrap();
    shallow.no(
        7,
        "INCOMPLETE_CLONE",
        &["sync", "--as", "bob", "--key", key],
    );
}

#[test]
fn appending_touches_neither_files_nor_index_nor_settings() {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let bob = &team.seats[1];
    bob.git(&["config", "user.signingkey", "mine"]);
    std::fs::write(bob.dir.join("readme"), "changed").unwrap();
    std::fs::write(bob.dir.join("staged"), "s").unwrap();
    bob.git(&["add", "staged"]);
    std::fs::write(bob.dir.join("untracked"), "u").unwrap();
    let look = Look::at(bob);
    let proposal = team.seats[0].propose("one");
    bob.join("bob");
    bob.approve(&proposal);
    bob.ok(&["propose", "--delete", "-m", "two"]);
    team.sync(1);
    bob.ok(&["land"]);
    for args in [&["status"][..], &["log"], &["verify"], &["charter", "show"]] {
        bob.ok(args);
    }
    look.assert_same(bob);
    assert_eq!(bob.git(&["config", "user.signingkey"]), "mine");
}

/// A stock ssh-agent on a socket of its own.
struct Agent(Child);

impl Drop for Agent {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn stock(world: &World, tool: &str) -> Command {
    world.command(tool, &world.path(""))
}

#[test]
fn keys_with_a_passphrase_and_keys_in_an_agent_can_sign() {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let (world, bob) = (&team.world, &team.seats[1]);
    let proposal = team.seats[0].propose("one");
    let key = world.key("bob");
    let key = key.to_str().unwrap();
    let locked = stock(world, "ssh-keygen")
        .args(["-q", "-p", "-P", "", "-N", "a b c", "-f", key])
        .output();
    assert!(locked.unwrap().status.success());
    let mut texts = 0..;
    let mut say = |seat: &Seat| {
        let text = texts.next().unwrap().to_string();
        assert_eq!(
            seat.ok(&["review", &proposal, "--abstain", "-m", &text])["entries"]
                .as_array()
                .unwrap()
                .len(),
            1
        );
    };
    let asked = bob.no(1, "PASSPHRASE", &["review", &proposal, "--approve"]);
    for way in [
        "GIT_QUORUM_PASSPHRASE",
        "GIT_QUORUM_PASSPHRASE_FILE",
        "ssh-add",
    ] {
        assert!(asked["hint"].as_str().unwrap().contains(way), "{asked}");
    }
    say(&bob.with("GIT_QUORUM_PASSPHRASE", "a b c"));
    let file = world.path("passphrase");
    std::fs::write(&file, "a b c\n").unwrap();
    say(&bob.with("GIT_QUORUM_PASSPHRASE_FILE", file.to_str().unwrap()));
    bob.with("GIT_QUORUM_PASSPHRASE", "wrong").no(
        1,
        "PASSPHRASE",
        &["review", &proposal, "--approve"],
    );

    // Now only the agent has the private key.
    let locked = stock(world, "ssh-keygen")
        .args(["-q", "-p", "-P", "a b c", "-N", "", "-f", key])
        .output();
    assert!(locked.unwrap().status.success());
    let socket = world.path("agent");
    let socket = socket.to_str().unwrap();
    bob.no(1, "AGENT", &["review", &proposal, "--approve", "--agent"]);
    let daemon = stock(world, "ssh-agent")
        .args(["-D", "-a", socket])
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    let _agent = Agent(daemon);
    let with_agent = bob.with("SSH_AUTH_SOCK", socket);
    for _ in 0..200 {
        if std::path::Path::new(socket).exists() {
            break;
        }
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    with_agent.no(1, "AGENT", &["review", &proposal, "--approve", "--agent"]);
    let added = stock(world, "ssh-add")
        .env("SSH_AUTH_SOCK", socket)
        .args(["-q", key])
        .output()
        .unwrap();
    assert!(added.status.success(), "{added:?}");
    std::fs::remove_file(key).unwrap();
    with_agent.ok(&[
        "join",
        "--as",
        "bob",
        "--key",
        &format!("{key}.pub"),
        "--agent",
    ]);
    say(&with_agent);
    bob.no(1, "AGENT", &["review", &proposal, "--approve"]);
    assert_eq!(id(&with_agent.approve(&proposal)), proposal);
    let exposed = world.key("bob");
    let mode = std::os::unix::fs::PermissionsExt::from_mode(0o644);
    std::fs::set_permissions(&exposed, mode).unwrap();
    let readable = bob.no(1, "KEY", &["join", "--as", "bob", "--key", key]);
    assert!(
        readable["hint"].as_str().unwrap().contains("chmod 600"),
        "{readable}"
    );
}
