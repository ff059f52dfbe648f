//! Commands find a member's key where it is, and the hints of setting up lead further.

use std::fs;
use std::process::Stdio;

use serde_json::Value;
use testutils::fixtures::daily::Watching;
use testutils::fixtures::team::{NEW, Watcher, app, seats, soon};
use testutils::world::{Seat, id};

fn new_clone(app: &Seat, name: &str) -> Seat {
    let mut clone = app
        .world
        .seat(name, app.world.path("server.git").to_str().unwrap());
    clone.state.clone_from(&app.state);
    clone
}

fn member(seat: &Seat) -> Value {
    seat.ok(&["status"])["member"].take()
}

#[test]
fn a_new_clone_finds_the_keys_of_its_team() {
    let app = app();
    let made = app.ok(&[&NEW[..], &["--check", "true"]].concat());
    let ledger = made["founded"]["ledger"].as_str().unwrap();
    let watch = ["team", "watch", "--once", "--genesis", ledger];

    let observer = new_clone(&app, "observer");
    observer.ok(&["join", "--genesis", ledger]);
    assert_eq!(member(&observer), Value::Null);
    let several = observer.no(3, "NOT_FOUND", &watch);
    assert!(
        several["hint"]
            .as_str()
            .unwrap()
            .contains("team new alice bob")
    );
    let (again, notes) = observer.noted(&NEW);
    assert!(notes.contains("takes its keys"), "{notes}");
    assert_eq!(again["keys"], made["keys"]);
    assert_eq!(member(&seats(&observer, &again)[1]), "bob");

    let named = new_clone(&app, "named");
    let (_, notes) = named.noted(&["join", "--as", "bob"]);
    assert!(notes.contains("takes the key"), "{notes}");

    // On another machine, the file alone says who signs.
    let key = made["members"][0]["key"].as_str().unwrap();
    let moved = app.world.path("key");
    fs::rename(key, &moved).unwrap();
    let mut laptop = new_clone(&app, "laptop");
    laptop.state = app.world.path("other-state");
    laptop.ok(&[&watch[..], &["--key", moved.to_str().unwrap()]].concat());
    assert_eq!(member(&laptop), "alice");

    // Now this user has only one key of the team.
    let single = new_clone(&app, "single");
    single.ok(&watch);
    assert_eq!(member(&single), "bob");
}

#[test]
fn a_ledger_that_only_lists_the_users_keys_is_not_taken_for_her_team() {
    let app = app();
    let keys = app.ok(&NEW)["keys"].as_str().unwrap().to_owned();
    let server = app.world.server("other.git");
    let mut stranger = app.world.seat("stranger", server.to_str().unwrap());
    stranger.state = app.world.path("other-state");
    stranger.commit("a", "a");
    stranger.git(&["push", "-q", "origin", "HEAD:main"]);
    stranger.works(&format!(
        "git quorum team new eve alice={keys}/alice.pub bob={keys}/bob.pub"
    ));

    let mut clone = app.world.seat("clone", server.to_str().unwrap());
    clone.state.clone_from(&app.state);
    clone.no(4, "LEDGER_EXISTS", &NEW);
}

#[test]
fn a_colleague_who_has_asked_to_join_is_told_what_a_member_must_run() {
    let app = app();
    let made = app.ok(&NEW);
    let [alice, bob] = seats(&app, &made);
    let eve = new_clone(&app, "eve");
    eve.ok(&["join", "--as", "eve", "--request"]);
    let ledger = made["founded"]["ledger"].as_str().unwrap();
    let watch = ["team", "watch", "--once", "--genesis", ledger];
    let refusal = eve.no(3, "NOT_FOUND", &watch);
    let (_, line) = refusal["hint"]
        .as_str()
        .unwrap()
        .split_once("has run: ")
        .unwrap();
    let envelope: Value = serde_json::from_str(&alice.sh(&format!("{line} --json")).out).unwrap();
    bob.approve(&id(&envelope["data"]));
    alice.sync();
    bob.sync();
    eve.works(&format!("git quorum {}", watch.join(" ")));
    assert_eq!(member(&eve), "eve");
}

#[test]
fn a_key_with_a_passphrase_signs_through_the_agent_also_after_a_refusal() {
    let app = app();
    let made = app.ok(&NEW);
    let [alice, bob] = seats(&app, &made);
    let key = made["members"][1]["key"].as_str().unwrap();
    let socket = app.world.path("agent");
    let mut agent = app.world.command("ssh-agent", &app.dir);
    // The agent asks this program before each signature.
    app.world
        .script("confirm", r#"! rm "$HOME/refuse" 2>/dev/null"#);
    agent
        .env("SSH_ASKPASS", app.world.path("confirm"))
        .env("SSH_ASKPASS_REQUIRE", "force");
    agent
        .args(["-D", "-a"])
        .arg(&socket)
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    let _agent = Watching(agent.spawn().unwrap());
    soon(|| socket.exists(), String::new);
    let bob = bob.with("SSH_AUTH_SOCK", socket.to_str().unwrap());
    bob.works(&format!(
        "cp {key} ../plain && ssh-keygen -q -a 1 -p -P '' -N secret -f {key}"
    ));
    // PuTTYgen writes lines of 64 characters.
    bob.works(&format!(
        "{{ head -1 {key}; sed '1d;$d' {key} | tr -d '\\n' | fold -w 64; echo; tail -1 {key}; }} >../putty
         cat ../putty >{key}"
    ));
    bob.with("GIT_QUORUM_PASSPHRASE", "secret").sync();

    let proposal = alice.propose("one");
    bob.no(1, "PASSPHRASE", &["approve", &proposal]);
    bob.no(1, "PASSPHRASE", &["team", "watch", "--background"]);
    bob.works("ssh-add -q -c ../plain");
    bob.approve(&proposal);
    alice.sync();

    let refuse = app.world.path("home/refuse");
    fs::write(&refuse, "").unwrap();
    let watcher = Watcher::start(&bob, &[]);
    watcher.wait_for_landing(&app, "one");
    assert!(
        watcher.output().contains("refused to sign"),
        "{}",
        watcher.output()
    );

    fs::write(&refuse, "").unwrap();
    let (_, notes) = bob.noted(&["join", "--as", "bob", "--agent"]);
    assert!(notes.contains("as long as a vote"), "{notes}");
}

#[test]
fn a_filter_that_fails_in_worktrees_leads_to_clones() {
    let app = app();
    app.commit(".gitattributes", "hidden filter=crypt\n");
    app.commit("hidden", "text");
    app.git(&["push", "-q", "origin", "HEAD:main"]);
    // git-crypt looks for its key in the git directory of the working tree.
    app.git(&["config", "filter.crypt.smudge", "test -d .git && cat"]);
    app.git(&["config", "filter.crypt.clean", "cat"]);
    app.git(&["config", "filter.crypt.required", "true"]);
    let failed = app.run(&NEW);
    assert!(
        failed.code != 0 && failed.err.contains("add --clones"),
        "{failed:?}"
    );
    app.ok(&[&NEW[..], &["--clones"]].concat());
}

#[test]
fn doctor_blames_no_other_hook_on_the_gate_and_names_all_that_a_killed_gc_leaves() {
    let app = app();
    app.ok(&NEW);
    let server = app.at(app.world.path("server.git"));
    server.ok(&["install", "--server"]);
    // So does the hook of gitolite, in a push that gitolite has not received.
    app.world.script("server.git/hooks/update", "exit 1");
    server.ok(&["doctor"]);

    server.works("touch -d '2020-01-01 00:00:00' packed-refs.lock packed-refs.new");
    let found = server.no(7, "NOT_SOUND", &["doctor"]);
    assert!(
        found["hint"].as_str().unwrap().contains("packed-refs.new"),
        "{found}"
    );
}
