//! The rejection of a forge proposal.

use std::time::{Duration, Instant};

use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Verdict;
use testutils::fixtures::evidence::merges::scene::{Scene, column, failing, passing};
use testutils::forge_lab::OWNER;
use testutils::lab::name;

/// Returns the commits that the vetoes on the server name.
fn vetoes(scene: &Scene) -> Vec<Oid> {
    let loaded = scene.world.load(&scene.server);
    let found = loaded.tally.vetoes(&scene.forge.period());
    found.iter().map(|veto| veto.statement.commit).collect()
}

#[test]
fn a_merge_after_the_owners_rejection_is_a_gap_even_if_no_voter_revokes() {
    let mut scene = Scene::new();
    let request = scene.forge.cleared(&[("new", "1\n")]);
    let owner = scene.owner();
    owner.git(&["config", "quorum.patience", "10ms"]);
    let present = scene.merge("other").after;
    scene.publish();
    let reject = ["reject", "#1", "-m", "Not now."];

    let (_, notes) = owner.noted(&[&reject[..], &["--local"]].concat());
    assert!(notes.contains("No veto was signed"), "{notes}");
    let (_, notes) = owner.noted(&reject);
    assert!(notes.contains("may still be green"), "{notes}");
    owner.ok(&reject);
    assert_eq!(vetoes(&scene), [present]);

    let receipt = scene.forge.squash(&request);
    scene.forge.record(receipt);
    let branch = failing(&scene.auditor(), &[]);
    assert_eq!(column(&branch["open_gaps"], "cause"), ["objection"]);
}

#[test]
fn a_merge_under_the_green_status_stays_backed_and_the_owner_is_told_to_revert_it() {
    let mut scene = Scene::new();
    let request = scene.forge.cleared(&[("new", "1\n")]);
    let owner = scene.owner();
    let id = request.id.to_string();
    let rejecting = std::thread::spawn(move || owner.noted(&["reject", &id, "-m", "No."]));

    let deadline = Instant::now() + Duration::from_secs(120);
    let lane = format!("refs/quorum/*/lane/{OWNER}");
    while scene
        .world
        .git(&scene.server, &["for-each-ref", &lane])
        .is_empty()
    {
        assert!(Instant::now() < deadline, "the rejection is not published");
        std::thread::sleep(Duration::from_millis(50));
    }
    let receipt = scene.forge.squash(&request);
    scene.publish();
    scene.forge.record(receipt);
    scene.publish();

    let (_, notes) = rejecting.join().unwrap();
    assert!(notes.contains("Revert it"), "{notes}");
    assert_eq!(vetoes(&scene), [receipt.after]);
    passing(&scene.auditor(), &[]);
}

#[test]
fn a_rejection_covers_the_approved_copies_of_its_request_and_only_an_owner_vetoes() {
    let mut scene = Scene::new();
    let from = scene.forge.main;
    let first = scene.forge.open(&[("new", "1\n")]);
    let copy = scene
        .forge
        .open_with(from, &[&[("new", "2\n")]], |_, it| it.number = 1);
    let other = scene.forge.open(&[("other", "1\n")]);
    let owner = scene.owner();
    for id in [copy.id, other.id] {
        owner.ok(&["approve", &id.to_string(), "-m", "Fine."]);
    }
    let id = first.id.to_string();
    scene.member("dave").ok(&["reject", &id, "-m", "No."]);
    assert_eq!(vetoes(&scene), []);

    let (_, notes) = owner.noted(&["reject", &id, "-m", "No."]);
    assert!(notes.contains(&copy.id.short()), "{notes}");
    assert_eq!(vetoes(&scene), [from]);
    let tally = scene.world.load(&scene.server).tally;
    let opinions = [copy.id, other.id].map(|id| tally.opinion(&name(OWNER), id));
    assert_eq!(opinions, [Some(Verdict::Reject), Some(Verdict::Approve)]);
}
