//! Several protected branches, and requests on top of other requests.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Verdict;
use git_quorum_forge::{CheckState, RequestState};
use git_quorum_team::Code;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::forge::{ForgeEdit, with_forge_edits};

use super::super::panel::BUG;
use super::super::world::World;
use super::machines::four_machines;
use super::world;
use crate::simulator::forge::branch::Branch;
use crate::simulator::forge::site::BRANCH;

/// The reconciler takes one of them before `main`, and the other one after it.
const OTHERS: [&str; 2] = ["develop", "release"];

const STACKED: &str = "review begins when this request targets a protected branch";

fn full_name(branch: &str) -> RefName {
    format!("refs/heads/{branch}").parse().unwrap()
}

impl World {
    fn protecting(mut self, branch: &str) -> Self {
        let name = full_name(branch);
        let start = self.site.main;
        self.site.branches.insert(branch.to_owned(), start);
        let edit = CharterEdit::Protect(name.as_str().parse().unwrap());
        let charter = edit
            .apply(self.ledger().charter(), None, |_| Vec::new())
            .unwrap();
        self.adopt_charter(
            with_forge_edits(charter, &[ForgeEdit::ListBranch { name, start }]).unwrap(),
        );
        self.wait();
        self
    }

    fn open_for(&mut self, target: &str, head: Oid) -> u64 {
        let number = self.site.open_with(head);
        self.site.edit(number).request.target = target.to_owned();
        number
    }

    fn open_change_for(&mut self, target: &str, line: &str, text: &str) -> u64 {
        let head = self.site.git.edit(self.site.value_of(target), line, text);
        self.open_for(target, head)
    }

    fn open_on_top_of(&mut self, lower: u64, line: &str) -> u64 {
        let head = self.site.git.edit(self.site.head(lower), line, "good");
        let target = self.site.request(lower).branch.clone();
        self.open_for(&target, head)
    }

    fn gaps_of(&self, branch: &str) -> Vec<Oid> {
        let period = self.tally().period(&full_name(branch)).unwrap();
        let value = self.site.value_of(branch);
        Branch::walk(
            &self.site,
            self.ledger(),
            &self.panel().files.fetched,
            &period,
            value,
        )
        .open_gaps()
    }
}

#[test]
#[ignore = "takes long"]
fn each_branch_gets_its_own_reviews_and_gaps_on_one_machine_and_on_four() {
    for world in [world(), four_machines()] {
        let mut world = world.protecting("release");
        let feature = world.site.open("feature:1", "good");
        let fix = world.open_change_for("release", "fix:1", "good");
        let bad = world.open_change_for("release", "bad:1", BUG);
        world.site.automate(feature);
        world.site.automate(fix);
        world.time_until(|it| it.site.is_merged(feature) && it.site.is_merged(fix));
        world.expect(bad, CheckState::Failure, "objections");
        assert_eq!(world.gaps_of("release"), []);

        let forced = world.site.merge(bad).unwrap();
        world.wait();
        assert_eq!(world.gaps_of("release"), [forced]);
        assert_eq!(world.gaps(), 0);
    }
}

#[test]
fn a_head_with_requests_for_two_branches_is_green_only_if_both_are_cleared() {
    for branch in OTHERS {
        let mut world = world().protecting(branch);
        let for_main = world.cleared("fix:1");
        world.owner_reviews(for_main, Verdict::Reject);
        let other = world.open_for(branch, world.site.head(for_main));
        world.expect(other, CheckState::Failure, "objections of owner");
        world.assert_summary(other, &format!("#{for_main} has the same commit"));
        world.check();

        world.site.set_state(for_main, RequestState::Closed);
        world.expect_green(other);
    }
}

#[test]
fn a_hotfix_stays_green_for_the_second_branch_after_its_first_merge() {
    for branch in OTHERS {
        let mut world = world().protecting(branch);
        let for_main = world.site.open("fix:1", "good");
        let head = world.site.head(for_main);
        let other = world.open_for(branch, head);
        world.expect_green(for_main);
        let posted = world.site.statuses[&head].len();
        world.site.merge(for_main);
        world.wait();
        assert!(
            world.site.statuses[&head][posted..]
                .iter()
                .all(|it| it.state == CheckState::Success)
        );
        world.site.merge(other);
        world.check();
        assert_eq!(world.gaps() + world.gaps_of(branch).len(), 0);
    }
}

#[test]
fn a_request_that_moves_to_another_protected_branch_is_reviewed_again_in_one_summary() {
    for branch in OTHERS {
        let mut world = world().protecting(branch);
        let number = world.cleared("fix:1");
        let head = world.site.head(number);
        world.site.retarget(number, branch);
        world.time_until(|it| !it.site.is_green(head));
        world.expect_green(number);
        assert!(world.is_revoked(world.only_proposal(number)));
        world.assert_summary(number, "This request is cleared.");
        world.site.merge(number);
        world.check();
        assert_eq!(world.gaps_of(branch), []);
    }
}

#[test]
fn a_deleted_branch_is_reported_and_stops_no_other() {
    let mut world = world().protecting("develop");
    world.site.branches.remove("develop");
    world.cleared("feature:1");
    assert_eq!(world.error_codes(), [Code::RemoteLacks]);
}

#[test]
fn the_panel_never_updates_a_protected_branch_from_another_one() {
    let mut world = world().protecting("bot/next");
    let unseen = world.site.push_directly("one:1", "good");
    world.site.push_directly("two:1", "good");
    let head = world.site.git.edit(unseen, "three:1", "good");
    let number = world.site.open_with(head);
    world.site.edit(number).request.branch = "bot/next".to_owned();
    world.expect(number, CheckState::Pending, "copy this protected branch");
    assert_eq!(world.site.head(number), head);
}

#[test]
fn each_layer_of_a_stack_is_told_when_its_review_begins() {
    let mut world = world();
    let bottom = world.cleared("one:1");
    let middle = world.open_on_top_of(bottom, "two:1");
    let top = world.open_on_top_of(middle, "three:1");
    let unrelated = world.open_change_for("experiment", "four:1", "good");
    for number in [middle, top] {
        world.expect(number, CheckState::Pending, STACKED);
        assert_eq!(world.proposals(number), []);
    }
    assert_eq!(world.site.status(world.site.head(unrelated)), None);
    world.check();

    world.site.merge(bottom);
    world.site.retarget(middle, BRANCH);
    world.expect_green(middle);
    world.expect(top, CheckState::Pending, STACKED);
}
