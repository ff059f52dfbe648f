//! Stacked proposals: `stacks.md`, sections 1 and 2.

use git_quorum_core::charter::Charter;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement};
use serde_json::json;
use testutils::lab::{charter, edited, in_version_3, prevote};

use super::batch::{batch, vote};
use super::renewal::renewal;
use super::story::{BROKEN, FOUR, KEPT, Named, Story, THREE, protecting};
use super::version_2::{change, make, prevote_in_vain, propose};
use crate::vectors::approval::in_version_5;

const FORM: &str = "version 5, stack";
const DEPTH: &str = "version 5, stack depth";
const NO_VOTE: &str = "version 5, stack without votes";
const LOWER: &str = "version 5, lower change";
const GROUND: &str = "version 5, ground";

pub fn vectors() -> Vec<Named> {
    [
        forms(),
        charters(),
        depths(),
        votes(),
        lower_changes(),
        batches(),
        grounds(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

fn team() -> Charter {
    in_version_5(&charter(&FOUR))
}

/// Returns a change on top of a proposal. `n` makes it different from others.
fn on_top(story: &Story, lower: EntryId, n: u8) -> RefProposal {
    RefProposal {
        base: lower,
        from: story.change(lower).to,
        ..change(story, n, &[])
    }
}

fn stack(story: &mut Story, lower: EntryId, n: u8) -> EntryId {
    make(story, "bob", on_top(story, lower, n))
}

/// Alice has proposed L, and Bob has stacked P on it. Both are approved.
fn two_levels() -> (Story, EntryId, EntryId) {
    let mut story = Story::under(team());
    let l = propose(&mut story, "alice", 1, &[]);
    let p = stack(&mut story, l, 2);
    story.approvals(&THREE, &[l, p]);
    (story, l, p)
}

/// Gives a renewal or batch a commit of its own, so that another one can follow it.
fn with_new_commit(carrying: RefProposal) -> RefProposal {
    let byte = carrying.from.unwrap().bytes()[0];
    RefProposal {
        to: Some(Oid::new([byte.max(0xb0) + 1; 20])),
        ..carrying
    }
}

fn renew(story: &mut Story, first: EntryId, base: EntryId) -> EntryId {
    make(story, "carol", with_new_commit(renewal(story, first, base)))
}

fn land_renewed(story: &mut Story, first: EntryId, base: EntryId) -> EntryId {
    let id = renew(story, first, base);
    vote(story, id);
    id
}

/// Decides a change that is not part of the stack.
fn land_another(story: &mut Story, n: u8) -> EntryId {
    let other = propose(story, "dave", n, &[]);
    story.decide(&THREE, other);
    other
}

fn refuse(story: &mut Story, said: RefProposal, code: &'static str) {
    story.say_in_vain("carol", vec![Statement::Propose(said)], &[(0, code)]);
}

fn refuse_renewal(story: &mut Story, first: EntryId, base: EntryId) {
    let said = with_new_commit(renewal(story, first, base));
    refuse(story, said, "NOT_A_RENEWAL");
}

fn forms() -> Vec<Named> {
    let (mut story, l, p) = two_levels();
    stack(&mut story, l, 3);
    stack(&mut story, p, 4);
    let about = "Two changes are stacked on L, and a third one on one of these.";
    let mut vectors = vec![story.shows(FORM, KEPT, "", about)];

    let (mut story, l, p) = two_levels();
    let plain = on_top(&story, l, 3);
    let mut wrong = [(); 4].map(|()| plain.clone());
    wrong[0].from = story.change(l).from;
    wrong[1].from = None;
    wrong[2].to = None;
    wrong[3].rewrite = true;
    let other = propose(&mut story, "dave", 4, &[]);
    let carrying = [renewal(&story, other, l), batch(&story, l, &[other, p])];
    for said in wrong.into_iter().chain(carrying) {
        refuse(&mut story, said, "BASE_NOT_DECIDED");
    }
    let about = "The upper proposal starts from another commit, creates, deletes or rewrites the branch, or is a renewal or a batch.";
    vectors.push(story.shows(FORM, BROKEN, "upper", about));

    let mut story = Story::under(team());
    let [q, r] = [1, 2].map(|n| propose(&mut story, "alice", n, &[]));
    let x = land_another(&mut story, 3);
    let mut lower = [4, 5].map(|n| on_top(&story, x, n));
    lower[0].from = None;
    lower[1].rewrite = true;
    let carrying = [renewal(&story, q, x), batch(&story, x, &[q, r])];
    for said in lower.into_iter().chain(carrying) {
        let l = make(&mut story, "alice", said);
        let upper = on_top(&story, l, 6);
        refuse(&mut story, upper, "BASE_NOT_DECIDED");
    }
    let about = "The lower proposal creates or rewrites the branch, or is a renewal or a batch.";
    vectors.push(story.shows(FORM, BROKEN, "lower", about));

    const TAG: &str = "refs/tags/v1";
    let mut story = Story::under(in_version_5(&protecting(&FOUR, &[TAG])));
    let l = story.propose_for("alice", TAG, story.genesis());
    let upper = RefProposal {
        name: TAG.parse().unwrap(),
        ..on_top(&story, l, 2)
    };
    refuse(&mut story, upper, "BASE_NOT_DECIDED");
    vectors.push(story.shows(FORM, BROKEN, "tag", "Only branches have stacks."));
    vectors
}

fn charters() -> Vec<Named> {
    let four = in_version_3(&charter(&FOUR)).next_upgrade().unwrap();
    let mut story = Story::under(four);
    let l = propose(&mut story, "alice", 1, &[]);
    let upper = on_top(&story, l, 2);
    refuse(&mut story, upper, "BASE_NOT_DECIDED");
    story.change_charter(&THREE, team());
    stack(&mut story, l, 2);
    let about =
        "A change is stacked on L before the upgrade and after it. Only the second one counts.";
    let early = story.shows(FORM, BROKEN, "before the upgrade", about);

    let mut story = Story::under(edited(&team(), "/rules/carry_over", json!(false)));
    let l = propose(&mut story, "alice", 1, &[]);
    let upper = on_top(&story, l, 2);
    refuse(&mut story, upper, "BASE_NOT_DECIDED");
    let about = "Without `carry_over`, nothing could bring a stacked proposal.";
    vec![early, story.shows(FORM, BROKEN, "not carried", about)]
}

fn depths() -> Vec<Named> {
    let (mut story, l, mut top) = two_levels();
    for n in 3..=17 {
        top = stack(&mut story, top, n);
    }
    let mut broken = story.clone();
    let x = land_another(&mut story, 100);
    land_renewed(&mut story, l, x);
    stack(&mut story, top, 18);
    let about = "The 17th proposal of a stack has 16 below it. So has the 18th, once a renewal has brought the first.";
    let kept = story.shows(DEPTH, KEPT, "", about);

    let upper = on_top(&broken, top, 18);
    refuse(&mut broken, upper, "BASE_NOT_DECIDED");
    let about = "17 proposals are below the last one.";
    vec![kept, broken.shows(DEPTH, BROKEN, "", about)]
}

fn votes() -> Vec<Named> {
    let (mut story, l, p) = two_levels();
    let mut broken = story.clone();
    vote(&mut story, l);
    let unstacked = stack(&mut story, l, 3);
    story.decide(&THREE, unstacked);
    let about = "A proposal that knows the decision of its base is not stacked, and gets votes.";
    let kept = story.shows(NO_VOTE, KEPT, "", about);

    let refused = [(0, "BASE_NOT_DECIDED")];
    broken.say_in_vain("dave", vec![prevote(p, 0)], &refused);
    vote(&mut broken, l);
    for member in THREE {
        broken.say_in_vain(member, vec![prevote(p, 0)], &refused);
    }
    let about = "No vote for a stacked proposal counts, also after its lower change is decided.";
    vec![kept, broken.shows(NO_VOTE, BROKEN, "", about)]
}

fn lower_changes() -> Vec<Named> {
    let (mut story, l, p) = two_levels();
    let top = stack(&mut story, p, 3);
    let mut renewed = story.clone();
    let mut broken = story.clone();
    vote(&mut story, l);
    let mut skipped = story.clone();
    let after_p = land_renewed(&mut story, p, l);
    let mut twice = story.clone();
    let mut unapproved = story.clone();
    story.approvals(&THREE, &[top]);
    land_renewed(&mut story, top, after_p);
    let about =
        "L is decided itself. Renewals bring the two changes above it, one after the other.";
    let mut vectors = vec![story.shows(LOWER, KEPT, "", about)];

    let x = land_another(&mut renewed, 4);
    let after_l = land_renewed(&mut renewed, l, x);
    let y = stack(&mut renewed, after_l, 5);
    renewed.decide(&THREE, y);
    land_renewed(&mut renewed, p, y);
    let about = "Another change wins L's slot. A renewal brings L, and one decision later a renewal brings P.";
    vectors.push(renewed.shows(LOWER, KEPT, "renewed", about));

    let x = land_another(&mut broken, 4);
    refuse_renewal(&mut broken, p, x);
    land_renewed(&mut broken, l, x);
    refuse_renewal(&mut broken, p, x);
    let about = "P is renewed in a slot before which nothing brings L. That L is decided in this slot does not help.";
    vectors.push(broken.shows(LOWER, BROKEN, "", about));

    refuse_renewal(&mut skipped, top, l);
    let about = "The lowest change is decided. The top one is renewed without the middle one.";
    vectors.push(skipped.shows(LOWER, BROKEN, "skipped", about));

    refuse_renewal(&mut twice, p, after_p);
    let about = "P is renewed again after a decision has brought it.";
    vectors.push(twice.shows(LOWER, BROKEN, "twice", about));

    let again = renew(&mut unapproved, top, after_p);
    prevote_in_vain(&mut unapproved, again);
    let about = "The approvals of the changes below do not count for the top one.";
    vectors.push(unapproved.shows(LOWER, BROKEN, "unapproved", about));
    vectors
}

fn batches() -> Vec<Named> {
    let (mut story, l, p) = two_levels();
    let q = stack(&mut story, l, 3);
    let r = propose(&mut story, "dave", 4, &[]);
    story.approvals(&THREE, &[q, r]);
    let mut base = land_another(&mut story, 5);
    let mut broken = story.clone();
    let together = batch(&broken, base, &[l, p]);
    refuse(&mut broken, together, "NOT_A_BATCH");
    for parts in [[l, r], [p, q]] {
        let said = with_new_commit(batch(&story, base, &parts));
        base = make(&mut story, "carol", said);
        vote(&mut story, base);
    }
    let about = "A batch carries L. The next one carries two changes that are stacked on L.";
    let kept = story.shows(LOWER, KEPT, "batch", about);
    let about = "One batch carries a change and its lower change.";
    vec![kept, broken.shows(LOWER, BROKEN, "batch", about)]
}

fn grounds() -> Vec<Named> {
    let mut story = Story::under(team());
    let l = propose(&mut story, "alice", 1, &[]);
    story.approvals(&THREE, &[l]);
    let x = land_another(&mut story, 2);
    let after_l = land_renewed(&mut story, l, x);
    let [p, q] = [3, 4].map(|n| stack(&mut story, l, n));
    story.approvals(&THREE, &[p, q]);
    let mut broken = story.clone();
    renew(&mut story, p, after_l);
    let both = with_new_commit(batch(&story, after_l, &[p, q]));
    let both = make(&mut story, "carol", both);
    vote(&mut story, both);
    let about = "P and Q know the renewal that has brought L, so their ground follows it. A renewal and a batch stand in that slot.";
    let kept = story.shows(GROUND, KEPT, "", about);

    refuse_renewal(&mut broken, p, x);
    let about = "P is renewed in a slot before its ground.";
    vec![kept, broken.shows(GROUND, BROKEN, "", about)]
}
