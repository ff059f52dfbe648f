//! Tests which changes keep their approvals under format 3, after decisions about the same files.

use testutils::fixtures::checks::pass_by_hand;
use testutils::world::{Seat, Team, id};

/// Files with their contents. Each character is a line, and an empty text deletes the file.
type Files<'a> = &'a [(&'a str, &'a str)];

/// A file at the start, a change, the decisions since, and the files of its renewal or its state.
struct Case<'a> {
    title: &'a str,
    before: Files<'a>,
    change: Files<'a>,
    since: [Files<'a>; 2],
    expected: Result<Files<'a>, &'a str>,
}

const fn case<'a>(
    title: &'a str,
    [before, change, first, second]: [Files<'a>; 4],
    expected: Result<Files<'a>, &'a str>,
) -> Case<'a> {
    Case {
        title,
        before,
        change,
        since: [first, second],
        expected,
    }
}

const CONFLICT: Result<Files<'_>, &str> = Err("superseded");
const CONTAINED: Result<Files<'_>, &str> = Err("contained");

/// Each case has files of its own, so that all share two decisions. `lines` covers `src/`.
#[rustfmt::skip]
const CASES: &[Case<'_>] = &[
    case("an equal file is left out",
        [&[("a1", "ab")], &[("a1", "aXb"), ("a2", "Z")], &[("a1", "aXb")], &[]], Ok(&[("a1", "aXb"), ("a2", "Z")])),
    case("an equal deletion is left out",
        [&[("b1", "a"), ("b2", "b")], &[("b1", ""), ("b2", "bZ")], &[("b1", "")], &[]], Ok(&[("b2", "bZ")])),
    case("an equal edit is taken once",
        [&[("src/c", "abc")], &[("src/c", "aXbcZ")], &[("src/c", "aXbc")], &[]], Ok(&[("src/c", "aXbcZ")])),
    case("a list takes both lines",
        [&[("src/news", "ab")], &[("src/news", "aXb")], &[("src/news", "aYb")], &[("src/news", "aZYb")]], Ok(&[("src/news", "aXZYb")])),
    case("all edits are there",
        [&[("src/d", "abc")], &[("src/d", "aXbc")], &[("src/d", "aXbcY")], &[]], CONTAINED),
    case("other files are no lists",
        [&[("src/e", "ab")], &[("src/e", "aXb")], &[("src/e", "aYb")], &[]], CONFLICT),
    case("an exception is not merged",
        [&[("src/Owners", "abc")], &[("src/Owners", "Xabc")], &[("src/Owners", "abcY")], &[]], CONFLICT),
    case("a reverted file stays reverted",
        [&[("f1", "ab")], &[("f1", "aXb"), ("f2", "Z")], &[("f1", "aXb")], &[("f1", "ab")]], CONFLICT),
    case("a deleted file does not come back under another name",
        [&[("g1", "\0")], &[("g1", ""), ("g2", "\0")], &[("g1", "")], &[]], CONFLICT),
    case("a deleted line does not come back in another file",
        [&[("h1", "aMb"), ("h2", "c")], &[("h1", "ab"), ("h2", "cM")], &[("h1", "ab")], &[]], CONFLICT),
    case("a deleted line that occurred twice does not come back",
        [&[("src/j", "aMbMcd")], &[("src/j", "aMbcMd")], &[("src/j", "abcd")], &[]], CONFLICT),
    case("a deleted line does not come back in a file that had it too",
        [&[("k1", "aM"), ("src/k", "bMcd")], &[("k1", "a"), ("src/k", "bMcMd")], &[("k1", "a"), ("src/k", "bcd")], &[]], CONFLICT),
    case("a brace is no line that comes back",
        [&[("l1", "a}"), ("l2", "b")], &[("l1", "a"), ("l2", "b}")], &[("l1", "a")], &[]], Ok(&[("l2", "b}")])),
    case("a line that only the decision deletes may be added elsewhere",
        [&[("src/m", "aMbc")], &[("src/m", "aMbcZ"), ("m2", "M")], &[("src/m", "abc")], &[]], Ok(&[("src/m", "abcZ"), ("m2", "M")])),
    case("a deleted line does not come back indented",
        [&[("src/i", "aMbc")], &[("src/i", "abc M")], &[("src/i", "abc")], &[]], CONFLICT),
];

/// A blank indents the next line.
fn lines(text: &str) -> String {
    text.chars()
        .map(|c| {
            if c == ' ' {
                c.to_string()
            } else {
                format!("{c}\n")
            }
        })
        .collect()
}

fn commit<'a>(seat: &Seat, files: impl Iterator<Item = &'a (&'a str, &'a str)>) {
    seat.git(&["fetch", "-q", "origin"]);
    seat.git(&["checkout", "-q", "--detach", "origin/main"]);
    std::fs::create_dir_all(seat.dir.join("src")).unwrap();
    for (name, text) in files {
        match *text {
            "" => std::fs::remove_file(seat.dir.join(name)).unwrap(),
            text => std::fs::write(seat.dir.join(name), lines(text)).unwrap(),
        }
    }
    seat.git(&["add", "-A"]);
    seat.git(&["commit", "-q", "-m", "Change"]);
}

#[test]
fn equal_edits_and_lists_merge_and_nothing_deleted_comes_back() {
    let rules = [
        "--check",
        "true",
        "--lines",
        "/src/",
        "--lists",
        "news",
        "--lines-except",
        "owners",
    ];
    let team = Team::with_options(&["alice", "bob"], &rules);
    let [alice, bob] = [0, 1].map(|n| &team.seats[n]);
    commit(alice, CASES.iter().flat_map(|case| case.before));
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    let mut changes = Vec::new();
    for case in CASES {
        commit(bob, case.change.iter());
        changes.push(id(&bob.ok(&["propose", "-m", case.title])));
    }
    for step in 0..2 {
        commit(alice, CASES.iter().flat_map(|case| case.since[step]));
        let decided = id(&alice.ok(&["propose", "-m", "Since"]));
        bob.approve(&decided);
        pass_by_hand(bob, &decided);
        team.settle(&decided);
        alice.ok(&["land"]);
    }
    bob.sync();
    alice.sync();
    for (case, change) in CASES.iter().zip(&changes) {
        // So many unapproved changes are renewed only for a member that checks them.
        if case.expected.is_ok() {
            alice.ok(&["check", change, "tests"]);
            bob.sync();
        }
        let proposal = alice.ok(&["status", change])["proposal"].take();
        assert_eq!(
            proposal["state"],
            case.expected.err().unwrap_or("open"),
            "{}",
            case.title
        );
        for (name, text) in case.expected.unwrap_or_default() {
            assert_eq!(proposal["from"], alice.git(&["rev-parse", "origin/main"]));
            let file = format!("{}:{name}", proposal["to"].as_str().unwrap());
            assert_eq!(
                alice.git(&["show", &file]) + "\n",
                lines(text),
                "{}",
                case.title
            );
            // Another member finds that the renewal matches its objects.
            bob.ok(&["diff", change]);
        }
    }
}
