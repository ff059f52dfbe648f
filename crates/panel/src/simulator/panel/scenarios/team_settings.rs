//! Whose comment sets the team's settings.

use git_quorum_core::charter::Holders;
use git_quorum_team::changes::messages::notice_format::TeamSettings;

use super::*;

const HEIR: &str = "ann";

/// Signs a version, and returns the version that is in force afterwards.
fn sign(world: &mut World, member: &str, charter: EntryId, version: u32) -> Option<u32> {
    let text = "wait_for_reviewer = 5\n".to_owned();
    let notice = Notice::TeamSettings(TeamSettings { version, text });
    world.say(member, vec![notice.on(charter)]).unwrap();
    Some(TeamSettings::in_force(world.tally())?.version)
}

#[test]
fn settings_come_with_their_charter_and_outlast_their_owner() {
    let world = &mut panel_without_tests(1);
    let first = world.propose_charter(OWNER);
    assert_eq!(sign(world, OWNER, first, 2), None);
    world.approve_with_override(first);
    world.run_for(MOMENT);
    assert_eq!(sign(world, OWNER, first, 1), Some(2));
    assert_eq!(sign(world, HEIR, first, 8), Some(2));
    assert_eq!(sign(world, OWNER, first, 3), Some(3));

    world.edit_charter(CharterEdit::Several(vec![
        CharterEdit::Drop(name("charter")),
        CharterEdit::Override(Some(Holders::Member(name(HEIR)))),
    ]));
    let second = world.tally().charter_in_force();
    assert_eq!(sign(world, OWNER, first, 9), Some(3));
    assert_eq!(sign(world, OWNER, second, 9), Some(3));
    assert_eq!(sign(world, HEIR, second, 1), Some(1));
}
