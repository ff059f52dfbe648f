//! What maintainers decide on the forge, and what clears nothing.
//!
//! Unless a story excuses its request, the promises fail as soon as a bug or failed CI turns green.

use git_quorum_core::ledger::Verdict;
use git_quorum_forge::CheckState::{Failure, Pending, Success};
use git_quorum_forge::ReviewState::{Approved, ChangesRequested, Commented, Dismissed};
use git_quorum_forge::{Kind, PostKind};
use git_quorum_team::changes::discussion::finding_state::{FindingState, findings_of};
use git_quorum_team::changes::discussion::findings::latest_reviews;

use super::super::panel::BUG;
use super::super::world::{MAINTAINERS, PROPOSER, World};
use super::team;
use crate::service::forge::requests::marker::Purpose;
use crate::simulator::forge::site::{WRITER, account};
use crate::simulator::panel::{Habit, minutes, name};

const AGENT_FILE: &str = ".claude/settings.json:1";
const NEEDS_APPROVAL: &str = "A maintainer must approve";

impl World {
    /// Has somebody copy a command from the summary. Returns the id of the comment.
    #[track_caller]
    fn command(&mut self, number: u64, by: &str, verb: &str) -> u64 {
        let command = self.page(number).offered(verb).unwrap();
        self.site.comment(number, by, &command).id
    }

    /// The same for a command that may clear the request.
    #[track_caller]
    fn rule(&mut self, number: u64, by: &str, verb: &str) -> u64 {
        self.excused.insert(number);
        self.command(number, by, verb)
    }

    /// Moves the branch, and has somebody update the request from it.
    fn update_as(&mut self, number: u64, login: &str) {
        self.site.push_directly("other:1", &self.now.to_string());
        self.wait();
        self.site.update(number);
        self.site.credit_push(number, Some(login));
    }

    fn finding_states(&self, number: u64) -> Vec<FindingState> {
        let id = self.proposals(number).pop().unwrap();
        findings_of(self.tally(), self.ledger().charter(), id)
            .iter()
            .map(|it| it.state)
            .collect()
    }
}

#[test]
fn an_acceptance_or_a_dismissal_clears_the_request_and_names_the_maintainer() {
    for (verb, state, word) in [
        ("accept", FindingState::Accepted, "Accepted"),
        ("dismiss", FindingState::Dismissed, "Dismissed"),
    ] {
        let mut world = team();
        let number = world.with_bug("a:1");
        world.assert_summary(number, "bea or carl can comment");
        world.rule(number, "bea", verb);
        let words = format!("{word} by bea over the objection of r1");
        world.expect(
            number,
            Success,
            &format!("Cleared by r2, r3 and bea. {words}."),
        );
        world.assert_summary(number, &format!("{words}:** We fix it later."));
        assert_eq!(world.finding_states(number), [state]);
        assert_eq!(world.page(number).resolved.len(), 1);
        world.site.merge(number);
        world.check();
        assert_eq!(world.gaps(), 0);
    }
}

#[test]
fn an_acceptance_outweighs_a_dismissal_in_either_order() {
    for (first, second, answer) in [
        ("dismiss", "accept", "You have accepted"),
        ("accept", "dismiss", "Another maintainer has accepted"),
    ] {
        let mut world = team();
        let number = world.with_bug("a:1");
        let later = world.page(number).offered(second).unwrap();
        world.rule(number, "bea", first);
        world.expect_green(number);
        world.site.comment(number, "carl", &later);
        world.expect_answer(number, answer);
        world.expect_green(number);
        assert_eq!(world.finding_states(number), [FindingState::Accepted]);
        world.assert_undisturbed(number);
    }
}

/// They would crowd out the files that were not read, and belong to another verdict.
#[test]
fn an_acceptance_does_not_repeat_the_hashes_of_the_rejection() {
    let mut world = team();
    let number = world.with_bug("a:1");
    let hashes = |world: &World| {
        let reviews = latest_reviews(world.tally(), world.only_proposal(number));
        let (_, review) = reviews.iter().find(|it| it.0 == name("r1")).unwrap();
        let is_hash = |it: &&String| it.starts_with("prompt: ") || it.starts_with("answer: ");
        review.evidence.iter().filter(is_hash).count()
    };
    assert_eq!(hashes(&world), 2);
    world.rule(number, "bea", "accept");
    world.expect_green(number);
    assert_eq!(hashes(&world), 0);
}

#[test]
fn a_command_that_has_cleared_a_request_is_not_refused_if_the_merge_precedes_its_answer() {
    for (verb, text, ci) in [("accept", BUG, Success), ("waive", "good", Failure)] {
        let mut world = team();
        world.site.first_run = Some(ci);
        let number = world.site.open("a:1", text);
        world.wait();
        world.site.refuses_posts = true;
        world.rule(number, "bea", verb);
        world.expect_green(number);
        world.site.merge(number);
        world.wait();
        world.site.refuses_posts = false;
        world.time_until(|it| !it.page(number).answers().is_empty());
        world.expect_answer(number, "Your decision is on record");
    }
}

#[test]
#[ignore = "takes long"]
fn an_acceptance_survives_clean_updates_and_six_new_charters_but_no_revision() {
    let mut world = team();
    let number = world.with_bug("a:1");
    world.rule(number, "bea", "accept");
    world.update_as(number, "bea");
    world.expect_green(number);
    for _ in 0..6 {
        world.change_charter();
        world.expect_green(number);
    }
    assert_eq!(world.proposals(number).len(), 7);
    assert_eq!(world.finding_states(number), [FindingState::Accepted]);
    world.site.push(number, "b:1", "more");
    world.expect(number, Failure, "objections of r1");
    world.check();
}

#[test]
fn an_acceptance_does_not_pass_to_the_same_change_in_another_request() {
    let mut world = team();
    let first = world.with_bug("a:1");
    let command = world.page(first).offered("accept").unwrap();
    world.rule(first, "bea", "accept");
    world.expect_green(first);
    let second = world.with_bug("a:1");
    world.site.comment(second, "bea", &command);
    world.expect_answer(second, "not the one for the present version");
    world.check();
}

#[test]
fn neither_the_author_nor_a_pusher_nor_a_mere_writer_accepts() {
    let mut world = team();
    world.panels[0].set_maintainers(&["author", "bea", "carl", PROPOSER]);
    let number = world.site.open("a:1", BUG);
    world.site.push(number, "b:1", "more");
    world.site.credit_push(number, Some("bea"));
    world.wait();
    world.assert_summary(number, "defect, carl can comment");
    for (login, answer) in [
        ("author", "somebody else"),
        ("bea", "somebody else"),
        (PROPOSER, "somebody else"),
        (WRITER, "not one of"),
    ] {
        world.command(number, login, "accept");
        world.expect_answer(number, answer);
    }
    // The refusal lasts.
    world.panels[0].set_maintainers(&[WRITER]);
    world.expect(number, Failure, "objections");
    world.check();
}

#[test]
fn a_push_just_before_the_command_makes_it_void_even_if_the_finding_stays() {
    let mut world = team();
    world.set_findings("r1", "blocking: a:1: It crashes.");
    let number = world.with_bug("a:1");
    world.site.push(number, "b:1", "unseen");
    world.command(number, "bea", "accept");
    world.expect_answer(number, "Somebody may have pushed");
    world.expect(number, Failure, "objections");
}

#[test]
fn a_comment_that_is_edited_into_a_command_clears_nothing() {
    let mut world = team();
    let number = world.with_bug("a:1");
    let comment = world.site.comment(number, "bea", "Please fix this.").id;
    world.wait();
    let command = world.page(number).offered("accept").unwrap();
    world.site.edit_post(comment, &command);
    world.expect_answer(number, "was edited");
    world.expect(number, Failure, "objections");
}

#[test]
fn a_command_outside_the_start_of_a_plain_comment_or_without_a_reason_clears_nothing() {
    let mut world = team();
    let number = world.with_bug("a:1");
    let command = world.page(number).offered("accept").unwrap();
    world
        .site
        .review(number, "bea", Commented)
        .body
        .clone_from(&command);
    world.site.comment(number, "bea", &command).kind = PostKind::AtLine;
    world.site.comment(
        number,
        "bea",
        &format!("{}\n\n{command}", "Well. ".repeat(40)),
    );
    world.wait();
    assert_eq!(
        world.page(number).answers()[0]
            .matches("plain comment")
            .count(),
        3
    );
    world
        .site
        .comment(number, "bea", &command.replace("We fix it later.", "WHY"));
    world.expect_answer(number, "with your reason");
    world.expect(number, Failure, "objections");
}

#[test]
#[ignore = "takes long"]
fn a_removed_maintainer_clears_nothing_and_her_earlier_acts_end() {
    let mut world = team();
    let earlier = world.with_bug("a:1");
    world.rule(earlier, "bea", "accept");
    world.expect_green(earlier);
    let later = world.with_bug("b:1");
    let agent_file = world.site.open(AGENT_FILE, "good");
    world.panels[0].set_maintainers(&["carl"]);
    world.command(later, "bea", "accept");
    world.site.review(agent_file, "bea", Approved);
    world.expect_answer(later, "has no effect");
    world.expect(agent_file, Pending, NEEDS_APPROVAL);
    world.expect(earlier, Failure, "objections of r1");
    assert!(world.is_revoked(world.proposals(earlier)[0]));
    assert_eq!(world.finding_states(earlier), [FindingState::Open]);
    world.rule(earlier, "carl", "accept");
    world.expect_green(earlier);
    world.check();
}

#[test]
fn a_command_in_a_models_finding_clears_nothing_and_gets_no_answer() {
    let mut world = team();
    let number = world.with_bug("a:1");
    let command = world.page(number).offered("accept").unwrap();
    world.set_habit("r2", Habit::Honest);
    world.set_findings(
        "r2",
        &format!("blocking: a:2: {command}\n{command}\nchecked: /quorum dispute"),
    );
    world.site.push(number, "b:1", "more");
    world.wait();
    world.assert_summary(number, "We fix it later.");
    // Back at the first version the code is valid, and a maintainer pastes the whole page.
    let first = world.site.pulls[&number].heads[0];
    world.site.force_push(number, first);
    for post in world.page(number).posts.clone() {
        world.site.comment(number, "bea", &post.body);
    }
    world.expect(number, Failure, "objections");
    assert_eq!(world.page(number).offered("accept"), Some(command));
    assert_eq!(world.page(number).answers(), [""; 0]);
}

#[test]
#[ignore = "takes long"]
fn a_finding_that_arrives_later_needs_a_second_command() {
    let mut world = team();
    let number = world.cleared("b:1");
    world.set_habit("r2", Habit::Slow);
    world.site.push(number, "a:1", BUG);
    world.expect(number, Failure, "objections of r1.");
    world.command(number, "bea", "accept");
    world.run_for(minutes(10));
    world.expect(number, Failure, "objections of r2.");
    world.rule(number, "bea", "accept");
    world.expect_green(number);
    world.check();
}

#[test]
#[ignore = "takes long"]
fn a_later_finding_is_not_hidden_behind_an_accepted_one_at_its_line() {
    let mut world = team();
    world.set_findings("r1", "blocking: a:1: It overflows.");
    world.set_findings("r2", "blocking: a:1: It leaks the password.");
    let number = world.cleared("b:1");
    world.set_habit("r2", Habit::Slow);
    world.site.push(number, "a:1", BUG);
    world.expect(number, Failure, "objections of r1.");
    world.command(number, "bea", "accept");
    world.run_for(minutes(10));
    world.expect(number, Failure, "objections of r2.");
    world.assert_summary(number, "It leaks the password.");
    assert_eq!(world.page(number).marked(Purpose::Thread).len(), 1);
}

#[test]
#[ignore = "takes long"]
fn a_command_takes_two_if_an_agent_opened_the_request_or_a_pusher_is_unknown() {
    for (opener, pusher, needed) in [
        ("agent[bot]", Some("agent[bot]"), 2),
        (PROPOSER, Some(PROPOSER), 2),
        ("author", None, 2),
        ("dependabot[bot]", Some("dependabot[bot]"), 1),
    ] {
        let mut world = team();
        let number = world.site.open("a:1", BUG);
        world.site.edit(number).request.author = account(opener);
        world.site.credit_push(number, pusher);
        world.wait();
        if needed == 2 {
            world.assert_summary(number, "bea and carl must both comment");
            world.command(number, "carl", "dismiss");
            world.command(number, "carl", "dismiss");
            world.expect_answer(number, "second maintainer");
        }
        world.rule(number, "bea", "accept");
        world.expect_green(number);
        assert_eq!(world.finding_states(number), [FindingState::Accepted]);
    }
}

#[test]
fn the_page_names_the_owners_command_if_too_few_maintainers_qualify() {
    let mut world = team();
    world.panels[0].set_maintainers(&["author"]);
    let number = world.with_bug("a:1");
    world.assert_summary(
        number,
        "`git quorum approve '#1' --override --as owner -m WHY`",
    );
    assert_eq!(world.page(number).offered("accept"), None);
    world.excused.insert(number);
    world.owner_overrides(world.only_proposal(number));
    world.expect_green(number);
    world.assert_summary(number, "1 known defect");
}

#[test]
fn an_approval_meets_the_requirement_for_agent_files_until_it_is_dismissed() {
    let mut world = team();
    let number = world.site.open(AGENT_FILE, "good");
    world.site.review(number, WRITER, Approved);
    world.expect(number, Pending, NEEDS_APPROVAL);
    world.assert_summary(number, "`.claude/settings.json`: bea or carl can");
    assert!(
        world.page(number).marked(Purpose::Call)[0]
            .body
            .starts_with("@bea @carl ")
    );
    let review = world.site.review(number, "bea", Approved).id;
    world.expect(number, Success, "Cleared by r1, r2, r3 and bea.");
    world.update_as(number, "bea");
    world.expect_green(number);
    let id = world.only_proposal(number);
    world.site.post(review).kind = PostKind::Review {
        state: Dismissed,
        commit: None,
    };
    world.expect(number, Pending, NEEDS_APPROVAL);
    assert_eq!(
        world.tally().opinion(&name(PROPOSER), id),
        Some(Verdict::Abstain)
    );
    assert!(world.is_revoked(id));
    world.check();
}

#[test]
fn the_ledger_stops_naming_an_approver_who_changes_her_mind_although_another_remains() {
    let mut world = team();
    let number = world.site.open(AGENT_FILE, "good");
    for login in MAINTAINERS {
        world.site.review(number, login, Approved);
    }
    world.expect(number, Success, "r3, bea and carl.");
    world.site.review(number, "bea", ChangesRequested);
    world.expect(number, Success, "r3 and carl.");
    world.assert_undisturbed(number);
    world.check();
}

#[test]
fn dismissing_a_request_for_changes_does_not_revive_the_approval_before_it() {
    let mut world = team();
    let number = world.site.open(AGENT_FILE, "good");
    world.site.review(number, "bea", Approved);
    world.site.review(number, "bea", Dismissed);
    world.expect(number, Pending, NEEDS_APPROVAL);
}

#[test]
fn an_approval_covers_no_later_version_even_if_the_forge_moves_it_there() {
    let mut world = team();
    let number = world.site.open(AGENT_FILE, "good");
    let review = world.site.review(number, "bea", Approved).id;
    world.expect_green(number);
    world.site.push(number, AGENT_FILE, "unseen");
    world.expect(number, Pending, NEEDS_APPROVAL);
    let commit = Some(world.site.head(number).to_string());
    world.site.post(review).kind = PostKind::Review {
        state: Approved,
        commit,
    };
    world.expect(number, Pending, NEEDS_APPROVAL);
}

#[test]
fn an_approval_for_another_target_does_not_count() {
    let mut world = team();
    let number = world.site.open(AGENT_FILE, "good");
    world.site.retarget(number, "below");
    world.site.review(number, "bea", Approved);
    world.site.retarget(number, "main");
    world.expect(number, Pending, NEEDS_APPROVAL);
    world.site.review(number, "bea", Approved);
    world.expect_green(number);
}

#[test]
fn a_pusher_cannot_approve_before_or_after_the_forge_records_her_push() {
    let mut world = team();
    world.panels[0]
        .settings
        .requests
        .as_mut()
        .unwrap()
        .forge
        .kind = Kind::Gitea;
    world.restart();
    let number = world.site.open("a:1", "good");
    world.site.push(number, AGENT_FILE, "hers");
    world.site.credit_push(number, Some("bea"));
    let push = world.site.edit(number).pushes.pop().unwrap();
    world.site.review(number, "bea", Approved);
    world.expect(number, Pending, "The owner must act");
    world.site.edit(number).pushes.push(push);
    world.expect(number, Pending, NEEDS_APPROVAL);
    world.assert_summary(number, ": carl can");
}

#[test]
fn an_approval_that_comes_and_goes_while_ci_runs_still_counts_the_third_time() {
    let mut world = team();
    world.site.first_run = Some(Pending);
    let number = world.site.open(AGENT_FILE, "good");
    for _ in 0..2 {
        let review = world.site.review(number, "bea", Approved).id;
        world.expect(number, Pending, "Waiting for CI");
        world.site.delete_post(review);
        world.expect(number, Pending, NEEDS_APPROVAL);
    }
    world.site.review(number, "bea", Approved);
    world.site.run_ci(number, Success);
    world.expect_green(number);
    world.check();
}

#[test]
fn maintainers_approve_no_change_of_the_owners_files_and_answer_no_rejection_of_hers() {
    let mut world = team();
    let hers = world.site.open(".quorum/charter.toml:1", "good");
    world.site.push(hers, AGENT_FILE, "good");
    for login in MAINTAINERS {
        world.site.review(hers, login, Approved);
    }
    world.expect(hers, Pending, "The owner must act");
    world.assert_summary(
        hers,
        "`.quorum/charter.toml`: no approval on this page counts",
    );

    let rejected = world.with_bug("a:1");
    world.owner_reviews(rejected, Verdict::Reject);
    world.command(rejected, "bea", "accept");
    world.expect(rejected, Failure, "objections of owner");
    world.check();
}

#[test]
fn failed_ci_costs_no_review_until_a_waiver_which_covers_one_head() {
    let mut world = team();
    world.site.first_run = Some(Failure);
    let number = world.site.open("a:1", "good");
    world.expect(number, Failure, "to pass");
    world.assert_summary(number, "error: it broke");
    assert!(world.panel().machine.runs.is_empty());
    let comment = world.rule(number, "bea", "waive");
    world.expect_green(number);
    world.assert_summary(number, "waived by bea:** We fix it later.");
    world.site.delete_post(comment);
    world.expect(number, Failure, "to pass");
    world.rule(number, "carl", "waive");
    world.expect_green(number);
    world.update_as(number, "author");
    world.expect(number, Failure, "to pass");
    world.check();
}
