//! The rules that `--approvals` writes, in a new team and in one that exists.

use serde_json::{Value, json};
use testutils::fixtures::team::{app, has_landed, soon};
use testutils::world::{Seat, id};

use super::people::{People, new_machine, words};

fn by_approvers(count: usize, not_author: bool) -> Value {
    json!({"by": {"role": "approver"}, "count": count, "not_author": not_author})
}

fn directory_of(app: &Seat, name: &str) -> Seat {
    app.at(app.world.path(&format!("app-{name}")))
}

fn charter(seat: &Seat) -> Value {
    seat.ok(&["charter", "show"])["charter"].take()
}

/// Lets a member approve a charter, and the watchers decide it.
fn decide(app: &Seat, proposal: &Value, approver: &Seat) {
    let proposal = id(proposal);
    approver.approve(&proposal);
    let is_decided = || {
        app.works("git quorum team watch --once");
        app.ok(&["charter", "show"])["id"] == proposal
    };
    soon(is_decided, || app.run(&["status"]).out);
}

#[test]
fn each_row_of_the_table_is_written_and_says_what_the_team_trusts() {
    let voters = json!({"by": null, "count": 1, "not_author": true});
    for (members, changes, of_charter, advice) in [
        (
            "a b c d --approvals 1",
            voters,
            Value::Null,
            "1 faulty reviewer can land",
        ),
        (
            "box --approver e --approver f --approvals 1 --no-passphrase",
            by_approvers(1, true),
            by_approvers(1, false),
            "Any 1 of e and f can change every rule",
        ),
        (
            "box --approver e --approver f --approver g --approvals 1 --no-passphrase",
            by_approvers(1, true),
            by_approvers(2, false),
            "box is the only voter, so back up its key",
        ),
        (
            "box --approver e --approver f --approvals 2 --no-passphrase",
            by_approvers(2, false),
            by_approvers(2, false),
            "a holiday stops everything",
        ),
    ] {
        let app = app();
        let (_, notes) = app.noted(&words(&format!("team new {members}")));
        assert!(notes.contains(advice), "{members}: {notes}");
        let charter = charter(&app);
        assert_eq!(charter["v"], 6);
        assert_eq!(
            charter["approval"],
            json!({"changes": changes, "charter": of_charter})
        );
        assert_eq!(charter["policy"]["objections"], true);
        assert_eq!(charter["rules"]["requirements"], json!([]));
    }
}

#[test]
fn people_are_told_whose_absence_matters_and_that_nobody_fetches_for_them() {
    let team = People::new();
    let rules = team.ann.run(&["charter", "show"]).out;
    let absences =
        "If one of those who approve is away, some changes must wait. 1 of them may lose";
    assert!(rules.contains(absences), "{rules}");
    assert!(!rules.contains("No member may be away"), "{rules}");

    let advice = "to fetch what is new: git quorum sync";
    assert!(team.ann.run(&["status"]).out.contains(advice));
    assert!(!team.tester.run(&["status"]).out.contains(advice));
}

#[test]
fn everybody_is_told_to_update_if_the_ledger_began_in_a_later_format() {
    let app = app();
    app.ok(&words("team new a b"));
    let ledger = app.git(&["config", "quorum.ledger"]);
    let server = app.at(app.world.path("server.git"));
    server.works(
        r#"genesis=$(git for-each-ref --format='%(refname)' 'refs/quorum/*/genesis')
        later=$(git cat-file commit $genesis | sed 's/"v":6/"v":999/g' | git hash-object -wt commit --stdin)
        git update-ref $genesis $later"#,
    );

    let newcomer = new_machine(&app, "newcomer");
    let join_by_id = format!("join --genesis {ledger}");
    for (seat, command) in [
        (&newcomer, "join"),
        (&newcomer, &join_by_id),
        (&newcomer, "status"),
        (&newcomer, "verify"),
        (&newcomer, "install"),
        (&newcomer, "team new c d"),
        (&server, "install --server"),
        (&server, "install --server --shadow"),
    ] {
        let run = seat.run(&words(command));
        assert!(run.err.contains("install a newer git-quorum"), "{run:?}");
    }
}

#[test]
fn a_team_that_cannot_be_made_is_refused_with_its_cause() {
    let app = app();
    for (arguments, code, cause) in [
        (
            "a b --approvals 1 --format 3",
            "USAGE",
            "needs format version 5",
        ),
        ("a b --format 2", "USAGE", "version 3 or a later one"),
        (
            "a --approver e --author e --no-passphrase",
            "USAGE",
            "--approver and with --author",
        ),
        (
            "a --approver e --approvals 2 --no-passphrase",
            "BAD_CHARTER",
            "needs members of 2 fault domains",
        ),
        (
            "a --author e --approvals 1",
            "BAD_CHARTER",
            "needs members of 2 fault domains",
        ),
    ] {
        let run = app.run(&words(&format!("team new {arguments} --json")));
        let answer: Value = serde_json::from_str(&run.out).unwrap();
        assert_eq!(answer["code"], code, "{answer}");
        assert!(
            answer["message"].as_str().unwrap().contains(cause),
            "{answer}"
        );
    }
}

#[test]
fn a_script_that_upgrades_a_new_team_still_succeeds() {
    let app = app();
    app.ok(&words("team new a"));
    let a = directory_of(&app, "a");
    for format in ["3", "4", "5"] {
        assert_eq!(
            a.ok(&["charter", "upgrade", "--format", format])["changes"],
            json!([])
        );
    }
}

#[test]
fn an_old_team_upgrades_and_its_approvers_take_the_place_of_the_quorum_and_give_it_back() {
    let app = app();
    app.ok(&words(
        "team new a --approver e --approver f --format 3 --no-passphrase",
    ));
    app.git(&["config", "quorum.patience", "50ms"]);
    let [a, e] = ["a", "e"].map(|it| directory_of(&app, it));
    let before = charter(&app)["rules"]["requirements"].take();
    let refusal = a.run(&words("charter set --approvals 1"));
    assert!(
        refusal.err.contains("charter upgrade --format 5"),
        "{refusal:?}"
    );
    for _ in [4, 5] {
        decide(&app, &a.ok(&words("charter upgrade --format 5 --yes")), &e);
    }

    decide(&app, &a.ok(&words("charter set --approvals 1")), &e);
    assert_eq!(charter(&app)["approval"]["changes"], by_approvers(1, true));
    assert_eq!(charter(&app)["rules"]["requirements"], json!([]));
    // A charter file holds the rules, so an unchanged one proposes nothing.
    let unchanged = a.sh("git quorum charter show --toml >../next.toml && \
         git quorum charter propose --file ../next.toml -m Same");
    assert!(
        unchanged.err.contains("equals the one in force"),
        "{unchanged:?}"
    );

    decide(&app, &a.ok(&words("charter set --approvals quorum")), &e);
    assert_eq!(
        charter(&app)["approval"],
        json!({"changes": null, "charter": null})
    );
    assert_eq!(charter(&app)["rules"]["requirements"], before);
}

#[test]
fn four_voters_land_a_change_on_one_review_and_need_a_quorum_for_their_rules() {
    let app = app();
    app.ok(&words("team new a b c d --approvals 1"));
    let [a, b, c] = ["a", "b", "c"].map(|it| directory_of(&app, it));
    let change = a.propose("one");
    let rules = id(&a.ok(&words("charter protect release/*")));
    assert_eq!(
        a.ok(&["status", &change])["proposal"]["missing"],
        json!(["b", "c", "d"])
    );

    b.approve(&change);
    b.approve(&rules);
    let lands = || {
        app.works("git quorum team watch --once");
        has_landed(&app, "one")
    };
    soon(lands, || a.run(&["status"]).out);
    assert_eq!(a.state(&rules), "open");
    let tasks = c.run(&["next", "--all"]).out;
    assert!(
        tasks.contains(&rules[..8]) && !tasks.contains(&change[..8]),
        "{tasks}"
    );
}

#[test]
fn only_those_who_approve_are_asked_and_each_guide_names_the_rule() {
    let team = People::new();
    let change = team.ann.propose("one");
    team.work();
    for (seat, is_asked) in [
        (&team.ben, true),
        (&team.coder, false),
        (&team.tester, false),
    ] {
        seat.sync();
        let tasks = seat.run(&["next", "--all"]).out;
        assert_eq!(tasks.contains(&change[..8]), is_asked, "{tasks}");
    }
    let rule = "the approval of ann or ben, other than the author";
    for command in ["prime", "charter show"] {
        let text = team.coder.works(&format!("git quorum {command}"));
        assert!(text.contains(rule), "{text}");
    }
    let flow = team.coder.ok(&["flow"]);
    let mut steps = flow["steps"].as_array().unwrap().iter();
    let reviews = steps.find(|it| it["kind"] == "reviews").unwrap();
    assert_eq!(
        json!([reviews["by"], reviews["needed"]]),
        json!([["ann", "ben"], 1])
    );
    for seat in [&team.tester, &team.ann] {
        assert_ne!(seat.run(&["approve", &change]).code, 0);
    }
    assert!(!team.lands("one"));
}
