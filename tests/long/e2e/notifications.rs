//! A voter's watcher tells people who run no program that a change is waiting for them.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::sync::mpsc::{Receiver, channel};

use serde_json::{Value, json};
use testutils::fixtures::team::app;
use testutils::session::page;
use testutils::world::{Seat, id};

/// Returns the clone that watches, and the directories of the voter `bot` and the approver `erin`.
fn team() -> [Seat; 3] {
    let app = app();
    app.works("git quorum team new bot --approver erin --approver frank --no-passphrase");
    let [bot, erin] = ["bot", "erin"].map(|it| app.at(app.world.path(&format!("app-{it}"))));
    [app, bot, erin]
}

/// Runs a watcher once with a script for `--notify`.
fn watch(seat: &Seat, command: &str, script: &str) {
    seat.world.script("tell", script);
    let tell = seat.world.path("tell");
    let run = seat.sh(&format!(
        "git quorum {command} --once --notify {}",
        tell.display()
    ));
    assert!(run.code == 0 && !run.err.contains("failed"), "{run:?}");
}

fn new_waits(seat: &Seat, command: &str) -> Value {
    seat.works(": >~/events");
    watch(seat, command, r#"cat >>"$HOME/events""#);
    let text = seat.works("cat ~/events");
    let events = serde_json::Deserializer::from_str(&text).into_iter::<Value>();
    let waits = events
        .map(Result::unwrap)
        .filter(|it| it["event"] == "waiting");
    Value::from_iter(waits.map(|it| json!([it["title"], it["needs"], it["members"]])))
}

#[test]
fn a_voter_reports_each_wait_once_even_if_another_command_has_fetched_the_change() {
    let [app, bot, erin] = team();
    for (seat, command) in [(&app, "team watch"), (&erin, "watch")] {
        assert_eq!(new_waits(seat, command), json!([]));
    }
    let change = bot.propose("one");
    let review = json!([["one", "review", ["erin", "frank"]]]);
    assert_eq!(new_waits(&app, "team watch"), review);
    assert_eq!(new_waits(&app, "team watch"), json!([]));
    assert_eq!(new_waits(&erin, "watch"), json!([]));

    bot.commit("one", "better");
    bot.ok(&["propose", "--replaces", &change, "-m", "one"]);
    assert_eq!(new_waits(&app, "team watch"), review);
}

#[test]
fn an_author_without_a_watcher_is_told_of_a_rejection() {
    let team = testutils::world::Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let change = alice.propose("one");
    assert_eq!(new_waits(bob, "watch"), json!([["one", "review", ["bob"]]]));
    alice.ok(&["reject", &change, "-m", "It panics."]);
    assert_eq!(
        new_waits(bob, "watch"),
        json!([["one", "revision", ["alice"]]])
    );
}

#[test]
fn a_box_reports_the_other_person_and_then_the_author_whom_she_stops() {
    let app = app();
    app.works(
        "git quorum team new box --approver ann --approver ben --approvals 1 --no-passphrase",
    );
    let [ann, ben] = ["ann", "ben"].map(|it| app.at(app.world.path(&format!("app-{it}"))));
    let command = "team watch --as box";
    assert_eq!(new_waits(&app, command), json!([]));
    let change = ann.propose("one");
    assert_eq!(
        new_waits(&app, command),
        json!([["one", "review", ["ben"]]])
    );
    ben.ok(&["reject", &change, "-m", "It panics."]);
    assert_eq!(
        new_waits(&app, command),
        json!([["one", "revision", ["ann"]]])
    );
    ann.ok(&["withdraw", &change]);
    assert_eq!(new_waits(&app, command), json!([]));
}

#[test]
fn an_author_is_told_when_her_stacked_change_returns_to_her() {
    let team = testutils::world::Team::with_options(&["alice", "bob"], &["--format=5"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let lower = alice.propose("lower");
    let review = |title| json!([[title, "review", ["bob"]]]);
    assert_eq!(new_waits(bob, "watch"), review("lower"));
    alice.commit("upper", "upper");
    alice.ok(&["propose", "-m", "upper"]);
    assert_eq!(new_waits(bob, "watch"), review("upper"));
    alice.ok(&["withdraw", &lower]);
    assert_eq!(
        new_waits(bob, "watch"),
        json!([["upper", "revision", ["alice"]]])
    );
}

/// Returns the script of the guide that has these words.
fn script_of_guide(words: &str) -> String {
    let guide = page("docs/guides/watcher.md");
    let mut blocks = guide
        .split("```")
        .filter_map(|it| it.strip_prefix("text\n#!/bin/sh\n"));
    blocks.find(|it| it.contains(words)).unwrap().to_owned()
}

/// Starts a chat's webhook on loopback. Returns its address, and the bodies that it gets.
fn mock_chat() -> (String, Receiver<Value>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("http://{}/hook", listener.local_addr().unwrap());
    let (sender, bodies) = channel();
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut request = BufReader::new(stream.unwrap());
            let lines = request.by_ref().lines().map(Result::unwrap);
            let head = Vec::from_iter(lines.take_while(|it| !it.is_empty()));
            let length = head
                .iter()
                .find_map(|it| it.strip_prefix("Content-Length: "));
            let mut body = vec![0; length.unwrap().parse().unwrap()];
            request.read_exact(&mut body).unwrap();
            sender.send(serde_json::from_slice(&body).unwrap()).unwrap();
            let response = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
            request.get_mut().write_all(response).unwrap();
        }
    });
    (address, bodies)
}

/// A title that would run a command, or call everybody in a chat.
const TITLE: &str = "$(touch owned) <!channel> @all \"x\"";

#[test]
#[ignore = "needs jq and curl"]
fn the_script_of_the_guide_posts_one_message_to_a_chat() {
    let [app, bot, _] = team();
    let (address, bodies) = mock_chat();
    let app = app.with("no_proxy", "127.0.0.1");
    app.works(&format!("echo {address} >~/chat-webhook"));
    let script = script_of_guide("curl");
    watch(&app, "team watch", &script);
    bot.commit("one", "one");
    let change = id(&bot.ok(&["propose", "-m", TITLE]));
    watch(&app, "team watch", &script);
    let text = format!(
        "erin, frank: a change by bot needs a review: git quorum show {}",
        &change[..12]
    );
    assert_eq!(Vec::from_iter(bodies.try_iter()), [json!({"text": text})]);
}

#[test]
#[ignore = "needs jq"]
fn the_script_of_the_guide_sends_one_mail_to_each_awaited_member() {
    let [app, bot, _] = team();
    app.works("mkdir ~/mock");
    app.world
        .script("home/mock/mail", r#"echo "$* $(cat)" >>"$HOME/mails""#);
    let script = format!("PATH=$HOME/mock:$PATH\n{}", script_of_guide("mail -s"));
    watch(&app, "team watch", &script);
    bot.commit("one", "one");
    let change = id(&bot.ok(&["propose", "-m", TITLE]));
    watch(&app, "team watch", &script);
    let mails = ["erin", "frank"].map(|name| {
        let body = format!(
            "A change by bot needs a review: git quorum show {}",
            &change[..12]
        );
        format!("-s A change is waiting for you {name}@example.org {body}")
    });
    assert_eq!(app.works("cat ~/mails").trim_end(), mails.join("\n"));
}
