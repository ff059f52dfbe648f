//! Tests the gate with `main` in pull-request mode.

use git_quorum_core::charter::{Charter, ProposedCharter};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{
    CharterProposal, ForgeStatement, PullRequest, Receipt, RefProposal, Statement,
};
use serde_json::json;
use testutils::lab::{charter, edited, in_version_3, name, withdraw};
use testutils::server::*;

/// Returns a site of version 3 whose gate lands decisions, and the value of main.
fn direct_site() -> (Site, Oid) {
    let (site, first) = Site::with(in_version_3(&charter(&FOUR)), &[]);
    site.set("quorum.autoLand", "true");
    (site, first)
}

/// Returns a site that was upgraded and has put main into pull-request mode, and the value of main.
fn site() -> (Site, Oid) {
    let (mut site, first) = direct_site();
    upgrade(&mut site);
    begin_period(&mut site, first);
    push_lanes(&mut site, &[]);
    (site, first)
}

fn in_force(site: &Site) -> &Charter {
    let tally = &site.lab.tally;
    let node = tally.dag().charter(tally.charter_in_force());
    &node.unwrap().charter
}

fn decide_charter(site: &mut Site, next: Charter) {
    let proposal = Statement::ProposeCharter(CharterProposal {
        base: site.lab.tally.charter_in_force(),
        charter: ProposedCharter::Known(Box::new(next)),
        text: String::new(),
        title: "change".into(),
    });
    let id = site.lab.say("a", vec![proposal]);
    site.decide(id);
}

/// Decides version 4, and pushes the last entries of version 3.
fn upgrade(site: &mut Site) {
    decide_charter(site, in_force(site).next_upgrade().unwrap());
    site.accepted(&parts(&site.lanes()));
}

fn begin_period(site: &mut Site, start: Oid) {
    let branches = json!([{"ref": MAIN, "start": start}]);
    decide_charter(site, edited(in_force(site), "/forge/branches", branches));
}

/// Returns the refspecs of the lanes of version 4, and these others.
fn with_lanes(site: &Site, others: &[&str]) -> Vec<String> {
    let lanes = site.lanes().into_iter();
    let later = lanes.map(|spec| spec.replace("/lane/", "/lane4/"));
    later
        .chain(others.iter().map(ToString::to_string))
        .collect()
}

fn push_lanes(site: &mut Site, others: &[&str]) {
    site.accepted(&parts(&with_lanes(site, others)));
}

/// Returns the proposal of one commit on top of `from`.
fn change(site: &Site, from: Oid, to: Oid) -> RefProposal {
    let root = site.lab.tally.charter_in_force();
    match site.proposal(root, MAIN, Some(from), Some(to)) {
        Statement::Propose(change) => change,
        _ => unreachable!(),
    }
}

/// `a` proposes a local change. Returns it with its commit.
fn propose(site: &mut Site, from: Oid, content: &str) -> (EntryId, Oid) {
    let commit = site.commit(&[from], content);
    let id = site.propose(site.lab.tally.charter_in_force(), from, commit);
    assert!(site.lab.tally.is_for_forge(id));
    (id, commit)
}

fn push_proposal(site: &mut Site, id: EntryId) {
    let its_ref = site.proposal_ref(id);
    push_lanes(site, &[&its_ref]);
    assert!(has_ref(site, id));
}

fn has_ref(site: &Site, id: EntryId) -> bool {
    site.at(&site.refs.proposal(id)).is_some()
}

fn request() -> Statement {
    Statement::Forge(ForgeStatement::Request(PullRequest {
        account: "583231".parse().unwrap(),
        login: "alice".into(),
        number: 17,
        proposal: None,
        url: "https://forge.invalid/pulls/17".into(),
    }))
}

fn time_of(site: &Site, commit: Oid) -> u64 {
    let args = ["show", "-s", "--format=%ct", &commit.to_string()];
    site.git(&site.desk(), &args, b"").parse().unwrap()
}

/// Stores the synthetic commit for a head, with the title that `Site::proposal` gives.
fn synthetic(site: &Site, from: Oid, head: Oid) -> Oid {
    let tree = site.git(
        &site.desk(),
        &["rev-parse", &format!("{head}^{{tree}}")],
        b"",
    );
    let time = time_of(site, from) + 1;
    let who = format!("git-quorum <request@git-quorum.invalid> {time} +0000");
    let raw = format!("tree {tree}\nparent {from}\nauthor {who}\ncommitter {who}\n\nmove {MAIN}\n");
    site.store(raw.as_bytes())
}

/// Stores the link that keeps a proposal of `a` after `previous`.
fn link(site: &Site, previous: Option<Oid>, id: EntryId) -> Oid {
    let tally = &site.lab.tally;
    let dag = tally.dag();
    let commits = Vec::from_iter(previous.into_iter().chain(tally.ref_change(id).unwrap().to));
    let time = commits.iter().map(|it| time_of(site, *it)).max().unwrap() + 1;
    let parents: Vec<_> = commits.iter().map(|it| format!("parent {it}\n")).collect();
    let who = format!("git-quorum <kept@git-quorum.invalid> {time} +0000");
    let raw = format!(
        "tree {}\n{}author {who}\ncommitter {who}\n\nKeep {id}\n\nHighest: {}\n",
        dag.format().empty_tree(),
        parents.concat(),
        dag.entry(dag.find(id).unwrap()).seq
    );
    site.store(raw.as_bytes())
}

fn kept(site: &Site, link: Oid) -> String {
    format!("{link}:{}", site.refs.kept(&name("a")))
}

#[test]
fn no_push_creates_moves_or_deletes_a_forge_branch_and_no_clearance_lands() {
    let (mut site, first) = site();
    let (id, cleared) = propose(&mut site, first, "cleared");
    push_proposal(&mut site, id);
    site.decide(id);
    let moved = format!("{cleared}:{MAIN}");
    let together = with_lanes(&site, &[&moved]);
    site.refused(&parts(&together), &["NO_PROPOSAL", "only the forge moves"]);
    push_lanes(&mut site, &[]);
    assert_eq!(site.at(MAIN), Some(first));

    let words = ["NO_PROPOSAL", "open a pull request", "git quorum propose"];
    site.refused(&[&moved], &words);
    site.refused(&[&format!(":{MAIN}")], &["NO_PROPOSAL", "direct mode"]);
    site.accepted(&[&format!("{cleared}:refs/heads/topic")]);
    site.git(&site.server(), &["update-ref", "-d", MAIN], b"");
    site.refused(&[&format!("{first}:{MAIN}")], &words);
}

#[test]
fn a_decision_from_direct_mode_never_lands_on_a_forge_branch() {
    let (mut site, first) = direct_site();
    upgrade(&mut site);
    let second = site.commit(&[first], "second");
    let id = site.propose(site.lab.ledger, first, second);
    site.decide(id);
    begin_period(&mut site, first);
    push_proposal(&mut site, id);
    assert_eq!(site.at(MAIN), Some(first));
    site.refused(&[&format!("{second}:{MAIN}")], &["only the forge moves"]);
}

#[test]
fn after_a_return_to_direct_mode_decisions_land_and_clearances_do_not() {
    let (mut site, first) = site();
    let (clearance, cleared) = propose(&mut site, first, "cleared");
    push_proposal(&mut site, clearance);
    site.decide(clearance);
    let direct = edited(in_force(&site), "/forge/branches", json!([]));
    decide_charter(&mut site, direct);
    push_lanes(&mut site, &[]);
    site.refused(&[&format!("{cleared}:{MAIN}")], &["NOT_DECIDED"]);

    let second = site.commit(&[first], "second");
    let id = site.propose(site.lab.tally.charter_in_force(), first, second);
    push_proposal(&mut site, id);
    site.decide(id);
    push_lanes(&mut site, &[]);
    assert_eq!(site.at(MAIN), Some(second));
    assert!(has_ref(&site, clearance), "nothing keeps the clearance yet");
}

#[test]
fn a_forge_proposal_needs_its_ref_and_must_match_its_objects_from_any_base() {
    let (mut site, first) = site();
    // Only the forge has this value of main.
    let merged = site.commit(&[first], "merged");
    let head = site.commit(&[merged], "head");
    let commit = synthetic(&site, merged, head);
    let honest = change(&site, merged, commit);
    let with_other_digest = RefProposal {
        change: change(&site, first, head).change,
        ..honest.clone()
    };
    let before = site.lab.clone();
    for (wrong, others) in [
        (with_other_digest, vec![]),
        (change(&site, first, head), vec![]),
        (change(&site, merged, head), vec![request()]),
    ] {
        let statements = [vec![Statement::Propose(wrong)], others].concat();
        let id = site.lab.say("a", statements);
        let specs = with_lanes(&site, &[&site.proposal_ref(id)]);
        site.refused(&parts(&specs), &["PROPOSAL_DIFFERS"]);
        site.lab = before.clone();
    }
    let id = site
        .lab
        .say("a", vec![Statement::Propose(honest), request()]);
    site.refused(&parts(&with_lanes(&site, &[])), &["PROPOSAL_MISSING"]);
    push_proposal(&mut site, id);
}

#[test]
fn a_follow_up_is_compared_with_its_objects_and_its_receipt_is_not() {
    let (mut site, first) = site();
    let (clearance, _) = propose(&mut site, first, "cleared");
    push_proposal(&mut site, clearance);
    site.decide(clearance);
    // The server never gets this commit.
    let after = site.commit(&[first], "merged differently");
    let receipt = Statement::Forge(ForgeStatement::Receipt(Receipt {
        after,
        before: first,
        proposal: clearance,
    }));
    let follow_up = |site: &mut Site, to| {
        let proposal = Statement::Propose(change(site, first, to));
        let id = site
            .lab
            .say("a", vec![proposal, request(), receipt.clone()]);
        assert!(site.lab.tally.is_follow_up(id));
        id
    };
    let before = site.lab.clone();
    let wrong = follow_up(&mut site, after);
    let specs = with_lanes(&site, &[&site.proposal_ref(wrong)]);
    site.refused(&parts(&specs), &["PROPOSAL_DIFFERS"]);
    site.lab = before;

    let commit = synthetic(&site, first, after);
    let id = follow_up(&mut site, commit);
    push_proposal(&mut site, id);
}

#[test]
fn the_ref_of_a_forge_proposal_goes_with_its_withdrawal_or_its_period() {
    let (mut site, first) = site();
    let (withdrawn, _) = propose(&mut site, first, "withdrawn");
    push_proposal(&mut site, withdrawn);
    let (open, _) = propose(&mut site, first, "open");
    push_proposal(&mut site, open);
    site.lab.say("a", vec![withdraw(withdrawn)]);
    // In direct mode, these approvals would keep the gate waiting for the ref.
    let (approved, _) = propose(&mut site, first, "approved");
    site.lab.approvals(&FOUR[..3], approved);
    site.lab.say("a", vec![withdraw(approved)]);
    push_lanes(&mut site, &[]);
    assert!(!has_ref(&site, withdrawn) && has_ref(&site, open));

    // No lane needs the ref of a proposal whose period has ended.
    propose(&mut site, first, "too late");
    let start = site.commit(&[first], "another start");
    begin_period(&mut site, start);
    push_lanes(&mut site, &[]);
    assert!(!has_ref(&site, open));
}

#[test]
fn the_ref_of_a_clearance_goes_only_when_kept_has_it() {
    let (mut site, first) = site();
    let (id, _) = propose(&mut site, first, "cleared");
    push_proposal(&mut site, id);
    let spec = kept(&site, link(&site, None, id));
    site.refused(&[&spec], &["BAD_KEPT", "not decided"]);
    site.decide(id);
    site.lab.say("a", vec![withdraw(id)]);
    push_lanes(&mut site, &[]);
    assert!(has_ref(&site, id));
    site.refused(&[&spec.replace("kept/a", "kept/b")], &["BAD_KEPT"]);
    site.accepted(&[&spec]);
    assert!(!has_ref(&site, id));
}

#[test]
fn the_gate_reads_no_old_links_to_accept_a_new_clearance() {
    let (mut site, first) = site();
    let mut clearances = Vec::new();
    for number in 0..20 {
        let (id, _) = propose(&mut site, first, &number.to_string());
        site.decide(id);
        clearances.push(id);
    }
    let last = clearances.pop().unwrap();
    let tip = clearances
        .iter()
        .fold(None, |tip, id| Some(link(&site, tip, *id)));
    let specs = [kept(&site, tip.unwrap()), site.proposal_ref(last)];
    push_lanes(&mut site, &parts(&specs));
    // Each link that the gate reads counts with about 400 bytes.
    site.set("quorum.maxPush", "4000");
    site.accepted(&[&kept(&site, link(&site, tip, last))]);
    assert!(!has_ref(&site, last));
}
