//! Commands find a member's key where it is, and the hints of setting up lead further.

use std::fs;
use std::io::Write as _;
use std::process::Stdio;

use serde_json::Value;
use testutils::fixtures::daily::Watching;
use testutils::fixtures::solo::{PANEL, Solo};
use testutils::fixtures::team::{Agent, NEW, Watcher, app, has_landed, seats, soon, watch_until};
use testutils::world::{Seat, script_args};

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
fn a_key_with_a_passphrase_signs_through_the_agent_also_after_a_refusal() {
    let app = app();
    let made = app.ok(&NEW);
    let [alice, bob] = seats(&app, &made);
    let key = made["members"][1]["key"].as_str().unwrap();
    let agent = Agent::start(&app, "agent");
    let bob = agent.serve(&bob);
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

    agent.lock(&bob);
    alice.commit("two", "two");
    alice.ok(&["propose", "-m", "two"]);
    let status = || bob.run(&["status"]).err;
    soon(|| status().contains("unlock the ssh-agent"), status);
    agent.unlock(&bob);
    watcher.wait_for("\"two\"");
    drop(watcher);

    fs::write(&refuse, "").unwrap();
    let (_, notes) = bob.noted(&["join", "--as", "bob", "--agent"]);
    assert!(notes.contains("as long as a vote"), "{notes}");
}

#[test]
fn a_watcher_asks_for_a_passphrase_once() {
    let app = app();
    let made = app.ok(&NEW);
    let [alice, bob] = seats(&app, &made);
    let key = made["members"][1]["key"].as_str().unwrap();
    bob.works(&format!("ssh-keygen -q -a 1 -p -P '' -N secret -f {key}"));
    let screen = app.world.path("screen");
    let line = format!("exec {} team watch --as bob", testutils::program());
    let mut command = app.world.command("script", &bob.dir);
    command
        .args(script_args(&line))
        .env("GIT_QUORUM_STATE", &bob.state);
    command
        .stdin(Stdio::piped())
        .stdout(fs::File::create(&screen).unwrap());
    let mut terminal = Watching(command.spawn().unwrap());
    let shown = || fs::read_to_string(&screen).unwrap();
    let prompts = || shown().matches("Passphrase for").count();
    soon(|| prompts() == 1, shown);
    writeln!(terminal.0.stdin.as_mut().unwrap(), "secret").unwrap();
    for title in ["first change", "second change"] {
        alice.propose(title);
        soon(|| shown().contains(title) || prompts() > 1, shown);
    }
    assert_eq!(prompts(), 1, "{}", shown());
}

#[test]
fn start_and_doctor_warn_while_an_agent_holds_the_owners_key() {
    let solo = Solo::unstarted();
    let agent = Agent::start(&solo.app, "agent");
    let app = agent.serve(&solo.app);
    let warning = "The ssh-agent holds the key of owner";
    app.works(&format!("ssh-add {}", solo.owner_key));
    let (_, notes) = app.noted(&solo.start_args(&PANEL));
    assert!(notes.contains(warning), "{notes}");
    assert!(app.run(&["doctor"]).err.contains(warning));
    app.works(&format!("ssh-add -d {}", solo.owner_key));
    assert!(!app.run(&["doctor"]).err.contains(warning));
}

#[test]
fn clones_without_their_submodules_test_and_land_a_change() {
    let app = app();
    app.works(
        "git config --global protocol.file.allow always && git clone -q --bare . ../lib.git &&
         git submodule add -q ../lib.git lib && git commit -qm lib && git push -q origin HEAD",
    );
    let options = ["--clones", "--check", "test -e lib/.gitignore"];
    let [alice, bob] = seats(&app, &app.ok(&[&NEW[..], &options].concat()));
    bob.approve(&alice.propose("one"));
    watch_until(&app, || has_landed(&app, "one"));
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
