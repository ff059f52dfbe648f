//! What readers make of a ledger that four machines sign. The first one is the liar.

use git_quorum_core::charter::{Charter, Member};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{CheckReport, Comment, Review, Statement, Verdict};
use serde_json::{Value, json};
use testutils::fixtures::dashboard::dashboard;
use testutils::fixtures::evidence::merges::scene::{Scene, report};
use testutils::forge_lab::{
    ForgeLab, HONEST, OWNER, PROPOSER, Request, VOTERS, pull_request, team,
};
use testutils::lab;
use testutils::lab::name;
use testutils::world::Seat;

const WITNESSES: [&str; 4] = ["forge", "forge-m2", "forge-m3", "forge-m4"];

fn charter(start: Oid) -> Charter {
    let usual = team(&VOTERS, Some(start));
    let mut members = usual.members().to_vec();
    for (index, witness) in WITNESSES.into_iter().enumerate() {
        let domain = name(&format!("m{}", index + 1));
        members[index].domain = domain.clone();
        members.push(Member {
            domain,
            roles: vec!["machine".parse().unwrap()],
            vote: false,
            ..lab::voter(witness)
        });
    }
    members.sort_by(|a, b| a.name.cmp(&b.name));
    let mut whole = json!(usual);
    whole["members"] = json!(members);
    whole["policy"]["objections"] = json!(true);
    whole["rules"]["checks"] = json!([{
        "by": {"role": "machine"}, "charter": false, "count": 1, "name": "ci",
        "not_author": false, "paths": [], "refs": [],
    }]);
    whole["rules"]["requirements"] = json!([{
        "by": {"role": "machine"}, "charter": false, "count": 1, "name": "maintainer",
        "not_author": false, "paths": ["guarded"], "refs": [],
    }]);
    serde_json::from_value(whole).unwrap()
}

/// Admits the machines to an existing ledger, as a tool does.
fn scene() -> Scene {
    let mut forge = ForgeLab::new();
    forge.change_charter(charter(forge.start));
    Scene::of(forge)
}

fn comment(proposal: EntryId, text: &str) -> Statement {
    let text = text.to_owned();
    Statement::Comment(Comment { proposal, text })
}

fn acts_of(maintainer: Option<&str>) -> Vec<String> {
    Vec::from_iter(maintainer.map(|it| format!("maintainer: {it} (account 7, comment 1)")))
}

fn pass(proposal: EntryId, waived_by: Option<&str>) -> Statement {
    Statement::Check(CheckReport {
        evidence: acts_of(waived_by),
        log: None,
        name: name("ci"),
        passed: true,
        proposal,
        text: String::new(),
    })
}

fn approval_for(proposal: EntryId, maintainer: &str) -> Review {
    Review {
        evidence: acts_of(Some(maintainer)),
        proposal,
        text: String::new(),
        verdict: Verdict::Approve,
    }
}

fn rejection(proposal: EntryId, what: &str) -> Review {
    Review {
        evidence: Vec::new(),
        proposal,
        text: format!("blocking: new:1: {what}"),
        verdict: Verdict::Reject,
    }
}

fn observation(request: &Request, commit: Oid, merged_by: &str) -> Statement {
    let seen = json!({
        "number": request.number, "url": "", "author": {"id": "1", "login": "ann"},
        "head": request.head.commit, "commit": commit,
        "merged_by": {"id": "2", "login": merged_by}, "reviews": [], "omitted": 0,
    });
    comment(request.id, &format!("saw the merge: {seen}"))
}

/// Lets three voters overrule the fourth. The liar names another maintainer.
fn overrule(forge: &mut ForgeLab, id: EntryId, act: &str) {
    for (voter, login) in HONEST.into_iter().zip(["mallory", "bea", "bea"]) {
        let reason =
            json!({"member": "dave", "act": act, "maintainers": [login], "reason": "Rare."});
        let notice = comment(id, &format!("overrules: {reason}"));
        forge.say(
            voter,
            vec![lab::approve(id), lab::overrule("dave", id), notice],
        );
    }
}

fn merge(forge: &mut ForgeLab, request: &Request) {
    forge.sign(&WITNESSES[1..], pass(request.id, None));
    forge.clear(request);
    let receipt = forge.squash(request);
    forge.record(receipt);
}

fn record(seat: &Seat) -> Value {
    let audit: Value = serde_json::from_str(&seat.run(&["audit", "--json"]).out).unwrap();
    audit["data"]["records"][0].clone()
}

fn column(list: &Value, field: &str) -> Value {
    list.as_array()
        .unwrap()
        .iter()
        .map(|it| it[field].clone())
        .collect()
}

#[track_caller]
fn assert_once(text: &str, part: &str) {
    assert_eq!(text.matches(part).count(), 1, "{part}: {text}");
}

#[test]
fn a_machine_is_absent_only_while_more_than_f_others_miss_it() {
    let mut scene = scene();
    let id = scene.forge.lab.tally.charter_in_force();
    scene
        .forge
        .sign(&["forge"], comment(id, "misses machine: m3"));
    let seat = scene.auditor();
    assert_once(
        &seat.run(&["status"]).out,
        "4 machines, of which 1 may be down or lie.\n",
    );

    scene
        .forge
        .sign(&["forge-m2"], comment(id, "misses machine: m3"));
    for notice in ["misses machine: m4", "asks for term: 1"] {
        scene.forge.sign(&WITNESSES[..2], comment(id, notice));
    }
    scene.fetch(&seat);
    for command in ["status", "doctor"] {
        let text = seat.run(&[command]).out;
        assert_once(&text, "m3 has signed nothing for ");
        assert_once(&text, "m4 has signed nothing yet. Too few machines");
    }

    scene
        .forge
        .sign(&["forge-m3"], comment(id, "machine is present"));
    scene.fetch(&seat);
    let machines = &seat.ok(&["status"])["machines"];
    assert_eq!(
        column(&machines["all"], "is_absent"),
        json!([false, false, false, true])
    );
    assert_eq!(machines["speaker"], "m2");
    assert_eq!(machines["has_quorum"], true);
    assert_once(&seat.run(&["log"]).out, "machine is present");
    let site = dashboard(&seat, &[]);
    assert_once(&site.until(&site.home, "4 machines"), "<b>m4</b> is absent");
}

#[test]
fn no_machine_may_lie_while_one_has_an_owners_key() {
    let scene = scene();
    let home = scene.world.path("service");
    let seat = scene
        .auditor()
        .with("XDG_DATA_HOME", home.to_str().unwrap());
    let name_key = |member| {
        let file = scene.world.key(member);
        seat.git(&["config", "quorum.ownerKey", file.to_str().unwrap()]);
    };
    let may_lie = || seat.ok(&["status"])["machines"]["may_lie"].take();
    name_key(OWNER);
    assert_eq!(may_lie(), 1, "her laptop is no machine");

    let keys = home.join(format!("git-quorum/panels/{}/keys", scene.forge.lab.ledger));
    std::fs::create_dir_all(&keys).unwrap();
    std::fs::copy(scene.world.key("forge-m2"), keys.join("forge-m2")).unwrap();
    assert_eq!(may_lie(), 0);
    assert_once(
        &seat.run(&["doctor"]).out,
        "None may lie, because m2 has an owner's key",
    );
    name_key(PROPOSER);
    assert_eq!(may_lie(), 1);
}

#[test]
fn what_witnesses_agree_on_is_listed_once_and_outweighs_a_liar() {
    let mut scene = scene();
    let forge = &mut scene.forge;
    let request = forge.open(&[("new", "text\n"), ("guarded", "text\n")]);
    let id = request.id;
    forge.sign(&["forge"], pass(id, Some("mallory")));
    forge.sign(&["forge", "forge"], approval_for(id, "mallory"));
    forge.sign(&WITNESSES[1..], approval_for(id, "bea"));
    forge.sign(&["forge"], comment(id, "goes on without: m2 m9"));
    forge.sign(&WITNESSES[1..3], comment(id, "goes on without: m4"));
    forge.sign(&[OWNER], comment(id, "goes on without: m3"));
    merge(forge, &request);
    forge.sign(
        &["forge", "forge", "alice"],
        observation(&request, forge.main, "mallory"),
    );
    forge.sign(&WITNESSES[1..3], observation(&request, forge.main, "cy"));

    let seat = scene.auditor();
    let record = record(&seat);
    assert_eq!(record["merged_by"], "cy");
    assert_eq!(column(&record["people"], "name"), json!(["bea"]));
    assert_eq!(record["checks"][0]["outcome"]["state"], "passed");
    let absent = json!([
        "the vote went on without the machine m2 (according to m1)",
        "the vote went on without the machine m4",
    ]);
    assert_eq!(column(&record["exceptions"], "text"), absent);
    for format in ["text", "md", "html"] {
        assert_once(&report(&seat, format), "4 machines, of which 1 may");
    }
    let shown = seat.run(&["show", &id.to_string()]).out;
    assert_once(&shown, "forge-m2 (also forge-m3 and forge-m4) reports");
    assert_once(&shown, "goes on without");
    let why = seat.run(&["why", "new", "--all"]).out;
    assert_once(&why, "approved by bea, as");
    assert_once(&why, "check ci passed");
}

#[test]
fn one_machine_cannot_blame_anybody_for_a_gap() {
    let mut scene = scene();
    let request = scene.forge.open(&[("new", "text\n")]);
    scene.push("other");
    let blame = observation(&request, scene.forge.main, "cy");
    scene.forge.sign(&["forge"], pass(request.id, Some("bea")));
    scene.forge.sign(&["forge"], blame.clone());
    let seat = scene.auditor();
    assert_eq!(record(&seat)["merged_by"], Value::Null);

    scene.forge.sign(&["forge-m4"], blame);
    scene.fetch(&seat);
    let record = record(&seat);
    assert_eq!(record["merged_by"], "cy");
    assert_eq!(
        record["checks"][0]["outcome"]["by"],
        json!(["bea (according to m1)"])
    );
}

#[test]
fn an_overruling_for_maintainers_settles_only_the_findings_that_it_knew() {
    for (act, accepted_by) in [
        ("accepted", json!([["bea"], []])),
        ("dismissed", json!([[]])),
    ] {
        let mut scene = scene();
        let forge = &mut scene.forge;
        let request = forge.open(&[("new", "text\n")]);
        forge.sign(&["dave"], rejection(request.id, "It is wrong."));
        overrule(forge, request.id, act);
        merge(forge, &request);
        forge.sign(&["dave"], rejection(request.id, "It is slow too."));

        let record = record(&scene.auditor());
        assert_eq!(column(&record["known_defects"], "accepted_by"), accepted_by);
        assert_eq!(
            column(&record["exceptions"], "kind"),
            json!([act, "late-objection"])
        );
    }
}

#[test]
fn an_accepted_objection_to_an_earlier_version_is_a_known_defect() {
    let mut scene = scene();
    let forge = &mut scene.forge;
    let first = forge.open(&[("new", "text\n")]);
    forge.sign(&["dave"], rejection(first.id, "It is wrong."));
    let second = forge.open_with(forge.main, &[&[("new", "text\nmore\n")]], |_, request| {
        request.number = first.number;
    });
    overrule(forge, second.id, "accepted");
    merge(forge, &second);

    let seat = scene.auditor();
    let words = "accepted by bea over the objection of dave";
    assert_once(
        &seat.run(&["why", "new:1"]).out,
        &format!("{words} to an earlier version"),
    );
    let shown = seat.run(&["show", &second.id.to_string()]).out;
    assert_once(&shown, words);
    assert!(!shown.contains("mallory"), "{shown}");
}

#[test]
fn only_an_owner_puts_maintainers_on_record() {
    let mut scene = scene();
    let charter = scene.forge.lab.tally.charter_in_force();
    let shared = "[pull_requests]\nmaintainers = [{ id = '8', login = 'bea' }]";
    for (member, text) in [
        (OWNER, r#"maintainers are: [{"id":"7","login":"bea"}]"#),
        ("forge", r#"maintainers are: [{"id":"9","login":"eve"}]"#),
        (OWNER, &format!("team settings: 1\n{shared}")),
        (OWNER, &format!("team settings: 2\n{shared}\nexpect = []")),
        (OWNER, "team settings: 3\n"),
    ] {
        scene.forge.sign(&[member], comment(charter, text));
    }
    assert_eq!(
        column(&scene.auditor().ok(&["audit"])["maintainers"], "accounts"),
        json!([[{"id": "7", "login": "bea"}], [{"id": "8", "login": "bea"}], []])
    );
}

#[test]
fn a_member_hides_no_rejection_by_binding_a_merged_change_to_its_request() {
    let mut scene = scene();
    let forge = &mut scene.forge;
    let rejected = forge.open(&[("new", "bug\n")]);
    forge.sign(&["dave"], rejection(rejected.id, "It is wrong."));
    let mut local = forge.open(&[("other", "text\n")]);
    let change = forge.lab.tally.ref_change(local.id).unwrap().clone();
    local.id = forge.say("alice", vec![Statement::Propose(change)]);
    let mut binding = pull_request(rejected.number);
    binding.proposal = Some(local.id);
    forge.sign(&["alice"], binding);
    merge(forge, &local);
    let audit = scene.auditor().ok(&["audit"]);
    assert_eq!(column(&audit["rejected"], "proposal"), json!([rejected.id]));
}
