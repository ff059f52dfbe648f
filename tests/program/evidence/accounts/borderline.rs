//! Histories on both sides of the line between a note and an exception
//! (`ledger-spec/accounts.md`, sections 4 and 8).

use std::collections::BTreeMap;

use git_quorum_core::charter::Charter;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{CheckReport, RefProposal, Statement};
use serde_json::{Value, json};
use testutils::lab::{self, approve, edited, override_of};

use super::ledger::MAIN;
use super::project::Project;
use super::write_vector;

const NOTE: Option<&str> = Some("note");
const EXCEPTION: Option<&str> = Some("exception");

/// A history, and the event in it as the second verifier names it.
struct Story {
    project: Project,
    event: String,
}

/// A name, a story, the class of its event, and the kind of its finding.
type Case = (
    &'static str,
    fn() -> Story,
    Option<&'static str>,
    &'static str,
);

#[rustfmt::skip]
const CASES: [Case; 16] = [
    ("author-ran-the-tests", || batch(2, Some("make test"), true), NOTE, "tested-in-batch"),
    ("author-passed-by-hand", || batch(2, Some("make test"), false), EXCEPTION, "exception"),
    ("author-had-no-command", || batch(2, None, true), EXCEPTION, "exception"),
    ("author-tested-alone", || batch(1, Some("make test"), true), EXCEPTION, "exception"),
    ("lines-begin", || lines(&[]), NOTE, "rules-changed"),
    ("lines-widen", || lines(&["/src/"]), EXCEPTION, "rules-weakened"),
    ("duplicate-later", || duplicate("bob", true), NOTE, "rejected-duplicate"),
    ("duplicate-earlier", || duplicate("bob", false), EXCEPTION, "rejected-commit"),
    ("duplicate-of-its-author", || duplicate("alice", true), EXCEPTION, "rejected-commit"),
    ("override-by-owner", || overridden("olga"), NOTE, "rules-changed"),
    ("override-by-voter", || overridden("dave"), EXCEPTION, "rules-overridden"),
    ("branch-at-release", || branch_like_tag("v1", true), None, ""),
    ("branch-beside-release", || branch_like_tag("v1", false), EXCEPTION, "shadow"),
    ("branch-without-release", || branch_like_tag("v2", false), None, ""),
    ("head-in-main", || detached_head(true), None, ""),
    ("head-beside-main", || detached_head(false), EXCEPTION, "default-branch"),
];

/// Adds a check of every change that so many members other than its author must pass.
pub fn with_tests(charter: &Charter, count: usize, command: Option<&str>) -> Charter {
    let check = json!({
        "by": {"kind": "agent"},
        "charter": false,
        "count": count,
        "name": "tests",
        "not_author": true,
        "paths": [],
        "refs": [],
    });
    let checked = edited(charter, "/rules/checks", json!([check]));
    let steps = command.map(|it| json!({"after": [], "answer": false, "name": "tests", "run": it}));
    edited(&checked, "/workflow/steps", json!(Vec::from_iter(steps)))
}

impl Project {
    /// A pass that has not run has no log.
    pub fn pass(&mut self, member: &str, proposal: EntryId, has_run: bool) {
        let report = CheckReport {
            evidence: Vec::new(),
            log: has_run.then(|| Digest::of(b"ok")),
            name: lab::name("tests"),
            passed: true,
            proposal,
            text: String::new(),
        };
        self.ledger.lab.say(member, vec![Statement::Check(report)]);
    }

    pub fn land_tested_change(&mut self) {
        let commit = self.commit_on_main();
        let id = self.propose("alice", MAIN, commit);
        for tester in ["bob", "carol"] {
            self.pass(tester, id, true);
        }
        self.land_proposal(id);
    }
}

/// Alice batches her change with Bob's. Bob is the first of the `testers` that the batch needs.
fn batch(testers: usize, command: Option<&str>, has_bob_run: bool) -> Story {
    let mut project = Project::with_rules(|it| with_tests(it, testers, command));
    let mut parts = ["bob", "alice"].map(|author| {
        let commit = project.commit_on_main();
        project.propose(author, MAIN, commit)
    });
    let event = format!("authors-pass {}", parts[0]);
    project.land_tested_change();
    parts.sort();
    let main = project.refs[MAIN];
    let ledger = &mut project.ledger;
    let to = parts.iter().fold(main, |onto, id| ledger.merge(*id, onto));
    let proposal = RefProposal {
        title: RefProposal::batch_title(parts.len()),
        carries: parts.into(),
        ..ledger.proposal(MAIN, Some(main), to)
    };
    let id = ledger.propose(proposal);
    project.pass("bob", id, has_bob_run);
    if testers > 1 {
        project.pass("dave", id, true);
    }
    project.land_proposal(id);
    Story { project, event }
}

/// A team that merges the lines of these paths goes on to merge all.
fn lines(before: &[&str]) -> Story {
    let mut project = Project::with_rules(|it| {
        edited(
            &with_tests(it, 2, Some("make test")),
            "/workflow/lines",
            json!(before),
        )
    });
    project.land_tested_change();
    let next = edited(&project.ledger.charter(), "/workflow/lines", json!(["**"]));
    let event = format!("merges {}", project.ledger.amend(next));
    Story { project, event }
}

/// Dave rejects a copy of Alice's change, and the others approve hers.
pub fn duplicate_by(author: &str, is_later: bool) -> (Project, EntryId) {
    let mut project = Project::begun();
    let commit = project.commit_on_main();
    let (original, copy) = if is_later {
        let original = project.propose("alice", MAIN, commit);
        (original, project.propose(author, MAIN, commit))
    } else {
        let copy = project.propose(author, MAIN, commit);
        (project.propose("alice", MAIN, commit), copy)
    };
    project.reject("dave", copy);
    project.land_proposal(original);
    (project, copy)
}

fn duplicate(author: &str, is_later: bool) -> Story {
    let (project, copy) = duplicate_by(author, is_later);
    let event = format!("rejection {copy}");
    Story { project, event }
}

/// A member decides a harmless charter alone. Olga has no vote.
fn overridden(member: &'static str) -> Story {
    let mut project = Project::with_rules(|charter| {
        let mut members = charter.members().to_vec();
        members.push(lab::voter("olga"));
        members[4].vote = false;
        let with_olga = edited(charter, "/members", json!(members));
        edited(&with_olga, "/policy/override", json!({"member": member}))
    });
    project.land_change();
    let ledger = &mut project.ledger;
    let id = ledger.propose_charter(edited(
        &ledger.charter(),
        "/rules/patience_seconds",
        json!(77),
    ));
    ledger.vote_after(vec![(member, approve(id)), (member, override_of(id))], id);
    let event = format!("override {id}");
    Story { project, event }
}

/// The tag `v1` is approved. Somebody pushes a branch.
fn branch_like_tag(branch: &str, is_in_main: bool) -> Story {
    let mut project = Project::begun();
    project.land("refs/tags/v1", project.refs[MAIN]);
    let commit = project.commit_on_main();
    if is_in_main {
        project.land(MAIN, commit);
    }
    project.refs.insert(format!("refs/heads/{branch}"), commit);
    let event = "shadow refs/tags/v1".to_owned();
    Story { project, event }
}

fn detached_head(is_in_main: bool) -> Story {
    let mut project = Project::begun();
    let commit = project.commit_on_main();
    if is_in_main {
        project.land(MAIN, commit);
    }
    project.head = Some(commit);
    let event = format!("head {commit}");
    Story { project, event }
}

/// Returns the status of each commit, by ref.
pub fn accounts(report: &Value) -> Value {
    let mut accounts = json!({});
    for row in report["commits"].as_array().unwrap() {
        let [name, commit] = ["ref", "commit"].map(|it| row[it].as_str().unwrap());
        accounts[name][commit] = row["status"].clone();
    }
    accounts
}

#[test]
fn each_borderline_history_has_its_class() {
    for (name, play, class, kind) in CASES {
        let Story { project, event } = play();
        let server = project.server();
        let report = server.report(&["--commits"]);
        let findings = report["findings"].as_array().unwrap().iter();
        let mut found = Vec::from_iter(findings.map(|it| json!([it["kind"], it["severity"]])));
        // A pass by hand is also a waiver for the other part of the batch.
        found.dedup();
        let expected = Vec::from_iter(class.map(|it| json!([kind, it])));
        assert_eq!(found, expected, "{name}: {:#}", report["findings"]);
        assert_eq!(server.passes_strictly(&[]), class != EXCEPTION, "{name}");
        write_vector(name, || {
            let mut vector = project.ledger.vector(&project.refs);
            vector["about"] = json!(name);
            vector["accounts"] = accounts(&report);
            vector["classes"] = json!(BTreeMap::from_iter(class.map(|it| (event, it))));
            vector["head"] = json!(project.head);
            vector
        });
    }
}

#[test]
#[cfg_attr(not(has_openssl), ignore = "needs OpenSSL 3 and Python 3")]
fn the_exported_script_qualifies_its_verdict_for_an_exception_and_not_for_a_note() {
    for (story, is_exception) in [
        (overridden("olga"), false),
        (overridden("dave"), true),
        (batch(2, Some("make test"), true), false),
        (branch_like_tag("v1", false), true),
    ] {
        let server = story.project.server();
        assert!(server.run(&["export", "../evidence"]).status.success());
        let mut script = server.world.command("sh", &server.world.path("evidence"));
        script.args(["verify.sh", &story.project.ledger.lab.ledger.to_string()]);
        let output = script.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let printed = String::from_utf8(output.stdout).unwrap();
        let verdict = printed.lines().last().unwrap();
        assert_eq!(verdict.contains("except"), is_exception, "{printed}");
    }
}
