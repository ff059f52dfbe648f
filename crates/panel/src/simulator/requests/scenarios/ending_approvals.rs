//! The warnings before a change of members or settings name the approvals that really end.

use git_quorum_core::ledger::Verdict;
use git_quorum_forge::CheckState::Pending;
use git_quorum_team::changes::forge::ending_approvals::{ended_by_charter, ended_by_settings};

use super::team;
use crate::simulator::forge::site::account;

#[test]
#[ignore = "takes long"]
fn a_new_charter_ends_what_an_owner_has_signed_and_nothing_else() {
    let mut world = team();
    let ordinary = world.site.open("a:1", "good");
    let approved = world.site.open(".quorum/rules:1", "good");
    world.site.first_run = Some(Pending);
    let waived = world.site.open("b:1", "good");
    world.wait();
    world.owner_reviews(approved, Verdict::Approve);
    world.waive(world.only_proposal(waived));
    world.expect_green(approved);
    world.expect_green(waived);

    let lines = ended_by_charter(world.tally(), world.ledger().charter());
    assert_eq!(lines.len(), 2, "{lines:?}");
    world.change_charter();
    world.wait();
    for number in [ordinary, approved, waived] {
        let was_named = lines.iter().any(|it| it.contains(&format!("#{number} ")));
        assert_eq!(
            world.site.is_green(world.site.head(number)),
            !was_named,
            "#{number}"
        );
    }
}

#[test]
fn a_command_ends_with_its_maintainer_or_its_code() {
    let mut world = team();
    let number = world.with_bug("a:1");
    let command = world.page(number).offered("accept").unwrap();
    world.excused.insert(number);
    world.site.comment(number, "bea", &command);
    world.expect_green(number);
    for (stays, changes_codes, count) in [("bea", false, 0), ("bea", true, 1), ("carl", false, 1)] {
        let lines = ended_by_settings(world.tally(), &[account(stays)], changes_codes);
        assert_eq!(lines.len(), count, "{lines:?}");
    }
    world.panels[0].set_maintainers(&["carl"]);
    world.wait();
    assert!(!world.site.is_green(world.site.head(number)));
}
