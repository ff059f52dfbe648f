//! The upgrade to format version 5, and its approval rules: `approvals.md`, section 2.

use git_quorum_core::charter::Charter;
use git_quorum_core::id::EntryId;
use serde_json::{Value, json};
use testutils::lab::{
    answer, approve, ask, charter, charter_with_steps, edited, in_version_3, override_of, prevote,
};

use super::batch::{batch, vote};
use super::renewal::renewal;
use super::story::{ALONE, BROKEN, FOUR, KEPT, Named, SIX, Story, THREE, known};
use super::version_2::{make, prevote_in_vain, propose};
use crate::vectors::approval::{in_version_5, rule};

const UPGRADE: &str = "version 5, upgrade";
const RULE: &str = "version 5, rule";
const AUTHOR: &str = "version 5, author";
const SUBJECT: &str = "version 5, subject";
const EARLIER: &str = "version 5, earlier charter";

pub fn vectors() -> Vec<Named> {
    [
        upgrades(),
        holders(),
        domains(),
        further_conditions(),
        authors(),
        earlier_authors(),
        subjects(),
        earlier_charters(),
        carried_changes(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// Returns a charter with four voters. Erin and Frank are approvers, and have no vote.
fn team(first: Charter) -> Charter {
    let mut charter = in_version_5(&first);
    for member in [4, 5] {
        charter = edited(&charter, &format!("/members/{member}/vote"), json!(false));
        let roles = format!("/members/{member}/roles");
        charter = edited(&charter, &roles, json!(["approver"]));
    }
    edited(&charter, "/rules/quorum", json!(3))
}

fn approvers() -> Value {
    json!({"role": "approver"})
}

fn with_rule(changes: Value) -> Charter {
    edited(&team(charter(&SIX)), "/approval/changes", changes)
}

fn one_approver() -> Charter {
    with_rule(rule(approvers(), 1, true))
}

fn approve_in_vain(story: &mut Story, members: &[&str], proposal: EntryId, code: &'static str) {
    for member in members {
        story.say_in_vain(member, vec![approve(proposal)], &[(0, code)]);
    }
}

fn upgrades() -> Vec<Named> {
    let three = in_version_3(&charter(&ALONE));
    let four = three.next_upgrade().unwrap();
    let five = in_version_5(&charter(&ALONE));
    let mut story = Story::under(three.clone());
    let p = propose(&mut story, "alice", 1, &[]);
    story.approvals(&ALONE, &[p]);
    story.change_charter(&ALONE, four.clone());
    story.change_charter(&ALONE, five.clone());
    story.prevotes(&ALONE, p, 0);
    story.precommits(&ALONE, p, 0);
    story.expect_decided(p, 0);
    let about = "P is approved in version 3. After two upgrades it is decided in version 5.";
    let mut vectors = vec![story.shows(UPGRADE, KEPT, "twice", about)];

    let with = |pointer| edited(&five, pointer, rule(json!(null), 1, false));
    for (variant, first, next) in [
        ("jump", &three, five.clone()),
        ("rule for changes", &four, with("/approval/changes")),
        ("rule for charters", &four, with("/approval/charter")),
    ] {
        let mut story = Story::under(first.clone());
        let newer = serde_json::from_value(json!(next)).unwrap();
        let x = story.propose_charter("alice", newer);
        story.decide(&ALONE, x);
        story.expect_upgrade(x);
        let about = format!("A newer charter is decided that is no upgrade: {variant}.");
        vectors.push(story.shows(UPGRADE, BROKEN, variant, &about));
    }

    let mut story = Story::under(five);
    let back = story.change_to(known(four));
    story.say_in_vain("alice", vec![back], &[(0, "NOT_A_SUCCESSOR")]);
    let about = "No charter of version 4 may follow one of version 5.";
    vectors.push(story.shows(UPGRADE, BROKEN, "back", about));
    vectors
}

fn holders() -> Vec<Named> {
    let mut story = Story::under(one_approver());
    let p = propose(&mut story, "alice", 1, &[]);
    let mut broken = story.clone();
    story.approvals(&["erin"], &[p]);
    vote(&mut story, p);
    let about = "One approver is enough. Three voters decide P, and none of them has approved it.";
    let kept = story.shows(RULE, KEPT, "", about);

    approve_in_vain(&mut broken, &FOUR, p, "NOT_A_VOTER");
    prevote_in_vain(&mut broken, p);
    let about = "All voters approve P, but the rule asks for an approver.";
    vec![kept, broken.shows(RULE, BROKEN, "", about)]
}

fn domains() -> Vec<Named> {
    let two_voters = with_rule(rule(json!(null), 2, true));
    let shared = edited(&two_voters, "/members/2/domain", json!("bob"));
    let mut story = Story::under(shared.clone());
    let p = propose(&mut story, "alice", 1, &[]);
    story.approvals(&["bob", "carol"], &[p]);
    let mut broken = story.clone();
    story.approvals(&["dave"], &[p]);
    vote(&mut story, p);
    let about = "The rule asks for two voters. Bob and Dave are in two fault domains.";
    let kept = story.shows(RULE, KEPT, "domains", about);

    approve_in_vain(&mut broken, &["erin"], p, "NOT_A_VOTER");
    prevote_in_vain(&mut broken, p);
    let about =
        "The rule asks for two voters. Bob and Carol share a fault domain, and Erin has no vote.";
    let broken = broken.shows(RULE, BROKEN, "domains", about);

    let mut story = Story::under(edited(&shared, "/approval/changes", json!(null)));
    let p = propose(&mut story, "alice", 1, &[]);
    story.decide(&THREE, p);
    let about = "The quorum counts members. Bob and Carol share a fault domain, and both count.";
    vec![kept, broken, story.shows(RULE, KEPT, "quorum", about)]
}

fn further_conditions() -> Vec<Named> {
    let with_steps = team(charter_with_steps(&SIX));
    let with_steps = edited(&with_steps, "/approval/changes", rule(approvers(), 1, true));
    let mut story = Story::under(with_steps);
    let p = propose(&mut story, "alice", 1, &["design"]);
    story.approvals(&["erin"], &[p]);
    prevote_in_vain(&mut story, p);
    let q = propose(&mut story, "alice", 2, &["design"]);
    story.approvals(&["bob", "carol"], &[q]);
    story.say_in_vain("carol", vec![prevote(q, 0)], &[(0, "NOT_APPROVED")]);
    let about =
        "P meets the rule and not the requirement. Q meets the requirement and not the rule.";
    let broken = story.shows(RULE, BROKEN, "requirement", about);

    let led = edited(
        &one_approver(),
        "/policy/override",
        json!({"member": "bob"}),
    );
    let mut story = Story::under(led);
    let p = propose(&mut story, "alice", 1, &[]);
    story.say("bob", vec![approve(p), override_of(p)]);
    vote(&mut story, p);
    let about = "Bob's override takes the place of an approver.";
    vec![broken, story.shows(RULE, KEPT, "override", about)]
}

fn authors() -> Vec<Named> {
    let both = with_rule(rule(approvers(), 2, false));
    let mut story = Story::under(edited(&both, "/rules/own_approval_counts", json!(false)));
    let p = propose(&mut story, "erin", 1, &[]);
    story.approvals(&["erin", "frank"], &[p]);
    vote(&mut story, p);
    let about = "The rule has no `not_author`. Erin's own approval counts, although the charter has no `own_approval_counts`.";
    let kept = story.shows(AUTHOR, KEPT, "", about);

    let own = edited(&one_approver(), "/rules/own_approval_counts", json!(true));
    let mut story = Story::under(edited(&own, "/members/0/domain", json!("erin")));
    for (number, author, voter) in [(1, "erin", "carol"), (2, "alice", "dave")] {
        let p = propose(&mut story, author, number, &[]);
        approve_in_vain(&mut story, &["erin"], p, "OWN_APPROVAL");
        story.say_in_vain(voter, vec![prevote(p, 0)], &[(0, "NOT_APPROVED")]);
    }
    let about = "Erin approves her own change, and one from her fault domain. The rule does not read `own_approval_counts`.";
    vec![kept, story.shows(AUTHOR, BROKEN, "", about)]
}

fn earlier_authors() -> Vec<Named> {
    let mut vectors = Vec::new();
    for (not_author, kept) in [(true, BROKEN), (false, KEPT)] {
        let mut story = Story::under(with_rule(rule(approvers(), 1, not_author)));
        propose(&mut story, "erin", 1, &[]);
        let copy = propose(&mut story, "alice", 1, &[]);
        story.approvals(&["erin"], &[copy]);
        if kept {
            vote(&mut story, copy);
        } else {
            prevote_in_vain(&mut story, copy);
        }
        let about =
            format!("Erin approves Alice's copy of her own change. `not_author` is {not_author}.");
        vectors.push(story.shows(AUTHOR, kept, "earlier", &about));
    }
    vectors
}

fn subjects() -> Vec<Named> {
    let next = || known(team(charter(&SIX)));
    let guarded = edited(
        &one_approver(),
        "/approval/charter",
        rule(approvers(), 2, false),
    );
    let mut story = Story::under(guarded);
    let x = story.propose_charter("erin", next());
    story.approvals(&["erin"], &[x]);
    let mut broken = story.clone();
    let question = story.say("alice", vec![ask(1)]);
    let given = story.say("alice", vec![answer(question, question, 1)]);
    story.approvals(&["erin"], &[given]);
    story.prevotes(&["dave"], given, 0);
    story.approvals(&["frank"], &[x]);
    vote(&mut story, x);
    story.expect_in_force(x);
    let about = "An answer needs one approver, as a change does. The charter needs both, and its author counts.";
    let kept = story.shows(SUBJECT, KEPT, "", about);

    approve_in_vain(&mut broken, &THREE, x, "NOT_A_VOTER");
    prevote_in_vain(&mut broken, x);
    let about = "The charter needs two approvers. It has one, and three voters.";
    let broken = broken.shows(SUBJECT, BROKEN, "", about);

    let mut story = Story::under(one_approver());
    let x = story.propose_charter("alice", next());
    approve_in_vain(&mut story, &["erin", "frank"], x, "NOT_A_VOTER");
    prevote_in_vain(&mut story, x);
    let about = "Only changes have a rule, so approvers cannot approve a charter.";
    vec![kept, broken, story.shows(SUBJECT, BROKEN, "quorum", about)]
}

fn earlier_charters() -> Vec<Named> {
    // Frank holds `override`, so his approval is valid under each of these charters.
    let by = |holders: Value| {
        let charter = with_rule(rule(holders, 1, false));
        edited(&charter, "/policy/override", json!({"member": "frank"}))
    };
    let [erin, frank] = ["erin", "frank"].map(|member| by(json!({"member": member})));
    let mut vectors = Vec::new();
    for (variant, first, next, kept) in [
        ("holder", by(approvers()), frank.clone(), KEPT),
        ("new holder", erin.clone(), frank.clone(), BROKEN),
        ("former holder", frank, erin, BROKEN),
    ] {
        let mut story = Story::under(first);
        let p = propose(&mut story, "alice", 1, &[]);
        story.approvals(&["frank"], &[p]);
        story.change_charter(&THREE, next);
        if kept {
            vote(&mut story, p);
        } else {
            prevote_in_vain(&mut story, p);
        }
        let about = format!("Frank approves P, and then the rule changes. He is a {variant}.");
        vectors.push(story.shows(EARLIER, kept, variant, &about));
    }
    vectors
}

fn carried_changes() -> Vec<Named> {
    let mut story = Story::under(one_approver());
    let [p, q, r] = [1, 2, 3].map(|number| propose(&mut story, "alice", number, &[]));
    story.approvals(&["erin"], &[p, q]);
    vote(&mut story, p);
    let mut renewed = story.clone();
    let again = renewal(&renewed, q, p);
    let again = make(&mut renewed, "erin", again);
    vote(&mut renewed, again);
    let about = "Erin renews the change that she has approved. She is not its author.";
    let renewed = renewed.shows(RULE, KEPT, "renewal", about);

    let both = batch(&story, p, &[q, r]);
    let both = make(&mut story, "frank", both);
    let mut broken = story.clone();
    story.approvals(&["frank"], &[r]);
    vote(&mut story, both);
    let about = "Each part of a batch has the approval of one approver.";
    let kept = story.shows(RULE, KEPT, "batch", about);

    broken.say("erin", vec![approve(both)]);
    prevote_in_vain(&mut broken, both);
    let about = "An approver approves the batch itself, but only one of its parts.";
    vec![renewed, kept, broken.shows(RULE, BROKEN, "batch", about)]
}
