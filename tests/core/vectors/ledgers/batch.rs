//! Section 2 of `deciding.md`, "Batches": one decision for the changes of several accepted
//! proposals.

use git_quorum_core::charter::{Charter, Condition, Holders, MemberKind};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement};
use testutils::lab::{charter, name, prevote};

use super::story::{BROKEN, FOUR, KEPT, MAIN, Named, Story, carrying_nothing, protecting, without};

const RULE: &str = "section 2, batch";

pub fn vectors() -> Vec<Named> {
    vec![
        kept(),
        broken(),
        of_parts_without_approvals(),
        decided_before(),
        not_carried(),
        with_a_check(),
        of_another_ref(),
        after_a_change_of_the_charter(),
    ]
}

/// Alice's P is decided. Bob's Q and carol's R have lost their slot, approved by all.
struct Beaten {
    story: Story,
    p: EntryId,
    q: EntryId,
    r: EntryId,
}

impl Beaten {
    fn under(charter: Charter) -> Self {
        let mut story = Story::under(charter);
        let genesis = story.genesis();
        let p = story.propose("alice", genesis);
        let q = story.propose("bob", genesis);
        let r = story.propose("carol", genesis);
        story.approvals(&FOUR, &[q, r]);
        story.decide(&FOUR[..3], p);
        Self { story, p, q, r }
    }
}

/// A batch of these parts on the decision `base`.
pub fn batch(story: &Story, base: EntryId, parts: &[EntryId]) -> RefProposal {
    let mut carries = parts.to_vec();
    carries.sort();
    RefProposal {
        base,
        change: Digest::of(b"all changes"),
        from: story.change(base).to,
        title: format!("{} changes", carries.len()),
        carries,
        to: Some(Oid::new([0xee; 20])),
        ..story.change(parts[0])
    }
}

fn make(story: &mut Story, member: &str, base: EntryId, parts: &[EntryId]) -> EntryId {
    let said = Statement::Propose(batch(story, base, parts));
    story.propose_as(member, MAIN, base, said)
}

fn refuse(story: &mut Story, member: &str, said: RefProposal) -> EntryId {
    let refused = [(0, "NOT_A_BATCH")];
    story.say_in_vain(member, vec![Statement::Propose(said)], &refused)
}

/// A quorum of four members decides an accepted proposal.
pub fn vote(story: &mut Story, proposal: EntryId) {
    story.prevotes(&FOUR[..3], proposal, 0);
    story.precommits(&FOUR[..3], proposal, 0);
    story.expect_decided(proposal, 0);
}

fn kept() -> Named {
    let Beaten { mut story, p, q, r } = Beaten::under(charter(&FOUR));
    let all = make(&mut story, "dave", p, &[q, r]);
    make(&mut story, "alice", p, &[q, r]);
    vote(&mut story, all);
    let about = "All members approved Bob's Q and Carol's R, but P was decided. Dave makes a batch of Q and R. It is decided without new approvals. Alice made a batch too.";
    story.shows(RULE, KEPT, "", about)
}

fn broken() -> Named {
    let Beaten { mut story, p, q, r } = Beaten::under(charter(&FOUR));
    let good = batch(&story, p, &[q, r]);
    let parts = |parts: &[EntryId]| {
        let mut carries = parts.to_vec();
        carries.sort();
        RefProposal {
            title: format!("{} changes", carries.len()),
            carries,
            ..good.clone()
        }
    };
    let open = story.propose("dave", p);
    let renewal = Statement::Propose(RefProposal {
        base: p,
        from: story.change(p).to,
        renews: Some(q),
        to: Some(Oid::new([0xdd; 20])),
        ..story.change(q)
    });
    let renewal = story.propose_as("bob", MAIN, p, renewal);
    let changed = [
        RefProposal {
            from: Some(Oid::new([0xcc; 20])),
            ..good.clone()
        },
        RefProposal {
            rewrite: true,
            ..good.clone()
        },
        RefProposal {
            base: story.genesis(),
            ..good.clone()
        },
        parts(&[q, p]),
        parts(&[q, open]),
        parts(&[r, renewal]),
        parts(&[q, r, EntryId::of(b"nothing")]),
    ];
    for said in changed {
        refuse(&mut story, "dave", said);
    }
    let all = make(&mut story, "dave", p, &[q, r]);
    refuse(&mut story, "dave", good.clone());
    refuse(&mut story, "alice", parts(&[q, all]));
    let about = "Each batch breaks one condition. One starts from another value, one is a rewrite, and one is in the first slot. Four have a wrong part: the decision itself, a proposal for the open slot, a renewal, and an unknown id. One is the second batch of its member in the slot, and one has a batch as a part.";
    story.shows(RULE, BROKEN, "", about)
}

fn of_parts_without_approvals() -> Named {
    let mut story = Story::new(&FOUR);
    let genesis = story.genesis();
    let p = story.propose("alice", genesis);
    let q = story.propose("bob", genesis);
    let r = story.propose("carol", genesis);
    story.approvals(&FOUR, &[q]);
    story.approvals(&FOUR[..2], &[r]);
    story.decide(&FOUR[..3], p);
    let all = make(&mut story, "dave", p, &[q, r]);
    // Reviews of the batch do not help.
    story.approvals(&FOUR, &[all]);
    story.say_in_vain("bob", vec![prevote(all, 0)], &[(0, "NOT_APPROVED")]);
    story.approvals(&["carol"], &[r]);
    vote(&mut story, all);
    let about = "The part R lacks an approval. Approvals of the batch itself do not replace it.";
    story.shows(RULE, BROKEN, "parts without approvals", about)
}

fn decided_before() -> Named {
    let Beaten { mut story, p, q, r } = Beaten::under(charter(&FOUR));
    let all = make(&mut story, "dave", p, &[q, r]);
    vote(&mut story, all);
    let revert = story.propose("carol", all);
    story.decide(&FOUR[..3], revert);
    let again = batch(&story, revert, &[q, r]);
    refuse(&mut story, "dave", again);
    let renewal = RefProposal {
        base: revert,
        from: story.change(revert).to,
        renews: Some(q),
        ..story.change(q)
    };
    let refused = [(0, "NOT_A_RENEWAL")];
    story.say_in_vain("bob", vec![Statement::Propose(renewal)], &refused);
    let about = "Q and R were decided in a batch, and then reverted. Neither another batch nor a renewal can bring them back with the old approvals.";
    story.shows(RULE, BROKEN, "decided before", about)
}

fn not_carried() -> Named {
    let Beaten { mut story, p, q, r } = Beaten::under(carrying_nothing(&charter(&FOUR)));
    let said = batch(&story, p, &[q, r]);
    refuse(&mut story, "dave", said);
    let about = "The charter has no `carry_over`, so a batch does not count.";
    story.shows(RULE, BROKEN, "not carried", about)
}

fn with_a_check() -> Named {
    let plain = charter(&FOUR);
    let mut rules = plain.rules().clone();
    rules.checks = vec![Condition {
        by: Holders::Kind(MemberKind::Agent),
        charter: false,
        count: 1,
        name: name("unit"),
        not_author: false,
        paths: vec!["src/".parse().unwrap()],
        refs: vec![],
    }];
    let (members, protect) = (plain.members().to_vec(), plain.protected().to_vec());
    let checked = Charter::new(members, protect, vec![], rules).unwrap();
    let mut story = Story::under(checked);
    let genesis = story.genesis();
    let p = story.propose("alice", genesis);
    let q = story.propose("bob", genesis);
    let Statement::Propose(change) = story.move_of(MAIN, genesis) else {
        panic!()
    };
    let touching = Statement::Propose(RefProposal {
        touches: vec![name("unit")],
        ..change
    });
    let r = story.propose_as("carol", MAIN, genesis, touching);
    story.approvals(&FOUR, &[q, r]);
    story.decide(&FOUR[..3], p);
    let said = batch(&story, p, &[q, r]);
    refuse(&mut story, "dave", said);
    let about = "The part R touches a check. Such a proposal can only be renewed alone.";
    story.shows(RULE, BROKEN, "with a check", about)
}

fn of_another_ref() -> Named {
    const OTHER: &str = "refs/heads/other";
    let mut story = Story::under(protecting(&FOUR, &[MAIN, OTHER]));
    let genesis = story.genesis();
    let p = story.propose("alice", genesis);
    let q = story.propose("bob", genesis);
    let r = story.propose_for("carol", OTHER, genesis);
    story.approvals(&FOUR, &[q, r]);
    story.decide(&FOUR[..3], p);
    let said = batch(&story, p, &[q, r]);
    refuse(&mut story, "dave", said);
    let about = "The part R is about another ref than the batch.";
    story.shows(RULE, BROKEN, "another ref", about)
}

fn after_a_change_of_the_charter() -> Named {
    let mut story = Story::new(&FOUR);
    let genesis = story.genesis();
    let p = story.propose("alice", genesis);
    let q = story.propose("bob", genesis);
    let r = story.propose("carol", genesis);
    story.approvals(&["alice", "dave"], &[q, r]);
    story.decide(&FOUR[..3], p);
    story.change_charter(&FOUR[..3], without(&FOUR, &["dave"]));
    let all = make(&mut story, "alice", p, &[q, r]);
    story.say_in_vain("carol", vec![prevote(all, 0)], &[(0, "NOT_APPROVED")]);
    story.approvals(&["bob"], &[q, r]);
    vote(&mut story, all);
    let about = "Alice and Dave approved Q and R. Then Dave left, and his approvals no longer count. The batch is not accepted before Bob approves Q and R.";
    story.shows(RULE, BROKEN, "approver left", about)
}
