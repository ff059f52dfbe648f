//! What reports say under an approval rule, and whose word they believe
//! (`ledger-spec/approvals.md`).

use serde_json::{Value, json};
use testutils::lab::Lab;

use super::borderline::accounts;
use super::crew::{AGENTS, Crew, Mode, Name, hire, member, remove, rule_of_approvers};
use super::ledger::MAIN;
use super::project::Server;
use super::write_vector;

const RULE: &str = "1 approver other than the author";

fn printed(server: &Server, line: &str) -> String {
    let output = server.run(&Vec::from_iter(line.split(' ')));
    assert!(output.status.success(), "{line}: {output:?}");
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn every_report_states_the_rule_and_none_says_that_the_voters_approved() {
    let mut crew = Crew::new(Mode::Table, &["erin", "frank"]);
    let change = crew.land("dave", &["erin"]);
    let server = crew.project.server();
    let key = server.world.key("auditor");
    let attest = format!(
        "attest main --key {} -o ../vsa.json --resource-uri https://example.org/app",
        key.display()
    );
    for (line, words) in [
        ("verify --strict", RULE),
        (
            "why main",
            "approved by erin (1 approver other than the author was needed)",
        ),
        (
            "audit",
            "needs the approval of erin or frank, other than the author",
        ),
        ("audit --format=html", RULE),
        (
            "audit --format=csv",
            "\"1 approver other than the author\",\"erin\"",
        ),
        (
            "audit --format=csv --commits",
            "\"1 approver other than the author\",\"erin\"",
        ),
        (&attest, "ORG_SOURCE_APPROVALS_1_OF_2"),
        (
            &format!("certificate {change} -o ../certificate.json"),
            RULE,
        ),
    ] {
        let text = printed(&server, line);
        assert!(text.contains(words), "{line}: {text}");
        for claim in [
            "quorum approved",
            "ORG_SOURCE_QUORUM",
            "of the 4 voters",
            "approved by alice",
        ] {
            assert!(!text.contains(claim), "{line}: {text}");
        }
    }
    let record = &server.report(&[])["records"][0];
    assert_eq!(record["approval_rule"]["holders"], json!(["erin", "frank"]));
    assert_eq!(record["quorum"], json!({"needed": 1, "voters": 2}));
}

#[test]
fn the_summary_counts_the_changes_of_each_rule() {
    let mut crew = Crew::new(Mode::RuleForChanges, &["erin"]);
    crew.land("dave", &["erin"]);
    crew.land("dave", &["erin"]);
    crew.amend(&[], |it| it["approval"]["changes"] = Value::Null);
    crew.land("dave", &[]);
    let text = printed(&crew.project.server(), "verify");
    for words in [
        "For 2 of 3 changes, the rules required the approval of 1 approver.",
        "For 1 of 3 changes, the rules required the approval of a quorum of the voters.",
    ] {
        assert!(text.contains(words), "{text}");
    }
}

#[test]
fn a_lower_rule_is_weaker_whoever_consents_and_a_higher_one_is_no_finding() {
    let of_voters = |count| json!({"by": null, "count": count, "not_author": true});
    let weaker = Some("rules-weakened");
    let cases = [
        (
            rule_of_approvers(2, true),
            rule_of_approvers(1, true),
            weaker,
        ),
        (
            rule_of_approvers(1, true),
            rule_of_approvers(1, false),
            weaker,
        ),
        (
            rule_of_approvers(1, true),
            rule_of_approvers(2, false),
            None,
        ),
        (
            rule_of_approvers(1, false),
            rule_of_approvers(2, true),
            None,
        ),
        (rule_of_approvers(1, true), of_voters(2), weaker),
        (rule_of_approvers(1, true), Value::Null, weaker),
        (Value::Null, of_voters(2), weaker),
        (of_voters(2), Value::Null, None),
        (
            of_voters(1),
            rule_of_approvers(1, true),
            Some("rules-changed"),
        ),
    ];
    for (old, new, kind) in cases {
        let people = ["erin", "frank", "gina"];
        let mut crew = Crew::new(Mode::RuleForChanges, &people);
        crew.amend(&people, |it| it["approval"]["changes"] = old.clone());
        let id = crew.amend(&people, |it| it["approval"]["changes"] = new.clone());
        let kinds = crew.project.server().kinds(&["--from", &id.to_string()]);
        assert_eq!(kinds, Vec::from_iter(kind), "from {old} to {new}");
    }
}

#[test]
fn the_rule_for_charters_may_follow_a_departure_and_the_rule_for_changes_may_not() {
    let people = ["erin", "frank"];
    let mut crew = Crew::new(Mode::Table, &people);
    crew.amend(&people, |it| hire(it, "gina"));
    crew.amend(&people, |it| remove(it, "gina"));
    assert_eq!(crew.project.server().kinds(&[]), ["rules-changed"; 2]);
    crew.amend(&people, |it| remove(it, "frank"));
    assert_eq!(crew.project.server().kinds(&[])[0], "rules-weakened");

    let mut crew = Crew::new(Mode::Table, &["erin", "frank", "gina"]);
    crew.mode = Mode::RuleForChanges;
    crew.amend(&people, |it| it["approval"]["charter"]["count"] = json!(1));
    assert_eq!(crew.project.server().kinds(&[]), ["rules-weakened"]);
}

#[test]
fn a_program_that_joins_the_holders_weakens_the_rule() {
    let mut crew = Crew::new(Mode::RuleForChanges, &["erin"]);
    crew.amend(&["erin"], |it| {
        member(it, "bob")["roles"] = json!(["approver"])
    });
    assert_eq!(crew.project.server().kinds(&[]), ["rules-weakened"]);
}

#[test]
fn the_sighting_of_one_holder_is_established_and_that_of_one_of_four_voters_is_a_claim() {
    for (witness, kind) in [("erin", "sighting"), ("bob", "claim")] {
        let mut crew = Crew::new(Mode::Table, &["erin", "frank"]);
        let after = crew.land("dave", &["erin"]);
        let value = crew.project.commit_on_main();
        let seen = json!({"after": after, "ref": MAIN, "value": value});
        crew.notice(witness, "saw an undecided value", seen);
        assert_eq!(crew.project.server().kinds(&[]), [kind]);
    }
}

/// Somebody pushes to a branch before its first decision. Only the creator and `witness` saw its
/// start.
fn first_move(witness: Name, accepting: &[Name]) -> Crew {
    let mut crew = Crew::new(Mode::Table, &["erin", "frank"]);
    let start = crew.project.refs.clone();
    let root = crew.project.ledger.lab.ledger;
    // The same genesis, without the starts of two voters.
    crew.project.ledger.lab = Lab::found("alice", crew.project.ledger.charter());
    for member in ["alice", witness] {
        let seen = json!({"charter": root, "digests": [], "refs": start});
        crew.notice(member, "refs stood at", seen);
    }
    let pushed = crew.project.commit_on_main();
    crew.project.refs.insert(MAIN.to_owned(), pushed);
    crew.land("dave", &["frank"]);
    for member in accepting {
        let accepted =
            json!({"after": root, "from": null, "reason": "Read it.", "ref": MAIN, "to": pushed});
        crew.notice(member, "accepts an undecided move", accepted);
    }
    crew
}

#[test]
fn the_start_of_a_holder_proves_a_first_move_and_only_holders_acknowledge_it() {
    for (name, crew, fails) in [
        ("rule-unconfirmed-start", first_move("alice", &[]), false),
        ("rule-start-of-holder", first_move("erin", &[]), true),
        ("rule-accepted-by-voters", first_move("erin", &AGENTS), true),
        (
            "rule-accepted-by-holder",
            first_move("erin", &["frank"]),
            false,
        ),
    ] {
        let server = crew.project.server();
        assert_eq!(server.run(&["verify"]).status.success(), !fails, "{name}");
        let report = server.report(&["--commits"]);
        assert_eq!(report["findings"][0]["kind"], "bypass", "{name}");
        write_vector(name, || {
            let mut vector = crew.project.ledger.vector(&crew.project.refs);
            vector["about"] = json!(name);
            vector["accounts"] = accounts(&report);
            vector["first_moves"] = json!(Vec::from_iter(fails.then_some(MAIN)));
            vector
        });
    }
}
