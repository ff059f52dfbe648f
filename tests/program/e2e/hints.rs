//! The hint of an error fits its cause, and the command in it helps.

use serde_json::Value;
use testutils::fixtures::hints::{FOUR, follow, says};
use testutils::world::{Team, World};

#[test]
fn push_options_that_the_server_does_not_take_can_be_dropped_as_the_hint_says() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    alice.commit("a", "a");
    alice.git(&["config", "push.pushOption", "ci.skip"]);
    let answer = alice.no(1, "REMOTE_LACKS", &["propose", "-m", "a"]);
    says(&answer, "message", &["origin", "push.pushOption"]);
    follow(alice, &answer);
    alice.ok(&["propose", "-m", "a"]);
}

#[test]
fn a_setting_that_git_cannot_use_is_named() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    for (key, value) in [("core.fileMode", "maybe"), ("core.abbrev", "many")] {
        alice.git(&["config", key, value]);
        let answer = alice.no(1, "BAD_CONFIG", &["status"]);
        says(&answer, "message", &[&key.to_lowercase(), value]);
        assert!(follow(alice, &answer).contains(value), "{answer}");
        alice.git(&["config", "--unset", key]);
    }
    let config = alice.dir.join(".git/config");
    let text = std::fs::read_to_string(&config).unwrap();
    std::fs::write(&config, format!("{text}[broken\n")).unwrap();
    let answer = alice.no(1, "BAD_CONFIG", &["status"]);
    says(&answer, "hint", &["line", ".git/config"]);
}

#[test]
fn a_directory_that_git_refuses_has_another_error_than_one_without_a_repository() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    alice.no(3, "NO_REPOSITORY", &["status", "-C", "/"]);

    let odd = team.world.path("a\nb");
    std::fs::create_dir(&odd).unwrap();
    let seat = alice.at(odd);
    seat.git(&["init", "-q"]);
    let answer = seat.no(2, "BAD_PATH", &["status"]);
    says(&answer, "message", &["line feed"]);

    // A worktree whose repository was moved.
    alice.git(&["worktree", "add", "-q", "--detach", "../tree"]);
    let moved = team.world.path("moved");
    std::fs::rename(&alice.dir, &moved).unwrap();
    let tree = alice.at(team.world.path("tree"));
    let answer = tree.no(3, "NO_REPOSITORY", &["status"]);
    follow(&alice.at(moved), &answer);
    tree.ok(&["status"]);
}

#[test]
fn an_unusable_remote_has_another_error_than_one_that_does_not_answer() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    let answer = alice.no(3, "NO_REMOTE", &["sync", "--remote", "orign"]);
    assert!(follow(alice, &answer).contains("origin"));
    let url = alice.git(&["config", "remote.origin.url"]);
    let directory = team.world.path("home").to_str().unwrap().to_owned();
    for (other, exit, code) in [
        (directory.as_str(), 3, "NO_REMOTE_REPOSITORY"),
        ("/nowhere/at/all", 4, "UNREACHABLE"),
        ("git://127.0.0.1:9/x", 4, "UNREACHABLE"),
    ] {
        alice.git(&["config", "remote.origin.url", other]);
        alice.no(exit, code, &["sync"]);
    }
    alice.git(&["config", "remote.origin.url", &url]);
    // The server's own settings are broken. The hint must not blame the network.
    team.world
        .git(&team.server, &["config", "transfer.fsckObjects", "perhaps"]);
    alice.commit("a", "a");
    let answer = alice.no(1, "TRANSPORT", &["propose", "-m", "a"]);
    says(&answer, "message", &["transfer.fsckobjects"]);
    says(&answer, "hint", &["whoever runs origin"]);
}

#[test]
fn the_error_about_an_impossible_first_charter_says_what_to_change() {
    let world = World::new();
    let server = world.server("server.git");
    let seat = world.seat("alice", server.to_str().unwrap());
    seat.commit("a", "a");
    let key = |name: &str| world.key(name).to_str().unwrap().to_owned();
    let (alice, bob) = (key("alice"), key("bob"));
    let init = |protect: &str, members: &[String]| {
        let mut args = vec!["init", "--local", "--as", "alice", "--key", &alice];
        args.extend(["--protect", protect]);
        args.extend(members.iter().flat_map(|member| ["--member", member]));
        let json = [&args[..], &["--json"]].concat();
        serde_json::from_str::<Value>(&seat.run(&json).out).unwrap()
    };
    let member = |name: &str, key: &str| format!("{name}={key}.pub");
    let first = member("alice", &alice);

    let twice = [
        first.clone(),
        member("bob", &bob),
        member("bob", &key("carol")),
    ];
    let answer = init("main", &twice);
    assert_eq!(answer["code"], "BAD_CHARTER");
    says(&answer, "message", &["bob is listed twice"]);
    says(&answer, "hint", &["list bob once"]);

    let shared = [first.clone(), member("bob", &bob), member("carol", &bob)];
    let answer = init("main", &shared);
    says(&answer, "message", &["bob and carol have the same key"]);
    says(&answer, "hint", &["--request"]);

    for name in ["HEAD", "@", "tags/v1", "heads/main"] {
        assert_eq!(
            init(name, std::slice::from_ref(&first))["code"],
            "BAD_REF",
            "{name}"
        );
    }
    assert_eq!(init("main", &[first])["ok"], true);

    // The printed charter belongs to this ledger, and another one begins without it.
    let file = world.path("printed.toml");
    std::fs::write(&file, seat.run(&["charter", "show", "--toml"]).out).unwrap();
    let other = world.server("other.git");
    let other = world.seat("other", other.to_str().unwrap());
    other.commit("a", "a");
    let printed = ["--local", "--as", "alice", "--key", &alice, "--charter"];
    let printed = [&["init"], &printed[..], &[file.to_str().unwrap()]].concat();
    let answer = other.no(2, "BAD_CHARTER", &printed);
    says(&answer, "hint", &["delete the line `follows`"]);
}

#[test]
fn a_clone_of_a_server_without_a_ledger_is_told_to_found_one() {
    let world = World::new();
    let server = world.server("server.git");
    let seat = world.seat("alice", server.to_str().unwrap());
    let answer = seat.no(3, "NO_LEDGER", &["join"]);
    says(&answer, "message", &["origin"]);
    says(&answer, "next", &["git quorum team new "]);
    says(&answer, "hint", &["--request"]);
}

#[test]
fn without_a_ledger_the_hint_fits_the_command() {
    let world = World::new();
    let server = world.server("server.git");
    let seat = world.seat("alice", server.to_str().unwrap());
    for (command, hint) in [
        ("install", "git quorum team new"),
        ("verify", "git quorum verify --genesis ID"),
        ("audit", "git quorum verify --genesis ID"),
    ] {
        says(&seat.no(3, "NO_LEDGER", &[command]), "hint", &[hint]);
    }
}

#[test]
fn a_relative_key_file_in_the_settings_is_found_from_every_directory() {
    let team = Team::new(&FOUR);
    let proposal = team.seats[0].propose("a");
    let bob = &team.seats[1];
    bob.git(&["config", "quorum.key", "../keys/bob"]);
    let sub = bob.dir.join("sub");
    std::fs::create_dir(&sub).unwrap();
    bob.at(sub.clone()).approve(&proposal);
    bob.git(&["config", "quorum.key", "../keys/gone"]);
    let answer = bob.at(sub).no(2, "NO_KEY", &["sync"]);
    says(&answer, "message", &["quorum.key", "keys/gone"]);
    says(&answer, "hint", &["git quorum join --as bob --request"]);
}

#[test]
fn a_key_file_that_is_named_for_the_agent_must_be_the_members() {
    let team = Team::new(&FOUR);
    let proposal = team.seats[0].propose("a");
    let bob = &team.seats[1];
    let review = ["review", &proposal, "--approve", "--agent", "--key"];
    bob.no(1, "KEY", &[&review[..], &["/nowhere.pub"]].concat());
    let other = format!("{}.pub", team.world.key("carol").display());
    bob.no(2, "WRONG_KEY", &[&review[..], &[&other]].concat());
    let own = format!("{}.pub", team.world.key("bob").display());
    bob.no(1, "AGENT", &[&review[..], &[&own]].concat());
}
