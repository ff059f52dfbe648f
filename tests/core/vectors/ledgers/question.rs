//! Section 2 of `deciding.md`, "Questions": members answer a question by a decision, and proposals
//! rest on answers.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{AnswerProposal, Ask, RefProposal, Statement};
use testutils::lab::name;

use super::story::{BROKEN, FOUR, KEPT, MAIN, Named, Story};

const ANSWER: &str = "section 2, question";
const BECAUSE: &str = "section 2, cited answer";

pub fn vectors() -> Vec<Named> {
    vec![answered(), not_answered(), cited(), cited_in_vain()]
}

fn ask(story: &mut Story, member: &str) -> EntryId {
    let question = Ask {
        options: vec!["SQLite".to_owned(), "Files".to_owned()],
        reading: Some("Files".to_owned()),
        slug: name("storage"),
        text: String::new(),
        title: "Where do we keep recipes?".to_owned(),
    };
    story.say(member, vec![Statement::Ask(question)])
}

fn answer(question: EntryId, base: EntryId, title: &str) -> Statement {
    Statement::ProposeAnswer(AnswerProposal {
        base,
        question,
        text: "We need to search.".to_owned(),
        title: title.to_owned(),
    })
}

/// Adds a valid proposal of an answer.
fn propose_answer(story: &mut Story, question: EntryId, base: EntryId, title: &str) -> EntryId {
    let subject = format!("question/{question}");
    story.propose_as("bob", &subject, base, answer(question, base, title))
}

fn answered() -> Named {
    let mut story = Story::new(&FOUR);
    let question = ask(&mut story, "alice");
    let first = propose_answer(&mut story, question, question, "Files");
    story.decide(&FOUR[..3], first);
    let second = propose_answer(&mut story, question, first, "SQLite");
    story.decide(&FOUR[..3], second);
    let about = "Alice asks a question. The members decide an answer, and later another answer that supersedes it.";
    story.shows(ANSWER, KEPT, "", about)
}

fn not_answered() -> Named {
    let mut story = Story::new(&FOUR);
    let (question, other) = (ask(&mut story, "alice"), ask(&mut story, "bob"));
    let open = propose_answer(&mut story, question, question, "Files");
    let elsewhere = propose_answer(&mut story, other, other, "Files");
    let refuse = |story: &mut Story, said, code| {
        story.say_in_vain("carol", vec![said], &[(0, code)]);
    };
    refuse(&mut story, answer(open, open, "SQLite"), "UNKNOWN_QUESTION");
    refuse(
        &mut story,
        answer(question, elsewhere, "SQLite"),
        "WRONG_BASE",
    );
    refuse(
        &mut story,
        answer(question, open, "SQLite"),
        "BASE_NOT_DECIDED",
    );
    let about = "One answer names a proposal instead of a question. Another one builds on an answer to another question, and a third one on an answer that is not decided.";
    story.shows(ANSWER, BROKEN, "", about)
}

fn because(story: &mut Story, answers: &[EntryId]) -> Statement {
    let genesis = story.genesis();
    let Statement::Propose(change) = story.move_of(MAIN, genesis) else {
        panic!("a move is a proposal of a ref");
    };
    Statement::Propose(RefProposal {
        because: answers.to_vec(),
        ..change
    })
}

fn cited() -> Named {
    let mut story = Story::new(&FOUR);
    let question = ask(&mut story, "alice");
    let first = propose_answer(&mut story, question, question, "Files");
    story.decide(&FOUR[..3], first);
    let (said, genesis) = (because(&mut story, &[first]), story.genesis());
    let p = story.propose_as("carol", MAIN, genesis, said);
    story.decide(&FOUR[..3], p);
    let about = "Carol proposes a change that cites a decided answer.";
    story.shows(BECAUSE, KEPT, "", about)
}

fn cited_in_vain() -> Named {
    let mut story = Story::new(&FOUR);
    let question = ask(&mut story, "alice");
    let first = propose_answer(&mut story, question, question, "Files");
    let refused = [(0, "ANSWER_NOT_DECIDED")];
    for answers in [[first], [question]] {
        let said = because(&mut story, &answers);
        story.say_in_vain("carol", vec![said], &refused);
    }
    story.decide(&FOUR[..3], first);
    let (said, genesis) = (because(&mut story, &[first]), story.genesis());
    let q = story.propose_as("carol", MAIN, genesis, said);
    story.approvals(&FOUR, &[q]);
    let p = story.propose("alice", genesis);
    story.decide(&FOUR[..3], p);
    let second = propose_answer(&mut story, question, first, "SQLite");
    story.decide(&FOUR[..3], second);
    let renewal = RefProposal {
        base: p,
        from: story.change(p).to,
        renews: Some(q),
        to: Some(Oid::new([0xee; 20])),
        ..story.change(q)
    };
    let refused = [(0, "NOT_A_RENEWAL")];
    story.say_in_vain("carol", vec![Statement::Propose(renewal)], &refused);
    let about = "One proposal cites an answer that is not decided, and one cites a question instead of an answer. A renewal cites an answer that was superseded.";
    story.shows(BECAUSE, BROKEN, "", about)
}
