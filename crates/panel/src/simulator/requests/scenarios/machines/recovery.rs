//! Two owners at once, and a new ledger after the loss of machines.

use git_quorum_core::charter::{Holders, MemberKind};
use git_quorum_forge::CheckState::Failure;
use git_quorum_team::changes::attention::lost_settings;
use git_quorum_team::changes::messages::notice_format::{Notice, TeamSettings};
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::evidence::consent::Consent;

use super::super::super::panel::BUG;
use super::super::super::world::{AUTHOR, World};
use super::{one_machine, with_one_critic};
use crate::simulator::panel::{OWNER, member, name};

#[test]
fn a_finding_outlasts_the_machine_that_made_it() {
    let mut world = with_one_critic(3);
    let number = world.site.open("a:1", BUG);
    world.site.automate(number);
    world.expect(number, Failure, "objections of m4");
    world.start_again();
    world.expect(number, Failure, "objections of r1, r2 and r3");
}

#[test]
fn a_handover_is_judged_by_keys_and_not_by_names() {
    let world = one_machine();
    let old = world.charter_of_machines();
    let by_owner = Consent::of(&old, world.ledger().charter(), &name(OWNER));
    assert_eq!(
        by_owner.to_string(),
        "An owner (owner) signed the handover. It drops the keys of m2, m3 and m4 without their consent."
    );
    assert!(!Consent::of(&old, world.ledger().charter(), &name(AUTHOR)).by_owner);

    let mut members = world.setup.members();
    members[0].key = member("stranger", MemberKind::Human, false, false).key;
    let by_stranger = Consent::of(
        &old,
        &world.setup.charter(members, world.period.start),
        &name(OWNER),
    );
    assert_eq!(by_stranger.signer, None);
    assert!(by_stranger.dropped.contains(&name(OWNER)));
}

fn sign_settings(world: &mut World, owner: &str, version: u32, text: &str) {
    let text = text.to_owned();
    let notice = Notice::TeamSettings(TeamSettings { version, text });
    world
        .say(owner, vec![notice.on(world.tally().charter_in_force())])
        .unwrap();
}

#[test]
fn an_owner_is_told_of_lost_settings_until_she_signs_again_or_a_week_has_passed() {
    let mut world = one_machine();
    let second = member("bea", MemberKind::Human, false, false);
    let edit = CharterEdit::Several(vec![
        CharterEdit::AddMember(second),
        CharterEdit::Override(Some(Holders::Kind(MemberKind::Human))),
    ]);
    world.adopt_charter(
        edit.apply(world.ledger().charter(), None, |_| Vec::new())
            .unwrap(),
    );
    world.wait();
    sign_settings(&mut world, "bea", 1, "a = 1\n");
    sign_settings(&mut world, OWNER, 2, "a = 2\n");
    assert!(lost_settings(world.tally(), 0).is_empty());

    let before = world.ledger().clone();
    sign_settings(&mut world, "bea", 3, "a = 2\nb = 1\n");
    let hers = std::mem::replace(&mut world.panels[0].machine.disk.ledger, before);
    sign_settings(&mut world, OWNER, 4, "a = 2\nc = 1\n");
    world.panels[0].machine.disk.ledger.take_in(&hers);
    sign_settings(&mut world, OWNER, 5, "a = 2\nc = 2\n");
    let needs = lost_settings(world.tally(), 0);
    assert_eq!(needs.len(), 1);
    assert_eq!(needs[0].title, "The last settings of bea were lost");
    assert_eq!(needs[0].details, ["not in force: b = 1"]);
    assert!(lost_settings(world.tally(), u64::MAX).is_empty());
    sign_settings(&mut world, "bea", 6, "a = 2\nb = 1\nc = 2\n");
    assert!(lost_settings(world.tally(), 0).is_empty());
}
