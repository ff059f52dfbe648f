//! No word that she types in her browser is lost.

use std::collections::BTreeMap;
use std::net::TcpStream;

use git_quorum_core::id::Digest;
use serde_json::{Value, json};
use testutils::fixtures::dashboard::client::Dashboard;
use testutils::fixtures::team::soon;
use testutils::world::{Seat, id};

use super::review::{QUESTION, drafts, go_on, pair, response, send};
use super::tab::Tab;
use super::terminal::Terminal;

const LINES: usize = 6;
const STEPS: usize = 30;

/// A reviewer with two tabs, and what she expects to sign.
struct Story {
    author: Seat,
    reviewer: Seat,
    /// Each version has one more line at the top of its file.
    versions: Vec<String>,
    /// How many of them came before the last withdrawal.
    withdrawn: usize,
    terminal: Option<Terminal>,
    site: Dashboard,
    browser: Tab,
    /// The index of the version that each tab shows.
    shown: [usize; 2],
    /// The version and the line of each remark, by its words.
    expected: BTreeMap<String, Value>,
}

fn content(revisions: usize) -> String {
    let numbers = (0..LINES + revisions).rev();
    numbers.map(|it| format!("line {it}\n")).collect()
}

impl Story {
    fn latest(&self) -> &str {
        self.versions.last().unwrap()
    }

    fn kill(&mut self) {
        self.terminal = None;
        soon(|| TcpStream::connect(&self.site.host).is_err(), String::new);
    }

    /// Opens the latest version. Starts the command again if it was killed.
    fn reload(&mut self, tab: usize) {
        if self.terminal.is_none() {
            self.site = self
                .terminal
                .insert(Terminal::start(&self.reviewer, "git quorum review --wait"))
                .page();
        }
        let page = format!("{}/change/{}", self.site.ledger(), self.latest());
        self.browser.open("about:blank");
        self.browser.open(&self.site.url(&page));
        self.shown[tab] = self.versions.len() - 1;
    }

    fn revise(&mut self) {
        self.author.commit("file", &content(self.versions.len()));
        let revision = self.author.ok(&["propose", "--replaces", self.latest()]);
        self.versions.push(id(&revision));
        self.reviewer.sync();
    }

    /// The author starts again, so that the words of earlier versions are a part of the summary.
    fn withdraw_and_propose(&mut self) {
        self.author.ok(&["withdraw", self.latest()]);
        self.author.commit("file", &content(self.versions.len()));
        let again = self.author.ok(&["propose", "-m", "file", "--revive"]);
        self.withdrawn = self.versions.len();
        self.versions.push(id(&again));
        self.reviewer.sync();
    }

    fn leave_and_come_back(&mut self, tab: usize) {
        self.reload(tab);
        let page = self.browser.eval("location.href");
        self.browser.open(&self.site.url(&self.site.home));
        self.browser.eval("history.back()");
        self.browser.until(&format!(
            "location.href == {page} && document.readyState == 'complete'"
        ));
    }

    fn remark(&mut self, tab: usize, line: usize, words: String) {
        self.browser.eval(&format!(
            "document.getElementById('target')?.removeAttribute('id');
             document.querySelectorAll('tr.added')[{line}].cells[2].id = 'target'"
        ));
        self.browser.drag("#target", "#target");
        self.browser.until("document.activeElement.value === ''");
        self.browser.type_text(&words);
        self.browser.escape_key();
        self.expected
            .insert(words, json!([self.versions[self.shown[tab]], line + 1]));
    }

    fn delete_first(&mut self) {
        let words = self.browser.eval(
            "{
                const box = document.querySelector('.draft');
                const words = box?.querySelector('textarea').value;
                box?.querySelector('button').click();
                words
            }",
        );
        self.expected.remove(words.as_str().unwrap_or_default());
    }

    /// Returns what the terminal has listed.
    fn sign(&mut self) -> String {
        self.reload(0);
        self.remark(0, 0, "The last one.".to_owned());
        let words = json!(Vec::from_iter(self.expected.keys()));
        self.browser.until(&format!(
            "[...document.querySelectorAll('.draft textarea')].map((it) => it.value).sort().join() == {words}.join()"
        ));
        self.browser.keys("os");
        let terminal = self.terminal.as_mut().unwrap();
        let listed = terminal.until(QUESTION);
        terminal.type_line("y");
        self.browser
            .until("outcome.textContent.includes('Signed 1 review')");
        assert_eq!(drafts(&mut self.browser), json!([]));
        listed
    }
}

fn play(seed: u8) {
    let (_team, author, reviewer) = pair();
    let versions = vec![go_on(&author, "file", &content(0))];
    let mut terminal = Terminal::start(&reviewer, "git quorum review --wait");
    let mut story = Story {
        site: terminal.page(),
        terminal: Some(terminal),
        browser: Tab::new(),
        shown: [0, 0],
        withdrawn: 0,
        expected: BTreeMap::new(),
        author,
        reviewer,
        versions,
    };
    story.reload(0);
    story.browser.add_page();
    story.reload(1);
    for step in 0..STEPS {
        let digest = Digest::of(format!("{seed} {step}").as_bytes());
        let random = usize::from_str_radix(&digest.short(), 16).unwrap();
        let tab = random % 2;
        story.browser.turn_to(tab);
        match random / 2 % 14 {
            0 | 1 => story.reload(tab),
            2 => story.kill(),
            3 => story.revise(),
            4 => story.delete_first(),
            5 => story.withdraw_and_propose(),
            6 => story.leave_and_come_back(tab),
            7 => story.browser.keys("a"),
            _ => story.remark(tab, random / 28 % LINES, format!("Remark {step}.")),
        }
    }
    story.browser.turn_to(0);
    let listed = story.sign();
    assert!(!listed.contains("Approve "), "seed {seed}: {listed}");
    let withdrawn = &story.versions[..story.withdrawn];
    let is_orphan =
        |_: &String, place: &mut Value| withdrawn.iter().any(|version| place[0] == *version);
    for (words, place) in story.expected.extract_if(.., is_orphan) {
        let paragraph = format!("About file:{}: {words}", place[1]);
        assert_eq!(
            listed.matches(&paragraph).count(),
            1,
            "seed {seed}: {listed}"
        );
    }

    story.author.sync();
    let shown = story.author.ok(&["show", story.latest()]);
    let threads = shown["threads"].as_array().unwrap();
    let signed = BTreeMap::from_iter(threads.iter().map(|it| {
        let words = it["words"].as_str().unwrap().to_owned();
        (words, json!([it["change_id"], it["lines"]["first"]]))
    }));
    assert_eq!(signed, story.expected, "seed {seed}");
    assert_eq!(threads.len(), signed.len(), "seed {seed}");
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn each_remark_of_two_tabs_is_signed_once_at_its_place_among_reloads_kills_and_revisions() {
    (0..2).for_each(play);
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn keys_do_nothing_while_an_input_method_composes() {
    let (_team, alice, bob) = pair();
    let change = go_on(&alice, "one", "1\n");
    let mut terminal = Terminal::start(&bob, &format!("git quorum review {change}"));
    let site = terminal.page();
    let mut tab = Tab::new();
    tab.open(&site.url(&site.home));
    tab.keys("jc");
    let composition = json!({"text": "なぜ", "selectionStart": 2, "selectionEnd": 2});
    tab.call("Input.imeSetComposition", composition);
    let escape = json!({"type": "rawKeyDown", "key": "Escape", "windowsVirtualKeyCode": 229});
    tab.call("Input.dispatchKeyEvent", escape);
    assert_eq!(
        tab.eval("document.activeElement.ariaLabel"),
        "Remark on line 1"
    );
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn a_draft_of_an_earlier_release_is_signed_once_and_a_lost_place_blocks_nothing() {
    let (_team, alice, bob) = pair();
    let change = go_on(&alice, "one", "1\n");
    let remarks = json!([
        {"file": "one", "lines": {"first": 1, "last": 1}, "words": "Why?", "source": "1"},
        {"file": "gone", "words": "Keep it.", "source": ""},
    ]);
    let draft =
        json!({"version": change, "choice": "reject", "summary": "No.", "remarks": remarks});
    let file = json!({"drafts": {&change: draft}, "read": []});
    bob.works(&format!(
        "echo '{file}' >\"$(git rev-parse --git-common-dir)/quorum/drafts-bob.json\""
    ));
    let mut terminal = Terminal::start(&bob, "git quorum review --wait");
    let site = terminal.page();
    let edits = response(send(&site, "load", "", &json!([change])));
    let asking = send(&site, "sign", "", &json!(null));
    let listed = terminal.until(QUESTION);
    for words in [
        "Reject ",
        "| No.",
        "| About gone: Keep it.",
        "1 | 1\n    | Why?",
    ] {
        assert!(listed.contains(words), "{listed}");
    }
    terminal.type_line("y");
    assert!(response(asking).contains("Signed 1 review."));

    // A tab that has missed the signature sends its edits again.
    let (_, body) = edits.split_once("\r\n\r\n").unwrap();
    for edit in serde_json::from_str::<Vec<Value>>(body).unwrap() {
        assert!(response(send(&site, "save", "", &edit)).ends_with("Saved.\n"));
    }
    assert!(response(send(&site, "sign", "", &json!(null))).contains("Choose a verdict first"));
}
