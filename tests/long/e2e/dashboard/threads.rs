//! A review is a conversation: remarks get replies, and she can close a change.

use serde_json::json;
use testutils::world::{Team, id};

use super::review::{QUESTION, go_on, pair, response, save, send};
use super::tab::Tab;
use super::terminal::Terminal;

#[test]
fn the_author_answers_each_remark_and_only_its_writer_marks_it_as_done() {
    let (_team, alice, bob) = pair();
    let change = go_on(&alice, "one", "1\n2\n");
    bob.ok(&[
        "comment",
        &change,
        "--remark=one:1: Why?",
        "--remark=one:2: And this?",
    ]);
    let wait = ["propose", "--wait", "--timeout", "0"];
    let waited = alice.run(&wait).out;
    let threads = alice.ok(&["show", &change])["threads"].take();
    let [first, second] = [0, 1].map(|it| threads[it]["id"].as_str().unwrap());
    for thread in [first, second] {
        let command = format!("git quorum comment {change:.12} --reply {thread} TEXT");
        assert!(waited.contains(&command), "{waited}");
    }
    alice.no(2, "BAD_INPUT", &["comment", &change, "--done", first]);
    alice.no(
        2,
        "BAD_INPUT",
        &["comment", &change, "--reply", "0123456789ab", "So."],
    );

    alice.ok(&["comment", &change, "--reply", first, "- It is needed."]);
    let waited = alice.run(&wait).out;
    assert!(
        !waited.contains("Why?") && waited.contains("And this?"),
        "{waited}"
    );

    alice.commit("one", "0\n1\n2\n");
    let revision = id(&alice.ok(&["propose", "--replaces", &change]));
    alice.ok(&["comment", &revision, "--reply", second, "Fixed."]);
    bob.sync();
    bob.ok(&[
        "comment", &revision, "--done", first, "--reply", second, "Not yet.",
    ]);
    let shown = bob.run(&["show", &revision]).out;
    let order = [
        "Why?",
        "It is needed.",
        "bob marks it as done",
        "And this?",
        "Fixed.",
        "Not yet.",
    ];
    assert!(
        order.map(|it| shown.find(it).expect(&shown)).is_sorted(),
        "{shown}"
    );
    assert_eq!(shown.matches("Fixed.").count(), 1, "{shown}");
    let threads = bob.ok(&["show", &revision])["threads"].take();
    assert_eq!(
        [&threads[0]["is_done"], &threads[1]["is_done"]],
        [true, false]
    );
    let waited = alice.run(&wait).out;
    assert!(
        waited.contains("at one:3\n    | Not yet.") && !waited.contains("(done)"),
        "{waited}"
    );
}

#[test]
fn the_wait_of_its_author_withdraws_a_closed_change_and_a_copy_shows_the_reason() {
    let (_team, alice, bob) = pair();
    let change = go_on(&alice, "one", "1\n");
    bob.sync();
    bob.ok(&["reject", &change, "--close", "-m", "We keep the old way."]);
    assert!(bob.run(&["status", &change]).out.contains("closed by bob"));
    let waited = alice.run(&["propose", "--wait", "--timeout", "0"]);
    let printed = waited.out + &waited.err;
    for words in ["We keep the old way.", "stop working on this change"] {
        assert!(printed.contains(words), "{printed}");
    }
    bob.sync();
    let shown = bob.ok(&["show", &change]);
    assert_eq!(shown["proposal"]["state"], "withdrawn");
    assert_eq!(shown["proposal"]["closed_by"], "bob");

    let again = id(&alice.ok(&["propose", "--revive", "-m", "Again"]));
    assert!(
        bob.run(&["show", &again])
            .out
            .contains("We keep the old way.")
    );
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn after_a_closing_the_page_advises_no_further_proposal() {
    let (_team, alice, bob) = pair();
    let change = go_on(&alice, "one", "1\n");
    let mut terminal = Terminal::start(&bob, &format!("git quorum review {change}"));
    let site = terminal.page();
    save(&site, &change, "close", "We keep the old way.", &json!([]));
    let asking = send(&site, "sign", "", &json!(null));
    terminal.until(QUESTION);
    terminal.type_line("y");
    let advice = response(asking);
    assert!(
        advice.contains("Stop working on it") && !advice.contains("propose --wait"),
        "{advice}"
    );
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn an_approval_with_a_remark_on_a_line_of_the_earlier_version_ends_no_wait() {
    // The change also needs Cat, so it stays open.
    let team = Team::with_options(&["alice", "bob", "cat", "dan"], &["--format=5"]);
    let [alice, bob] = [0, 1].map(|index| &team.seats[index]);
    alice.works("git switch -q --no-track -c work origin/main");
    let first = go_on(alice, "one", "kept\ndropped\n");
    bob.ok(&["reject", &first, "-m", "Too long."]);
    let wait = ["propose", "--wait", "--timeout", "0"];
    alice.run(&wait);
    alice.commit("one", "kept\n");
    let second = id(&alice.ok(&["propose", "--replaces", &first]));

    let mut terminal = Terminal::start(bob, &format!("git quorum review {second}"));
    let site = terminal.page();
    let page = site.page(&format!("{}/change/{second}", site.ledger()));
    assert!(page.contains("New since"), "{page}");
    // The page puts a remark on a removed line of "New since" on the version that has the line.
    let remark = json!({
        "id": "remark", "time": 1, "change": first, "version": first,
        "content": {"kind": "remark", "file": "one", "lines": {"first": 2, "last": 2}, "words": "Good."},
    });
    assert!(response(send(&site, "save", "", &remark)).ends_with("Saved.\n"));
    save(&site, &second, "approve", "", &json!([]));
    let asking = send(&site, "sign", "", &json!(null));
    terminal.until(QUESTION);
    terminal.type_line("y");
    assert!(response(asking).contains("Signed 1 review."));

    let waited = alice.run(&wait);
    let printed = waited.out + &waited.err;
    assert!(printed.contains("approves, and comments on"), "{printed}");
    assert!(
        printed.contains("next: git quorum propose --wait"),
        "{printed}"
    );
}

#[test]
fn a_member_whom_the_others_can_outvote_closes_nothing() {
    let team = Team::new(&["ann", "bob", "cat", "dan"]);
    let change = team.seats[0].propose("One");
    let bob = &team.seats[1];
    bob.sync();
    let refused = bob.run(&["reject", &change, "--close", "-m", "No."]);
    assert!(
        refused.err.contains("that your rejection stops"),
        "{refused:?}"
    );
    bob.ok(&["reject", &change, "-m", "closes the change: No."]);
    assert!(!bob.run(&["status", &change]).out.contains("closed"));
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn her_open_page_gets_the_answers_and_she_replies_with_the_keyboard() {
    let (_team, alice, bob) = pair();
    let change = go_on(&alice, "one", "1\n2\n");
    let mut terminal = Terminal::start(&bob, &format!("git quorum review {change} --wait"));
    let site = terminal.page();
    let mut tab = Tab::new();
    tab.open(&site.url(&site.home));
    tab.keys("jc");
    tab.type_text("Why?");
    tab.escape_key();
    tab.keys("rs");
    terminal.until(QUESTION);
    terminal.type_line("y");
    tab.until("document.querySelector('.added + .said [data-thread]') != null && !document.querySelector('.draft')");

    alice.sync();
    let thread = alice.ok(&["show", &change])["threads"][0]["id"].take();
    alice.ok(&[
        "comment",
        &change,
        "-m",
        "See my reply.",
        "--reply",
        thread.as_str().unwrap(),
        "It is **needed**.",
    ]);
    tab.until("document.querySelector('.said .reply strong')?.textContent == 'needed'");
    tab.until("document.getElementById('latest').textContent.includes('See my reply.')");
    tab.keys("te");
    tab.type_text("I see.");
    tab.escape_key();
    tab.keys("das");
    let listed = terminal.until(QUESTION);
    assert!(
        listed.contains("reply to the remark of bob at one:1\n    | I see."),
        "{listed}"
    );
    terminal.type_line("y");
    tab.until("document.querySelector('.said .finding.done') != null");
    assert_eq!(
        bob.ok(&["show", &change])["threads"][0]["is_done"],
        json!(true)
    );
    assert!(tab.complaints().is_empty(), "{:?}", tab.complaints());
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn a_remark_on_a_file_that_the_revision_drops_is_signed_at_its_line() {
    let (_team, alice, bob) = pair();
    alice.commit("test", "the test\n");
    let first = go_on(&alice, "one", "1\n");
    bob.ok(&["reject", &first, "-m", "The test fails."]);
    alice.works("git rm -q test && git commit -qm Drop");
    let revision = id(&alice.ok(&["propose", "--replaces", &first]));
    let mut terminal = Terminal::start(&bob, &format!("git quorum review {revision}"));
    let site = terminal.page();
    let mut tab = Tab::new();
    tab.open(&site.url(&site.home));
    tab.keys("jc");
    tab.type_text("Keep it.");
    tab.escape_key();
    tab.keys("x");
    tab.type_text("Not without a test.");
    tab.escape_key();
    tab.keys("s");
    let listed = terminal.until(QUESTION);
    for words in [
        "Close ",
        "Not without a test.",
        "1 | the test\n    | Keep it.",
    ] {
        assert!(listed.contains(words), "{listed}");
    }
    terminal.type_line("y");
    assert_eq!(terminal.status(), 0);
    let waited = alice.run(&["propose", "--wait", "--timeout", "0"]).out;
    assert!(
        waited.contains("Keep it.") && waited.contains("is not wanted"),
        "{waited}"
    );
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn a_thread_follows_its_lines_and_the_keys_act_only_on_what_is_selected() {
    let (_team, alice, bob) = pair();
    alice.commit("above", "1\n");
    let first = go_on(&alice, "one", "}\nold\n");
    bob.ok(&["comment", &first, "--remark=one:1-2: Why?"]);
    alice.commit("one", "}\nnew\n}\nold\nlast\n");
    let revision = id(&alice.ok(&["propose", "--replaces", &first]));
    let mut terminal = Terminal::start(&bob, "git quorum review --wait");
    let site = terminal.page();
    let mut tab = Tab::new();
    tab.open(&site.url(&site.home));
    tab.keys("j");
    tab.enter_key();
    tab.until(&format!(
        "location.href.includes('{revision:.12}') && document.readyState == 'complete'"
    ));
    let above_thread =
        "document.querySelector('.said').previousElementSibling.cells[2].textContent";
    assert_eq!(tab.eval(above_thread), "+old");

    tab.keys("tjc");
    tab.type_text("And");
    tab.escape_key();
    tab.keys("c");
    tab.type_text(" this?");
    tab.escape_key();
    // The first key marks the file of the thread, and the second finds no thread that she sees.
    tab.keys("Tvd");
    let open_files = "[...document.querySelectorAll('.file')].map((it) => it.open)";
    assert_eq!(tab.eval(open_files), json!([true, false]));
    tab.keys("as");
    let listed = terminal.until(QUESTION);
    for words in ["5 | last\n    | And this?", "It leaves 1 remark open."] {
        assert!(listed.contains(words), "{listed}");
    }
    assert!(tab.complaints().is_empty(), "{:?}", tab.complaints());
}
