//! The hint of an error fits its cause, and the command in it helps.

use serde_json::Value;
use testutils::fixtures::checks::pass_by_hand;
use testutils::fixtures::hints::{FOUR, follow, says, typed};
use testutils::world::{Seat, Team, World, id};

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

#[test]
fn the_doctor_says_how_git_fetch_brings_the_lanes_without_a_refspec() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    let server = team.server.to_str().unwrap();
    alice.git(&["clone", "-q", "--bare", server, "../bare.git"]);
    let bare = alice.at(team.world.path("bare.git"));
    bare.git(&["worktree", "add", "-q", "--detach", "../tree"]);
    let tree = alice.at(team.world.path("tree"));
    tree.ok(&["join"]);
    tree.ok(&["install"]);
    let finding = || {
        let examined = tree.run(&["doctor", "--json"]).out;
        let answer: Value = serde_json::from_str(&examined).unwrap();
        let findings = answer["data"]["findings"].as_array().unwrap().clone();
        let mut findings = findings.into_iter();
        findings.find(|f| f["check"] == "fetch-lanes").unwrap()
    };
    let before = finding();
    let (succeeded, text) = typed(&tree, before["mend"].as_str().unwrap());
    assert!(succeeded, "{before}: {text}");
    let after = finding();
    assert_ne!(before["standing"], after["standing"], "{after}");
}

#[test]
fn a_branch_that_is_behind_its_decisions_follows_them_as_verify_says() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    team.decide("a");
    // Nobody needs to use the branch. The server is right, so the answer is yes.
    let verified = |seat: &Seat| -> Value {
        let run = seat.run(&["verify", "--backed", "main", "--json"]);
        assert_eq!(run.code, 0, "{run:?}");
        serde_json::from_str(&run.out).unwrap()
    };
    // The branch is not checked out.
    follow(alice, &verified(alice));
    assert_eq!(verified(alice)["next"], Value::Null);
    // The branch is checked out.
    let bob = &team.seats[1];
    bob.sync();
    follow(bob, &verified(bob));
    assert_eq!(verified(bob)["next"], Value::Null);
    // The branch has a commit that nobody has decided yet. This is unfinished work and no attack.
    bob.commit("b", "b");
    let answer = bob.no(7, "VERIFICATION_FAILED", &["verify", "--backed", "main"]);
    follow(bob, &answer);
}

#[test]
fn a_removed_member_is_told_so_and_can_go_on_as_an_observer() {
    let team = Team::new(&["alice", "bob", "carol", "dave", "erin"]);
    let alice = &team.seats[0];
    let toml = alice.run(&["charter", "show", "--toml"]).out;
    let (without_erin, _) = toml.rsplit_once("[[members]]").unwrap();
    std::fs::write(alice.dir.join("next.toml"), without_erin).unwrap();
    let propose = [
        "charter",
        "propose",
        "--file",
        "next.toml",
        "-m",
        "erin goes",
    ];
    let change = id(&alice.ok(&propose));
    for seat in &team.seats[1..4] {
        seat.approve(&change);
    }
    for _ in 0..3 {
        team.seats[..4].iter().for_each(|seat| drop(seat.sync()));
    }
    let erin = &team.seats[4];
    let answer = erin.no(6, "MEMBER_REMOVED", &["sync"]);
    says(&answer, "message", &["removed erin"]);
    // A linked working tree has a member of its own, and the main one keeps its member.
    let path = erin.world.path("tree-erin");
    alice.git(&["worktree", "add", "-q", "--detach", path.to_str().unwrap()]);
    let tree = alice.at(path);
    tree.join("erin");
    let refused = tree.no(6, "MEMBER_REMOVED", &["sync"]);
    follow(&tree, &refused);
    tree.ok(&["sync"]);
    assert_eq!(tree.ok(&["status"])["member"], Value::Null);
    assert_eq!(alice.ok(&["status"])["member"], "alice");

    follow(erin, &answer);
    erin.ok(&["sync"]);
}

/// The command after `label` in what git printed.
fn advised<'a>(text: &'a str, label: &str) -> &'a str {
    let line = text.lines().find_map(|line| line.split_once(label));
    line.unwrap_or_else(|| panic!("{text}")).1.trim()
}

#[test]
fn a_refused_push_is_proposed_as_the_gate_says() {
    for pattern in ["main", "refs/heads/*"] {
        let team = Team::protecting(&FOUR, pattern);
        let alice = &team.seats[0];
        alice.at(team.server.clone()).ok(&["install", "--server"]);
        // The pushed commit is not the one that is checked out.
        let pushed = alice.commit("a", "a");
        alice.git(&["checkout", "-q", "--detach", "origin/main"]);
        let (succeeded, text) = typed(alice, &format!("git push origin {pushed}:main"));
        assert!(!succeeded, "{text}");
        let (succeeded, text) = typed(alice, advised(&text, "remote:   next: "));
        assert!(succeeded, "{text}");
        let open = alice.ok(&["status"])["proposals"]["shown"][0].clone();
        assert_eq!(open["to"], pushed, "{open}");
    }
}

#[test]
fn the_gate_and_the_hook_name_what_holds_a_change_up() {
    let team = Team::with_options(&FOUR, &["--check", "true"]);
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    alice.at(team.server.clone()).ok(&["install", "--server"]);
    let proposal = alice.propose("a");
    alice.ok(&["install"]);
    let both_say = |words: &str| {
        alice.git(&["fetch", "-q"]);
        for option in ["--verify", "--no-verify"] {
            let (succeeded, text) = typed(alice, &format!("git push {option} origin HEAD:main"));
            assert!(!succeeded && text.contains(words), "{words}: {text}");
        }
    };
    bob.ok(&["reject", &proposal, "-m", "No."]);
    both_say("it was rejected by bob");
    bob.ok(&["check", &proposal, "--name", "tests", "--fail", "-m", "No."]);
    both_say("it has 1 failed check: tests");
    for seat in [carol, dave] {
        pass_by_hand(seat, &proposal);
        seat.approve(&proposal);
    }
    both_say("it needs votes, which `git quorum sync` casts");
}

#[test]
fn a_refused_commit_is_proposed_as_the_hook_says() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    typed(alice, "git quorum install");
    std::fs::write(alice.dir.join("a"), "a").unwrap();
    alice.git(&["add", "."]);
    let (succeeded, text) = typed(alice, "git commit -q -m a");
    assert!(!succeeded, "{text}");
    let command = advised(&text, "next: git switch").to_owned();
    let (succeeded, text) = typed(alice, &format!("git switch {command}"));
    assert!(succeeded, "{command}: {text}");
    assert_eq!(alice.git(&["status", "--porcelain"]), "");
    let open = alice.ok(&["status"])["proposals"]["shown"][0].clone();
    assert_eq!(open["to"], alice.git(&["rev-parse", "HEAD"]), "{open}");
}

#[test]
fn the_next_step_depends_on_who_asks() {
    let team = Team::new(&FOUR);
    let proposal = team.seats[0].propose("a");
    let next = |seat: &Seat, args: &[&str]| {
        let json = [args, &["--json"]].concat();
        let answer: Value = serde_json::from_str(&seat.run(&json).out).unwrap();
        answer["next"].as_str().unwrap_or_default().to_owned()
    };
    let [alice, bob, carol, _] = team.seats.as_slice() else {
        panic!()
    };
    assert!(next(alice, &["sync"]).starts_with("git quorum wait "));
    // Whoever has not looked is not invited to approve.
    let look = format!("git quorum show {}", &proposal[..12]);
    assert_eq!(next(bob, &["sync"]), look);
    assert_eq!(next(bob, &["status", &proposal]), look);
    assert_eq!(
        next(bob, &["show", &proposal]),
        "",
        "a verdict needs a choice"
    );
    let rejected = next(carol, &["review", &proposal, "--reject", "-m", "no"]);
    assert_eq!(rejected, "git quorum next --wait");
    bob.sync();
    let task = bob.ok(&["next"])["tasks"]["shown"][0].clone();
    assert_eq!(
        (&task["reason"], &task["command"]),
        (&"carol: no".into(), &look.into())
    );
}

#[test]
fn a_charter_that_was_shown_can_be_approved_as_the_next_step_says() {
    let team = Team::new(&FOUR);
    let [alice, bob, ..] = team.seats.as_slice() else {
        panic!()
    };
    let proposal = id(&alice.ok(&["charter", "protect", "refs/heads/release"]));
    bob.sync();
    let shown = bob.run(&["show", &proposal, "--json"]);
    follow(bob, &serde_json::from_str(&shown.out).unwrap());
    let approvals = bob.ok(&["status", &proposal])["proposal"]["approvals"].clone();
    assert_eq!(approvals, serde_json::json!(["alice", "bob"]));
}

#[test]
fn after_an_outage_the_next_step_delivers_what_was_asked_for() {
    let team = Team::new(&FOUR[..2]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let change = alice.propose("a");
    bob.sync();
    bob.commit("b", "b");
    let away = team.world.path("away.git");
    for command in [
        &["comment", &change, "-m", "Mind the 'empty' list."][..],
        &["reject", &change, "-m", "It panics."],
        &["ask", "why", "-m", "Why so?"],
        &["propose", "-m", "Add b"],
    ] {
        std::fs::rename(&team.server, &away).unwrap();
        let failure: Value =
            serde_json::from_str(&bob.run(&[command, &["--json"]].concat()).out).unwrap();
        std::fs::rename(&away, &team.server).unwrap();
        follow(bob, &failure);
        let ledger = team
            .world
            .git(&team.server, &["log", "--glob=refs/quorum/*/lane/*"]);
        assert!(ledger.contains(command[command.len() - 1]), "{failure}");
    }
}

#[test]
fn a_hint_to_rebase_or_to_merge_leaves_the_author_on_her_branch() {
    let team = Team::new(&FOUR[..2]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let follow_first_task = |branch: &str| {
        let tasks = alice.ok(&["next"])["tasks"]["shown"].take();
        let (_, text) = typed(alice, tasks[0]["command"].as_str().unwrap());
        assert_eq!(alice.git(&["branch", "--show-current"]), branch, "{text}");
    };
    alice.git(&["switch", "-qc", "lower"]);
    alice.commit("a", "a");
    let lower = id(&alice.ok(&["propose"]));
    alice.git(&["switch", "-qc", "upper"]);
    alice.commit("b", "hers");
    alice.ok(&["propose"]);
    alice.ok(&["withdraw", &lower]);
    follow_first_task("upper");
    assert!(!alice.dir.join("a").exists());

    bob.git(&["switch", "-qc", "rival"]);
    bob.commit("b", "his");
    let rival = id(&bob.ok(&["propose", "-m", "Another b"]));
    alice.approve(&rival);
    team.settle(&rival);
    bob.ok(&["land"]);
    alice.sync();
    alice.git(&["switch", "-q", "lower"]);
    follow_first_task("upper");
}
