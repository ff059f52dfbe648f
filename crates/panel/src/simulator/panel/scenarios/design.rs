//! Design decisions: their order, what they mean for changes, and what stays with the owner.

use git_quorum_core::consensus::Subject;
use git_quorum_core::ledger::{AnswerProposal, Ask};
use git_quorum_team::design::{Design, DesignState, DesignText, REPEAL, topic};

use super::*;
use crate::reviewer::prompt::review_key;
use crate::service::replaced_design::replacement_notices;

const FOR_OWNER: &str = "r1: programs never judge an answer";

impl World {
    /// Signs what `decide` would, without its checks.
    fn decide(&mut self, member: &str, about: &str, choice: &str, quality: Quality) -> EntryId {
        let wanted = topic(name(about));
        let known = self.tally().questions().find(|(_, it)| **it == wanted);
        let question = match known.map(|(id, _)| id) {
            Some(id) => id,
            None => self.say(member, vec![Statement::Ask(wanted)]).unwrap(),
        };
        let slot = self
            .tally()
            .next_slot(&Subject::Question(question))
            .unwrap();
        let text = DesignText {
            branch: None,
            text: choice,
        };
        let mut statements = vec![Statement::ProposeAnswer(text.proposal(question, slot.base))];
        for old in self.tally().rivals(&slot) {
            if old.author == name(member) && !self.tally().is_withdrawn(old.id) {
                statements.push(Statement::Withdraw(Withdraw { proposal: old.id }));
            }
        }
        let id = self.say(member, statements).unwrap();
        let key = review_key(self.tally(), id).unwrap();
        self.machine.programs.qualities.insert(key, quality);
        id
    }

    fn ask(&mut self, member: &str, about: &str) -> EntryId {
        let question = Ask {
            text: String::new(),
            ..topic(name(about))
        };
        self.say(member, vec![Statement::Ask(question)]).unwrap()
    }

    fn answer(&mut self, member: &str, question: EntryId, text: &str) -> EntryId {
        let answer = AnswerProposal {
            base: question,
            question,
            text: text.to_owned(),
            title: "Files".to_owned(),
        };
        self.say(member, vec![Statement::ProposeAnswer(answer)])
            .unwrap()
    }

    fn design_state(&self, id: EntryId) -> DesignState {
        Design::of(self.tally()).get(id).unwrap().state
    }

    /// Returns when the first review of a proposal began, and when the last one ended.
    fn review_times(&self, id: EntryId) -> (i64, i64) {
        let runs = self.reviews(id);
        let first = runs.iter().map(|it| it.started).min().unwrap();
        (
            first,
            runs.iter().map(|it| it.end.unwrap().0).max().unwrap(),
        )
    }
}

#[test]
fn reviewers_judge_design_decisions_one_after_the_other_and_the_quorum_decides_them() {
    let mut world = usual_panel();
    let first = world.decide("ann", "storage", "SQLite", Quality::Good);
    let wrong = world.decide("bob", "layout", "One JSON file", Quality::Buggy);
    let last = world.decide("ann", "routes", "REST", Quality::Good);
    world.settle(last);
    assert_eq!(world.design_state(first), DesignState::InForce);
    assert_eq!(world.design_state(wrong), DesignState::Rejected);
    assert_eq!(world.design_state(last), DesignState::InForce);
    assert!(world.review_times(first).1 <= world.review_times(wrong).0);
    assert!(world.review_times(wrong).0 < world.review_times(last).0);
    assert_eq!(world.reviews(last).len(), 3);
    assert!(world.checks(first).is_empty());
}

#[test]
fn a_change_is_read_once_after_the_design_decisions_that_came_before_it() {
    let mut world = panel_without_tests(3);
    let decision = world.decide("ann", "storage", "SQLite", Quality::Good);
    let change = world.propose("ann", Quality::Good);
    assert_eq!(world.settle(change), Fate::Landed);
    assert!(world.review_times(decision).1 <= world.review_times(change).0);
    assert_eq!(world.reviews(change).len(), 3);
}

#[test]
fn an_approval_that_never_saw_a_design_decision_is_not_signed() {
    for restarts in [false, true] {
        let mut world = panel_without_tests(2);
        world.set_habit("r2", Habit::Slow);
        let change = world.propose("ann", Quality::Good);
        world.run_for(minutes(1));
        if restarts {
            world.restart();
            world.run_for(MOMENT);
        }
        world.set_habit("r2", Habit::Honest);
        world.decide("bob", "storage", "SQLite", Quality::Good);
        world.run_for(minutes(15));
        assert_eq!(world.fate(change), Fate::Landed);
        assert_eq!(world.reviews_by("r1").len(), 3, "restarts: {restarts}");
    }
}

#[test]
fn a_change_that_was_approved_in_full_keeps_its_approvals_on_another_base() {
    let mut world = panel_without_tests(3);
    let first = world.propose("ann", Quality::ForOwner);
    world.settle(first);
    let decision = world.decide("bob", "storage", "SQLite", Quality::Good);
    assert_eq!(world.settle(decision), Fate::Landed);
    let same = world.tally().ref_change(first).unwrap().clone();
    let again = world.submit("ann", same, Some(first));
    world.settle(again);
    assert_eq!(world.reviews(again).len(), 0);
    let opinion = world.tally().opinion(&name("r1"), again);
    assert_eq!(opinion, Some(Verdict::Approve));
}

#[test]
fn only_an_approved_repeal_opens_a_topic_again_and_it_ends_no_objection() {
    let mut world = usual_panel();
    let old = world.decide("ann", "storage", "SQLite", Quality::Good);
    let change = world.propose("ann", Quality::Buggy);
    world.settle(change);
    let refused = world.decide("bob", "storage", REPEAL, Quality::Buggy);
    world.settle(refused);
    assert_eq!(world.design_state(old), DesignState::InForce);

    let text = format!("{REPEAL}\nWe store nothing.");
    let repeal = world.decide("bob", "storage", &text, Quality::Good);
    world.settle(repeal);
    assert_eq!(world.design_state(old), DesignState::Withdrawn);
    assert_eq!(Design::of(world.tally()).current().count(), 0);
    assert_eq!(world.fate(change), Fate::Rejected);

    let new = world.decide("ann", "storage", "Files", Quality::Good);
    world.settle(new);
    assert_eq!(world.design_state(new), DesignState::InForce);
    assert_eq!(Design::of(world.tally()).get(new).unwrap().replaces, None);
    let notices = replacement_notices(world.tally());
    assert_eq!(
        Vec::from_iter(notices.iter().map(|it| it.change_id)),
        [Some(repeal)]
    );
}

#[test]
fn replacing_a_design_decision_ends_no_objection_and_brings_no_second_verdict() {
    let mut world = usual_panel();
    let old = world.decide("ann", "storage", "SQLite", Quality::Good);
    let change = world.propose("ann", Quality::Buggy);
    assert_eq!(world.settle(change), Fate::Rejected);
    let new = world.decide("ann", "storage", "Files", Quality::Good);
    world.settle(new);
    assert_eq!(world.design_state(old), DesignState::Replaced);
    assert_eq!(world.fate(change), Fate::Rejected);
    world.machine.programs.qualities.clear();
    let same = world.tally().ref_change(change).unwrap().clone();
    let again = world.submit("ann", same, Some(change));
    assert_eq!(world.settle(again), Fate::Rejected);
    assert_eq!(world.reviews(again).len(), 0);
}

#[test]
fn a_rejected_design_decision_gets_no_second_verdict_and_three_of_them_go_to_the_owner() {
    let mut world = usual_panel();
    let first = world.decide("ann", "tests", "Optional", Quality::Buggy);
    assert_eq!(world.settle(first), Fate::Rejected);
    let again = world.decide("ann", "tests", "Optional", Quality::Good);
    assert_eq!(world.settle(again), Fate::Rejected);
    assert_eq!(world.reviews(again).len(), 0);
    let third = world.decide("ann", "tests", "Not needed", Quality::Buggy);
    world.settle(third);
    let fourth = world.decide("ann", "tests", "Later", Quality::Good);
    assert_eq!(world.settle(fourth), owner("r1: 3 versions were rejected"));
    assert_eq!(world.reviews(fourth).len(), 0);
    let other = world.decide("bob", "storage", "SQLite", Quality::Good);
    assert_eq!(world.settle(other), Fate::Landed);
}

#[test]
fn programs_judge_no_answer_to_a_question_even_in_the_form_of_a_design_decision() {
    for text in ["It is simple.", "design decision\n\nFiles"] {
        let mut world = usual_panel();
        let question = world.ask(OWNER, "storage");
        let answer = world.answer("ann", question, text);
        assert_eq!(world.settle(answer), owner(FOR_OWNER));
        assert!(world.reviews(answer).is_empty());
    }
}

#[test]
fn programs_settle_no_topic_on_which_the_owner_has_asked_decided_approved_or_rejected() {
    for word in ["asks", "decides", "approves", "rejects"] {
        let mut world = usual_panel();
        match word {
            "asks" => drop(world.ask(OWNER, "storage")),
            "decides" => drop(world.decide(OWNER, "storage", "SQLite", Quality::Good)),
            "approves" => {
                let id = world.decide("bob", "storage", "SQLite", Quality::Good);
                world.approve_with_override(id);
            }
            _ => {
                let id = world.decide("bob", "storage", "SQLite", Quality::Good);
                world.say(OWNER, vec![review(id, Verdict::Reject)]);
            }
        }
        world.run_for(minutes(1));
        let id = world.decide("ann", "storage", "Files", Quality::Good);
        assert_eq!(world.settle(id), owner(FOR_OWNER), "{word}");
        assert!(world.reviews(id).is_empty());
    }
}

#[test]
fn the_owners_answer_replaces_the_design_decision_of_its_name() {
    let mut world = usual_panel();
    let decision = world.decide("ann", "storage", "SQLite", Quality::Good);
    world.settle(decision);
    let question = world.ask(OWNER, "storage");
    let answer = world.answer(OWNER, question, "");
    world.approve_with_override(answer);
    world.settle(answer);
    let design = Design::of(world.tally());
    assert_eq!(design.get(decision).unwrap().replaced_by, Some(answer));
    assert_eq!(design.in_force().count(), 1);
}

#[test]
fn a_flood_of_design_decisions_holds_no_earlier_change_and_ends_at_the_daily_limit() {
    let mut world = panel(Setup {
        reviews_per_day: 12,
        ..Setup::default()
    });
    let change = world.propose("bob", Quality::Good);
    let topics = (0..12).map(|number| format!("t{number}"));
    let flood = Vec::from_iter(topics.map(|it| world.decide("ann", &it, "x", Quality::Good)));
    world.run_for(minutes(10));
    check_safety(&world);
    assert_eq!(world.fate(change), Fate::Landed);
    assert_eq!(Design::of(world.tally()).in_force().count(), 4);
    let why = "r1: ann has had the 12 reviews of a day";
    assert_eq!(world.fate(flood[11]), owner(why));
}

#[test]
fn only_a_design_decision_that_the_owner_has_approved_is_the_answer_that_a_requirement_asks_for() {
    let refusal = "r1: programs never judge a change that cites a design decision in place of a \
                   required answer";
    for (has_approved, why) in [(false, refusal), (true, "r1: owner must approve it")] {
        let mut world = panel_without_tests(3);
        world.edit_charter(CharterEdit::AskForAnswer(name(OWNER)));
        let decision = world.decide("ann", "pipeline", "Deploy each push", Quality::Good);
        if has_approved {
            world.approve_with_override(decision);
        }
        world.settle(decision);
        let mut change = world.draft("Deploy", ".github/deploy", Quality::ForOwner);
        change.because = vec![decision];
        let id = world.submit("ann", change, None);
        assert_eq!(world.settle(id), owner(why));
    }
}
