//! The summary, the threads and the calls for help.

use git_quorum_core::ledger::{Review, Statement, Verdict};
use git_quorum_forge::CheckState::{Failure, Pending};
use git_quorum_forge::ReviewState;

use super::super::panel::BUG;
use super::super::world::{VOTERS, World};
use super::{team, world};
use crate::service::forge::requests::marker::Purpose;
use crate::simulator::panel::{Habit, OWNER, minutes, name};

impl World {
    pub(super) fn set_findings(&mut self, reviewer: &str, text: &str) {
        self.panels[0]
            .machine
            .programs
            .findings
            .insert(name(reviewer), text.to_owned());
    }
}

#[test]
fn findings_at_one_line_share_a_thread_which_is_resolved_by_the_fix() {
    let mut world = world();
    let number = world.with_bug("a:1");
    let page = world.page(number);
    assert!(
        page.summary()
            .body
            .starts_with("**One problem blocks this request.** Reviewed at")
    );
    assert_eq!(
        world
            .site
            .status(world.site.head(number))
            .unwrap()
            .url
            .as_ref(),
        Some(&page.summary().url)
    );
    let threads = page.marked(Purpose::Thread);
    assert_eq!(threads.len(), 1);
    assert_eq!(threads[0].body.matches("It crashes").count(), 3);
    assert!(page.marked(Purpose::Wake)[0].body.starts_with("@agent "));
    assert!(page.posts.iter().all(|it| !it.body.contains("@somebody")));
    let thread = threads[0].id;

    world.site.push(number, "a:1", "good");
    world.expect_green(number);
    world.assert_summary(number, "<summary>1 fixed");
    assert!(world.page(number).resolved.contains(&thread));
    // A person opens it again, and the panel lets her.
    world.site.resolve(thread, false);
    world.check();
    assert!(world.page(number).resolved.is_empty());
}

#[test]
#[ignore = "takes long"]
fn five_pushes_with_two_bugs_make_one_summary_two_threads_and_one_call() {
    let mut world = team();
    world.set_habit("r2", Habit::Honest);
    let number = world.site.open("a:1", BUG);
    for push in 1..=5 {
        // The lines move, so that one finding takes the place of the other. The words change too.
        let next = push + 1;
        let take = push.min(3);
        let findings = format!(
            "blocking: a:{push}: The index overflows, take {take}.\n\
             blocking: a:{next}: This handle leaks."
        );
        world.set_findings("r1", &findings);
        world.set_findings(
            "r2",
            &format!("blocking: a:{next}: Nobody closes the file."),
        );
        world.site.push(number, "a:9", &format!("push {push}"));
        world.wait();
        world.assert_summary(number, "**2 problems block this request.**");
    }
    world.expect(number, Pending, "A maintainer must decide on the findings");
    let page = world.page(number);
    let counts = [
        Purpose::Summary,
        Purpose::Thread,
        Purpose::Call,
        Purpose::Wake,
    ]
    .map(|it| page.marked(it).len());
    assert_eq!(counts, [1, 2, 1, 2]);
    assert!(
        page.marked(Purpose::Thread)
            .iter()
            .any(|it| it.body.contains("take 3"))
    );
    world.check();
}

#[test]
fn an_edited_or_deleted_summary_is_restored_and_an_imitation_is_not_taken_for_it() {
    let mut world = world();
    let number = world.with_bug("a:1");
    let original = world.page(number).summary().clone();
    world.site.edit_post(original.id, "All is well.");
    world.wait();
    assert_eq!(world.site.post(original.id).body, original.body);

    world.site.comment(number, "stranger", &original.body);
    world.site.delete_post(original.id);
    world.restart();
    world.check();
    let restored = world.page(number).summary();
    assert_eq!(restored.body, original.body);
    assert_eq!(
        world
            .site
            .status(world.site.head(number))
            .unwrap()
            .url
            .as_ref(),
        Some(&restored.url)
    );
}

#[test]
fn a_forge_that_refuses_comments_delays_no_status_and_no_merge() {
    let mut world = world();
    world.site.refuses_posts = true;
    let number = world.with_bug("a:1");
    assert!(!world.error_codes().is_empty());
    world.site.automate(number);
    world.site.push(number, "a:1", "good");
    world.wait();
    assert!(world.site.is_merged(number));
}

/// The forge asserts the size of each post.
#[test]
#[ignore = "takes long"]
fn two_hundred_findings_stay_within_the_limits_and_one_command_accepts_them() {
    let mut world = team();
    for (index, voter) in VOTERS.into_iter().enumerate() {
        world.set_habit(voter, Habit::Honest);
        let lines =
            (1..=67).map(|line| format!("blocking: a{index}:{line}: {}\n", "<b> *x* ".repeat(18)));
        world.set_findings(voter, &String::from_iter(lines));
    }
    let number = world.with_bug("a:1");
    for words in [
        "**201 problems block",
        "more did not fit here",
        "At most 20 problems",
    ] {
        world.assert_summary(number, words);
    }
    assert_eq!(world.page(number).marked(Purpose::Thread).len(), 20);
    let command = world.page(number).offered("accept").unwrap();
    world.excused.insert(number);
    world.site.comment(number, "bea", &command);
    world.run_for(minutes(1));
    world.expect_green(number);
    world.assert_summary(number, "201 known defects");
}

#[test]
fn a_finding_without_a_line_stands_whole_in_the_summary() {
    let mut world = team();
    world.set_findings(
        "r1",
        "blocking: a: No test covers `f`. Add one. When: Always.\nnote: a:3: A typo.",
    );
    let number = world.with_bug("a:1");
    world.assert_summary(number, "No test covers `f`. Add one. *When:* Always.");
    world.assert_summary(number, "<summary>1 note<");
    assert!(world.page(number).marked(Purpose::Thread).is_empty());
}

#[test]
fn a_finding_with_a_thread_is_also_in_the_summary_in_full() {
    let mut world = team();
    world.set_findings("r1", "blocking: src/a:1: It leaks. Close it. When: Always.");
    let number = world.with_bug("src/a:1");
    world.assert_summary(
        number,
        "in full</summary>\n\n- `src/a:1`: It leaks. Close it. *When:* Always.",
    );
}

#[test]
fn the_owners_reason_appears_and_the_author_is_told() {
    let mut world = team();
    let number = world.cleared("a:1");
    let rejection = Review {
        evidence: Vec::new(),
        proposal: world.only_proposal(number),
        text: "We keep the old API.".to_owned(),
        verdict: Verdict::Reject,
    };
    world
        .say(OWNER, vec![Statement::Review(rejection)])
        .unwrap();
    world.expect(number, Failure, "objections of owner");
    world.assert_summary(number, "**Rejected by owner:** We keep the old API.");
    assert!(
        world.page(number).marked(Purpose::Call)[0]
            .body
            .starts_with("@author ")
    );
}

#[test]
fn the_summary_names_each_fault_that_a_reviewer_finds_at_one_line() {
    let mut world = team();
    world.set_findings(
        "r1",
        "blocking: a:1: It overflows.\nblocking: a:1: A handle leaks.",
    );
    let number = world.with_bug("a:1");
    world.assert_summary(number, "It overflows.");
    world.assert_summary(number, "A handle leaks.");
}

#[test]
fn a_cleared_request_does_not_look_ready_while_a_writer_requests_changes() {
    let mut world = team();
    let number = world.cleared("a:1");
    world
        .site
        .review(number, "bea", ReviewState::ChangesRequested);
    world.wait();
    world.assert_summary(number, "cleared, but bea has requested changes.**");
}
