//! Rule 4: the order of a member's own votes, its lock, and votes on separate branches.

use git_quorum_core::id::EntryId;
use testutils::lab::prevote;

use super::story::{BROKEN, FOUR, KEPT, Named, Story, THREE, TWO};

pub fn vectors() -> Vec<Named> {
    let groups = [
        rounds_go_up(),
        one_proposal_a_round(),
        locks(),
        stubborn_locks(),
        several_locks(),
        separate_branches(),
    ];
    groups.into_iter().flatten().collect()
}

fn rounds_go_up() -> Vec<Named> {
    const RULE: &str = "4, no round back";
    let (mut story, p, _) = Story::with_rivals(&FOUR, TWO);
    story.support(&THREE, p);
    let mut back = story.clone();
    let vote = story.precommit("dave", p, 0);
    story.say("dave", vec![vote, prevote(p, 0), prevote(p, 1)]);
    let about = "Dave precommits and then prevotes in round 0. Then he votes in round 1.";
    let up = story.shows(RULE, KEPT, "", about);

    let vote = back.precommit("dave", p, 0);
    let said = vec![prevote(p, 1), prevote(p, 0), vote];
    back.say_in_vain(
        "dave",
        said,
        &[(1, "ROUND_WENT_BACK"), (2, "ROUND_WENT_BACK")],
    );
    vec![
        up,
        back.shows(
            RULE,
            BROKEN,
            "",
            "Dave votes in round 1. His later votes in round 0 do not count, in either phase.",
        ),
    ]
}

fn one_proposal_a_round() -> Vec<Named> {
    const RULE: &str = "4, one proposal";
    let (mut story, p, q) = Story::with_rivals(&THREE, TWO);
    story.approvals(&TWO, &[p, q]);
    let mut second = story.clone();
    story.say("bob", vec![prevote(p, 0), prevote(p, 0)]);
    let parents = story.above_all("bob");
    let twins = [0, 1].map(|_| story.entry("bob", &parents, vec![prevote(p, 0)], &[]));
    story.entry("bob", &twins, vec![prevote(p, 0)], &[]);
    let vote = story.precommit("carol", p, 0);
    story.say_in_vain("carol", vec![vote], &[(0, "NO_PREVOTE_QUORUM")]);
    let about = "Bob casts the same vote several times, also on two branches. This is no fault, and he counts once.";
    let again = story.shows(RULE, KEPT, "", about);

    let mut in_vain = second.clone();
    let both = second.say_in_vain(
        "bob",
        vec![prevote(p, 0), prevote(q, 0), prevote(p, 0)],
        &[(1, "SECOND_VOTE")],
    );
    second.expect_convicted("bob", "equivocation", p, [both, both]);
    let about = "Bob prevotes P and then Q in one round. The second vote does not count, and the two votes convict him.";
    let second = second.shows(RULE, BROKEN, "", about);

    in_vain.say_in_vain(
        "bob",
        vec![prevote(p, 1), prevote(q, 0)],
        &[(0, "ROUND_NOT_ENTERED")],
    );
    let about =
        "Bob's vote in round 1 does not count, so it does not exclude his later vote in round 0.";
    vec![again, second, in_vain.shows(RULE, KEPT, "in-vain", about)]
}

/// All members approve both rivals. Three prevote P in round 0 and alice precommits it. Then the
/// others prevote Q in round 1.
fn locked() -> (Story, EntryId, EntryId) {
    let (mut story, p, q) = Story::with_rivals(&FOUR, TWO);
    story.approvals(&FOUR, &[p, q]);
    story.prevotes(&THREE, p, 0);
    story.prevotes(&["dave"], q, 0);
    story.precommits(&["alice"], p, 0);
    story.prevotes(&["bob", "carol", "dave"], q, 1);
    (story, p, q)
}

fn locks() -> Vec<Named> {
    const RULE: &str = "4, lock";
    let (mut story, p, q) = locked();
    let (mut against, mut faithful) = (story.clone(), story.clone());
    story.say("alice", vec![prevote(q, 2)]);
    let about = "Alice precommits P in round 0 and prevotes Q in round 2. The quorum for Q in round 1 releases her lock.";
    let released = story.shows(RULE, KEPT, "", about);

    faithful.say("alice", vec![prevote(p, 1), prevote(p, 2)]);
    let about = "Alice precommits P in round 0. She prevotes P again in later rounds, although Q has a quorum in round 1.";
    let faithful = faithful.shows(RULE, KEPT, "faithful", about);

    let lock = against.tip("alice");
    let vote = against.say_in_vain("alice", vec![prevote(q, 1)], &[(0, "LOCKED")]);
    against.expect_convicted("alice", "lock-violation", p, [lock, vote]);
    let about = "Alice precommits P in round 0 and prevotes Q in round 1. No round in between has a quorum for Q that would release her lock.";
    vec![
        released,
        faithful,
        against.shows(RULE, BROKEN, "", about),
        locked_against_own_prevote(RULE),
    ]
}

fn locked_against_own_prevote(rule: &'static str) -> Named {
    let (mut story, p, q) = Story::with_rivals(&THREE, TWO);
    story.support(&["alice"], q);
    story.support(&["bob", "carol"], p);
    let vote = story.precommit("alice", p, 0);
    story.say("alice", vec![vote, prevote(p, 1)]);
    let about = "Alice prevotes Q in round 0. The others prevote P, and she precommits P. Only P is her lock, so she can prevote it in round 1.";
    story.shows(rule, KEPT, "own-prevote", about)
}

/// Two of three members are a quorum. Alice has precommitted P in round 0, with her own prevote and
/// the prevote of bob.
fn lock_of_three() -> (Story, EntryId, EntryId) {
    let (mut story, p, q) = Story::with_rivals(&THREE, TWO);
    story.approvals(&TWO, &[p, q]);
    story.prevotes(&TWO, p, 0);
    story.precommits(&["alice"], p, 0);
    (story, p, q)
}

fn stubborn_locks() -> Vec<Named> {
    const RULE: &str = "4, lock";
    let (mut story, p, q) = lock_of_three();
    let lock = story.tip("alice");
    story.prevotes(&["bob"], q, 1);
    story.say("alice", vec![prevote(p, 1), prevote(p, 2)]);
    story.prevotes(&["carol"], q, 2);
    let vote = story.say_in_vain("alice", vec![prevote(q, 3)], &[(0, "LOCKED")]);
    story.expect_convicted("alice", "lock-violation", p, [lock, vote]);
    let about = "After Alice's lock on P, two of three members prevote Q, one in round 1 and one in round 2. No single round has a quorum, so her lock is not released.";
    let gathered = story.shows(RULE, BROKEN, "gathered", about);

    let (mut story, p, q) = lock_of_three();
    let lock = story.tip("alice");
    story.prevotes(&["bob", "carol"], p, 1);
    let vote = story.say_in_vain("alice", vec![prevote(q, 2)], &[(0, "LOCKED")]);
    story.expect_convicted("alice", "lock-violation", p, [lock, vote]);
    let about =
        "Alice's lock is P. A quorum for P in round 1 does not permit her to prevote Q in round 2.";
    let same = story.shows(RULE, BROKEN, "quorum-for-the-lock", about);

    let (mut story, p, q) = Story::with_rivals(&THREE, TWO);
    one_prevote_each(&mut story, p, q);
    let parents = story.above_all("carol");
    let branches =
        [p, q].map(|choice| story.entry("carol", &parents, vec![prevote(choice, 0)], &[]));
    let own = story.tip("alice");
    let vote = story.precommit("alice", p, 0);
    let lock = story.entry("alice", &[own, branches[0]], vec![vote], &[]);
    let vote = story.say_in_vain("alice", vec![prevote(q, 1)], &[(0, "LOCKED")]);
    story.expect_convicted("alice", "lock-violation", p, [lock, vote]);
    story.expect_convicted("carol", "equivocation", p, branches);
    let about = "Carol prevotes both rivals, so both have a quorum in round 0. Alice's lock is from round 0 too. A quorum of the same round does not release it.";
    vec![
        gathered,
        same,
        story.shows(RULE, BROKEN, "own-round", about),
    ]
}

/// Alice and bob approve both rivals. Alice prevotes P, and bob prevotes Q.
fn one_prevote_each(story: &mut Story, p: EntryId, q: EntryId) {
    story.approvals(&TWO, &[p, q]);
    story.prevotes(&["alice"], p, 0);
    story.prevotes(&["bob"], q, 0);
}

/// Two of three members are a quorum. Carol prevotes and precommits both rivals in round 0, on two
/// branches that she joins.
fn two_locks() -> (Story, [EntryId; 2], [EntryId; 2]) {
    let (mut story, p, q) = Story::with_rivals(&THREE, TWO);
    one_prevote_each(&mut story, p, q);
    let parents = story.above_all("carol");
    let branches = [p, q].map(|choice| {
        let vote = story.precommit("carol", choice, 0);
        story.entry("carol", &parents, vec![prevote(choice, 0), vote], &[])
    });
    story.expect_convicted("carol", "equivocation", p, branches);
    story.entry("carol", &branches, vec![], &[]);
    (story, [p, q], branches)
}

fn several_locks() -> Vec<Named> {
    const RULE: &str = "4, several locks";
    let (mut story, [p, q], locks) = two_locks();
    let mut bound = story.clone();
    story.prevotes(&["alice", "bob"], p, 1);
    story.say("carol", vec![prevote(p, 2)]);
    let about = "Carol has precommitted both rivals on two branches. A quorum for P in round 1 lets her prevote P in round 2.";
    let released = story.shows(RULE, KEPT, "", about);

    let refused = [(0, "LOCKED"), (1, "LOCKED")];
    let joined = bound.say_in_vain("carol", vec![prevote(p, 1), prevote(q, 1)], &refused);
    bound.expect_convicted("carol", "equivocation", p, [joined, joined]);
    bound.expect_convicted("carol", "lock-violation", p, [locks[1], joined]);
    bound.expect_convicted("carol", "lock-violation", p, [locks[0], joined]);
    let about = "Carol has precommitted both rivals on two branches. Both are her locks, so she can prevote neither of them in round 1.";
    vec![released, bound.shows(RULE, BROKEN, "", about)]
}

fn separate_branches() -> Vec<Named> {
    const RULE: &str = "4, separate branches";
    let (mut story, p, q) = Story::with_rivals(&THREE, TWO);
    one_prevote_each(&mut story, p, q);
    let mut joined = story.clone();
    let parents = story.above_all("carol");
    let branches =
        [p, q].map(|choice| story.entry("carol", &parents, vec![prevote(choice, 0)], &[]));
    story.expect_convicted("carol", "equivocation", p, branches);
    story.precommits(&["alice"], p, 0);
    story.precommits(&["bob"], q, 0);
    let about = "Carol prevotes P and Q on separate branches. Each vote counts, and completes a quorum. So Alice can precommit P, and Bob can precommit Q.";
    let each = story.shows(RULE, KEPT, "", about);

    let first = joined.say("carol", vec![prevote(p, 0)]);
    let second = joined.say_in_vain("carol", vec![prevote(q, 0)], &[(0, "SECOND_VOTE")]);
    joined.expect_convicted("carol", "equivocation", p, [first, second]);
    let vote = joined.precommit("bob", q, 0);
    joined.say_in_vain("bob", vec![vote], &[(0, "NO_PREVOTE_QUORUM")]);
    let about = "Carol prevotes P and then Q. The second vote knows the first one, so it does not count, and Q has no quorum.";
    vec![each, joined.shows(RULE, BROKEN, "", about)]
}
