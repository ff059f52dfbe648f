//! Section 3 of `deciding.md` up to rule 3, and rule 5a: who votes on what, what a vote needs, and
//! what votes decide.

use git_quorum_core::charter::Charter;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Precommit, Statement};
use testutils::lab::{approve, charter, prevote};

use super::judgement::with_observer;
use super::story::{
    BROKEN, FIVE, FOUR, KEPT, Named, SEVEN, SIX, Story, THREE, TWO, carrying_nothing, known,
    protecting, without,
};

pub fn vectors() -> Vec<Named> {
    let groups = [
        slots_of_refs(),
        slots_of_charters(),
        voters(),
        acceptance(),
        later_rounds(),
        handed_down_needs_no_approval(),
        prevote_quorums(),
        signatures(),
        quorums_reached(),
        quorums_missed(),
        one_round(),
        one_charter(),
        entering(),
        bare_signatures(),
    ];
    groups.into_iter().flatten().collect()
}

/// The member makes the same statement on two branches of its lane.
fn say_twice(story: &mut Story, member: &str, said: &[Statement]) {
    let parents = story.above_all(member);
    for _ in 0..2 {
        story.entry(member, &parents, said.to_vec(), &[]);
    }
}

fn slots_of_refs() -> Vec<Named> {
    const RULE: &str = "section 3, slot of a ref";
    let (mut story, p) = Story::with_proposal(&TWO);
    let mut gone = story.clone();
    story.change_charter(&TWO, protecting(&TWO, &["refs/heads/*"]));
    story.decide(&TWO, p);
    let stays = story.shows(
        RULE,
        KEPT,
        "",
        "P was proposed under the earlier charter. Both charters protect the ref, and P is decided under the new one.",
    );

    gone.change_charter(&TWO, protecting(&TWO, &["refs/heads/dev"]));
    let vote = gone.precommit("alice", p, 0);
    let refused = [(1, "NOT_PROTECTED"), (2, "NOT_PROTECTED")];
    gone.say_in_vain("alice", vec![approve(p), prevote(p, 0), vote], &refused);
    vec![
        stays,
        gone.shows(
            RULE,
            BROKEN,
            "",
            "P was proposed under the earlier charter. The new charter does not protect the ref, so votes for P do not count.",
        ),
    ]
}

fn slots_of_charters() -> Vec<Named> {
    const RULE: &str = "section 3, slot of a charter";
    let mut story = Story::new(&TWO);
    let rival = story.propose_charter("bob", known(charter(&THREE)));
    let x = story.change_charter(&TWO, protecting(&TWO, &["refs/heads/*"]));
    let mut late = story.clone();
    story.change_charter(&TWO, charter(&TWO));
    let in_time = story.shows(
        RULE,
        KEPT,
        "",
        "The charter changes twice. Each time the members vote under the charter that they replace.",
    );

    for (p, member) in [x, rival].into_iter().zip(TWO) {
        late.say_in_vain(
            member,
            vec![approve(p), prevote(p, 0)],
            &[(1, "WRONG_BASE")],
        );
    }
    let about = "The charter has changed. Votes under the new charter for this change or its rival do not count.";
    vec![in_time, late.shows(RULE, BROKEN, "", about)]
}

fn voters() -> Vec<Named> {
    const RULE: &str = "section 3, voter";
    let (mut story, p) = Story::with_proposal(&THREE);
    story.approvals(&["alice"], &[p]);
    let x = story.change_charter(&TWO, without(&THREE, &["carol"]));
    story.speak_under(story.genesis());
    story.say("carol", vec![approve(p), prevote(p, 0)]);
    story.speak_under(x);
    story.decide(&TWO, p);
    let about = "Carol was removed. Her statements under the earlier charter still count under that charter.";
    let removed = story.shows(RULE, KEPT, "removed", about);

    let mut story = with_observer();
    let p = story.propose("alice", story.genesis());
    story.support(&["alice"], p);
    let mut observed = story.clone();
    story.support(&["bob", "carol"], p);
    story.precommits(&["carol"], p, 0);
    let voted = story.shows(
        RULE,
        KEPT,
        "",
        "Three members vote, and a fourth one does not. Two prevotes are a quorum.",
    );

    observed.say_in_vain("dave", vec![prevote(p, 0)], &[(0, "NOT_A_VOTER")]);
    let vote = observed.precommit("alice", p, 0);
    observed.say_in_vain("alice", vec![vote], &[(0, "NO_PREVOTE_QUORUM")]);
    let about =
        "Dave has no vote, so his prevote does not count. Alice's prevote alone is no quorum.";
    vec![removed, voted, observed.shows(RULE, BROKEN, "", about)]
}

fn acceptance() -> Vec<Named> {
    const RULE: &str = "1, acceptance";
    let (mut own, p) = Story::with_proposal(&FOUR);
    let mut others = own.clone();
    own.say_in_vain(
        "dave",
        vec![approve(p), prevote(p, 0)],
        &[(1, "NOT_APPROVED")],
    );
    let about = "Only Dave himself approves P. His prevote does not count.";
    let own = own.shows(RULE, BROKEN, "own", about);

    others.approvals(&["alice"], &[p]);
    let mut two = others.clone();
    others.approvals(&["bob", "carol"], &[p]);
    others.say("dave", vec![prevote(p, 0)]);
    let others = others.shows(
        RULE,
        KEPT,
        "",
        "Three others approve P. This is enough for Dave's prevote.",
    );

    say_twice(&mut two, "bob", &[approve(p)]);
    two.say_in_vain("dave", vec![prevote(p, 0)], &[(0, "NOT_APPROVED")]);
    vec![
        own,
        others,
        two.shows(
            RULE,
            BROKEN,
            "",
            "Two others approve P. One of them does so twice, on separate branches, and counts once. Dave's prevote does not count.",
        ),
    ]
}

fn later_rounds() -> Vec<Named> {
    const RULE: &str = "1, acceptance";
    let (mut story, p) = Story::with_proposal(&FOUR);
    let q = story.propose("dave", story.genesis());
    story.support(&["alice", "bob", "dave"], q);
    story.approvals(&["alice", "bob"], &[p]);
    let mut two = story.clone();
    story.approvals(&["carol"], &[p]);
    story.say("carol", vec![prevote(p, 1)]);
    let three = story.shows(
        RULE,
        KEPT,
        "later",
        "Three members approve P. Carol can also prevote it in round 1.",
    );

    two.say_in_vain("carol", vec![prevote(p, 1)], &[(0, "NOT_APPROVED")]);
    let about = "Only two members approve P. Carol's prevote in round 1 does not count.";
    vec![three, two.shows(RULE, BROKEN, "later", about)]
}

/// Alice and bob have prevoted P under the first charter, and carol has proposed Q. The charter has
/// changed since.
fn handed_down() -> (Story, EntryId, EntryId) {
    let (mut story, p, q) = Story::with_rivals(&THREE, ["alice", "carol"]);
    story.support(&["alice", "bob"], p);
    story.change_charter(&["alice", "bob"], carrying_nothing(&charter(&THREE)));
    (story, p, q)
}

fn handed_down_needs_no_approval() -> Vec<Named> {
    const RULE: &str = "1, lock or handed down";
    let (mut story, p, q) = handed_down();
    let mut other = story.clone();
    story.prevotes(&["carol", "alice"], p, 0);
    let vote = story.precommit("alice", p, 0);
    story.say("alice", vec![vote, prevote(p, 1)]);
    let about = "Nobody approves P under the new charter. P is handed down, and then it is Alice's lock. Her prevotes for P count in both rounds.";
    let without = story.shows(RULE, KEPT, "", about);

    other.say_in_vain("carol", vec![prevote(q, 0)], &[(0, "NOT_APPROVED")]);
    let about = "P is handed down to the new charter. Nobody has approved Q there, so Carol's prevote for Q does not count.";
    vec![without, other.shows(RULE, BROKEN, "", about)]
}

fn prevote_quorums() -> Vec<Named> {
    const RULE: &str = "2, prevote quorum";
    let (mut story, p) = Story::with_proposal(&FOUR);
    story.support(&["alice"], p);
    let mut again = story.clone();
    story.support(&["bob"], p);
    let two = story.clone();
    story.support(&["carol"], p);
    let unseen = story.clone();
    story.precommits(&["dave"], p, 0);
    let three = story.shows(
        RULE,
        KEPT,
        "",
        "Three of four members prevote P. Dave has not prevoted it, and his precommit counts.",
    );

    let refuse = |mut story: Story, parents: &[EntryId], variant: &str, about: &str| {
        let vote = story.precommit("dave", p, 0);
        story.entry("dave", parents, vec![vote], &[(0, "NO_PREVOTE_QUORUM")]);
        story.shows(RULE, BROKEN, variant, about)
    };
    let parents = two.above_all("dave");
    let too_few = refuse(
        two.clone(),
        &parents,
        "",
        "Two of four members prevote P. Dave's precommit does not count.",
    );
    say_twice(&mut again, "bob", &[prevote(p, 0)]);
    let about = "Two of four members prevote P, and one of them does so twice on separate branches. A member counts once, so there is no quorum.";
    let parents = again.above_all("dave");
    let repeated = refuse(again, &parents, "repeated", about);
    let parents = [unseen.genesis(), unseen.tip("bob")];
    let about = "Three of four members prevote P. Dave's entry builds on only two of these votes, so his precommit does not count.";
    let unseen = refuse(unseen, &parents, "unknown-votes", about);
    vec![
        three,
        too_few,
        repeated,
        unseen,
        prevotes_of_two_rounds(RULE),
    ]
}

fn prevotes_of_two_rounds(rule: &'static str) -> Named {
    let (mut story, p, q) = Story::with_rivals(&FOUR, TWO);
    story.support(&["alice", "bob"], p);
    story.support(&["carol"], q);
    story.prevotes(&["carol"], p, 1);
    let vote = story.precommit("dave", p, 1);
    story.say_in_vain(
        "dave",
        vec![prevote(p, 1), vote],
        &[(1, "NO_PREVOTE_QUORUM")],
    );
    story.shows(
        rule,
        BROKEN,
        "two-rounds",
        "All four members prevote P, two in round 0 and two in round 1. Neither round has a quorum.",
    )
}

/// Returns a precommit with the signature of another one.
fn signed_as(vote: Statement, other: Statement) -> Statement {
    let (Statement::Precommit(vote), Statement::Precommit(other)) = (vote, other) else {
        unreachable!()
    };
    Statement::Precommit(Precommit {
        signature: other.signature,
        ..vote
    })
}

fn signatures() -> Vec<Named> {
    const RULE: &str = "2, signature";
    let (mut story, p) = Story::with_proposal(&FOUR);
    story.support(&THREE, p);
    let mut forged = story.clone();
    story.precommits(&THREE, p, 0);
    story.expect_decided(p, 0);
    let good = story.shows(
        RULE,
        KEPT,
        "",
        "Three of four members precommit P. Each signs the agreement statement.",
    );

    forged.precommits(&["alice", "bob"], p, 0);
    let signed = |by: &str, round| forged.precommit(by, p, round);
    let votes = vec![
        signed_as(signed("carol", 0), signed("carol", 1)),
        signed_as(signed("carol", 0), signed("alice", 0)),
    ];
    let refused = [0, 1].map(|n| (n, "BAD_AGREEMENT_SIGNATURE"));
    forged.say_in_vain("carol", votes, &refused);
    let about = "Carol makes two precommits for P. One has her signature for another round, and the other has Alice's signature. Neither counts, so P is not decided.";
    vec![good, forged.shows(RULE, BROKEN, "", about)]
}

fn quorums_reached() -> Vec<Named> {
    let numbers: [(&str, &[&str], usize); 5] = [
        ("three", &THREE, 2),
        ("", &FOUR, 3),
        ("five", &FIVE, 4),
        ("six", &SIX, 4),
        ("seven", &SEVEN, 5),
    ];
    let decided = |(variant, members, q): (&str, &[&str], usize)| {
        let (mut story, p) = Story::with_proposal(members);
        story.decide(&members[..q], p);
        let about = format!("{q} of {} members decide P.", members.len());
        story.shows("3, quorum", KEPT, variant, &about)
    };
    let mut vectors: Vec<_> = numbers.into_iter().map(decided).collect();
    let mut story = Story::under(unanimous());
    let p = story.propose("alice", story.genesis());
    story.decide(&FOUR, p);
    vectors.push(story.shows(
        "3, quorum",
        KEPT,
        "unanimous",
        "The charter sets the quorum to all four members. All four decide P.",
    ));
    vectors
}

/// Creates a ledger of four members, all of whom must agree.
fn unanimous() -> Charter {
    let plain = charter(&FOUR);
    let mut rules = plain.rules().clone();
    rules.quorum = 4;
    Charter::new(
        plain.members().to_vec(),
        plain.protected().to_vec(),
        vec![],
        rules,
    )
    .unwrap()
}

fn quorums_missed() -> Vec<Named> {
    let all: [(&str, Charter, usize); 4] = [
        ("", charter(&FOUR), 3),
        ("five", charter(&FIVE), 4),
        ("six", charter(&SIX), 4),
        ("unanimous", unanimous(), 4),
    ];
    let undecided = |(variant, charter, q): (&str, Charter, usize)| {
        let n = charter.members().len();
        let mut story = Story::under(charter);
        let p = story.propose("alice", story.genesis());
        let (last, others) = SEVEN[..q].split_last().unwrap();
        story.support(others, p);
        let early = story.precommit("alice", p, 0);
        story.say_in_vain("alice", vec![early], &[(0, "NO_PREVOTE_QUORUM")]);
        story.support(&[last], p);
        story.precommits(others, p, 0);
        let about = format!(
            "A quorum is {q} of {n} members. {0} prevotes permit no precommit, and {0} precommits decide nothing.",
            q - 1
        );
        story.shows("3, quorum", BROKEN, variant, &about)
    };
    all.into_iter()
        .map(undecided)
        .chain([repeated_precommits()])
        .collect()
}

fn repeated_precommits() -> Named {
    let (mut story, p) = Story::with_proposal(&FOUR);
    story.support(&THREE, p);
    story.precommits(&["alice"], p, 0);
    let vote = story.precommit("bob", p, 0);
    say_twice(&mut story, "bob", &[vote]);
    let about = "Two of four members precommit P, and one of them does so twice on separate branches. A member counts once, so P is not decided.";
    story.shows("3, quorum", BROKEN, "repeated", about)
}

fn one_round() -> Vec<Named> {
    const RULE: &str = "3, one round";
    let (mut story, p) = Story::with_proposal(&FOUR);
    story.support(&THREE, p);
    for member in ["alice", "bob"] {
        let vote = story.precommit(member, p, 0);
        story.say(member, vec![vote, prevote(p, 1)]);
    }
    for member in ["carol", "dave"] {
        let vote = story.precommit(member, p, 1);
        story.say(member, vec![prevote(p, 1), vote]);
    }
    let mut decided = story.clone();
    let about =
        "All four members precommit P, two in round 0 and two in round 1. P is not decided.";
    let undecided = story.shows(RULE, BROKEN, "", about);
    decided.precommits(&["alice"], p, 1);
    decided.expect_decided(p, 1);
    let about = "Two members precommit P in round 0, and three in round 1. The precommits of round 1 decide it.";
    vec![undecided, decided.shows(RULE, KEPT, "", about)]
}

fn one_charter() -> Vec<Named> {
    const RULE: &str = "3, one charter";
    let (mut story, p) = Story::with_proposal(&THREE);
    story.support(&["alice", "bob"], p);
    story.precommits(&["alice"], p, 0);
    story.change_charter(&["bob", "carol"], protecting(&THREE, &["refs/heads/*"]));
    story.prevotes(&["bob", "carol"], p, 0);
    story.precommits(&["bob"], p, 0);
    let mut decided = story.clone();
    let about = "Alice precommits P under the first charter, and Bob does so under the second one. Precommits under different charters do not add up.";
    let undecided = story.shows(RULE, BROKEN, "", about);
    decided.precommits(&["carol"], p, 0);
    decided.expect_decided(p, 0);
    let about = "Alice precommits P under the first charter. Bob and Carol precommit it under the second one, and this decides it.";
    vec![undecided, decided.shows(RULE, KEPT, "", about)]
}

fn entering() -> Vec<Named> {
    const RULE: &str = "5a, entering";
    let (mut story, p, q) = Story::with_rivals(&FOUR, TWO);
    story.support(&["alice"], p);
    story.approvals(&["carol", "dave"], &[p, q]);
    let mut two = story.clone();
    story.support(&["bob"], q);
    story.prevotes(&["carol"], q, 0);
    story.say("dave", vec![prevote(p, 1)]);
    let three = story.shows(
        RULE,
        KEPT,
        "",
        "Three of four members have voted in round 0, for different proposals. Dave can enter round 1.",
    );

    say_twice(&mut two, "bob", &[approve(q), prevote(q, 0)]);
    two.say_in_vain("dave", vec![prevote(p, 1)], &[(0, "ROUND_NOT_ENTERED")]);
    let about = "Two of four members have voted in round 0, and one of them has done so twice on separate branches. Dave cannot enter round 1.";
    let two = two.shows(RULE, BROKEN, "", about);

    let (mut story, p) = Story::with_proposal(&FOUR);
    story.support(&THREE, p);
    let last = story.precommit("dave", p, u32::MAX);
    let refused = [0, 1, 2].map(|n| (n, "ROUND_NOT_ENTERED"));
    story.say_in_vain(
        "dave",
        vec![prevote(p, 2), prevote(p, u32::MAX), last],
        &refused,
    );
    vec![
        three,
        two,
        story.shows(
            RULE,
            BROKEN,
            "leap",
            "A quorum has voted in round 0. Dave's votes in round 2 and in the highest possible round do not count.",
        ),
    ]
}

fn bare_signatures() -> Vec<Named> {
    const RULE: &str = "section 6, entry";
    let (mut story, p) = Story::with_proposal(&FOUR);
    story.support(&THREE, p);
    story.precommits(&["alice", "bob"], p, 0);
    let mut bare = story.clone();
    story.precommits(&["dave"], p, 0);
    story.expect_decided(p, 0);
    let entries = story.shows(
        RULE,
        KEPT,
        "",
        "Three members precommit P in entries that know the prevotes. P is decided.",
    );

    let vote = bare.precommit("dave", p, 0);
    let genesis = bare.genesis();
    bare.entry(
        "dave",
        &[genesis, p],
        vec![vote],
        &[(0, "NO_PREVOTE_QUORUM")],
    );
    let about = "Dave's precommit has a valid agreement signature, but its entry does not know the prevotes. There are three valid signatures, and P is not decided.";
    vec![entries, bare.shows(RULE, BROKEN, "", about)]
}
