//! Teams whose charter says who must approve.

use git_quorum_core::charter::{Approval, ApprovalRule, Holders, MemberKind, Policy, Version};
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::{Statement, Verdict};

use super::faulty::Misbehaviour;
use super::work::{TIME_LIMIT, Work, is_decided};
use super::world::World;
use crate::simulator::panel::{member, name, schedule_count};

/// Returns a policy under which one holder other than the author must approve a change.
fn one_approval(by: Option<Holders>) -> Policy {
    let mut policy = Policy::default();
    policy.objections = true;
    policy.approval = Approval::new(Some(ApprovalRule::new(by, 1, true)), None);
    policy
}

/// Returns the member of each approval.
fn approvals(tally: &Tally) -> Vec<&str> {
    let mut members = Vec::new();
    for (_, entry) in tally.dag().entries() {
        for statement in &entry.statements {
            if matches!(statement, Statement::Review(it) if it.verdict == Verdict::Approve) {
                members.push(entry.member.as_str());
            }
        }
    }
    members
}

/// Lands ten good changes by these authors, beside one whose tests fail.
fn land_ten_changes(world: &mut World, authors: &[usize]) {
    let start = world.now;
    let mut good = Vec::new();
    let mut failing = None;
    for number in 0..10 {
        let author = authors[world.dice.below(authors.len() as u64) as usize];
        good.push(world.propose(author, Work::Good));
        if number == 3 {
            failing = Some(world.propose(author, Work::Failing));
        }
        for _ in 0..world.dice.below(6) {
            world.step();
        }
    }
    world.decide(&good);
    assert!(!is_decided(world.tally(), failing.unwrap()));
    assert!(world.now - start < TIME_LIMIT);
}

#[test]
fn one_box_lands_what_one_of_two_people_approves_and_reviews_nothing() {
    for seed in 0..schedule_count(4, 4) {
        let mut members = vec![
            member("ann", MemberKind::Human, false, false),
            member("ben", MemberKind::Human, false, false),
            member("box", MemberKind::Agent, true, false),
            member("coder", MemberKind::Agent, false, false),
        ];
        for person in &mut members[..2] {
            person.roles = vec![name("approver")];
        }
        let policy = one_approval(Some(Holders::Role(name("approver"))));
        let mut world = World::of(members, Version::FIVE, policy, seed);
        land_ten_changes(&mut world, &[0, 1, 3]);
        let approvals = approvals(world.tally());
        assert_eq!(approvals.len(), 11, "seed {seed}: {approvals:?}");
        assert!(approvals.iter().all(|it| ["ann", "ben"].contains(it)));
    }
}

#[test]
fn ten_voters_read_each_change_once_if_one_approval_is_enough() {
    for seed in 0..schedule_count(1, 1) {
        for misbehaviour in [Misbehaviour::None, Misbehaviour::Silent] {
            let names = (0..10).map(|number| format!("agent{number}"));
            let members = names.map(|it| member(&it, MemberKind::Agent, true, false));
            let mut world = World::of(members.collect(), Version::FIVE, one_approval(None), seed);
            world.misbehaviour = misbehaviour;
            land_ten_changes(&mut world, &[0, 1, 2]);
            let approvals = approvals(world.tally());
            assert_eq!(approvals.len(), 11, "seed {seed}: {approvals:?}");
        }
    }
}
