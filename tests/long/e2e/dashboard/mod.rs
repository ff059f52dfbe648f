//! The long stories that go with `tests/program/e2e/dashboard/`.

mod browser;
mod drafts;
mod files;
mod filter;
mod her_key;
mod her_ledger;
mod her_passphrase;
mod lists;
mod models;
mod pending_review;
mod reading;
pub mod review;
mod service;
mod tab;
pub mod terminal;
mod threads;

use std::time::Duration;

use testutils::fixtures::dashboard::client::text;
use testutils::fixtures::dashboard::dashboard;
use testutils::world::{Team, id};

/// What members and programs write, wherever they may write. It is also the name of a file.
pub const HOSTILE: &str =
    "'\"><img src=x onerror=document.title=1><script>document.title=1<script>";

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
fn findings_stand_at_their_lines_and_what_members_write_stays_text() {
    let team = Team::new(&["ann", "bob"]);
    let change = hostile_change(&team);
    let site = dashboard(&team.seats[0], &[]);

    let board = site.until(&site.home, "Objection");
    assert!(text(&board).contains("One thing needs you"), "{board}");
    assert!(text(&board).contains("bob rejects"), "{board}");
    // The card and the row have the title and the file of the finding. The row also has its words.
    assert_quoted(&board, 5);

    let page = site.until(&format!("{}/change/{change}", site.ledger()), "commented");
    // The list of findings has the file twice and the words once more. The commit, the list of
    // files and the path for scripts add one each.
    assert_quoted(&page, 17);
    assert!(text(&page).contains("open, and blocking finding"), "{page}");
    let (_, patch) = page.split_once("id=\"patch\"").unwrap();
    let patch = text(patch);
    let order = [
        "1 + one",
        "2 + ",
        "\\u{202e} bob objects : Wrong",
        "3 + three",
        "at line 9: Below",
    ];
    let positions = order.map(|words| patch.find(words).expect(&patch));
    assert!(positions.is_sorted(), "{patch}");
    assert!(page.contains("Elsewhere") && !patch.contains("Elsewhere"));
}

#[test]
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
fn nothing_is_fetched_while_no_page_is_open_and_an_outage_shows() {
    let team = Team::new(&["ann", "bob"]);
    let (ann, bob) = (&team.seats[0], &team.seats[1]);
    let site = dashboard(bob, &[]);
    let change = ann.propose("Unseen");
    std::thread::sleep(Duration::from_secs(2));
    assert!(!bob.run(&["status"]).out.contains(&change[..12]));
    site.until(&site.home, "Unseen");

    let away = team.world.path("away.git");
    std::fs::rename(&team.server, &away).unwrap();
    site.until(&site.home, "This page may be out of date");
    std::fs::rename(&away, &team.server).unwrap();
    ann.propose("Back");
    site.until(&site.home, "Back");
}

#[test]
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
