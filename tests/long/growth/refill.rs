//! A server that lacks more than its gate accepts in one push.

use testutils::past::{OldTeam, Shape};

use super::team_after;

/// Points a team at its server as it was long ago.
fn restored(shape: Shape, max_push: &str) -> OldTeam {
    let [backup, team] = team_after(shape, [10, 40]);
    let alice = &team.seats[0];
    alice.sync();
    let old = backup.server.display();
    alice.works(&format!(
        "rm -rf ../server.git && cp -R '{old}' ../server.git"
    ));
    alice
        .world
        .git(&team.server, &["config", "quorum.maxPush", max_push]);
    team
}

#[test]
fn a_restored_server_is_refilled_in_parts_and_gets_no_rejected_commit() {
    for shape in [Shape::Format2, Shape::Linear] {
        let team = restored(shape, "60000");
        let alice = &team.seats[0];
        let server = alice.at(team.server.clone());
        alice.sync();
        alice.ok(&["land"]);
        assert_eq!(
            server.git(&["rev-parse", "main"]),
            alice.git(&["rev-parse", "HEAD"])
        );
        server.works("git quorum verify");

        let tally = alice.world.load(&team.server).tally;
        let rejected = Vec::from_iter(tally.unsettled().filter(|it| it.height >= 10));
        assert_eq!(rejected.len(), 3);
        for proposal in rejected {
            let commit = tally.ref_change(proposal.id).unwrap().to.unwrap();
            assert_ne!(server.sh(&format!("git cat-file -e {commit}")).code, 0);
        }
    }
}

#[test]
fn a_limit_that_no_part_fits_is_reported() {
    let team = restored(Shape::Format3, "100");
    let run = team.seats[0].run(&["sync"]);
    assert!(run.code != 0 && run.err.contains("TOO_MUCH"), "{run:?}");
}
