//! Section 2 of `deciding.md`, "Renewals": the same change on a later decision, with the approvals
//! that it has.

use git_quorum_core::charter::{Charter, Condition, Holders, MemberKind};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement};
use testutils::lab::{approve, charter, name, prevote};

use super::story::{BROKEN, FOUR, KEPT, MAIN, Named, Story, carrying_nothing, protecting};

const RULE: &str = "section 2, renewal";

pub fn vectors() -> Vec<Named> {
    let (stricter, twice) = stricter_charter();
    vec![
        kept(),
        broken(),
        decided_before(),
        not_carried(),
        stricter,
        twice,
        similar_charter(),
    ]
}

/// Alice's P is decided, and bob's approved Q has lost its slot.
fn beaten(charter: Charter) -> (Story, EntryId, EntryId) {
    let mut story = Story::under(charter);
    let genesis = story.genesis();
    let p = story.propose("alice", genesis);
    let q = story.propose("bob", genesis);
    story.approvals(&FOUR, &[q]);
    story.decide(&FOUR[..3], p);
    (story, p, q)
}

/// The renewal of `first` on the decision `base`.
pub fn renewal(story: &Story, first: EntryId, base: EntryId) -> RefProposal {
    RefProposal {
        base,
        from: story.change(base).to,
        renews: Some(first),
        to: Some(Oid::new([0xee; 20])),
        ..story.change(first)
    }
}

fn renew(story: &mut Story, first: EntryId, base: EntryId) -> EntryId {
    let said = Statement::Propose(renewal(story, first, base));
    story.propose_as("bob", MAIN, base, said)
}

fn kept() -> Named {
    let (mut story, p, q) = beaten(charter(&FOUR));
    let r = renew(&mut story, q, p);
    story.prevotes(&FOUR[..3], r, 0);
    story.precommits(&FOUR[..3], r, 0);
    story.expect_decided(r, 0);
    let about = "All members approved Bob's Q, but P was decided. Bob renews Q on top of P. The renewal is decided without new approvals.";
    story.shows(RULE, KEPT, "", about)
}

fn broken() -> Named {
    let (mut story, p, q) = beaten(charter(&FOUR));
    let good = renewal(&story, q, p);
    let refuse = |story: &mut Story, member, said: RefProposal| {
        story.say_in_vain(
            member,
            vec![Statement::Propose(said)],
            &[(0, "NOT_A_RENEWAL")],
        )
    };
    refuse(&mut story, "alice", good.clone());
    let changed = [
        RefProposal {
            change: Digest::of(b"another change"),
            ..good.clone()
        },
        RefProposal {
            title: "Another title".to_owned(),
            ..good.clone()
        },
        RefProposal {
            text: "Another text".to_owned(),
            ..good.clone()
        },
        RefProposal {
            from: Some(Oid::new([0xaa; 20])),
            ..good.clone()
        },
        RefProposal {
            rewrite: true,
            ..good.clone()
        },
        RefProposal {
            renews: Some(EntryId::of(b"nothing")),
            ..good.clone()
        },
        RefProposal {
            base: story.genesis(),
            ..good.clone()
        },
    ];
    for said in changed {
        refuse(&mut story, "bob", said);
    }
    let r = renew(&mut story, q, p);
    let again = RefProposal {
        renews: Some(r),
        ..good
    };
    refuse(&mut story, "bob", again);
    let twin = RefProposal {
        to: Some(Oid::new([0xdd; 20])),
        ..renewal(&story, q, p)
    };
    refuse(&mut story, "bob", twin);
    let about = "Each renewal breaks one condition. It has another author, change, title, text or start value. Or it is a rewrite, renews an unknown proposal or another renewal, is in the same slot, or is the second one in its slot.";
    story.shows(RULE, BROKEN, "", about)
}

fn decided_before() -> Named {
    let (mut story, p, q) = beaten(charter(&FOUR));
    let r = renew(&mut story, q, p);
    story.prevotes(&FOUR[..3], r, 0);
    story.precommits(&FOUR[..3], r, 0);
    story.expect_decided(r, 0);
    let revert = story.propose("carol", r);
    story.decide(&FOUR[..3], revert);
    let again = Statement::Propose(renewal(&story, q, revert));
    story.say_in_vain("bob", vec![again], &[(0, "NOT_A_RENEWAL")]);
    let about = "Q was decided as a renewal, and then reverted. Another renewal cannot bring it back with the old approvals.";
    story.shows(RULE, BROKEN, "decided before", about)
}

/// The charter gets a requirement while Q is open. A renewal in the same slot can name it.
fn stricter_charter() -> (Named, Named) {
    let mut story = Story::new(&FOUR);
    let genesis = story.genesis();
    let p = story.propose("alice", genesis);
    story.decide(&FOUR[..3], p);
    let q = story.propose("bob", p);
    story.approvals(&FOUR, &[q]);
    let early = Statement::Propose(RefProposal {
        from: story.change(p).to,
        ..renewal(&story, q, p)
    });
    story.say_in_vain("bob", vec![early], &[(0, "NOT_A_RENEWAL")]);

    let plain = charter(&FOUR);
    let mut rules = plain.rules().clone();
    rules.requirements = vec![Condition {
        by: Holders::Kind(MemberKind::Agent),
        charter: false,
        count: 1,
        name: name("second-look"),
        not_author: true,
        paths: vec![],
        refs: vec![],
    }];
    let (members, protect) = (plain.members().to_vec(), plain.protected().to_vec());
    let next = Charter::new(members, protect, vec![], rules).unwrap();
    story.change_charter(&FOUR[..3], next);
    story.say_in_vain("dave", vec![prevote(q, 0)], &[(0, "NOT_APPROVED")]);
    let said = Statement::Propose(RefProposal {
        touches: vec![name("second-look")],
        ..renewal(&story, q, p)
    });
    let mut other = story.clone();
    let r = story.propose_as("bob", MAIN, p, said.clone());
    story.prevotes(&FOUR[..3], r, 0);
    story.precommits(&FOUR[..3], r, 0);
    story.expect_decided(r, 0);
    let about = "A new charter has a requirement that Q does not name. Bob renews Q in the same slot and names it. The renewal is decided without new approvals.";
    let kept = story.shows(RULE, KEPT, "stricter charter", about);

    other.propose_as("bob", MAIN, p, said);
    let twin = Statement::Propose(RefProposal {
        to: Some(Oid::new([0xdd; 20])),
        ..renewal(&other, q, p)
    });
    other.say_in_vain("bob", vec![twin], &[(0, "NOT_A_RENEWAL")]);
    let about =
        "Bob renews Q twice in one slot, under one charter. The second renewal does not count.";
    (kept, other.shows(RULE, BROKEN, "same charter", about))
}

fn similar_charter() -> Named {
    let mut story = Story::new(&FOUR);
    let genesis = story.genesis();
    let p = story.propose("alice", genesis);
    story.decide(&FOUR[..3], p);
    let q = story.propose("bob", p);
    let next = protecting(&FOUR, &["refs/heads/*"]);
    story.change_charter(&FOUR[..3], next);
    let said = Statement::Propose(renewal(&story, q, p));
    story.say_in_vain("bob", vec![said], &[(0, "NOT_A_RENEWAL")]);
    let about = "The charter changes, but not its requirements and checks. Q can still be accepted, so bob cannot renew it in its slot.";
    story.shows(RULE, BROKEN, "similar charter", about)
}

fn not_carried() -> Named {
    let (mut story, p, q) = beaten(carrying_nothing(&charter(&FOUR)));
    let said = Statement::Propose(renewal(&story, q, p));
    story.say_in_vain("bob", vec![said], &[(0, "NOT_A_RENEWAL")]);
    let again = RefProposal {
        renews: None,
        ..renewal(&story, q, p)
    };
    let s = story.propose_as("bob", MAIN, p, Statement::Propose(again));
    story.say("bob", vec![approve(s)]);
    story.say_in_vain("bob", vec![prevote(s, 0)], &[(0, "NOT_APPROVED")]);
    let about = "The charter has no `carry_over`. Bob cannot renew Q, and a new proposal needs new approvals.";
    story.shows(RULE, BROKEN, "not carried", about)
}
