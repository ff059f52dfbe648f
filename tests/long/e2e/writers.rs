//! Tests many writers at the same time. None waits for another one, or fails because of another
//! one.

use testutils::world::{Seat, Team};

const WRITERS: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "h"];
const ENTRIES: usize = 25;

#[test]
fn eight_processes_push_two_hundred_entries_and_none_is_retried() {
    let team = Team::new(&WRITERS);
    let proposal = team.seats[0].ok(&["propose", "-m", "x", "--delete", "--no-approve"]);
    let proposal = testutils::world::id(&proposal);
    team.sync(1);
    let accepted = team.world.accepted(&team.server);
    let seats = Vec::from_iter(team.seats.iter().map(Seat::counting_pushes));
    std::thread::scope(|scope| {
        for seat in &seats {
            let proposal = &proposal;
            scope.spawn(move || {
                for n in 0..ENTRIES {
                    let said = seat.ok(&["review", proposal, "--abstain", "-m", &n.to_string()]);
                    assert_eq!(said["entries"].as_array().unwrap().len(), 1);
                }
            });
        }
    });
    let all = WRITERS.len() * ENTRIES;
    assert_eq!(
        team.world.accepted(&team.server) - accepted,
        all,
        "one push for each entry"
    );
    let tried: usize = seats.iter().map(Seat::tried).sum();
    assert_eq!(tried, all, "no push may fail");
    let loaded = team.world.load(&team.server);
    assert!(loaded.problems.is_empty());
    assert_eq!(loaded.tally.dag().entries().len(), all + 2);
    for member in WRITERS {
        assert_eq!(
            loaded.tally.dag().tips(&testutils::lab::name(member)).len(),
            1,
            "no lane is forked"
        );
    }
    team.seats[7].sync();
    assert_eq!(team.seats[7].ok(&["status"])["entries"], all + 2);
}

/// Processes of one member on one machine take turns, in one clone or in two.
#[test]
fn two_processes_of_one_clone_cannot_harm_the_lane() {
    let team = Team::with_seats(&["alice", "bob"], 1);
    let alice = &team.seats[0];
    let other = alice.elsewhere("other", &team.server, true);
    other.join("alice");
    let proposal = alice.propose("x");
    other.sync();
    std::thread::scope(|scope| {
        for process in 0..4 {
            let (proposal, seat) = (&proposal, if process < 3 { alice } else { &other });
            scope.spawn(move || {
                for n in 0..4 {
                    seat.ok(&[
                        "review",
                        proposal,
                        "--abstain",
                        "-m",
                        &format!("{process} {n}"),
                    ]);
                }
            });
        }
    });
    let loaded = team.world.load(&team.server);
    let tips = loaded.tally.dag().tips(&testutils::lab::name("alice"));
    assert_eq!(tips.len(), 1, "one after the other, without a fork");
    assert_eq!(loaded.tally.dag().entry(tips[0]).seq, 2 + 16);
    alice.git(&["fsck", "--strict", "--no-dangling"]);
    team.assert_honest();
}

/// Linked worktrees of one repository share their refs. Each member writes there when it likes.
#[test]
fn two_members_with_one_repository_write_at_the_same_time() {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let key = team.world.key("bob");
    let mut guest = alice
        .with("GIT_QUORUM_MEMBER", "bob")
        .with("GIT_QUORUM_KEY", key.to_str().unwrap());
    guest.state.clone_from(&bob.state);
    std::thread::scope(|scope| {
        for (name, seat) in [("a", alice), ("b", &guest)] {
            scope.spawn(move || {
                for number in 0..12 {
                    seat.ok(&["ask", &format!("{name}-{number}"), "-m", "What?"]);
                }
            });
        }
    });
}
