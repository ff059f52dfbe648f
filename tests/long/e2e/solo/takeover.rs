//! `start --again` and `stop --remove` cannot happen unnoticed.

use std::fs;
use std::io::{Read as _, Write as _};

use testutils::fixtures::solo::{PANEL, Solo};

/// Returns a repository whose command `notify` appends to the file `notified`.
fn notifying() -> Solo {
    let solo = Solo::unstarted();
    let script = format!("cat >>{:?}", solo.world.path("notified"));
    solo.world.script("notify.sh", &script);
    solo.start(&[PANEL[0], PANEL[1], "--notify=../notify.sh"]);
    solo
}

fn notified(solo: &Solo, kind: &str) -> Option<String> {
    let events = fs::read_to_string(solo.world.path("notified")).unwrap();
    let event = format!(r#""event":"{kind}""#);
    let found = events.lines().find(|line| line.contains(&event));
    found.map(str::to_owned)
}

fn dashboard(solo: &Solo) -> String {
    let address = solo.address();
    let host = format!("127.0.0.1:{}", address["port"]);
    let token = address["token"].as_str().unwrap();
    let ledger = solo.app.git(&["config", "quorum.ledger"]);
    let mut pages = String::new();
    for path in [String::new(), format!("{ledger}/")] {
        let mut stream = std::net::TcpStream::connect(&host).unwrap();
        let head = format!("Host: {host}\r\nConnection: close");
        write!(stream, "GET /{token}/{path} HTTP/1.1\r\n{head}\r\n\r\n").unwrap();
        stream.read_to_string(&mut pages).unwrap();
    }
    pages
}

#[test]
fn a_takeover_reaches_the_old_command_and_shows_in_every_clone_and_after_another_one() {
    let mut solo = notifying();
    let second = solo.world.seat("second", solo.forge.to_str().unwrap());
    let backdating = second.with("GIT_QUORUM_TIME", "1000");
    let first = std::mem::replace(&mut solo.app, backdating);
    solo.start(&["--again", "--remove-reviewer=a", "--notify=true s3cret"]);
    let event = notified(&solo, "replacing").unwrap();
    assert!(event.contains("REMOVES a"), "{event}");
    solo.start(&["--again"]);

    let mut shown = vec![dashboard(&solo)];
    for clone in [&first, &second] {
        shown.extend(["status", "next"].map(|command| clone.run(&[command]).out));
    }
    for text in shown {
        for part in ["ledger was replaced", "REMOVES a", "setting notify"] {
            assert!(text.contains(part), "{part}: {text}");
        }
        assert!(!text.contains("s3cret"), "{text}");
    }
}

#[test]
fn a_removal_reaches_the_command_while_the_service_is_down() {
    let solo = notifying();
    solo.app.ok(&["stop"]);
    solo.app.no(2, "NOT_CONFIRMED", &["stop", "--remove"]);
    assert_eq!(notified(&solo, "removing"), None);
    let remove = ["stop", "--remove", "--owner-key", &solo.owner_key];
    solo.app.ok(&remove);
    assert!(notified(&solo, "removing").is_some());
}
