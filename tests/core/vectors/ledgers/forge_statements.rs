//! When requests, tips, revocations, receipts and acknowledgements count.

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{RefProposal, Statement, Tip};
use serde_json::json;
use testutils::lab::forge::{
    OTHER_ACCOUNT, START, acknowledge, commit, forge_team, in_direct_mode, late_request, on_forge,
    receipt, request, revoke, tip, tip_for, tip_of_main, veto,
};
use testutils::lab::{approve, edited, override_of};

use super::story::{BROKEN, KEPT, Named, Story, THREE, known};
use super::version_2::{change, pass, propose};
use super::version_4::{propose_request, refuse, with_request};

const PROPOSAL: &str = "version 4, proposal of statement";
const TIP: &str = "version 4, tip";

pub fn vectors() -> Vec<Named> {
    [
        proposals(),
        tips(),
        tips_and_charters(),
        signers(),
        judgements(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// Returns each statement that a voter can make about a proposal.
fn all_about(p: EntryId) -> Vec<Statement> {
    vec![
        late_request(p, 1, OTHER_ACCOUNT),
        tip_for(p, START),
        receipt(p, START, 0xab),
        revoke(p, 0xab),
    ]
}

fn proposals() -> Vec<Named> {
    let (mut approved, p) = with_request();
    approved.approvals(&THREE, &[p]);
    let mut story = approved.clone();
    story.say("dave", all_about(p));
    let about = "Dave signs a request, a tip, a receipt and a revocation for a forge proposal that is not decided.";
    let kept = story.shows(PROPOSAL, KEPT, "", about);

    let mut story = approved.clone();
    let unknown = [0, 1, 2, 3].map(|index| (index, "UNKNOWN_PROPOSAL"));
    story.entry("dave", &[story.genesis()], all_about(p), &unknown);
    let invalid = RefProposal {
        base: p,
        ..change(&story, 2, &[])
    };
    let said = vec![invalid.into(), request(2, OTHER_ACCOUNT)];
    story.say_in_vain("bob", said, &[(0, "WRONG_BASE"), (1, "UNKNOWN_PROPOSAL")]);
    let about = "Dave's statements do not know their proposal, and Bob's request follows an invalid proposal.";
    let not_known = story.shows(PROPOSAL, BROKEN, "unknown", about);

    let mut story = approved;
    let open = story.propose_charter("alice", known(forge_team()));
    refuse(&mut story, "dave", all_about(open), "NOT_PROTECTED");
    story.speak_under(open);
    let said = [
        all_about(p),
        vec![tip(START), acknowledge(None, Some(START), &[])],
    ];
    refuse(&mut story, "erin", said.concat(), "CHARTER_NOT_DECIDED");
    let about = "Dave's statements name the proposal of a charter. Erin signs under that charter, which is not decided.";
    let of_charter = story.shows(PROPOSAL, BROKEN, "charter", about);

    let mut story = Story::under(in_direct_mode(&forge_team()));
    let p = propose(&mut story, "alice", 1, &[]);
    story.approvals(&THREE, &[p]);
    refuse(&mut story, "dave", all_about(p), "NOT_PROTECTED");
    let said = vec![veto(p, START), tip(START)];
    refuse(&mut story, "erin", said, "NOT_PROTECTED");
    story.say("erin", vec![acknowledge(None, Some(START), &[])]);
    let about = "The statements are about a ref in direct mode. Only the acknowledgement counts.";
    let direct = story.shows(PROPOSAL, BROKEN, "direct mode", about);
    vec![kept, not_known, of_charter, direct]
}

fn tips() -> Vec<Named> {
    let mut story = Story::under(forge_team());
    let p = propose_request(&mut story, ("alice", OTHER_ACCOUNT), 1, &["tests"]);
    let mut broken = story.clone();
    pass(&mut story, &["bob", "carol"], p);
    let mut overridden = story.clone();
    story.approvals(&["alice", "bob"], &[p]);
    story.say(
        "carol",
        vec![approve(p), tip_for(p, START), tip_for(p, 0xab)],
    );
    let about = "Carol signs two tips for P in the entry of its last approval.";
    let kept = story.shows(TIP, KEPT, "", about);

    overridden.say("erin", vec![approve(p), override_of(p)]);
    overridden.say("dave", vec![tip_for(p, START)]);
    let about = "An override makes P accepted, and Dave signs a tip for it.";
    let overridden = overridden.shows(TIP, KEPT, "override", about);

    let early = vec![tip_for(p, START)];
    refuse(&mut broken, "alice", early.clone(), "NOT_APPROVED");
    broken.approvals(&THREE, &[p]);
    refuse(&mut broken, "bob", early.clone(), "NOT_APPROVED");
    pass(&mut broken, &["bob", "carol"], p);
    let parents = broken.above("dave", &[p]);
    broken.entry("dave", &parents, early, &[(0, "NOT_APPROVED")]);
    let about =
        "Alice's tip comes before the approvals, Bob's before the check, and Dave's knows neither.";
    vec![kept, overridden, broken.shows(TIP, BROKEN, "", about)]
}

fn tips_and_charters() -> Vec<Named> {
    let mut story = Story::under(forge_team());
    let p = propose_request(&mut story, ("alice", OTHER_ACCOUNT), 1, &["tests"]);
    pass(&mut story, &["bob", "carol"], p);
    story.decide(&THREE, p);
    story.change_charter(&THREE, edited(&forge_team(), "/forge/accounts", json!([])));
    refuse(&mut story, "dave", vec![tip_for(p, START)], "NOT_APPROVED");
    let about = "P is cleared, but its checks do not carry over to the charter of Dave's tip.";
    let later = story.shows(TIP, BROKEN, "later charter", about);

    let other = "refs/heads/next";
    let both = edited(&forge_team(), "/protect", json!(["refs/heads/*"]));
    let branches = ["refs/heads/main", other].map(|it| json!({"ref": it, "start": commit(START)}));
    let mut story = Story::under(edited(&both, "/forge/branches", json!(branches)));
    let p = propose_request(&mut story, ("alice", OTHER_ACCOUNT), 1, &[]);
    story.approvals(&THREE, &[p]);
    let said = [None, Some(p)].map(|proposal| {
        Statement::from(Tip {
            name: other.parse().unwrap(),
            ..tip_of_main(proposal, START)
        })
    });
    story.say_in_vain("dave", said.to_vec(), &[(1, "NOT_PROTECTED")]);
    let about = "Dave's tip for P names another forge branch than P does.";
    vec![later, story.shows(TIP, BROKEN, "other branch", about)]
}

fn signers() -> Vec<Named> {
    const RULE: &str = "version 4, signer";
    let (mut story, p) = with_request();
    let mut broken = story.clone();
    let of_owner = vec![veto(p, START), acknowledge(Some(START), Some(0xab), &[])];
    story.say("dave", vec![tip(START), revoke(p, START)]);
    story.say("erin", of_owner.clone());
    let of_anybody = vec![late_request(p, 2, OTHER_ACCOUNT), receipt(p, START, 0xab)];
    story.say("erin", of_anybody);
    story.change_charter(&THREE, on_forge(&forge_team(), 0xab));
    story.say("dave", vec![revoke(p, 0xab), receipt(p, START, 0xab)]);
    story.say("erin", of_owner.clone());
    let about = "A voter signs a tip and a revocation. The owner signs a veto, an acknowledgement, a request and a receipt. Revocations, vetoes and receipts also count in a later period.";
    let kept = story.shows(RULE, KEPT, "", about);

    let of_voter = vec![tip(START), tip_for(p, START), revoke(p, START)];
    refuse(&mut broken, "erin", of_voter, "NOT_A_VOTER");
    refuse(&mut broken, "dave", of_owner, "NOT_AN_OVERRIDER");
    let about =
        "The owner signs tips and a revocation, and a voter signs a veto and an acknowledgement.";
    vec![kept, broken.shows(RULE, BROKEN, "", about)]
}

fn judgements() -> Vec<Named> {
    let (mut story, p) = with_request();
    story.approvals(&THREE, &[p]);
    story.say("erin", vec![veto(p, START)]);
    for member in THREE {
        story.say(member, vec![revoke(p, START)]);
    }
    story.decide(&THREE, p);
    story.change_charter(&THREE, edited(&forge_team(), "/forge/accounts", json!([])));
    story.speak_under(story.genesis());
    story.say("alice", all_about(p));
    let about = "A veto and three revocations do not keep P from being decided. Alice's statements count although she is frozen, and do not convict her.";
    vec![story.shows("version 4, judgement", KEPT, "", about)]
}
