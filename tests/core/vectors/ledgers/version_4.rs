//! The rules of format version 4 for charters, forge proposals and their authors.

use git_quorum_core::charter::Charter;
use git_quorum_core::consensus::AGREEMENT_TYPE;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{RefProposal, Statement};
use serde_json::{Value, json};
use testutils::lab::forge::{
    BOBS_ACCOUNT, OTHER_ACCOUNT, START, forge_team, in_direct_mode, in_version_4, late_request,
    on_forge, receipt, request, tip_for, veto,
};
use testutils::lab::{
    approve, asking_for_answer, charter, charter_with_steps, edited, in_version_3, pass_tests,
    prevote, withdraw,
};

use super::batch::{batch, vote};
use super::renewal::renewal;
use super::story::{ALONE, BROKEN, KEPT, MAIN, Named, Story, THREE, known};
use super::version_2::{change, make, pass, prevote_in_vain, propose};

const UPGRADE: &str = "version 4, upgrade";
const ROOT: &str = "version 4, root";
const ACCOUNT: &str = "version 4, account";
const EARLIER: &str = "version 4, earlier author";

pub fn vectors() -> Vec<Named> {
    [
        upgrades(),
        roots(),
        slots(),
        bases(),
        renewals(),
        batches(),
        accounts(),
        accounts_and_charters(),
        earlier_authors(),
        agreements(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// Adds change number `n` as a forge proposal for the request with the same number.
pub fn propose_request(
    story: &mut Story,
    (member, account): (&str, &str),
    n: u8,
    touches: &[&str],
) -> EntryId {
    let said = vec![change(story, n, touches).into(), request(n.into(), account)];
    story.propose_for_forge(member, said)
}

/// Returns a ledger in which Alice has proposed P for a request from an account that is not listed.
pub fn with_request() -> (Story, EntryId) {
    let mut story = Story::under(forge_team());
    let p = propose_request(&mut story, ("alice", OTHER_ACCOUNT), 1, &[]);
    (story, p)
}

/// Adds an entry of which no statement counts, for one reason.
pub fn refuse(story: &mut Story, member: &str, said: Vec<Statement>, code: &'static str) {
    let refused: Vec<_> = (0..said.len()).map(|index| (index, code)).collect();
    story.say_in_vain(member, said, &refused);
}

fn on_base(story: &Story, n: u8, base: EntryId) -> RefProposal {
    RefProposal {
        base,
        ..change(story, n, &[])
    }
}

fn upgrades() -> Vec<Named> {
    let three = in_version_3(&charter(&ALONE));
    let mut story = Story::under(three.clone());
    let p = propose(&mut story, "alice", 1, &[]);
    story.change_charter(&ALONE, in_version_4(&three));
    story.decide(&ALONE, p);
    let root = story.change_charter(&ALONE, on_forge(&three, 1));
    for base in [p, story.genesis()] {
        let said = vec![on_base(&story, 2, base).into()];
        refuse(&mut story, "alice", said, "WRONG_BASE");
    }
    let q = story.propose_for_forge("alice", vec![on_base(&story, 2, root).into()]);
    story.decide(&ALONE, q);
    let about = "An upgrade from version 3 keeps the root of main, and P is decided. The next charter lists main, and is its new root.";
    let mut vectors = vec![story.shows(UPGRADE, KEPT, "", about)];

    let account = json!([{"account": BOBS_ACCOUNT, "member": "alice"}]);
    let with_account = edited(&in_version_4(&three), "/forge/accounts", account);
    for (variant, first, next) in [
        ("with branch", three.clone(), on_forge(&three, START)),
        ("with account", three.clone(), with_account),
        ("jump", charter(&ALONE).upgraded(), in_version_4(&three)),
    ] {
        let mut story = Story::under(first);
        let x = story.propose_charter("alice", known(next));
        story.decide(&ALONE, x);
        story.expect_upgrade(x);
        let about = format!("A newer charter is decided that is no upgrade: {variant}.");
        vectors.push(story.shows(UPGRADE, BROKEN, variant, &about));
    }

    let mut story = Story::under(in_version_4(&three));
    let back = story.change_to(known(three));
    refuse(&mut story, "alice", vec![back], "NOT_A_SUCCESSOR");
    let about = "A charter of version 3 may not follow one of version 4.";
    vectors.push(story.shows(UPGRADE, BROKEN, "back", about));
    vectors
}

fn roots() -> Vec<Named> {
    let team = forge_team();
    let (mut approved, p) = with_request();
    approved.approvals(&THREE, &[p]);
    approved.prevotes(&THREE, p, 0);

    let mut story = approved.clone();
    story.change_charter(&THREE, edited(&team, "/forge/accounts", json!([])));
    vote(&mut story, p);
    story.say("dave", vec![tip_for(p, START)]);
    let about = "A charter changes the accounts, and keeps the branch and its start. P is decided under it, and gets a tip.";
    let mut vectors = vec![story.shows(ROOT, KEPT, "", about)];

    for (variant, charters) in [
        ("direct mode", vec![in_direct_mode(&team)]),
        ("other start", vec![on_forge(&team, 0xab)]),
        ("listed again", vec![in_direct_mode(&team), team.clone()]),
    ] {
        let mut story = approved.clone();
        for next in charters {
            story.change_charter(&THREE, next);
        }
        let said = vec![prevote(p, 0), tip_for(p, START)];
        refuse(&mut story, "dave", said, "NOT_PROTECTED");
        let about = format!("Dave prevotes P and signs a tip for it in a later period: {variant}.");
        vectors.push(story.shows(ROOT, BROKEN, variant, &about));
    }

    let mut story = Story::under(in_direct_mode(&team));
    let p = propose(&mut story, "alice", 1, &[]);
    story.approvals(&THREE, &[p]);
    story.change_charter(&THREE, team);
    refuse(&mut story, "dave", vec![prevote(p, 0)], "NOT_PROTECTED");
    let about = "P is approved in direct mode. Dave prevotes it after a charter has listed main.";
    vectors.push(story.shows(ROOT, BROKEN, "pull-request mode", about));
    vectors
}

fn slots() -> Vec<Named> {
    let (mut story, p) = with_request();
    let q = propose_request(&mut story, ("alice", OTHER_ACCOUNT), 2, &[]);
    story.approvals(&THREE, &[p, q]);
    for proposal in [p, q] {
        story.prevotes(&THREE, proposal, 0);
    }
    for proposal in [q, p] {
        story.precommits(&THREE, proposal, 0);
        story.expect_decided(proposal, 0);
    }
    let about = "The same voters decide two requests from one merge base in round 0. Nobody is convicted, and no slot is broken.";
    vec![story.shows("version 4, slot", KEPT, "", about)]
}

fn bases() -> Vec<Named> {
    const RULE: &str = "version 4, base";
    let (mut story, p) = with_request();
    story.decide(&THREE, p);
    let mut broken = story.clone();
    let next = RefProposal {
        from: story.change(p).to,
        ..change(&story, 2, &[])
    };
    let q = story.propose_for_forge("bob", vec![next.clone().into()]);
    story.decide(&THREE, q);
    let about = "After P is cleared, Bob's local change builds on the root too, and is cleared.";
    let kept = story.shows(RULE, KEPT, "", about);

    for (field, value) in [
        ("base", json!(p)),
        ("from", json!(null)),
        ("to", json!(null)),
        ("rewrite", json!(true)),
    ] {
        let mut said = json!(Statement::from(next.clone()));
        said[field] = value;
        let said = vec![serde_json::from_value(said).unwrap()];
        refuse(&mut broken, "bob", said, "WRONG_BASE");
    }
    let about =
        "Bob proposes a change whose base is a clearance, a creation, a deletion and a rewrite.";
    vec![kept, broken.shows(RULE, BROKEN, "", about)]
}

fn renewals() -> Vec<Named> {
    const RULE: &str = "version 4, no renewal";
    let (mut story, p) = with_request();
    let vetoed = propose_request(&mut story, ("alice", OTHER_ACCOUNT), 2, &[]);
    let said = vec![
        change(&story, 3, &[]).into(),
        request(1, OTHER_ACCOUNT),
        receipt(p, START, 0xab),
    ];
    let follow_up = story.propose_for_forge("alice", said);
    for proposal in [p, vetoed, follow_up] {
        story.decide(&THREE, proposal);
    }
    story.say("erin", vec![veto(vetoed, START)]);
    let mut broken = story.clone();
    let copy = story.propose_for_forge("dave", vec![story.change(p).into()]);
    prevote_in_vain(&mut story, copy);
    story.decide(&THREE, copy);
    let about = "Dave proposes a cleared change again. His copy needs approvals of its own.";
    let kept = story.shows(RULE, KEPT, "", about);

    for first in [p, vetoed, follow_up] {
        let said = RefProposal {
            base: broken.genesis(),
            ..renewal(&broken, first, p)
        };
        refuse(&mut broken, "dave", vec![said.into()], "NOT_A_RENEWAL");
    }
    let about = "Dave renews a clearance, a vetoed one, and a follow-up.";
    vec![kept, broken.shows(RULE, BROKEN, "", about)]
}

fn batches() -> Vec<Named> {
    const RULE: &str = "version 4, no batch";
    let mut story = Story::under(in_direct_mode(&forge_team()));
    let [p, q, r] = [1, 2, 3].map(|n| propose(&mut story, "alice", n, &[]));
    story.approvals(&THREE, &[q, r]);
    story.decide(&THREE, p);
    let said = batch(&story, p, &[q, r]);
    let all = make(&mut story, "dave", said);
    vote(&mut story, all);
    let about = "A ref in direct mode has batches in version 4 too.";
    let kept = story.shows(RULE, KEPT, "", about);

    let mut story = Story::under(forge_team());
    let [p, q, r] =
        [1, 2, 3].map(|n| propose_request(&mut story, ("alice", OTHER_ACCOUNT), n, &[]));
    story.approvals(&THREE, &[q, r]);
    story.decide(&THREE, p);
    let said = RefProposal {
        base: story.genesis(),
        ..batch(&story, p, &[q, r])
    };
    refuse(&mut story, "dave", vec![said.into()], "NOT_A_BATCH");
    let about = "Dave makes a batch of two approved forge proposals.";
    let broken = story.shows(RULE, BROKEN, "", about);

    let steps = asking_for_answer(&charter_with_steps(&THREE));
    let mut story = Story::under(on_forge(&steps, START));
    let said = vec![change(&story, 1, &["design"]).into()];
    refuse(&mut story, "alice", said, "NO_ANSWER_CITED");
    let about =
        "A forge proposal cites no answer, although a requirement that it touches asks for one.";
    let uncited = story.shows("version 4, base", BROKEN, "no answer", about);
    vec![kept, broken, uncited]
}

fn without_own_approvals() -> Charter {
    edited(&forge_team(), "/rules/own_approval_counts", json!(false))
}

fn accounts() -> Vec<Named> {
    let mut story = Story::under(without_own_approvals());
    let p = propose_request(&mut story, ("alice", BOBS_ACCOUNT), 1, &["tests"]);
    let mut broken = story.clone();
    story.approvals(&["alice", "carol", "dave"], &[p]);
    pass(&mut story, &["alice", "carol"], p);
    vote(&mut story, p);
    let about = "Alice proposes a request from Bob's account. She is not in the author's fault domain, so her approval and her report count.";
    let kept = story.shows(ACCOUNT, KEPT, "", about);

    let refused = [
        (0, "OWN_APPROVAL"),
        (1, "NOT_A_REPORTER"),
        (2, "NOT_THE_PROPOSER"),
    ];
    broken.say_in_vain(
        "bob",
        vec![approve(p), pass_tests(p), withdraw(p)],
        &refused,
    );
    broken.say("alice", vec![withdraw(p)]);
    let about = "Alice proposes a request from Bob's account. Bob can neither approve it nor report on it, and only Alice can withdraw it.";
    let listed = broken.shows(ACCOUNT, BROKEN, "", about);

    let mut story = Story::under(without_own_approvals());
    let p = propose_request(&mut story, ("alice", OTHER_ACCOUNT), 1, &["tests"]);
    let local = story.propose_for_forge("alice", vec![change(&story, 2, &["tests"]).into()]);
    story.say("alice", vec![late_request(local, 2, BOBS_ACCOUNT)]);
    for proposal in [p, local] {
        let said = vec![approve(proposal), pass_tests(proposal)];
        story.say("bob", said.clone());
        story.say_in_vain("alice", said, &refused[..2]);
    }
    let about = "The account of one request is not listed, and another request is not in its proposal's entry. The proposer's fault domain is the author's for both.";
    vec![
        kept,
        listed,
        story.shows(ACCOUNT, BROKEN, "proposer", about),
    ]
}

fn accounts_and_charters() -> Vec<Named> {
    let mut story = Story::under(forge_team());
    let p = propose_request(&mut story, ("alice", BOBS_ACCOUNT), 1, &["tests"]);
    let moved = edited(&forge_team(), "/forge/accounts/0/member", json!("carol"));
    story.change_charter(&THREE, moved);
    refuse(&mut story, "bob", vec![pass_tests(p)], "NOT_A_REPORTER");
    pass(&mut story, &["carol"], p);
    let about = "A later charter gives Bob's account to Carol. The proposal's own charter counts, so Carol may report and Bob may not.";
    let later = story.shows(ACCOUNT, BROKEN, "later charter", about);

    let mut story = Story::under(in_direct_mode(&forge_team()));
    let said = vec![
        change(&story, 1, &["tests"]).into(),
        request(1, BOBS_ACCOUNT),
    ];
    let p = story.say_in_vain("alice", said, &[(1, "NOT_PROTECTED")]);
    refuse(&mut story, "alice", vec![pass_tests(p)], "NOT_A_REPORTER");
    pass(&mut story, &["bob"], p);
    let about =
        "In direct mode, Alice names a request from Bob's account. She is still the author.";
    vec![later, story.shows(ACCOUNT, BROKEN, "direct mode", about)]
}

/// Returns a charter in which only Alice and Bob hold `design`, and one of them suffices.
fn with_two_designers() -> Charter {
    let mut team = forge_team();
    for (pointer, value) in [
        ("/members/0/roles", json!(["designer"])),
        ("/members/1/roles", json!(["designer"])),
        ("/rules/requirements/0/count", json!(1)),
        ("/rules/requirements/0/by", json!({"role": "designer"})),
    ] {
        team = edited(&team, pointer, value);
    }
    team
}

fn earlier_authors() -> Vec<Named> {
    let without_bob = ["alice", "carol", "dave"];
    let mut story = Story::under(with_two_designers());
    for account in [BOBS_ACCOUNT, BOBS_ACCOUNT] {
        let p = propose_request(&mut story, ("alice", account), 1, &["design"]);
        story.decide(&without_bob, p);
    }
    let p = propose_request(&mut story, ("carol", OTHER_ACCOUNT), 1, &["design"]);
    story.decide(&["bob", "carol", "dave"], p);
    let about = "Alice and Bob hold a requirement with not_author. Alice proposes a request from Bob's account twice, and meets the requirement both times. Bob meets it on a third proposal of that change.";
    let kept = story.shows(EARLIER, KEPT, "", about);

    let mut story = Story::under(in_direct_mode(&with_two_designers()));
    let said = vec![
        change(&story, 1, &["design"]).into(),
        request(1, BOBS_ACCOUNT),
    ];
    story.say_in_vain("alice", said, &[(1, "NOT_PROTECTED")]);
    let copy = propose(&mut story, "carol", 1, &["design"]);
    story.approvals(&without_bob, &[copy]);
    prevote_in_vain(&mut story, copy);
    let about = "In direct mode, Alice proposes with a request in her entry. She is an earlier author, so her approval of Carol's copy does not meet the requirement.";
    let direct = story.shows(EARLIER, BROKEN, "direct mode", about);

    let mut story = Story::under(with_two_designers());
    story.propose_for_forge("alice", vec![change(&story, 1, &["design"]).into()]);
    let copy = propose_request(&mut story, ("carol", OTHER_ACCOUNT), 1, &["design"]);
    story.approvals(&without_bob, &[copy]);
    prevote_in_vain(&mut story, copy);
    let about =
        "Alice's local change makes her an earlier author of a request with the same change.";
    vec![
        kept,
        direct,
        story.shows(EARLIER, BROKEN, "local change", about),
    ]
}

fn agreements() -> Vec<Named> {
    const RULE: &str = "version 4, agreement";
    let (mut story, p) = with_request();
    story.support(&THREE, p);
    let mut broken = story.clone();
    story.precommits(&THREE, p, 0);
    story.expect_decided(p, 0);
    let about = "Three precommits sign the agreement statement of a clearance.";
    let kept = story.shows(RULE, KEPT, "", about);

    let edits: [fn(&mut Value); 3] = [
        |it| it["predicateType"] = json!(AGREEMENT_TYPE),
        |it| it["predicate"]["base"] = it["predicate"]["ledger"].clone(),
        |it| {
            let commit = json!({"digest": {"gitCommit": "01".repeat(20)}, "name": MAIN});
            it["subject"].as_array_mut().unwrap().push(commit);
        },
    ];
    for (member, edit) in THREE.into_iter().zip(edits) {
        let said = vec![broken.precommit_of_edited(member, p, edit)];
        refuse(&mut broken, member, said, "BAD_AGREEMENT_SIGNATURE");
    }
    let about = "Alice signs the usual predicate type, Bob the root as the base, and Carol a second subject.";
    vec![kept, broken.shows(RULE, BROKEN, "", about)]
}
