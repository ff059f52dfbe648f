//! Tests how the ledger travels between machines through one forge, with real repositories.
//!
//! A hook stands in for a gate that refuses. `tests/long/requests/machines.rs` has real gates.

mod fixture;

use git_quorum_core::ledger::{Statement, Tip, Withdraw};

use self::fixture::{Machines, set};
use super::condition::MirrorCondition;
use super::testing::MAIN;

#[test]
#[ignore = "takes long"]
fn another_machine_gets_an_unreviewed_commit_and_restores_it_after_a_deletion() {
    let mut team = Machines::new();
    let (id, commit) = team.propose("w1", "one");
    team.first.publish();
    let whole = team.on_forge();
    assert_eq!(whole[&team.refs.proposal(id)], commit);

    assert!(team.second.take().has_relayed);
    let rubbish = team.sandbox.commit_text(&team.forge, &[], &[("a", "a")]);
    for value in [None, Some(rubbish)] {
        for name in whole.keys() {
            set(&team.forge, name, value);
        }
        assert!(!team.second.take().has_relayed);
        team.second.publish();
        assert_eq!(team.on_forge(), whole);
    }
}

#[test]
fn a_value_that_other_machines_have_signed_first_is_no_rewrite_until_the_forge_loses_it() {
    let mut team = Machines::new();
    let start = team.start;
    let gate = &team.first.gate;
    gate.copy_into(&team.second.gate, &[format!("{start}:{MAIN}")])
        .unwrap();
    let merge = team.sandbox.commit_text(gate, &[start], &[("a", "a")]);
    team.move_branch(merge);
    for voter in ["v1", "v3", "v4"] {
        let tip = Tip {
            commit: merge,
            head: None,
            proposal: None,
            name: MAIN.parse().unwrap(),
        };
        team.say(voter, vec![tip.into()]);
    }
    team.first.publish();
    assert!(!team.poll_relay());

    team.move_branch(start);
    assert!(team.poll_relay());
}

#[test]
fn a_local_change_from_the_time_of_a_single_panel_is_not_published() {
    let mut team = Machines::with_witnesses(1);
    let (_, secret) = team.propose("w1", "secret");
    team.first.publish();
    let charter = team.propose_charter(team.charter(4));
    team.decide(charter);
    let (_, public) = team.propose("w1", "public");
    team.first.publish();
    let objects = team.forge.objects().unwrap();
    assert!(objects.contains(public).unwrap() && !objects.contains(secret).unwrap());
}

#[test]
#[ignore = "takes long"]
fn a_machine_that_was_down_gets_cleared_commits_and_the_last_vote_of_a_removed_member() {
    let mut team = Machines::new();
    let (id, commit) = team.propose("w1", "one");
    team.decide(id);
    let charter = team.propose_charter(team.charter_without("v4"));
    team.decide(charter);
    team.first.publish();
    assert!(!team.on_forge().contains_key(&team.refs.proposal(id)));

    team.second.take();
    assert_eq!(team.second.sync().loaded.tally.charter_in_force(), charter);
    assert!(
        team.second
            .gate
            .objects()
            .unwrap()
            .contains(commit)
            .unwrap()
    );
    let kept = team.name("kept/w1");
    assert_eq!(team.second.value(&kept), team.first.value(&kept));
    assert!(!team.second.take().must_repeat);
}

#[test]
#[ignore = "takes long"]
fn a_refused_lane_holds_up_neither_other_lanes_nor_the_commits_that_they_need() {
    let mut team = Machines::new();
    let (id, commit) = team.propose("w1", "one");
    team.say("v1", vec![]);
    team.first.publish();
    let refusal = "#!/bin/sh\n! grep -q lane/w1\n";
    team.sandbox.hook(&team.second.gate, "pre-receive", refusal);
    for _ in 0..2 {
        let refusals = team.second.take().refusals;
        assert!(matches!(&refusals[..], [only] if only.contains("what w1 has")));
    }
    assert_eq!(team.second.value(&team.name("lane/w1")), None);
    assert_eq!(team.second.value(&team.refs.proposal(id)), Some(commit));
}

#[test]
#[ignore = "takes long"]
fn a_forked_lane_stays_on_the_forge_and_its_commits_still_arrive() {
    let mut team = Machines::new();
    let before = team.tally.clone();
    team.say("w1", vec![]);
    team.first.publish();
    team.second.take();

    team.tally = before;
    let (id, commit) = team.propose("w1", "other branch");
    team.say("v1", vec![]);
    set(&team.forge, &team.name("lane/w1"), None);
    team.first.publish();
    let forked = team.on_forge();
    for _ in 0..2 {
        assert_eq!(team.second.take().refusals.len(), 1);
    }
    assert_eq!(team.second.value(&team.refs.proposal(id)), Some(commit));
    team.second.publish();
    assert_eq!(team.on_forge(), forked);
}

#[test]
#[ignore = "takes long"]
fn a_commit_is_kept_although_its_votes_have_crossed_its_withdrawal() {
    let mut team = Machines::new();
    let (proposal, _) = team.propose("w1", "one");
    team.first.publish();
    team.second.take();
    let before = team.tally.clone();
    team.say("w1", vec![Statement::Withdraw(Withdraw { proposal })]);
    for repo in [&team.first.gate, &team.forge] {
        set(repo, &team.refs.proposal(proposal), None);
    }
    team.first.publish();
    assert_eq!(team.second.updates(), [], "a withdrawn commit stays away");
    set(&team.second.gate, &team.refs.proposal(proposal), None);

    team.tally = before;
    team.decide(proposal);
    team.first.publish();
    assert!(!team.on_forge().contains_key(&team.name("kept/w1")));
    team.second.take();
    team.second.publish();
    assert!(team.on_forge().contains_key(&team.name("kept/w1")));
}

#[test]
#[ignore = "takes long"]
fn the_ref_of_a_clearance_stays_on_the_forge_until_its_link_is_there() {
    let mut team = Machines::new();
    let (id, commit) = team.propose("w1", "one");
    team.first.publish();
    team.decide(id);
    team.first.publish();
    set(&team.forge, &team.name("kept/w1"), None);
    assert_eq!(team.second.take().deletions, []);
    let name = team.refs.proposal(id);
    assert_eq!(team.second.value(&name), Some(commit));

    team.second.publish();
    set(&team.second.gate, &name, None);
    team.say("v1", vec![]);
    team.first.publish();
    assert_eq!(team.second.take().deletions[0].name, name);
}

#[test]
fn a_push_that_loses_a_race_is_not_taken_for_a_refusal() {
    let mut team = Machines::new();
    team.say("v1", vec![]);
    let updates = team.first.updates();
    team.sandbox
        .hook(&team.forge, "update", "#!/bin/sh\nexit 1\n");
    let refused = team.first.forge.push(&updates);
    assert!(matches!(refused, Err(MirrorCondition::Refused { .. })));

    let other_machine = "#!/bin/sh\ngit update-ref \"$1\" \"$3\"\n";
    team.sandbox.hook(&team.forge, "update", other_machine);
    // The other machine has pushed the same values, so nothing is left to do.
    assert_eq!(team.first.forge.push(&updates), Ok(()));

    team.say("v1", vec![]);
    let other_value = format!("#!/bin/sh\ngit update-ref \"$1\" {}\n", team.start);
    team.move_branch(team.start);
    team.sandbox.hook(&team.forge, "update", &other_value);
    let lost = team.first.forge.push(&team.first.updates());
    assert_eq!(lost, Err(MirrorCondition::Pending));
}

#[test]
#[ignore = "takes long"]
fn an_entry_with_a_members_name_and_another_key_does_not_block_its_lane() {
    let mut team = Machines::with_witnesses(1);
    let before = team.tally.clone();
    let false_entry = team.impersonate("w3");
    team.tally = before;
    let charter = team.propose_charter(team.charter(4));
    team.decide(charter);
    team.say("w3", vec![]);
    let lane = team.name("lane/w3");
    let refspec = format!("{false_entry}:{lane}");
    team.first.gate.copy_into(&team.forge, &[refspec]).unwrap();
    team.first.publish();
    assert_eq!(team.forge.read(&lane).unwrap(), team.first.value(&lane));
}

#[test]
fn a_listed_value_is_fetched_until_all_that_it_reaches_is_here() {
    let team = Machines::new();
    team.move_branch(team.start);
    let listed = team.on_forge();
    let remote = &team.second.forge;
    let is_fetched = || remote.fetch_listed(&[MAIN.to_owned()], &listed).is_empty();
    // An interrupted fetch leaves a commit without its tree.
    let commit = team
        .forge
        .objects()
        .unwrap()
        .read(team.start)
        .unwrap()
        .unwrap();
    remote
        .repo
        .objects()
        .unwrap()
        .write_commit(&commit.data)
        .unwrap();
    set(&team.forge, MAIN, None);
    assert!(!is_fetched());
    team.move_branch(team.start);
    assert!(is_fetched());
    set(&team.forge, MAIN, None);
    assert!(is_fetched());
}
