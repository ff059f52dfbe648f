//! A gate drops the commit of a renewal that has lost its slot, and no command needs it.

use testutils::fixtures::running::FOUR;
use testutils::world::{Team, id};

#[test]
fn a_reviewer_who_was_away_can_do_everything_with_a_change_whose_renewal_was_dropped() {
    for history in ["merges", "linear"] {
        let team = Team::with_options(&FOUR, &["--history", history]);
        let [alice, bob, carol, dave] = &team.seats[..] else {
            unreachable!()
        };
        let decide = |title: &str| {
            let other = bob.propose(title);
            for seat in [alice, carol] {
                seat.approve(&other);
            }
            // Alice's last sync is her vote, so she does not learn of the decision.
            for seat in [bob, alice, bob, carol] {
                seat.sync();
            }
            carol.ok(&["land"]);
            assert_eq!(carol.state(&other), "landed");
        };
        let change = alice.propose("wanted");
        decide("first");
        alice.sync();
        let renewal = alice.ok(&["status", &change])["proposal"].take();
        assert_ne!(id(&renewal), change);
        decide("second");

        // This server has no gate that would do it.
        let dropped = team.ledger_ref(&format!("proposal/{}", id(&renewal)));
        team.world
            .git(&team.server, &["update-ref", "-d", &dropped]);
        dave.sync();
        let commit = renewal["to"].as_str().unwrap();
        assert_ne!(dave.sh(&format!("git cat-file -e {commit}")).code, 0);
        for typed in [change.clone(), id(&renewal)] {
            for command in ["show --full", "diff"] {
                let text = dave.works(&format!("git quorum {command} {typed}"));
                assert!(text.contains("+wanted"), "{history}: {text}");
            }
            dave.ok(&["show", &typed, "--since", &id(&renewal)]);
            dave.ok(&["try", &typed, "--", "cat", "wanted", "first", "second"]);
            dave.ok(&["checkout", &typed]);
            dave.ok(&["review", &typed, "--run", "cat wanted"]);
            dave.approve(&typed);
        }
        bob.approve(&change);
        team.settle(&change);
    }
}
