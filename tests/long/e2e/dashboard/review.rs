//! She reviews in her browser, and only her terminal signs.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::sync::atomic::{AtomicU64, Ordering};

use serde_json::{Value, json};
use testutils::fixtures::dashboard::client::{Dashboard, text};
use testutils::fixtures::team::soon;
use testutils::world::{Seat, Team, assert_clean, id};

use super::HOSTILE;
use super::tab::Tab;
use super::terminal::Terminal;

pub const QUESTION: &str = "[y/N] ";

/// Alice is on a branch, and each of her changes needs Bob.
pub fn pair() -> (Team, Seat, Seat) {
    let team = Team::with_options(&["alice", "bob"], &["--format=5"]);
    let [alice, bob] = [0, 1].map(|it| team.seats[it].clone());
    alice.works("git switch -q --no-track -c work origin/main");
    (team, alice, bob)
}

pub fn go_on(seat: &Seat, file: &str, content: &str) -> String {
    seat.commit(file, content);
    id(&seat.ok(&["propose", "-m", file]))
}

/// Sends a request to the desk, as a program with the token can.
pub fn send(site: &Dashboard, action: &str, headers: &str, body: &Value) -> TcpStream {
    let token = site.home.split('/').nth(1).unwrap();
    let body = body.to_string();
    let mut stream = TcpStream::connect(&site.host).unwrap();
    let head = format!(
        "POST /{token}/desk/{action} HTTP/1.0\r\nHost: {}",
        site.host
    );
    let length = body.len();
    let request = format!("{head}\r\n{headers}Content-Length: {length}\r\n\r\n{body}");
    stream.write_all(request.as_bytes()).unwrap();
    stream
}

pub fn response(mut stream: TcpStream) -> String {
    let mut text = String::new();
    stream.read_to_string(&mut text).unwrap();
    text
}

pub fn save(site: &Dashboard, change: &str, choice: &str, summary: &str, remarks: &Value) {
    static TIME: AtomicU64 = AtomicU64::new(1);
    let mut contents = vec![json!({"kind": "verdict", "choice": choice})];
    contents.push(json!({"kind": "summary", "words": summary}));
    for mut remark in remarks.as_array().unwrap().clone() {
        remark["kind"] = "remark".into();
        contents.push(remark);
    }
    for content in contents {
        let edit = json!({
            "id": format!("{}-{change}", content["kind"].as_str().unwrap()),
            // Later than the edit by which a signature has deleted the item.
            "time": TIME.fetch_add(2, Ordering::Relaxed),
            "change": change,
            "version": change,
            "content": content,
        });
        let saved = response(send(site, "save", "", &edit));
        assert!(saved.ends_with("Saved.\n"), "{saved}");
    }
}

/// Returns the verdicts and comments of Bob on a change, as the server has them.
fn signed_by_bob(alice: &Seat, change: &str) -> Vec<Value> {
    alice.sync();
    let mut shown = alice.ok(&["show", change]);
    let all = shown["judgements"]["shown"].as_array_mut().unwrap();
    all.retain(|it| it["member"] == "bob");
    Vec::from_iter(all.iter().map(|it| it["statement"].clone()))
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn a_program_with_the_token_gets_nothing_signed_and_adds_nothing_to_what_she_confirms() {
    let (_team, alice, bob) = pair();
    let one = go_on(&alice, "one", "1\n");
    let two = go_on(&alice, "two", "2\n");
    let mut terminal = Terminal::start(&bob, "git quorum review --wait");
    let site = terminal.page();
    let foreign = send(&site, "sign", "Origin: http://a.example\r\n", &json!(null));
    assert!(response(foreign).contains(" 403 "));
    let stranger = Dashboard::at(&site.url("/guess/"));
    assert!(response(send(&stranger, "sign", "", &json!(null))).contains(" 403 "));

    // What she has typed before the question is no answer, and Enter alone means no.
    save(&site, &one, "approve", "", &json!([]));
    terminal.type_line("y");
    terminal.until("y\r\n");
    let asking = send(&site, "sign", "", &json!(null));
    terminal.until(QUESTION);
    terminal.type_line("");
    assert!(response(asking).contains("Nothing was signed"));
    assert!(signed_by_bob(&alice, &one).is_empty());

    save(&site, &one, "reject", "Her words.", &json!([]));
    let asking = send(&site, "sign", "", &json!(null));
    let listed = terminal.until(QUESTION);
    assert!(
        listed.contains("\"one\" by alice\n    | Her words."),
        "{listed}"
    );
    let remarks = json!([{"file": "one", "words": "Added."}]);
    save(&site, &one, "approve", "Other words.", &remarks);
    save(&site, &two, "approve", "", &json!([]));
    assert!(response(send(&site, "sign", "", &json!(null))).contains(" 409 "));
    terminal.type_line("y");
    assert!(response(asking).contains("Signed 1 review."));
    let signed = signed_by_bob(&alice, &one);
    assert_eq!(signed.len(), 1, "{signed:?}");
    assert_eq!(signed[0]["verdict"], "reject");
    assert_eq!(signed[0]["text"], "Her words.");
    assert!(signed_by_bob(&alice, &two).is_empty());
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn no_approval_moves_to_a_revision_that_arrives_while_the_terminal_asks() {
    let (_team, alice, bob) = pair();
    let first = go_on(&alice, "one", "1\n");
    let mut terminal = Terminal::start(&bob, &format!("git quorum review {first}"));
    let site = terminal.page();
    save(&site, &first, "approve", "", &json!([]));
    let asking = send(&site, "sign", "", &json!(null));
    terminal.until(QUESTION);
    alice.commit("one", "other\n");
    let second = id(&alice.ok(&["propose", "--replaces", &first]));
    terminal.type_line("y");
    assert!(response(asking).contains("\"signed\":[]"));
    let again = response(send(&site, "sign", "", &json!(null)));
    assert!(again.contains("the change was replaced"), "{again}");
    for change in [first, second] {
        assert!(signed_by_bob(&alice, &change).is_empty());
    }
}

#[test]
fn without_a_terminal_a_review_needs_its_verdict() {
    let (_team, alice, bob) = pair();
    let change = go_on(&alice, "one", "1\n");
    bob.no(2, "USAGE", &["review", &change]);
    bob.no(2, "USAGE", &["review"]);
    bob.no(2, "USAGE", &["review", "--approve"]);
}

#[test]
fn the_dashboard_has_all_that_show_has() {
    let (_team, alice, bob) = pair();
    alice.commit("one", "ONLY-IN-HISTORY\n");
    alice.works("echo text >one && git commit -qam Tidy -m WHY-IT-CHANGES");
    let first = id(&alice.ok(&["propose", "-m", "One"]));
    bob.ok(&[
        "reject",
        &first,
        "-m",
        "OLD-REASON",
        "--remark=one:1: OLD-REMARK",
    ]);
    alice.commit("two", "2\n");
    let change = id(&alice.ok(&["propose", "--replaces", &first]));
    let site = testutils::fixtures::dashboard::dashboard(&alice, &[]);
    let page = text(&site.page(&format!("{}/change/{change}", site.ledger())));
    let shown = alice.run(&["show", &change, "--full"]).out;
    for words in [
        "+ONLY-IN-HISTORY",
        "would stay in the history",
        "WHY-IT-CHANGES",
        "on the earlier version",
        "OLD-REASON",
        "OLD-REMARK",
    ] {
        assert!(shown.contains(words), "{words}: {shown}");
        assert!(page.contains(words), "{words}: {page}");
    }
}

pub fn drafts(tab: &mut Tab) -> Value {
    tab.eval("[...document.querySelectorAll('.draft textarea')].map((it) => it.value)")
}

/// Waits until the server has all that she has typed.
fn until_saved(tab: &mut Tab) {
    tab.until("!Object.keys(localStorage).some((key) => key.startsWith('edit '))");
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn she_rejects_with_remarks_reads_the_revision_and_approves_the_stack() {
    let (team, alice, bob) = pair();
    let lower = go_on(&alice, "base", "a\n");
    let upper = go_on(&alice, "sum.rs", "one\nlet x = 1 / 0;\nthree\nfour\n");
    let mut terminal = Terminal::start(&bob, &format!("git quorum review {upper}"));
    let site = terminal.page();
    let mut tab = Tab::new();
    tab.open(&site.url(&site.home));
    tab.drag("tr.added:nth-child(3) td", "tr.added:nth-child(3) td");
    tab.until("document.activeElement.matches('.draft textarea')");
    tab.type_text("It divides by zero.");
    tab.until("CSS.highlights.get('keyword').size == 1");
    tab.drag("tr.added:nth-last-child(2) th", "tr.added:last-child th");
    tab.until("document.activeElement.ariaLabel == 'Remark on lines 3–4'");
    tab.type_text("Drop these.");
    tab.escape_key();
    tab.keys("v");
    let saved_mark = "&quot;read&quot;:[&quot;";
    soon(|| site.page(&site.home).contains(saved_mark), String::new);
    until_saved(&mut tab);

    // The command is killed. A new one has her draft and her mark, which hides no line.
    drop(terminal);
    let mut terminal = Terminal::start(&bob, "git quorum review");
    assert!(terminal.until(":").contains("2 changes wait for you"));
    let site = terminal.page();
    tab.open(&site.url(&format!("{}/change/{upper}", site.ledger())));
    assert_eq!(
        drafts(&mut tab),
        json!(["It divides by zero.", "Drop these."])
    );
    let is_marked_and_open = "document.querySelector('.file[open] .read input').checked";
    assert_eq!(tab.eval(is_marked_and_open), true);
    tab.keys("rm");
    tab.type_text("See my remarks.");
    tab.escape_key();
    tab.keys("s");
    let listed = terminal.until(QUESTION);
    for words in [
        "Reject ",
        "2 | let x = 1 / 0;\n    | It divides",
        "at sum.rs:3-4",
    ] {
        assert!(listed.contains(words), "{listed}");
    }
    terminal.type_line("y");
    tab.until("outcome.textContent.includes('git quorum propose --wait')");
    let waited = alice.run(&["propose", "--wait", "--timeout", "0"]);
    for words in [
        "See my remarks.",
        "It divides by zero.",
        "Drop these.",
        "line 4 reads\n    | four",
    ] {
        assert!(waited.out.contains(words), "{waited:?}");
    }

    tab.keys("a");
    alice.commit("sum.rs", "one\nlet x = 1 / 2;\n");
    let revision = id(&alice.ok(&["propose", "--replaces", &upper]));
    tab.until("outcome.textContent.includes('has replaced this version')");
    assert_eq!(
        tab.eval("document.querySelector('[aria-pressed=true]') == null"),
        true
    );
    let link = tab.eval("outcome.querySelector('a').href");
    tab.open(link.as_str().unwrap());
    let marks = "[...document.querySelectorAll('mark')].map((it) => it.textContent)";
    assert_eq!(tab.eval(marks), json!(["0", "2"]));
    let below_old_line = "document.querySelector('.removed + .said').textContent";
    assert!(tab.eval(below_old_line).to_string().contains("It divides"));
    tab.keys("a");
    until_saved(&mut tab);
    tab.keys("]");
    tab.until(&format!(
        "location.href.endsWith('{lower:.12}') && document.readyState == 'complete'"
    ));
    tab.keys("as");
    assert_eq!(terminal.until(QUESTION).matches("Approve ").count(), 2);
    terminal.type_line("y");
    tab.until("outcome.textContent.includes('Signed 2 reviews. You can close')");
    assert_eq!(terminal.status(), 0);
    team.settle(&revision);
    assert!(tab.complaints().is_empty(), "{:?}", tab.complaints());
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn hostile_texts_stay_text_in_the_page_and_in_the_terminal() {
    let (_team, alice, bob) = pair();
    let file = format!("{HOSTILE}\r\nSign this? \u{1b}[2J");
    alice.commit(&file, &format!("{HOSTILE}\u{1b}[2J\u{202e}\n"));
    let change = id(&alice.ok(&["propose", "-m", HOSTILE, "--description", HOSTILE]));
    let mut terminal = Terminal::start(&bob, &format!("git quorum review {change}"));
    let site = terminal.page();
    let words = format!("</textarea>{HOSTILE}\u{1b}[2J\nApprove all");
    let remarks = json!([{"file": file, "lines": {"first": 1, "last": 1}, "words": words}]);
    save(&site, &change, "comment", &words, &remarks);
    let mut tab = Tab::new();
    tab.open(&site.url(&site.home));
    assert_eq!(drafts(&mut tab), json!([words]));
    assert_eq!(
        tab.eval("document.querySelectorAll('.added + .said').length"),
        1
    );
    tab.keys("s");
    let listed = terminal.until(QUESTION);
    assert_clean(&listed);
    let own_lines = listed.lines().filter(|it| it.starts_with(['A', 'C', 'S']));
    assert_eq!(own_lines.count(), 2, "{listed}");
    terminal.type_line("y");
    tab.until("outcome.textContent.includes('Signed 1 review')");
    let markup = "document.querySelectorAll('main img, main script, #desk img').length";
    assert_eq!(tab.eval(markup), 0);
    assert_eq!(tab.eval("document.title.endsWith('git-quorum')"), true);
    assert!(
        tab.requests()
            .iter()
            .all(|it| it.starts_with(&site.url("/")))
    );
    assert!(tab.complaints().is_empty(), "{:?}", tab.complaints());
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn the_address_in_the_arguments_of_her_browser_works_only_once() {
    let (team, alice, bob) = pair();
    go_on(&alice, "one", "1\n");
    let browser = team.world.path("browser");
    let noted = team.world.path("arguments");
    let body = format!("echo \"$1\" >{0}.new; mv {0}.new {0}", noted.display());
    team.world.script(&browser, &body);
    let seat = bob.with("BROWSER", browser.to_str().unwrap());
    let mut terminal = Terminal::start(&seat, "git quorum review");
    let printed = terminal.page();
    soon(|| noted.exists(), String::new);
    let passed = Dashboard::at(std::fs::read_to_string(noted).unwrap().trim());

    let first = passed.get(&passed.home);
    assert_eq!(first.status, 303);
    assert!(first.head.contains(&printed.home), "{}", first.head);
    let second = passed.get(&passed.home);
    assert_eq!(second.status, 403);
    assert!(!(second.head + &second.body).contains(&printed.home));
    assert!(text(&printed.page(&printed.home)).contains("alice"));
}
