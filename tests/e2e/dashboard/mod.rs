//! `git quorum dashboard` in the clone of a team. `panel/dashboard.rs` has the tests with a panel.

mod browser;
pub mod client;
mod service;
mod tab;

use std::time::Duration;

use crate::world::{Seat, Team, id};
use client::{Dashboard, text};

/// What members and programs write, wherever they may write. It is also the name of a file.
pub const HOSTILE: &str =
    "'\"><img src=x onerror=document.title=1><script>document.title=1<script>";

pub fn dashboard(seat: &Seat, options: &[&str]) -> Dashboard {
    let program = env!("CARGO_BIN_EXE_git-quorum");
    let mut command = seat.world.command(program, &seat.dir);
    command.env("GIT_QUORUM_STATE", &seat.state);
    Dashboard::start(command.args(["dashboard", "--interval=1"]).args(options))
}

/// Asserts that a page shows [`HOSTILE`] this often, and always as text.
pub fn assert_quoted(page: &str, times: usize) {
    let quoted = "&lt;img src=x onerror=document.title=1&gt;&lt;script&gt;";
    assert_eq!(page.matches(quoted).count(), times, "{page}");
    assert_eq!(page.matches("img src=x").count(), times, "{page}");
}

/// Proposes a change with hostile texts as the first member, and rejects it as the second.
fn hostile_change(team: &Team) -> String {
    let [ann, bob] = team.seats.as_slice() else {
        panic!()
    };
    ann.commit(HOSTILE, &format!("one\n{HOSTILE}\u{202e}\nthree\n"));
    let change = id(&ann.ok(&["propose", "-m", HOSTILE, "--description", HOSTILE]));
    let file = serde_json::Value::from(HOSTILE);
    let findings = format!(
        "blocking: {file}:2: Wrong {HOSTILE}\nnote: {file}:9: Below the end.\nnote: other:1: Elsewhere."
    );
    bob.ok(&["reject", &change, "-m", &findings, "--evidence", HOSTILE]);
    bob.ok(&["comment", &change, "-m", HOSTILE]);
    change
}

#[test]
fn only_requests_with_the_token_from_this_machine_get_a_page_and_no_path_reaches_a_file() {
    let team = Team::new(&["ann"]);
    let site = dashboard(&team.seats[0], &[]);
    let (home, ledger, host) = (&site.home, site.ledger(), format!("Host: {}", site.host));
    let head = site.get(home).head;
    assert!(head.contains("content-security-policy: default-src 'none'; script-src 'self';"));

    let without_token = ledger.replace(home, "/");
    let wrong_token = format!("/{}/", "0".repeat(32));
    for path in [
        "/",
        "/events",
        "/assets/live.js",
        &without_token,
        &wrong_token,
    ] {
        assert_eq!(site.get(path).status, 403, "{path}");
    }
    let origin = format!("{host}\r\nOrigin: http://other.example");
    for headers in ["Host: other.example", &origin] {
        assert_eq!(site.request("GET", home, headers).status, 403, "{headers}");
    }
    assert_eq!(site.request("POST", home, &host).status, 405);

    let key = team.world.key("ann").display().to_string();
    for rest in ["../../config", "..%2f..%2fconfig", "..", &key] {
        for start in [
            format!("{home}assets"),
            format!("{ledger}/log"),
            format!("{ledger}/change"),
        ] {
            assert_eq!(
                site.get(&format!("{start}/{rest}")).status,
                404,
                "{start}/{rest}"
            );
        }
    }
}

#[test]
#[ignore = "takes long"]
fn an_override_of_an_unread_revision_leaves_a_known_defect_in_every_view() {
    let team = Team::with_options(
        &["ann", "bob"],
        &["--objections", "--override", "ann", "--kind", "human"],
    );
    let ann = &team.seats[0];
    let bob = &team.seats[1];
    let first = ann.propose("code");
    bob.ok(&["reject", &first, "-m", "blocking: code:1: It <b>leaks</b>."]);
    ann.commit("more", "text\n");
    let change = id(&ann.ok(&["propose", "-m", "More", "--replaces", &first]));
    ann.ok(&["approve", &change, "--override", "-m", "Urgent"]);
    for seat in [bob, ann, bob] {
        seat.sync();
    }
    ann.ok(&["land"]);

    let site = dashboard(ann, &[]);
    let board = site.until(&site.home, "Known defects");
    assert!(!board.contains("<b>leaks"));
    for shown in [
        board,
        ann.run(&["audit"]).out,
        ann.run(&["why", "code:1"]).out,
    ] {
        let words = "accepted by ann over the objection of bob to an earlier version";
        assert!(shown.contains(words), "{shown}");
    }
}

#[test]
#[ignore = "takes long"]
fn findings_stand_at_their_lines_and_what_members_write_stays_text() {
    let team = Team::new(&["ann", "bob"]);
    let change = hostile_change(&team);
    let site = dashboard(&team.seats[0], &[]);

    let board = site.until(&site.home, "Objection");
    assert!(text(&board).contains("One thing needs you"), "{board}");
    assert!(text(&board).contains("bob rejects"), "{board}");
    // The card and the row have the title. The row also has the file and the words of the finding.
    assert_quoted(&board, 4);

    let page = site.until(&format!("{}/change/{change}", site.ledger()), "commented");
    // The list of findings has the file twice and the words once more.
    assert_quoted(&page, 14);
    assert!(text(&page).contains("open, and blocking finding"), "{page}");
    let (_, patch) = page.split_once("id=\"patch\"").unwrap();
    let patch = text(patch);
    let order = [
        "at line 9: Below",
        "1 + one",
        "2 + ",
        "\\u{202e} bob objects : Wrong",
        "3 + three",
    ];
    let positions = order.map(|words| patch.find(words).expect(&patch));
    assert!(positions.is_sorted(), "{patch}");
    assert!(page.contains("Elsewhere") && !patch.contains("Elsewhere"));
}

#[test]
#[ignore = "takes long"]
fn an_open_page_hears_of_a_proposal_and_the_dashboard_signs_nothing() {
    let team = Team::new(&["ann", "bob"]);
    let (ann, bob) = (&team.seats[0], &team.seats[1]);
    let approved = ann.propose("First");
    // Without a network bob casts no vote, so his next sync would.
    bob.sync();
    bob.ok(&["approve", &approved, "--local"]);
    let lane = team.ledger_ref("lane/bob");
    let before = bob.git(&["rev-parse", &lane]);

    let site = dashboard(bob, &[]);
    let mut events = site.events();
    let change = ann.propose("Second");
    loop {
        events.wait();
        if site.page(&site.home).contains("Second") {
            break;
        }
    }
    let command = format!("git quorum show {}", &change[..12]);
    assert!(text(&site.page(&site.home)).contains(&format!("Second Your review {command}")));
    assert_eq!(bob.git(&["rev-parse", &lane]), before);
    assert_eq!(bob.git(&["ls-remote", "origin", &lane]), "");
}

#[test]
#[ignore = "takes long"]
fn nothing_is_fetched_while_no_page_is_open_and_an_outage_shows() {
    let team = Team::new(&["ann", "bob"]);
    let (ann, bob) = (&team.seats[0], &team.seats[1]);
    let site = dashboard(bob, &[]);
    let change = ann.propose("Unseen");
    std::thread::sleep(Duration::from_secs(2));
    bob.no(3, "NOT_FOUND", &["status", &change]);
    site.until(&site.home, "Unseen");

    let away = team.world.path("away.git");
    std::fs::rename(&team.server, &away).unwrap();
    site.until(&site.home, "This page may be out of date");
    std::fs::rename(&away, &team.server).unwrap();
    ann.propose("Back");
    site.until(&site.home, "Back");
}

#[test]
#[ignore = "takes long"]
fn the_history_has_what_landed_the_newest_first_and_says_why() {
    let team = Team::new(&["ann", "bob"]);
    let ann = &team.seats[0];
    team.decide("Older");
    team.decide("Newer");
    let unlanded = ann.propose("Unlanded");
    team.seats[1].approve(&unlanded);
    team.settle(&unlanded);
    let site = dashboard(ann, &[]);
    let ledger = site.ledger();
    let history = text(&site.page(&format!("{ledger}/landed/0")));
    assert!(
        history.contains("Newer from ann approved by ann, bob"),
        "{history}"
    );
    assert!(history.find("Newer") < history.find("Older") && !history.contains("Unlanded"));
    assert!(
        !site
            .page(&format!("{ledger}/landed/1"))
            .contains("approved by")
    );
    assert!(text(&site.page(&site.home)).contains("Unlanded Landing"));

    ann.ok(&["land"]);
    let page = site.until(&format!("{ledger}/change/{unlanded}"), "Unlanded Landed");
    assert!(text(&page).contains("2 of 2 had to agree"), "{page}");
    assert!(page.contains(&format!("git quorum why {}", &unlanded[..12])));
}
