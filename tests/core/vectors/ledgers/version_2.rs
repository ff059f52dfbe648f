//! The rules of version 2 that give verdicts on statements.

use git_quorum_core::charter::{Charter, ProposedCharter};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{RefProposal, Statement};
use serde_json::json;
use testutils::lab::{
    answer, approve, ask, asking_for_answer, charter, charter_with_steps, comment_on, edited, name,
    pass_tests, prevote, propose_touching,
};

use super::batch::{batch, vote};
use super::story::{ALONE, BROKEN, FOUR, KEPT, MAIN, Named, Story, THREE, known, protecting};

pub fn vectors() -> Vec<Named> {
    [
        upgrades(),
        no_upgrades(),
        cited_answers(),
        same_steps(),
        batches(),
        earlier_authors(),
        no_earlier_authors(),
        comments(),
        tags(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

fn with_steps() -> Charter {
    charter_with_steps(&FOUR).upgraded()
}

/// Returns change number `n` for the first slot of main.
pub fn change(story: &Story, n: u8, touches: &[&str]) -> RefProposal {
    let Statement::Propose(change) = propose_touching(story.genesis(), n, touches) else {
        panic!()
    };
    change
}

pub fn make(story: &mut Story, member: &str, change: RefProposal) -> EntryId {
    story.propose_as(member, MAIN, change.base, Statement::Propose(change))
}

pub fn propose(story: &mut Story, member: &str, n: u8, touches: &[&str]) -> EntryId {
    make(story, member, change(story, n, touches))
}

pub fn pass(story: &mut Story, members: &[&str], proposal: EntryId) {
    for member in members {
        story.say(member, vec![pass_tests(proposal)]);
    }
}

pub fn prevote_in_vain(story: &mut Story, proposal: EntryId) {
    story.say_in_vain("dave", vec![prevote(proposal, 0)], &[(0, "NOT_APPROVED")]);
}

fn upgrades() -> Vec<Named> {
    const RULE: &str = "version 2, upgrade";
    let mut story = Story::under(charter_with_steps(&FOUR));
    propose(&mut story, "bob", 1, &["design"]);
    let p = propose(&mut story, "alice", 1, &["design"]);
    story.approvals(&THREE, &[p]);
    let upgrade = story.change_charter(&THREE, with_steps());
    let before = story.above_all("dave");
    story.say_in_vain("alice", vec![prevote(p, 0)], &[(0, "NOT_APPROVED")]);
    story.speak_under(story.genesis());
    story.entry("dave", &before, vec![prevote(p, 0), approve(p)], &[]);
    story.speak_under(upgrade);
    vote(&mut story, p);
    let about = "After the upgrade P lacks an approval, because Bob is an earlier author. Dave's late prevote of version 1 counts all the same. His late approval carries over, and P is decided.";
    let late = story.shows(RULE, KEPT, "late entries", about);

    let mut story = Story::under(charter(&ALONE).upgraded());
    let back = story.change_to(known(charter(&ALONE)));
    story.say_in_vain("alice", vec![back], &[(0, "NOT_A_SUCCESSOR")]);
    let about = "A charter of version 1 may not follow one of version 2.";
    vec![late, story.shows(RULE, BROKEN, "back", about)]
}

fn no_upgrades() -> Vec<Named> {
    let (one, two) = (charter(&ALONE), charter(&ALONE).upgraded());
    let more = edited(&two, "/rules/patience_seconds", json!(11));
    let (mut malformed, mut three) = (json!(two), json!(two));
    malformed["rules"]["carry_over"] = json!(1);
    three["v"] = json!(3);
    let mut vectors = Vec::new();
    for (variant, first, value) in [
        ("other rules", &one, json!(more)),
        ("malformed", &one, malformed),
        ("version 3", &two, three),
    ] {
        let mut story = Story::under(first.clone());
        let next: ProposedCharter = serde_json::from_value(value).unwrap();
        let x = story.propose_charter("alice", next);
        story.decide(&ALONE, x);
        story.expect_upgrade(x);
        let about = format!("A newer charter is decided that is no upgrade: {variant}.");
        vectors.push(story.shows("version 2, upgrade", BROKEN, variant, &about));
    }
    vectors
}

fn cited_answers() -> Vec<Named> {
    const RULE: &str = "version 2, cited answer";
    let mut story = Story::under(asking_for_answer(&with_steps()));
    let bare = change(&story, 1, &["design"]);
    let mut broken = story.clone();
    broken.say_in_vain(
        "bob",
        vec![Statement::Propose(bare.clone())],
        &[(0, "NO_ANSWER_CITED")],
    );

    let question = story.say("alice", vec![ask(1)]);
    let subject = format!("question/{question}");
    let decided = story.propose_as("alice", &subject, question, answer(question, question, 1));
    story.decide(&THREE, decided);
    let because = vec![decided];
    let q = make(&mut story, "bob", RefProposal { because, ..bare });
    let [p, r] = [2, 3].map(|n| propose(&mut story, "carol", n, &[]));
    story.decide(&THREE, p);
    let both = RefProposal {
        because: vec![],
        ..batch(&story, p, &[q, r])
    };
    make(&mut story, "dave", both);
    let about = "Q touches the requirement and cites an answer. Other changes need none, and neither does a batch that carries Q.";
    vec![
        story.shows(RULE, KEPT, "", about),
        broken.shows(
            RULE,
            BROKEN,
            "",
            "The change touches the requirement and cites no answer.",
        ),
    ]
}

fn same_steps() -> Vec<Named> {
    let two = with_steps();
    let paths = edited(
        &charter_with_steps(&FOUR),
        "/rules/checks/0/paths",
        json!(["/src/"]),
    );
    let order = edited(&two, "/workflow/review_after", json!(["tests"]));
    let lines = edited(&two, "/workflow/lines", json!(["**"]));
    let mut vectors = Vec::new();
    for (variant, first, next, kept) in [
        ("order", &two, order, KEPT),
        ("lines", &lines, two.clone(), BROKEN),
        ("answer", &two, asking_for_answer(&two), BROKEN),
        ("folded paths", &paths, paths.upgraded(), BROKEN),
    ] {
        let mut story = Story::under(first.clone());
        let p = propose(&mut story, "alice", 1, &[]);
        story.approvals(&THREE, &[p]);
        story.change_charter(&THREE, next);
        if kept {
            story.prevotes(&["dave"], p, 0);
        } else {
            prevote_in_vain(&mut story, p);
        }
        let about =
            format!("Dave prevotes an approved P under a charter that differs in: {variant}.");
        vectors.push(story.shows("version 2, same steps", kept, variant, &about));
    }
    vectors
}

fn batches() -> Vec<Named> {
    const RULE: &str = "version 2, batch";
    let mut story = Story::under(with_steps());
    let [p, r, s] = [1, 2, 3].map(|n| propose(&mut story, "alice", n, &[]));
    let q = propose(&mut story, "bob", 4, &["tests"]);
    story.approvals(&THREE, &[q, r, s]);
    story.decide(&THREE, p);
    let (checked, plain) = (batch(&story, p, &[q, r]), batch(&story, p, &[r, s]));

    let mut kept = story.clone();
    let b = make(&mut kept, "dave", checked.clone());
    pass(&mut kept, &["alice", "bob"], b);
    vote(&mut kept, b);
    let about = "The check passes on Dave's batch only. The authors of its parts report that.";
    let mut vectors = vec![kept.shows(RULE, KEPT, "", about)];

    let mut on_part = story.clone();
    pass(&mut on_part, &["alice", "carol"], q);
    let b = make(
        &mut on_part,
        "dave",
        RefProposal {
            touches: vec![],
            ..checked
        },
    );
    pass(&mut on_part, &["alice"], b);
    on_part.say_in_vain("dave", vec![pass_tests(b)], &[(0, "NOT_A_REPORTER")]);
    prevote_in_vain(&mut on_part, b);
    let about = "The check has passed on the part that touches it. Dave's batch does not list the check, and one of its two reports is his own.";
    vectors.push(on_part.shows(RULE, BROKEN, "passed on part", about));

    let mut own = story.clone();
    let b = make(
        &mut own,
        "dave",
        RefProposal {
            touches: vec![name("tests")],
            ..plain.clone()
        },
    );
    prevote_in_vain(&mut own, b);
    vectors.push(own.shows(RULE, BROKEN, "own check", "Only the batch lists the check."));

    story.change_charter(
        &THREE,
        edited(&with_steps(), "/workflow/lines", json!(["**"])),
    );
    let b = make(&mut story, "dave", plain);
    story.change_charter(&THREE, with_steps());
    prevote_in_vain(&mut story, b);
    let about =
        "The parts are accepted, but the batch was made under a charter with other `lines`.";
    vectors.push(story.shows(RULE, BROKEN, "other lines", about));
    vectors
}

const EARLIER_AUTHOR: &str = "version 2, earlier author";

fn earlier_authors() -> Vec<Named> {
    let mut vectors = Vec::new();
    for (variant, step) in [("requirement", "design"), ("check", "tests")] {
        let mut story = Story::under(with_steps());
        let q = propose(&mut story, "bob", 1, &[step]);
        story.hide(q);
        let p = propose(&mut story, "alice", 1, &[step]);
        story.show_hidden();
        story.approvals(&THREE, &[p]);
        pass(&mut story, &["bob", "carol"], p);
        prevote_in_vain(&mut story, p);
        story.say("dave", vec![approve(p), pass_tests(p), prevote(p, 0)]);
        let about = format!(
            "Alice proposes Bob's change, without building on his proposal. The {variant} leaves Bob out, so it needs Dave."
        );
        vectors.push(story.shows(EARLIER_AUTHOR, BROKEN, variant, &about));
    }
    vectors
}

fn no_earlier_authors() -> Vec<Named> {
    let start = Story::under(with_steps());
    let same = change(&start, 1, &["design"]);
    let empty = RefProposal {
        change: Digest::of(b""),
        ..same.clone()
    };
    let rewrite = RefProposal {
        rewrite: true,
        ..same.clone()
    };
    let free = change(&start, 1, &[]);
    let mut vectors = Vec::new();
    for (variant, of_bob, of_alice) in [
        ("empty change", &empty, &empty),
        ("rewrite", &rewrite, &same),
        ("quorum", &free, &free),
    ] {
        let mut story = start.clone();
        make(&mut story, "bob", of_bob.clone());
        let p = make(&mut story, "alice", of_alice.clone());
        story.decide(&THREE, p);
        let about =
            format!("Bob proposed the same change before, and his approval counts: {variant}.");
        vectors.push(story.shows(EARLIER_AUTHOR, KEPT, variant, &about));
    }
    let mut story = start;
    let p = make(&mut story, "alice", same.clone());
    make(&mut story, "bob", same.clone());
    story.approvals(&THREE, &[p]);
    story.entry(
        "carol",
        &[story.genesis()],
        vec![Statement::Propose(same)],
        &[],
    );
    story.prevotes(&["dave"], p, 0);
    let about = "Bob's proposal of the same change knows P. Carol's is on a branch that her approval does not know. Both approvals count.";
    vectors.push(story.shows(EARLIER_AUTHOR, KEPT, "later", about));
    vectors
}

fn comments() -> Vec<Named> {
    const RULE: &str = "version 2, comment";
    let mut story = Story::under(with_steps());
    let p = propose(&mut story, "alice", 1, &[]);
    let mut broken = story.clone();
    story.say("bob", vec![comment_on(p)]);
    broken.entry(
        "bob",
        &[broken.genesis()],
        vec![comment_on(p)],
        &[(0, "UNKNOWN_PROPOSAL")],
    );
    vec![
        story.shows(RULE, KEPT, "", "Bob comments on P."),
        broken.shows(RULE, BROKEN, "", "Bob's comment does not know P."),
    ]
}

fn tags() -> Vec<Named> {
    let first = protecting(&ALONE, &["refs/tags/*"]);
    let mut story = Story::under(first.clone());
    let [p, q] = ["refs/tags/v1", "refs/tags/v2"]
        .map(|tag| story.propose_for("alice", tag, story.genesis()));
    story.decide(&ALONE, p);
    story.change_charter(&ALONE, first.upgraded());
    let mut broken = story.clone();
    story.decide(&ALONE, q);
    let old_form = broken.precommit_of_edited("alice", q, |statement| {
        statement["subject"][1]["digest"]
            .as_object_mut()
            .unwrap()
            .remove("gitTag");
    });
    broken.say_in_vain(
        "alice",
        vec![approve(q), prevote(q, 0), old_form],
        &[(2, "BAD_AGREEMENT_SIGNATURE")],
    );
    let about =
        "Two tags are proposed in version 1. Only the agreement after the upgrade has `gitTag`.";
    vec![
        story.shows("version 2, tag", KEPT, "", about),
        broken.shows(
            "version 2, tag",
            BROKEN,
            "",
            "A precommit of version 2 signs no `gitTag`.",
        ),
    ]
}
