//! What a new ledger inherits. Its reviewers approve everything, so only that holds a request.

use std::collections::BTreeSet;

use git_quorum_core::ledger::{PullRequest, Verdict};
use git_quorum_forge::CheckState::{Failure, Pending};
use git_quorum_forge::RequestState;
use git_quorum_team::changes::discussion::finding_state::Mark;
use git_quorum_team::changes::messages::notice_format::{InheritedRejection, Notice};
use git_quorum_team::changes::versions::inherited::last_without_history;

use super::super::world::{AUTHOR, VOTERS, World};
use super::team;
use crate::reviewer::inherited_findings::open_findings;
use crate::simulator::panel::{Habit, OWNER, Power, name, review};
use crate::start::standing_rejections::standing_rejections;

impl World {
    fn standing_rejections(&self) -> BTreeSet<InheritedRejection> {
        let numbers = self.site.pulls.keys().copied();
        let open = numbers.filter(|it| self.site.is_open(*it)).collect();
        standing_rejections(self.tally(), self.ledger().charter(), &open)
    }

    /// Replaces all panels by one with a new ledger, as `start --again` does.
    pub(super) fn start_again(&mut self) {
        let rejections = self.standing_rejections();
        let new = World::new(self.setup);
        self.panels = new.panels;
        self.period = new.period;
        self.panels[0].machine.now = self.now;
        self.site.entries.clear();
        self.site.ledger_refs.clear();
        for rejection in rejections {
            self.sign_on_genesis(OWNER, &Notice::Inherits(rejection));
        }
        for voter in VOTERS {
            self.set_habit(voter, Habit::ApprovesAll);
        }
        self.restart();
    }

    fn sign_on_genesis(&mut self, member: &str, notice: &Notice<'_>) {
        let genesis = self.tally().dag().ledger();
        let machine = &mut self.panels[0].machine;
        let mut writer = machine.writer(&name(member), Power::default());
        writer.append_uncounted(notice.on(genesis)).unwrap();
        machine.disk.ledger = writer.into_parts().0.ledger;
    }

    /// Returns how many findings stay on a request's last version if r1 calls all of them fixed.
    fn findings_despite_judgement(&self, number: u64) -> usize {
        let id = self.proposals(number).pop().unwrap();
        let after = |text: &str| {
            open_findings(self.tally(), self.ledger().charter(), id, &name("r1"), text)
        };
        let asked = after("");
        assert_eq!(asked.len(), 1);
        after(&Mark::Fixed.line(&asked[0].id, "It is gone.")).len()
    }
}

#[test]
fn only_an_owner_ends_an_owners_rejection_whatever_is_pushed() {
    let mut world = team();
    let number = world.cleared("a:1");
    world.owner_reviews(number, Verdict::Reject);
    world.wait();
    world.site.automate(number);
    for text in ["second", "third"] {
        world.start_again();
        world.expect(number, Pending, "rejected it in the earlier ledger");
        world.assert_summary(number, "**Rejected by owner in the earlier ledger");
        world.site.push(number, "a:1", text);
        world.expect(number, Pending, "rejected it in the earlier ledger");
    }
    world.owner_reviews(number, Verdict::Approve);
    world.wait();
    assert!(world.site.is_merged(number));
    assert_eq!(world.standing_rejections(), BTreeSet::new());
}

#[test]
fn closing_a_request_or_opening_another_escapes_no_owners_rejection() {
    let mut world = team();
    let number = world.cleared("a:1");
    world.owner_reviews(number, Verdict::Reject);
    world.wait();
    world.site.set_state(number, RequestState::Closed);
    world.wait();
    world.start_again();
    let twin = world.site.open_with(world.site.head(number));
    world.expect(twin, Pending, "rejected it in the earlier ledger");
    world.cleared("b:1");
}

#[test]
fn a_finding_stays_until_it_is_judged_fixed_in_a_changed_version() {
    let mut world = team();
    let number = world.with_bug("a:1");
    for _ in 0..2 {
        world.start_again();
        world.expect(number, Failure, "objections of r1, r2 and r3");
        assert_eq!(world.findings_despite_judgement(number), 1);
    }
    world.site.push(number, "a:1", "good");
    world.expect(number, Failure, "objections of r1, r2 and r3");
    assert_eq!(world.findings_despite_judgement(number), 0);
}

#[test]
fn a_local_change_that_somebody_binds_to_a_request_ends_none_of_its_rejections() {
    for is_inherited in [false, true] {
        let mut world = team();
        let number = world.with_bug("a:1");
        world.owner_reviews(number, Verdict::Reject);
        world.wait();
        let before = world.standing_rejections();
        assert!(before.iter().any(|it| it.by_owner) && before.iter().any(|it| !it.by_owner));
        if is_inherited {
            // The second ledger never proposes a draft.
            world.site.edit(number).request.is_draft = true;
            world.start_again();
        }
        let local = world.propose_locally("b:1", "good");
        world.time_until(|it| it.tally().is_decided(local));
        let binding = PullRequest {
            number,
            ..world.tally().request_of(local).unwrap().clone()
        };
        world.say(AUTHOR, vec![binding.into()]).unwrap();
        world
            .say(OWNER, vec![review(local, Verdict::Approve)])
            .unwrap();
        assert_eq!(world.tally().request_of(local).unwrap().number, number);
        assert_eq!(world.standing_rejections(), before);
    }
}

#[test]
fn a_maintainer_can_dismiss_an_inherited_finding_for_good() {
    let mut world = team();
    let number = world.with_bug("a:1");
    world.start_again();
    world.wait();
    let command = world.page(number).offered("dismiss").unwrap();
    world.excused.insert(number);
    world.site.comment(number, "bea", &command);
    world.expect_green(number);
    assert_eq!(world.standing_rejections(), BTreeSet::new());
    world.site.push(number, "b:1", "more");
    world.expect_green(number);
}

#[test]
fn a_rejection_that_has_ended_is_not_inherited() {
    let mut world = team();
    let fixed = world.with_bug("a:1");
    let overridden = world.with_bug("b:1");
    assert_eq!(world.standing_rejections().len(), 2);
    // Neither gets cleared.
    world.site.first_run = Some(Pending);
    world.site.run_ci(overridden, Pending);
    world.site.push(fixed, "a:1", "good");
    world.wait();
    world.excused.insert(overridden);
    world.owner_overrides(world.proposals(overridden).pop().unwrap());
    world.wait();
    assert_eq!(world.standing_rejections(), BTreeSet::new());
}

#[test]
fn a_request_without_its_history_is_merged_only_after_an_owners_approval() {
    let mut world = team();
    world.sign_on_genesis(AUTHOR, &Notice::LacksHistory(9));
    assert_eq!(last_without_history(world.tally()), None);
    world.sign_on_genesis(OWNER, &Notice::LacksHistory(1));
    let [old, new] = ["a:1", "b:1"].map(|line| world.site.open(line, "good"));
    world.site.automate(old);
    world.site.automate(new);
    world.expect_green(old);
    world.wait();
    assert!(world.site.is_merged(new) && !world.site.is_merged(old));
    world.assert_needs_owner(old, "are lost");
    world.owner_reviews(old, Verdict::Approve);
    world.wait();
    assert!(world.site.is_merged(old));
}
