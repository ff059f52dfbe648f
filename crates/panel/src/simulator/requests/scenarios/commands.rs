//! Every command gets one answer.

use std::time::Duration;

use git_quorum_forge::{Error, PostKind, RequestState, ReviewState};

use super::super::panel::BUG;
use super::super::world::{PROPOSER, World};
use super::{team, world};
use crate::simulator::forge::site::WRITER;
use crate::simulator::panel::{Habit, name};

/// Returns the words of the disputes that the ledger has.
fn recorded(world: &World, number: u64) -> Vec<&str> {
    let comments = world
        .proposals(number)
        .into_iter()
        .flat_map(|id| world.tally().comments(id));
    let own = comments.filter(|(entry, _)| entry.member == name(PROPOSER));
    own.map(|(_, it)| it.text.split_once("by writer: ").unwrap().1)
        .collect()
}

#[test]
fn a_writers_dispute_is_signed_once_wherever_it_stands_but_not_from_code_or_a_quotation() {
    let mut world = world();
    let number = world.with_bug("a:1");
    let site = &mut world.site;
    site.comment(number, "stranger", "/quorum dispute by a stranger");
    site.comment(number, WRITER, "/quorum dispute edited")
        .may_be_edited = true;
    site.comment(number, WRITER, "I will not /quorum dispute this");
    site.comment(
        number,
        WRITER,
        "Try:\n```\n/quorum dispute code\n```\n> /quorum dispute quoted",
    );
    site.comment(
        number,
        WRITER,
        "> It crashes.\r\n\r\n/Quorum Dispute: below\r\n\r\nOn Tue, Bob wrote:\r\n> private",
    );
    site.comment(number, WRITER, "/quorum dispute reply").kind = PostKind::AtLine;
    site.review(number, WRITER, ReviewState::Commented).body = "/quorum dispute review".to_owned();
    world.wait();
    world.assert_summary(number, "**Disputed by writer:** reply");
    world.site.push(number, "a:2", BUG);
    world.check();
    assert_eq!(recorded(&world, number), ["below", "reply", "review"]);
    let answers = world.page(number).answers().concat();
    assert_eq!(answers.matches("is recorded").count(), 3);
    assert_eq!(answers.matches("has no effect").count(), 2);
}

#[test]
fn the_settings_take_the_login_of_a_writer_as_people_type_it() {
    let mut world = world();
    let settings = world.panels[0].settings.requests.as_mut().unwrap();
    settings.writers = vec![" @Stranger".to_owned()];
    world.restart();
    let number = world.with_bug("a:1");
    world
        .site
        .comment(number, "stranger", "/quorum dispute No.");
    world.expect_answer(number, "is recorded");
}

#[test]
fn the_summary_shows_how_a_dispute_ends() {
    for (habit, text, outcome) in [
        (Habit::Honest, BUG, "r1 upheld it: It is so."),
        (Habit::Mistaken, "good", "1 retracted"),
    ] {
        let mut world = team();
        world.panels[0].roster.hears_disputes = true;
        world.restart();
        world.set_habit("r1", habit);
        let number = world.site.open("a:1", text);
        world.wait();
        world
            .site
            .comment(number, WRITER, "/quorum dispute It cannot happen.");
        world.check();
        world.assert_summary(number, outcome);
    }
}

#[test]
fn a_mistyped_or_useless_command_is_answered_within_30_seconds() {
    let mut world = team();
    let number = world.cleared("a:1");
    let mut longest = Duration::ZERO;
    for (index, (command, answer)) in [
        ("/quorum", "one of these"),
        ("/quorum acept 1234abcd Fine.", "one of these"),
        ("`/quorum dispute No.`", "as plain text"),
        ("/quorum accept", "code is missing"),
        ("/quorum dispute No.", "No reviewer holds a finding"),
    ]
    .into_iter()
    .enumerate()
    {
        // The worst moment is right after a poll.
        let calls = world.site.calls;
        world.time_until(|it| it.site.calls > calls);
        world.site.comment(number, "bea", command);
        longest = longest.max(world.time_until(|it| it.page(number).answers().len() > index));
        world.expect_answer(number, answer);
    }
    eprintln!("a command has its answer after at most {longest:?}");
    assert!(longest <= Duration::from_secs(30));
}

#[test]
fn a_command_on_a_draft_or_on_a_retargeted_or_closed_request_is_answered() {
    let mut world = world();
    let numbers = ["a:1", "b:1", "c:1"].map(|it| world.site.open(it, "good"));
    world.site.edit(numbers[0]).request.is_draft = true;
    world.wait();
    world.site.retarget(numbers[1], "release");
    world.site.set_state(numbers[2], RequestState::Closed);
    for (number, answer) in
        numbers
            .into_iter()
            .zip(["add the label", "this branch", "no longer open"])
    {
        world.site.comment(number, WRITER, "/quorum dispute Why?");
        world.expect_answer(number, answer);
    }
    world.check();
}

#[test]
fn a_thousand_commands_by_strangers_get_one_comment_and_hold_no_writer_up() {
    let mut world = world();
    let number = world.with_bug("a:1");
    for index in 0..1000 {
        world.site.comment(
            number,
            &format!("stranger{}", index / 10),
            "/quorum dispute Spam.",
        );
    }
    world.site.comment(number, WRITER, "/quorum dispute Real.");
    let calls = world.site.calls;
    world.expect_answer(number, "is recorded");
    let answers = world.page(number).answers();
    assert_eq!(answers.len(), 2);
    assert_eq!(answers[0].matches("@stranger0 ").count(), 1);
    assert!(
        world.site.calls - calls < 300,
        "{} calls",
        world.site.calls - calls
    );
    world.assert_summary(number, "get no answer");
}

/// The forge asserts that no marker comes twice.
#[test]
fn a_crash_or_a_lost_response_after_each_write_repeats_no_post() {
    for is_lost in [false, true] {
        let mut world = team();
        let number = world.site.open("a:1", BUG);
        for second in 0..400 {
            if second == 200 {
                world.site.comment(number, WRITER, "/quorum dispute Once.");
            }
            let writes = world.site.writes.len();
            if is_lost {
                world.site.lost_response = Some(Error::Server {
                    status: 502,
                    message: String::new(),
                });
            }
            world.run_for(Duration::from_secs(1));
            if !is_lost && world.site.writes.len() > writes {
                world.restart();
            }
        }
        world.check();
        assert_eq!(recorded(&world, number), ["Once."]);
        // The summary, a review with its thread, the dispute, its answer, and a call.
        assert_eq!(world.page(number).posts.len(), 6);
    }
}

#[test]
fn a_stranger_who_deletes_her_command_gets_no_second_answer() {
    let mut world = world();
    let number = world.cleared("a:1");
    for _ in 0..2 {
        let comment = world.site.comment(number, "stranger", "/quorum help").id;
        world.expect_answer(number, "write access");
        world.site.delete_post(comment);
    }
    assert_eq!(world.page(number).answers().len(), 1);
}

#[test]
fn a_quotation_or_a_hidden_trailer_is_no_reason() {
    let mut world = team();
    let number = world.with_bug("a:1");
    let offered = world.page(number).offered("accept").unwrap();
    let command = Vec::from_iter(offered.split(' ').take(3)).join(" ");
    let wrapped = "\nOn Fri, Oct 19, 2018, 20:03 Bob <bob@example.org>\nwrote:\n\n> private";
    for trailer in ["<!-- synced -->", "> private", "-- \nBea", wrapped] {
        world
            .site
            .comment(number, "bea", &format!("{command}\n{trailer}"));
        world.expect_answer(number, "with your reason");
    }
    world.assert_summary(number, "One problem blocks");
}
