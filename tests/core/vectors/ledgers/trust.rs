//! The upgrade to format version 6, and exempt proposals: `trust.md`, section 4.

use git_quorum_core::charter::Charter;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Comment, RefProposal, Statement};
use serde_json::json;
use testutils::lab::{edited, name, prevote};

use super::batch::{batch, vote};
use super::renewal::renewal;
use super::story::{BROKEN, FOUR, KEPT, Named, Story, THREE};
use super::version_2::{change, make, pass, prevote_in_vain, propose};
use crate::vectors::trust::{before_trust, trusting};

const UPGRADE: &str = "version 6, upgrade";
const EXEMPT: &str = "version 6, exempt";
const SAME_TRUST: &str = "version 6, same trust";
const CARRIED: &str = "version 6, carried";

const TESTERS: [&str; 2] = ["bob", "carol"];
const TRUSTED: [&str; 1] = ["tests"];
const UNTRUSTED: [&str; 2] = ["approval", "tests"];

pub fn vectors() -> Vec<Named> {
    let groups = [
        upgrades(),
        exemptions(),
        other_moves(),
        other_charters(),
        carried_changes(),
    ];
    groups.into_iter().flatten().collect()
}

fn with_trust() -> Story {
    Story::under(trusting(&["/docs/"]))
}

/// Alice proposes, and the tests pass.
fn tested(story: &mut Story, number: u8, touches: &[&str]) -> EntryId {
    let proposal = propose(story, "alice", number, touches);
    pass(story, &TESTERS, proposal);
    proposal
}

/// One member must not prevote two rivals, even in vain.
fn refuse_prevote(story: &mut Story, voter: &str, proposal: EntryId) {
    story.say_in_vain(voter, vec![prevote(proposal, 0)], &[(0, "NOT_APPROVED")]);
}

fn upgrades() -> Vec<Named> {
    let named = edited(
        &before_trust(),
        "/rules/requirements/0/name",
        json!("approval"),
    );
    let mut story = Story::under(named.clone());
    let p = propose(&mut story, "alice", 1, &UNTRUSTED);
    story.change_charter(&THREE, named.next_upgrade().unwrap());
    pass(&mut story, &TESTERS, p);
    story.approvals(&["bob"], &[p]);
    prevote_in_vain(&mut story, p);
    story.approvals(&["carol"], &[p]);
    vote(&mut story, p);
    let about =
        "A requirement named `approval` goes on after the upgrade, and needs its two approvals.";
    let kept = story.shows(UPGRADE, KEPT, "", about);

    let mut story = Story::under(before_trust());
    let newer = serde_json::from_value(json!(trusting(&["/docs/"]))).unwrap();
    let x = story.propose_charter("alice", newer);
    story.decide(&THREE, x);
    story.expect_upgrade(x);
    let about = "A newer charter that also trusts a path is no upgrade.";
    vec![kept, story.shows(UPGRADE, BROKEN, "", about)]
}

fn exemptions() -> Vec<Named> {
    let mut story = with_trust();
    let p = tested(&mut story, 1, &TRUSTED);
    let text = "needs approval: a doubt".to_owned();
    story.say(
        "dave",
        vec![Statement::Comment(Comment { proposal: p, text })],
    );
    vote(&mut story, p);
    let about = "P does not list `approval`, and is decided without one. No verdict reads a doubt.";
    let mut vectors = vec![story.shows(EXEMPT, KEPT, "", about)];

    let mut story = with_trust();
    let p = tested(&mut story, 1, &UNTRUSTED);
    prevote_in_vain(&mut story, p);
    story.approvals(&["bob"], &[p]);
    vote(&mut story, p);
    let about = "P lists `approval`, and so it needs the approval rule and nothing more.";
    vectors.push(story.shows(EXEMPT, KEPT, "rule", about));

    let mut story = with_trust();
    let untested = propose(&mut story, "alice", 1, &TRUSTED);
    refuse_prevote(&mut story, "alice", untested);
    let required = tested(&mut story, 2, &["design", "tests"]);
    prevote_in_vain(&mut story, required);
    let about = "An exempt proposal still needs its check, and its requirement.";
    vectors.push(story.shows(EXEMPT, BROKEN, "conditions", about));

    let mut story = Story::under(trusting(&[]));
    let silent = tested(&mut story, 1, &TRUSTED);
    refuse_prevote(&mut story, "alice", silent);
    let naming = tested(&mut story, 2, &UNTRUSTED);
    story.approvals(&["bob"], &[naming]);
    prevote_in_vain(&mut story, naming);
    let about = "Without trust nothing is exempt, and `approval` is an unknown name.";
    vectors.push(story.shows(EXEMPT, BROKEN, "no trust", about));
    vectors
}

fn other_moves() -> Vec<Named> {
    let protected = json!(["refs/heads/main", "refs/tags/v1"]);
    let mut story = Story::under(edited(&trusting(&["/docs/"]), "/protect", protected));
    let plain = change(&story, 1, &TRUSTED);
    let others = [
        RefProposal {
            from: None,
            ..plain.clone()
        },
        RefProposal {
            to: None,
            ..plain.clone()
        },
        RefProposal {
            rewrite: true,
            ..plain.clone()
        },
        RefProposal {
            name: "refs/tags/v1".parse().unwrap(),
            ..plain.clone()
        },
    ];
    for (voter, other) in FOUR.into_iter().zip(others) {
        let name = other.name.to_string();
        let p = story.propose_as("alice", &name, other.base, Statement::Propose(other));
        pass(&mut story, &TESTERS, p);
        refuse_prevote(&mut story, voter, p);
    }
    let about = "A creation, a deletion, a rewrite and a tag are not exempt, whatever they list.";
    vec![story.shows(EXEMPT, BROKEN, "other moves", about)]
}

fn other_charters() -> Vec<Named> {
    let docs = trusting(&["/docs/"]);
    let cases: [(&str, Charter, Charter); 4] = [
        ("begins", trusting(&[]), docs.clone()),
        ("ends", docs.clone(), trusting(&[])),
        ("narrower", trusting(&["*.md", "/docs/"]), docs.clone()),
        (
            "exception",
            docs.clone(),
            edited(&docs, "/trust/except", json!(["conf.py"])),
        ),
    ];
    let mut vectors = Vec::new();
    for (variant, first, next) in cases {
        let mut story = Story::under(first);
        let p = propose(&mut story, "alice", 1, &TRUSTED);
        story.change_charter(&THREE, next);
        pass(&mut story, &TESTERS, p);
        prevote_in_vain(&mut story, p);
        let about = "P was proposed under other trust, so its `touches` says nothing.";
        vectors.push(story.shows(SAME_TRUST, BROKEN, variant, about));
    }
    let mut story = with_trust();
    let p = propose(&mut story, "alice", 1, &TRUSTED);
    story.change_charter(&THREE, edited(&docs, "/rules/patience_seconds", json!(7)));
    pass(&mut story, &TESTERS, p);
    vote(&mut story, p);
    vectors.push(story.shows(
        SAME_TRUST,
        KEPT,
        "",
        "The next charter trusts the same paths, so P stays exempt.",
    ));
    vectors
}

fn carried_changes() -> Vec<Named> {
    let mut story = with_trust();
    let p = tested(&mut story, 1, &TRUSTED);
    let q = propose(&mut story, "alice", 2, &TRUSTED);
    let r = propose(&mut story, "alice", 3, &UNTRUSTED);
    vote(&mut story, p);

    let mut renewed = story.clone();
    let mut naming = renewal(&renewed, q, p);
    naming.touches.insert(0, name("approval"));
    let naming = make(&mut renewed, "dave", naming);
    pass(&mut renewed, &TESTERS, naming);
    prevote_in_vain(&mut renewed, naming);
    let again = renewal(&renewed, q, p);
    let again = make(&mut renewed, "alice", again);
    pass(&mut renewed, &TESTERS, again);
    vote(&mut renewed, again);
    let about = "A renewal is exempt by its own `touches`, and not by that of its first version.";
    let renewed = renewed.shows(CARRIED, KEPT, "renewal", about);

    let mut both = batch(&story, p, &[q, r]);
    both.touches = vec![name("tests")];
    let both = make(&mut story, "dave", both);
    pass(&mut story, &TESTERS, both);
    prevote_in_vain(&mut story, both);
    let about =
        "Only Q is exempt. The batch does not list `approval`, and R needs one all the same.";
    let broken = story.clone().shows(CARRIED, BROKEN, "batch", about);
    story.approvals(&["bob"], &[r]);
    vote(&mut story, both);
    let about = "Q is exempt, and R has its approval.";
    vec![renewed, broken, story.shows(CARRIED, KEPT, "batch", about)]
}
