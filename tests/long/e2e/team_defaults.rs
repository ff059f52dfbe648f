//! The defaults of `team new`: its policy and merged lines, and the charter commands that follow.

use serde_json::{Value, json};
use testutils::fixtures::team::{app, seats, watch_until};
use testutils::world::{Seat, id};

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

fn charter(seat: &Seat) -> Value {
    seat.ok(&["charter", "show"])["charter"].take()
}

/// Creates a team. Returns its clone, and the directory of its first member.
fn team(arguments: &str) -> (Seat, Seat) {
    let app = app();
    let made = app.ok(&words(&format!("team new {arguments}")));
    let first = app.at(made["members"][0]["folder"].as_str().unwrap().into());
    (app, first)
}

fn has(list: &Value, text: &str) -> bool {
    list.as_array().unwrap().contains(&json!(text))
}

#[test]
fn a_new_team_merges_all_lines_unless_it_cannot_or_chooses_its_own() {
    for (arguments, lines, own_exceptions) in [
        ("a b", json!([]), Some(json!([]))),
        ("a --check true", json!([]), Some(json!([]))),
        ("a b --check true", json!(["**"]), None),
        (
            "a b --check true --lines-except /keys/",
            json!(["**"]),
            None,
        ),
        (
            "a b --check true --lines-except **",
            json!([]),
            Some(json!(["**"])),
        ),
        (
            "a b --check true --lines /src/",
            json!(["/src/"]),
            Some(json!([])),
        ),
        (
            "a b --check true --lists NEWS",
            json!(["NEWS"]),
            Some(json!([])),
        ),
    ] {
        let app = app();
        let line = format!("team new {arguments}");
        let (made, notes) = app.noted(&words(&line));
        assert!(!notes.contains("no effect"), "{arguments}: {notes}");
        let found = charter(&app);
        assert_eq!(found["v"], 6, "{arguments}");
        assert_eq!(found["policy"]["history"], "linear");
        assert_eq!(found["policy"]["objections"], false);
        assert_eq!(found["workflow"]["lines"], lines, "{arguments}");
        let says_so = notes.contains("keep their approvals if their lines merge");
        assert_eq!(says_so, own_exceptions.is_none(), "{arguments}: {notes}");
        let exceptions = &found["policy"]["lines_except"];
        if let Some(own) = own_exceptions {
            assert_eq!(*exceptions, own, "{arguments}");
        } else {
            for pattern in ["CODEOWNERS", "OWNERS", "/.github/", "agents.md"] {
                assert!(has(exceptions, pattern), "{arguments}: {pattern}");
            }
            assert_eq!(has(exceptions, "/keys/"), arguments.contains("/keys/"));
        }
        let again = app.ok(&words(&line));
        assert_eq!(again["founded"]["ledger"], made["founded"]["ledger"]);
    }
}

#[test]
fn a_new_team_has_objections_unless_only_a_quorum_of_its_voters_approves() {
    for (arguments, objections) in [
        ("a b --approvals quorum", false),
        ("a b --approvals 1", true),
        ("a --approver b --no-passphrase", true),
        ("a --approver b --no-passphrase --format 3", true),
    ] {
        let (app, _) = team(arguments);
        assert_eq!(charter(&app)["policy"]["objections"], objections);
    }
}

#[test]
fn the_set_up_says_that_squashing_drops_signatures() {
    for (option, says_so) in [("", true), ("--history merges", false)] {
        let said = app().works(&format!("git quorum team new a {option}"));
        assert_eq!(said.contains("drops commit signatures"), says_so, "{said}");
    }
}

#[test]
fn a_team_with_merges_can_repeat_its_command_without_the_option() {
    // An earlier release has made this charter by default.
    let (app, _) = team("a b --history merges");
    app.ok(&words("team new a b"));
    assert_eq!(charter(&app)["policy"]["history"], "merges");
}

#[test]
fn doctor_names_the_command_that_adopts_each_default() {
    let (app, first) = team("a --approver b --no-passphrase --history merges");
    let approver = app.at(app.world.path("app-b"));
    let decide = |command: &str| {
        let change = id(&approver.ok(&words(command)[2..]));
        first.approve(&change);
        app.works("git quorum team watch --once");
    };
    decide("git quorum charter set --objections false");
    let findings = first.ok(&["doctor"])["findings"].take();
    for (check, option) in [
        ("linear-history", "--history linear"),
        ("objections", "--objections"),
    ] {
        let found = findings
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["check"] == check);
        let command = found.unwrap()["mend"].as_str().unwrap();
        assert!(command.ends_with(option), "{command}");
        decide(command);
    }
    let said = first.works("git quorum doctor");
    assert!(!said.contains("charter set"), "{said}");
}

#[test]
fn a_team_that_lacks_a_later_exception_can_repeat_its_command_and_add_the_exception() {
    let (present, _) = team("a b --check true");
    let mut arguments = "a b --check true --lines **".to_owned();
    for pattern in charter(&present)["policy"]["lines_except"]
        .as_array()
        .unwrap()
    {
        if pattern != ".opencode/" {
            arguments += &format!(" --lines-except {}", pattern.as_str().unwrap());
        }
    }
    let (earlier, first) = team(&arguments);
    earlier.ok(&words("team new a b --check true"));
    let said = first.works("git quorum charter set --merge-lines");
    assert!(said.contains(".opencode/"), "{said}");
}

#[test]
fn two_approved_changes_of_one_file_land_unless_it_is_an_exception() {
    let list = String::from_iter((1..=40).map(|number| format!("line {number}\n")));
    for (file, merges) in [("list", true), ("CODEOWNERS", false), ("AGENTS.md", false)] {
        let app = app();
        app.commit(file, &list);
        app.git(&["push", "-q", "origin", "HEAD:main"]);
        let [alice, bob] = seats(&app, &app.ok(&words("team new alice bob --check true")));
        alice.commit(file, &list.replace("line 3\n", "top\n"));
        bob.commit(file, &list.replace("line 38\n", "bottom\n"));
        let top = id(&alice.ok(&["propose", "-m", "Top"]));
        let bottom = id(&bob.ok(&["propose", "-m", "Bottom"]));
        bob.approve(&top);
        alice.approve(&bottom);
        let server = app.at(app.world.path("server.git"));
        let landed = || {
            let text = server.git(&["show", &format!("main:{file}")]);
            text.lines().filter(|it| !it.starts_with("line")).count()
        };
        if merges {
            watch_until(&app, || landed() == 2);
        } else {
            watch_until(&app, || landed() == 1);
            app.works("git quorum team watch --once");
            let mut states = [alice.state(&top), alice.state(&bottom)];
            states.sort();
            assert_eq!(states, ["landed", "superseded"], "{file}");
        }
    }
}

#[test]
fn a_team_without_tests_is_told_a_command_that_adds_them() {
    for members in ["a", "a b", "a b c d"] {
        let app = app();
        app.commit("Makefile", "test:\n\ttrue\n");
        app.git(&["push", "-q", "origin", "HEAD:main"]);
        let (_, notes) = app.noted(&words(&format!("team new {members}")));
        let (_, advice) = notes.split_once("tests that were found: ").unwrap();
        let said = app.works(advice.lines().next().unwrap());
        assert!(said.contains("make -B test"), "{said}");
        let merges = said.contains("lines of \"**\" are merged") && said.contains("CODEOWNERS");
        assert_eq!(merges, members != "a", "{said}");
    }
}

#[test]
fn a_command_that_lines_would_forbid_raises_the_count_or_ends_lines() {
    let (app, first) = team("a b c --check true");
    let key = format!("{}.pub", app.world.key("erin").display());
    let raises = "also raises the count of the check tests to 2";
    let ends = "also ends `lines`";
    for (command, said) in [
        (format!("add-member erin {key}"), raises),
        (format!("add-member erin {key} --no-role"), raises),
        ("unrequire tests".to_owned(), ends),
        ("require-check tests --role tester".to_owned(), ends),
        (
            "require-check tests --role tester --not-author --path /src/".to_owned(),
            ends,
        ),
        ("set --carry-over false".to_owned(), ends),
    ] {
        let (proposed, notes) = first.noted(&words(&format!("charter {command} --no-approve")));
        assert!(notes.contains(said), "{command}: {notes}");
        assert!(!notes.contains("has no effect"), "{command}: {notes}");
        let changes = proposed["changes"].to_string();
        let has_ended = changes.contains("NO LONGER: approvals stay");
        assert_eq!(has_ended, said == ends, "{command}: {changes}");
    }
    let (_, notes) = first.noted(&words(&format!(
        "charter add-member erin {key} --no-vote --dry-run"
    )));
    assert!(!notes.contains("This also"), "{notes}");
    // Whoever asks for merged lines gets them, or an error.
    first.no(
        2,
        "BAD_CHARTER",
        &words("charter set --carry-over false --lines /src/"),
    );
}

#[test]
fn asking_for_a_default_succeeds_and_signs_nothing() {
    let (app, first) = team("a b --check true");
    let before = app.git(&["ls-remote", "origin"]);
    for command in ["upgrade --format 3", "set --lines **", "set --merge-lines"] {
        for options in ["", "--dry-run"] {
            let plan = first.ok(&words(&format!("charter {command} {options}")));
            assert_eq!(plan["changes"], json!([]), "{command}");
        }
    }
    assert_eq!(app.git(&["ls-remote", "origin"]), before);
    first.no(
        6,
        "NOTHING_TO_PROPOSE",
        &words("charter set --carry-over true"),
    );
}
