//! One change has one pending review, and she signs only what its page shows.

use std::net::TcpListener;

use serde_json::json;
use testutils::fixtures::dashboard::client::{Dashboard, text};
use testutils::world::{Seat, Team, id};

use super::review::{QUESTION, drafts, go_on, pair};
use super::tab::Tab;
use super::terminal::Terminal;

/// Bob reviews the changes of Alice.
pub struct Sitting {
    pub alice: Seat,
    pub bob: Seat,
    pub terminal: Terminal,
    pub site: Dashboard,
    pub tab: Tab,
    _team: Team,
}

impl Sitting {
    pub fn new() -> Self {
        let (team, alice, bob) = pair();
        let mut terminal = Terminal::start(&bob, "git quorum review --wait");
        Self {
            site: terminal.page(),
            tab: Tab::new(),
            terminal,
            alice,
            bob,
            _team: team,
        }
    }

    pub fn open(&mut self, change: &str) {
        self.bob.sync();
        let page = format!("{}/change/{change}", self.site.ledger());
        self.tab.open("about:blank");
        self.tab.open(&self.site.url(&page));
    }

    /// Presses keys that lead into a field, and writes there.
    pub fn write(&mut self, keys: &str, words: &str) {
        self.tab.keys(keys);
        self.tab.type_text(words);
        self.tab.escape_key();
        self.tab
            .until("!Object.keys(localStorage).some((key) => key.startsWith('edit '))");
    }

    /// Returns what the terminal has listed.
    pub fn sign(&mut self) -> String {
        self.tab.keys("s");
        let listed = self.terminal.until(QUESTION);
        self.terminal.type_line("y");
        self.tab.until("outcome.textContent.includes('Signed')");
        listed
    }

    fn pressed(&mut self) -> u64 {
        let count = self
            .tab
            .eval("document.querySelectorAll('[aria-pressed=true]').length");
        count.as_u64().unwrap()
    }
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn a_revision_clears_her_verdict_and_a_withdrawal_loses_no_word() {
    let mut sitting = Sitting::new();
    let first = go_on(&sitting.alice, "one", "1\n");
    sitting.open(&first);
    sitting.write("jc", "Why one?");
    sitting.write("rm", "Not yet.");
    sitting.alice.commit("one", "1\n2\n");
    let second = id(&sitting.alice.ok(&["propose", "--replaces", &first]));
    sitting.open(&first);
    assert_eq!(
        sitting
            .tab
            .eval("document.querySelector('.verdicts').hidden"),
        true
    );
    sitting.open(&second);
    assert_eq!(sitting.pressed(), 0);

    sitting.alice.ok(&["withdraw", &second]);
    sitting.alice.commit("one", "1\n2\n3\n");
    let third = id(&sitting.alice.ok(&["propose", "-m", "one", "--revive"]));
    sitting.open(&third);
    assert_eq!(drafts(&mut sitting.tab), json!(["Why one?"]));
    let list = text(&sitting.site.page(&sitting.site.home));
    assert!(list.contains("Draft with 1 remark"), "{list}");
    sitting.tab.keys("a");
    let listed = sitting.sign();
    assert!(
        listed.contains("Approve ") && !listed.contains("Reject "),
        "{listed}"
    );
    assert!(
        listed.contains("Not yet.") && listed.contains("About one:1: Why one?"),
        "{listed}"
    );
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn the_page_refuses_before_she_confirms_and_keeps_her_verdict() {
    let mut sitting = Sitting::new();
    let change = go_on(&sitting.alice, "one", "1\n");
    sitting.open(&change);
    let alt_a = json!({"type": "keyDown", "key": "a", "modifiers": 1});
    sitting.tab.call("Input.dispatchKeyEvent", alt_a);
    sitting.tab.keys("?a");
    assert_eq!(sitting.pressed(), 0);
    sitting.tab.escape_key();

    sitting.write("r", "");
    sitting
        .tab
        .until("refusal.textContent.includes('Write a summary') && sign.disabled");
    sitting.write("jc", &"x".repeat(17_000));
    sitting.tab.until("document.querySelector('.draft .refusal').textContent.includes('too long') && sign.disabled");
    sitting
        .tab
        .eval("document.querySelector('.draft button').click()");
    sitting.write("m", "No.");
    assert!(sitting.sign().contains("Reject "));
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn one_verdict_signs_a_change_and_its_design_decision_and_an_open_tab_outlives_the_command() {
    let mut sitting = Sitting::new();
    sitting
        .alice
        .ok(&["decide", "layout", "SQLite, in one file"]);
    let change = go_on(&sitting.alice, "one", "1\n");
    sitting.open(&change);
    assert!(sitting.tab.text().contains("SQLite, in one file"));
    let list = text(&sitting.site.page(&sitting.site.home));
    assert!(list.contains("1 change waits for you"), "{list}");

    sitting.terminal.type_line("\u{3}");
    sitting.terminal.status();
    sitting.terminal = Terminal::start(&sitting.bob, "git quorum review --wait");
    assert_eq!(sitting.terminal.page().home, sitting.site.home);
    sitting.tab.keys("a");
    assert!(sitting.sign().contains("| SQLite, in one file"));
    for seat in [&sitting.alice, &sitting.bob, &sitting.alice] {
        seat.sync();
    }
    let decided = sitting.alice.ok(&["decide"]);
    assert_eq!(decided["decisions"]["shown"][0]["state"], "in-force");

    sitting.alice.ok(&["land"]);
    sitting.open(&change);
    sitting
        .tab
        .until("document.querySelector('.verdicts').hidden");
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn the_token_ends_if_another_program_has_taken_the_port() {
    let (_team, _, bob) = pair();
    let start = || {
        let mut terminal = Terminal::start(&bob, "git quorum review --wait");
        let site = terminal.page();
        terminal.type_line("\u{3}");
        terminal.status();
        site
    };
    let first = start();
    let squatter = TcpListener::bind(&first.host).unwrap();
    assert_ne!(start().home, first.home);
    drop(squatter);
    assert_ne!(start().home, first.home);
}
